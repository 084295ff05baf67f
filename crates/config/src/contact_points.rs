//! Deployments of the field name a cluster by its size and some addresses. Skep has to know which broker is where, and
//! a broker that served alone instead would be a second cluster that nobody has asked for.

use super::ServerOptions;
use super::layers::Layers;
use skep_terminal::failure::Failure;

const SIZE: [&str; 2] = ["ZEEBE_BROKER_CLUSTER_CLUSTERSIZE", "CAMUNDA_CLUSTER_SIZE"];
const POINTS: [&str; 2] =
    ["ZEEBE_BROKER_CLUSTER_INITIALCONTACTPOINTS", "CAMUNDA_CLUSTER_INITIALCONTACTPOINTS"];

/// Where brokers of the field listen for each other when nothing else is said.
const PORT: u16 = 26_502;

/// Refuses a cluster of several brokers that is not named by `--peers`.
///
/// # Errors
/// With the option that says the same.
pub(super) fn check(layers: &Layers<ServerOptions>) -> Result<(), Failure> {
    let Some(size) = SIZE.iter().find_map(|name| layers.said(name)) else { return Ok(()) };
    let brokers = size.value.parse().unwrap_or(1);
    if brokers <= 1 {
        return Ok(());
    }
    let points = POINTS.iter().find_map(|name| layers.said(name)).map(|it| it.value.as_str());
    Err(Failure::guided(
        2,
        format!(
            "{} asks for a cluster of {brokers} brokers, and only --peers (SKEP_PEERS) says which broker is where",
            size.place()
        ),
        &format!(
            "Give every broker the same line: SKEP_PEERS={}",
            peers(brokers, points.unwrap_or(""))
        ),
    ))
}

/// The addresses in their order, when there is one for each broker.
fn peers(brokers: usize, points: &str) -> String {
    let points: Vec<&str> =
        points.split(',').map(str::trim).filter(|point| !point.is_empty()).collect();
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
