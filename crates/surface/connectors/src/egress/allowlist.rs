//! The hosts that connectors may call.

use std::net::IpAddr;
use std::str::FromStr;
use std::sync::LazyLock;

use ipnet::IpNet;
use url::Host;

/// IANA's special-purpose ranges, Azure's host service, and IPv6 other than global unicast.
const NOT_PUBLIC: &str = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 172.16.0.0/12 \
    192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 224.0.0.0/3 \
    ::/3 4000::/2 8000::/1 2001::/23 2001:db8::/32 2002::/16 3fff::/20";

fn is_public(address: IpAddr) -> bool {
    static NETWORKS: LazyLock<Vec<IpNet>> =
        LazyLock::new(|| NOT_PUBLIC.split(' ').map(|it| it.parse().expect("a network")).collect());
    !NETWORKS.iter().any(|network| network.contains(&address))
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    /// A host name, `*.SUFFIX` or `*`.
    name: Option<String>,
    /// With a name: where it may resolve to, in place of public addresses.
    network: Option<IpNet>,
    port: Option<u16>,
}

fn network(text: &str) -> Option<IpNet> {
    let text = text.trim_matches(['[', ']']);
    text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(|it| it.to_canonical().into()))
}

impl Entry {
    fn parse(text: &str) -> Option<Self> {
        let (target, within) = match text.split_once('=') {
            Some((target, within)) => (target, Some(network(within)?)),
            None => (text, None),
        };
        let (host, port) = match target.rsplit_once(':').filter(|_| network(target).is_none()) {
            Some((host, port)) => (host, Some(port.parse().ok()?)),
            None => (target, None),
        };
        if let Some(network) = network(host) {
            return within.is_none().then_some(Self { name: None, network: Some(network), port });
        }
        let (wildcard, domain) = host.strip_prefix("*.").map_or(("", host), |rest| ("*.", rest));
        let name = match Host::parse(domain.trim_end_matches('.')) {
            _ if host == "*" => host.to_owned(),
            Ok(Host::Domain(domain)) if !domain.contains('*') => format!("{wildcard}{domain}"),
            _ => return None,
        };
        Some(Self { name: Some(name), network: within, port })
    }

    fn has_name(&self, name: &str) -> bool {
        let name = name.trim_end_matches('.');
        self.name.as_deref().is_some_and(|own| {
            own.strip_prefix('*').map_or(own == name, |suffix| name.ends_with(suffix))
        })
    }

    fn has_address(&self, address: IpAddr) -> bool {
        match (&self.network, self.name.as_deref()) {
            (Some(network), _) => network.contains(&address),
            (None, Some("localhost")) => address.is_loopback(),
            (None, _) => is_public(address),
        }
    }
}

/// Comma-separated names and networks. The default allows nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Allowlist(Vec<Entry>);

impl FromStr for Allowlist {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parse = |entry| {
            Entry::parse(entry).ok_or_else(|| {
                format!(
                    "'{entry}' is not a host; write api.example.com, api.example.com:443, *.example.com, \
                     10.0.0.0/8 or billing.internal=10.0.0.0/8, without a scheme or path"
                )
            })
        };
        text.split(',')
            .map(str::trim)
            .filter(|it| !it.is_empty())
            .map(parse)
            .collect::<Result<_, _>>()
            .map(Self)
    }
}

impl Allowlist {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn on(&self, port: u16) -> impl Iterator<Item = &Entry> {
        self.0.iter().filter(move |entry| entry.port.is_none_or(|it| it == port))
    }

    /// Checks the host of a URL. An unlisted name is not even resolved, because a DNS query can carry data.
    pub(super) fn check_host(&self, host: &Host<&str>, port: u16) -> Result<(), String> {
        let is_allowed = match *host {
            Host::Domain(name) => self.on(port).any(|entry| entry.has_name(name)),
            Host::Ipv4(address) => self.has_address("", address.into(), port),
            Host::Ipv6(address) => self.has_address("", address.into(), port),
        };
        is_allowed.then_some(()).ok_or_else(|| {
            format!("the host {host}:{port} is not allowed; add it to --connectors-allow")
        })
    }

    /// Checks an address that an allowed name has resolved to.
    pub(super) fn check_address(
        &self,
        name: &str,
        address: IpAddr,
        port: u16,
    ) -> Result<(), String> {
        if self.has_address(name, address, port) {
            return Ok(());
        }
        Err(format!(
            "it resolves to {address}, which is not allowed; add {name}=NETWORK to --connectors-allow"
        ))
    }

    fn has_address(&self, name: &str, address: IpAddr, port: u16) -> bool {
        self.on(port).any(|it| {
            (it.name.is_none() || it.has_name(name)) && it.has_address(address.to_canonical())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// It neither resolves nor connects.
    #[test]
    fn a_call_needs_an_allowed_name_and_an_allowed_address() {
        for (list, url, resolved, expected) in [
            ("", "a.test", "1.2.3.4", false),
            ("A.test", "a.TEST.:81", "1.2.3.4", true),
            ("a.test", "ba.test", "1.2.3.4", false),
            ("a.test", "1.2.3.4", "", false),
            ("a.test:443", "a.test", "1.2.3.4", false),
            ("a.test", "a.test", "10.0.0.1", false),
            ("a.test", "a.test", "::ffff:127.0.0.1", false),
            ("a.test", "a.test", "64:ff9b::a00:1", false),
            ("*.a.test", "x.y.a.test", "2600::1", true),
            ("*.a.test", "xa.test", "1.2.3.4", false),
            ("a.test=10.0.0.0/8", "a.test", "10.0.0.1", true),
            ("a.test=10.0.0.0/8", "10.0.0.1", "", false),
            ("*, a.test:81=10.0.0.0/8", "a.test", "10.0.0.1", false),
            ("a.test, 10.0.0.0/8", "a.test", "10.0.0.1", true),
            ("10.0.0.0/8", "a.test", "10.0.0.1", false),
            ("localhost", "localhost", "::1", true),
            ("127.0.0.1:81", "127.0.0.1:82", "", false),
            ("[::1]:81,fd00::/8", "[::1]:81", "", true),
            ("*", "1.2.3.4", "", true),
            ("*", "localhost", "127.0.0.1", false),
            ("*", "2130706433", "", false),
            ("*", "0", "", false),
            ("*", "[::ffff:169.254.0.1]", "", false),
            ("*", "[fd00::1]", "", false),
        ] {
            let (allowlist, url): (Allowlist, url::Url) =
                (list.parse().unwrap(), format!("http://{url}").parse().unwrap());
            let port = url.port_or_known_default().unwrap();
            let is_allowed = allowlist.check_host(&url.host().unwrap(), port).is_ok()
                && url.domain().is_none_or(|name| {
                    allowlist.check_address(name, resolved.parse().unwrap(), port).is_ok()
                });
            assert_eq!(is_allowed, expected, "{list}: {url} {resolved}");
        }
        for invalid in
            ["https://a.test", "a.test/path", "*a.test", "a.test:x", "a.test=b", "10.0.0.0/33"]
        {
            assert!(invalid.parse::<Allowlist>().is_err(), "{invalid}");
        }
    }
}
