//! Which tenants own a document, and what the members of others learn of it.

use serde_json::{Value, json};
use skep_protocol::access::{Ids, Rights};
use skep_protocol::permission;

use super::client::{Caller, Reply};
use super::server::Server;

/// A member of these tenants with no permissions but those on documents.
fn member(tenants: &[&str]) -> Caller {
    let permissions =
        [permission!(Document: Create), permission!(Document: Read), permission!(Document: Delete)];
    Caller::User(Rights {
        tenants: tenants.iter().copied().collect(),
        permissions: permissions.map(|it| (it, Ids::All)).into(),
        ..Rights::default()
    })
}

async fn send(server: &Server, tenants: &[&str], request: &str) -> Reply {
    server.send(&member(tenants), request, false).await
}

/// The path of a reference, with its hash.
fn path_of(reference: &Value) -> String {
    let [id, hash] = ["documentId", "contentHash"].map(|it| reference[it].as_str().expect(it));
    format!("/v2/documents/{id}?contentHash={hash}")
}

fn by_id(path: &str) -> &str {
    path.split('?').next().unwrap()
}

async fn start_instance(server: &Server, tenant: &str) -> Value {
    server.admin(&format!("POST /v2/deployments {tenant} 0 b.bpmn")).await;
    let create = json!({"processDefinitionId": "b", "tenantId": tenant});
    server.admin(&format!("POST /v2/process-instances {create}")).await["processInstanceKey"].take()
}

#[tokio::test]
async fn the_owner_is_named_or_derived_within_the_tenants_of_the_uploader() {
    let server = Server::start().await;
    let (red, grey) = (start_instance(&server, "red").await, start_instance(&server, "grey").await);
    server.admin("POST /v2/deployments blue 0 a.bpmn").await;
    let all = ["blue", "green", "red"];
    for (query, metadata, owners) in [
        ("?tenantId=green", json!({"processInstanceKey": red}), &["green"][..]),
        ("", json!({"processInstanceKey": red, "processDefinitionId": "a"}), &["red"]),
        ("", json!({"processDefinitionId": "a"}), &["blue"]),
        ("", json!({"processInstanceKey": grey, "processDefinitionId": "b"}), &["red"]),
        ("", json!({"processInstanceKey": "123", "processDefinitionId": "none"}), &all),
        ("", json!({}), &all),
    ] {
        let upload = format!("POST /v2/documents{query} file text {metadata}");
        let download = format!("GET {}", path_of(&send(&server, &all, &upload).await.body));
        for tenant in ["blue", "green", "red", "grey"] {
            let expected = if owners.contains(&tenant) { 200 } else { 404 };
            let status = send(&server, &[tenant], &download).await.status;
            assert_eq!(status, expected, "{tenant}: {upload}");
        }
    }
    assert_eq!(send(&server, &all, "POST /v2/documents?tenantId=grey file").await.status, 403);
    assert_eq!(send(&server, &[], "POST /v2/documents file").await.status, 403);
    server.shutdown().await;
}

#[tokio::test]
async fn two_tenants_use_one_id_without_noticing() {
    let server = Server::start().await;
    let mut paths = Vec::new();
    for tenant in ["red", "blue"] {
        for method in ["GET", "DELETE"] {
            let reply = send(&server, &[tenant], &format!("{method} /v2/documents/d")).await;
            assert_eq!(reply.status, 404);
        }
        let upload = format!("POST /v2/documents?documentId=d file {tenant}");
        paths.push((tenant, path_of(&send(&server, &[tenant], &upload).await.body)));
        assert_eq!(send(&server, &[tenant], &upload).await.status, 409);
    }
    for (tenant, path) in &paths {
        assert_eq!(send(&server, &["red", "blue"], &format!("GET {path}")).await.body, *tenant);
        let link = format!("POST {}", path.replace('?', "/links?"));
        let link = send(&server, &[tenant], &link).await.body["url"].take();
        let follow = format!("GET {}", link.as_str().unwrap());
        assert_eq!(server.send(&Caller::Anonymous, &follow, false).await.body, *tenant);
    }
    let both = async |request: &str| send(&server, &["red", "blue"], request).await.status;
    assert_eq!(both("DELETE /v2/documents/d").await, 400);
    assert_eq!(both("DELETE /v2/documents/d?tenantId=red").await, 204);
    assert_eq!(both(&format!("GET {}&tenantId=red", paths[1].1)).await, 404);
    assert_eq!(both(&format!("GET {}", paths[1].1)).await, 200);
    assert_eq!(both("DELETE /v2/documents/d").await, 204);
    server.shutdown().await;
}

#[tokio::test]
async fn one_tenant_needs_the_hash_to_delete_a_shared_document() {
    let server = Server::start().await;
    for (tenants, has_hash, status) in [
        (&["red"][..], false, 404),
        (&["grey"], true, 404),
        (&["red"], true, 204),
        (&["red", "blue"], false, 204),
    ] {
        let path = path_of(&send(&server, &["red", "blue"], "POST /v2/documents file").await.body);
        let delete = format!("DELETE {}", if has_hash { &path } else { by_id(&path) });
        assert_eq!(send(&server, tenants, &delete).await.status, status, "{tenants:?} {delete}");
    }
    server.shutdown().await;
}

#[tokio::test]
async fn a_document_without_a_tenant_needs_its_hash_its_instance_or_every_tenant() {
    let server = Server::start().await;
    server.admin(r#"POST /v2/tenants {"tenantId":"red","name":"n"}"#).await;
    let instance = start_instance(&server, "red").await.as_str().unwrap().parse().ok();
    for (instance, tenants, has_hash, status) in [
        (None, &["red"][..], false, 404),
        (None, &["<default>"], false, 404),
        (None, &["<default>", "red"], false, 204),
        (None, &["red"], true, 204),
        (instance, &["blue"], false, 404),
        (instance, &["red"], false, 204),
    ] {
        let path = server.documents.put_without_tenant(instance);
        assert_eq!(send(&server, tenants, &format!("GET {path}")).await.status, 200);
        let delete = format!("DELETE {}", if has_hash { &path } else { by_id(&path) });
        assert_eq!(send(&server, tenants, &delete).await.status, status, "{tenants:?} {delete}");
    }
    server.shutdown().await;
}
