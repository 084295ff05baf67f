//! What mappings only pass on arrives byte for byte: no digit, sign or fraction is lost.

use std::sync::Arc;

use bytes::Bytes;
use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, RequestId, Settings};
use skep_protocol::*;

/// `copy` takes over the variable, `part.of` makes it an entry, `into.new` puts an entry beside others.
const MODEL: &str = r#"<b:definitions xmlns:b="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <b:process id="p" isExecutable="true">
    <b:startEvent id="start"/>
    <b:task id="pass"><b:extensionElements><z:ioMapping>
      <z:input source="=value" target="copy"/>
      <z:output source="=copy" target="copied"/>
      <z:output source="=value" target="part.of"/>
      <z:output source="=1" target="into.new"/>
    </z:ioMapping></b:extensionElements></b:task>
    <b:serviceTask id="work"><b:extensionElements><z:taskDefinition type="work"/></b:extensionElements></b:serviceTask>
    <b:sequenceFlow id="f1" sourceRef="start" targetRef="pass"/>
    <b:sequenceFlow id="f2" sourceRef="pass" targetRef="work"/>
  </b:process>
</b:definitions>"#;

fn run(engine: &mut Engine, payload: Payload) -> Vec<Record> {
    let mut outcome = Outcome::default();
    engine.process(Command::new(NO_KEY, payload), Some(RequestId(1)), 1000, &mut outcome);
    outcome.records
}

fn map(entries: &[(&str, &[u8])]) -> Vec<u8> {
    let mut bytes = vec![0x80 | entries.len() as u8];
    for (name, value) in entries {
        bytes.push(0xa0 | name.len() as u8);
        bytes.extend_from_slice(name.as_bytes());
        bytes.extend_from_slice(value);
    }
    bytes
}

#[test]
fn values_pass_mappings_unchanged() {
    let settings = Settings { partition_id: 1, partitions: 1 };
    let mut engine = Engine::new(settings, Arc::new(NoBacking)).unwrap();
    let resource = ResourceRecord { name: "p.bpmn".into(), content: MODEL.into() };
    let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
    run(&mut engine, Payload::Deployment(DeploymentIntent::Create, deployment));

    let float = |value: f64| [&[0xcb], value.to_be_bytes().as_slice()].concat();
    let integer = |marker: u8, value: u64| [&[marker], value.to_be_bytes().as_slice()].concat();
    let deep = [vec![0x91; 199], vec![1]].concat();
    for value in [
        float(-0.0),
        float(10.0),
        float(0.1),
        float(5e-324),
        float(f64::MAX),
        float(9_007_199_254_740_993.0),
        integer(0xcf, u64::MAX),
        integer(0xcf, 9_007_199_254_740_993),
        integer(0xd3, i64::MIN.cast_unsigned()),
        vec![0xc0],
        deep,
    ] {
        let variables = map(&[("value", &value), ("into", &map(&[("old", &value)]))]);
        let creation = ProcessInstanceCreationRecord {
            bpmn_process_id: "p".into(),
            version: -1,
            variables: variables.into(),
            ..Default::default()
        };
        let intent = ProcessInstanceCreationIntent::Create;
        let records = run(&mut engine, Payload::ProcessInstanceCreation(intent, creation));
        let written = |wanted: &str| {
            let values = records.iter().filter_map(|record| match &record.payload {
                Payload::Variable(_, variable) if variable.name == wanted => Some(&variable.value),
                _ => None,
            });
            values.last().cloned().unwrap_or_default()
        };
        assert_eq!(written("copied"), value);
        if value.len() < 100 {
            assert_eq!(written("part"), Bytes::from(map(&[("of", &value)])));
            assert_eq!(written("into"), Bytes::from(map(&[("old", &value), ("new", &[1])])));
        }
    }
}
