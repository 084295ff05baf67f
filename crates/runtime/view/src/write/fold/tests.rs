//! Folds records, and checks the results of searches.

use serde_json::{Value as Json, json};
use skep_protocol::key::compose;
use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationLifecycleIntent,
    BatchOperationRecord, BatchOperationType, Caller, DecisionCaller, DecisionEvaluationIntent,
    DecisionEvaluationRecord, DecisionIntent, DecisionRecord, DecisionRequirementsIntent,
    DecisionRequirementsRecord, ElementType, EvaluatedDecisionRecord, EvaluatedInputRecord,
    EvaluatedOutputRecord, Key, MatchedRuleRecord, MessageStartEventSubscriptionIntent,
    MessageStartEventSubscriptionRecord, Payload, ProcessInstanceIntent, ProcessInstanceRecord,
    ProcessMessageSubscriptionIntent, ProcessMessageSubscriptionRecord, Record, RecordType,
    UserTaskIntent, UserTaskRecord, VariableIntent, VariableRecord,
};
use skep_search::{Condition, Order, Search, Test, Value};

use super::fold;
use crate::batch::{Batch, Watermark};
use crate::entity::{Values, *};
use crate::partition::Partition;
use crate::request::{FileQuery, SearchQuery, ViewQuery, ViewRequest};

/// A view that records are applied to directly.
struct TestView {
    partition: Partition,
    position: u64,
}

impl TestView {
    fn new() -> Self {
        let database = crate::database::Database::packing();
        Self { partition: Partition::new(1, database).unwrap(), position: 0 }
    }

    /// Writes records as one batch.
    fn apply(&mut self, records: impl IntoIterator<Item = (Key, Payload)>) {
        let mut batch = Batch::default();
        for (key, payload) in records {
            self.position += 1;
            let record = Record {
                position: self.position,
                source_position: 0,
                key,
                timestamp_ms: i64::try_from(self.position).unwrap() * 1_000,
                record_type: RecordType::Event,
                operation_reference: 0,
                caller: Caller::default(),
                rejection: None,
                payload,
            };
            fold(&mut batch, &record);
        }
        let written = Watermark { position: self.position, ..Watermark::default() };
        self.partition.write(&batch, written).unwrap();
    }

    /// The rows that have these values, in the order of their keys.
    fn find(&self, entity: &Entity, filter: &[(&str, Value)], values: Values) -> Vec<Json> {
        self.page(entity, filter, values, Vec::new())
    }

    /// Like [`Self::find`], after a cursor.
    fn page(
        &self,
        entity: &Entity,
        filter: &[(&str, Value)],
        values: Values,
        after: Vec<Value>,
    ) -> Vec<Json> {
        let fields = entity.fields();
        let conditions = filter.iter().map(|(name, value)| Condition {
            field: fields.iter().find(|field| field.name == *name).unwrap().number,
            test: Test::In as i32,
            operands: vec![value.clone()],
            ..Condition::default()
        });
        let order = fields.iter().take(entity.keys());
        let search = Search {
            conditions: conditions.collect(),
            order: order.map(|it| Order { field: it.number, descending: false }).collect(),
            limit: 100,
            after,
            ..Search::default()
        };
        let searched =
            SearchQuery { entity: entity.name.to_owned(), search, values: values.into() };
        let asked = ViewRequest { position: 0, question: Some(ViewQuery::Search(searched)) };
        let answer = self.partition.execute(&asked, None).unwrap();
        answer.rows.iter().map(|found| serde_json::from_str(&found.json).unwrap()).collect()
    }

    fn file(&self, entity: &Entity, key: Key) -> Option<bytes::Bytes> {
        let filed = FileQuery { entity: entity.name.to_owned(), key };
        let asked = ViewRequest { position: 0, question: Some(ViewQuery::File(filed)) };
        self.partition.execute(&asked, None).unwrap().file
    }
}

fn number(value: u8) -> bytes::Bytes {
    // A small number is its own MessagePack.
    vec![value].into()
}

fn texts<'a>(rows: &'a [Json], name: &str) -> Vec<&'a str> {
    rows.iter().map(|row| row[name].as_str().unwrap()).collect()
}

#[test]
fn decisions_are_found_with_their_graph_and_file() {
    let (graph, old, new) = (compose(1, 1), compose(1, 2), compose(1, 3));
    let requirements = DecisionRequirementsRecord {
        decision_requirements_id: "fees".to_owned(),
        decision_requirements_name: "Fees".to_owned(),
        version: 4,
        decision_requirements_key: graph,
        resource_name: "fees.dmn".to_owned(),
        resource: b"<dmn/>".as_slice().into(),
        ..DecisionRequirementsRecord::default()
    };
    let decision = |key, version| DecisionRecord {
        decision_id: "fee".to_owned(),
        decision_name: "Fee".to_owned(),
        version,
        decision_key: key,
        decision_requirements_key: graph,
        ..DecisionRecord::default()
    };
    let mut view = TestView::new();
    view.apply([
        (graph, Payload::DecisionRequirements(DecisionRequirementsIntent::Created, requirements)),
        (old, Payload::Decision(DecisionIntent::Created, decision(old, 1))),
        (new, Payload::Decision(DecisionIntent::Created, decision(new, 2))),
    ]);
    let latest = [("isLatestVersion", Value::from(1))];
    let found = view.find(&DECISION_DEFINITIONS, &latest, Values::Cut);
    assert_eq!(
        found,
        [json!({
            "decisionDefinitionKey": new.to_string(), "decisionDefinitionId": "fee", "name": "Fee", "version": 2,
            "decisionRequirementsId": "fees", "decisionRequirementsKey": graph.to_string(),
            "decisionRequirementsName": "Fees", "decisionRequirementsVersion": 4, "tenantId": "<default>",
        })]
    );
    for (entity, key) in [(&DECISION_DEFINITIONS, old), (&DECISION_REQUIREMENTS, graph)] {
        assert_eq!(view.file(entity, key).unwrap(), b"<dmn/>".as_slice());
    }
    assert_eq!(view.file(&DECISION_REQUIREMENTS, old), None);

    // A decision instance refers to a deleted definition; the previous version is then the latest.
    view.apply([(new, Payload::Decision(DecisionIntent::Deleted, decision(new, 2)))]);
    assert_eq!(view.find(&DECISION_DEFINITIONS, &[], Values::Cut).len(), 2);
    let found = view.find(&DECISION_DEFINITIONS, &latest, Values::Cut);
    assert_eq!(texts(&found, "decisionDefinitionKey"), [old.to_string()]);
}

#[test]
fn each_decision_of_an_evaluation_is_an_instance() {
    let evaluated = |id: &str, kind: &str| EvaluatedDecisionRecord {
        decision_id: id.to_owned(),
        decision_type: kind.to_owned(),
        decision_output: number(5),
        evaluated_inputs: vec![EvaluatedInputRecord {
            input_id: "i".to_owned(),
            input_name: "Age \"now\"".to_owned(),
            input_value: number(30),
        }],
        matched_rules: vec![MatchedRuleRecord {
            rule_id: "r".to_owned(),
            rule_index: 2,
            evaluated_outputs: vec![EvaluatedOutputRecord {
                output_id: "o".to_owned(),
                output_name: "Fee".to_owned(),
                output_value: number(7),
            }],
        }],
        ..EvaluatedDecisionRecord::default()
    };
    let (evaluation, instance) = (compose(1, 9), compose(1, 5));
    let caller = DecisionCaller { process_instance_key: instance, ..DecisionCaller::default() };
    let record = DecisionEvaluationRecord {
        caller: Some(Box::new(caller)),
        evaluation_failure_message: "no age".to_owned(),
        evaluated_decisions: vec![evaluated("risk", "DECISION_TABLE"), evaluated("fee", "CONTEXT")],
        ..DecisionEvaluationRecord::default()
    };
    let mut view = TestView::new();
    let intent = DecisionEvaluationIntent::Failed;
    view.apply([(evaluation, Payload::DecisionEvaluation(intent, record))]);

    let found = view.find(
        &DECISION_INSTANCES,
        &[("processInstanceKey", Value::from(instance.cast_signed()))],
        Values::Cut,
    );
    let keys = [format!("{evaluation}-1"), format!("{evaluation}-2")];
    assert_eq!(texts(&found, "decisionEvaluationInstanceKey"), keys);
    assert_eq!(texts(&found, "state"), ["EVALUATED", "FAILED"]);
    assert_eq!(texts(&found, "decisionDefinitionType"), ["DECISION_TABLE", "UNKNOWN"]);
    assert_eq!(
        [&found[0]["evaluationFailure"], &found[1]["evaluationFailure"]],
        [&Json::Null, &json!("no age")]
    );
    assert!(found[0].get("matchedRules").is_none());

    let one = [("decisionEvaluationInstanceKey", Value::from(keys[0].as_str()))];
    let found = view.find(&DECISION_INSTANCES, &one, Values::Alone);
    assert_eq!(found[0]["result"], "5");
    assert_eq!(
        (&found[0]["evaluatedInputs"], &found[0]["matchedRules"]),
        (
            &json!([{"inputId": "i", "inputName": "Age \"now\"", "inputValue": "30"}]),
            &json!([{"ruleId": "r", "ruleIndex": 2, "evaluatedOutputs": [{
                "outputId": "o", "outputName": "Fee", "outputValue": "7", "ruleId": "r", "ruleIndex": 2,
            }]}]),
        )
    );
}

fn waits(intent: ProcessMessageSubscriptionIntent, message: Key) -> (Key, Payload) {
    // The last one is enough.
    let interrupting = message == compose(2, 2);
    let value = ProcessMessageSubscriptionRecord {
        process_instance_key: compose(1, 5),
        element_instance_key: compose(1, 6),
        message_name: "paid".to_owned(),
        correlation_key: "order-1".to_owned(),
        message_key: message,
        element_id: "wait".to_owned(),
        subscription_key: compose(1, 7),
        interrupting,
        ..ProcessMessageSubscriptionRecord::default()
    };
    (compose(1, 7), Payload::ProcessMessageSubscription(intent, value))
}

#[test]
fn a_subscription_has_every_message_that_it_took() {
    let mut view = TestView::new();
    view.apply([waits(ProcessMessageSubscriptionIntent::Creating, 0)]);
    let found = view.find(&MESSAGE_SUBSCRIPTIONS, &[], Values::Cut);
    assert_eq!(
        (&found[0]["messageSubscriptionState"], &found[0]["messageSubscriptionType"]),
        (&json!("CREATED"), &json!("PROCESS_EVENT"))
    );
    for (message, state) in [(compose(2, 1), "CREATED"), (compose(2, 2), "CORRELATED")] {
        view.apply([
            waits(ProcessMessageSubscriptionIntent::Correlated, message),
            waits(ProcessMessageSubscriptionIntent::Created, 0),
        ]);
        let found = view.find(&MESSAGE_SUBSCRIPTIONS, &[], Values::Cut);
        assert_eq!(texts(&found, "messageSubscriptionState"), [state]);
    }
    let found = view.find(&MESSAGE_CORRELATIONS, &[], Values::Cut);
    assert_eq!(texts(&found, "messageKey"), [compose(2, 1).to_string(), compose(2, 2).to_string()]);
    assert_eq!(texts(&found, "subscriptionKey"), [compose(1, 7); 2].map(|key| key.to_string()));
    assert_eq!(found[0]["partitionId"], 1);
    let first = vec![compose(2, 1).cast_signed().into(), compose(1, 5).cast_signed().into()];
    let found = view.page(&MESSAGE_CORRELATIONS, &[], Values::Cut, first);
    assert_eq!(texts(&found, "messageKey"), [compose(2, 2).to_string()]);
}

#[test]
fn a_late_acknowledgement_does_not_restore_the_subscription_of_a_deleted_instance() {
    use ProcessMessageSubscriptionIntent::{Creating, Deleted, Deleting};
    let (mut view, instance) = (TestView::new(), compose(1, 5));
    let process = ProcessInstanceRecord {
        process_instance_key: instance,
        element_type: ElementType::Process as i32,
        ..ProcessInstanceRecord::default()
    };
    let started = Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, process);
    view.apply([(instance, started), waits(Creating, 0), waits(Deleting, 0)]);
    let found = view.find(&MESSAGE_SUBSCRIPTIONS, &[], Values::Cut);
    assert_eq!(texts(&found, "messageSubscriptionState"), ["DELETED"]);
    let deletion = Batch { deleted: [instance].into_iter().collect(), ..Batch::default() };
    view.partition.write(&deletion, Watermark::default()).unwrap();
    view.apply([waits(Deleted, 0)]);
    assert!(view.find(&MESSAGE_SUBSCRIPTIONS, &[], Values::Cut).is_empty());
}

fn starts(key: Key, intent: MessageStartEventSubscriptionIntent) -> (Key, Payload) {
    let value = MessageStartEventSubscriptionRecord {
        process_definition_key: compose(1, 2),
        start_event_id: "begin".to_owned(),
        message_name: "paid".to_owned(),
        message_key: compose(1, 40),
        process_instance_key: compose(1, 41),
        ..MessageStartEventSubscriptionRecord::default()
    };
    (key, Payload::MessageStartEventSubscription(intent, value))
}

#[test]
fn a_start_event_that_is_closed_and_opened_again_waits_once() {
    let (created, deleted) = (
        MessageStartEventSubscriptionIntent::Created,
        MessageStartEventSubscriptionIntent::Deleted,
    );
    for together in [true, false] {
        let mut view = TestView::new();
        // The record that closes it has a key of its own, and other partitions have keys of theirs.
        let records = [
            starts(compose(1, 3), created),
            starts(compose(2, 3), created),
            starts(compose(1, 4), deleted),
            starts(compose(1, 5), created),
        ];
        if together {
            view.apply(records);
        } else {
            records.into_iter().for_each(|record| view.apply([record]));
        }
        let found = view.find(&MESSAGE_SUBSCRIPTIONS, &[], Values::Cut);
        assert_eq!(texts(&found, "messageSubscriptionState"), ["DELETED", "CREATED"]);
        view.apply([starts(compose(1, 41), MessageStartEventSubscriptionIntent::Correlated)]);
        let found = view.find(&MESSAGE_CORRELATIONS, &[], Values::Cut);
        assert_eq!(found[0]["elementInstanceKey"], Json::Null);
        assert_eq!(texts(&found, "elementId"), ["begin"]);
    }
}

#[test]
fn items_that_had_no_turn_are_cancelled_with_their_operation() {
    let (operation, items) = (compose(1, 9), [compose(1, 1), compose(1, 2), compose(1, 3)]);
    let value = |items: &[Key], error: &str| BatchOperationRecord {
        batch_operation_key: operation,
        batch_operation_type: BatchOperationType::CancelProcessInstance as i32,
        item_keys: items.to_vec(),
        error_message: error.to_owned(),
        ..BatchOperationRecord::default()
    };
    let executed = |item: Key, error: &str| {
        let intent = BatchOperationExecutionIntent::Executed;
        (operation, Payload::BatchOperationExecution(intent, value(&[item], error)))
    };
    let mut view = TestView::new();
    let created = BatchOperationCreationIntent::Created;
    view.apply([(operation, Payload::BatchOperationCreation(created, value(&items, "")))]);
    view.apply([executed(items[0], ""), executed(items[1], "is gone")]);
    let found = view.find(&BATCH_ITEMS, &[], Values::Cut);
    assert_eq!(texts(&found, "state"), ["COMPLETED", "FAILED", "ACTIVE"]);
    assert_eq!(texts(&found, "itemKey"), items.map(|item| item.to_string()));
    assert_eq!(found[1]["errorMessage"], "is gone");

    let canceled = BatchOperationLifecycleIntent::Canceled;
    view.apply([(operation, Payload::BatchOperationLifecycle(canceled, value(&[], "")))]);
    let found = view.find(&BATCH_ITEMS, &[("state", Value::from("CANCELED"))], Values::Cut);
    assert_eq!(texts(&found, "itemKey"), [items[2].to_string()]);
    let found = view.find(&BATCH_OPERATIONS, &[], Values::Cut);
    assert_eq!(
        found,
        [json!({
            "key": operation, "operation_type": 1, "state": "CANCELED", "started_ms": 1_000, "ended_ms": 4_000,
            "total": 3, "failed": 1, "waiting": 1,
            "actor_id": "", "actor_is_client": false, "is_correction": false, "subjects": "[]",
        })]
    );
}

#[test]
fn a_task_sees_variables_after_it_has_ended() {
    let [instance, scope, element, other, task] =
        [1, 2, 3, 4, 5].map(|counter| compose(1, counter));
    let element_of = |key, scope| {
        let value = ProcessInstanceRecord {
            process_instance_key: instance,
            flow_scope_key: scope,
            element_type: ElementType::UserTask as i32,
            ..ProcessInstanceRecord::default()
        };
        (key, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, value))
    };
    let variable = |counter, scope_key, name: &str| {
        let value = VariableRecord {
            process_instance_key: instance,
            scope_key,
            name: name.to_owned(),
            value: number(counter),
            ..VariableRecord::default()
        };
        (compose(1, counter.into()), Payload::Variable(VariableIntent::Created, value))
    };
    let decided = UserTaskRecord {
        process_instance_key: instance,
        element_instance_key: element,
        ..UserTaskRecord::default()
    };
    let mut view = TestView::new();
    view.apply([
        element_of(scope, instance),
        element_of(element, scope),
        element_of(other, scope),
        variable(11, instance, "a"),
        variable(12, instance, "b"),
        variable(13, scope, "a"),
        variable(14, element, "a"),
        variable(15, other, "c"),
        (task, Payload::UserTask(UserTaskIntent::Completed, Box::new(decided))),
    ]);
    let seen = |relation: &str| {
        let of_task = [(relation, Value::from(task.cast_signed()))];
        let found = view.find(&TASK_VARIABLES, &of_task, Values::Cut);
        texts(&found, "value").join(" ")
    };
    assert_eq!(seen(VISIBLE_TO_TASK), "11 12 13 14");
    assert_eq!(seen(EFFECTIVE_FOR_TASK), "12 14");
}

#[test]
fn a_snapshot_is_as_of_its_task_shares_values_and_goes_with_its_instance() {
    let [instance, counter, constant] = [1, 2, 3].map(|counter| compose(1, counter));
    let variable = |key, intent, name: &str, value| {
        let value = VariableRecord {
            process_instance_key: instance,
            scope_key: instance,
            name: name.to_owned(),
            value: number(value),
            ..VariableRecord::default()
        };
        (key, Payload::Variable(intent, value))
    };
    let mut records = vec![
        variable(counter, VariableIntent::Created, "counter", 0),
        variable(constant, VariableIntent::Created, "constant", 9),
    ];
    let tasks = [11, 21, 31].map(|counter| compose(1, counter));
    for (task, next) in tasks.into_iter().zip(1..) {
        let element = ProcessInstanceRecord {
            process_instance_key: instance,
            flow_scope_key: instance,
            element_type: ElementType::UserTask as i32,
            ..ProcessInstanceRecord::default()
        };
        let ended = UserTaskRecord {
            process_instance_key: instance,
            element_instance_key: task - 1,
            ..UserTaskRecord::default()
        };
        records.extend([
            (task - 1, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, element)),
            (task, Payload::UserTask(UserTaskIntent::Completed, Box::new(ended))),
            variable(counter, VariableIntent::Updated, "counter", next),
        ]);
    }
    for batch_length in 1..=records.len() {
        let mut view = TestView::new();
        records.chunks(batch_length).for_each(|batch| view.apply(batch.to_vec()));
        let snapshots = tasks.map(|task| {
            let of_task = [(EFFECTIVE_FOR_TASK, Value::from(task.cast_signed()))];
            texts(&view.find(&TASK_SNAPSHOT, &of_task, Values::Cut), "value").join(" ")
        });
        assert_eq!(snapshots, ["0 9", "1 9", "2 9"], "in batches of {batch_length}");

        let database = &view.partition.database;
        let sql = "SELECT (SELECT count(*) FROM task_snapshot), (SELECT count(*) FROM task_value)";
        let rows = || {
            database.transact(|it| it.query_row(sql, [], |row| <(u8, u8)>::try_from(row))).unwrap()
        };
        assert_eq!(rows(), (3, 4));
        database.transact(|it| crate::retention::deletion::doom(it, instance)).unwrap();
        while database.transact(|it| crate::retention::deletion::sweep(it, 2)).unwrap() > 0 {}
        assert_eq!(rows(), (0, 0));
    }
}

#[test]
fn an_import_dates_rows_back_and_counts_them_once_wherever_a_batch_ends() {
    use skep_protocol::{ImportedKeyIntent, ImportedKeyRecord, ImportedKind};
    let (definition, instance, task) = (compose(1, 1), compose(1, 10), compose(1, 11));
    let imported = |key: Key, element_type: ElementType, kind: ImportedKind, source_key: &str| {
        let element = ProcessInstanceRecord {
            process_instance_key: instance,
            process_definition_key: definition,
            element_id: source_key.to_owned(),
            element_type: element_type as i32,
            ..ProcessInstanceRecord::default()
        };
        let origin = ImportedKeyRecord {
            kind: kind as i32,
            source: "old".to_owned(),
            source_key: source_key.to_owned(),
            started_ms: 86_400_000,
            process_instance_key: instance,
            ..ImportedKeyRecord::default()
        };
        [
            (key, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, element)),
            (key, Payload::ImportedKey(ImportedKeyIntent::Mapped, origin)),
        ]
    };
    let records = [
        imported(instance, ElementType::Process, ImportedKind::ProcessInstance, "a"),
        imported(task, ElementType::Task, ImportedKind::ElementInstance, "b"),
    ]
    .concat();
    let counts_after = |batch_length: usize| {
        let mut view = TestView::new();
        records.chunks(batch_length).for_each(|batch| view.apply(batch.to_vec()));
        for entity in [&PROCESS_INSTANCES, &ELEMENT_INSTANCES] {
            let rows = view.find(entity, &[], Values::Cut);
            let dates = texts(&rows, "startDate");
            assert!(!dates.is_empty() && dates.iter().all(|it| it.starts_with("1970-01-02")));
        }
        let found = view.find(&IMPORTED_KEYS, &[("sourceKey", Value::from("b"))], Values::Cut);
        assert_eq!(texts(&found, "key"), [task.to_string()]);
        assert_eq!(texts(&found, "type"), ["ELEMENT_INSTANCE"]);
        let sql = "SELECT (SELECT sum(count) FROM state_count), (SELECT sum(started) FROM rollup)";
        let read = |row: &rusqlite::Row<'_>| <(i64, i64)>::try_from(row);
        view.partition.database.transact(|it| it.query_row(sql, [], read)).unwrap()
    };
    let in_one_batch = counts_after(records.len());
    assert_eq!(in_one_batch.0, 2);
    assert_eq!([counts_after(1), counts_after(3)], [in_one_batch; 2]);
}
