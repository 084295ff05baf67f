//! The options that name a release, and the variables that pass them to the steps of an experiment.

use std::ffi::OsString;
use std::path::absolute;

use clap::{Args, ValueEnum};
use skep_terminal::failure::Failure;

use super::limits::NAMESPACE_CHARS_MAX;

const NAMESPACE: &str = "SKEP_KUBE_NAMESPACE";
const RELEASE: &str = "SKEP_KUBE_RELEASE";
const CONFIG: &str = "SKEP_KUBE_CONFIG";
const CONTEXT: &str = "SKEP_KUBE_CONTEXT";
const POD_ACCESS: &str = "SKEP_KUBE_POD_ACCESS";

/// The variables of these options. Only `skep zbchaos` reads them.
pub const VARIABLES: [&str; 5] = [NAMESPACE, RELEASE, CONFIG, CONTEXT, POD_ACCESS];

/// How connections reach a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum PodAccess {
    PortForward,
    Direct,
}

/// Options that name a Helm release of Skep.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Kubernetes")]
pub struct KubernetesArgs {
    /// Namespace of the cluster under test; the kubeconfig's default is never used
    #[arg(short, long, global = true, value_name = "NAME")]
    pub(super) namespace: Option<String>,

    /// Helm release, if the namespace has several
    #[arg(long, global = true, value_name = "NAME")]
    pub(super) release: Option<String>,

    /// Kubeconfig [default: KUBECONFIG, ~/.kube/config, or the pod's service account]
    #[arg(long, global = true, value_name = "FILE")]
    pub(super) kubeconfig: Option<String>,

    /// Context of the kubeconfig [default: its current context]
    #[arg(long, global = true, value_name = "NAME")]
    pub(super) kube_context: Option<String>,

    /// How to connect to pods [default: direct inside the cluster, else port-forward]
    #[arg(long, global = true, value_enum, value_name = "HOW")]
    pub(super) pod_access: Option<PodAccess>,
}

impl KubernetesArgs {
    /// Completes the options from `variable`. Empty values count as unset, as in zbchaos.
    pub(crate) fn or_variables(
        &self,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, Failure> {
        let variable = |name| variable(name).filter(|value| !value.is_empty());
        let value = |flag: &Option<String>, name| {
            flag.clone().filter(|value| !value.is_empty()).or_else(|| variable(name))
        };
        let pod_access = variable(POD_ACCESS).map(|text| {
            PodAccess::from_str(&text, true)
                .map_err(|_| Failure::Usage(format!("{POD_ACCESS} must be port-forward or direct")))
        });
        Ok(Self {
            namespace: value(&self.namespace, NAMESPACE),
            release: value(&self.release, RELEASE),
            kubeconfig: value(&self.kubeconfig, CONFIG),
            kube_context: value(&self.kube_context, CONTEXT),
            pod_access: self.pod_access.or(pod_access.transpose()?),
        })
    }

    /// Fails if a flag contradicts its variable, so that no step of an experiment leaves the release of its run.
    pub(crate) fn check_against_variables(&self) -> Result<(), Failure> {
        for ((flag, value), name) in self.values().into_iter().zip(VARIABLES) {
            let other = std::env::var(name).ok().filter(|other| !other.is_empty());
            let differs = |(value, other): &(String, String)| match name {
                CONFIG => absolute(value).ok() != absolute(other).ok(),
                POD_ACCESS => false,
                _ => value != other,
            };
            if let Some((value, other)) = value.zip(other).filter(differs) {
                return Err(Failure::guided(
                    2,
                    format!("{flag} is {value:?}, but {name} is {other:?}"),
                    "Nothing was changed. Remove one of them. `skep chaos run --namespace` sets \
                     the variables for its steps.",
                ));
            }
        }
        Ok(())
    }

    /// Each flag with its value, in the order of [`VARIABLES`].
    pub(crate) fn values(&self) -> [(&'static str, Option<String>); 5] {
        let pod_access = self.pod_access.and_then(|access| access.to_possible_value());
        [
            ("--namespace", self.namespace.clone()),
            ("--release", self.release.clone()),
            ("--kubeconfig", self.kubeconfig.clone()),
            ("--kube-context", self.kube_context.clone()),
            ("--pod-access", pod_access.map(|value| value.get_name().to_owned())),
        ]
    }

    /// The flags that have a value.
    pub fn given(&self) -> Vec<&'static str> {
        self.values().into_iter().filter_map(|(flag, value)| value.map(|_| flag)).collect()
    }

    /// Whether a release is named.
    pub(crate) fn has_release(&self) -> bool {
        self.release.is_some()
    }

    /// Every variable; those without a value are empty, so that a child does not inherit them.
    pub(super) fn environment(&self) -> Vec<(&'static str, OsString)> {
        let values = self.values().map(|(_, value)| value.unwrap_or_default().into());
        VARIABLES.into_iter().zip(values).collect()
    }

    /// The namespace, which must be named and valid.
    pub(super) fn required_namespace(&self) -> Result<&str, Failure> {
        let Some(namespace) = self.namespace.as_deref().filter(|name| !name.is_empty()) else {
            return Err(Failure::guided(
                2,
                "no Kubernetes namespace is named".to_owned(),
                "Add --namespace NAME. The kubeconfig's default namespace is never used.",
            ));
        };
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if namespace.len() > NAMESPACE_CHARS_MAX || !namespace.chars().all(is_allowed) {
            return Err(Failure::Usage(format!(
                "{namespace:?} is not the name of a namespace, which has at most \
                 {NAMESPACE_CHARS_MAX} lower-case letters, digits and hyphens"
            )));
        }
        Ok(namespace)
    }
}
