//! Compares exported records with the interfaces of `zeebe-protocol`, field by field.

use std::collections::BTreeSet;

use serde_json::Value;
use skep_protocol::*;

use super::RecordWriter;
use crate::filter::EXAMPLES;

const GETTERS: &str = include_str!("zeebe-protocol.txt");

/// Every path that is missing or has another type, without the paths below it. `docs/reference/behavior-differences.md`
/// explains them.
const DIFFERENCES: &str = "
    AUTHORIZATION resourceMatcher
    BATCH_OPERATION_CREATION entityFilter partitionIds
    BATCH_OPERATION_LIFECYCLE_MANAGEMENT errors
    COMMAND_DISTRIBUTION commandValue queueId
    IDENTITY_SETUP authorizations defaultTenant groupMembers groups mappingRules roleMembers roles tenantMembers tenants users
    JOB jobToUserTaskMigration
    JOB_BATCH jobs
    MESSAGE_BATCH messageKeys
    MESSAGE_CORRELATION requestId requestStreamId
    MULTI_INSTANCE inputCollection
    PROCESS_INSTANCE_BATCH batchElementInstanceKey index
    PROCESS_INSTANCE_MODIFICATION activateInstructions.ancestorScopeKeys ancestorScopeKeys
    RESOURCE resourceProp
    SCALE messageCorrelationPartitions relocatedPartitions scalingPosition
    USER password";

fn one<T: Default>() -> Vec<T> {
    vec![T::default()]
}

/// An example with an item in every list of records, so that nested fields are exported.
fn filled(mut example: Payload) -> Payload {
    let migration =
        ProcessInstanceMigrationRecord { mapping_instructions: one(), ..Default::default() };
    let activation = ActivateInstruction { variable_instructions: one(), ..Default::default() };
    let modification = ProcessInstanceModificationRecord {
        terminate_instructions: one(),
        activate_instructions: vec![activation],
        move_instructions: one(),
        ..Default::default()
    };
    match &mut example {
        Payload::Job(_, it) => {
            it.result =
                Some(Box::new(JobResultRecord { activate_elements: one(), ..Default::default() }));
        }
        Payload::Deployment(_, it) => {
            (it.resources, it.processes, it.decisions) = (one(), one(), one());
            (it.decision_requirements, it.forms, it.other_resources) = (one(), one(), one());
        }
        Payload::DecisionEvaluation(_, it) => {
            let matched_rules =
                vec![MatchedRuleRecord { evaluated_outputs: one(), ..Default::default() }];
            it.evaluated_decisions = vec![EvaluatedDecisionRecord {
                evaluated_inputs: one(),
                matched_rules,
                ..Default::default()
            }];
        }
        Payload::ProcessInstanceCreation(_, it) => {
            (it.start_element_ids, it.terminate_after_element_ids) = (one(), one());
        }
        Payload::ProcessInstanceModification(_, it) => *it = modification,
        Payload::ProcessInstanceMigration(_, it) => *it = migration,
        Payload::AdHocSubProcessInstruction(_, it) => it.activate_elements = one(),
        Payload::BatchOperationCreation(_, it) => {
            (it.migration, it.modification) = (Some(migration.into()), Some(modification.into()));
        }
        _ => {}
    }
    example
}

fn exported(payload: Payload) -> Value {
    let record = Record {
        position: 2,
        source_position: 1,
        key: 7,
        timestamp_ms: 0,
        record_type: RecordType::Event,
        operation_reference: 0,
        caller: Caller::default(),
        rejection: None,
        payload,
    };
    let mut json = String::new();
    RecordWriter { partition: 1, version: "8.8.0" }.append(&record, &mut json);
    serde_json::from_str(&json).unwrap()
}

/// The beginning of a path up to where it is missing, or all of it if its type differs.
fn difference<'a>(mut value: &Value, path: &'a str, expected: &str) -> Option<&'a str> {
    let mut end = 0;
    for name in path.split('.') {
        let Some(object) = value.as_array().map_or(Some(value), |items| items.first()) else {
            return Some(&path[..end - 1]);
        };
        end += name.len() + 1;
        value = &object[name];
        if value.is_null() {
            return Some(&path[..end - 1]);
        }
    }
    let found = match value {
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) | Value::Null => "object",
    };
    (found != expected).then_some(path)
}

#[test]
fn every_getter_has_a_field_of_its_type() {
    let mut differences = Vec::new();
    for line in GETTERS.lines().filter(|it| !it.starts_with('#')) {
        let (value_type, getters) = line.split_once(' ').unwrap();
        let value = match EXAMPLES.iter().find(|it| it.value_type().name() == value_type) {
            Some(example) => exported(filled(example.clone()))["value"].take(),
            None if value_type == "RECORD" => exported(EXAMPLES[0].clone()),
            None => continue,
        };
        let getters = getters.split(' ').map(|it| it.split_once(':').unwrap());
        let paths: BTreeSet<_> =
            getters.filter_map(|(path, kind)| difference(&value, path, kind)).collect();
        if !paths.is_empty() {
            differences.push(format!("{value_type} {}", Vec::from_iter(paths).join(" ")));
        }
    }
    assert_eq!(differences, Vec::from_iter(DIFFERENCES.trim().lines().map(str::trim)));
}

#[test]
fn nested_records_have_the_tenant_and_the_key_of_their_record() {
    let record = DecisionEvaluationRecord {
        evaluated_decisions: vec![EvaluatedDecisionRecord::default(); 2],
        tenant_id: "acme".to_owned(),
        ..Default::default()
    };
    let json = exported(Payload::DecisionEvaluation(DecisionEvaluationIntent::Evaluated, record));
    let second = &json["value"]["evaluatedDecisions"][1];
    assert_eq!(second["tenantId"], "acme");
    assert_eq!(second["decisionEvaluationInstanceKey"], "7-2");
}
