//! Documents and cluster variables across a backup and a restore.

use serde_json::Value;
use skep_http::{Client, Endpoint, Method, Options, Request};

use crate::server::Server;

const FORM: &str = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\ninvoice\r\n--b--\r\n";

/// A POST if it has a body, and otherwise a GET.
async fn send(server: &Server, path: &str, body: &'static str) -> (u16, String) {
    let method = if body.is_empty() { Method::GET } else { Method::POST };
    let mut request =
        Request::new(method, Endpoint::parse(&format!("http://{}{path}", server.rest)).unwrap());
    let kind = if body == FORM { "multipart/form-data; boundary=b" } else { "application/json" };
    request.headers.insert("content-type", kind.parse().unwrap());
    request.body = body.to_owned().into();
    let response = Client::new(Options::default()).unwrap().send(request).await.unwrap();
    (response.status.as_u16(), response.text().into_owned())
}

#[tokio::test]
async fn documents_and_cluster_variables_survive_a_restore() {
    let server = Server::start(&["--partitions", "2", "--backup-dir", "backups"]);
    let reference: Value =
        serde_json::from_str(&send(&server, "/v2/documents?documentId=d", FORM).await.1).unwrap();
    let path =
        format!("/v2/documents/d?contentHash={}", reference["contentHash"].as_str().unwrap());
    let variable =
        send(&server, "/v2/cluster-variables/global", r#"{"name":"fee","value":2}"#).await;
    assert_eq!(variable.0, 200);
    assert!(server.json(&["backup", "create", "1"])["documentBytes"].as_u64() > Some(0));

    let restore = ["restore", "--backup-dir", "backups", "--backup-id", "1", "--data-dir"];
    let in_cluster = server
        .skep(&[&restore[..], &["member", "--peers", "0=127.0.0.1:1,1=127.0.0.1:2"]].concat());
    assert!(!in_cluster.status.success(), "a cluster needs a shared store: {in_cluster:?}");
    assert!(format!("{in_cluster:?}").contains("--documents-url"), "{in_cluster:?}");

    let data = server.folder().join("restored");
    let data = data.to_str().unwrap();
    assert_eq!(server.json(&[&restore[..], &[data]].concat())["documents"], 1);
    let restored = Server::start(&["--data-dir", data]);
    assert_eq!(send(&restored, &path, "").await, (200, "invoice".to_owned()));
    assert_eq!(send(&restored, "/v2/cluster-variables/global/fee", "").await, variable);
}

#[tokio::test]
async fn an_incremental_backup_has_the_documents_of_its_time() {
    let server = Server::start(&["--backup-dir", "backups", "--backup-incremental"]);
    let upload = async |id: &str| {
        let (_, text) = send(&server, &format!("/v2/documents?documentId={id}"), FORM).await;
        let reference: Value = serde_json::from_str(&text).unwrap();
        format!("/v2/documents/{id}?contentHash={}", reference["contentHash"].as_str().unwrap())
    };
    let (kept, deleted) = (upload("kept").await, upload("deleted").await);
    server.json(&["backup", "create", "1"]);
    let url = format!("http://{}/v2/documents/deleted", server.rest);
    let request = Request::new(Method::DELETE, Endpoint::parse(&url).unwrap());
    Client::new(Options::default()).unwrap().send(request).await.unwrap();
    let added = upload("added").await;
    for id in ["2", "3"] {
        assert_eq!(server.json(&["backup", "create", id])["baseBackupId"], 1);
    }

    let end = server.json(&["backup", "ranges"])[0]["to"].as_str().unwrap().to_owned();
    let data = server.folder().join("restored");
    let restore =
        ["restore", "--backup-dir", "backups", "--data-dir", data.to_str().unwrap(), "--at"];
    assert_eq!(server.exit_code(&[&restore[..], &["2020-01-01T00:00:00Z"]].concat()), 3);
    let outcome = server.json(&[&restore[..], &[&end]].concat());
    assert_eq!((&outcome["backupId"], &outcome["documents"]), (&3.into(), &2.into()));
    let restored = Server::start(&["--data-dir", data.to_str().unwrap()]);
    for (path, status) in [(kept, 200), (added, 200), (deleted, 404)] {
        assert_eq!(send(&restored, &path, "").await.0, status, "{path}");
    }
}
