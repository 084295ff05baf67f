//! DEFINITION_HOLD: the start events of an imported process definition stay closed until its import is resumed (ADR 70).
//!
//! Every partition has the hold, so that no deletion of a later version opens them. Only that of the deployment
//! partition is current: it decides about the release, and runs the timers.

use jiff::tz::TimeZone;
use skep_bpmn::Process;
use skep_bpmn::model::{TimerEvent, TimerKind};
use skep_bpmn::timer::{Cycle, Fired};
use skep_protocol::{
    DefinitionHoldIntent as Intent, DefinitionHoldRecord as Hold, DeploymentImport,
    DeploymentRecord, Key, MessageStartEventSubscriptionRecord as StartSubscription, Payload,
    ProcessMetadata, Rejection, StartTimer, VersionedKind,
};

use super::start_events::{open_start_events, start_subscriptions};
use crate::behavior::distribute;
use crate::behavior::subscription::Firing;
use crate::command::rejection::invalid_argument;
use crate::context::{Context, DEPLOYMENT_PARTITION};
use crate::limits::{HOLDS_RELEASED_MAX, IMPORTED_FIRINGS_MAX};
use crate::model::expression::Site;
use crate::model::problem::Outcome;
use crate::state::{Rows, TenantName};

/// The hold of a process that is imported. A duplicate gets one only if it has another.
pub(super) fn plan(
    context: &Context<'_>,
    (tenant_id, import): (&str, &DeploymentImport),
    process: &Process,
    metadata: &ProcessMetadata,
) -> Result<Option<Hold>, Rejection> {
    let Some(entry) = import.find(VersionedKind::Process, &process.id) else { return Ok(None) };
    let invalid = |reason: &str| {
        Err(invalid_argument(format!(
            "Expected to import the process '{}', but {reason}",
            process.id
        )))
    };
    if import.source.is_empty() {
        let needs_hold = entry.is_suspended || !entry.start_timers.is_empty();
        return if needs_hold {
            invalid("its suspension or its start timers need a source")
        } else {
            Ok(None)
        };
    }
    let mut unlisted: Vec<&str> = process.start_timers().map(|(id, _)| id).collect();
    for timer in &entry.start_timers {
        let id = &timer.element_id;
        let Some(at) = unlisted.iter().position(|it| it == id) else {
            return invalid(&format!(
                "'{id}' is listed twice, or is none of its timer start events"
            ));
        };
        unlisted.swap_remove(at);
        if timer.repetitions < -1 {
            return invalid(&format!("the repetitions of '{id}' are neither -1 nor positive"));
        }
    }
    let key = metadata.process_definition_key;
    let hold = Hold {
        process_definition_key: key,
        bpmn_process_id: process.id.to_string(),
        tenant_id: tenant_id.to_owned(),
        source: import.source.clone(),
        stays_closed: entry.is_superseded || entry.is_suspended,
        start_timers: entry.start_timers.clone(),
        imported_ms: context.now_ms,
        start_subscriptions: Vec::new(),
        version: entry.version,
    };
    let changes = |earlier: Hold| {
        // The export of one process marks all others as superseded. They may have an import of their own.
        !entry.is_superseded
            && (earlier.stays_closed != hold.stays_closed
                || earlier.start_timers != hold.start_timers
                || !earlier.source.is_empty() && earlier.source != hold.source)
    };
    let is_needed =
        !metadata.duplicate || context.state.definition_holds.get(&key).is_some_and(changes);
    Ok(is_needed.then_some(hold))
}

/// Updates the holds of the duplicates in a deployment: their timers may have fired in the source since.
pub(super) fn renew(context: &mut Context<'_>, deployment: &DeploymentRecord) {
    let Some(import) = deployment.import.as_ref().filter(|it| !it.source.is_empty()) else {
        return;
    };
    for process in deployment.processes.iter().filter(|it| it.duplicate) {
        let earlier = context.state.definition_holds.get(&process.process_definition_key);
        let is_current = |it: &Hold| {
            !it.stays_closed
                && import
                    .find(VersionedKind::Process, &it.bpmn_process_id)
                    .is_some_and(|it| !it.is_superseded)
        };
        let earlier =
            earlier.filter(is_current).map(|it| Hold { imported_ms: context.now_ms, ..it });
        if let Some(hold) = process.hold.as_deref().cloned().or(earlier) {
            write(context, hold);
        }
    }
}

pub(super) fn write(context: &mut Context<'_>, hold: Hold) {
    context.event(hold.process_definition_key, Payload::DefinitionHold(Intent::Updated, hold));
}

/// Names the counted timers whose schedule the source has not stated.
pub(super) fn warnings(process: &Process, hold: &Hold) -> Vec<String> {
    let unknown = process
        .start_timers()
        .filter(|(id, _)| !hold.stays_closed && start_timer(hold, id).is_none());
    let warning = |(id, event): (&str, &TimerEvent)| {
        let cycle = event.value.as_static().and_then(|text| Cycle::parse(text).ok());
        let effect = match event.kind {
            TimerKind::Cycle if cycle.is_some_and(|it| it.repetitions.is_none()) => {
                "it continues from the time of the import"
            }
            TimerKind::Cycle => {
                "its repetitions restart, unless its start date tells which have passed"
            }
            TimerKind::Date | TimerKind::Duration => "it counts as fired if its date has passed",
        };
        format!(
            "the source does not state the schedule of the start event '{id}' of '{}'; {effect}",
            process.id
        )
    };
    unknown.map(warning).collect()
}

/// Ends a slice of the holds of a source, and returns their definitions.
pub(in crate::command) fn release(
    context: &mut Context<'_>,
    tenant_id: &str,
    source: &str,
) -> Vec<Key> {
    let (mut holds, mut released) = (Vec::new(), Vec::new());
    if context.settings.partition_id != DEPLOYMENT_PARTITION {
        return released;
    }
    context.state.definition_holds.whole().any(|_, hold| {
        if hold.tenant_id == tenant_id && hold.source == source {
            holds.push(hold.clone());
        }
        holds.len() >= HOLDS_RELEASED_MAX
    });
    for hold in holds {
        if !released.is_empty() && context.is_slice_spent() {
            break;
        }
        let key = hold.process_definition_key;
        released.push(key);
        if hold.stays_closed && is_latest(context, &hold) {
            write(context, Hold { source: String::new(), ..hold });
            continue;
        }
        open(context, &hold, &[]);
        let others = context.others();
        if !others.is_empty() {
            let start_subscriptions = start_subscriptions(context, [key]);
            let command =
                Payload::DefinitionHold(Intent::Release, Hold { start_subscriptions, ..hold });
            let distribution = context.next_key();
            distribute::start(context, distribution, &command, &others);
        }
    }
    released
}

/// RELEASE from the deployment partition. A partition that is being bootstrapped may get the definition later.
pub(in crate::command) fn receive(context: &mut Context<'_>, value: &Hold) {
    if let Some(hold) = context.state.definition_holds.get(&value.process_definition_key) {
        open(context, &hold, &value.start_subscriptions);
    }
}

/// A bootstrap repeats a definition without its hold: a forced reconfiguration has lost the RELEASE here.
pub(super) fn catch_up(
    context: &mut Context<'_>,
    process: &ProcessMetadata,
    starts: &[StartSubscription],
) {
    let hold = context.state.definition_holds.get(&process.process_definition_key);
    if let Some(hold) = hold.filter(|_| process.hold.is_none()) {
        open(context, &hold, starts);
    }
}

fn is_latest(context: &Context<'_>, hold: &Hold) -> bool {
    let id = TenantName::new(&hold.tenant_id, &hold.bpmn_process_id);
    context.state.latest_definition_key(&id) == Some(hold.process_definition_key)
}

fn open(context: &mut Context<'_>, hold: &Hold, starts: &[StartSubscription]) {
    let key = hold.process_definition_key;
    context.event(key, Payload::DefinitionHold(Intent::Released, hold.clone()));
    if is_latest(context, hold) {
        open_start_events(context, key, starts, Some(hold));
    }
}

pub(super) fn start_timer<'a>(hold: &'a Hold, element_id: &str) -> Option<&'a StartTimer> {
    hold.start_timers.iter().find(|it| it.element_id == element_id)
}

/// The next firing of a start event. Unless the source states it, it is the first one after the import.
pub(super) fn next_firing(
    context: &mut Context<'_>,
    (event, site): (&TimerEvent, Site<'_>),
    given: Option<&StartTimer>,
    imported_ms: i64,
) -> Outcome<Option<Firing>> {
    let given = given.cloned().unwrap_or_default();
    let stated = |due_date_ms, repetitions| Firing {
        due_date_ms,
        repetitions,
        counted_from_ms: given.counted_from_ms,
    };
    match given.due_date_ms {
        _ if given.is_closed => return Ok(None),
        Some(due_ms) if given.repetitions != 0 => {
            return Ok(Some(stated(due_ms, given.repetitions)));
        }
        _ => {}
    }
    let now_ms = std::mem::replace(&mut context.now_ms, imported_ms);
    let first = context.first_firing(event, site);
    context.now_ms = now_ms;
    let Some(mut firing) = first? else { return Ok(None) };
    let all = firing.repetitions;
    let left = |fired: u32| match (given.repetitions, all) {
        (0, -1) => Some(-1),
        // `R0` fires once.
        (0, all) => Some(all.max(1).saturating_sub_unsigned(fired)).filter(|left| *left > 0),
        (stated, _) => Some(stated),
    };
    if let Some(due_ms) = given.due_date_ms {
        return Ok(Some(stated(due_ms, left(given.firings).unwrap_or(1))));
    }
    let mut passed = 0;
    if firing.due_date_ms <= imported_ms {
        if event.kind != TimerKind::Cycle {
            return Ok(None);
        }
        let cycle = context.cycle_at(event, site, imported_ms)?;
        let (zone, counted_from_ms) = (TimeZone::UTC, firing.due_date_ms);
        while firing.due_date_ms <= imported_ms && left(passed).is_some() {
            let fired = Fired { due_ms: firing.due_date_ms, counted_from_ms };
            let is_counted = all != -1 && passed < IMPORTED_FIRINGS_MAX;
            let after_ms = if is_counted { fired.due_ms } else { imported_ms };
            let Some(due_ms) = cycle.next_due(fired, after_ms, &zone) else { return Ok(None) };
            (firing.due_date_ms, firing.counted_from_ms) = (due_ms, Some(counted_from_ms));
            passed += 1;
        }
    }
    Ok(left(passed.max(given.firings)).map(|repetitions| Firing { repetitions, ..firing }))
}
