//! Zeebe describes a cluster by its size and contact points, whereas Skep needs the address of each broker. Ignoring
//! the size would start every broker as a cluster of its own.

use crate::properties::Properties;
use crate::redact;
use crate::report::Problem;
use crate::values;

const SIZE: [&str; 2] = ["ZEEBE_BROKER_CLUSTER_CLUSTERSIZE", "CAMUNDA_CLUSTER_SIZE"];
const POINTS: [&str; 2] =
    ["ZEEBE_BROKER_CLUSTER_INITIALCONTACTPOINTS", "CAMUNDA_CLUSTER_INITIALCONTACTPOINTS"];

/// Zeebe's default port for traffic between brokers.
const PORT: u16 = 26_502;

/// The error for a cluster size above 1, for a broker without `--peers`.
pub(crate) fn check(properties: &Properties) -> Option<Problem> {
    let size = SIZE.iter().find_map(|name| properties.get(name))?;
    let brokers = size.value.parse().ok().filter(|brokers| *brokers > 1)?;
    let points = POINTS.iter().find_map(|name| properties.get(name));
    let peers = peers(brokers, &redact::credentials(points.map_or("", |it| &it.value)));
    let error = format!(
        "a cluster of {brokers} brokers needs --peers with the address of each; set SKEP_PEERS={peers} on every broker"
    );
    Some(Problem::at(&size.origin, error))
}

/// The equivalent `--peers` value; with placeholders unless there is one contact point for each broker.
fn peers(brokers: usize, points: &str) -> String {
    let points: Vec<&str> = values::items(points).collect();
    let address = |id: usize| match points.get(id).copied().filter(|_| points.len() == brokers) {
        Some(point) if point.contains(':') => point.to_owned(),
        Some(host) => format!("{host}:{PORT}"),
        None => format!("HOST-{id}:{PORT}"),
    };
    (0..brokers).map(|id| format!("{id}={}", address(id))).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_cluster_is_named_in_our_words() {
        assert_eq!(peers(2, "a:1, b"), "0=a:1,1=b:26502");
        assert_eq!(peers(2, "a:1"), "0=HOST-0:26502,1=HOST-1:26502");
    }
}
