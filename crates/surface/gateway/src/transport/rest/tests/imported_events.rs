//! The start events of imported definitions, and buffered messages.

use super::engine::{Engine, model};
use super::imports::{each, ok, pages};
use super::*;

const OTHER: &str = r#"<process id="other" isExecutable="true"><startEvent id="start"/></process>"#;

const BY_MESSAGE: &str = r#"<message id="m" name="go"/><signal id="s" name="go"/><process id="p" isExecutable="true">
    <startEvent id="message"><messageEventDefinition messageRef="m"/></startEvent>
    <startEvent id="signal"><signalEventDefinition signalRef="s"/></startEvent></process>"#;

const WAITS: &str = r#"<message id="m" name="paid"><extensionElements><zeebe:subscription correlationKey="=id"/>
    </extensionElements></message><process id="p" isExecutable="true"><startEvent id="start"/>
    <sequenceFlow id="f" sourceRef="start" targetRef="wait"/><receiveTask id="wait" messageRef="m"/></process>"#;

fn by_timer(kind: &str, text: &str) -> String {
    format!(
        r#"<process id="p" isExecutable="true"><startEvent id="start"><timerEventDefinition>
        <time{kind}>{text}</time{kind}></timerEventDefinition></startEvent></process>"#
    )
}

/// Imports version 1 of `p`, with further fields of its entry.
async fn deploy(engine: &Engine, process: &str, mut entry: Value) -> (u16, Value) {
    let fields = entry.as_object_mut().unwrap();
    fields.entry("version").or_insert(json!(1));
    fields.extend([("type".to_owned(), json!("PROCESS")), ("id".to_owned(), json!("p"))]);
    let deployment =
        json!({"resources": [{"name": "p.bpmn", "content": model(process)}], "versions": [entry]});
    engine.post("/v2/imports/deployments", json!({"source": "old", "deployment": deployment})).await
}

async fn resume(engine: &Engine) -> Value {
    ok(engine, "/v2/imports/resumption", json!({"source": "old"})).await["resumedDefinitions"]
        .take()
}

/// How many of some messages, which reach every partition, start an instance.
async fn starts(engine: &Engine) -> usize {
    let mut count = 0;
    for key in ["a", "b", "c"] {
        let message = json!({"name": "go", "correlationKey": key});
        count += usize::from(engine.post("/v2/messages/correlation", message).await.0 == 200);
    }
    count
}

async fn instances(engine: &Engine) -> Value {
    engine.broker.quiesce().await;
    ok(engine, "/v2/process-instances/search", json!({})).await["page"]["totalItems"].take()
}

#[tokio::test]
async fn start_events_open_on_every_partition_with_the_resumption() {
    let engine = Engine::with_partitions(3, OTHER, &[]).await;
    deploy(&engine, BY_MESSAGE, json!({"superseded": true})).await;
    deploy(&engine, BY_MESSAGE, json!({"version": 2})).await;
    let (_, deleted) = deploy(&engine, BY_MESSAGE, json!({"version": 3, "deleted": true})).await;
    let key = deleted["definitions"][0]["key"].as_str().unwrap();
    ok(&engine, &format!("/v2/resources/{key}/deletion"), json!({})).await;
    ok(&engine, "/v2/signals/broadcast", json!({"signalName": "go"})).await;
    assert_eq!((starts(&engine).await, instances(&engine).await), (0, json!(0)));
    assert_eq!(
        each(&json!(pages(&engine, "/v2/imports/definitions", json!({})).await), "source"),
        ["old"; 2]
    );

    assert_eq!([resume(&engine).await, resume(&engine).await], [2, 0]);
    assert_eq!((starts(&engine).await, instances(&engine).await), (3, json!(3)));
    assert!(pages(&engine, "/v2/imports/definitions", json!({})).await.is_empty());
    let (_, again) = deploy(&engine, BY_MESSAGE, json!({"version": 2})).await;
    assert!(again["warnings"][0].as_str().unwrap().contains("active here already"), "{again}");
    assert_eq!(starts(&engine).await, 3);
}

#[tokio::test]
async fn a_suspended_process_stays_closed_until_it_is_imported_as_active() {
    let engine = Engine::with_partitions(3, OTHER, &[]).await;
    deploy(&engine, BY_MESSAGE, json!({"suspended": true})).await;
    assert_eq!([resume(&engine).await, resume(&engine).await], [1, 0]);
    assert_eq!(starts(&engine).await, 0);
    let (_, active) = deploy(&engine, BY_MESSAGE, json!({})).await;
    assert_eq!(active["definitions"][0]["updatesStartEvents"], true);
    // The export of another process does not undo that.
    deploy(&engine, BY_MESSAGE, json!({"superseded": true})).await;
    assert_eq!(starts(&engine).await, 0);
    resume(&engine).await;
    assert_eq!(starts(&engine).await, 3);
}

#[tokio::test]
async fn a_start_timer_continues_its_schedule() {
    const LATER: &str = "2200-01-01T00:00:00.000Z";
    let listed = |timer: Value| json!([{"elementId": "start", "timer": timer}]);
    for (kind, text, timers, expected) in [
        ("Date", "2020-01-01T00:00:00Z", json!([]), json!(null)),
        ("Date", LATER, json!([]), json!([LATER, 1])),
        ("Date", LATER, json!([{"elementId": "start", "closed": true}]), json!(null)),
        ("Cycle", "R5/P1D", listed(json!({"dueDate": LATER, "repetitions": 2})), json!([LATER, 2])),
        ("Cycle", "R5/P1D", listed(json!({"dueDate": LATER, "firings": 1})), json!([LATER, 4])),
        ("Cycle", "R5/P1D", listed(json!({"firings": 5})), json!(null)),
        ("Cycle", "R5/1800-01-01T00:00:00Z/P200Y", json!([]), json!([LATER, 3])),
        ("Cycle", "R/1800-01-01T00:00:00Z/P200Y", json!([]), json!([LATER, -1])),
        ("Cycle", "R2/1800-01-01T00:00:00Z/P200Y", json!([]), json!(null)),
    ] {
        let engine = Engine::with(OTHER).await;
        // A rehearsal has imported an earlier state.
        deploy(
            &engine,
            &by_timer(kind, text),
            json!({"startTimers": listed(json!({"dueDate": "2000-01-01T00:00:00Z"}))}),
        )
        .await;
        let (_, deployed) =
            deploy(&engine, &by_timer(kind, text), json!({"startTimers": timers})).await;
        assert_eq!(
            deployed["warnings"].to_string().contains("does not state"),
            timers == json!([])
        );
        let timers_now = || ok(&engine, "/v2/timers/search", json!({}));
        assert_eq!(timers_now().await["items"], json!([]));
        resume(&engine).await;
        let timer = &timers_now().await["items"][0];
        let found = timer.is_object().then(|| [&timer["dueDate"], &timer["repetitions"]]);
        assert_eq!(
            (json!(found), instances(&engine).await),
            (expected, json!(0)),
            "{text} {timers}"
        );
    }
}

#[tokio::test]
async fn a_schedule_must_name_a_timer_start_event() {
    let engine = Engine::with(OTHER).await;
    let (status, problem) =
        deploy(&engine, BY_MESSAGE, json!({"startTimers": [{"elementId": "signal"}]})).await;
    assert!(
        status == 400 && problem["detail"].as_str().unwrap().contains("none of its timer"),
        "{problem}"
    );
}

#[tokio::test]
async fn a_buffered_message_moves_once_and_no_process_takes_it_twice() {
    let (source, target) =
        (Engine::with(WAITS).await, Engine::with_partitions(3, WAITS, &[]).await);
    for (id, n) in [("taken", 0), ("open", 1), ("open", 2), ("later", 3)] {
        let message = json!({"name": "paid", "correlationKey": id, "timeToLive": i64::MAX, "variables": {"n": n}});
        ok(&source, "/v2/messages/publication", message).await;
    }
    let send = async |id: &str, is_dry_run: bool| {
        source.create(json!({"variables": {"id": id}})).await;
        source.broker.quiesce().await;
        let exported = pages(&source, "/v2/exports/messages", json!({})).await;
        let messages = Value::from_iter(exported.iter().map(|it| it["message"].clone()));
        let request = json!({"source": "old", "messages": messages, "dryRun": is_dry_run});
        each(&ok(&target, "/v2/imports/messages", request).await["items"], "status").join(" ")
    };
    assert_eq!(send("taken", true).await, "VALID VALID VALID VALID");
    assert_eq!(send("taken", false).await, "IMPORTED IMPORTED IMPORTED IMPORTED");
    assert_eq!(send("later", false).await, "DUPLICATE DUPLICATE DUPLICATE IMPORTED");
    for id in ["taken", "open", "later"] {
        target.create(json!({"variables": {"id": id}})).await;
    }
    target.broker.quiesce().await;
    let received = ok(&target, "/v2/variables/search", json!({"filter": {"name": "n"}})).await;
    assert_eq!(each(&received["items"], "value"), ["1"]);
}

#[tokio::test]
async fn an_imported_message_starts_nothing_and_an_expired_one_is_named() {
    let engine = Engine::with(BY_MESSAGE).await;
    let message = |key: &str, year: u32| json!({"key": key, "name": "go", "expirationDate": format!("{year}-01-01T00:00:00Z")});
    let request = json!({"source": "old", "messages": [message("1", 2200), message("2", 2000), message("1", 2300)]});
    let results = ok(&engine, "/v2/imports/messages", request).await["items"].take();
    assert_eq!(each(&results, "status"), ["IMPORTED", "DUPLICATE", "REJECTED"]);
    assert!(results[1]["warnings"][0].as_str().unwrap().contains("expired"));
    assert_eq!(instances(&engine).await, 0);
}
