//! From the XML tree to processes. Everything wrong is collected, so that one deployment attempt
//! shows all of it.

mod ad_hoc;
mod attributes;
pub(crate) mod camunda;
pub(crate) mod camunda7;
mod compensation;
mod draft;
mod elements;
mod events;
mod extensions;
mod footprint;
mod globals;
mod listeners;
mod mappings;
mod multi_instance;
mod newer;
mod origin;
mod references;
mod rules;
mod scope;
mod skep_settings;
mod tag;
mod tasks;
mod tools;
mod user_tasks;
mod value;

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_xml::{Purpose, Report, Violation, Violations, shorten};

use crate::model::{Element, ElementIndex, ElementKind, Process, SequenceFlow};
use crate::xml::{BPMN, BPMN_FILE, Node, bpmn_children, is_bpmn};

use draft::ProcessDraft;
use globals::Globals;

/// Reads a whole file.
pub(crate) fn read(text: &str, purpose: Purpose) -> Result<Vec<Process>, Violations> {
    let document = skep_xml::read(text, &BPMN_FILE)?;
    let mut report = Report::new(text, &BPMN_FILE, purpose);
    let definitions = document.root_element();
    if !is_bpmn(definitions, "definitions") {
        return Err(Violations::of_file(0, origin::no_bpmn(definitions)));
    }
    check_ids(&mut report, definitions);
    let globals = Globals::read(&mut report, definitions);
    for global in bpmn_children(definitions).filter(|child| !is_bpmn(*child, "process")) {
        camunda::check(&mut report, global);
        camunda7::check(&mut report, global);
    }
    let executable = bpmn_children(definitions)
        .filter(|child| is_bpmn(*child, "process") && scope::is_true(*child, "isExecutable"));
    let mut drafts = Vec::new();
    for process in executable {
        let mut draft = scope::read(&mut report, process);
        elements::read(&mut report, &globals, &mut draft);
        rules::check(&mut report, &globals, &draft);
        camunda::check(&mut report, process);
        camunda7::check(&mut report, process);
        let warnings = report.take_warnings();
        drafts.push((draft, warnings));
    }
    if drafts.is_empty() {
        let reason =
            "the file has no executable process; set isExecutable=\"true\" on a bpmn:process";
        report.refuse(definitions, reason);
    }
    // A draft that cannot be finished has its reason in the report; keep the nodes until then.
    let mut processes = Vec::new();
    for (draft, warnings) in drafts {
        let node = draft.elements.first().map(|root| root.node);
        match finish(&report, draft, warnings) {
            Some(process) => processes.push(process),
            None if report.violations_count() == 0 => {
                let reason = "the process cannot be read; please report this file as a bug";
                report.refuse(node.unwrap_or(definitions), reason);
            }
            None => {}
        }
    }
    if report.violations_count() > 0 && origin::is_camunda_7(definitions) {
        report.refuse_file(
            "this is a model for Camunda 7; convert it with `skep convert`, then fix the violations that remain",
        );
    }
    report.finish()?;
    Ok(processes)
}

/// Ids of BPMN elements are there, unique in the file, and short enough to be keys.
fn check_ids(report: &mut Report, definitions: Node<'_>) {
    let mut seen = BTreeSet::new();
    let nodes = definitions.descendants().filter(|node| node.tag_name().namespace() == Some(BPMN));
    for node in nodes {
        let Some(id) = node.attribute("id") else { continue };
        if id.trim().is_empty() {
            report.refuse(node, "the id is empty; set a unique id");
        } else {
            report.check_id_length(node, id);
        }
        if !seen.insert(id) {
            let reason = format!("the id `{}` is used more than once in this file", shorten(id));
            report.refuse(node, reason);
        }
    }
}

/// Turns a draft without violations into a process; nothing if something is missing.
fn finish(report: &Report, draft: ProcessDraft<'_>, warnings: Vec<Violation>) -> Option<Process> {
    let bytes_estimate = footprint::estimate(&draft);
    let newer_construct = newer::find(&draft);
    let propagates_trace = draft.elements.first()?.settings.propagates_trace;
    let mut elements = Vec::with_capacity(draft.elements.len());
    for element in draft.elements {
        let id: Arc<str> = Arc::from(element.id);
        let name = element.node.attribute("name").filter(|name| !name.is_empty());
        elements.push(Element {
            name: name.map_or_else(|| Arc::clone(&id), Arc::from),
            id,
            line: report.line_of(element.node),
            kind: element.kind?,
            scope: element.scope,
            incoming: element.incoming,
            outgoing: element.outgoing,
            inputs: element.inputs,
            outputs: element.outputs,
            boundary_events: element.boundary_events,
            children: element.children,
            multi_instance: element.multi_instance,
            listeners: element.listeners,
            compensation_handler: element.compensation_handler,
            agent: element.agent,
            error_variables: element.settings.error_variables,
        });
    }
    let mut flows = Vec::with_capacity(draft.flows.len());
    for flow in draft.flows {
        flows.push(SequenceFlow {
            id: Arc::from(flow.id),
            source: flow.source?,
            target: flow.target?,
            condition: flow.condition,
        });
    }
    let ids = elements.iter().map(|element| Arc::clone(&element.id));
    let elements_by_id = ids.zip((0..).map(ElementIndex)).collect();
    let has_inclusive_joins = elements.iter().any(|element| {
        matches!(element.kind, ElementKind::InclusiveGateway(_)) && element.incoming.len() > 1
    });
    let has_compensation = elements.iter().any(|element| element.compensation_handler.is_some());
    let root = elements.first()?;
    Some(Process {
        has_inclusive_joins,
        has_compensation,
        propagates_trace,
        bytes_estimate,
        newer_construct,
        id: Arc::clone(&root.id),
        name: Arc::clone(&root.name),
        version_tag: draft.version_tag.unwrap_or_default(),
        start_form: draft.start_form,
        job_priority: draft.job_priority,
        elements,
        flows,
        elements_by_id,
        warnings,
    })
}
