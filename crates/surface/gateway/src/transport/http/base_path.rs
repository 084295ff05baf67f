//! The path prefix under which a proxy serves the REST port.
//!
//! Some proxies forward the prefix and others strip it, so a request may have it or not. URLs that the server writes
//! always have it.

use std::convert::Infallible;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use axum::extract::{FromRequestParts, Request};
use http::Uri;
use http::request::Parts;

/// First segments that would make the paths of the API or the console ambiguous.
const RESERVED: [&str; 2] = ["v2", "console"];

/// Empty, or `/segment` one or more times. Its characters need no escaping in URLs, HTML, JSON or cookie names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BasePath(Option<Arc<str>>);

impl BasePath {
    /// The base path of the port that has received a request.
    pub(crate) fn of(request: &Parts) -> &str {
        request.extensions.get::<Self>().map_or("", Self::as_str)
    }

    pub(crate) fn as_str(&self) -> &str {
        self.0.as_deref().unwrap_or_default()
    }

    /// Removes the prefix from a request that has it, and records it for the handlers.
    pub(crate) fn strip(&self, mut request: Request) -> Request {
        if self.0.is_some() {
            if let Some(uri) = self.stripped(request.uri()) {
                *request.uri_mut() = uri;
            }
            request.extensions_mut().insert(self.clone());
        }
        request
    }

    fn stripped(&self, uri: &Uri) -> Option<Uri> {
        let rest = uri.path_and_query()?.as_str().strip_prefix(self.as_str())?;
        let rest = match rest.chars().next() {
            Some('/') => rest.to_owned(),
            None | Some('?') => format!("/{rest}"),
            Some(_) => return None,
        };
        let mut parts = uri.clone().into_parts();
        parts.path_and_query = Some(rest.parse().ok()?);
        Uri::from_parts(parts).ok()
    }
}

impl FromStr for BasePath {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let path = text.trim().trim_matches('/');
        if path.is_empty() {
            return Ok(Self::default());
        }
        let is_valid = |segment: &str| {
            !["", ".", ".."].contains(&segment)
                && segment.bytes().all(|it| it.is_ascii_alphanumeric() || b"-._~".contains(&it))
        };
        if !path.split('/').all(is_valid) {
            return Err("expected a path such as /skep, of letters, digits and - . _ ~".to_owned());
        }
        match path.split('/').next().filter(|first| RESERVED.contains(first)) {
            Some(first) => Err(format!("/{first} is a path of Skep itself; choose another prefix")),
            None => Ok(Self(Some(format!("/{path}").into()))),
        }
    }
}

impl fmt::Display for BasePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl<S: Sync> FromRequestParts<S> for BasePath {
    type Rejection = Infallible;

    async fn from_request_parts(request: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(request.extensions.get::<Self>().cloned().unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_is_normalized_or_rejected() {
        for (text, path) in [("", ""), ("/", ""), ("skep", "/skep"), ("/a/b-1.x/", "/a/b-1.x")] {
            assert_eq!(text.parse::<BasePath>().unwrap().as_str(), path);
        }
        for wrong in
            ["/a//b", "/a/../b", "/a b", "/\"><", "/a?b", "https://a/b", "/v2", "/console/a"]
        {
            assert!(wrong.parse::<BasePath>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn only_whole_segments_are_stripped_and_only_once() {
        let base: BasePath = "/skep".parse().unwrap();
        for (uri, routed) in [
            ("/skep", "/"),
            ("/skep?a=1", "/?a=1"),
            ("http://host/skep/v2/a%2Fb?c=/skep", "http://host/v2/a%2Fb?c=/skep"),
            ("/skep/skep/v2", "/skep/v2"),
            ("/skeptic/v2", "/skeptic/v2"),
            ("/v2/topology", "/v2/topology"),
        ] {
            let request = http::Request::get(uri).body(axum::body::Body::empty()).unwrap();
            assert_eq!(base.strip(request).uri(), routed);
        }
    }
}
