//! Uploads, downloads, links and expiry.

use axum::body::Body;
use http::HeaderMap;

use super::engine::Engine;
use super::*;
use crate::testing::documents::{self, BYTES_MAX, FORM, Store, form};

/// 2030-01-01T00:00:00Z.
const NOW_MS: i64 = 1_893_456_000_000;

async fn start() -> (Engine, Store) {
    let engine =
        Engine::with(r#"<process id="p" isExecutable="true"><startEvent id="s"/></process>"#).await;
    engine.broker.pin_clock(NOW_MS).await.unwrap();
    let store = documents::serve(&engine.gateway);
    (engine, store)
}

async fn upload(router: &Router, path: &str, body: String) -> (u16, Value) {
    let request = Request::post(path).header("content-type", FORM).body(body.into()).unwrap();
    let (status, body) = send(router, request).await;
    (status.as_u16(), body)
}

/// Stores the document `d`, and returns its `contentHash` parameter.
async fn create(engine: &Engine, metadata: Value, content: &str) -> String {
    let body = form(&[("metadata", &metadata.to_string()), ("file", content)]);
    let (status, reference) = upload(&engine.router, "/v2/documents?documentId=d", body).await;
    assert_eq!(
        (status, &reference["metadata"]["size"]),
        (201, &json!(content.len())),
        "{reference}"
    );
    format!("contentHash={}", reference["contentHash"].as_str().unwrap())
}

async fn download(engine: &Engine, url: &str) -> (u16, HeaderMap, bytes::Bytes) {
    let request = Request::get(url).body(Body::empty()).unwrap();
    let (head, body) = engine.router.clone().oneshot(request).await.unwrap().into_parts();
    (head.status.as_u16(), head.headers, body.collect().await.unwrap().to_bytes())
}

#[tokio::test]
async fn a_document_needs_its_hash_and_is_never_overwritten() {
    let (engine, store) = start().await;
    let content = "0123\r\n--".repeat(BYTES_MAX / 8);
    let path = format!("/v2/documents/d?{}", create(&engine, json!({}), &content).await);
    let again = upload(&engine.router, "/v2/documents?documentId=d", form(&[("file", "other")]));
    assert_eq!(again.await.0, 409);
    assert!(download(&engine, &path).await.2 == content);
    for wrong in ["/v2/documents/d", &format!("{path}0"), &format!("{path}&storeId=aws")] {
        assert_eq!(download(&engine, wrong).await.0, 400, "{wrong}");
    }
    for status in [204, 404] {
        assert_eq!(call(&engine.router, "DELETE", "/v2/documents/d", None).await.0, status);
    }
    assert_eq!((download(&engine, &path).await.0, store.count()), (404, 0));
}

#[tokio::test]
async fn active_content_is_served_as_an_opaque_attachment() {
    let (engine, _store) = start().await;
    for kind in ["text/html", "image/svg+xml", "text/javascript", "image/png, text/html"] {
        let metadata = json!({"contentType": kind, "fileName": "ä\"\r\n.html"});
        let hash = create(&engine, metadata, "<script>").await;
        let (_, headers, _) = download(&engine, &format!("/v2/documents/d?{hash}")).await;
        assert_eq!(headers["content-type"], "application/octet-stream");
        assert_eq!(headers["x-content-type-options"], "nosniff");
        assert_eq!(
            headers["content-disposition"],
            "attachment; filename=\"____.html\"; filename*=UTF-8''%C3%A4%22%0D%0A.html"
        );
        call(&engine.router, "DELETE", "/v2/documents/d", None).await;
    }
}

#[tokio::test]
async fn links_and_documents_expire() {
    let (engine, _store) = start().await;
    let hash = create(&engine, json!({"expiresAt": "2030-01-01T01:00:02+01:00"}), "text").await;
    let links = format!("http://localhost/v2/documents/d/links?{hash}");
    let (_, link) = engine.post(&links, json!({"timeToLive": 1000})).await;
    let link = link["url"].as_str().unwrap();
    let extended = link.replace("expires=1", "expires=2");
    let urls = [link, &extended, &format!("/v2/documents/d?{hash}")];
    for (elapsed_ms, statuses) in
        [(999, [200, 404, 200]), (1000, [404, 404, 200]), (2000, [404; 3])]
    {
        engine.broker.pin_clock(NOW_MS + elapsed_ms).await.unwrap();
        for (url, status) in urls.iter().zip(statuses) {
            assert_eq!(download(&engine, url).await.0, status, "{url} after {elapsed_ms} ms");
        }
    }
}

#[tokio::test]
async fn a_rejected_upload_stores_nothing() {
    let (engine, store) = start().await;
    for (body, status) in [
        (form(&[("file", &"x".repeat(BYTES_MAX + 1))]), 413),
        (form(&[("file", "cut off")]).replace("--b--", ""), 400),
        (form(&[("file", "a"), ("file", "b")]), 400),
        (form(&[("file", "a"), ("metadata", r#"{"expiresAt": "tomorrow"}"#)]), 400),
        (form(&[("metadata", "{}")]), 400),
    ] {
        let (found, problem) = upload(&engine.router, "/v2/documents", body).await;
        assert_eq!((found, store.count()), (status, 0), "{problem}");
    }
}

#[tokio::test]
async fn a_batch_reports_each_failure() {
    let (engine, _store) = start().await;
    let names = r#"[{"fileName": "large"}, {"fileName": "small"}]"#;
    let body =
        form(&[("files", &"x".repeat(BYTES_MAX + 1)), ("files", "text"), ("metadataList", names)]);
    let (status, result) = upload(&engine.router, "/v2/documents/batch", body).await;
    let failed = &result["failedDocuments"][0];
    assert_eq!(
        (status, &failed["fileName"], &failed["status"]),
        (207, &json!("large"), &json!(413))
    );
    let [id, hash] =
        ["documentId", "contentHash"].map(|it| result["createdDocuments"][0][it].as_str().unwrap());
    assert_eq!(
        download(&engine, &format!("/v2/documents/{id}?contentHash={hash}")).await.2,
        "text"
    );
}

#[tokio::test]
async fn a_node_without_a_store_names_the_setting() {
    let (status, problem) = upload(&echo(1).1, "/v2/documents", form(&[("file", "text")])).await;
    assert_eq!(status, 501);
    assert!(problem["detail"].as_str().unwrap().contains("--documents-url"), "{problem}");
}
