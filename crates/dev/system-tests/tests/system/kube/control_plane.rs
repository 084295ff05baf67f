//! The real control plane, on loopback, with RBAC and Pod Security admission.

use crate::kube::program::Daemon;
use crate::kube::{Outcome, cluster};
use serde_json::json;
use std::io::Read;
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};

/// Without the node lifecycle controller, nodes need no heartbeats.
const CONTROLLERS: &str = "statefulset,deployment,replicaset,job,disruption,endpointslice,serviceaccount,namespace,\
                           garbagecollector,persistentvolume-binder,pvc-protection";

/// The processes; they end with the thread that has started them.
pub(crate) struct ControlPlane {
    /// An administrator's kubeconfig.
    pub(crate) kubeconfig: PathBuf,
    /// A free port for the kubelet endpoint of the nodes.
    pub(crate) kubelet_port: u16,
    folder: PathBuf,
    daemons: Vec<Daemon>,
}

impl ControlPlane {
    /// Starts etcd and the API server on three ports from `first_port`, or on free ones.
    pub(crate) fn start(folder: &Path, first_port: Option<u16>) -> Outcome<Self> {
        let first = first_port.map_or_else(|| skep_ports::reserve(4), Ok)?;
        let [api, etcd, peer, kubelet_port] = [0, 1, 2, 3].map(|offset| first + offset);
        let kubeconfig = write_credentials(folder, api)?;
        let mut this = Self { kubeconfig, kubelet_port, folder: folder.into(), daemons: vec![] };
        let (etcd, peer) = (format!("http://127.0.0.1:{etcd}"), format!("http://127.0.0.1:{peer}"));
        this.run(
            "etcd",
            &format!(
                "--data-dir=etcd --listen-client-urls={etcd} --advertise-client-urls={etcd} \
                 --listen-peer-urls={peer} --initial-advertise-peer-urls={peer} --initial-cluster=default={peer}"
            ),
        )?;
        this.run(
            "kube-apiserver",
            &format!(
                "--etcd-servers={etcd} --cert-dir=. --bind-address=127.0.0.1 --advertise-address=127.0.0.1 \
                 --secure-port={api} --endpoint-reconciler-type=none --service-cluster-ip-range=198.19.0.0/24 \
                 --token-auth-file=tokens.csv --authorization-mode=RBAC --service-account-issuer=test \
                 --service-account-key-file=signing.pub --service-account-signing-key-file=signing.key \
                 --disable-admission-plugins=TaintNodesByCondition --kubelet-preferred-address-types=InternalIP \
                 --feature-gates=PodTopologyLabelsAdmission=true"
            ),
        )?;
        cluster::wait_for("the API server's port", || {
            for daemon in &mut this.daemons {
                if daemon.0.try_wait()?.is_some() {
                    return Err(format!("the control plane has ended; see {folder:?}").into());
                }
            }
            let has_certificate = folder.join("apiserver.key").exists();
            Ok(has_certificate && TcpStream::connect((Ipv4Addr::LOCALHOST, api)).is_ok())
        })?;
        Ok(this)
    }

    /// Starts the controller manager and the scheduler, once the API server is ready.
    pub(crate) fn start_controllers(&mut self) -> Outcome {
        let common = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0";
        let own = "--pvclaimbinder-sync-period=1s --flex-volume-plugin-dir=plugins";
        self.run(
            "kube-controller-manager",
            &format!("{common} {own} --controllers={CONTROLLERS}"),
        )?;
        self.run("kube-scheduler", common)
    }

    fn run(&mut self, name: &str, arguments: &str) -> Outcome {
        let arguments: Vec<_> = arguments.split(' ').map(str::to_owned).collect();
        self.daemons.push(Daemon::start(name, &arguments, &self.folder)?);
        Ok(())
    }
}

/// Writes the service account keys, the administrator's token and the kubeconfig.
fn write_credentials(folder: &Path, port: u16) -> Outcome<PathBuf> {
    let key = rcgen::KeyPair::generate()?;
    std::fs::write(folder.join("signing.key"), key.serialize_pem())?;
    std::fs::write(folder.join("signing.pub"), key.public_key_pem())?;
    let mut random = [0; 16];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut random)?;
    let token = format!("{:032x}", u128::from_le_bytes(random));
    std::fs::write(folder.join("tokens.csv"), format!("{token},admin,admin,system:masters\n"))?;
    let server = json!({
        "server": format!("https://127.0.0.1:{port}"),
        "certificate-authority": folder.join("apiserver.crt"),
    });
    let kubeconfig = json!({
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "test", "cluster": server}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
        "current-context": "test",
    });
    let file = folder.join("kubeconfig");
    std::fs::write(&file, kubeconfig.to_string())?;
    Ok(file)
}
