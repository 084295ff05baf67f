//! The rules for BPMN. Each module converts one aspect of an element.

mod calls;
mod decisions;
mod events;
mod flows;
mod jobs;
mod mappings;
mod multi_instance;
mod user_tasks;

use std::path::Path;

use skep_feel::{Expression, Value, translate};
use skep_xml::Node;

use self::mappings::Mappings;
use crate::editor::Editor;
use crate::xml::{self, BPMN, Zeebe};
use crate::{Catalog, File};

/// Settings of the job executor, the history and Tasklist. Skep commits at every job and wait state.
const WITHOUT_EFFECT: [&str; 9] = [
    "async",
    "asyncBefore",
    "asyncAfter",
    "exclusive",
    "jobPriority",
    "historyTimeToLive",
    "isStartableInTasklist",
    "modelerTemplate",
    "modelerTemplateVersion",
];

/// Converts the executable processes of a file, and returns the forms that it has generated.
pub(crate) fn convert(editor: &mut Editor<'_>, catalog: &Catalog, path: &Path) -> Vec<File> {
    let (root, mut forms) = (editor.root, Vec::new());
    editor.take(root, "diagramRelationId");
    let is_used = |top: &Node<'_>| match xml::name(*top) {
        "process" => !matches!(top.attribute("isExecutable"), Some("false" | "0") | None),
        name => matches!(name, "message" | "signal" | "error" | "escalation"),
    };
    let is_standard = |it: &Node<'_>| it.tag_name().namespace() == Some(BPMN);
    for top in root.children().filter(is_standard).filter(is_used) {
        for node in top.descendants().filter(is_standard).filter(|it| is_host(*it)) {
            let mappings = Mappings::default();
            let (editor, forms) = (&mut *editor, &mut forms);
            Element { editor, catalog, path, forms, process: xml::id(top), node, mappings }
                .convert();
        }
        for node in top.descendants().filter(is_standard) {
            let host = node.ancestors().find(|it| is_host(*it)).unwrap_or(top);
            for name in editor.leftovers(node) {
                editor.todo(
                    host,
                    format!("`{name}` of Camunda 7 has no counterpart here; {}", advice(name)),
                );
            }
        }
    }
    forms
}

/// Whether the Modeler shows it as an element with extension properties.
fn is_host(node: Node<'_>) -> bool {
    let name = xml::name(node);
    ["Task", "Event", "Gateway", "Process"].iter().any(|it| name.ends_with(it))
        || matches!(name, "process" | "task" | "transaction" | "callActivity" | "sequenceFlow")
        || matches!(name, "message" | "signal" | "error" | "escalation")
}

fn advice(name: &str) -> &'static str {
    match name {
        "candidateStarterGroups" | "candidateStarterUsers" | "potentialStarter" => {
            "grant the permission CREATE_PROCESS_INSTANCE on the process"
        }
        "initiator" => "let the client pass the user as a variable",
        "connector" => "use a connector or a job worker",
        "errorEventDefinition" => "let the worker throw the BPMN error",
        "calledElementTenantId" | "decisionRefTenantId" => {
            "deploy the definition in the caller's tenant"
        }
        "caseRef" => "model the case as a process",
        "variableMappingClass" | "variableMappingDelegateExpression" => {
            "use input and output mappings"
        }
        _ => "remove it, or model its effect",
    }
}

/// The conversion of one element.
struct Element<'a, 'b> {
    editor: &'b mut Editor<'a>,
    catalog: &'b Catalog,
    path: &'b Path,
    forms: &'b mut Vec<File>,
    process: &'a str,
    node: Node<'a>,
    mappings: Mappings,
}

impl<'a> Element<'a, '_> {
    fn convert(mut self) {
        let node = self.node;
        let parts = node.children().filter(|it| xml::name(*it).ends_with("EventDefinition"));
        let parts: Vec<_> =
            parts.chain(xml::children(node, "multiInstanceLoopCharacteristics")).collect();
        for holder in parts.iter().chain([&node]) {
            WITHOUT_EFFECT.into_iter().for_each(|name| self.editor.drop_attribute(*holder, name));
        }
        self.parameters();
        match xml::name(node) {
            "process" => {
                let tag = self.take("versionTag");
                self.add_unless_empty(Zeebe::new("versionTag").with_some("value", tag));
                self.job_priority(node);
            }
            "businessRuleTask" if self.decision() => {}
            "serviceTask" | "sendTask" | "businessRuleTask" => self.service(node),
            "scriptTask" => self.script(),
            "userTask" => self.user_task(),
            "startEvent" => self.form(),
            "receiveTask" => self.mappings.receives = true,
            "callActivity" => self.call(),
            "exclusiveGateway" => self.order_flows(),
            "sequenceFlow" => self.condition(),
            "message" | "signal" | "error" | "escalation" => self.global(),
            _ => {}
        }
        for part in &parts {
            match xml::name(*part) {
                "multiInstanceLoopCharacteristics" => self.multi_instance(*part),
                _ => self.event(*part),
            }
        }
        self.write_mappings();
        self.listeners();
        self.properties("properties", "property", "name");
        for holder in parts.into_iter().chain([node]) {
            let cycles = xml::extensions(holder, "failedJobRetryTimeCycle");
            let unused: Vec<_> = cycles.filter(|it| !self.editor.is_removed(*it)).collect();
            unused.into_iter().for_each(|it| self.editor.drop_element(it));
        }
    }

    /// Moves `camunda:properties` into this Zeebe element.
    fn properties(&mut self, holder: &'static str, item: &'static str, key: &'static str) {
        let lists = xml::extensions(self.node, "properties");
        for list in lists.filter(|it| !self.editor.is_removed(*it)).collect::<Vec<_>>() {
            let items = xml::children(list, "property").filter_map(|it| {
                let name = xml::attribute(it, "name").or(xml::attribute(it, "id"))?;
                Some(Zeebe::new(item).with(key, name).with_some("value", it.attribute("value")))
            });
            self.add_unless_empty(Zeebe::new(holder).containing(items));
            self.editor.remove(list);
        }
    }

    fn take(&mut self, name: &str) -> Option<&'a str> {
        self.editor.take(self.node, name)
    }

    fn add(&mut self, extension: Zeebe) {
        self.editor.add(self.node, extension);
    }

    fn add_unless_empty(&mut self, extension: Zeebe) {
        self.editor.add_unless_empty(self.node, extension);
    }

    fn todo(&mut self, text: impl Into<String>) {
        self.editor.todo(self.node, text);
    }

    /// An attribute that may be static. JUEL without a translation stays, with a to-do.
    fn value(&mut self, what: &str, text: &str) -> String {
        match translate::has_juel(text) {
            true => self.expression(what, text.trim(), feel(text.trim())),
            false if text.trim_start().starts_with('=') => format!("={}", string(text)),
            false => text.to_owned(),
        }
    }

    /// An attribute with this translation of a text. Without one the text stays, with a to-do.
    fn expression(&mut self, what: &str, text: &str, feel: Option<String>) -> String {
        if feel.is_none() {
            self.todo(format!("{what} `{text}` has no exact translation; {REWRITE}"));
        }
        feel.map_or_else(|| text.to_owned(), |it| format!("={it}"))
    }

    /// `bindingType` and `versionTag`, from the attributes that start with this name.
    fn binding(&mut self, name: &str, extension: Zeebe) -> Zeebe {
        let [binding, version, tag] =
            ["Binding", "Version", "VersionTag"].map(|it| self.take(&format!("{name}{it}")));
        match (binding, tag) {
            (None | Some("latest"), _) => extension,
            (Some("deployment"), _) => extension.with("bindingType", "deployment"),
            (Some("versionTag"), Some(tag)) => extension
                .with("bindingType", "versionTag")
                .with("versionTag", self.value("the version tag", tag)),
            (Some(binding), _) => {
                let version = version.unwrap_or_default();
                self.todo(format!(
                    "the binding `{binding}` {version} has no counterpart; give that version a version tag, and bind to it"
                ));
                extension
            }
        }
    }
}

const REWRITE: &str = "write it in FEEL, or let a job worker compute it";

/// The translation of a text outside a completion condition, which alone sees the counters of a multi-instance activity.
fn feel(juel: &str) -> Option<String> {
    translate::from_juel(juel).filter(|it| !juel.contains("nrOf") || !it.contains("numberOf"))
}

/// The translation of a script.
fn script_feel(language: &str, script: &str) -> Option<String> {
    match language.trim().to_ascii_lowercase().as_str() {
        "feel" => Expression::parse(script).is_ok().then(|| script.to_owned()),
        "juel" => feel(script),
        _ => None,
    }
}

/// A string literal of FEEL.
fn string(text: &str) -> String {
    Value::from(text).to_json()
}

/// The variables that a FEEL expression reads.
fn variables(feel: &str) -> Vec<String> {
    let expression = Expression::parse(feel);
    expression.iter().flat_map(Expression::variables).map(ToString::to_string).collect()
}
