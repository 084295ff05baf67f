//! When steps are recorded, and where gaps appear. The gateway's tests have the records of a real engine.

use skep_protocol::{
    Caller, ElementType, Key, Payload, ProcessInstanceIntent, ProcessInstanceRecord, ProcessIntent,
    ProcessRecord, Record, RecordType, VariableIntent, VariableRecord,
};

use super::definitions::VariableHistory;
use super::recorder::Recorder;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::entity::state::StepKind;
use crate::retention::deletion;
use crate::write::fold::fold;

const DEFINITION: Key = 1;
const INSTANCE: Key = 10;

struct Log {
    database: Database,
    /// `None` for a release that knows no steps.
    recorder: Option<Recorder>,
    position: u64,
}

impl Log {
    fn new(setting: Option<&str>, model: &str) -> Self {
        let mut log = Self { database: Database::packing(), recorder: None, position: 0 };
        log.restart(setting);
        let (bpmn_process_id, resource) = ("order".to_owned(), model.to_owned().into());
        let value = ProcessRecord { bpmn_process_id, resource, ..ProcessRecord::default() };
        log.command([(DEFINITION, Payload::Process(ProcessIntent::Created, value))]);
        let activating = ProcessInstanceIntent::ElementActivating;
        log.command([total(1), element(INSTANCE, activating), element(12, activating)]);
        log
    }

    fn restart(&mut self, setting: Option<&str>) {
        let setting = setting.map(|it| it.parse::<VariableHistory>().unwrap());
        self.recorder =
            setting.map(|it| self.database.transact(|db| Recorder::load(db, &it)).unwrap());
    }

    /// Writes the events of one command as a batch.
    fn command(&mut self, events: impl IntoIterator<Item = (Key, Payload)>) {
        let (mut batch, source_position) = (Batch::default(), self.position + 1);
        self.position += 1;
        for (key, payload) in events {
            self.position += 1;
            let record = Record {
                position: self.position,
                source_position,
                key,
                timestamp_ms: 1,
                record_type: RecordType::Event,
                operation_reference: 0,
                caller: Caller::default(),
                rejection: None,
                payload,
            };
            if let Some(recorder) = &mut self.recorder {
                recorder.record(&mut batch, &record);
                recorder.finish(&mut batch);
            }
            fold(&mut batch, &record);
        }
        let written = Watermark { position: self.position, ..Watermark::default() };
        self.database.write(&batch, written).unwrap();
    }

    /// The types of the steps other than commands, with their values.
    fn steps(&self) -> String {
        let sql = "SELECT kind, coalesce('=' || value, '') FROM instance_step WHERE kind != 0 ORDER BY position, ordinal";
        let steps = self.database.transact(|it| {
            let step = |(kind, value): (usize, String)| format!("{}{value}", StepKind::NAMES[kind]);
            it.prepare(sql)?
                .query_map([], |row| row.try_into().map(step))?
                .collect::<Result<Vec<_>, _>>()
        });
        steps.unwrap().join(" ")
    }
}

fn total(value: u8) -> (Key, Payload) {
    let record = VariableRecord {
        name: "total".to_owned(),
        value: vec![value].into(),
        scope_key: INSTANCE,
        process_instance_key: INSTANCE,
        process_definition_key: DEFINITION,
        ..VariableRecord::default()
    };
    let intent = if value == 1 { VariableIntent::Created } else { VariableIntent::Updated };
    (11, Payload::Variable(intent, record))
}

fn element(key: Key, intent: ProcessInstanceIntent) -> (Key, Payload) {
    let element_type = if key == INSTANCE { ElementType::Process } else { ElementType::Task };
    let record = ProcessInstanceRecord {
        element_type: element_type as i32,
        flow_scope_key: INSTANCE,
        process_instance_key: INSTANCE,
        process_definition_key: DEFINITION,
        ..ProcessInstanceRecord::default()
    };
    (key, Payload::ProcessInstance(intent, record))
}

const STARTED: &str = "VARIABLE_CREATED=1 ELEMENT_ACTIVATED ELEMENT_ACTIVATED";

#[test]
fn the_setting_selects_by_process_and_tenant() {
    for setting in ["*", "order", "other, order", "@<default>", "order@<default>"] {
        assert_eq!(Log::new(Some(setting), "").steps(), STARTED, "{setting}");
    }
    for setting in ["", "other", "@red", "order@red"] {
        assert_eq!(Log::new(Some(setting), "").steps(), "", "{setting}");
    }
    for setting in ["true", "order@", "order*", "order=30d"] {
        assert!(setting.parse::<VariableHistory>().unwrap_err().contains(setting));
    }
}

#[test]
fn a_restart_with_the_process_still_selected_leaves_no_gap() {
    let mut log = Log::new(Some("order"), "");
    log.restart(Some("other,order"));
    log.command([total(2)]);
    assert_eq!(log.steps(), format!("{STARTED} VARIABLE_UPDATED=2"));
}

#[test]
fn unrecorded_changes_are_a_gap_with_the_state_before_the_next_command() {
    // The setting was off, or an earlier release has run.
    for between in [Some(""), None] {
        let mut log = Log::new(Some("order"), "");
        log.restart(between);
        log.command([total(2)]);
        log.restart(Some("order"));
        let next = element(13, ProcessInstanceIntent::ElementActivating);
        log.command([total(3), element(12, ProcessInstanceIntent::ElementCompleted), next]);
        log.command([total(4)]);
        let gap = "GAP ELEMENT_SNAPSHOT VARIABLE_SNAPSHOT=2";
        let rest = "VARIABLE_UPDATED=3 ELEMENT_COMPLETED ELEMENT_ACTIVATED VARIABLE_UPDATED=4";
        assert_eq!(log.steps(), format!("{STARTED} {gap} {rest}"));
    }
}

#[test]
fn the_property_of_a_model_that_an_earlier_release_deployed_is_found() {
    let model = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
        <process id="order"><extensionElements><z:properties><z:property name="skep.variableHistory" value="true"/>
        </z:properties></extensionElements></process></definitions>"#;
    let mut log = Log::new(None, model);
    log.restart(Some(""));
    log.command([total(2)]);
    assert_eq!(log.steps(), "GAP ELEMENT_SNAPSHOT VARIABLE_SNAPSHOT=1 VARIABLE_UPDATED=2");
}

#[test]
fn steps_are_deleted_with_their_instance_also_by_an_earlier_release() {
    for is_earlier in [false, true] {
        let log = Log::new(Some("*"), "");
        let deleted = log.database.transact(|it| {
            deletion::doom(it, INSTANCE)?;
            if is_earlier { it.execute("DELETE FROM doomed", []) } else { deletion::sweep(it, 100) }
        });
        assert!(deleted.unwrap() > 0);
        assert_eq!(log.steps(), "");
    }
}
