//! PROCESS_INSTANCE_IMPORT: IMPORT installs a call hierarchy once, and RESUME lets a slice of those of a source run.
//!
//! The start events open first, because a resumed instance may signal them.

use std::collections::BTreeSet;

use skep_protocol::hierarchy::Hierarchy;
use skep_protocol::limits::SOURCE_KEY_BYTES_MAX;
use skep_protocol::{
    Command, Key, NO_KEY, Payload, ProcessInstanceImportIntent as Intent,
    ProcessInstanceImportRecord, ProcessInstanceIntent, Rejection,
};

use super::deployment::hold;
use super::rejection::{Verdict, already_exists, invalid_argument, unknown_command};
use crate::context::{Context, Effect};
use crate::limits::IMPORTS_RESUMED_MAX;
use crate::state::{Rows, TenantName};

type Import = ProcessInstanceImportRecord;

const UNDATED: &str = "it has no start date, so only its key and process show that it is the instance imported \
    earlier. Compare them with --verify";

fn payload(intent: Intent, value: Import) -> Payload {
    Payload::ProcessInstanceImport(intent, Box::new(value))
}

pub(super) fn process(context: &mut Context<'_>, command: &Command) -> Verdict {
    let Payload::ProcessInstanceImport(intent @ (Intent::Import | Intent::Resume), value) =
        &command.payload
    else {
        return Err(unknown_command(command));
    };
    if value.source.trim().is_empty() || value.source.len() > SOURCE_KEY_BYTES_MAX {
        return Err(invalid_argument(format!(
            "Expected the name of a source, of 1 to {SOURCE_KEY_BYTES_MAX} bytes"
        )));
    } else if *intent == Intent::Import {
        import(context, command, value)?;
    } else {
        let released_keys = hold::release(context, &value.tenant_id, &value.source);
        if released_keys.is_empty() {
            resume(context, value);
            return Ok(());
        }
        context.respond_accepted(
            NO_KEY,
            payload(Intent::Resumed, Import { released_keys, ..(**value).clone() }),
        );
    }
    Ok(())
}

fn import(context: &mut Context<'_>, command: &Command, value: &Import) -> Verdict {
    let effects = context.outcome.effects.len();
    let outcome = install_once(context, value);
    let is_imported = outcome.as_ref().is_ok_and(|it| !it.is_duplicate) && !value.is_dry_run;
    if !is_imported {
        context.take_back(effects);
    }
    match outcome {
        Ok(mut imported) => {
            if value.is_dry_run && !imported.is_duplicate {
                imported.process_instance_key = NO_KEY;
                imported.resumed_keys.clear();
            }
            context.respond_accepted(
                imported.process_instance_key,
                payload(Intent::Imported, imported),
            );
        }
        Err(Rejection { kind, reason }) => {
            let reason =
                format!("Expected to import process instance '{}', but {reason}", value.source_key);
            if value.is_dry_run {
                context.respond_rejected(Rejection::new(kind, reason));
                return Ok(());
            }
            context.begin(command);
            return Err(Rejection::new(kind, reason));
        }
    }
    Ok(())
}

fn install_once(context: &mut Context<'_>, value: &Import) -> Result<Import, Rejection> {
    let invalid = |reason: &str| invalid_argument(reason);
    let hierarchy = Hierarchy::from_bytes(&value.hierarchy);
    let hierarchy = hierarchy.ok_or_else(|| invalid("its hierarchy cannot be read"))?;
    if hierarchy.root_key() != value.source_key || value.source_key.len() > SOURCE_KEY_BYTES_MAX {
        return Err(invalid("its first element has another key, or one that is too long"));
    }
    let id = (TenantName::new(&value.tenant_id, &value.source), value.source_key.clone());
    let Some(earlier) = context.state.imports.get(&id) else {
        let imported = crate::import::install(context, value, &hierarchy)?;
        context.event(imported.process_instance_key, payload(Intent::Imported, imported.clone()));
        return Ok(imported);
    };
    // Two clusters use the same keys, so one name for both must not hide instances.
    let started_ms = hierarchy.elements.first().map_or(0, |root| root.started_ms);
    let process = hierarchy.elements.first().and_then(|root| root.process.as_ref());
    let difference = if started_ms != earlier.started_ms {
        Some("another start date")
    } else if started_ms == 0 && process.is_none_or(|it| it.id != earlier.bpmn_process_id) {
        Some("another process")
    } else {
        None
    };
    if let Some(difference) = difference {
        return Err(already_exists(format!(
            "an instance with this key and {difference} was imported from '{}' as '{}'. Give each source a \
             name of its own",
            value.source, earlier.process_instance_key
        )));
    }
    Ok(Import {
        source: value.source.clone(),
        source_key: value.source_key.clone(),
        process_instance_key: earlier.process_instance_key,
        tenant_id: value.tenant_id.clone(),
        is_duplicate: true,
        warnings: if started_ms == 0 { vec![UNDATED.to_owned()] } else { Vec::new() },
        ..Import::default()
    })
}

/// Resumes whole hierarchies, the oldest first, and responds with their roots. None means that none is left.
fn resume(context: &mut Context<'_>, value: &Import) {
    let source = TenantName::new(&value.tenant_id, &value.source);
    let (from, to) = ((source.clone(), NO_KEY), (source, Key::MAX));
    let waiting = context
        .state
        .imports_waiting
        .between(from, to)
        .take(IMPORTS_RESUMED_MAX)
        .map(|(_, root), row| (*root, row.resumed_keys.clone()));
    let of_source = Import {
        source: value.source.clone(),
        tenant_id: value.tenant_id.clone(),
        ..Import::default()
    };
    let (mut roots, mut job_types) = (Vec::new(), BTreeSet::new());
    for (root, instances) in waiting {
        if !roots.is_empty() && context.is_slice_spent() {
            break;
        }
        for key in instances {
            // Somebody may have resumed or terminated it since.
            let instance = context.state.element_instances.get(&key);
            let Some(instance) = instance.filter(|_| context.state.is_suspended(key)) else {
                continue;
            };
            let record = instance.record.into_owned();
            context.event(key, Payload::ProcessInstance(ProcessInstanceIntent::Resumed, record));
            context.resume_step_backlog(key);
            job_types.extend(context.state.jobs_inside(key).unwrap_or_default());
        }
        let origin = context.state.import_origins.get(&(root, root)).unwrap_or_default();
        let resumed = Import {
            source_key: origin.source_key,
            process_instance_key: root,
            bpmn_process_id: origin.bpmn_process_id,
            process_definition_key: origin.process_definition_key,
            ..of_source.clone()
        };
        context.event(root, payload(Intent::Resumed, resumed));
        roots.push(root);
    }
    for job_type in job_types {
        context.effect(Effect::JobsAvailable { job_type });
    }
    context.forget_command();
    context.respond_accepted(
        NO_KEY,
        payload(Intent::Resumed, Import { resumed_keys: roots, ..of_source }),
    );
}
