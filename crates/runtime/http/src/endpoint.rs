//! URLs as users configure them. Credentials are split off when a URL is parsed, so a [`Url`] here never has any.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;
use reqwest::header::HeaderValue;
use url::Url;

use crate::error::{Error, ErrorKind};

/// An `http` or `https` URL, and the credentials that it was written with. It displays as `host:port`.
#[derive(Clone)]
pub struct Endpoint {
    pub(crate) url: Url,
    pub(crate) credentials: Option<Arc<Credentials>>,
}

/// The userinfo of a URL as Basic authentication.
///
/// RFC 3986 says that `p%40ss` means `p@ss`. Earlier releases sent the text literally, so where the two differ, the
/// client tries the other reading after a 401 and keeps the one that the server accepts.
pub(crate) struct Credentials {
    decoded: HeaderValue,
    literal: HeaderValue,
    prefers_literal: AtomicBool,
}

impl Credentials {
    fn new(userinfo: &str) -> Self {
        let mut decoded: Vec<u8> = percent_decode_str(userinfo).collect();
        if !userinfo.contains(':') {
            decoded.push(b':');
        }
        Self {
            decoded: basic(&decoded),
            literal: basic(userinfo.as_bytes()),
            prefers_literal: false.into(),
        }
    }

    /// The header to send, and the one to try after a 401.
    pub(crate) fn headers(&self) -> (&HeaderValue, Option<&HeaderValue>) {
        if self.prefers_literal.load(Ordering::Relaxed) {
            return (&self.literal, Some(&self.decoded));
        }
        (&self.decoded, (self.literal != self.decoded).then_some(&self.literal))
    }

    pub(crate) fn prefer(&self, header: &HeaderValue) {
        self.prefers_literal.store(*header == self.literal, Ordering::Relaxed);
    }
}

impl Endpoint {
    /// Parses a URL such as `https://user:password@example.com:9200/path?query`.
    ///
    /// # Errors
    /// When it is not an absolute `http` or `https` URL.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let text = text.trim();
        let invalid = |reason: &str| {
            let shown = hide_userinfo(text, text.rfind('@'));
            let shown = shown.split('?').next().unwrap_or_default();
            let advice = match text.contains('@') {
                true => "; percent-encode /, ? and # in a password",
                false => "",
            };
            Error::new(ErrorKind::Invalid, format!("invalid URL: '{shown}' {reason}{advice}"))
        };
        let Some(authority) = authority(text) else {
            return Err(invalid("is no address that starts with http:// or https://"));
        };
        let (userinfo, host) = match text[authority.clone()].rsplit_once('@') {
            Some((userinfo, host)) => (Some(userinfo), host),
            None => (None, &text[authority.clone()]),
        };
        if host.is_empty() || host.contains(',') {
            return Err(invalid("must have exactly one host"));
        }
        let url = format!("{}{host}{}", &text[..authority.start], &text[authority.end..]);
        let url =
            Url::parse(&url).map_err(|error| invalid(&format!("cannot be parsed: {error}")))?;
        Ok(Self { url, credentials: userinfo.map(|it| Arc::new(Credentials::new(it))) })
    }

    /// Parses comma-separated URLs. A comma separates only in front of `http://` or `https://`, so a password, a path
    /// and a query may contain commas.
    ///
    /// # Errors
    /// When the list is empty, or a URL is invalid.
    pub fn parse_list(text: &str) -> Result<Vec<Self>, Error> {
        let is_separator = |c: char| c == ',' || c.is_whitespace();
        let text = text.trim_matches(is_separator);
        let commas = text.match_indices(',').map(|(at, _)| at);
        let ends = commas.filter(|at| authority(text[at + 1..].trim_start()).is_some());
        let mut start = 0;
        let parse = |end| {
            let url = &text[std::mem::replace(&mut start, end)..end];
            Self::parse(url.trim_matches(is_separator))
        };
        ends.chain([text.len()]).map(parse).collect()
    }

    /// The URL, without its credentials.
    #[must_use]
    pub fn url(&self) -> &Url {
        &self.url
    }

    /// Whether the scheme is `https`.
    #[must_use]
    pub fn is_tls(&self) -> bool {
        self.url.scheme() == "https"
    }

    /// The endpoint with `/path?query` appended to its path. The query replaces its own.
    #[must_use]
    pub fn join(&self, target: &str) -> Self {
        let (path, query) = target.split_once('?').map_or((target, None), |(p, q)| (p, Some(q)));
        let mut joined = self.clone();
        joined.url.set_path(&format!("{}{path}", self.url.path().trim_end_matches('/')));
        joined.url.set_query(query);
        joined
    }

    /// Appends encoded parameters, such as `a=1&b=2`, to the query.
    pub fn append_query(&mut self, parameters: &str) {
        match self.url.query() {
            _ if parameters.is_empty() => {}
            Some(query) => self.url.set_query(Some(&format!("{query}&{parameters}"))),
            None => self.url.set_query(Some(parameters)),
        }
    }
}

impl std::fmt::Display for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (host, port) = (self.url.host_str(), self.url.port_or_known_default());
        write!(f, "{}:{}", host.unwrap_or_default(), port.unwrap_or_default())
    }
}

impl std::fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}://{self}", self.url.scheme())
    }
}

/// The value of an `Authorization` header for Basic authentication, marked as sensitive.
#[must_use]
pub fn basic_auth(user: &str, password: &str) -> HeaderValue {
    basic(format!("{user}:{password}").as_bytes())
}

fn basic(credentials: &[u8]) -> HeaderValue {
    let value = HeaderValue::try_from(format!("Basic {}", STANDARD.encode(credentials)));
    let mut value = value.expect("base64 is valid in a header");
    value.set_sensitive(true);
    value
}

/// The URL as it was typed, with `***` for its user and password. It need not be valid.
#[must_use]
pub fn redact(url: &str) -> String {
    let url = url.trim();
    // In an invalid URL, the password may be what ended the authority too early.
    let end =
        authority(url).filter(|_| Endpoint::parse(url).is_ok()).map_or(url.len(), |it| it.end);
    hide_userinfo(url, url[..end].rfind('@'))
}

fn hide_userinfo(url: &str, end: Option<usize>) -> String {
    let Some(end) = end else { return url.to_owned() };
    let start = authority(url).map_or(0, |authority| authority.start);
    format!("{}***{}", &url[..start], &url[end..])
}

/// Where `userinfo@host:port` is in a text that starts with `http://` or `https://`.
fn authority(text: &str) -> Option<Range<usize>> {
    let is_prefix =
        |it: &&str| text.get(..it.len()).is_some_and(|own| own.eq_ignore_ascii_case(it));
    let start = ["http://", "https://"].into_iter().find(is_prefix)?.len();
    Some(start..text[start..].find(['/', '?', '#']).map_or(text.len(), |length| start + length))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comma_separates_only_in_front_of_a_scheme() {
        for (list, expected) in [
            ("http://a:1,https://b", &["http://a:1/", "https://b/"][..]),
            (" ,http://a/es/ ,, HTTP://[::1]:2, ", &["http://a/es/", "http://[::1]:2/"]),
            ("http://u:p,w@a/in?tags=a,b,http://b", &["http://a/in?tags=a,b", "http://b/"]),
        ] {
            let endpoints = Endpoint::parse_list(list).unwrap();
            assert_eq!(endpoints.iter().map(|it| it.url.as_str()).collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn an_invalid_url_is_reported_without_its_secrets() {
        for list in [
            "",
            "a:9200",
            "http://",
            "http:///a",
            "http://a,b",
            "http://a:9200,b:9200",
            "http://a:port/?key=secret",
            "ftp://ada:secret@a",
            "ada:secret://@a",
            "http://ada:secret@a:port",
            "http://ada:secret/x@a",
            "http://ada:x?secret@a",
        ] {
            let error = Endpoint::parse_list(list).unwrap_err().to_string();
            assert!(error.starts_with("invalid URL") && !error.contains("secret"), "{error}");
        }
    }

    #[test]
    fn only_the_userinfo_is_redacted() {
        assert_eq!(redact("http://ada:p@ss@a/@me?b=@"), "http://***@a/@me?b=@");
        assert_eq!(redact("http://a/@me"), "http://a/@me");
        assert_eq!(redact("http://ada:p/ss@a"), "http://***@a");
    }

    #[test]
    fn paths_and_queries_are_appended() {
        let mut endpoint = Endpoint::parse("http://a/es/?x").unwrap().join("/_bulk?p=a,b.*");
        endpoint.append_query("q=1");
        assert_eq!(endpoint.url.as_str(), "http://a/es/_bulk?p=a,b.*&q=1");
    }
}
