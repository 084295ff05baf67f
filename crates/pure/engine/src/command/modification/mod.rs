//! PROCESS_INSTANCE_MODIFICATION: begins and ends elements of a running process instance by hand. All instructions are
//! checked before the first one changes anything; what begins comes first, so that nothing completes in between.

mod plan;

use skep_protocol::{
    Command, NO_KEY, Payload, ProcessInstanceIntent, ProcessInstanceModificationIntent,
    ProcessInstanceModificationRecord, RejectionType,
};

use crate::behavior::flow::token;
use crate::context::Context;
use crate::element::{Beginning, variables_for};
use crate::step::{Path, Queued, Step};
use plan::{Begin, Plan};

/// Records with which a task is activated: two of its own, and its job. Records are large, so doubling their buffer for
/// thousands of activations would allocate up to four times what they need.
const RECORDS_PER_ACTIVATION: usize = 3;

pub(super) fn modify(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessInstanceModificationRecord,
) {
    let key = if command.key == NO_KEY { value.process_instance_key } else { command.key };
    if context.process_instance(key).is_none() {
        let reason = match context.termination_status(key) {
            Some(status) => format!("Expected to modify process instance '{key}', but {status}"),
            None => format!(
                "Expected to modify process instance but no process instance found with key '{key}'"
            ),
        };
        return context.reject(command, RejectionType::NotFound, reason);
    }
    let plan = match Plan::new(context, key, value) {
        Ok(plan) => plan,
        Err(blockers) => {
            let reason =
                refusal(&format!("Expected to modify process instance '{key}'"), &blockers);
            return context.reject(command, RejectionType::InvalidArgument, reason);
        }
    };
    let done = Payload::ProcessInstanceModification(
        ProcessInstanceModificationIntent::Modified,
        ProcessInstanceModificationRecord { process_instance_key: key, ..value.clone() },
    );
    if value.dry_run {
        // In this order: later searches wait for the position in the response, so it has to exist.
        context.forget_command();
        return context.respond_accepted(key, done);
    }
    for ((scope_key, flow_id), count) in &plan.tokens {
        context.delete_tokens(*scope_key, flow_id, *count);
    }
    context.outcome.records.reserve(plan.begins.len() * RECORDS_PER_ACTIVATION + 1);
    for begin in &plan.begins {
        context.begin_planned(key, begin, &plan);
    }
    context.event(key, done.clone());
    context.respond_accepted(key, done);
    let path = Path { is_modification: true, ..context.path };
    let terminate = |key| Queued { step: Step::Terminate { key }, path };
    context.steps.extend(plan.ends.into_iter().map(terminate));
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

impl Context<'_> {
    fn delete_tokens(&mut self, scope_key: u64, flow_id: &str, count: u32) {
        let Ok(scope) = self.current(scope_key) else { return };
        let process = &scope.definition.process;
        let Some(flow) = process.flows.iter().find(|flow| *flow.id == *flow_id) else { return };
        for _ in 0..count {
            let (key, record) =
                (self.next_key(), token(process, flow, &scope.instance.record, scope_key));
            self.event(
                key,
                Payload::ProcessInstance(ProcessInstanceIntent::SequenceFlowDeleted, record),
            );
        }
        self.look_at_joins(process, scope_key);
    }

    fn begin_planned(&mut self, root_key: u64, begin: &Begin, plan: &Plan) {
        let Ok(scope) = self.current(begin.scope_key) else { return };
        // Scopes that are there already get their variables, too.
        let mut there = self.around(begin.scope_key);
        there.insert(0, begin.scope_key);
        for key in there {
            let Some(id) = self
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
            self.set_local_all(key, variables);
        }
        let (target, variables, ending) = (begin.target, &begin.variables, &plan.ending);
        self.begin_inside(&scope, &Beginning { target, variables, ending });
    }
}
