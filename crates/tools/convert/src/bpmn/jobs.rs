//! External tasks, delegates, scripts and listeners, which become jobs.
//!
//! The headers of a job have the class, expression or script that its worker replaces.

use skep_bpmn::retry_policy::BACKOFF;
use skep_feel::translate;
use skep_xml::{Node, text_of};

use super::{Element, feel, script_feel, string};
use crate::xml::{self, Zeebe};

/// Java code or a script, with the header that has it.
type Code<'a> = (&'static str, &'a str);

fn header(key: &str, value: &str) -> Zeebe {
    Zeebe::new("header").with("key", key).with("value", value)
}

/// The text inside `${...}`.
fn inside(juel: &str) -> Option<&str> {
    let juel = juel.trim();
    juel.strip_prefix("${").or_else(|| juel.strip_prefix("#{"))?.strip_suffix('}').map(str::trim)
}

/// The name and the JUEL in `${execution.setVariable('name', value)}`.
fn assignment(juel: &str) -> Option<(&str, String)> {
    let arguments = inside(juel)?.strip_prefix("execution.setVariable(")?.strip_suffix(')')?;
    let (name, value) = arguments.split_once(',')?;
    let name = name.trim().strip_prefix(['\'', '"'])?.strip_suffix(['\'', '"'])?;
    Some((name, format!("${{{value}}}")))
}

impl<'a> Element<'a, '_> {
    /// A task or message throw event. `holder` has its attributes.
    pub(super) fn service(&mut self, holder: Node<'a>) {
        let [kind, topic, result, old_result] =
            ["type", "topic", "resultVariable", "resultVariableName"]
                .map(|it| self.editor.take(holder, it));
        let (result, code) = (result.or(old_result), self.take_code(holder));
        if let Some(("expression", juel)) = code
            && xml::name(self.node) == "serviceTask"
            && self.evaluate_in_engine(juel, result)
        {
            return;
        }
        self.mappings.receives = true;
        match (kind, topic, code) {
            (Some(kind), Some(topic), _) if kind.eq_ignore_ascii_case("external") => {
                let job_type = self.value("the topic", topic);
                self.add(Zeebe::new("taskDefinition").with("type", job_type));
                self.properties("taskHeaders", "header", "key");
            }
            (None, _, Some(code)) => {
                let mut headers = vec![header(code.0, code.1)];
                headers.extend(result.map(|it| header("resultVariable", it)));
                self.job(self.job_type(code, ""), headers);
            }
            (Some(kind), ..) => self.todo(format!(
                "the task type `{kind}` has no counterpart; use a connector or a job worker"
            )),
            // Lint reports that it has no job type.
            (None, _, None) => {}
        }
        self.job_priority(holder);
        for field in xml::extensions(holder, "field") {
            let Some((name, text)) = field_of(field) else { continue };
            if translate::has_juel(&text) {
                let source = self.expression("the field", &text, feel(&text));
                self.mappings.inputs.push((source, name.to_owned()));
            } else if !text.is_empty() {
                self.add(Zeebe::new("taskHeaders").containing([header(name, &text)]));
            }
            self.editor.remove(field);
        }
    }

    pub(super) fn job_priority(&mut self, holder: Node<'a>) {
        let priority =
            self.editor.take(holder, "taskPriority").map(|it| self.value("the priority", it));
        self.add_unless_empty(Zeebe::new("jobPriorityDefinition").with_some("priority", priority));
    }

    /// Turns a service task whose expression calls no Java into a script task. Returns whether it could.
    fn evaluate_in_engine(&mut self, juel: &str, result: Option<&str>) -> bool {
        let assigned = assignment(juel).filter(|_| result.is_none());
        let (result, juel) =
            assigned.map_or((result, juel.trim().to_owned()), |(name, it)| (Some(name), it));
        let Some(feel) = feel(&juel) else { return false };
        // A name could be a bean, whose getter has an effect.
        if result.is_none() && !super::variables(&feel).is_empty() {
            return false;
        }
        self.editor.rename(self.node, if result.is_some() { "scriptTask" } else { "task" });
        result.into_iter().for_each(|it| self.inline_script(&feel, it));
        true
    }

    fn inline_script(&mut self, feel: &str, result: &str) {
        self.add(
            Zeebe::new("script")
                .with("expression", format!("={feel}"))
                .with("resultVariable", result),
        );
        self.mappings.result = Some((result.to_owned(), None));
    }

    pub(super) fn script(&mut self) {
        let language = self.editor.take_standard(self.node, "scriptFormat").unwrap_or("juel");
        let result = self.take("resultVariable").or(self.take("resultVariableName"));
        let (resource, body) = (self.take("resource"), xml::child(self.node, "script"));
        let script = body.map(text_of).unwrap_or_default();
        body.into_iter().for_each(|it| self.editor.remove(it));
        let assigned = assignment(&script)
            .filter(|_| result.is_none() && language.eq_ignore_ascii_case("juel"));
        let (target, source) =
            assigned.map_or((result, script.clone()), |(name, it)| (Some(name), it));
        if let (Some(feel), Some(target), None) = (script_feel(language, &source), target, resource)
        {
            return self.inline_script(&feel, target);
        }
        let code = resource.map_or(("script", script.as_str()), |it| ("resource", it));
        let mut headers = vec![header(code.0, code.1), header("language", language)];
        headers.extend(result.map(|it| header("resultVariable", it)));
        self.mappings.receives = true;
        self.job(self.job_type(code, ""), headers);
    }

    /// Adds a job that replaces code of the engine, so it takes over the job executor's retries.
    fn job(&mut self, job_type: String, mut headers: Vec<Zeebe>) {
        let mut definition = Zeebe::new("taskDefinition").with("type", job_type);
        for cycle in xml::extensions(self.node, "failedJobRetryTimeCycle").take(1) {
            let text = text_of(cycle);
            let parts = text.strip_prefix('R').and_then(|it| it.split_once('/'));
            match parts.filter(|(count, backoff)| count.parse::<u16>().is_ok() && !backoff.contains(['/', ',', '{'])) {
                Some((count, backoff)) => {
                    definition = definition.with("retries", count);
                    headers.push(header(BACKOFF, backoff));
                }
                None if text.is_empty() => {}
                None => self.todo(format!(
                    "the retry cycle `{text}` has no exact counterpart; set the retries and the header {BACKOFF}"
                )),
            }
            self.editor.remove(cycle);
        }
        self.add(definition);
        self.add(Zeebe::new("taskHeaders").containing(headers));
    }

    fn take_code(&mut self, holder: Node<'a>) -> Option<Code<'a>> {
        let all = CODE.map(|key| Some((key, self.editor.take(holder, key)?)));
        all.into_iter().flatten().next()
    }

    /// The class, the bean, or the bean and its method. Other code gets a type of its own.
    fn job_type(&self, (key, text): Code<'_>, suffix: &str) -> String {
        let called = match key {
            "class" => Some(text.trim()),
            "delegateExpression" | "expression" => inside(text).and_then(|it| it.split('(').next()),
            _ => None,
        };
        let is_path = |it: &&str| it.chars().all(|it| it.is_alphanumeric() || "._$".contains(it));
        let is_shared =
            |it: &&str| !it.is_empty() && !it.starts_with("execution.") && !it.starts_with("task.");
        let own = || format!("{}.{}{suffix}", self.process, xml::id(self.node));
        called.filter(is_path).filter(is_shared).map_or_else(own, str::to_owned)
    }

    pub(super) fn listeners(&mut self) {
        let host = xml::name(self.node);
        let mut all: Vec<_> = xml::extensions(self.node, "executionListener").collect();
        all.sort_by_key(|it| it.attribute("event") != Some("start"));
        all.extend(xml::extensions(self.node, "taskListener"));
        let mut types = std::collections::BTreeSet::new();
        for (number, listener) in (1..).zip(all) {
            let (name, event) =
                (xml::name(listener), listener.attribute("event").unwrap_or_default());
            let event_type = match (name, event) {
                _ if host == "sequenceFlow" => None,
                // They have no other, and nothing happens between their start and their end.
                ("executionListener", "start")
                    if matches!(host, "startEvent" | "boundaryEvent") =>
                {
                    Some("end")
                }
                ("executionListener", "start") => Some("start"),
                ("executionListener", "end") if !host.ends_with("Gateway") => Some("end"),
                ("taskListener", "create") => Some("creating"),
                ("taskListener", "assignment") => Some("assigning"),
                ("taskListener", "update") => Some("updating"),
                ("taskListener", "complete") => Some("completing"),
                ("taskListener", "delete") => Some("canceling"),
                _ => None,
            };
            let Some((event_type, (code, headers))) = event_type.zip(listener_code(listener))
            else {
                let text = format!(
                    "the {name} for `{event}` has no counterpart here; move it to a neighbouring element or a task"
                );
                self.editor.keep(self.node, listener, text);
                continue;
            };
            let mut job_type = self.job_type((code.0, &code.1), &format!(".{event}"));
            // An element can have one listener of a type for each event.
            if !types.insert((event_type, job_type.clone())) {
                job_type += &format!(".{number}");
            }
            let (holder, item) = match name {
                "taskListener" => ("taskListeners", "taskListener"),
                _ => ("executionListeners", "executionListener"),
            };
            let item = Zeebe::new(item).with("eventType", event_type).with("type", job_type);
            self.add(
                Zeebe::new(holder)
                    .containing([item.containing([Zeebe::new("taskHeaders").containing(headers)])]),
            );
            self.editor.remove(listener);
        }
    }
}

const CODE: [&str; 3] = ["class", "delegateExpression", "expression"];

/// The code of a listener, and the headers of its job. Nothing if a field is an expression, because a listener has no input
/// mappings.
fn listener_code(listener: Node<'_>) -> Option<((&'static str, String), Vec<Zeebe>)> {
    let script = xml::child(listener, "script");
    let code = match script {
        Some(it) => xml::attribute(it, "resource")
            .map_or(("script", text_of(it)), |it| ("resource", it.to_owned())),
        None => CODE
            .into_iter()
            .find_map(|key| Some((key, xml::attribute(listener, key)?.to_owned())))?,
    };
    let mut headers = vec![header(code.0, &code.1)];
    headers.extend(
        script.and_then(|it| it.attribute("scriptFormat")).map(|it| header("language", it)),
    );
    for field in xml::children(listener, "field") {
        let (name, text) = field_of(field).filter(|(_, text)| !translate::has_juel(text))?;
        headers.extend((!text.is_empty()).then(|| header(name, &text)));
    }
    Some((code, headers))
}

/// The name and the text of an injected field. A string that looks like JUEL becomes the JUEL for that string.
fn field_of<'a>(field: Node<'a>) -> Option<(&'a str, String)> {
    let text = |attribute, child| {
        field
            .attribute(attribute)
            .map(str::to_owned)
            .or_else(|| xml::child(field, child).map(text_of))
    };
    let constant = text("stringValue", "string");
    let constant = constant
        .map(|it| if translate::has_juel(&it) { format!("${{{}}}", string(&it)) } else { it });
    Some((xml::attribute(field, "name")?, constant.or_else(|| text("expression", "expression"))?))
}
