//! The value of `--node-id`: a number, or the ordinal of a StatefulSet pod.

use std::str::FromStr;

use crate::resolver::Resolver;
use crate::settings::NODE_ID;
use crate::values::Value;

/// The environment variable with the host name. Container runtimes set it.
pub const HOST_NAME_VARIABLE: &str = "HOSTNAME";

/// The kernel's host name, on Linux.
const HOST_NAME_FILE: &str = "/proc/sys/kernel/hostname";

/// A node ID as it is configured.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeId {
    /// This number.
    Number(u32),
    /// The number that ends the host name: `skep-broker-2` is node 2.
    HostName,
}

impl NodeId {
    /// The number. `variable` is the value of [`HOST_NAME_VARIABLE`]. The kernel's host name comes second, because a
    /// shell may have exported the name of another machine.
    ///
    /// # Errors
    /// When the host name has no ordinal.
    pub fn resolve(self, variable: Option<&str>) -> Result<u32, String> {
        match self {
            Self::Number(id) => Ok(id),
            Self::HostName => {
                let kernel = std::fs::read_to_string(HOST_NAME_FILE).ok();
                of_host_names(&[variable, kernel.as_deref()])
            }
        }
    }
}

fn of_host_names(names: &[Option<&str>]) -> Result<u32, String> {
    let names = || names.iter().flatten().map(|name| name.trim()).filter(|name| !name.is_empty());
    names().find_map(ordinal).ok_or_else(|| match names().next() {
        Some(name) => format!(
            "the host name '{name}' does not end in an ordinal, as skep-broker-2 does; run the broker in a \
             StatefulSet, or set the node ID to a number"
        ),
        None => format!(
            "the host name is unknown; set {HOST_NAME_VARIABLE}, or set the node ID to a number"
        ),
    })
}

/// With `setHostnameAsFQDN`, a pod's host name includes its domain.
fn ordinal(host_name: &str) -> Option<u32> {
    let (_, digits) = host_name.split('.').next()?.rsplit_once('-')?;
    digits.parse().ok()
}

impl Value for NodeId {
    fn parse(text: &str) -> Result<Self, String> {
        if text.eq_ignore_ascii_case("hostname") {
            return Ok(Self::HostName);
        }
        u32::parse(text).map(Self::Number).map_err(|error| format!("{error}, or `hostname`"))
    }
}

impl FromStr for NodeId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::parse(text)
    }
}

/// The effective node ID. The first call replaces `hostname` by its number, which `skep config show` then prints.
pub(crate) fn read(resolver: &mut Resolver) -> u32 {
    let id = resolver.get(&NODE_ID).resolve(resolver.host_name.as_deref());
    resolver.settle(&NODE_ID, id.clone());
    id.unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{AnyOptions, Role, ServerConfig, ServerOptions};

    #[test]
    fn the_ordinal_ends_the_first_label() {
        for (name, id) in [("skep-broker-2", 2), ("a-1-10\n", 10), ("skep-0.skep.ns-7.svc", 0)] {
            assert_eq!(of_host_names(&[Some(name), Some("other-9")]), Ok(id), "{name}");
            assert_eq!(of_host_names(&[Some("laptop"), Some(name)]), Ok(id), "{name}");
        }
        for name in ["skep", "skep2", "skep-", "skep-7d9f-x2x4z", "skep.ns-7", "skep-4294967296"] {
            let error = of_host_names(&[None, Some(name)]).unwrap_err();
            assert!(error.contains(name) && error.contains("StatefulSet"), "{error}");
        }
        assert!(of_host_names(&[Some(""), None]).unwrap_err().contains(HOST_NAME_VARIABLE));
    }

    #[test]
    fn auto_join_joins_only_a_broker_that_is_not_among_the_peers() {
        let joins = |id: &str| {
            let environment =
                [("SKEP_NODE_ID", id), ("SKEP_PEERS", "0=a:1,1=b:1"), ("SKEP_AUTO_JOIN", "true")];
            let environment = environment.map(|(name, value)| (name.into(), value.into())).into();
            let config = ServerConfig::resolve(&ServerOptions::default(), &environment, None);
            config.unwrap().cluster.unwrap().join
        };
        assert_eq!((joins("1"), joins("2")), (false, true));
    }

    #[test]
    fn the_derived_id_is_checked_and_shown_like_a_number() {
        let environment = |host: &str| -> std::collections::BTreeMap<String, String> {
            [("SKEP_NODE_ID", "hostname"), ("SKEP_PEERS", "0=a:1,2=b:1"), ("HOSTNAME", host)]
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into()
        };
        let resolve =
            |host: &str| ServerConfig::resolve(&ServerOptions::default(), &environment(host), None);
        assert_eq!(resolve("skep-2").unwrap().node_id, 2);
        assert!(resolve("skep-1").unwrap_err().text().contains("this is node 1"));
        let report =
            crate::inspect(Role::Broker, &AnyOptions::default(), &environment("skep-2"), None);
        let shown = report.values.iter().find(|it| it.key == NODE_ID.key).unwrap();
        assert_eq!((shown.value.as_deref(), &*shown.origin.name), (Some("2"), "SKEP_NODE_ID"));
    }
}
