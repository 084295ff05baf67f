//! Detects connections that a stale DNS record has led to the wrong node.
//!
//! A new pod may get the IP address that a cached name of another pod still has. The dialling node is then neither
//! misconfigured nor a peer: it is refused before it leaves any trace, and retries until the name is right.

use skep_broker_api::{ClusterConfig, NodeName};
use skep_env::net::dns::host_name;

use crate::network::frame::{HandshakeRejection, Hello};

/// The refusal for a node that has dialled the name of another node, if it has.
pub(super) fn check(
    mine: &Hello,
    theirs: &Hello,
    config: Option<&ClusterConfig>,
) -> Option<HandshakeRejection> {
    let destination = theirs.destination.as_ref()?;
    let dialled = host_name(&destination.address)?;
    let configured = |name: NodeName| Some(&*config?.brokers.get(&name.broker()?)?.address);
    let is_at = |address: &str, host: &str| host_name(address).is_some_and(|it| is_same(it, host));
    let own = || configured(mine.name).into_iter().chain([&*mine.address]);
    if own().any(|address| is_at(address, dialled)) {
        return None;
    }
    let is_other_node = mine.cluster_id != theirs.cluster_id
        || mine.incarnation == theirs.incarnation
        || destination.node.is_some_and(|id| mine.name != NodeName::Broker(id));
    // Two clusters may have the same id and shape. An alias or a moved broker explains one unknown name, but not two.
    let is_known_caller = configured(theirs.name)
        .is_some_and(|address| host_name(&theirs.address).is_none_or(|host| is_at(address, host)));
    let is_twin_cluster = destination.node.is_some()
        && config.is_some()
        && own().all(|address| host_name(address).is_some())
        && !is_known_caller;
    (is_other_node || is_twin_cluster).then(|| HandshakeRejection {
        fatal: false,
        reason: format!(
            "{} of the cluster '{}' dialled {}, but reached {} of the cluster '{}', which is {}; the DNS record may be \
             stale. If this persists, correct the address, --cluster-advertise or --cluster-id",
            theirs.name,
            theirs.cluster_id,
            destination.address,
            mine.name,
            mine.cluster_id,
            mine.address
        ),
    })
}

/// Whether two names are equal, or one is the other with a search domain.
fn is_same(one: &str, other: &str) -> bool {
    let labels = |name| str::split(name, '.').filter(|label| !label.is_empty());
    labels(one).zip(labels(other)).all(|(one, other)| one.eq_ignore_ascii_case(other))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::frame::Destination;
    use crate::network::handshake::tests::hello;

    /// Whether broker 1 of the namespace `prod` refuses a caller that has dialled `address` for `node`.
    fn is_stale(caller: Hello, address: &str, node: Option<u32>) -> bool {
        let brokers: std::collections::BTreeMap<_, _> =
            (0..3).map(|id| (id, format!("skep-{id}.prod:1"))).collect();
        let config = ClusterConfig::initial("c", &brokers, 3, 3).unwrap();
        let destination = Some(Destination { address: address.to_owned(), node });
        let theirs = Hello { destination, ..caller };
        let refusal = check(&broker(1, "prod"), &theirs, Some(&config));
        refusal.inspect(|it| assert!(!it.fatal && it.reason.contains(address))).is_some()
    }

    fn broker(id: u32, namespace: &str) -> Hello {
        Hello { address: format!("skep-{id}.{namespace}:1"), ..hello(id) }
    }

    fn gateway() -> Hello {
        Hello { name: NodeName::Gateway(9), address: String::new(), ..hello(9) }
    }

    #[test]
    fn the_name_of_another_node_or_cluster_is_stale() {
        assert!(is_stale(broker(0, "prod"), "skep-2.prod:1", Some(2)));
        assert!(is_stale(broker(1, "prod"), "skep-2.prod:1", None), "itself");
        assert!(is_stale(Hello { cluster_id: "d".to_owned(), ..gateway() }, "skep.test:1", None));
        assert!(is_stale(broker(0, "test"), "skep-1.test:1", Some(1)), "same id and shape");
        assert!(is_stale(gateway(), "skep-1.test:1", Some(1)));
    }

    #[test]
    fn aliases_services_and_moved_brokers_are_not() {
        assert!(!is_stale(broker(0, "prod"), "alias:1", Some(1)));
        assert!(!is_stale(broker(0, "moved"), "skep-1.prod:1", Some(1)));
        assert!(!is_stale(gateway(), "SKEP-1.prod.svc.cluster.local.:1", Some(1)));
        assert!(!is_stale(gateway(), "skep.prod:1", None));
    }

    #[test]
    fn mistakes_in_the_settings_are_left_to_the_handshake() {
        let stranger = Hello { cluster_id: "d".to_owned(), ..broker(0, "prod") };
        assert!(!is_stale(stranger, "skep-1.prod:1", Some(1)));
        assert!(!is_stale(broker(0, "prod"), "skep-1.prod:1", Some(2)));
        assert!(!is_stale(broker(0, "prod"), "10.0.0.2:1", Some(2)));
    }
}
