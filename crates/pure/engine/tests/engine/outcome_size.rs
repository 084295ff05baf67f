//! No command makes an entry that the log cannot hold: what is too large is refused or becomes an
//! incident, and the engine goes on.

use std::sync::Arc;

use bytes::Bytes;
use skep_engine::state::NoBacking;
use skep_engine::{Effect, Engine, Outcome, RequestId, Response, Settings, limits};
use skep_protocol::*;

const BIG_BYTES: usize = 3 * 1024 * 1024;

fn model(mappings: &str) -> String {
    format!(
        r#"<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <bpmn:process id="p" isExecutable="true">
    <bpmn:startEvent id="start"><bpmn:outgoing>f1</bpmn:outgoing></bpmn:startEvent>
    <bpmn:sequenceFlow id="f1" sourceRef="start" targetRef="task"/>
    <bpmn:serviceTask id="task"><bpmn:extensionElements><zeebe:taskDefinition type="work"/><zeebe:ioMapping>{mappings}</zeebe:ioMapping></bpmn:extensionElements><bpmn:incoming>f1</bpmn:incoming></bpmn:serviceTask>
  </bpmn:process>
</bpmn:definitions>"#
    )
}

fn copies(kind: &str) -> String {
    (0..6).map(|copy| format!(r#"<zeebe:{kind} source="=big" target="copy{copy}"/>"#)).collect()
}

/// `{"big": "xxx..."}`
fn big() -> Bytes {
    let mut document = vec![0x81, 0xa3, b'b', b'i', b'g', 0xdb];
    document.extend_from_slice(&u32::try_from(BIG_BYTES).unwrap().to_be_bytes());
    document.extend(std::iter::repeat_n(b'x', BIG_BYTES));
    document.into()
}

struct Run {
    engine: Engine,
    log: Vec<Record>,
    effects: Vec<Effect>,
}

impl Run {
    fn new(mappings: &str) -> Self {
        Self::of(model(mappings))
    }

    fn of(model: String) -> Self {
        let settings = Settings { partition_id: 1, partitions: 1 };
        let engine = Engine::new(settings, Arc::new(NoBacking)).unwrap();
        let mut run = Self { engine, log: Vec::new(), effects: Vec::new() };
        let resource = ResourceRecord { name: "p.bpmn".into(), content: model.into() };
        let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
        run.process(0, Payload::Deployment(DeploymentIntent::Create, deployment), true);
        run
    }

    fn process(&mut self, key: Key, payload: Payload, by_client: bool) {
        let mut outcome = Outcome::default();
        let request = by_client.then_some(RequestId(1));
        self.engine.process(Command::new(key, payload), request, 1000, &mut outcome);
        let mut bytes = Vec::new();
        codec::encode_entry(&outcome.records, &mut bytes);
        assert!(bytes.len() < limits::OUTCOME_BYTES_MAX + 64 * 1024, "{} bytes", bytes.len());
        self.log.extend(outcome.records);
        self.effects = outcome.effects;
    }

    fn create(&mut self) {
        self.create_with(big());
    }

    fn create_with(&mut self, variables: Bytes) {
        let creation = ProcessInstanceCreationRecord {
            bpmn_process_id: "p".into(),
            version: -1,
            variables,
            ..Default::default()
        };
        let intent = ProcessInstanceCreationIntent::Create;
        self.process(0, Payload::ProcessInstanceCreation(intent, creation), true);
    }

    fn run_due(&mut self) {
        for round in 0.. {
            let due = self.engine.due(1000, &mut Vec::new());
            if due.is_empty() {
                return;
            }
            assert!(round < 20, "the same work comes due for ever: {due:?}");
            for command in due {
                self.process(command.key, command.payload, false);
            }
        }
    }

    fn replays(&self) {
        let settings = Settings { partition_id: 1, partitions: 1 };
        let mut replayed = Engine::new(settings, Arc::new(NoBacking)).unwrap();
        replayed.replay(&self.log).unwrap();
        assert!(replayed.dump() == self.engine.dump());
    }

    fn has(&self, wanted: impl Fn(&Record) -> bool) -> bool {
        self.log.iter().any(wanted)
    }
}

#[test]
fn a_step_that_would_be_too_large_is_an_incident() {
    let mut run = Run::new(&copies("input"));
    run.create();
    run.run_due();
    assert!(run.has(
        |record| matches!(&record.payload, Payload::Incident(IncidentIntent::Created, incident)
        if incident.error_type == ErrorType::MessageSizeExceeded as i32)
    ));
    run.replays();
    // The next instance is none the worse for it.
    run.create();
    assert!(matches!(&run.effects[0], Effect::Respond { response: Response::Accepted { .. }, .. }));
}

#[test]
fn a_completion_that_would_be_too_large_is_refused() {
    let mut run = Run::new(&copies("output"));
    run.create();
    run.run_due();
    let created = run
        .log
        .iter()
        .find(|record| matches!(&record.payload, Payload::Job(JobIntent::Created, _)));
    let job_key = created.unwrap().key;
    run.process(job_key, Payload::Job(JobIntent::Complete, JobRecord::default()), true);
    assert!(run.effects.iter().any(is_refused), "{:?}", run.effects);
    run.replays();
    // The job is still there, and an answer that fits a smaller model would do.
    run.process(
        job_key,
        Payload::Job(JobIntent::Fail, JobRecord { retries: 1, ..Default::default() }),
        true,
    );
    assert!(matches!(&run.effects[0], Effect::Respond { response: Response::Accepted { .. }, .. }));
}

fn is_refused(effect: &Effect) -> bool {
    matches!(effect, Effect::Respond { response: Response::Rejected { rejection, .. }, .. }
        if rejection.kind == RejectionType::ExceededBatchRecordSize)
}

/// `{"0": 1, "1": 1, ...}`
fn many(count: u32) -> Bytes {
    let mut document = vec![0xdf];
    document.extend_from_slice(&count.to_be_bytes());
    for number in 0..count {
        let name = number.to_string();
        document.push(0xa0 | name.len() as u8);
        document.extend_from_slice(name.as_bytes());
        document.push(1);
    }
    document.into()
}

#[test]
fn too_many_variables_are_refused_before_any_is_written() {
    let mut run = Run::new("");
    let most = u32::try_from(skep_protocol::limits::VARIABLES_MAX).unwrap();
    run.create_with(many(most));
    assert!(matches!(&run.effects[0], Effect::Respond { response: Response::Accepted { .. }, .. }));
    let before = run.log.len();
    run.create_with(many(most + 1));
    assert!(
        matches!(&run.effects[0], Effect::Respond { response: Response::Rejected { rejection, .. }, .. }
        if rejection.kind == RejectionType::InvalidArgument)
    );
    assert_eq!(run.log.len() - before, 2, "the command and its rejection");
}

#[test]
fn large_headers_count_for_the_size_of_a_slice() {
    let header = "x".repeat(30_000);
    let headers: String =
        (0..30).map(|key| format!(r#"<zeebe:header key="k{key}" value="{header}"/>"#)).collect();
    // Each round of the loop leaves a job with 900 KB of headers behind.
    let mut run = Run::of(format!(
        r#"<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <bpmn:process id="p" isExecutable="true">
    <bpmn:startEvent id="start"/>
    <bpmn:exclusiveGateway id="more"/>
    <bpmn:scriptTask id="count"><bpmn:extensionElements><zeebe:script expression="=if n = null then 1 else n + 1" resultVariable="n"/></bpmn:extensionElements></bpmn:scriptTask>
    <bpmn:exclusiveGateway id="check" default="f6"/>
    <bpmn:serviceTask id="work"><bpmn:extensionElements><zeebe:taskDefinition type="work"/><zeebe:taskHeaders>{headers}</zeebe:taskHeaders></bpmn:extensionElements></bpmn:serviceTask>
    <bpmn:endEvent id="end"/>
    <bpmn:sequenceFlow id="f1" sourceRef="start" targetRef="more"/>
    <bpmn:sequenceFlow id="f2" sourceRef="more" targetRef="count"/>
    <bpmn:sequenceFlow id="f3" sourceRef="count" targetRef="work"/>
    <bpmn:sequenceFlow id="f4" sourceRef="count" targetRef="check"/>
    <bpmn:sequenceFlow id="f5" sourceRef="check" targetRef="more"><bpmn:conditionExpression>=n &lt; 30</bpmn:conditionExpression></bpmn:sequenceFlow>
    <bpmn:sequenceFlow id="f6" sourceRef="check" targetRef="end"/>
  </bpmn:process>
</bpmn:definitions>"#
    ));
    run.create_with(Bytes::new());
    run.run_due();
    let created = |record: &&Record| matches!(&record.payload, Payload::Job(JobIntent::Created, _));
    assert_eq!(run.log.iter().filter(created).count(), 30);
}

#[test]
fn many_processes_in_a_large_file_are_refused_before_any_is_made() {
    let mut run = Run::new("");
    let processes: String = (0..6)
        .map(|n| {
            format!(
                r#"<b:process id="q{n}" isExecutable="true"><b:startEvent id="s{n}"/></b:process>"#
            )
        })
        .collect();
    let padding = "x".repeat(BIG_BYTES);
    let file = format!(
        r#"<b:definitions xmlns:b="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">{processes}<!--{padding}--></b:definitions>"#
    );
    let resource = ResourceRecord { name: "many.bpmn".into(), content: file.into() };
    let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
    let before = run.log.len();
    run.process(0, Payload::Deployment(DeploymentIntent::Create, deployment), true);
    assert!(
        matches!(&run.effects[0], Effect::Respond { response: Response::Rejected { rejection, .. }, .. }
        if rejection.reason.contains("put fewer processes into a file"))
    );
    assert_eq!(run.log.len() - before, 2, "the command and its rejection");
}

#[test]
fn a_result_of_a_call_does_not_keep_the_childs_other_variables_in_memory() {
    let mut run = Run::of(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <process id="p" isExecutable="true">
    <startEvent id="start"/>
    <sequenceFlow id="f1" sourceRef="start" targetRef="call"/>
    <callActivity id="call"><extensionElements><zeebe:calledElement processId="child" propagateAllChildVariables="true"/></extensionElements></callActivity>
  </process>
  <process id="child" isExecutable="true">
    <startEvent id="begin"/>
    <sequenceFlow id="f2" sourceRef="begin" targetRef="approve"/>
    <scriptTask id="approve"><extensionElements><zeebe:script expression="=true" resultVariable="approved"/></extensionElements></scriptTask>
  </process>
</definitions>"#
            .to_owned(),
    );
    run.create();
    run.run_due();
    let result = run.log.iter().find_map(|record| match &record.payload {
        Payload::Variable(_, it) if it.name == "approved" && it.bpmn_process_id == "p" => {
            Some(it.value.clone())
        }
        _ => None,
    });
    drop(run);
    assert_eq!(result.unwrap().try_into_mut().unwrap().capacity(), 1);
}
