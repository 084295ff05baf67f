use skep_protocol::{
    Caller, JobIntent, JobRecord, ProcessInstanceIntent, ProcessInstanceRecord, ReaderIntent,
    ReaderRecord, VariableIntent,
};

use super::*;
use crate::arguments::Argument;

fn filter(pairs: &[(&str, &str)]) -> Filter {
    let mut arguments = Arguments::default();
    for (name, value) in pairs {
        let argument = Argument { place: (*name).to_owned(), value: (*value).to_owned() };
        arguments.add(name, argument);
    }
    let filter = Filter::take(&mut arguments, "index.").expect("settings that make sense");
    assert_eq!(arguments.left().count(), 0, "{arguments:?}");
    filter
}

fn record(record_type: RecordType, payload: Payload) -> Record {
    Record {
        position: 1,
        source_position: 0,
        key: 1,
        timestamp_ms: 0,
        record_type,
        operation_reference: 0,
        caller: Caller::default(),
        rejection: None,
        payload,
    }
}

fn of_process(id: &str) -> Record {
    let value = ProcessInstanceRecord { bpmn_process_id: id.to_owned(), ..Default::default() };
    let payload = Payload::ProcessInstance(ProcessInstanceIntent::ElementActivated, value);
    record(RecordType::Event, payload)
}

fn variable(name: &str, value: &'static [u8], scope_key: u64) -> Record {
    let value = VariableRecord {
        name: name.to_owned(),
        value: Bytes::from_static(value),
        scope_key,
        process_instance_key: 1,
        ..VariableRecord::default()
    };
    record(RecordType::Event, Payload::Variable(VariableIntent::Created, value))
}

#[test]
fn distributions_of_job_permits_are_exported_only_with_them() {
    use skep_protocol::{CommandDistributionIntent, CommandDistributionRecord};
    let distribution = |value_type: ValueType| {
        let value =
            CommandDistributionRecord { value_type: value_type as u32, ..Default::default() };
        record(
            RecordType::Event,
            Payload::CommandDistribution(CommandDistributionIntent::Started, value),
        )
    };
    assert!(filter(&[]).lets(&distribution(ValueType::Deployment)));
    assert!(!filter(&[]).lets(&distribution(ValueType::JobPermit)));
    assert!(filter(&[("index.job-permit", "true")]).lets(&distribution(ValueType::JobPermit)));
}

#[test]
fn there_is_an_example_of_each_value_type() {
    let names: Vec<_> = EXAMPLES.iter().map(|payload| payload.value_type().name()).collect();
    assert!(names.len() > 40 && names.contains(&"JOB") && names.contains(&"CHECKPOINT"));
}

#[test]
fn events_are_exported_and_what_the_engine_does_for_itself_is_not() {
    let job =
        |record_type| record(record_type, Payload::Job(JobIntent::Created, JobRecord::default()));
    let usual = filter(&[]);
    assert!(usual.lets(&job(RecordType::Event)));
    assert!(!usual.lets(&job(RecordType::Command)) && !usual.lets(&job(RecordType::Rejection)));
    let reader = Payload::Reader(ReaderIntent::Acknowledged, ReaderRecord::default());
    let reader = record(RecordType::Event, reader);
    assert!(!usual.lets(&reader) && !filter(&[("index.reader", "true")]).lets(&reader));
    let retention = Payload::Retention(skep_protocol::RetentionIntent::Updated, Default::default());
    assert!(!filter(&[("index.retention", "true")]).lets(&record(RecordType::Event, retention)));
    let other = filter(&[("index.job", "false"), ("index.command", "true")]);
    assert!(!other.lets(&job(RecordType::Event)) && !other.lets(&job(RecordType::Command)));
    assert!(
        !filter(&[("value-types", "process-instance, INCIDENT")]).lets(&job(RecordType::Event))
    );
    assert!(!filter(&[("index.optimizeModeEnabled", "true")]).lets(&job(RecordType::Event)));
}

#[test]
fn processes_are_wanted_or_not() {
    let some = filter(&[
        ("index.bpmnProcessIdInclusion", "order,debug"),
        ("index.bpmnProcessIdExclusion", "debug"),
    ]);
    assert!(some.lets(&of_process("order")));
    assert!(!some.lets(&of_process("debug")) && !some.lets(&of_process("other")));
    assert!(some.lets(&of_process("")), "it belongs to no process");
}

#[test]
fn variables_are_chosen_by_name_kind_and_scope() {
    let some = filter(&[
        ("index.variableNameInclusionStartWith", "business_"),
        ("index.variableNameExclusionExact", "business_debug"),
        ("index.variableValueTypeExclusion", "object"),
        ("index.variableNameExclusionEndWithLocal", "_tmp"),
    ]);
    let lets = |name, value, scope| some.lets(&variable(name, value, scope));
    assert!(lets("business_a", b"\x01", 1));
    assert!(!lets("other", b"\x01", 1) && !lets("business_debug", b"\x01", 1));
    assert!(!lets("business_a", b"\x80", 1), "an object");
    assert!(lets("business_tmp", b"\x01", 1) && !lets("business_tmp", b"\x01", 2));
    let roots = filter(&[("index.exportLocalVariables", "false")]);
    assert!(roots.lets(&variable("a", b"", 1)) && !roots.lets(&variable("a", b"", 2)));
}

#[test]
fn an_unknown_value_type_is_refused_with_those_that_there_are() {
    let mut arguments = Arguments::default();
    arguments.add("value-types", Argument { place: String::new(), value: "JOBS".to_owned() });
    let error = Filter::take(&mut arguments, "").unwrap_err().0;
    assert!(
        error.contains("unknown value type 'JOBS'") && error.contains("PROCESS_INSTANCE"),
        "{error}"
    );
}

#[test]
fn an_unknown_variable_type_is_a_warning() {
    let mut arguments = Arguments::default();
    let value = "string, numbr".to_owned();
    arguments.add("variable-value-type-exclusion", Argument { place: String::new(), value });
    Filter::take(&mut arguments, "").unwrap();
    let [warning] = &arguments.warnings[..] else { panic!("{arguments:?}") };
    assert!(warning.contains("'numbr'") && warning.contains("Number"), "{warning}");
}
