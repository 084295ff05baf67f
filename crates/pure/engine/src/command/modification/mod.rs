//! PROCESS_INSTANCE_MODIFICATION: activates and terminates elements of a running process instance. All instructions are
//! validated before any is applied. Activations run first, so that nothing completes in between.

mod plan;

use skep_protocol::{
    Command, Payload, ProcessInstanceIntent, ProcessInstanceModificationIntent,
    ProcessInstanceModificationRecord,
};

use self::plan::{Begin, Plan};
use super::rejection::{Verdict, invalid_argument, running_instance};
use crate::context::Context;
use crate::execution::begin::{Beginning, variables_for};
use crate::execution::flow::token;
use crate::state::step::{Path, Queued, Step};
use crate::state::target;

/// Records with which a task is activated: two of its own, and its job. Records are large, so doubling their buffer for
/// thousands of activations would allocate up to four times what they need.
const RECORDS_PER_ACTIVATION: usize = 3;

pub(super) fn modify(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessInstanceModificationRecord,
) -> Verdict {
    let key = target::key(command);
    running_instance(&context.state, command)?;
    let plan = Plan::new(context, key, value).map_err(|blockers| {
        invalid_argument(refusal(
            &format!("Expected to modify process instance '{key}'"),
            &blockers,
        ))
    })?;
    let done = Payload::ProcessInstanceModification(
        ProcessInstanceModificationIntent::Modified,
        ProcessInstanceModificationRecord { process_instance_key: key, ..value.clone() },
    );
    if value.dry_run {
        // In this order: later searches wait for the position in the response, so it has to exist.
        context.forget_command();
        context.respond_accepted(key, done);
        return Ok(());
    }
    for ((scope_key, flow_id), count) in &plan.tokens {
        delete_tokens(context, *scope_key, flow_id, *count);
    }
    // The variables of the activations must not trigger an event of what is about to end.
    for end in &plan.ends {
        context.close_conditions_inside(*end);
    }
    context.outcome.records.reserve(plan.begins.len() * RECORDS_PER_ACTIVATION + 1);
    for begin in &plan.begins {
        begin_planned(context, key, begin, &plan);
    }
    context.accept(key, done);
    let path = Path { is_modification: true, ..context.path };
    let terminate = |key| Queued { step: Step::Terminate { key }, path };
    context.steps.extend(plan.ends.into_iter().map(terminate));
    Ok(())
}

/// One text for all that stands in the way.
pub(super) fn refusal(expected: &str, blockers: &[String]) -> String {
    match blockers {
        [one] => format!("{expected}, but {one}"),
        several => format!(
            "{expected}, but encountered {} errors:\n- {}",
            several.len(),
            several.join("\n- ")
        ),
    }
}

fn delete_tokens(context: &mut Context<'_>, scope_key: u64, flow_id: &str, count: u32) {
    let Ok(scope) = context.current(scope_key) else { return };
    let process = &scope.definition.process;
    let Some(flow) = process.flows.iter().find(|flow| *flow.id == *flow_id) else { return };
    for _ in 0..count {
        let (key, record) =
            (context.next_key(), token(process, flow, &scope.instance.record, scope_key));
        context.event(
            key,
            Payload::ProcessInstance(ProcessInstanceIntent::SequenceFlowDeleted, record),
        );
    }
    context.queue_join_check(process, scope_key);
}

fn begin_planned(context: &mut Context<'_>, root_key: u64, begin: &Begin, plan: &Plan) {
    let Ok(scope) = context.current(begin.scope_key) else { return };
    // Scopes that are there already get their variables, too.
    let mut there = context.state.around(begin.scope_key);
    there.insert(0, begin.scope_key);
    for key in there {
        let Some(id) = context
            .state
            .element_instances
            .read(&key, |instance| instance.record.element_id.clone())
        else {
            continue;
        };
        let mut variables: Vec<_> = variables_for(&begin.variables, &id).collect();
        if key == root_key {
            variables.extend(variables_for(&begin.variables, ""));
        }
        context.set_local_all(key, variables);
    }
    let (target, variables, ending) = (begin.target, &begin.variables, &plan.ending);
    context.begin_inside(&scope, &Beginning { target, variables, ending });
}
