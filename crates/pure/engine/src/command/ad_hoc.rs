//! AD_HOC_SUB_PROCESS_INSTRUCTION ACTIVATE: a client chooses from the elements of an ad-hoc sub-process.

use skep_protocol::{
    AdHocSubProcessInstructionIntent, AdHocSubProcessInstructionRecord, Command, ElementType,
    Payload,
};

use super::rejection::{Verdict, invalid_argument, invalid_state, missing_target, not_found};
use crate::context::Context;
use crate::state::step::Step;
use crate::state::target;

pub(super) fn activate(
    context: &mut Context<'_>,
    command: &Command,
    value: &AdHocSubProcessInstructionRecord,
) -> Verdict {
    let key = target::key(command);
    let expected = format!("Expected to activate elements of ad-hoc sub-process '{key}'");
    let found = context
        .current(key)
        .ok()
        .filter(|current| current.instance.record.element_type() == ElementType::AdHocSubProcess);
    let current = found.ok_or_else(|| missing_target(command))?;
    if !current.instance.runs() || current.instance.is_done {
        return Err(invalid_state(format!(
            "{expected}, but it is already ending or not yet activated"
        )));
    }
    if value.activate_elements.is_empty() && !value.cancel_remaining_instances {
        return Err(invalid_argument(format!("{expected}, but no element is given")));
    }
    let mut ids: Vec<&str> =
        value.activate_elements.iter().map(|element| &*element.element_id).collect();
    ids.sort_unstable();
    if let Some([twice, _]) = ids.array_windows().find(|[one, other]| one == other) {
        return Err(invalid_argument(format!("{expected}, but '{twice}' is listed twice")));
    }
    let running =
        if value.cancel_remaining_instances { context.state.children_of(key) } else { Vec::new() };
    if let Err(id) = context.activate_chosen(
        &current,
        &value.activate_elements,
        value.cancel_remaining_instances,
    ) {
        return Err(not_found(format!(
            "{expected}, but '{id}' is not a direct child without incoming sequence flows"
        )));
    }
    let record = AdHocSubProcessInstructionRecord {
        ad_hoc_sub_process_instance_key: key,
        tenant_id: current.instance.record.tenant_id.clone(),
        ..value.clone()
    };
    let done =
        Payload::AdHocSubProcessInstruction(AdHocSubProcessInstructionIntent::Activated, record);
    context.accept(key, done);
    for key in running {
        context.step(Step::Terminate { key });
    }
    Ok(())
}
