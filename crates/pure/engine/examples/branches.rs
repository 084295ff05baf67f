//! How the time of an instance grows with its branches: forks, joins, events behind a gateway, cancelling.
//!
//! `cargo run --release -p skep-engine --example branches`
#![allow(clippy::disallowed_methods, clippy::unwrap_used, reason = "a measurement")]

use std::sync::Arc;
use std::time::Instant;

use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, RequestId, Settings};
use skep_protocol::*;

fn model(branches: usize, kind: &str) -> String {
    let mut body = String::from(
        r#"<b:startEvent id="s"/><b:sequenceFlow id="f" sourceRef="s" targetRef="g"/>"#,
    );
    body += if kind == "events" {
        r#"<b:eventBasedGateway id="g"/>"#
    } else {
        r#"<b:parallelGateway id="g"/>"#
    };
    body += r#"<b:parallelGateway id="j"/><b:endEvent id="e"/><b:sequenceFlow id="l" sourceRef="j" targetRef="e"/>"#;
    for n in 0..branches {
        body += &match kind {
            "join" => format!(r#"<b:task id="t{n}"/>"#),
            "events" => format!(
                r#"<b:intermediateCatchEvent id="t{n}"><b:messageEventDefinition messageRef="m{n}"/></b:intermediateCatchEvent>"#
            ),
            _ => format!(
                r#"<b:serviceTask id="t{n}"><b:extensionElements><z:taskDefinition type="x"/></b:extensionElements></b:serviceTask>"#
            ),
        };
        body += &format!(r#"<b:sequenceFlow id="a{n}" sourceRef="g" targetRef="t{n}"/>"#);
        body += &format!(r#"<b:sequenceFlow id="b{n}" sourceRef="t{n}" targetRef="j"/>"#);
    }
    let messages: String = if kind == "events" {
        (0..branches).map(|n| format!(r#"<b:message id="m{n}" name="m{n}"><b:extensionElements><z:subscription correlationKey="=&quot;k&quot;"/></b:extensionElements></b:message>"#)).collect()
    } else {
        String::new()
    };
    format!(
        r#"<b:definitions xmlns:b="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">{messages}<b:process id="p" isExecutable="true">{body}</b:process></b:definitions>"#
    )
}

fn run(engine: &mut Engine, key: Key, payload: Payload) -> Vec<Record> {
    let mut records = Vec::new();
    let mut commands = vec![Command::new(key, payload)];
    while !commands.is_empty() {
        for command in commands.drain(..) {
            let mut outcome = Outcome::default();
            engine.process(command, Some(RequestId(1)), 1000, &mut outcome);
            let mut bytes = Vec::new();
            codec::encode_entry(&outcome.records, &mut bytes);
            records.extend(outcome.records);
        }
        commands = engine.due(1000, &mut Vec::new());
    }
    records
}

fn main() {
    for kind in ["join", "jobs", "events"] {
        for branches in [10, 100, 1_000, 10_000] {
            let settings = Settings { partition_id: 1, partitions: 1 };
            let mut engine = Engine::new(settings, Arc::new(NoBacking)).unwrap();
            let resource =
                ResourceRecord { name: "p.bpmn".into(), content: model(branches, kind).into() };
            let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
            let begin = Instant::now();
            let deployed =
                run(&mut engine, 0, Payload::Deployment(DeploymentIntent::Create, deployment));
            assert!(deployed.len() > 2, "{:?}", deployed.last());
            let deploying = begin.elapsed();
            let creation = ProcessInstanceCreationRecord {
                bpmn_process_id: "p".into(),
                version: -1,
                ..Default::default()
            };
            let begin = Instant::now();
            let records = run(
                &mut engine,
                0,
                Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, creation),
            );
            let creating = begin.elapsed();
            let begin = Instant::now();
            let mut ended = 0;
            if kind != "join" {
                let key = records
                    .iter()
                    .find(|record| matches!(record.payload, Payload::ProcessInstance(..)))
                    .unwrap()
                    .key;
                ended = run(
                    &mut engine,
                    key,
                    Payload::ProcessInstance(ProcessInstanceIntent::Cancel, Default::default()),
                )
                .len();
            }
            let each = |time: std::time::Duration| time.as_secs_f64() * 1e6 / branches as f64;
            println!(
                "{kind} {branches}: us a branch: deploy {:.1}, create {:.1} ({} records), cancel {:.1} ({ended} records)",
                each(deploying),
                each(creating),
                records.len(),
                each(begin.elapsed())
            );
        }
    }
}
