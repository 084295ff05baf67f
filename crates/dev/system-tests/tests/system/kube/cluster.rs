//! A Kubernetes cluster: the control plane, six nodes in three zones, and the stand-in kubelet.

use crate::kube::api::Api;
use crate::kube::control_plane::ControlPlane;
use crate::kube::kubelet::Kubelet;
use crate::kube::network::Network;
use crate::kube::{Outcome, program};
use serde_json::json;
use skep_system_tests::poll;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Runtime;

/// Production-L needs a node for each of its brokers.
const NODES: usize = 6;

const ZONES: [&str; 3] = ["a", "b", "c"];

/// How long anything may take, on a loaded machine.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(300);

/// Pause between two checks, each of which may start a process.
const POLL_PAUSE: Duration = poll::PAUSE.saturating_mul(10);

/// Waits until a condition holds.
pub(crate) fn wait_for(what: &str, mut holds: impl FnMut() -> Outcome<bool>) -> Outcome {
    let check = || holds().map(|it| it.then_some(())).map_err(|error| error.to_string());
    let found = poll::until(TIMEOUT, POLL_PAUSE, check)?;
    Ok(found.ok_or_else(|| format!("timed out waiting for {what}"))?)
}

/// The root of the repository.
pub(crate) fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

pub(crate) fn chart() -> PathBuf {
    repository().join("deploy/helm/skep")
}

/// Everything stops when this is dropped.
pub(crate) struct Cluster {
    /// First, so that the pods end before the control plane.
    pub(crate) runtime: Runtime,
    pub(crate) kubelet: Arc<Kubelet>,
    pub(crate) control_plane: ControlPlane,
    /// Logs, volumes and credentials.
    pub(crate) folder: PathBuf,
}

impl Cluster {
    pub(crate) fn start() -> Outcome<Self> {
        for name in ["etcd", "kube-apiserver", "kubectl", "helm", "bwrap"] {
            program::find(name)?;
        }
        #[expect(deprecated, reason = "Skep uses ring")]
        let _ = rustls::crypto::ring::default_provider().install_default();
        let binary = skep_system_tests::binary("SKEP_KUBE_TEST_BINARY");
        let parent = std::env::var_os("SKEP_KUBE_TEST_FOLDER").map(PathBuf::from);
        let parent = parent.unwrap_or_else(|| env!("CARGO_TARGET_TMPDIR").into());
        let folder = std::path::absolute(parent.join(format!("kube-{}", std::process::id())))?;
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
        let port = std::env::var("SKEP_KUBE_TEST_PORT").ok().map(|it| it.parse()).transpose()?;
        let network = Network::start()?;
        let control_plane = ControlPlane::start(&folder, port)?;
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
        let api = runtime.block_on(Api::connect(&control_plane.kubeconfig))?;
        let kubelet = Arc::new(Kubelet::new(api, network, binary, &folder)?);
        let mut this = Self { runtime, kubelet, control_plane, folder };
        wait_for("the API server", || Ok(this.kubectl(&["get", "--raw=/readyz"]).is_ok()))?;
        this.control_plane.start_controllers()?;
        this.runtime.block_on(this.register_nodes())?;
        this.kubelet.start(&this.runtime);
        Ok(this)
    }

    async fn register_nodes(&self) -> Outcome {
        let capacity = json!({"cpu": "64", "memory": "256Gi", "pods": "110"});
        for (index, zone) in ZONES.iter().cycle().take(NODES).enumerate() {
            let name = format!("node-{index}");
            let labels =
                json!({"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone});
            let status = json!({
                "capacity": capacity,
                "allocatable": capacity,
                "conditions": [{"type": "Ready", "status": "True"}],
                "addresses": [{"type": "InternalIP", "address": self.kubelet.network.host}],
                "daemonEndpoints": {"kubeletEndpoint": {"Port": self.control_plane.kubelet_port}},
            });
            let node = json!({"metadata": {"name": name, "labels": labels}, "status": status});
            self.kubelet.api.send("POST", "/api/v1/nodes", &node).await?;
        }
        Ok(())
    }

    /// A program that sees this cluster, and none of the user's configuration.
    pub(crate) fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.env_clear().env("HOME", &self.folder);
        command.env("KUBECONFIG", &self.control_plane.kubeconfig).current_dir(repository());
        command
    }

    pub(crate) fn kubectl(&self, arguments: &[&str]) -> Outcome<String> {
        program::output(self.command(&program::find("kubectl")?).args(arguments))
    }
}
