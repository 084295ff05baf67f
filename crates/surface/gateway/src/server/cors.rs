//! Cross-origin resource sharing (CORS) on the REST port.
//!
//! It wraps all other request handling: a preflight needs no credentials, and a page can read a 401 or 403.

use http::{Extensions, HeaderMap, HeaderValue, Method, header};
use tower_http::cors::{AllowHeaders, AllowOrigin, CorsLayer};
use url::Url;

use crate::limits::PREFLIGHT_MAX_AGE;
use crate::service::access::Peer;

/// The origins whose pages may call the API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CorsOrigins {
    /// Any origin, without the credentials that a browser adds by itself.
    Any,
    /// These origins, with credentials.
    List(Vec<HeaderValue>),
}

impl CorsOrigins {
    /// Reads origins such as `https://app.example.com:8443`, or `*` alone.
    ///
    /// # Errors
    /// The text that is not an origin.
    pub fn new<'a>(origins: impl IntoIterator<Item = &'a str>) -> Result<Self, String> {
        let origins: Vec<&str> = origins.into_iter().collect();
        if origins == ["*"] {
            return Ok(Self::Any);
        }
        let read = |text: &str| {
            origin(text).ok_or_else(|| {
                format!(
                    "'{text}' is not an origin such as https://app.example.com:8443; it has no path and no \
                     wildcard, and * must stand alone"
                )
            })
        };
        origins.into_iter().map(read).collect::<Result<_, _>>().map(Self::List)
    }

    pub(super) fn layer(&self) -> CorsLayer {
        let layer = CorsLayer::new()
            .allow_methods([Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE])
            .allow_headers(AllowHeaders::mirror_request())
            .expose_headers([
                header::CONTENT_DISPOSITION,
                header::LOCATION,
                header::RETRY_AFTER,
                header::WWW_AUTHENTICATE,
                crate::transport::http::caveats::INCOMPLETE_HEADER,
                crate::transport::http::caveats::STALE_HEADER,
            ])
            .max_age(PREFLIGHT_MAX_AGE);
        match self {
            Self::Any => layer.allow_origin(AllowOrigin::any()),
            Self::List(origins) => {
                layer.allow_origin(AllowOrigin::list(origins.clone())).allow_credentials(true)
            }
        }
    }

    /// Whether a request is exempt from the check for cross-site request forgery.
    pub(super) fn allows(&self, headers: &HeaderMap, extensions: &Extensions) -> bool {
        let mut origins = headers.get_all(header::ORIGIN).iter();
        let (Some(origin), None) = (origins.next(), origins.next()) else { return false };
        match self {
            Self::List(allowed) => allowed.contains(origin),
            // A form is submitted without a preflight, and with the user's credentials.
            Self::Any => !has_ambient_credentials(headers, extensions),
        }
    }
}

/// The origin as a browser serializes it.
fn origin(text: &str) -> Option<HeaderValue> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
    let origin = url.origin().ascii_serialization();
    let is_exact = url.as_str().strip_suffix('/') == Some(origin.as_str()) && !origin.contains('*');
    HeaderValue::try_from(origin).ok().filter(|_| is_exact)
}

/// Cookies, basic authentication or a client certificate: a browser sends them without the page knowing them.
fn has_ambient_credentials(headers: &HeaderMap, extensions: &Extensions) -> bool {
    let is_bearer = |value: &HeaderValue| {
        value.as_bytes().get(..7).is_some_and(|scheme| scheme.eq_ignore_ascii_case(b"bearer "))
    };
    headers.contains_key(header::COOKIE)
        || !headers.get_all(header::AUTHORIZATION).iter().all(is_bearer)
        || extensions.get::<Peer>().is_some_and(|peer| peer.certificate.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origins_are_normalized_as_browsers_send_them() {
        let read = CorsOrigins::new(["HTTPS://App.Example.com:443/", "http://[::1]:3000"]);
        let sent = ["https://app.example.com", "http://[::1]:3000"].map(HeaderValue::from_static);
        assert_eq!(read, Ok(CorsOrigins::List(sent.into())));
        for wrong in ["app.example.com", "https://a.example/app", "https://*.example.com", "null"] {
            assert!(CorsOrigins::new([wrong]).is_err(), "{wrong}");
        }
        assert!(CorsOrigins::new(["*", "https://a.example"]).is_err());
    }
}
