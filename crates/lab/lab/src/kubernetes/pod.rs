//! The fields of a Skep pod that the backend uses.

use std::net::IpAddr;

use k8s_openapi::api::core::v1;
use kube::ResourceExt;

use crate::cluster::layout::NodeKind;

/// Selects the brokers and gateways of all releases, and their workloads.
pub(super) const SELECTOR: &str =
    "app.kubernetes.io/name=skep,app.kubernetes.io/component in (broker,gateway)";

/// The label with the name of the release.
pub(super) const RELEASE_LABEL: &str = "app.kubernetes.io/instance";

/// The label that tells brokers from gateways.
pub(super) const COMPONENT_LABEL: &str = "app.kubernetes.io/component";

/// The container of the node; others are sidecars.
const CONTAINER: &str = "skep";

/// A port of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Port {
    Grpc,
    Management,
}

impl Port {
    /// Its name in the pod's specification.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Grpc => "grpc",
            Self::Management => "management",
        }
    }
}

/// The stages in the life of a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum State {
    /// The container is not running, for this reason.
    Waiting(String),
    /// The container is running, and the pod is not ready.
    Running,
    Ready,
    Terminating,
}

/// A broker or gateway pod.
#[derive(Debug, Clone)]
pub(crate) struct Pod {
    pub(crate) name: String,
    pub(super) kind: NodeKind,
    /// Tells a pod from its successor of the same name.
    pub(super) uid: String,
    pub(super) release: String,
    pub(super) state: State,
    pub(super) ip: Option<IpAddr>,
    /// Whether the management port uses TLS, if an HTTP probe shows it.
    pub(super) has_management_tls: Option<bool>,
    pub(super) labels: std::collections::BTreeMap<String, String>,
    ports: Vec<v1::ContainerPort>,
}

impl Pod {
    /// `None` for a pod that is no node, or that has ended for good, as an evicted one has.
    pub(super) fn of(pod: &v1::Pod) -> Option<Self> {
        let kind = match pod.labels().get(COMPONENT_LABEL)?.as_str() {
            "broker" => NodeKind::Broker,
            "gateway" => NodeKind::Gateway,
            _ => return None,
        };
        let status = pod.status.clone().unwrap_or_default();
        if matches!(status.phase.as_deref(), Some("Succeeded" | "Failed")) {
            return None;
        }
        let containers = &pod.spec.as_ref()?.containers;
        let container = containers.iter().find(|it| it.name == CONTAINER).or(containers.first())?;
        let probe = container.readiness_probe.as_ref().and_then(|probe| probe.http_get.as_ref());
        let is_deleted = pod.metadata.deletion_timestamp.is_some();
        Some(Self {
            name: pod.name_any(),
            kind,
            uid: pod.uid().unwrap_or_default(),
            release: pod.labels().get(RELEASE_LABEL).cloned().unwrap_or_default(),
            state: if is_deleted { State::Terminating } else { state(&status, &container.name) },
            ip: status.pod_ip.and_then(|ip| ip.parse().ok()),
            has_management_tls: probe.map(|probe| probe.scheme.as_deref() == Some("HTTPS")),
            labels: pod.labels().clone(),
            ports: container.ports.clone().unwrap_or_default(),
        })
    }

    /// A broker's node id, which is the ordinal of its StatefulSet.
    pub(crate) fn node_id(&self) -> Option<u32> {
        let (_, ordinal) = self.name.rsplit_once('-')?;
        ordinal.parse().ok().filter(|_| self.kind == NodeKind::Broker)
    }

    pub(super) fn port(&self, port: Port) -> Option<u16> {
        let found = self.ports.iter().find(|it| it.name.as_deref() == Some(port.name()))?;
        u16::try_from(found.container_port).ok()
    }

    pub(super) fn is_running(&self) -> bool {
        matches!(self.state, State::Running | State::Ready)
    }

    /// Why it is not ready; `None` if it is.
    pub(super) fn unready(&self) -> Option<String> {
        let state = match &self.state {
            State::Ready => return None,
            State::Running => "not ready",
            State::Terminating => "terminating",
            State::Waiting(reason) => {
                return Some(format!("pod {} is not running ({reason})", self.name));
            }
        };
        Some(format!("pod {} is {state}", self.name))
    }
}

fn state(status: &v1::PodStatus, container: &str) -> State {
    let own = status.container_statuses.iter().flatten().find(|it| it.name == container);
    let own = own.and_then(|own| own.state.as_ref());
    if let Some(waiting) = own.and_then(|own| own.waiting.as_ref()) {
        return State::Waiting(waiting.reason.clone().unwrap_or_else(|| "Waiting".to_owned()));
    }
    if own.is_some_and(|own| own.terminated.is_some()) {
        return State::Waiting("Terminated".to_owned());
    }
    let mut conditions = status.conditions.iter().flatten();
    match status.phase.as_deref() {
        Some("Running") if conditions.any(|it| it.type_ == "Ready" && it.status == "True") => {
            State::Ready
        }
        Some("Running") => State::Running,
        phase => State::Waiting(phase.unwrap_or("Pending").to_owned()),
    }
}

/// The pods that clients connect to: the gateways, or the brokers if there are none. Unready ones count only if none is
/// ready.
pub(super) fn serving(pods: &[Pod]) -> Vec<&Pod> {
    let kind = client_facing(pods);
    let running = || pods.iter().filter(move |pod| pod.kind == kind && pod.is_running());
    let ready: Vec<&Pod> = running().filter(|pod| pod.state == State::Ready).collect();
    if ready.is_empty() { running().collect() } else { ready }
}

/// The kind of pods that serve clients.
pub(super) fn client_facing(pods: &[Pod]) -> NodeKind {
    let has_gateways = pods.iter().any(|pod| pod.kind == NodeKind::Gateway);
    if has_gateways { NodeKind::Gateway } else { NodeKind::Broker }
}
