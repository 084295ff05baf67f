//! Detects that a broker and all its peers have new addresses (ADR 79).
//!
//! Its cluster has moved, or it is a copy and the original still runs at the stored addresses. So it never dials those.

use std::collections::BTreeMap;

use skep_broker_api::ClusterConfig;

/// The addresses that a broker has left behind; none unless it was relocated.
#[derive(Debug, Default)]
pub struct FormerAddresses(BTreeMap<u32, String>);

impl FormerAddresses {
    /// Compares a broker's own address and its `--peers` with the configuration that it starts with.
    pub(super) fn of(
        config: &ClusterConfig,
        (node, own): (u32, &str),
        peers: &BTreeMap<u32, String>,
    ) -> Self {
        let is_new =
            |id: &u32, address: &str| config.brokers.get(id).map(|it| it.address != address);
        let others = peers.iter().filter(|(id, _)| **id != node);
        let mut others = others.filter_map(|(id, address)| is_new(id, address)).peekable();
        if is_new(&node, own) != Some(true) || others.peek().is_none() || !others.all(|it| it) {
            return Self::default();
        }
        tracing::info!(
            "all addresses in --peers differ from the stored ones, which are not dialled"
        );
        let stored = config.brokers.iter().filter(|(_, it)| !it.address.is_empty());
        Self(stored.map(|(id, it)| (*id, it.address.clone())).collect())
    }

    /// Whether a broker had this address before the relocation.
    #[must_use]
    pub fn has(&self, node: u32, address: &str) -> bool {
        self.0.get(&node).is_some_and(|it| it == address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether broker 0 of `a`, `b` and `c` avoids the stored address of broker 2, with these addresses as `--peers`.
    fn is_relocated(peers: &str) -> bool {
        let of = |it: &str| -> BTreeMap<u32, String> {
            (0..).zip(it.chars().map(String::from)).collect()
        };
        let (config, peers) = (ClusterConfig::initial("c", &of("abc"), 1, 1).unwrap(), of(peers));
        FormerAddresses::of(&config, (0, &peers[&0]), &peers).has(2, "c")
    }

    #[test]
    fn only_a_broker_whose_own_and_all_other_addresses_are_new_is_relocated() {
        assert_eq!(["xyz", "xy", "bca", "xyzw"].map(is_relocated), [true; 4]);
        assert_eq!(["abc", "xbc", "xyc", "ayz", "x", "abcd"].map(is_relocated), [false; 6]);
    }
}
