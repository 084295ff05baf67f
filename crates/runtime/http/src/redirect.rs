//! Redirect policies. reqwest's policies cannot see that a POST becomes a GET, and forward custom headers, such as a
//! signature or an API key, to other origins.

use bytes::Bytes;
use reqwest::Method;
use reqwest::header::{self, HeaderName};
use url::{Position, Url};

use crate::client::Request;
use crate::endpoint::Endpoint;
use crate::error::{Error, ErrorKind};
use crate::response::Response;

/// The only headers that are sent to another origin: any other may be a credential.
const CROSS_ORIGIN_HEADERS: [HeaderName; 5] = [
    header::ACCEPT,
    header::ACCEPT_ENCODING,
    header::ACCEPT_LANGUAGE,
    header::CONTENT_TYPE,
    header::USER_AGENT,
];

/// Which redirects are followed. Any other is an error, so it cannot be mistaken for success.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Redirects {
    /// Those that keep the origin, the method and the body.
    #[default]
    SameOrigin,
    /// Those that keep the method and the body, and do not drop TLS.
    SameMethod,
    /// All, as in a browser: 301 and 302 turn a POST into a GET, and 303 does so with every method but HEAD.
    All,
    /// None: a redirect is a response like any other.
    Manual,
}

impl Redirects {
    /// Rewrites the request for the response's `Location`. False when the response is not a redirect.
    ///
    /// # Errors
    /// When the location is invalid, or the policy refuses it.
    pub fn follow(self, request: &mut Request, response: &Response) -> Result<bool, Error> {
        if self == Self::Manual {
            return Ok(false);
        }
        let status = response.status.as_u16();
        let (301..=303 | 307 | 308, Some(location)) =
            (status, response.headers.get(header::LOCATION))
        else {
            return Ok(false);
        };
        let from = &request.endpoint;
        let error = |text: &str| {
            Error::new(ErrorKind::Redirect, format!("{from}: {status} redirect {text}"))
        };
        let to = from.url.join(&String::from_utf8_lossy(location.as_bytes())).ok();
        let to = to.and_then(|url| Endpoint::parse(url.as_str()).ok());
        let to = to.ok_or_else(|| error("has an invalid Location"))?.url;
        let becomes_get = match status {
            301 | 302 => request.method == Method::POST,
            303 => !matches!(request.method, Method::GET | Method::HEAD),
            _ => false,
        };
        let is_cross_origin = to.origin() != from.url.origin() && !is_upgrade(&from.url, &to);
        let refusal = match self {
            Self::All => None,
            _ if becomes_get => Some("it would turn the request into a GET"),
            _ if from.is_tls() && to.scheme() == "http" => Some("it would drop TLS"),
            Self::SameOrigin if is_cross_origin => Some("it leads to another origin"),
            _ => None,
        };
        if let Some(reason) = refusal {
            let to = &to[..Position::AfterPath];
            return Err(error(&format!("to {to} not followed: {reason}; configure the final URL")));
        }
        if is_cross_origin {
            let headers =
                request.headers.iter().filter(|(name, _)| CROSS_ORIGIN_HEADERS.contains(name));
            request.headers = headers.map(|(name, value)| (name.clone(), value.clone())).collect();
        }
        if becomes_get {
            (request.method, request.body) = (Method::GET, Bytes::new());
            request.headers.remove(header::CONTENT_TYPE);
            request.headers.remove(header::CONTENT_LENGTH);
        }
        request.endpoint = Endpoint { url: to, credentials: None };
        Ok(true)
    }
}

/// From port 80 to port 443 of one host, which counts as the same origin.
fn is_upgrade(from: &Url, to: &Url) -> bool {
    (from.scheme(), from.port(), to.scheme(), to.port()) == ("http", None, "https", None)
        && from.host() == to.host()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether the redirected request still has its credentials; `None` when the redirect is refused.
    fn follow(policy: Redirects, from: &str, to: &str) -> Option<bool> {
        let mut request = Request::new(Method::POST, Endpoint::parse(from).unwrap());
        request.headers.insert(header::AUTHORIZATION, crate::basic_auth("a", "b"));
        let mut response = Response { status: 308.try_into().unwrap(), ..Response::default() };
        response.headers.insert(header::LOCATION, to.parse().unwrap());
        assert!(policy.follow(&mut request, &response).ok()?);
        Some(request.headers.contains_key(header::AUTHORIZATION))
    }

    #[test]
    fn tls_may_be_added_but_not_dropped() {
        assert_eq!(follow(Redirects::SameOrigin, "http://a.test", "https://a.test"), Some(true));
        assert_eq!(follow(Redirects::SameOrigin, "http://a.test", "https://a.test:8443"), None);
        assert_eq!(follow(Redirects::SameMethod, "https://a.test", "http://a.test"), None);
        assert_eq!(follow(Redirects::All, "https://a.test", "http://a.test"), Some(false));
        assert_eq!(follow(Redirects::All, "https://a.test", "ftp://a.test"), None);
    }
}
