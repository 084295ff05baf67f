//! From the engine's exports and responses to the import format.

use skep_broker_api::read::Exported;
use skep_protocol::hierarchy as engine;
use skep_protocol::{DefinitionHoldRecord, DeploymentRecord, Payload, VersionedKind};
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, Hierarchy, HierarchyTimer, StartTimer, VersionedDeployment,
    VersionedResource,
};
use skep_rest_model::imports::{
    DefinitionHold, ExportedHierarchy, ImportResult, ImportStatus, ImportedDefinition,
    ImportedDeployment,
};

use super::convert::{Convert, Encoded};
use crate::error::{ErrorKind, GatewayError};
use crate::json::{non_empty, optional_key, time};

/// The result for one hierarchy, from the event or the error of its command.
#[must_use]
pub fn import_result(source_key: &str, outcome: Result<Payload, GatewayError>) -> ImportResult {
    let result = ImportResult { source_key: source_key.to_owned(), ..ImportResult::default() };
    let error = match outcome {
        Ok(Payload::ProcessInstanceImport(_, imported)) => {
            let process_instance_key = optional_key(imported.process_instance_key);
            let status = match process_instance_key {
                _ if imported.is_duplicate => ImportStatus::Duplicate,
                Some(_) => ImportStatus::Imported,
                None => ImportStatus::Valid,
            };
            let (derived, warnings) = (imported.derived, imported.warnings);
            return ImportResult { status, process_instance_key, derived, warnings, ..result };
        }
        Ok(_) => GatewayError::unexpected_response("PROCESS_INSTANCE_IMPORT IMPORT"),
        Err(error) => error,
    };
    rejected(source_key, &error)
}

pub(super) fn rejected(source_key: &str, error: &GatewayError) -> ImportResult {
    let status = match error.kind {
        ErrorKind::ResourceExhausted | ErrorKind::Unavailable | ErrorKind::DeadlineExceeded => {
            ImportStatus::Retry
        }
        ErrorKind::NotFound => ImportStatus::MissingDefinition,
        _ => ImportStatus::Rejected,
    };
    ImportResult {
        source_key: source_key.to_owned(),
        status,
        reason: Some(error.reason().to_owned()),
        ..ImportResult::default()
    }
}

pub(super) fn imported_deployment(
    record: DeploymentRecord,
    is_dry_run: bool,
) -> ImportedDeployment {
    let mut definitions = Vec::new();
    macro_rules! add {
        ($kind:ident, $list:ident, $id:ident, $key:ident) => {
            definitions.extend(record.$list.iter().map(|it| ImportedDefinition {
                r#type: DefinitionType::$kind,
                id: it.$id.clone(),
                version: it.version,
                key: optional_key(it.$key).filter(|_| it.duplicate || !is_dry_run),
                is_duplicate: it.duplicate,
                updates_start_events: false,
            }));
        };
    }
    add!(Process, processes, bpmn_process_id, process_definition_key);
    for (definition, process) in definitions.iter_mut().zip(&record.processes) {
        definition.updates_start_events = process.duplicate && process.hold.is_some();
    }
    add!(
        DecisionRequirements,
        decision_requirements,
        decision_requirements_id,
        decision_requirements_key
    );
    add!(Decision, decisions, decision_id, decision_key);
    add!(Form, forms, form_id, form_key);
    add!(Resource, other_resources, resource_id, resource_key);
    ImportedDeployment { definitions, warnings: record.warnings }
}

pub(super) fn deployment(record: DeploymentRecord) -> VersionedDeployment {
    let resources = record.resources.into_iter();
    let resources = resources.map(|it| VersionedResource::new(it.name, &it.content));
    let versions = record.import.into_iter().flat_map(|it| it.versions);
    let versions = versions.map(|it| DefinitionVersion {
        r#type: match it.kind() {
            VersionedKind::Process => DefinitionType::Process,
            VersionedKind::DecisionRequirements => DefinitionType::DecisionRequirements,
            VersionedKind::Decision => DefinitionType::Decision,
            VersionedKind::Form => DefinitionType::Form,
            VersionedKind::Resource => DefinitionType::Resource,
        },
        id: it.id,
        version: it.version,
        superseded: it.is_superseded,
        deleted: it.is_deleted,
        ..DefinitionVersion::default()
    });
    VersionedDeployment { resources: resources.collect(), versions: versions.collect() }
}

pub(super) fn hold(record: DefinitionHoldRecord) -> DefinitionHold {
    let start_timer = |it: skep_protocol::StartTimer| StartTimer {
        timer: (!it.is_closed).then(|| HierarchyTimer {
            due_date: it.due_date_ms.map(time),
            original_due_date: it.original_due_date_ms.map(time),
            repetitions: (it.repetitions != 0).then_some(it.repetitions),
            anchor_date: it.counted_from_ms.map(time),
            firings: it.firings,
        }),
        element_id: it.element_id,
        closed: it.is_closed,
    };
    DefinitionHold {
        process_definition_key: record.process_definition_key.into(),
        process_definition_id: record.bpmn_process_id,
        process_definition_version: record.version,
        source: non_empty(&record.source),
        stays_closed: record.stays_closed,
        start_timers: record.start_timers.into_iter().map(start_timer).collect(),
    }
}

pub(super) fn exported(item: Exported) -> ExportedHierarchy {
    let (hierarchy, reason) = match item.hierarchy.map(hierarchy).transpose() {
        Ok(hierarchy) => (hierarchy, item.reason),
        Err(error) => (None, format!("one of its variables has no JSON form: {error}")),
    };
    ExportedHierarchy {
        process_instance_key: optional_key(item.process_instance_key),
        source_key: non_empty(&item.source_key),
        hierarchy,
        reason: non_empty(&reason),
    }
}

fn hierarchy(stored: engine::Hierarchy) -> Encoded<Hierarchy> {
    Ok(Hierarchy {
        elements: Convert::from_engine(stored.elements)?,
        steps: Convert::from_engine(stored.steps)?,
        map_inputs: false,
    })
}
