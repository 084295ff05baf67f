//! Timers and buffered messages.

use serde_json::{Value, json};

use crate::server::{Server, flow, task};

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn count(server: &Server, list: &str, options: &[&str]) -> usize {
    server.json(&[&["list", list], options].concat()).as_array().unwrap().len()
}

#[test]
fn a_timer_is_listed_changed_and_fired() {
    let server = Server::start(&["--partitions", "2"]);
    let pause = r#"<intermediateCatchEvent id="pause" name="A week"><timerEventDefinition>
        <timeDuration>P7D</timeDuration></timerEventDefinition></intermediateCatchEvent>"#;
    server.deploy("order", &(flow("start", "pause") + pause + &task("pause", "ship")));
    let instance = server.create(&["order", "--business-id", "A-17"]);
    let suspended = server.create(&["order"]);
    server.json(&["suspend", "instance", &suspended]);
    for (options, expected) in [
        (&["--all"][..], 2),
        (&["--max", "1"], 1),
        (&["--state", "active"], 1),
        (&["--type", "catch-event", "--due-after", "6d", "--due-before", "8d"], 2),
        (&["--type", "start-event"], 0),
        (&["--due-before", "2020-01-01T00:00:00Z"], 0),
    ] {
        assert_eq!(count(&server, "timers", options), expected, "{options:?}");
    }
    assert_eq!(server.exit_code(&["list", "timers", "--state", "completed"]), 2);
    let held = server.json(&["list", "timers", "--state", "suspended"]);
    assert_eq!(server.exit_code(&["fire", "timer", text(&held[0]["timerKey"])]), 5);

    let found = server.json(&["list", "timers", "--business-id", "A-17"]);
    let key = text(&found[0]["timerKey"]);
    assert_eq!(server.exit_code(&["update", "timer", key]), 2);
    assert_eq!(server.exit_code(&["update", "timer", key, "--due", "tomorrow"]), 3);
    server.json(&["update", "timer", key, "--in", "30d"]);
    assert_eq!(count(&server, "timers", &["--due-after", "29d"]), 1);
    server.json(&["update", "timer", key, "--due", "2100-01-31T12:00:00+01:00"]);
    assert_eq!(server.json(&["show", key])["originalDueDate"], found[0]["dueDate"]);
    let (table, _) = server.text(&["list", "timers", "--instance", &instance]);
    assert!(table.contains("2100-01-31T11:00:00") && table.contains("pause (A week)"), "{table}");

    assert_eq!(server.json(&["fire", "timer", key])["processInstanceKey"], instance);
    assert_eq!(server.exit_code(&["fire", "timer", key]), 4);
    assert_eq!(count(&server, "jobs", &["--instance", &instance]), 1);
}

#[test]
fn a_buffered_message_is_listed_explained_and_deleted() {
    let server = Server::start(&["--partitions", "2"]);
    let model = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
        <message id="m" name="paid"><extensionElements><z:subscription correlationKey="=id"/></extensionElements></message>
        <process id="order" isExecutable="true"><startEvent id="start"/><receiveTask id="wait" messageRef="m"/>
        <sequenceFlow id="f" sourceRef="start" targetRef="wait"/></process></definitions>"#;
    std::fs::write(server.folder().join("order.bpmn"), model).unwrap();
    server.json(&["deploy", "order.bpmn"]);
    let instance = server.create(&["order", "--variables", r#"{"id": "A-17"}"#]);
    let publish = |key: &str| {
        let options = ["--correlation-key", key, "--ttl", "1h", "--message-id", "once"];
        let published = server.json(&[&["publish", "message", "paid"], &options[..]].concat());
        text(&published["messageKey"]).to_owned()
    };
    let (near, other) = (publish("a-17 "), publish("B-2"));
    for (options, expected) in [
        (&["--name", "p*", "--uncorrelated"][..], 2),
        (&["--correlation-key", "A-17"], 0),
        (&["--correlation-key", "A-17", "--similar"], 1),
        (&["--message-id", "twice"], 0),
    ] {
        assert_eq!(count(&server, "buffered-messages", options), expected, "{options:?}");
    }
    assert_eq!(server.json(&["show", &other])["correlationKey"], "B-2");
    let (explanation, _) = server.text(&["explain", "message", &near]);
    for part in ["SIMILAR_CORRELATION_KEY", "whitespace and case", &instance] {
        assert!(explanation.contains(part), "{explanation}");
    }

    assert_eq!(
        server.json(&["delete", "message", &near, &other]),
        json!({"messageKeys": [near, other]})
    );
    assert_eq!(server.text(&["list", "buffered-messages"]).0.trim(), "no buffered messages");
    for verb in ["explain", "delete"] {
        assert_eq!(server.exit_code(&[verb, "message", &near]), 4);
    }
    assert_ne!(publish("B-2"), other, "the message id is free again");
}
