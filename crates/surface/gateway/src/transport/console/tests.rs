//! The console as browsers and other programs get it.

use std::io::Write;
use std::sync::Arc;

use flate2::Compression;
use flate2::write::GzEncoder;
use http::{Request, StatusCode};
use http_body_util::BodyExt;
use serde_json::json;
use tower::ServiceExt;

use super::*;
use crate::testing::{FakeBroker, conforming};

/// All routes of the REST port, with a console that has a page and a script.
fn port(console: Console) -> Router {
    let gateway = Arc::new(FakeBroker::echo(1)).gateway();
    let api = crate::transport::rest::router(gateway.clone());
    let searches = crate::transport::rest::layered_router(gateway.clone());
    conforming(api.merge(router(gateway, console, searches)))
}

fn packed() -> Console {
    let files = [
        (
            "index.html",
            "text/html; charset=utf-8",
            false,
            r#"<!doctype html><script src="/console/a.js">"#,
        ),
        ("assets/index-abc.js", "text/javascript", true, "console.log('skep')"),
    ];
    let (mut list, mut bodies) = (Vec::new(), Vec::new());
    for (path, kind, immutable, text) in files {
        let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
        gzip.write_all(text.as_bytes()).unwrap();
        let body = gzip.finish().unwrap();
        list.push(
            json!({"path": path, "type": kind, "length": body.len(), "immutable": immutable}),
        );
        bodies.extend(body);
    }
    let mut pack = json!({"version": 1, "files": list}).to_string().into_bytes();
    pack.push(b'\n');
    pack.extend(bodies);
    Console::read(pack.leak()).unwrap()
}

struct Answer {
    status: StatusCode,
    headers: http::HeaderMap,
    body: Bytes,
}

impl Answer {
    fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }
}

async fn get(port: &Router, path: &str, headers: &[(&str, &str)]) -> Answer {
    let mut request = Request::get(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let request = request.body(axum::body::Body::empty()).unwrap();
    let response = port.clone().oneshot(request).await.unwrap();
    let (head, body) = response.into_parts();
    let body = body.collect().await.unwrap().to_bytes();
    Answer { status: head.status, headers: head.headers, body }
}

#[tokio::test]
async fn every_address_has_the_page_and_every_file_its_own() {
    let port = port(packed());
    for path in
        ["/console", "/console/", "/console/instances/2251799813685249", "/console/index.html"]
    {
        let page = get(&port, path, &[]).await;
        assert_eq!((page.status, &page.body[..9]), (StatusCode::OK, &b"<!doctype"[..]), "{path}");
        assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
        assert_eq!(
            (page.header("cache-control"), page.header("content-encoding")),
            ("no-cache", "")
        );
        assert_eq!(page.header("x-content-type-options"), "nosniff");
        assert_eq!(page.header("referrer-policy"), "same-origin");
        let policy = page.header("content-security-policy");
        assert!(
            policy.starts_with("default-src 'self'; ")
                && policy.ends_with("frame-ancestors 'none'")
        );
    }
    let script = get(&port, "/console/assets/index-abc.js", &[]).await;
    assert_eq!((script.status, &*script.body), (StatusCode::OK, &b"console.log('skep')"[..]));
    assert!(script.header("cache-control").contains("immutable"));
    let gzipped = get(&port, "/console/assets/index-abc.js", &[("accept-encoding", "gzip")]).await;
    assert_eq!(
        (gzipped.header("content-encoding"), &gzipped.body[..2]),
        ("gzip", &[0x1f, 0x8b][..])
    );
    assert_eq!(gzipped.header("vary"), "accept-encoding");
}

#[tokio::test]
async fn under_a_base_path_the_page_and_the_redirects_have_the_prefix() {
    let base: crate::server::BasePath = "/a/b".parse().unwrap();
    let port = port(packed()).layer(Extension(base));
    let page = get(&port, "/console/instances/1", &[("accept-encoding", "gzip")]).await;
    assert_eq!(page.body, r#"<!doctype html><script src="/a/b/console/a.js">"#);
    assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
    assert_eq!(page.header("content-encoding"), "");
    for (path, location) in [("/", "/a/b/console"), ("/tasklist/7", "/a/b/console/tasks/7")] {
        assert_eq!(get(&port, path, &[("accept", "text/html")]).await.header("location"), location);
    }
}

#[tokio::test]
async fn a_file_that_is_not_there_is_no_page() {
    let port = port(packed());
    let missing = get(&port, "/console/assets/index-old.js", &[("accept", "*/*")]).await;
    assert_eq!(missing.status, StatusCode::NOT_FOUND);
    assert_eq!(missing.header("content-type"), "application/problem+json");
}

#[tokio::test]
async fn a_build_without_the_console_says_how_to_get_one() {
    let port = port(Console::default());
    for path in ["/console", "/console/instances"] {
        let page = get(&port, path, &[]).await;
        assert_eq!(page.status, StatusCode::OK);
        let text = std::str::from_utf8(&page.body).unwrap();
        assert!(text.contains("SKEP_CONSOLE=required") && text.contains("Node 26"), "{text}");
    }
}

#[tokio::test]
async fn browsers_find_the_console_and_others_what_they_found_before() {
    let port = port(packed());
    let html = ("accept", "text/html,application/xhtml+xml,*/*;q=0.8");
    let home = get(&port, "/", &[html]).await;
    assert_eq!((home.status, home.header("location")), (StatusCode::SEE_OTHER, "/console"));
    let other = get(&port, "/", &[("accept", "*/*")]).await;
    assert_eq!((other.status, other.header("location")), (StatusCode::NOT_FOUND, ""));
    let old = get(&port, "/operate/processes/2251799813685249", &[html]).await;
    assert_eq!(old.header("location"), "/console/instances/2251799813685249");
    assert_eq!(get(&port, "/v2/topology", &[]).await.status, StatusCode::OK);
    assert_eq!(get(&port, "/nowhere", &[]).await.status, StatusCode::NOT_FOUND);
}
