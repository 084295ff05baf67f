//! Listing, changing and firing timers.

use super::engine::Engine;
use super::*;

/// 2100-01-01T00:00:00Z.
const NOW_MS: i64 = 4_102_444_800_000;

/// An instance of `p` has a timer of every kind, and `yearly` has a timer start event.
const PROCESSES: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><parallelGateway id="fork"/><eventBasedGateway id="race"/>
    <sequenceFlow id="a" sourceRef="start" targetRef="fork"/><sequenceFlow id="b" sourceRef="fork" targetRef="work"/>
    <sequenceFlow id="c" sourceRef="fork" targetRef="pause"/><sequenceFlow id="d" sourceRef="fork" targetRef="race"/>
    <sequenceFlow id="e" sourceRef="race" targetRef="first"/><sequenceFlow id="f" sourceRef="race" targetRef="second"/>
    <sequenceFlow id="g" sourceRef="late" targetRef="remind"/><sequenceFlow id="h" sourceRef="pause" targetRef="next"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
    <serviceTask id="remind"><extensionElements><zeebe:taskDefinition type="remind"/></extensionElements></serviceTask>
    <serviceTask id="next"><extensionElements><zeebe:taskDefinition type="next"/></extensionElements></serviceTask>
    <boundaryEvent id="late" name="Too late" attachedToRef="work" cancelActivity="false">
        <timerEventDefinition><timeCycle>R3/PT1H</timeCycle></timerEventDefinition></boundaryEvent>
    <intermediateCatchEvent id="pause"><timerEventDefinition><timeDuration>PT5H</timeDuration></timerEventDefinition></intermediateCatchEvent>
    <intermediateCatchEvent id="first"><timerEventDefinition><timeDuration>PT6H</timeDuration></timerEventDefinition></intermediateCatchEvent>
    <intermediateCatchEvent id="second"><timerEventDefinition><timeDuration>PT7H</timeDuration></timerEventDefinition></intermediateCatchEvent>
    <subProcess id="overdue" triggeredByEvent="true"><startEvent id="deadline" isInterrupting="true">
        <timerEventDefinition><timeDuration>PT8H</timeDuration></timerEventDefinition></startEvent></subProcess>
    </process>
    <process id="yearly" isExecutable="true"><startEvent id="newYear">
        <timerEventDefinition><timeDate>2101-01-01T00:00:00Z</timeDate></timerEventDefinition></startEvent></process>"#;

async fn start() -> Engine {
    let engine = Engine::with_partitions(3, PROCESSES, &[]).await;
    engine.broker.pin_clock(NOW_MS).await.unwrap();
    engine
}

async fn timers(engine: &Engine, filter: Value) -> Vec<Value> {
    engine.broker.quiesce().await;
    let (status, page) = engine.post("/v2/timers/search", json!({"filter": filter})).await;
    assert_eq!(status, 200, "{page}");
    page["items"].as_array().unwrap().clone()
}

/// The only timer of an event, and its path.
async fn timer(engine: &Engine, element_id: &str) -> (Value, String) {
    let mut found = timers(engine, json!({"elementId": element_id})).await;
    assert_eq!(found.len(), 1, "{element_id}: {found:?}");
    let timer = found.remove(0);
    let path = format!("/v2/timers/{}", timer["timerKey"].as_str().unwrap());
    (timer, path)
}

async fn update(engine: &Engine, path: &str, body: Value) -> (u16, Value) {
    let (status, answer) = call(&engine.router, "PATCH", path, Some(body)).await;
    (status.as_u16(), answer)
}

async fn fire(engine: &Engine, path: &str) -> (u16, Value) {
    engine.post(&format!("{path}/firing"), json!({})).await
}

#[tokio::test]
async fn every_kind_is_listed_by_due_date() {
    let engine = start().await;
    let instance = json!(engine.create(json!({})).await.rsplit('/').next());
    let all = timers(&engine, json!({})).await;
    let summary = |it: &Value| {
        json!([
            it["elementId"],
            it["eventType"],
            it["timerType"],
            it["repetitions"],
            it["isInterrupting"]
        ])
    };
    assert_eq!(
        all.iter().map(summary).collect::<Value>(),
        json!([
            ["late", "BOUNDARY_EVENT", "CYCLE", 3, false],
            ["pause", "CATCH_EVENT", "DURATION", 1, false],
            ["first", "EVENT_BASED_GATEWAY", "DURATION", 1, false],
            ["second", "EVENT_BASED_GATEWAY", "DURATION", 1, false],
            ["deadline", "EVENT_SUB_PROCESS", "DURATION", 1, true],
            ["newYear", "START_EVENT", "DATE", 1, false],
        ])
    );
    let late = &all[0];
    assert_eq!([&late["elementName"], &late["timerDefinition"]], ["Too late", "R3/PT1H"]);
    assert_eq!(late["dueDate"], "2100-01-01T01:00:00.000Z");
    assert_eq!([&late["processInstanceKey"], &late["rootProcessInstanceKey"]], [&instance; 2]);
    assert_eq!(all[5]["processInstanceKey"], Value::Null);
    for it in &all {
        let path = format!("/v2/timers/{}", it["timerKey"].as_str().unwrap());
        assert_eq!(&call(&engine.router, "GET", &path, None).await.1, it);
    }
    for (filter, count) in [
        (json!({"processInstanceKey": instance}), 5),
        (json!({"rootProcessInstanceKey": instance}), 5),
        (json!({"elementInstanceKey": all[2]["elementInstanceKey"]}), 2),
        (json!({"processDefinitionId": "yearly"}), 1),
        (json!({"dueDate": {"$gt": "2100-01-01T01:00:00Z", "$lte": "2100-01-01T06:00:00Z"}}), 2),
        (json!({"timerType": "CYCLE"}), 1),
        (json!({"isSuspended": true}), 0),
    ] {
        assert_eq!(timers(&engine, filter.clone()).await.len(), count, "{filter}");
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn pages_of_equal_due_dates_neither_skip_nor_repeat_a_timer() {
    let engine = start().await;
    for _ in 0..6 {
        engine.create(json!({})).await;
    }
    for order in ["ASC", "DESC"] {
        let sort = json!([{"field": "dueDate", "order": order}]);
        let search = async |page: Value| {
            engine.post("/v2/timers/search", json!({"sort": sort, "page": page})).await.1
        };
        let (mut found, mut page) = (Vec::new(), search(json!({"limit": 4})).await);
        while page["items"] != json!([]) {
            assert_eq!(page["page"]["totalItems"], 31);
            found.extend(page["items"].as_array().unwrap().clone());
            page = search(json!({"limit": 4, "after": page["page"]["endCursor"]})).await;
        }
        assert_eq!(found.len(), 31);
        assert_eq!(json!(found), search(json!({"limit": 100})).await["items"]);
    }
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_changed_timer_fires_at_its_new_due_date_only() {
    let engine = start().await;
    engine.create(json!({})).await;
    let (_, path) = timer(&engine, "pause").await;
    let (status, updated) = update(&engine, &path, json!({"dueIn": "PT5H30M"})).await;
    assert_eq!((status, &updated["dueDate"]), (200, &json!("2100-01-01T05:30:00.000Z")));
    assert_eq!(timer(&engine, "pause").await.0["originalDueDate"], "2100-01-01T05:00:00.000Z");
    engine.broker.advance_clock(5 * 3_600_000).await.unwrap();
    assert!(!engine.has_job("next").await);
    engine.broker.advance_clock(1_800_000).await.unwrap();
    assert!(engine.has_job("next").await);

    let (status, problem) = update(&engine, &path, json!({"dueIn": "PT1H"})).await;
    assert_eq!(status, 404);
    assert!(problem["detail"].as_str().unwrap().contains("may have fired"), "{problem}");
    assert_eq!(call(&engine.router, "GET", &path, None).await.0, 404);

    // A date in the past decides the race at once.
    let (_, path) = timer(&engine, "second").await;
    assert_eq!(
        update(&engine, &path, json!({"dueDate": "2020-01-01T02:00:00+02:00"})).await.0,
        200
    );
    assert!(timers(&engine, json!({"eventType": "EVENT_BASED_GATEWAY"})).await.is_empty());
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_due_date_is_validated() {
    let engine = start().await;
    let (before, path) = timer(&engine, "newYear").await;
    for (body, cause) in [
        (json!({}), "exactly one of dueDate and dueIn"),
        (json!({"dueIn": "PT1H", "dueDate": "2100-01-01T00:00:00Z"}), "exactly one"),
        (json!({"dueDate": "2100-01-01T00:00:00"}), "with an offset"),
        (json!({"dueDate": "1960-01-01T00:00:00Z"}), "from 1970"),
        (json!({"dueIn": "soon"}), "dueIn"),
    ] {
        let (status, problem) = update(&engine, &path, body).await;
        assert!(status == 400 && problem["detail"].as_str().unwrap().contains(cause), "{problem}");
    }
    assert_eq!(timer(&engine, "newYear").await.0, before);
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn firing_uses_one_repetition_and_a_retry_fires_nothing() {
    let engine = start().await;
    engine.create(json!({})).await;
    for (repetitions, hour) in [(3, 1), (2, 2), (1, 3)] {
        let (late, path) = timer(&engine, "late").await;
        assert_eq!(late["repetitions"], repetitions);
        assert_eq!(late["dueDate"], format!("2100-01-01T0{hour}:00:00.000Z"));
        let (status, fired) = fire(&engine, &path).await;
        assert_eq!((status, &fired["processInstanceKey"]), (200, &late["processInstanceKey"]));
        assert_eq!(fire(&engine, &path).await.0, 404);
        assert!(engine.has_job("remind").await);
        assert!(!engine.has_job("remind").await);
    }
    assert!(timers(&engine, json!({"elementId": "late"})).await.is_empty());

    // An interrupting event sub-process cancels the other timers.
    assert_eq!(fire(&engine, &timer(&engine, "deadline").await.1).await.0, 200);
    let (_, started) = fire(&engine, &timer(&engine, "newYear").await.1).await;
    assert!(timers(&engine, json!({})).await.is_empty());
    let path = format!("/v2/process-instances/{}", started["processInstanceKey"].as_str().unwrap());
    assert_eq!(call(&engine.router, "GET", &path, None).await.1["processDefinitionId"], "yearly");
    engine.broker.shutdown().await;
}

#[tokio::test]
async fn a_timer_of_a_suspended_instance_can_be_changed_but_not_fired() {
    let engine = start().await;
    let instance = engine.create(json!({})).await;
    assert_eq!(engine.post(&format!("{instance}/suspension"), json!({})).await.0, 204);
    assert_eq!(timers(&engine, json!({"isSuspended": true})).await.len(), 5);
    let (_, path) = timer(&engine, "pause").await;
    let (status, problem) = fire(&engine, &path).await;
    assert_eq!(status, 409);
    assert!(problem["detail"].as_str().unwrap().contains("Resume it first"), "{problem}");

    assert_eq!(update(&engine, &path, json!({"dueIn": "PT1M"})).await.0, 200);
    engine.broker.advance_clock(60_000).await.unwrap();
    assert!(!engine.has_job("next").await);
    assert_eq!(engine.post(&format!("{instance}/resumption"), json!({})).await.0, 204);
    engine.broker.quiesce().await;
    assert!(engine.has_job("next").await);
    engine.broker.shutdown().await;
}
