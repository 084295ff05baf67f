//! A Helm release named `skep`, in a namespace of its own that enforces the restricted Pod Security Standard.

use crate::kube::api::{items, text};
use crate::kube::cluster::{self, Cluster, TIMEOUT, wait_for};
use crate::kube::{Outcome, program};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;
use std::path::PathBuf;
use std::process::Command;

pub(crate) const PRODUCTION_S: &str = "--values=deploy/helm/skep/values-production-s.yaml";
pub(crate) const PRODUCTION_L: &str = "--values=deploy/helm/skep/values-production-l.yaml";

/// Its namespace is deleted when this is dropped.
pub(crate) struct Release<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) namespace: &'a str,
    /// For the files of clients.
    pub(crate) folder: PathBuf,
    /// The CA of the API ports, if they use TLS.
    pub(crate) ca: Option<PathBuf>,
    /// A bearer token, in place of the administrator's password.
    pub(crate) token: Option<String>,
}

impl<'a> Release<'a> {
    /// Creates the namespace, and installs nothing.
    pub(crate) fn prepare(cluster: &'a Cluster, namespace: &'a str) -> Outcome<Self> {
        let folder = cluster.folder.join("clients").join(namespace);
        std::fs::create_dir_all(&folder)?;
        cluster.kubectl(&["create", "namespace", namespace])?;
        let this = Self { cluster, namespace, folder, ca: None, token: None };
        let [enforce, warn] =
            ["enforce", "warn"].map(|mode| format!("pod-security.kubernetes.io/{mode}=restricted"));
        cluster.kubectl(&["label", "namespace", namespace, &enforce, &warn])?;
        Ok(this)
    }

    /// Production-S with TLS, basic authentication and fault points.
    pub(crate) fn for_chaos(cluster: &'a Cluster, namespace: &'a str) -> Outcome<Self> {
        let mut this = Self::prepare(cluster, namespace)?;
        this.create_certificate()?;
        this.install(&[PRODUCTION_S, "--set=tls.existingSecret=api-tls,chaos.enabled=true"])?;
        Ok(this)
    }

    /// Creates the Secret `api-tls`, for the Service's name.
    pub(crate) fn create_certificate(&mut self) -> Outcome {
        let hosts = self.service();
        let mut create = self.cluster.command(&self.cluster.kubelet.binary);
        create.args(["cluster", "certificates", "--hosts", &hosts, "--out"]).arg(&self.folder);
        program::output(&mut create)?;
        let [certificate, key, ca] =
            [("tls.crt", "server.crt"), ("tls.key", "server.key"), ("ca.crt", "api-ca.crt")].map(
                |(key, file)| format!("--from-file={key}={}", self.folder.join(file).display()),
            );
        self.kubectl(&["create", "secret", "generic", "api-tls", &certificate, &key, &ca])?;
        self.ca = Some(self.folder.join("api-ca.crt"));
        Ok(())
    }

    pub(crate) fn helm(&self, arguments: &[&str]) -> Outcome<String> {
        let mut helm = self.cluster.command(&program::find("helm")?);
        program::output(helm.args(["--namespace", self.namespace]).args(arguments))
    }

    /// Runs `helm install` or `helm upgrade`, without waiting for the pods.
    pub(crate) fn apply(&self, verb: &str, values: &[&str]) -> Outcome {
        let (chart, timeout) = (cluster::chart(), format!("--timeout={}s", TIMEOUT.as_secs()));
        let chart = chart.to_string_lossy();
        self.helm(&[&[verb, "skep", &*chart, &timeout], values].concat()).map(drop)
    }

    pub(crate) fn install(&self, values: &[&str]) -> Outcome {
        self.apply("install", &[&["--wait"], values].concat())?;
        self.wait_until_ready()
    }

    /// Changes some values and keeps the others.
    pub(crate) fn upgrade(&self, values: &[&str]) -> Outcome {
        self.apply("upgrade", &[&["--reuse-values", "--wait"], values].concat())?;
        self.wait_until_ready()
    }

    /// Waits until the pods are those of the present revision, ready, and accept the administrator.
    pub(crate) fn wait_until_ready(&self) -> Outcome {
        wait_for("the rollout", || {
            let workloads = self.get("statefulsets,deployments")?;
            let is_done = |workload: &Value| {
                let status = &workload["status"];
                let counts = ["replicas", "readyReplicas", "updatedReplicas"];
                status["observedGeneration"] == workload["metadata"]["generation"]
                    && counts.iter().all(|count| status[count] == workload["spec"]["replicas"])
            };
            let pods = self.get("pods")?;
            let is_ending = |pod: &Value| pod["metadata"]["deletionTimestamp"].is_string();
            Ok(items(&workloads["items"]).iter().all(is_done)
                && !items(&pods["items"]).iter().any(is_ending))
        })?;
        wait_for("the administrator's login", || Ok(self.skep(&["status"]).is_ok()))
    }

    pub(crate) fn kubectl(&self, arguments: &[&str]) -> Outcome<String> {
        self.cluster.kubectl(&[&["--namespace", self.namespace], arguments].concat())
    }

    /// The JSON of `kubectl get WHAT`.
    pub(crate) fn get(&self, what: &str) -> Outcome<Value> {
        let arguments: Vec<_> =
            ["get", "--output=json"].into_iter().chain(what.split(' ')).collect();
        Ok(serde_json::from_str(&self.kubectl(&arguments)?)?)
    }

    pub(crate) fn brokers(&self) -> Outcome<Vec<Value>> {
        Ok(items(&self.get("pods -l app.kubernetes.io/component=broker")?["items"]).to_vec())
    }

    pub(crate) fn secret(&self, name: &str, key: &str) -> Outcome<String> {
        let path = format!("/api/v1/namespaces/{}/secrets/{name}", self.namespace);
        let secret = self.cluster.runtime.block_on(self.cluster.kubelet.api.get(&path))?;
        Ok(String::from_utf8(BASE64_STANDARD.decode(text(&secret["data"][key]))?)?)
    }

    /// The name of the clients' Service.
    pub(crate) fn service(&self) -> String {
        format!("skep-gateway.{}.svc", self.namespace)
    }

    pub(crate) fn scheme(&self) -> &'static str {
        if self.ca.is_some() { "https" } else { "http" }
    }

    /// The URL of a port on a pod behind the clients' Service.
    pub(crate) fn url(&self, port: u16) -> Outcome<String> {
        // The endpoints of a Service follow the readiness of its pods with a delay.
        let mut ip = None;
        wait_for("a ready gateway", || {
            ip = self.cluster.kubelet.dns.resolve(&self.service()).pop();
            Ok(ip.is_some())
        })?;
        Ok(format!("{}://{}:{port}", self.scheme(), ip.ok_or("no gateway is ready")?))
    }

    /// The `Authorization` header of a user whose password is in the Secret `skep-PURPOSE`.
    pub(crate) fn login(&self, user: &str, purpose: &str) -> Outcome<String> {
        let password = self.secret(&format!("skep-{purpose}"), "password")?;
        Ok(format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}"))))
    }

    /// The `Authorization` header of the administrator.
    pub(crate) fn admin(&self) -> Outcome<String> {
        let bearer = self.token.as_ref().map(|token| Ok(format!("Bearer {token}")));
        bearer.unwrap_or_else(|| self.login("admin", "admin"))
    }

    /// The status and body of a response. A request with a body is a `POST`.
    pub(crate) fn request(
        &self,
        authorization: Option<&str>,
        (port, path): (u16, &str),
        body: Option<&Value>,
    ) -> Outcome<(u16, String)> {
        let (http, url) = (&self.cluster.kubelet.http, self.url(port)? + path);
        let mut request = match body {
            Some(body) => http.post(url).body(body.to_string()),
            None => http.get(url),
        };
        if let Some(authorization) = authorization {
            request = request.header("authorization", authorization);
        }
        self.cluster.runtime.block_on(async {
            let request = request.header("content-type", "application/json").timeout(TIMEOUT);
            let response = request.send().await?;
            Ok((response.status().as_u16(), response.text().await?))
        })
    }

    /// The JSON response to a request of the administrator that must succeed.
    pub(crate) fn json(&self, target: (u16, &str), body: Option<&Value>) -> Outcome<Value> {
        match self.request(Some(&self.admin()?), target, body)? {
            (200, body) => Ok(serde_json::from_str(&body)?),
            (status, body) => Err(format!("{}: {status} {body}", target.1).into()),
        }
    }

    /// The environment in which `skep` and `kubectl` act as the administrator.
    pub(crate) fn variables(&self) -> Outcome<Vec<(&'static str, String)>> {
        let file = |name: &str, content: &str| -> Outcome<String> {
            let path = self.folder.join(name);
            std::fs::write(&path, content)?;
            Ok(path.display().to_string())
        };
        let mut all = vec![
            ("KUBECONFIG", self.cluster.control_plane.kubeconfig.display().to_string()),
            ("SKEP_ADDRESS", self.url(26500)?),
            ("SKEP_MANAGEMENT", self.url(9600)?),
        ];
        if let Some(ca) = &self.ca {
            all.push(("SKEP_CA_CERT", ca.display().to_string()));
            all.push(("SKEP_SERVER_NAME", self.service()));
        }
        if let Some(token) = &self.token {
            all.push(("SKEP_TOKEN_FILE", file("token", token)?));
        } else {
            let password = self.secret("skep-admin", "password")?;
            all.push(("SKEP_USERNAME", "admin".to_owned()));
            all.push(("SKEP_PASSWORD_FILE", file("password", &password)?));
        }
        if let Ok(token) = self.secret("skep-chaos", "token") {
            all.push(("SKEP_CHAOS_TOKEN_FILE", file("chaos-token", &token)?));
        }
        Ok(all)
    }

    /// `skep` with [`Self::variables`], in the root of the repository.
    pub(crate) fn command(&self) -> Outcome<Command> {
        let mut command = self.cluster.command(&self.cluster.kubelet.binary);
        command.envs(self.variables()?);
        Ok(command)
    }

    pub(crate) fn skep(&self, arguments: &[&str]) -> Outcome<String> {
        program::output(self.command()?.args(arguments))
    }

    /// Fails if a container has crashed, failed a probe, or not shut down gracefully.
    pub(crate) fn check_no_faults(&self) -> Outcome {
        let faults = self.cluster.kubelet.faults(self.namespace);
        if faults.is_empty() { Ok(()) } else { Err(faults.join("\n").into()) }
    }
}

impl Drop for Release<'_> {
    fn drop(&mut self) {
        let _ = self.cluster.kubectl(&["delete", "namespace", self.namespace, "--wait=false"]);
    }
}
