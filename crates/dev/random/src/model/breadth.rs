//! What few models have, and all may: event sub-processes, markers, listeners, inclusive and ad-hoc parts, escalations,
//! links, compensation and conditions.

use super::{ERRORS, ESCALATIONS, SIGNAL, Writer};
use crate::bpmn::{Pending, Scope, escape, extensions, timer};

/// Awaited by event sub-processes only: an element instance waits for one name once.
const EVENT_MESSAGES: &[&str] = &["m4", "m5"];

impl Writer<'_> {
    /// A marker that makes an activity run for each item of a small collection.
    pub(super) fn marker(&mut self) -> String {
        if !self.chance.percent(12) {
            return String::new();
        }
        let sequential = self.chance.percent(40);
        let items =
            self.chance.pick(&["=[1, 2, 3]", "=[x, decision]", "=[]", "=for i in 1..x return i"]);
        let element = self.chance.pick(&["", r#" inputElement="item""#]);
        let output = self.chance.pick(&["", r#" outputCollection="collected" outputElement="=y""#]);
        let until = self.chance.pick(&[
            "",
            "<completionCondition>=numberOfCompletedInstances >= 2</completionCondition>",
            "<completionCondition>=numberOfActiveInstances = 0</completionCondition>",
        ]);
        let characteristics = extensions(&format!(
            r#"<z:loopCharacteristics inputCollection="{items}"{element}{output}/>"#
        ));
        format!(
            r#"<multiInstanceLoopCharacteristics isSequential="{sequential}">{characteristics}{until}</multiInstanceLoopCharacteristics>"#
        )
    }

    /// Jobs before and behind an element.
    pub(super) fn listeners(&mut self) -> String {
        if !self.chance.percent(10) {
            return String::new();
        }
        let events = self.chance.pick(&[&["start"][..], &["end"], &["start", "end"]]);
        let listener =
            |event: &&str| format!(r#"<z:executionListener eventType="{event}" type="t3"/>"#);
        let listeners: String = events.iter().map(listener).collect();
        format!("<z:executionListeners>{listeners}</z:executionListeners>")
    }

    /// What a user task that the engine keeps has besides its mappings.
    pub(super) fn native_user_task(&mut self) -> String {
        let assigned = self.chance.pick(&["", r#"<z:assignmentDefinition assignee="anna"/>"#]);
        let listeners = if self.chance.percent(40) {
            let event = self.chance.pick(&["creating", "assigning", "completing", "canceling"]);
            format!(
                r#"<z:taskListeners><z:taskListener eventType="{event}" type="t2"/></z:taskListeners>"#
            )
        } else {
            String::new()
        };
        format!("<z:userTask/>{assigned}{listeners}")
    }

    /// Event sub-processes of a scope, which end by themselves.
    pub(super) fn event_sub_processes(&mut self, scope: &mut Scope, depth: usize) {
        let mut messages = EVENT_MESSAGES.to_vec();
        let mut catches_errors = false;
        let mut catches_escalations = false;
        while self.budget > 2 && self.chance.percent(18) {
            let interrupting = self.chance.percent(40);
            let (definition, interrupting) = match self.chance.below(6) {
                5 => (self.condition(), true),
                0 if !messages.is_empty() => {
                    let at = self.chance.below(messages.len());
                    (self.message_trigger(messages.remove(at)), interrupting)
                }
                1 if !catches_errors => {
                    catches_errors = true;
                    ("<errorEventDefinition/>".to_owned(), true)
                }
                2 if !catches_escalations => {
                    catches_escalations = true;
                    ("<escalationEventDefinition/>".to_owned(), interrupting)
                }
                _ if interrupting => (timer("timeDuration", "PT3H"), true),
                _ => (timer("timeCycle", "R2/PT30M"), false),
            };
            let id = self.id("event_sub");
            let start = self.id("event_start");
            let mut inside = Scope::default();
            let outer = self.hushed;
            self.hushed |= !interrupting && definition.contains("<escalation");
            inside.node(
                "startEvent",
                &format!(r#"id="{start}" isInterrupting="{interrupting}""#),
                &definition,
            );
            let from = Pending::behind(&start);
            if let Some(end) = self.chain(&mut inside, from, depth + 2, true) {
                self.end(&mut inside, &end);
            }
            self.hushed = outer;
            let attributes = format!(r#"id="{id}" triggeredByEvent="true""#);
            scope.node("subProcess", &attributes, &inside.finish());
        }
    }

    /// An inclusive fork whose branches all come to its join.
    pub(super) fn inclusive(&mut self, scope: &mut Scope, from: &Pending, depth: usize) -> Pending {
        let fork = self.id("choice");
        let default = format!("{fork}_default");
        scope.node("inclusiveGateway", &format!(r#"id="{fork}" default="{default}""#), "");
        scope.connect(from, &fork);
        let join = self.id("gather");
        scope.node("inclusiveGateway", &format!(r#"id="{join}""#), "");
        for branch in 0..2 + self.chance.below(2) {
            let mut start = Pending::behind(&fork);
            if branch == 0 {
                start.flow = Some(default.clone());
            } else {
                start.flow = Some(format!("{fork}_{branch}"));
                start.condition = Some(format!("decision >= {branch}"));
            }
            if let Some(exit) = self.chain(scope, start, depth + 1, self.chance_to_end()) {
                scope.connect(&exit, &join);
            }
        }
        // Somebody has to come there.
        let direct = Pending {
            flow: Some(format!("{fork}_direct")),
            condition: Some("true".to_owned()),
            ..Pending::behind(&fork)
        };
        scope.connect(&direct, &join);
        Pending::behind(&join)
    }

    fn chance_to_end(&self) -> bool {
        self.budget.is_multiple_of(3)
    }

    /// An ad-hoc sub-process whose activities all begin.
    pub(super) fn ad_hoc(&mut self, scope: &mut Scope, from: &Pending) -> Pending {
        let mut inside = Scope::default();
        let mut ids = Vec::new();
        for _ in 0..1 + self.chance.below(3) {
            let id = self.id("chosen");
            let job = extensions(r#"<z:taskDefinition type="t1"/>"#);
            inside.node("serviceTask", &format!(r#"id="{id}""#), &job);
            ids.push(format!("\"{id}\""));
        }
        let condition =
            self.chance.pick(&["", "<completionCondition>=x &gt; 0</completionCondition>"]);
        // An expression chooses, or a worker.
        let (attributes, condition) = if self.chance.percent(60) {
            let chosen = escape(&format!("=[{}]", ids.join(", ")));
            let output = r#"outputCollection="chosen" outputElement="=x""#;
            (format!(r#"<z:adHoc activeElementsCollection="{chosen}" {output}/>"#), condition)
        } else {
            (r#"<z:taskDefinition type="t2"/>"#.to_owned(), "")
        };
        let inner = extensions(&attributes) + &inside.finish() + condition;
        let more = self.chance.pick(&["", r#" cancelRemainingInstances="false""#]);
        Pending::behind(&self.add(scope, from, ("adHocSubProcess", "ad_hoc"), more, &inner))
    }

    /// An event that throws something, with whatever it leads to.
    pub(super) fn throwing(&mut self, scope: &mut Scope, from: &Pending) -> Pending {
        let inner = match self.chance.below(5) {
            0 => format!(
                r#"{}<signalEventDefinition signalRef="signal"/>"#,
                extensions(r#"<z:ioMapping><z:input source="=x" target="x"/></z:ioMapping>"#)
            ),
            1 => extensions(&self.job()) + "<messageEventDefinition/>",
            2 => "<compensateEventDefinition/>".to_owned(),
            3 => return self.link(scope, from),
            _ => {
                let code = self.chance.pick(ESCALATIONS);
                self.escalation(code)
            }
        };
        Pending::behind(&self.add(scope, from, ("intermediateThrowEvent", "tell"), "", &inner))
    }

    /// What makes an event throw an escalation, where that comes to an end.
    pub(super) fn escalation(&self, code: &str) -> String {
        if self.hushed {
            return String::new();
        }
        format!(r#"<escalationEventDefinition escalationRef="escalation_{code}"/>"#)
    }

    fn link(&mut self, scope: &mut Scope, from: &Pending) -> Pending {
        let there = self.id("there");
        let definition = format!(r#"<linkEventDefinition name="to_{there}"/>"#);
        self.add(scope, from, ("intermediateThrowEvent", "away"), "", &definition);
        scope.node("intermediateCatchEvent", &format!(r#"id="{there}""#), &definition);
        Pending::behind(&there)
    }

    /// A boundary event that says who compensates an activity.
    pub(super) fn compensation(&mut self, scope: &mut Scope, host: &str) {
        if !self.chance.percent(12) {
            return;
        }
        let boundary = self.id("undo");
        let attributes = format!(r#"id="{boundary}" attachedToRef="{host}""#);
        scope.node("boundaryEvent", &attributes, "<compensateEventDefinition/>");
        let handler = self.id("handler");
        let association =
            format!(r#"id="{boundary}_{handler}" sourceRef="{boundary}" targetRef="{handler}""#);
        scope.node("association", &association, "");
        let attributes = format!(r#"id="{handler}" isForCompensation="true""#);
        let (tag, inner) =
            self.chance.pick(&[("serviceTask", r#"<z:taskDefinition type="t2"/>"#), ("task", "")]);
        scope.node(tag, &attributes, &extensions(inner));
    }

    pub(super) fn condition(&mut self) -> String {
        let condition =
            self.chance.pick(&["=x != null", "=x &gt; 1", "=decision = x or x != null"]);
        format!(
            "<conditionalEventDefinition><condition>{condition}</condition></conditionalEventDefinition>"
        )
    }

    /// Errors, escalations and the signal that events refer to.
    pub(super) fn shared(&self) -> String {
        let mut globals = String::new();
        for code in ERRORS {
            globals += &format!("<error id=\"error_{code}\" errorCode=\"{code}\"/>\n");
        }
        for code in ESCALATIONS {
            globals +=
                &format!("<escalation id=\"escalation_{code}\" escalationCode=\"{code}\"/>\n");
        }
        globals + &format!("<signal id=\"signal\" name=\"{SIGNAL}\"/>\n")
    }
}
