//! The cluster settings of a broker or gateway, and their validation.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

/// The default cluster id.
pub const CLUSTER_ID_DEFAULT: &str = "skep-cluster";

/// Invalid cluster settings, with which a node does not start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingsError {
    /// The cluster id is empty.
    #[error("a cluster needs an id; set it with --cluster-id")]
    NoClusterName,
    /// An address is not a valid `host:port`.
    #[error("{setting}: an address is host:port, for example 127.0.0.1:26502")]
    Address {
        /// The setting and its value.
        setting: String,
    },
    /// Two brokers have this address.
    #[error("--peers lists {0} twice; every broker needs a unique address")]
    AddressTwice(String),
    /// `--join` was given without `--peers`.
    #[error("--join needs --peers: the brokers of the cluster to join")]
    NobodyToJoin,
    /// The node is not in `--peers`.
    #[error(
        "this is node {node_id}, but --peers lists only {peers}; add this node to it, correct \
         --node-id, or pass --join to join an existing cluster"
    )]
    NotAmongPeers {
        /// The node.
        node_id: u32,
        /// The ids in `--peers`.
        peers: String,
    },
    /// A timeout is out of its range.
    #[error("--{setting} is {value:?}; choose between {:?}{why} and {:?}", .range.start(), .range.end())]
    Timeout {
        /// Its name.
        setting: &'static str,
        /// Its value.
        value: Duration,
        /// The valid values.
        range: RangeInclusive<Duration>,
        /// Explains the lower bound.
        why: &'static str,
    },
    /// A gateway knows no broker.
    #[error("a gateway needs at least one broker as a contact point; set --brokers")]
    NoBrokers,
}

/// A broker's cluster settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterSettings {
    /// The cluster id. Nodes with another one are rejected.
    pub cluster_id: String,
    /// All brokers of the cluster, including this one, with their addresses (`host:port`).
    pub peers: BTreeMap<u32, String>,
    /// The replication factor.
    pub replication_factor: u32,
    /// The address to listen on for other nodes; by default this node's address in `peers`.
    pub bind: Option<String>,
    /// The address that other nodes dial; by default this node's address in `peers`, or else the one it listens on.
    pub advertise: Option<String>,
    /// The cluster exists without this broker, which waits until an operator adds it.
    pub join: bool,
}

impl Default for ClusterSettings {
    fn default() -> Self {
        Self {
            cluster_id: CLUSTER_ID_DEFAULT.to_owned(),
            peers: BTreeMap::new(),
            replication_factor: 1,
            bind: None,
            advertise: None,
            join: false,
        }
    }
}

impl ClusterSettings {
    /// Validates the settings for this node.
    ///
    /// # Errors
    /// With the cause and the remedy.
    pub fn check(&self, node_id: u32) -> Result<(), SettingsError> {
        if self.cluster_id.trim().is_empty() {
            return Err(SettingsError::NoClusterName);
        }
        let mut addresses = BTreeSet::new();
        for (id, address) in &self.peers {
            check_address(address, || format!("--peers {id}={address}"))?;
            if !addresses.insert(address) {
                return Err(SettingsError::AddressTwice(address.clone()));
            }
        }
        for address in self.bind.iter().chain(&self.advertise) {
            check_address(address, || format!("'{address}'"))?;
        }
        if self.join && self.peers.is_empty() {
            return Err(SettingsError::NobodyToJoin);
        }
        if !self.join && !self.peers.is_empty() && !self.peers.contains_key(&node_id) {
            let known: Vec<String> = self.peers.keys().map(ToString::to_string).collect();
            return Err(SettingsError::NotAmongPeers { node_id, peers: known.join(", ") });
        }
        Ok(())
    }

    /// The address on which this node listens for others, if any.
    #[must_use]
    pub fn listens_at(&self, node_id: u32) -> Option<String> {
        self.bind.clone().or_else(|| self.peers.get(&node_id).cloned())
    }

    /// The brokers of the cluster's initial configuration.
    #[must_use]
    pub fn founders(&self, node_id: u32, address: &str) -> BTreeMap<u32, String> {
        if self.peers.is_empty() {
            BTreeMap::from([(node_id, address.to_owned())])
        } else {
            self.peers.clone()
        }
    }
}

/// Checks that an address is `host:port` with a port other than 0. `setting` names it in the error.
pub fn check_address(address: &str, setting: impl FnOnce() -> String) -> Result<(), SettingsError> {
    let is_address = address.rsplit_once(':').is_some_and(|(host, port)| {
        let port = port.parse::<u16>().unwrap_or(0);
        !host.is_empty() && !host.contains(char::is_whitespace) && port != 0
    });
    if is_address { Ok(()) } else { Err(SettingsError::Address { setting: setting() }) }
}

/// Options of a standalone gateway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayConfig {
    /// Name of the cluster.
    pub cluster_id: String,
    /// Some of its brokers (`host:port`); the others are learned.
    pub brokers: Vec<String>,
    /// Where clients reach this node, `host:port`.
    pub client_address: String,
}

impl GatewayConfig {
    /// Validates the settings.
    ///
    /// # Errors
    /// With the cause and the remedy.
    pub fn check(&self) -> Result<(), SettingsError> {
        if self.brokers.is_empty() {
            return Err(SettingsError::NoBrokers);
        }
        for address in &self.brokers {
            check_address(address, || format!("--brokers {address}"))?;
        }
        if self.cluster_id.trim().is_empty() {
            return Err(SettingsError::NoClusterName);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(peers: &[(u32, &str)]) -> ClusterSettings {
        let peers = peers.iter().map(|(id, address)| (*id, (*address).to_owned())).collect();
        ClusterSettings { peers, ..ClusterSettings::default() }
    }

    #[test]
    fn what_makes_no_sense_is_refused_with_what_to_do() {
        assert_eq!(settings(&[]).check(0), Ok(()));
        let three = settings(&[(0, "a:1"), (1, "b:1"), (2, "[::1]:1")]);
        assert_eq!(three.check(2), Ok(()));
        let missing = three.check(3).unwrap_err().to_string();
        assert!(missing.contains("node 3") && missing.contains("0, 1, 2"), "{missing}");
        assert_eq!(ClusterSettings { join: true, ..three.clone() }.check(3), Ok(()));
        let twice = settings(&[(0, "a:1"), (1, "a:1")]).check(0);
        assert_eq!(twice, Err(SettingsError::AddressTwice("a:1".to_owned())));
        for wrong in ["a", "a:", ":1", "a:0", "a:65536", "a b:1", ""] {
            let refused = settings(&[(0, wrong)]).check(0).unwrap_err().to_string();
            assert!(refused.contains("host:port"), "{refused}");
        }
        let nameless = ClusterSettings { cluster_id: " ".to_owned(), ..three };
        assert_eq!(nameless.check(0), Err(SettingsError::NoClusterName));
        let nobody = ClusterSettings { join: true, ..settings(&[]) };
        assert_eq!(nobody.check(0), Err(SettingsError::NobodyToJoin));
    }

    #[test]
    fn a_node_listens_where_the_others_dial_it() {
        let mut two = settings(&[(0, "a:1"), (1, "b:1")]);
        assert_eq!(two.listens_at(1).as_deref(), Some("b:1"));
        two.bind = Some("0.0.0.0:1".to_owned());
        assert_eq!(two.listens_at(1).as_deref(), Some("0.0.0.0:1"));
        assert_eq!(settings(&[]).listens_at(0), None);
    }
}
