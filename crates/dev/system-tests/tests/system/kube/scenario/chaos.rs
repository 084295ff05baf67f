//! Chaos experiments on a release with TLS and authentication, as a service account with the documented Role.

use super::expect;
use crate::kube::Outcome;
use crate::kube::api::{Objects, items, text};
use crate::kube::cluster::{self, Cluster};
use crate::kube::program::{self, rejected};
use crate::kube::release::Release;
use parking_lot::Mutex;
use rustls::pki_types::PrivateKeyDer;
use serde_json::{Value, json};
use skep_testing::port_forward;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::process::Command;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

const EXPERIMENT: &str = "experiments/production-s/deployment-distribution/experiment.json";

pub(super) fn run(cluster: &Cluster) -> Outcome {
    let release = Release::for_chaos(cluster, "chaos")?;
    let runner = Runner::new(&release)?;
    rejected(runner.skep("zbchaos topology"), "cannot list pods")?;
    runner.bind_role()?;

    // Nothing listens on the kubelet's port yet.
    rejected(
        runner.skep("zbchaos cluster status --pod-access=port-forward"),
        "cannot port-forward",
    )?;
    runner.skep("zbchaos verify readiness")?;
    program::output(&mut runner.in_cluster("zbchaos verify readiness --namespace=chaos")?)?;

    let _port_forwards = cluster.runtime.block_on(serve_port_forwards(cluster))?;
    let skep = |line: &str| {
        println!("  skep {line}");
        runner.skep(&format!("{line} --pod-access=port-forward"))
    };
    let journal = release.folder.join("journal.json");
    skep(&format!("chaos run {EXPERIMENT} --journal-path={}", journal.display()))?;
    let journal = std::fs::read_to_string(journal)?;
    expect("the network partition in the journal", journal.contains("Disconnect broker-"), true)?;

    for (line, replaced) in [
        ("restart broker --nodeId=1", 1),
        ("terminate broker --role=LEADER --partitionId=1", 1),
        ("terminate gateway --all", 2),
    ] {
        let before = uids(&release)?;
        skep(&format!("zbchaos {line}"))?;
        let after = uids(&release)?;
        let new = after.iter().filter(|uid| !before.contains(uid)).count();
        expect("new pods, and all pods", (new, after.len()), (replaced, before.len()))?;
        skep("zbchaos verify readiness")?;
    }

    // The witness has to follow a leader to its new address.
    let folder = release.folder.display();
    let only = "--only=*/leader-terminate --only=*/gateway-partition --only=*/broker-dataloss";
    let suite = skep(&format!("chaos suite {only} --report={folder}/suite --output=json"))?;
    let suite: Value = serde_json::from_str(&suite)?;
    let counts = (suite["passed"].as_u64(), items(&suite["skipped"]).len());
    expect("passed and skipped experiments", counts, (Some(2), 1))?;
    let only = "--only=*/acknowledgement-lost --only=*/broker-dataloss";
    let tested = skep(&format!("testbench start --once {only} --dir={folder}/testbench"))?;
    expect(&tested, tested.contains("PASSED: 1 of 1"), true)
}

fn uids(release: &Release) -> Outcome<Vec<String>> {
    let pods = release.get("pods -l app.kubernetes.io/name=skep")?;
    Ok(items(&pods["items"]).iter().map(|pod| text(&pod["metadata"]["uid"]).to_owned()).collect())
}

/// Runs `skep` as the service account `skep-chaos`.
struct Runner<'a> {
    release: &'a Release<'a>,
    /// The URL of the API server.
    server: String,
}

impl<'a> Runner<'a> {
    /// Writes the account's kubeconfig, and the files that a pod would have.
    fn new(release: &'a Release<'a>) -> Outcome<Self> {
        release.kubectl(&["create", "serviceaccount", "skep-chaos"])?;
        let token = release.kubectl(&["create", "token", "skep-chaos"])?;
        let admin = std::fs::read(&release.cluster.control_plane.kubeconfig)?;
        let mut kubeconfig: Value = serde_json::from_slice(&admin)?;
        kubeconfig["users"][0]["user"] = json!({"token": token.trim()});
        std::fs::write(release.folder.join("kubeconfig"), kubeconfig.to_string())?;
        let (api, account) =
            (&kubeconfig["clusters"][0]["cluster"], release.folder.join("account"));
        std::fs::create_dir_all(&account)?;
        std::fs::write(account.join("token"), token.trim())?;
        std::fs::write(account.join("namespace"), "elsewhere")?;
        std::fs::copy(text(&api["certificate-authority"]), account.join("ca.crt"))?;
        Ok(Self { release, server: text(&api["server"]).to_owned() })
    }

    fn bind_role(&self) -> Outcome {
        let page = std::fs::read_to_string(cluster::repository().join("docs/chaos/kubernetes.md"))?;
        let role = page.split("```").find_map(|block| block.strip_prefix("yaml"));
        let file = self.release.folder.join("role.yaml");
        std::fs::write(&file, role.ok_or("the page has no Role")?)?;
        self.release.kubectl(&["apply", "--filename", &file.to_string_lossy()])?;
        let account = format!("--serviceaccount={}:skep-chaos", self.release.namespace);
        self.release.kubectl(&[
            "create",
            "rolebinding",
            "skep-chaos",
            "--role=skep-chaos",
            &account,
        ])?;
        cluster::wait_for("the Role", || Ok(self.skep("zbchaos brokers").is_ok()))
    }

    /// Sets the credentials, but no address and no server name.
    fn configure(&self, command: &mut Command) -> Outcome {
        command.envs(self.release.variables()?);
        for name in ["KUBECONFIG", "SKEP_ADDRESS", "SKEP_MANAGEMENT", "SKEP_SERVER_NAME"] {
            command.env_remove(name);
        }
        command.env("SKEP_CHAOS_SETTLE", "1").env("TMPDIR", &self.release.folder);
        Ok(())
    }

    fn skep(&self, line: &str) -> Outcome<String> {
        let Release { cluster, namespace, folder, .. } = self.release;
        let mut command = cluster.command(&cluster.kubelet.binary);
        self.configure(&mut command)?;
        command.args(line.split(' ')).args(["--namespace", namespace, "--release=skep"]);
        program::output(command.arg("--kubeconfig").arg(folder.join("kubeconfig")))
    }

    /// Without a kubeconfig, and with the variables and the mount of a pod.
    fn in_cluster(&self, line: &str) -> Outcome<Command> {
        let Release { cluster, folder, .. } = self.release;
        let mut command = cluster.command(&program::find("bwrap")?);
        self.configure(&mut command)?;
        let port = self.server.rsplit(':').next().unwrap_or_default();
        command.env("KUBERNETES_SERVICE_HOST", "127.0.0.1").env("KUBERNETES_SERVICE_PORT", port);
        command.args(["--dev-bind", "/", "/", "--tmpfs", "/run", "--ro-bind"]);
        command.arg(folder.join("account")).arg("/run/secrets/kubernetes.io/serviceaccount");
        command.arg(&cluster.kubelet.binary).args(line.split(' '));
        Ok(command)
    }
}

/// Serves the kubelet's `/portForward/NAMESPACE/POD` until the tasks are dropped.
async fn serve_port_forwards(cluster: &Cluster) -> Outcome<JoinSet<()>> {
    // By default the API server does not verify a kubelet's certificate.
    let identity = rcgen::generate_simple_self_signed(["kubelet".to_owned()])?;
    let key = PrivateKeyDer::try_from(identity.signing_key.serialize_der())?;
    #[expect(deprecated, reason = "Skep uses ring")]
    let config = rustls::ServerConfig::builder().with_no_client_auth();
    let acceptor =
        TlsAcceptor::from(Arc::new(config.with_single_cert(vec![identity.cert.into()], key)?));
    let address = (cluster.kubelet.network.host, cluster.control_plane.kubelet_port);
    let listener = TcpListener::bind(address).await?;

    let addresses = Arc::new(Mutex::new(BTreeMap::<String, IpAddr>::new()));
    let updated = Arc::clone(&addresses);
    let entry = |pod: &Value| {
        let [namespace, name] = ["namespace", "name"].map(|field| text(&pod["metadata"][field]));
        Some((
            format!("/portForward/{namespace}/{name}"),
            text(&pod["status"]["podIP"]).parse().ok()?,
        ))
    };
    let update = move |pods: &Objects| *updated.lock() = pods.values().filter_map(entry).collect();
    let mut tasks = JoinSet::new();
    tasks.spawn(cluster.kubelet.api.clone().follow("/api/v1/pods", update));
    tasks.spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (acceptor, addresses) = (acceptor.clone(), Arc::clone(&addresses));
            tokio::spawn(async move {
                client.set_nodelay(true).ok()?;
                let client = acceptor.accept(client).await.ok()?;
                port_forward::serve(client, |path| addresses.lock().get(path).copied()).await
            });
        }
    });
    Ok(tasks)
}
