//! Protection against cross-site request forgery and DNS rebinding.
//!
//! The API has no authentication, and any web page can make a browser send requests to local ports.
//! A forged request is recognized by `Origin` and `Sec-Fetch-Site`, a rebound name by `Host`. Other
//! clients send neither of the first two headers, and the right host.

use std::net::IpAddr;

use http::uri::Authority;
use http::{HeaderMap, HeaderName, Method, Uri, header};

/// Suffixes of private host names. The last two are those of Kubernetes services.
const PRIVATE_SUFFIXES: [&str; 4] = [".localhost", ".internal", ".svc", ".cluster.local"];

static SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// Host names that are trusted as `Host` and as `Origin`, besides local ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TrustedHosts(Vec<String>);

impl TrustedHosts {
    /// Reads host names: `console.example.com`, `*.example.com` for all below it, or `*` for any. What
    /// stands around a name in an address, as in `https://console.example.com:8443`, means nothing.
    ///
    /// # Errors
    /// The text that is no host name.
    pub fn new(names: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Self, String> {
        let read = |name: &str| {
            let name = name.trim();
            let name = name.split_once("://").map_or(name, |(_, rest)| rest).trim_end_matches('/');
            host(name).ok_or_else(|| format!("'{name}' is not a valid host name"))
        };
        names.into_iter().map(|name| read(name.as_ref())).collect::<Result<_, _>>().map(Self)
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The union of both.
    #[must_use]
    pub fn and(mut self, others: Self) -> Self {
        self.0.extend(others.0);
        self
    }

    fn have(&self, host: &str) -> bool {
        self.0.iter().any(|trusted| match trusted.strip_prefix('*') {
            Some(end) => host.ends_with(end),
            None => host == trusted,
        })
    }
}

/// The host and origin checks of a port.
#[derive(Clone, Debug)]
pub(super) struct OriginPolicy {
    pub(super) trusted: TrustedHosts,
    /// Whether `Host` must be a local or trusted name.
    pub(super) checks_host: bool,
}

impl OriginPolicy {
    /// Why a request's `Host` is refused, if it is.
    pub(super) fn host_rejection(&self, uri: &Uri, headers: &HeaderMap) -> Option<String> {
        if !self.checks_host {
            return None;
        }
        authorities(uri, headers).filter(|name| !name.is_some_and(is_usual)).find_map(|name| {
            let host = name.and_then(host);
            let is_known =
                host.as_deref().is_some_and(|host| is_private(host) || self.trusted.have(host));
            (!is_known).then(|| unknown_host(host.as_deref().or(name).unwrap_or_default()))
        })
    }

    /// Why a request is refused, if it is.
    pub(super) fn rejection(
        &self,
        method: &Method,
        uri: &Uri,
        headers: &HeaderMap,
    ) -> Option<String> {
        if let Some(reason) = self.host_rejection(uri, headers) {
            return Some(reason);
        }
        // Comparing the few names of a request is cheaper than hashing these two.
        let is_of_browser = |name: &HeaderName| *name == header::ORIGIN || *name == SEC_FETCH_SITE;
        if method.is_safe() || !headers.keys().any(is_of_browser) {
            return None;
        }
        let mut origins = headers.get_all(header::ORIGIN).iter().peekable();
        if origins.peek().is_none() {
            let is_cross_site = |value: &http::HeaderValue| value == "cross-site";
            let from_elsewhere = headers.get_all(&SEC_FETCH_SITE).iter().any(is_cross_site);
            return from_elsewhere.then(|| foreign("another site"));
        }
        let own = authorities(uri, headers).next().flatten().and_then(host);
        origins.find_map(|origin| {
            let origin = String::from_utf8_lossy(origin.as_bytes());
            let from = origin.split_once("://").and_then(|(_, rest)| host(rest));
            let is_ours = from.is_some_and(|from| {
                let is_same = own
                    .as_ref()
                    .is_some_and(|own| *own == from || (is_loopback(own) && is_loopback(&from)));
                is_same || self.trusted.have(&from)
            });
            (!is_ours).then(|| foreign(&origin))
        })
    }
}

/// The authority of the URI, then each `Host` header; `None` for one that is not ASCII.
fn authorities<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> impl Iterator<Item = Option<&'a str>> {
    let hosts = headers.get_all(header::HOST).into_iter().map(|value| value.to_str().ok());
    uri.authority().map(|authority| Some(authority.as_str())).into_iter().chain(hosts)
}

/// The names of loopback that almost all local clients use, which saves parsing them.
fn is_usual(authority: &str) -> bool {
    let port =
        authority.strip_prefix("127.0.0.1:").or_else(|| authority.strip_prefix("localhost:"));
    port.is_some_and(|port| port.bytes().all(|it| it.is_ascii_digit()))
}

fn unknown_host(host: &str) -> String {
    format!(
        "The host name '{host}' is not trusted. To allow it, start the server with \
         --trusted-hosts {host}"
    )
}

fn foreign(origin: &str) -> String {
    format!(
        "Cross-origin request from {origin} rejected. To allow it, add the origin's host name to --trusted-hosts, \
         or the origin to --cors-origins (REST port; * excludes cookies, basic authentication and client certificates)"
    )
}

/// The name or address in `host:port`, in lower case.
fn host(text: &str) -> Option<String> {
    let authority: Authority = text.parse().ok()?;
    let host = authority.host().trim_end_matches('.').to_ascii_lowercase();
    (!host.is_empty()).then_some(host)
}

fn address(host: &str) -> Option<IpAddr> {
    host.trim_start_matches('[').trim_end_matches(']').parse().ok()
}

/// An IP address or a private name, which public DNS cannot rebind.
fn is_private(host: &str) -> bool {
    address(host).is_some()
        || !host.contains('.')
        || PRIVATE_SUFFIXES.iter().any(|end| host.ends_with(end))
}

fn is_loopback(host: &str) -> bool {
    host == "localhost"
        || host.ends_with(".localhost")
        || address(host).is_some_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rejection(
        policy: &OriginPolicy,
        method: Method,
        headers: &[(&str, &str)],
    ) -> Option<String> {
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.append(HeaderName::try_from(*name).unwrap(), value.parse().unwrap());
        }
        policy.rejection(&method, &Uri::from_static("/v2/deployments"), &map)
    }

    fn policy(trusted: &[&str]) -> OriginPolicy {
        OriginPolicy { trusted: TrustedHosts::new(trusted).unwrap(), checks_host: true }
    }

    #[test]
    fn hosts_of_the_machine_are_known_with_any_port() {
        for host in [
            "localhost",
            "localhost:8080",
            "LOCALHOST.:1",
            "127.0.0.1:8080",
            "127.0.0.2",
            "[::1]",
            "[::1]:9",
            "skep:8080",
            "app.localhost:3000",
            "host.docker.internal:8080",
            "skep.default.svc:8080",
            "skep.default.svc.cluster.local:8080",
            "10.1.2.3:8080",
        ] {
            assert_eq!(rejection(&policy(&[]), Method::POST, &[("host", host)]), None, "{host}");
        }
        assert_eq!(rejection(&policy(&[]), Method::POST, &[]), None);
    }

    #[test]
    fn other_hosts_are_refused_whatever_the_method_unless_trusted() {
        for host in [
            "evil.example",
            "evil.example:8080",
            "localhost.evil.example",
            "127.0.0.1.evil.example",
            "localhost:1@evil.example",
            "a b",
        ] {
            for method in [Method::GET, Method::POST] {
                assert!(rejection(&policy(&[]), method, &[("host", host)]).is_some(), "{host}");
            }
        }
        let trusted = policy(&["https://Console.example.com:8443/", "*.skep.example"]);
        for host in ["console.example.com", "a.skep.example:1", "a.b.skep.example"] {
            assert_eq!(rejection(&trusted, Method::GET, &[("host", host)]), None, "{host}");
        }
        assert!(rejection(&trusted, Method::GET, &[("host", "skep.example")]).is_some());
        assert_eq!(rejection(&policy(&["*"]), Method::GET, &[("host", "any.example")]), None);
        let free = OriginPolicy { checks_host: false, ..policy(&[]) };
        assert_eq!(rejection(&free, Method::GET, &[("host", "any.example")]), None);
    }

    #[test]
    fn pages_of_other_sites_may_read_only() {
        let local = ("host", "localhost:8080");
        for foreign in [
            ("origin", "https://evil.example"),
            ("origin", "http://localhost.evil.example:8080"),
            ("origin", "null"),
            ("origin", "file://"),
            ("sec-fetch-site", "cross-site"),
        ] {
            assert!(
                rejection(&policy(&[]), Method::POST, &[local, foreign]).is_some(),
                "{foreign:?}"
            );
            assert!(
                rejection(&policy(&[]), Method::DELETE, &[local, foreign]).is_some(),
                "{foreign:?}"
            );
            assert_eq!(
                rejection(&policy(&[]), Method::GET, &[local, foreign]),
                None,
                "{foreign:?}"
            );
        }
        for own in [
            ("origin", "http://localhost:8080"),
            ("origin", "http://127.0.0.1:5173"),
            ("origin", "http://[::1]:8080"),
            ("sec-fetch-site", "same-origin"),
            ("sec-fetch-site", "none"),
        ] {
            assert_eq!(rejection(&policy(&[]), Method::POST, &[local, own]), None, "{own:?}");
        }
    }

    #[test]
    fn behind_another_name_its_own_pages_and_trusted_ones_may_write() {
        let free = OriginPolicy { checks_host: false, ..policy(&["console.example.com"]) };
        let host = ("host", "skep.example.com");
        for (origin, is_allowed) in [
            ("https://skep.example.com", true),
            ("https://console.example.com", true),
            ("https://other.example.com", false),
            ("http://localhost:3000", false),
        ] {
            let refused = rejection(&free, Method::POST, &[host, ("origin", origin)]);
            assert_eq!(refused.is_none(), is_allowed, "{origin}");
        }
    }

    #[test]
    fn what_is_no_name_cannot_be_trusted() {
        assert!(TrustedHosts::new(["a b"]).is_err());
        assert!(TrustedHosts::new([""]).is_err());
    }
}
