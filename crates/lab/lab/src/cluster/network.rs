//! The network of a cluster with namespaces: a bridge, and a veth pair to each node.
//!
//! The bridge has its own namespace. In the host's, many kernels would pass its packets through the firewall
//! (`br_netfilter`), which Docker, for one, configures to drop foreign traffic.
//!
//! It is created and removed with iproute2's `ip`, which needs CAP_NET_ADMIN (devices, routes) and CAP_SYS_ADMIN
//! (namespaces), in practice root. All names have the cluster's prefix, so removal by prefix also cleans up after an
//! interrupted setup.

use std::io::Write;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use skep_terminal::failure::Failure;

use super::layout::{NetworkPlace, Seat};

/// Where `ip` keeps the namespaces.
const NAMESPACES: &str = "/run/netns";

/// The network devices of the host.
const LINKS: &str = "/sys/class/net";

/// The bridge, in its namespace.
const BRIDGE: &str = "bridge";

/// The bridge's end of the veth pair to the host.
const UPLINK: &str = "machine";

/// A node's interface inside its namespace.
pub(super) const INTERFACE: &str = "eth0";

/// Subnets to try before giving up.
const PLACES: u8 = 64;

/// Finds an unused subnet for the cluster in this folder.
pub fn find_place(folder: &Path) -> Result<NetworkPlace, Failure> {
    let taken = destinations()?;
    (0..PLACES)
        .map(|attempt| NetworkPlace::of(folder, attempt))
        .find(|place| !taken.iter().any(|net| covers(net, place.host())))
        .ok_or_else(|| {
            Failure::guided(
                1,
                "every subnet that the cluster could use is already routed elsewhere".to_owned(),
                "Stop other clusters, or start without --netns: the nodes then use loopback ports.",
            )
        })
}

/// The host's route destinations, except the default route.
fn destinations() -> Result<Vec<String>, Failure> {
    let routes = ip_json(&["-4", "route", "show"])?;
    let all = routes.as_array().into_iter().flatten();
    Ok(all
        .filter_map(|route| route["dst"].as_str())
        .filter(|destination| *destination != "default")
        .map(ToOwned::to_owned)
        .collect())
}

/// Whether a network such as `10.1.2.0/24`, or a single address, contains this address.
fn covers(network: &str, address: Ipv4Addr) -> bool {
    let (base, length) = network.split_once('/').unwrap_or((network, "32"));
    let (Ok(base), Ok(length)) = (base.parse::<Ipv4Addr>(), length.parse::<u32>()) else {
        return false;
    };
    let mask = u32::MAX.checked_shl(32 - length.min(32)).unwrap_or(0);
    u32::from(base) & mask == u32::from(address) & mask
}

/// Creates the bridge and, for each node, its namespace, veth pair and address.
pub(super) fn make(place: &NetworkPlace, seats: &[Seat]) -> Result<(), Failure> {
    remove(place)?;
    let connect = || {
        batch(&[], &outer(place))?;
        batch(&["-n", &place.switch()], &switch())?;
        seats.iter().try_for_each(|seat| connect_node(place, *seat))
    };
    connect().inspect_err(|_| {
        // Clean up the partial setup by prefix, and report the original error.
        let _ = remove(place);
    })
}

/// Connects an additional node.
pub(super) fn add(place: &NetworkPlace, seat: Seat) -> Result<(), Failure> {
    remove_node(place, seat)?;
    connect_node(place, seat)
}

fn connect_node(place: &NetworkPlace, seat: Seat) -> Result<(), Failure> {
    let namespace = place.namespace(seat);
    ip(&["netns", "add", &namespace])?;
    batch(&["-n", &place.switch()], &veth(place, seat))?;
    batch(&["-n", &namespace], &inner(place, seat))
}

/// Removes a node's namespace and devices, if they exist.
pub(super) fn remove_node(place: &NetworkPlace, seat: Seat) -> Result<(), Failure> {
    if !namespace_file(&place.switch()).exists() {
        return Err(Failure::guided(
            5,
            "the network namespaces of this cluster are missing or were created by another \
             version of skep"
                .to_owned(),
            "`skep cluster stop` and then `skep cluster start` recreate them; the data stays.",
        ));
    }
    let (namespace, veth) = (place.namespace(seat), place.veth(seat));
    let links = ip_json(&["-n", &place.switch(), "link", "show"])?;
    if links.as_array().into_iter().flatten().any(|link| link["ifname"] == veth.as_str()) {
        ip(&["-n", &place.switch(), "link", "del", &veth])?;
    }
    if namespace_file(&namespace).exists() {
        ip(&["netns", "del", &namespace])?;
    }
    Ok(())
}

/// `ip -batch` commands for the bridge's namespace and the host's veth pair.
fn outer(place: &NetworkPlace) -> String {
    let (switch, uplink, host) = (place.switch(), place.uplink(), place.host());
    format!(
        "netns add {switch}\n\
         link add {uplink} type veth peer name {UPLINK} netns {switch}\n\
         addr add {host}/24 dev {uplink}\n\
         link set {uplink} up\n"
    )
}

/// Commands that create the bridge, run in its namespace.
fn switch() -> String {
    format!(
        "link add {BRIDGE} type bridge\nlink set {BRIDGE} up\nlink set {UPLINK} master {BRIDGE} up\n"
    )
}

/// Commands that create a node's veth pair, run in the bridge's namespace.
fn veth(place: &NetworkPlace, seat: Seat) -> String {
    let (namespace, veth) = (place.namespace(seat), place.veth(seat));
    format!(
        "link add {veth} type veth peer name {INTERFACE} netns {namespace}\n\
         link set {veth} master {BRIDGE} up\n"
    )
}

/// Commands that configure a node's namespace.
fn inner(place: &NetworkPlace, seat: Seat) -> String {
    let (address, host) = (place.address(seat), place.host());
    format!(
        "addr add {address}/24 dev {INTERFACE}\nlink set lo up\nlink set {INTERFACE} up\n\
         route add default via {host}\n"
    )
}

/// Removes all namespaces and devices with this cluster's prefix, if there are any.
pub(super) fn remove(place: &NetworkPlace) -> Result<(), Failure> {
    let own = format!("{}-", place.prefix);
    let namespaces = names_in(NAMESPACES, &own);
    let links = names_in(LINKS, &own);
    for link in links {
        // A device may have disappeared together with its peer.
        let removed = ip(&["link", "del", &link]);
        if removed.is_err() && names_in(LINKS, &own).contains(&link) {
            return removed.map(|_| ());
        }
    }
    for namespace in namespaces {
        ip(&["netns", "del", &namespace])?;
    }
    Ok(())
}

/// The file names in a folder that have this prefix.
fn names_in(folder: &str, prefix: &str) -> Vec<String> {
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    names.filter(|name| name.starts_with(prefix)).collect()
}

pub(super) fn namespace_file(namespace: &str) -> PathBuf {
    Path::new(NAMESPACES).join(namespace)
}

/// Runs `ip` and returns its output.
pub(super) fn ip(arguments: &[&str]) -> Result<String, Failure> {
    let output = Command::new("ip")
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| no_ip(&error))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(refused(&arguments.join(" "), &String::from_utf8_lossy(&output.stderr)))
}

/// Runs `ip -json` and parses its output.
pub(super) fn ip_json(arguments: &[&str]) -> Result<Value, Failure> {
    let text = ip(&[&["-json"], arguments].concat())?;
    if text.trim().is_empty() {
        return Ok(Value::Array(Vec::new()));
    }
    serde_json::from_str(&text)
        .map_err(|error| Failure::Local(format!("`ip` printed invalid JSON: {error}")))
}

/// Runs many commands in one `ip`.
fn batch(options: &[&str], script: &str) -> Result<(), Failure> {
    let mut child = Command::new("ip")
        .args(options)
        .args(["-batch", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| no_ip(&error))?;
    if let Some(mut input) = child.stdin.take() {
        // If it exits early, its own error is reported below.
        let _ = input.write_all(script.as_bytes());
    }
    let output = child
        .wait_with_output()
        .map_err(|error| Failure::Local(format!("cannot wait for `ip`: {error}")))?;
    if output.status.success() {
        return Ok(());
    }
    Err(refused("-batch", &String::from_utf8_lossy(&output.stderr)))
}

fn no_ip(error: &std::io::Error) -> Failure {
    Failure::guided(
        1,
        format!("cannot run `ip`: {error}"),
        "Network namespaces need iproute2. Without --netns the nodes use loopback ports.",
    )
}

fn refused(what: &str, errors: &str) -> Failure {
    let errors = errors.trim();
    if ["Operation not permitted", "Permission denied"].iter().any(|text| errors.contains(text)) {
        return Failure::guided(
            1,
            format!("network namespaces are not allowed here: {errors}"),
            "They need root, or CAP_NET_ADMIN and CAP_SYS_ADMIN. Without --netns the nodes use \
             loopback ports.",
        );
    }
    Failure::Local(format!("`ip {what}` failed: {errors}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn networks_cover_their_addresses() {
        let address = Ipv4Addr::new(10, 70, 3, 1);
        for (network, is_covered) in [
            ("10.70.3.0/24", true),
            ("10.0.0.0/8", true),
            ("10.70.3.1", true),
            ("10.70.4.0/24", false),
            ("192.168.0.0/16", false),
            ("0.0.0.0/0", true),
            ("default", false),
        ] {
            assert_eq!(covers(network, address), is_covered, "{network}");
        }
    }

    #[test]
    fn what_is_not_allowed_names_the_way_out() {
        let failure = refused("netns add x", "mount --make-shared failed: Operation not permitted");
        let text = format!("{failure:?}");
        assert!(text.contains("CAP_SYS_ADMIN") && text.contains("loopback"), "{text}");
    }
}
