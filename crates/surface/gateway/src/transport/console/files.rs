//! Static files of the console, and its security headers.

use axum::Extension;
use axum::response::{IntoResponse, Response};
use http::{HeaderMap, HeaderValue, Uri, header};

use super::Console;
use super::pack::File;
use crate::error::GatewayError;
use crate::transport::http::{BasePath, Problem, problem};

/// The base path of the console.
pub(super) const BASE_PATH: &str = "/console";

/// The Content Security Policy. The diagram viewers need inline styles and `data:` images and
/// fonts. Document previews show images and PDFs from `blob:` URLs.
const CONTENT_POLICY: &str = "default-src 'self'; img-src 'self' data: blob:; \
    style-src 'self' 'unsafe-inline'; font-src 'self' data:; frame-src 'self' blob:; \
    frame-ancestors 'none'";

/// `Cache-Control` for files with a content hash in their name.
const CACHE_FOREVER: &str = "public, max-age=31536000, immutable";

/// What a build without the console shows instead.
const NO_CONSOLE: &str = include_str!("no_console.html");

/// Serves a file, or the index page for a client-side route.
pub(super) async fn file(
    Extension(console): Extension<Console>,
    base: BasePath,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    if console.pack.is_empty() {
        let kind = (header::CONTENT_TYPE, "text/html; charset=utf-8");
        return Ok(([kind, (header::CACHE_CONTROL, "no-cache")], NO_CONSOLE).into_response());
    }
    let path = uri.path().strip_prefix(BASE_PATH).unwrap_or_default().trim_start_matches('/');
    let Some(file) = console.pack.find(path) else { return Err(problem::not_found().await) };
    answer(file, &headers, &base)
}

fn answer(file: &File, asked: &HeaderMap, base: &BasePath) -> Result<Response, Problem> {
    // Only the page has absolute URLs: scripts and styles refer to each other relatively.
    let needs_prefix = !base.as_str().is_empty() && file.kind.as_bytes().starts_with(b"text/html");
    let is_gzip = accepts_gzip(asked) && !needs_prefix;
    let mut response = if is_gzip {
        file.gzipped.clone().into_response()
    } else {
        let bytes = file.unpacked().map_err(GatewayError::internal)?;
        if needs_prefix {
            let (from, to) = (format!("=\"{BASE_PATH}"), format!("=\"{base}{BASE_PATH}"));
            String::from_utf8_lossy(&bytes).replace(&from, &to).into_response()
        } else {
            bytes.into_response()
        }
    };
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, file.kind.clone());
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    let kept = if file.is_immutable { CACHE_FOREVER } else { "no-cache" };
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(kept));
    if is_gzip {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    Ok(response)
}

/// Without `Accept-Encoding`, the response is not compressed.
fn accepts_gzip(headers: &HeaderMap) -> bool {
    let values = headers.get_all(header::ACCEPT_ENCODING).iter();
    let mut codings = values.filter_map(|value| value.to_str().ok()).flat_map(|it| it.split(','));
    codings.any(|coding| {
        let mut parts = coding.split(';').map(str::trim);
        let is_gzip = parts.next().is_some_and(|name| {
            name == "*" || name.eq_ignore_ascii_case("gzip") || name.eq_ignore_ascii_case("x-gzip")
        });
        let weight = parts.find_map(|part| part.strip_prefix("q="));
        is_gzip && weight.is_none_or(|weight| weight.parse().is_ok_and(|weight: f32| weight > 0.0))
    })
}

/// Adds the security headers.
pub(super) async fn protect(mut response: Response) -> Response {
    let headers = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, CONTENT_POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "same-origin"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gzip_goes_to_those_who_take_it() {
        for (value, is_accepted) in [
            ("gzip, deflate, br", true),
            ("br;q=1.0, GZIP;q=0.5", true),
            ("*", true),
            ("gzip;q=0", false),
            ("gzip; q=0.000", false),
            ("identity", false),
            ("br", false),
            ("", false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static(value));
            assert_eq!(accepts_gzip(&headers), is_accepted, "{value}");
        }
        assert!(!accepts_gzip(&HeaderMap::new()));
    }
}
