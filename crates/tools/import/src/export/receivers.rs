//! Which messages the instances of each process can take, for the export of one process.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::Process;
use skep_bpmn::model::{ElementKind, EventDefinition, Value};

#[derive(Default)]
pub(super) struct Receivers {
    /// By process id. `None` stands for an expression.
    names: BTreeMap<String, BTreeSet<Option<String>>>,
    callees: BTreeMap<String, BTreeSet<Option<String>>>,
}

impl Receivers {
    pub(super) fn add(&mut self, process: &Process) {
        let text = |value: &Value| value.as_static().map(ToString::to_string);
        for element in &process.elements {
            if let ElementKind::CallActivity(call) = &element.kind {
                self.callees
                    .entry(process.id.to_string())
                    .or_default()
                    .insert(text(&call.process_id));
            } else if let Some(EventDefinition::Message(message)) = element.kind.event() {
                self.names.entry(process.id.to_string()).or_default().insert(text(&message.name));
            }
        }
    }

    /// The names for a process and those that it calls; `None` if it may be any.
    pub(super) fn names(&self, process_id: &str) -> Option<BTreeSet<&str>> {
        let (mut names, mut seen, mut open) = (BTreeSet::new(), BTreeSet::new(), vec![process_id]);
        while let Some(id) = open.pop() {
            if seen.insert(id) {
                for name in self.names.get(id).into_iter().flatten() {
                    names.insert(name.as_deref()?);
                }
                for callee in self.callees.get(id).into_iter().flatten() {
                    open.push(callee.as_deref()?);
                }
            }
        }
        Some(names)
    }
}
