//! Proxy selection from the conventional environment variables.
//!
//! reqwest's own selection sends loopback to the proxy, ignores an invalid proxy URL, and applies `NO_PROXY=*` only to
//! host names.

use std::sync::Arc;

use hyper_util::client::proxy::matcher::Matcher;
use url::Url;

use crate::error::{Error, ErrorKind};

/// Hosts that mean this machine, which a proxy would take for itself.
const LOOPBACK: &str = "localhost,127.0.0.0/8,::1,::ffff:127.0.0.0/104,0.0.0.0,::";

/// Which requests go through which proxy.
#[derive(Clone, Default)]
pub struct Proxies {
    http: Option<Result<Url, Error>>,
    https: Option<Result<Url, Error>>,
    /// Intercepts every host that is not exempt.
    matcher: Option<Arc<Matcher>>,
}

impl Proxies {
    /// Every connection is direct.
    #[must_use]
    pub fn none() -> Self {
        Self::default()
    }

    /// Reads `http_proxy`, `https_proxy`, `all_proxy` and `no_proxy`, or else the same in upper case.
    #[must_use]
    pub fn from_env() -> Self {
        Self::from_variables(|name| Some(std::env::var_os(name)?.to_string_lossy().into_owned()))
    }

    /// Like [`Proxies::from_env`], with another source of variables.
    #[must_use]
    pub fn from_variables(lookup: impl Fn(&str) -> Option<String>) -> Self {
        let variable = |name: &str| {
            let set = |name: String| lookup(&name).filter(|it| !it.is_empty()).map(|it| (name, it));
            set(name.to_owned()).or_else(|| set(name.to_uppercase()))
        };
        let proxy = |name| {
            let (name, value) = variable(name).or_else(|| variable("all_proxy"))?;
            Some(parse(&name, &value))
        };
        let exempt = variable("no_proxy").map(|(_, hosts)| hosts).unwrap_or_default();
        if exempt.split(',').any(|host| host.trim() == "*") {
            return Self::none();
        }
        let matcher = Matcher::builder().all("http://proxy").no(format!("{LOOPBACK},{exempt}"));
        let matcher = Some(Arc::new(matcher.build_lossy()));
        Self { http: proxy("http_proxy"), https: proxy("https_proxy"), matcher }
    }

    /// The proxy for a URL, with its credentials. An invalid proxy fails only the requests that need it.
    ///
    /// # Errors
    /// When the variable for this URL is not a proxy's URL.
    pub fn select(&self, url: &Url) -> Result<Option<Url>, Error> {
        let proxy = if url.scheme() == "https" { &self.https } else { &self.http };
        let intercept =
            || self.matcher.as_ref()?.intercept(&url.origin().ascii_serialization().parse().ok()?);
        proxy.clone().filter(|_| intercept().is_some()).transpose()
    }
}

fn parse(name: &str, value: &str) -> Result<Url, Error> {
    let scheme = if value.contains("://") { "" } else { "http://" };
    let url = Url::parse(&format!("{scheme}{value}")).ok();
    url.filter(|url| matches!(url.scheme(), "http" | "https")).ok_or_else(|| {
        let advice = "correct it, or add the host to NO_PROXY";
        Error::new(
            ErrorKind::Invalid,
            format!("{name} is not an http:// or https:// URL; {advice}"),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn select(variables: &[(&str, &str)], url: &str) -> Result<Option<String>, Error> {
        let lookup =
            |name: &str| variables.iter().find(|it| it.0 == name).map(|it| it.1.to_owned());
        let proxy = Proxies::from_variables(lookup).select(&url.parse().unwrap())?;
        Ok(proxy.map(|proxy| proxy.host_str().unwrap().to_owned()))
    }

    #[test]
    fn the_scheme_selects_the_variable() {
        let variables =
            [("http_proxy", ""), ("HTTP_PROXY", "plain:3128"), ("ALL_PROXY", "http://all")];
        assert_eq!(select(&variables, "http://a.test"), Ok(Some("plain".to_owned())));
        assert_eq!(select(&variables, "https://a.test"), Ok(Some("all".to_owned())));
        assert_eq!(select(&variables[..2], "https://a.test"), Ok(None));
    }

    #[test]
    fn loopback_and_no_proxy_are_direct() {
        let is_direct = |exempt, host| {
            let variables = [("all_proxy", "proxy"), ("NO_PROXY", exempt)];
            select(&variables, &format!("http://{host}:9600")) == Ok(None)
        };
        for host in
            ["localhost", "a.localhost", "127.0.0.2", "[::1]", "[::ffff:127.0.0.1]", "0.0.0.0"]
        {
            assert!(is_direct("", host), "{host}");
        }
        for host in ["a.test", "b.a.test", "192.0.2.7", "[2001:db8::1]"] {
            assert!(is_direct("a.test, 192.0.2.0/24,2001:db8::1", host), "{host}");
            assert!(is_direct("*", host) && !is_direct("b.test,st", host), "{host}");
        }
    }

    #[test]
    fn an_unusable_proxy_is_an_error_only_where_it_is_needed() {
        let variables = [("ALL_PROXY", "socks5://ada:secret@proxy")];
        let error = select(&variables, "http://a.test").unwrap_err().to_string();
        assert!(error.starts_with("ALL_PROXY is not") && !error.contains("secret"), "{error}");
        assert_eq!(select(&variables, "http://localhost"), Ok(None));
    }
}
