//! References from a process to other definitions.

use std::collections::BTreeSet;

use skep_bpmn::analysis::uses::{self, Reference, ReferenceKind};
use skep_bpmn::model::{Binding, Element, ElementKind};
use skep_bpmn::{Process, Violation};
use skep_protocol::{NO_KEY, ResourceRecord};

use super::resources::Resources;
use crate::context::Context;
use crate::state::{DefinitionKind, TenantName};

/// Ids of the processes, decisions, forms and files that a process wants as they were deployed with it; nothing in
/// place of one that an expression gives.
pub(super) fn to_own_deployment(process: &Process) -> Vec<Option<&str>> {
    let mut found = Vec::new();
    for element in &process.elements {
        let own = uses::reference(element).filter(|it| *it.binding == Binding::Deployment);
        found.extend(own.map(|it| it.id.as_static().map(|id| &**id)));
        if let ElementKind::ServiceTask(task) = &element.kind {
            let own = task.linked_resources.iter().filter(|it| it.binding == Binding::Deployment);
            found.extend(own.map(|it| Some(&*it.id)));
        }
    }
    found
}

/// Warns of each process, decision and form that the new processes use, and that has no version in their tenant.
pub(super) fn missing<'a>(
    context: &Context<'_>,
    tenant_id: &str,
    resources: &Resources<'a>,
) -> Vec<(&'a ResourceRecord, Violation)> {
    let processes: BTreeSet<&str> = resources.processes.iter().map(|(_, it)| &*it.id).collect();
    let decisions = resources.graphs.iter().flat_map(|it| it.model.decisions());
    let decisions: BTreeSet<&str> = decisions.map(|it| &*it.id).collect();
    let forms: BTreeSet<&str> = resources.forms.iter().map(|it| it.id.as_str()).collect();
    let warning = |element: &Element, reference: Reference<'_>| {
        let id = &**reference.id.as_static()?;
        let (state, name) = (&context.state, TenantName::new(tenant_id, id));
        let (what, is_own, latest) = match reference.kind {
            ReferenceKind::Process => {
                ("process", processes.contains(id), state.latest_definition_key(&name))
            }
            ReferenceKind::Decision => {
                ("decision", decisions.contains(id), state.latest_decision(&name))
            }
            ReferenceKind::Form => (
                "form",
                forms.contains(id),
                state.bound_version(DefinitionKind::Form, &name, &Binding::Latest, NO_KEY),
            ),
        };
        let reason = || {
            format!(
                "the {what} `{}` is not deployed; deploy it before an instance needs it",
                skep_bpmn::shorten(id)
            )
        };
        (!is_own && latest.is_none()).then(|| element.warning("", reason()))
    };
    let mut found = Vec::new();
    for (file, process) in &resources.processes {
        let start = process
            .start_form
            .iter()
            .filter_map(uses::form_reference)
            .map(|it| (process.root(), it));
        let others = process.elements.iter().filter_map(|it| Some((it, uses::reference(it)?)));
        found.extend(
            start.chain(others).filter_map(|(element, it)| Some((*file, warning(element, it)?))),
        );
    }
    found
}
