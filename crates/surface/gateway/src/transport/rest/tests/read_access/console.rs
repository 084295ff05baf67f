//! The console's event stream, its cluster page and CSV exports.

use super::*;
use crate::limits::CHANGES_PAUSE;

/// The next change in a stream; `None` at its end.
async fn next_change(stream: &mut Body) -> Option<Value> {
    loop {
        let frame = stream.frame().await?.unwrap().into_data().unwrap();
        if let Some((_, data)) = std::str::from_utf8(&frame).unwrap().split_once("data: ") {
            return Some(serde_json::from_str(data).unwrap());
        }
    }
}

/// Changes instances until the stream has a wanted event. A new stream misses what precedes its first poll.
async fn change_until(
    all: &Client,
    stream: &mut Body,
    instances: &[&str],
    is_wanted: impl Fn(&Value) -> bool,
) -> Value {
    let mut number = 0;
    loop {
        number += 1;
        for instance in instances {
            let path = format!("/v2/element-instances/{instance}/variables");
            let body = json!({"variables": {"n": [instances.len(), number]}, "local": true});
            assert_eq!(all.send("PUT", &path, &body).await.0, 204);
        }
        if let Ok(change) = tokio::time::timeout(CHANGES_PAUSE, next_change(stream)).await
            && let Some(change) = Some(change.expect("the stream is open")).filter(&is_wanted)
        {
            return change;
        }
    }
}

#[tokio::test]
async fn a_stream_has_only_readable_keys_and_ends_with_a_revocation() {
    let (engine, _) = every_read().await;
    let red = add_red_tenant(&engine).await;
    let all = Client::unprotected(&engine.gateway);
    let active = |process: &str| json!({"processDefinitionId": process, "state": "ACTIVE"});
    let own = all.first("process-instances", active("p"), "processInstanceKey").await;
    let other = all.first("process-instances", active("q"), "processInstanceKey").await;
    let definitions = all.search("process-definitions", json!({})).await;
    let own_definition = all.first("process-instances", active("p"), "processDefinitionKey").await;
    let watched = each(&definitions, "processDefinitionKey").join(",");
    let watched =
        format!("/console/api/changes?instances={own},{other},{red}&definitions={watched}");
    let client = Client::new(&engine, "eve", rights(&[(READ, &["p"])]));
    let mut stream = client.open("GET", &watched, &Value::Null).await.into_body();
    let mut unfiltered = client.open("GET", "/console/api/changes", &Value::Null).await.into_body();

    // The readable instance changes last, so an event with it would have the others, or follow one that has.
    let change =
        change_until(&all, &mut stream, &[&other, &red, &own], |it| it["instances"] != json!([]))
            .await;
    assert_eq!(
        (&change["instances"], &change["definitions"]),
        (&json!([own]), &json!([own_definition]))
    );
    let any = change_until(&all, &mut unfiltered, &[&own], |_| true).await;
    assert_eq!(
        [&any["much"], &any["instances"], &any["definitions"]],
        [&json!(true), &json!([]), &json!([])]
    );

    client.grant(rights(&[(READ, &["p", "q"])]));
    let has_other = |it: &Value| it["instances"].as_array().unwrap().contains(&json!(other));
    assert!(
        !change_until(&all, &mut stream, &[&red, &other], has_other)
            .await
            .to_string()
            .contains(&red)
    );
    client.grant(rights(&[(READ, &["q"])]));
    assert_eq!(next_change(&mut stream).await, None);
    assert_eq!(next_change(&mut unfiltered).await, None);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_stream_ends_when_its_credentials_become_invalid_without_a_notification() {
    let (engine, _) = every_read().await;
    let client = Client::new(&engine, "eve", rights(&[(READ, &[])]));
    client.identity.password_hashes.lock().insert("eve".to_owned(), "old".into());
    let mut principal = user("eve");
    Arc::make_mut(&mut principal).password_hash = Some("old".into());
    let request = Request::get("/console/api/changes").extension(principal).body(Body::empty());
    let mut stream = client.port.clone().oneshot(request.unwrap()).await.unwrap().into_body();
    assert!(stream.frame().await.is_some());
    let invalidate = async { client.identity.password_hashes.lock().clear() };
    assert!(
        tokio::join!(stream.frame(), invalidate).0.is_none(),
        "it ends before the next heartbeat"
    );
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn callers_with_different_rights_share_no_job_counts() {
    let (engine, _) = every_read().await;
    add_red_tenant(&engine).await;
    let system = (permission!(System: Read), &[][..]);
    let client = Client::new(&engine, "eve", Rights::default());
    for (granted, expected) in [
        (Rights::unrestricted(), json!([["common", 0], ["pack", 3], ["rare", 0]])),
        (rights(&[system, (READ, &["q"])]), json!([["pack", 2]])),
        (admin_of(&["red"]), json!([["pack", 1], ["rare", 0]])),
        (rights(&[system]), json!([])),
    ] {
        client.grant(granted);
        let (_, cluster) = client.get("/console/api/cluster").await;
        let workers = cluster["workers"].as_array().unwrap().iter();
        assert_eq!(
            workers.map(|it| json!([it["jobType"], it["waiting"]])).collect::<Value>(),
            expected
        );
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn an_export_is_aborted_when_its_caller_loses_a_right() {
    let (engine, _) = every_read().await;
    let client = Client::new(&engine, "eve", Rights::default());
    for (afterwards, is_complete) in [(&["p", "q", "r"][..], true), (&["q"][..], false)] {
        client.grant(rights(&[(READ, &["p", "q"])]));
        let response = client.open("GET", "/console/api/csv/process-instances", &Value::Null).await;
        assert_eq!(response.status(), 200);
        client.grant(rights(&[(READ, afterwards)]));
        assert_eq!(response.into_body().collect().await.is_ok(), is_complete);
    }
    engine.broker.shutdown().await;
}
