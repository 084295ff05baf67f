//! Addresses as users write them: `host:port`, or a URL whose scheme selects TLS.

use std::net::IpAddr;

use crate::failure::Failure;

/// The port of a TLS address without one.
pub(crate) const TLS_PORT: u16 = 443;

/// A parsed address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Address {
    /// What the scheme says; `None` without one.
    pub(crate) is_tls: Option<bool>,
    /// In lower case; an IPv6 address has its brackets.
    pub(crate) host: String,
    pub(crate) port: u16,
    /// Empty, or with a leading and no trailing slash.
    pub(crate) path: String,
}

impl Address {
    /// `default_port` applies unless the scheme is that of TLS.
    pub(crate) fn parse(text: &str, default_port: Option<u16>) -> Result<Self, Failure> {
        let text = text.trim();
        let invalid = |problem: &str| {
            Failure::Usage(format!(
                "{:?} is not a valid address: {problem}",
                skep_http::redact(text)
            ))
        };
        let (scheme, rest) = text.split_once("://").unwrap_or(("", text));
        let is_tls = match scheme.to_ascii_lowercase().as_str() {
            "" => None,
            "http" | "grpc" => Some(false),
            "https" | "grpcs" => Some(true),
            _ => return Err(invalid("its scheme must be grpc, grpcs, http or https")),
        };
        if rest.contains('@') {
            return Err(invalid("give credentials with --username and --password-file"));
        }
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
            Some((host, port)) => (host, port.parse().ok()),
            None if is_tls == Some(true) => (authority, Some(TLS_PORT)),
            None => (authority, default_port),
        };
        let is_name = |it: char| it.is_alphanumeric() || "-._".contains(it);
        if host.is_empty() || !(host.chars().all(is_name) || host.starts_with('[')) {
            return Err(invalid("write HOST:PORT, with an IPv6 address in brackets"));
        }
        let port = port.ok_or_else(|| invalid("it has no port; write HOST:PORT"))?;
        let path = path.trim_end_matches('/').to_owned();
        Ok(Self { is_tls, host: host.to_lowercase(), port, path })
    }

    pub(crate) fn has_same_authority(&self, other: &Self) -> bool {
        (&self.host, self.port) == (&other.host, other.port)
    }

    pub(crate) fn is_loopback(&self) -> bool {
        match self.host.trim_matches(['[', ']']).parse::<IpAddr>() {
            Ok(ip) => ip.to_canonical().is_loopback() || ip.is_unspecified(),
            Err(_) => self.host == "localhost",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scheme_host_port_and_path_are_split() {
        for (text, is_tls, host, port, path) in [
            ("Skep:88", None, "skep", 88, ""),
            ("skep", None, "skep", 8080, ""),
            ("http://[::1]/", Some(false), "[::1]", 8080, ""),
            ("grpcs://[::1]:1", Some(true), "[::1]", 1, ""),
            ("https://skep/engine/v2/", Some(true), "skep", 443, "/engine/v2"),
        ] {
            let expected = Address { is_tls, host: host.into(), port, path: path.into() };
            assert_eq!(Address::parse(text, Some(8080)).unwrap(), expected);
        }
    }

    #[test]
    fn an_invalid_address_is_reported_without_its_password() {
        for text in
            ["", "skep", "skep:99999", "::1", "ftp://a:1", "a b:1", "https://ada:s3cret@a:1"]
        {
            let failure = Address::parse(text, None).unwrap_err();
            assert!(
                failure.is_about("not a valid address") && !failure.is_about("s3cret"),
                "{text}"
            );
        }
    }

    #[test]
    fn loopback_is_recognised_without_dns() {
        let is_loopback = |host| Address::parse(host, Some(1)).unwrap().is_loopback();
        assert!(["localhost", "127.0.0.2", "[::1]", "0.0.0.0"].into_iter().all(is_loopback));
        assert!(!["localhost.test", "127.0.0.1.test", "192.0.2.1"].into_iter().any(is_loopback));
    }
}
