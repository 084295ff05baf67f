//! Cookies, public URL and origin of a browser's request.

use std::net::IpAddr;

use cookie::{Cookie, SameSite};
use http::request::Parts;
use http::{HeaderMap, HeaderValue, header};

use crate::error::{GatewayError, Result};
use crate::service::access::Peer;
use crate::service::authentication::{AuthenticationSettings, HttpUrl};
use crate::transport::http::BasePath;

/// The cookie with the session id.
pub(crate) const SESSION_COOKIE: &str = "skep-session";

/// The cookie that binds an OIDC login to the browser that started it.
pub(super) const LOGIN_COOKIE: &str = "skep-login";

/// Browsers let only this host set a cookie with this prefix, and only over HTTPS.
const HOST_PREFIX: &str = "__Host-";

/// A request as a browser would send it.
pub(crate) struct Browser<'a> {
    pub(crate) request: &'a Parts,
    pub(crate) settings: &'a AuthenticationSettings,
}

impl Browser<'_> {
    pub(crate) fn address(&self) -> Option<IpAddr> {
        self.request.extensions.get::<Peer>().map(|peer| peer.address)
    }

    pub(crate) fn cookie(&self, name: &str) -> Option<String> {
        let name = self.cookie_name(name);
        let headers = self.request.headers.get_all(header::COOKIE).iter();
        // Another application's cookie on this host need not be ASCII.
        let texts = headers.map(|value| String::from_utf8_lossy(value.as_bytes()));
        let mut cookies = texts.flat_map(Cookie::split_parse).flatten();
        let found = cookies.find(|cookie| match cookie.name().strip_prefix(HOST_PREFIX) {
            Some(rest) => rest == name,
            None => cookie.name() == name && !self.is_https(),
        });
        found.map(|cookie| cookie.value().to_owned())
    }

    /// The `Set-Cookie` header for a cookie that lasts until the browser closes; an empty value removes it.
    pub(super) fn set_cookie(&self, name: &str, value: &str) -> (header::HeaderName, String) {
        let (name, base) = (self.cookie_name(name), BasePath::of(self.request));
        let prefix = if self.is_https() { HOST_PREFIX } else { "" };
        // The prefix requires `Path=/`. It keeps subdomains out, while a path is no boundary within an origin.
        let path = if self.is_https() || base.is_empty() { "/" } else { base };
        // `Strict` would withhold the cookie from the provider's redirect, and from links in emails.
        let mut cookie = Cookie::build((format!("{prefix}{name}"), value))
            .path(path)
            .http_only(true)
            .same_site(SameSite::Lax)
            .secure(self.is_https());
        if value.is_empty() {
            cookie = cookie.max_age(cookie::time::Duration::ZERO);
        }
        (header::SET_COOKIE, cookie.to_string())
    }

    /// Servers under different paths of one host must not overwrite each other's cookies.
    fn cookie_name(&self, name: &str) -> String {
        format!("{name}{}", BasePath::of(self.request).replace('/', "."))
    }

    /// The URL of the REST port as the browser sees it, without a trailing slash.
    pub(crate) fn base_url(&self) -> Result<String> {
        if let Some(public) = &self.settings.public_url {
            let path = if public.path().is_empty() { self.base_path() } else { "" };
            return Ok(format!("{}{path}", public.as_str().trim_end_matches('/')));
        }
        let host = self.host().ok_or_else(|| GatewayError::invalid("Expected a Host header"))?;
        let scheme = if self.is_https() { "https" } else { "http" };
        Ok(format!("{scheme}://{host}{}", self.base_path()))
    }

    /// The path under which a proxy serves this port; usually empty.
    pub(crate) fn base_path(&self) -> &str {
        let public = self.settings.public_url.as_ref().map(HttpUrl::path);
        public.filter(|path| !path.is_empty()).unwrap_or_else(|| BasePath::of(self.request))
    }

    /// Rejects a request that a page of another origin has made, because browsers attach cookies and certificates
    /// unasked. `server::origin` is not enough for that: it ignores ports, and accepts every trusted host.
    pub(crate) fn check_same_origin(&self) -> Result<()> {
        let headers = &self.request.headers;
        let is_same = match (headers.get("sec-fetch-site"), headers.get(header::ORIGIN)) {
            (Some(site), _) => site == "same-origin" || site == "none",
            // Over plain HTTP, browsers send `Sec-Fetch-Site` only to localhost.
            (None, Some(origin)) => origin.to_str().is_ok_and(|origin| self.is_own(origin)),
            (None, None) => true,
        };
        let message = "Cross-origin request rejected: a page of another origin cannot log in, log out, or use a \
                       session cookie or a client certificate. Send an Authorization header instead, or set \
                       --public-url if a proxy changes the host";
        if is_same { Ok(()) } else { Err(GatewayError::forbidden(message)) }
    }

    fn is_own(&self, origin: &str) -> bool {
        let is_public = |public: &HttpUrl| public.url().origin().ascii_serialization() == origin;
        let host = origin.split_once("://").map(|(_, host)| host);
        self.settings.public_url.as_ref().is_some_and(is_public)
            || (host.is_some() && host == self.host())
    }

    fn host(&self) -> Option<&str> {
        let of_header = || self.request.headers.get(header::HOST)?.to_str().ok();
        self.request.uri.authority().map(|authority| authority.as_str()).or_else(of_header)
    }

    fn is_https(&self) -> bool {
        self.request.extensions.get::<Peer>().is_some_and(|peer| peer.is_encrypted)
            || self.settings.is_https()
    }
}

/// Whether a request comes from a browser, which would open a password dialog for a Basic challenge.
pub(crate) fn is_from_browser(headers: &HeaderMap) -> bool {
    let wants_page =
        |accept: &HeaderValue| accept.as_bytes().starts_with(b"text/html,application/");
    let names = ["sec-fetch-site", "origin", "referer", "x-requested-with"];
    headers.keys().any(|name| names.contains(&name.as_str()))
        || headers.get(header::ACCEPT).is_some_and(wants_page)
}
