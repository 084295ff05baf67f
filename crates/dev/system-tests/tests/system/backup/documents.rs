//! Documents in S3, through the gateways of several brokers: uploads, links, tenants, expiry, deletion and a restore.

use std::io::Read;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use crate::backup::cluster::{Cluster, NODES, Port, get};
use crate::backup::s3::{ACCESS_KEY, S3, SECRET_KEY, agent};
use crate::backup::{backup, until};

const PASSWORD: &str = "a password of the test";
const FLAGS: &str = "--auth basic --multi-tenancy";

/// More than two parts of a multipart upload.
const LARGE_BYTES: usize = 17 << 20;

/// A user, who is in the tenant of the same name, at the gateway of a broker.
#[derive(Clone, Copy)]
struct User(&'static str, u16);

/// The path of a stored document with its hash, and its content.
struct Document {
    path: String,
    content: Vec<u8>,
}

impl User {
    fn send(self, request: &str, media_type: &str, body: &[u8]) -> (u16, Vec<u8>) {
        let (method, path) = request.split_once(' ').unwrap();
        let login = BASE64_STANDARD.encode(format!("{}:{PASSWORD}", self.0));
        let request = http::Request::builder()
            .method(method)
            .uri(format!("http://{}{path}", Port::Rest.of(self.1)))
            .header("authorization", format!("Basic {login}"))
            .header("content-type", media_type);
        let agent = agent();
        let request = agent.configure_request(request.body(body).unwrap());
        read(
            agent
                .run(request.http_status_as_error(false).allow_non_standard_methods(true).build())
                .unwrap(),
        )
    }

    fn call(self, request: &str, body: &Value) -> (u16, Vec<u8>) {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.send(request, "application/json", body.as_bytes())
    }

    fn status(self, method: &str, path: &str) -> u16 {
        self.call(&format!("{method} {path}"), &Value::Null).0
    }

    /// The document, or the status of the refusal.
    fn upload(self, id: &str, content: Vec<u8>, metadata: &Value) -> Result<Document, u16> {
        let part =
            |name| format!("--boundary\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n");
        let head = format!("{}{metadata}\r\n{}", part("metadata"), part("file"));
        let body = [head.as_bytes(), &content, b"\r\n--boundary--\r\n"].concat();
        let request = format!("POST /v2/documents?documentId={id}");
        let (status, body) = self.send(&request, "multipart/form-data; boundary=boundary", &body);
        let reference: Value = serde_json::from_slice(&body).unwrap();
        let hash = reference["contentHash"].as_str().ok_or(status)?;
        Ok(Document { path: format!("/v2/documents/{id}?contentHash={hash}"), content })
    }

    fn reads(self, document: &Document) -> bool {
        let (status, content) = self.call(&format!("GET {}", document.path), &Value::Null);
        assert!(status == 404 || (status == 200 && content == document.content), "{status}");
        status == 200
    }

    /// The path of a new link.
    fn link(self, document: &Document) -> String {
        let request = format!("POST {}", document.path.replace('?', "/links?"));
        let link: Value = serde_json::from_slice(&self.call(&request, &json!({})).1).unwrap();
        let url = link["url"].as_str().unwrap();
        url[url.find("/v2/").unwrap()..].to_owned()
    }
}

fn read(response: http::Response<ureq::Body>) -> (u16, Vec<u8>) {
    let (status, mut bytes) = (response.status().as_u16(), Vec::new());
    response.into_body().into_reader().read_to_end(&mut bytes).unwrap();
    (status, bytes)
}

/// The content of a link, without a login.
fn follow(node: u16, link: &str) -> Option<Vec<u8>> {
    Some(read(agent().get(format!("http://{}{link}", Port::Rest.of(node))).call().ok()?).1)
}

/// Bytes in which a misplaced part shows.
fn content(seed: u8, bytes: usize) -> Vec<u8> {
    (0..bytes).map(|at| (at % 251) as u8 ^ seed).collect()
}

fn store_flags(s3: &S3, prefix: &str) -> String {
    format!("--documents-url s3://backups/{prefix} --documents-endpoint {}", s3.endpoint)
}

fn start(cluster: &mut Cluster, store: &str) {
    NODES.into_iter().for_each(|node| cluster.start(node, &format!("{FLAGS} {store}"), SECRET_KEY));
    for node in NODES {
        until("the broker is ready", || get(node, "/actuator/health/readiness"));
        until("the gateway knows its users", || {
            (User("admin", node).status("GET", "/v2/documents/none") == 404).then_some(())
        });
    }
}

fn create_users() {
    for name in ["red", "blue"] {
        let permissions = json!({
            "ownerType": "USER", "ownerId": name, "resourceType": "DOCUMENT", "resourceId": "*",
            "permissionTypes": ["CREATE", "READ", "DELETE"],
        });
        for (request, body) in [
            ("POST /v2/users", json!({"username": name, "password": PASSWORD})),
            ("POST /v2/tenants", json!({"tenantId": name, "name": name})),
            (&format!("PUT /v2/tenants/{name}/users/{name}"), Value::Null),
            ("POST /v2/authorizations", permissions),
        ] {
            let (status, body) = User("admin", 0).call(request, &body);
            assert!(status < 300, "{request}: {}", String::from_utf8_lossy(&body));
        }
    }
    for node in NODES {
        until("every gateway knows the users", || {
            (User("blue", node).status("GET", "/v2/documents/none") == 404).then_some(())
        });
    }
}

pub(crate) fn run(cluster: &mut Cluster, s3: &S3) {
    cluster.environment = vec![
        ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
        ("AWS_SECRET_ACCESS_KEY", SECRET_KEY),
        ("SKEP_ADMIN_PASSWORD", PASSWORD),
    ];
    let store = store_flags(s3, "documents");
    start(cluster, &store);
    create_users();
    let mut kept = Vec::new();
    for (id, bytes) in [("small", 1000), ("large", LARGE_BYTES)] {
        kept.extend(each_tenant_has_its_own_document(id, bytes));
        one_of_two_concurrent_uploads_gets_the_id(bytes);
    }
    assert_eq!(s3.count("documents/content"), kept.len());
    an_expired_document_is_swept(cluster, s3, &store);
    a_restore_keeps_content_links_and_owners(cluster, s3, &kept);
}

fn each_tenant_has_its_own_document(id: &str, bytes: usize) -> [(&'static str, Document); 2] {
    let none = json!({});
    let red = User("red", 0).upload(id, content(1, bytes), &none).unwrap();
    assert!(User("red", 1).reads(&red) && !User("blue", 1).reads(&red));
    assert_eq!(User("blue", 1).status("POST", &red.path.replace('?', "/links?")), 404);
    assert_eq!(User("blue", 1).status("DELETE", &red.path), 404);
    let blue = User("blue", 1).upload(id, content(2, bytes), &none).unwrap();
    let documents = [("red", red), ("blue", blue)];
    for (name, document) in &documents {
        assert_eq!(User(name, 1).upload(id, content(3, bytes), &none).err(), Some(409));
        assert!(follow(1, &User(name, 0).link(document)).unwrap() == document.content);
    }
    println!("two tenants have a document '{id}' of {bytes} bytes");
    documents
}

fn one_of_two_concurrent_uploads_gets_the_id(bytes: usize) {
    let upload = |node| User("red", node).upload("race", content(node as u8, bytes), &json!({}));
    let results = std::thread::scope(|scope| {
        [0, 1].map(|node| scope.spawn(move || upload(node))).map(|it| it.join().unwrap())
    });
    let ([Ok(winner), Err(409)] | [Err(409), Ok(winner)]) = results else {
        panic!("expected one conflict: {:?}", results.map(Result::err))
    };
    let link = User("red", 0).link(&winner);
    assert!(User("red", 2).reads(&winner));
    assert_eq!(User("red", 1).status("DELETE", "/v2/documents/race"), 204);
    assert!(!User("red", 0).reads(&winner) && follow(0, &link).is_none());
}

fn an_expired_document_is_swept(cluster: &mut Cluster, s3: &S3, store: &str) {
    let before = s3.count("documents/content");
    let document = until("an upload ends before its expiry", || {
        let expiry = jiff::Timestamp::now() + jiff::SignedDuration::from_secs(5);
        User("red", 0)
            .upload("brief", content(4, 10), &json!({"expiresAt": expiry.to_string()}))
            .ok()
    });
    until("the document expires", || (!User("red", 1).reads(&document)).then_some(()));
    // A node sweeps when it starts.
    start(cluster, store);
    until("a sweep deletes it", || {
        ((s3.count("documents/content"), s3.count("documents/expiry")) == (before, 0)).then_some(())
    });
    println!("swept an expired document");
}

fn a_restore_keeps_content_links_and_owners(
    cluster: &mut Cluster,
    s3: &S3,
    kept: &[(&'static str, Document)],
) {
    let links: Vec<_> = kept.iter().map(|(name, it)| User(name, 0).link(it)).collect();
    std::fs::write(cluster.folder.join("password"), PASSWORD).unwrap();
    let create = backup("create 1 --username admin --password-file password", 0);
    assert_eq!(cluster.json(&create)["state"], "COMPLETED");
    cluster.brokers.clear();
    let store = store_flags(s3, "restored");
    // At once, as the Helm chart does.
    std::thread::scope(|scope| {
        for node in NODES {
            let (cluster, store) = (&*cluster, &store);
            scope.spawn(move || {
                std::fs::remove_dir_all(cluster.folder.join(format!("node-{node}"))).unwrap();
                let restore = format!("restore --backup-id 1 {} {store}", Cluster::identity(node));
                assert_eq!(cluster.json(&restore)["documents"], kept.len());
            });
        }
    });
    start(cluster, &store);
    for ((owner, document), link) in kept.iter().zip(links) {
        // The other tenant has a document with this id until it is deleted, so the hash may count as wrong.
        let other = User(if *owner == "red" { "blue" } else { "red" }, 1);
        assert!(matches!(other.status("GET", &document.path), 400 | 404));
        assert!(User(owner, 1).reads(document));
        assert!(follow(2, &link).unwrap() == document.content);
        assert_eq!(User(owner, 0).status("DELETE", document.path.split('?').next().unwrap()), 204);
    }
    assert_eq!(s3.count("restored/content"), 0);
    println!("restored {} documents with their tenants", kept.len());
}
