//! The job types that a model can create.

use std::collections::BTreeSet;

use crate::xml::{BPMN_FILE, Node, ZEEBE, is_bpmn};

/// The job type of a user task without `zeebe:userTask`.
pub const USER_TASK: &str = "io.camunda.zeebe:userTask";

/// The job types of tasks, events and listeners.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobTypes {
    /// Those that are written out.
    pub names: BTreeSet<String>,
    /// Whether an expression computes a further one.
    pub has_expressions: bool,
}

fn zeebe_name<'a>(node: Node<'a>) -> Option<&'a str> {
    (node.tag_name().namespace() == Some(ZEEBE)).then(|| node.tag_name().name())
}

impl JobTypes {
    /// Adds those of one process of a file; `None` if it is not XML.
    #[must_use]
    pub fn add_process(mut self, xml: &str, process_id: &str) -> Option<Self> {
        let document = skep_xml::read(xml, &BPMN_FILE).ok()?;
        let processes = document.root_element().children().filter(|it| is_bpmn(*it, "process"));
        let process = processes.filter(|it| it.attribute("id").map(str::trim) == Some(process_id));
        for node in process.flat_map(|it| it.descendants()) {
            if let Some("taskDefinition" | "executionListener" | "taskListener") = zeebe_name(node)
            {
                self.add(node.attribute("type").unwrap_or_default());
            } else if is_bpmn(node, "userTask")
                && !node.descendants().any(|it| zeebe_name(it) == Some("userTask"))
            {
                self.add(USER_TASK);
            }
        }
        Some(self)
    }

    fn add(&mut self, text: &str) {
        let name = match text.trim_start().strip_prefix('=') {
            None => Some(text),
            Some(feel) => {
                let literal = feel.trim().strip_prefix('"').and_then(|it| it.strip_suffix('"'));
                literal.filter(|it| !it.contains(['"', '\\']))
            }
        };
        self.has_expressions |= name.is_none();
        self.names.extend(name.map(str::to_owned));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_listeners_and_string_literals_have_names() {
        let xml = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
          <process id="p"><z:executionListener type="audit"/><userTask/><z:taskDefinition type='= "pay"'/></process>
          <process id="q"><userTask><z:userTask/><z:taskListener type="check"/></userTask>
            <z:taskDefinition type='="a" + b + "c"'/></process></definitions>"#;
        let of = |id| JobTypes::default().add_process(xml, id).expect("XML");
        assert!(of("p").names.iter().eq(["audit", USER_TASK, "pay"]) && !of("p").has_expressions);
        assert!(of("q").names.iter().eq(["check"]) && of("q").has_expressions);
    }
}
