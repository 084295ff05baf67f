//! A stand-in for the kubelet, cluster DNS and a volume provisioner.
//!
//! Every image is the binary under test. A pod has one container; it gets its command, environment, volumes, user
//! and probes. Resource limits, seccomp profiles and network policies are not enforced, and mounted Secrets are not
//! refreshed. There is no kube-proxy, so a Service's name resolves to its ready pods.

mod container;
mod dns;
mod environment;
mod pod;
mod probe;
mod volume;

use crate::kube::Outcome;
use crate::kube::api::{Api, Objects};
use crate::kube::network::Network;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::runtime::Runtime;
use tokio::sync::watch;

/// Runs the pods of all nodes.
pub(crate) struct Kubelet {
    pub(crate) api: Api,
    pub(crate) network: Network,
    pub(crate) binary: PathBuf,
    pub(crate) dns: dns::Dns,
    /// Like the kubelet's probes, it verifies no certificate.
    pub(crate) http: reqwest::Client,
    folder: PathBuf,
    /// Crashes, failed liveness probes and exceeded grace periods, each after its pod's path.
    faults: Mutex<Vec<String>>,
    /// By pod path: held while a pod of that name has a process, so that its successor starts after it.
    names: Mutex<BTreeMap<String, Arc<tokio::sync::Mutex<()>>>>,
}

impl Kubelet {
    pub(crate) fn new(api: Api, network: Network, binary: PathBuf, folder: &Path) -> Outcome<Self> {
        std::fs::create_dir_all(folder.join("logs"))?;
        let http = reqwest::Client::builder().no_proxy().tls_danger_accept_invalid_certs(true);
        Ok(Self {
            api,
            network,
            binary,
            dns: dns::Dns::new(folder.join("dns"))?,
            http: http.build()?,
            folder: folder.into(),
            faults: Mutex::default(),
            names: Mutex::default(),
        })
    }

    pub(crate) fn start(self: &Arc<Self>, runtime: &Runtime) {
        let this = self.clone();
        let mut workers = BTreeMap::new();
        let pods = move |pods: &Objects| this.sync(pods, &mut workers);
        runtime.spawn(self.api.clone().follow("/api/v1/pods", pods));
        let this = self.clone();
        let slices = move |slices: &Objects| this.dns.update(slices).expect("DNS is writable");
        runtime.spawn(self.api.clone().follow("/apis/discovery.k8s.io/v1/endpointslices", slices));
        let claims = volume::provisioner(self.clone());
        runtime.spawn(self.api.clone().follow("/api/v1/persistentvolumeclaims", claims));
    }

    /// Gives each scheduled pod a worker. Closing a worker's channel tells it that its pod is gone.
    fn sync(
        self: &Arc<Self>,
        pods: &Objects,
        workers: &mut BTreeMap<String, watch::Sender<Value>>,
    ) {
        workers.retain(|uid, _| pods.contains_key(uid));
        for (uid, pod) in pods.iter().filter(|(_, pod)| pod["spec"]["nodeName"].is_string()) {
            let worker = workers.entry(uid.clone()).or_insert_with(|| {
                let (sender, updates) = watch::channel(pod.clone());
                tokio::spawn(pod::run(self.clone(), updates));
                sender
            });
            worker.send_replace(pod.clone());
        }
    }

    /// What went wrong with the pods of a namespace.
    pub(crate) fn faults(&self, namespace: &str) -> Vec<String> {
        let prefix = format!("/api/v1/namespaces/{namespace}/");
        self.faults.lock().iter().filter(|fault| fault.starts_with(&prefix)).cloned().collect()
    }
}
