//! AD_HOC_SUB_PROCESS_INSTRUCTION ACTIVATE: a client chooses from the elements of an ad-hoc sub-process.

use skep_protocol::{
    AdHocSubProcessInstructionIntent, AdHocSubProcessInstructionRecord, Command, ElementType,
    NO_KEY, Payload, RejectionType,
};

use crate::context::Context;

pub(super) fn activate(
    context: &mut Context<'_>,
    command: &Command,
    value: &AdHocSubProcessInstructionRecord,
) {
    let key = match command.key {
        NO_KEY => value.ad_hoc_sub_process_instance_key,
        key => key,
    };
    let expected = format!("Expected to activate elements of ad-hoc sub-process '{key}'");
    let found = context
        .current(key)
        .ok()
        .filter(|current| current.instance.record.element_type() == ElementType::AdHocSubProcess);
    let Some(current) = found else {
        let reason = format!("{expected}, but no such ad-hoc sub-process is active");
        return context.reject(command, RejectionType::NotFound, reason);
    };
    if !current.instance.runs() || current.instance.is_done {
        let reason = format!("{expected}, but it is already ending or not yet activated");
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    if value.activate_elements.is_empty() && !value.cancel_remaining_instances {
        let reason = format!("{expected}, but no element is given");
        return context.reject(command, RejectionType::InvalidArgument, reason);
    }
    let mut ids: Vec<&str> =
        value.activate_elements.iter().map(|element| &*element.element_id).collect();
    ids.sort_unstable();
    if let Some([twice, _]) = ids.array_windows().find(|[one, other]| one == other) {
        let reason = format!("{expected}, but '{twice}' is listed twice");
        return context.reject(command, RejectionType::InvalidArgument, reason);
    }
    let running =
        if value.cancel_remaining_instances { context.state.children_of(key) } else { Vec::new() };
    if let Err(id) = context.activate_chosen(
        &current,
        &value.activate_elements,
        value.cancel_remaining_instances,
    ) {
        let reason =
            format!("{expected}, but '{id}' is not a direct child without incoming sequence flows");
        return context.reject(command, RejectionType::NotFound, reason);
    }
    let record = AdHocSubProcessInstructionRecord {
        ad_hoc_sub_process_instance_key: key,
        tenant_id: current.instance.record.tenant_id.clone(),
        ..value.clone()
    };
    let done =
        Payload::AdHocSubProcessInstruction(AdHocSubProcessInstructionIntent::Activated, record);
    context.event(key, done.clone());
    context.respond_accepted(key, done);
    for key in running {
        context.step(crate::step::Step::Terminate { key });
    }
}
