//! Deadlock warnings. A model is written as chains of ids, whose prefixes are the kinds of its elements.

mod conditions;
mod corpora;
mod flows;
mod oracle;
mod scale;
mod scopes;

use std::collections::BTreeMap;

use skep_bpmn::Violation;
use skep_bpmn::deadlock::DeadlockCheck;

use crate::common::{accepted, extensions, flow, flow_if, job, message, process_and};

const TIMER: &str =
    "<timerEventDefinition><timeDuration>PT1H</timeDuration></timerEventDefinition>";
const MESSAGE: &str = r#"<messageEventDefinition messageRef="message"/>"#;
const SIGNAL: &str = r#"<signalEventDefinition signalRef="signal"/>"#;
const ERROR: &str = r#"<errorEventDefinition errorRef="failure"/>"#;
const ESCALATION: &str = r#"<escalationEventDefinition escalationRef="escalation"/>"#;

fn escaped(text: &str) -> String {
    text.replace('<', "&lt;").replace('"', "&quot;")
}

/// The inside of a scope: `start -> xor -> {x} a; xor -> b`. A flow has the id `source_target`, and the one of a split
/// without a condition is its default. `others` has the elements that no prefix describes.
fn scope(chains: &str, others: &str) -> String {
    let (mut flows, mut defaults) = (String::new(), BTreeMap::new());
    for chain in chains.split(';') {
        let mut source = None;
        for part in chain.split("->").map(str::trim) {
            let split = part.strip_prefix('{').and_then(|it| it.rsplit_once("} "));
            let (condition, target) = split.map_or((None, part), |(it, id)| (Some(it), id));
            defaults.entry(target).or_insert_with(String::new);
            let Some(source) = source.replace(target) else { continue };
            let id = format!("{source}_{target}");
            if flows.contains(&format!(r#" id="{id}""#)) {
                continue;
            }
            if let Some(condition) = condition {
                flows += &flow_if(&id, source, target, &format!("={}", escaped(condition)));
            } else {
                flows += &flow(&id, source, target);
                defaults.insert(source, format!(r#"default="{id}""#));
            }
            flows.push('\n');
        }
    }
    defaults.retain(|id, _| !others.contains(&format!(r#" id="{id}""#)));
    let elements = defaults.iter().map(|(id, default)| {
        match id.trim_end_matches(|it: char| it.is_ascii_digit() || it == '_') {
            "start" => event("startEvent", id, ""),
            "end" => event("endEvent", id, ""),
            "terminate" => event("endEvent", id, "<terminateEventDefinition/>"),
            "error" => event("endEvent", id, ERROR),
            "escalate" => event("intermediateThrowEvent", id, ESCALATION),
            "timer" => event("intermediateCatchEvent", id, TIMER),
            "xor" => format!(r#"<exclusiveGateway id="{id}" {default}/>"#),
            "or" => format!(r#"<inclusiveGateway id="{id}" {default}/>"#),
            "and" | "join" => event("parallelGateway", id, ""),
            "race" => event("eventBasedGateway", id, ""),
            "task" => event("task", id, ""),
            _ => job(id),
        }
    });
    format!("{}\n{others}\n{flows}", elements.collect::<Vec<_>>().join("\n"))
}

fn event(tag: &str, id: &str, inside: &str) -> String {
    format!(r#"<{tag} id="{id}">{inside}</{tag}>"#)
}

fn boundary(id: &str, host: &str, interrupts: bool, definition: &str) -> String {
    format!(
        r#"<boundaryEvent id="{id}" attachedToRef="{host}" cancelActivity="{interrupts}">{definition}</boundaryEvent>"#
    )
}

/// An event sub-process whose chains begin at `trigger`.
fn event_sub_process(interrupts: bool, definition: &str, chains: &str) -> String {
    let start = format!(
        r#"<startEvent id="trigger" isInterrupting="{interrupts}">{definition}</startEvent>"#
    );
    format!(
        r#"<subProcess id="handler" triggeredByEvent="true">{}</subProcess>"#,
        scope(chains, &start)
    )
}

fn script(id: &str, variable: &str, expression: &str) -> String {
    let script =
        format!(r#"<z:script expression="={}" resultVariable="{variable}"/>"#, escaped(expression));
    event("scriptTask", id, &extensions(&script))
}

fn model(chains: &str, others: &str) -> String {
    let globals = message("message", "message")
        + r#"<signal id="signal" name="signal"/><error id="failure" errorCode="E"/>
        <escalation id="escalation" escalationCode="L"/>"#;
    process_and(&scope(chains, others), &globals)
}

fn warnings(xml: &str) -> Vec<Violation> {
    DeadlockCheck::default().warnings(&accepted(xml))
}

#[track_caller]
fn assert_sound(chains: &str, others: &str) {
    assert_eq!(warnings(&model(chains, others)), [], "{chains}");
}

/// The only warning is at `join`, and contains this text.
#[track_caller]
fn assert_deadlock(chains: &str, others: &str, text: &str) {
    let warnings = warnings(&model(chains, others));
    let is_expected = |it: &Violation| it.element_id == "join" && it.reason.contains(text);
    assert!(
        matches!(&warnings[..], [it] if is_expected(it)),
        "`{text}` in {chains}: {warnings:#?}"
    );
}
