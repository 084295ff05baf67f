//! Requests to the API server, all within one namespace, and their errors with remedies.

use std::fmt::Debug;
use std::net::IpAddr;
use std::path::Path;

use k8s_openapi::NamespaceResourceScope;
use kube::api::{DeleteParams, ListParams, Portforwarder, Preconditions};
use kube::client::AuthError;
use kube::config::{KubeConfigOptions, Kubeconfig, KubeconfigError};
use kube::{Client, Config, Resource};
use serde::de::DeserializeOwned;
use skep_terminal::failure::Failure;

use super::limits::API_TIMEOUT;
use super::options::KubernetesArgs;
use super::pod::Pod;

const FORBIDDEN_ADVICE: &str =
    "Bind the Role of docs/chaos/kubernetes.md to this user or service account.";

const UNAUTHORIZED_ADVICE: &str =
    "Log in to the Kubernetes cluster again, and check with `kubectl get pods`.";

/// Whether the API server denied access, so that a retry is useless.
pub(crate) fn is_denied(failure: &Failure) -> bool {
    [FORBIDDEN_ADVICE, UNAUTHORIZED_ADVICE].contains(&failure.advice())
}

/// A client that is confined to one namespace.
pub(super) struct Api {
    client: Client,
    pub(super) namespace: String,
    /// The URL of the API server, without credentials.
    pub(super) server: String,
    /// The context of the kubeconfig; `None` for the pod's service account.
    pub(super) context: Option<String>,
    /// Whether the API server has a loopback address.
    pub(super) is_local: bool,
}

impl Api {
    pub(super) async fn new(options: &KubernetesArgs) -> Result<Self, Failure> {
        let namespace = options.required_namespace()?.to_owned();
        let (config, context) = configuration(options).await?;
        let server = skep_http::redact(&config.cluster_url.to_string());
        let host = config.cluster_url.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_local = host.parse().map_or(host == "localhost", |ip: IpAddr| ip.is_loopback());
        let client =
            Client::try_from(config).map_err(|error| transport_failure(&server, &error))?;
        Ok(Self { client, namespace, server, context, is_local })
    }

    pub(super) async fn list<K>(&self, selector: &str) -> Result<Vec<K>, Failure>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
        K: Clone + Debug + DeserializeOwned,
    {
        let api = kube::Api::<K>::namespaced(self.client.clone(), &self.namespace);
        let parameters = ListParams::default().labels(selector);
        let action = format!("list {}", K::plural(&()));
        Ok(self.request(&action, api.list(&parameters)).await?.items)
    }

    /// Deletes this pod, and never a successor of the same name. Without a grace period, the pod's own applies.
    pub(super) async fn delete(
        &self,
        pod: &Pod,
        grace_seconds: Option<u32>,
    ) -> Result<(), Failure> {
        let parameters = DeleteParams {
            grace_period_seconds: grace_seconds,
            preconditions: Some(Preconditions {
                uid: Some(pod.uid.clone()),
                resource_version: None,
            }),
            ..DeleteParams::default()
        };
        let action = format!("delete pod {}", pod.name);
        self.request(&action, self.pods().delete(&pod.name, &parameters)).await.map(drop)
    }

    pub(super) async fn port_forward(
        &self,
        pod: &Pod,
        port: u16,
    ) -> Result<Portforwarder, Failure> {
        let action = format!("port-forward to pod {}", pod.name);
        self.request(&action, self.pods().portforward(&pod.name, &[port])).await
    }

    fn pods(&self) -> kube::Api<k8s_openapi::api::core::v1::Pod> {
        kube::Api::namespaced(self.client.clone(), &self.namespace)
    }

    async fn request<T>(
        &self,
        action: &str,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T, Failure> {
        let Self { namespace, server, .. } = self;
        let status = match tokio::time::timeout(API_TIMEOUT, request).await {
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(kube::Error::Api(status))) => status,
            Ok(Err(error)) => return Err(transport_failure(server, &error)),
            Err(_) => return Err(unreachable(server, &format!("no response in {API_TIMEOUT:?}"))),
        };
        let (code, advice) = match status.code {
            401 => (3, UNAUTHORIZED_ADVICE),
            403 => (3, FORBIDDEN_ADVICE),
            404 | 409 => {
                (5, "The object was deleted or replaced meanwhile. Run the command again.")
            }
            _ => (7, "See `kubectl get events` in that namespace."),
        };
        let message = format!(
            "cannot {action} in namespace {namespace}: {} (HTTP {})",
            status.message.trim(),
            status.code
        );
        Err(Failure::guided(code, message, advice))
    }
}

/// The configuration and its context. Unlike `Config::infer`, a broken kubeconfig is an error: falling back to the pod's
/// service account would select another cluster.
async fn configuration(options: &KubernetesArgs) -> Result<(Config, Option<String>), Failure> {
    let is_set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    let has_default =
        || std::env::home_dir().is_some_and(|home| home.join(".kube/config").exists());
    let kubeconfig = match &options.kubeconfig {
        Some(path) => Kubeconfig::read_from(Path::new(path)),
        None if is_set("KUBECONFIG") || has_default() || options.kube_context.is_some() => {
            Kubeconfig::read()
        }
        None => {
            return Config::incluster().map(|config| (config, None)).map_err(|error| {
                Failure::guided(
                    2,
                    format!("there is no kubeconfig, and no service account of a pod ({error})"),
                    "Give --kubeconfig FILE, or set KUBECONFIG.",
                )
            });
        }
    };
    let invalid = |error: KubeconfigError| {
        let cause = match error {
            // The parser quotes the surrounding lines, which may hold a token.
            KubeconfigError::Parse(_) => "it is not valid YAML in the kubeconfig format".to_owned(),
            KubeconfigError::LoadContext(name) => format!("it has no context {name:?}"),
            other => other.to_string(),
        };
        let message = format!("cannot use the kubeconfig: {cause}");
        Failure::guided(
            2,
            message,
            "Check --kubeconfig and --kube-context with `kubectl config view`.",
        )
    };
    let kubeconfig = kubeconfig.map_err(invalid)?;
    let context = options.kube_context.clone().or_else(|| kubeconfig.current_context.clone());
    let selection = KubeConfigOptions { context: context.clone(), ..KubeConfigOptions::default() };
    let config = Config::from_custom_kubeconfig(kubeconfig, &selection).await.map_err(invalid)?;
    Ok((config, context))
}

fn transport_failure(server: &str, error: &kube::Error) -> Failure {
    let first: &(dyn std::error::Error + 'static) = error;
    let causes = || std::iter::successors(Some(first), |cause| cause.source());
    // These errors quote the environment and the output of a credential plugin.
    if causes().any(|cause| cause.is::<AuthError>()) {
        let message = format!(
            "cannot get credentials for {server}: the kubeconfig's token file or credential plugin failed"
        );
        return Failure::guided(3, message, UNAUTHORIZED_ADVICE);
    }
    unreachable(server, &causes().last().map(ToString::to_string).unwrap_or_default())
}

fn unreachable(server: &str, cause: &str) -> Failure {
    Failure::guided(
        7,
        format!("the request to the Kubernetes API at {server} failed: {cause}"),
        "Check the kubeconfig and its context with `kubectl get pods`.",
    )
}
