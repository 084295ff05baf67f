//! The BPMN file of blocks.

use std::fmt::Write;

use super::blocks::*;

/// Where a token is that has no element before it yet.
#[derive(Clone)]
struct Exit {
    source: String,
    /// Ids of flows are named by gateways for their default.
    flow: Option<String>,
    condition: Option<String>,
}

impl Exit {
    fn of(source: &str) -> Self {
        Self { source: source.to_owned(), flow: None, condition: None }
    }
}

#[derive(Default)]
struct File {
    /// What is written of the scope at hand.
    body: String,
    processes: String,
    globals: String,
    flows: usize,
}

/// All processes of a model.
pub(super) fn of(process: &Scope) -> String {
    let mut file = File::default();
    file.process("main", process);
    for code in ["E1", "E2"] {
        let _ = writeln!(file.globals, r#"<error id="{code}" errorCode="{code}"/>"#);
    }
    for code in ["L1", "L2"] {
        let _ = writeln!(file.globals, r#"<escalation id="{code}" escalationCode="{code}"/>"#);
    }
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0" id="definitions" targetNamespace="urn:blocks">
{}{}</definitions>"#,
        file.processes, file.globals
    )
}

fn extensions(inner: &str) -> String {
    format!("<extensionElements>{inner}</extensionElements>")
}

const WORK: &str = r#"<z:taskDefinition type="work"/>"#;

impl File {
    fn process(&mut self, id: &str, process: &Scope) {
        let inside = self.scope(process);
        let _ = writeln!(
            self.processes,
            "<process id=\"{id}\" isExecutable=\"true\">\n{inside}</process>"
        );
    }

    fn node(&mut self, tag: &str, attributes: &str, inner: &str) {
        let _ = writeln!(self.body, "<{tag} {attributes}>{inner}</{tag}>");
    }

    fn connect(&mut self, from: &Exit, target: &str) {
        self.flows += 1;
        let id = from.flow.clone().unwrap_or_else(|| format!("flow{}", self.flows));
        let condition = from
            .condition
            .as_ref()
            .map(|condition| format!("<conditionExpression>={condition}</conditionExpression>"));
        let attributes = format!(r#"id="{id}" sourceRef="{}" targetRef="{target}""#, from.source);
        self.node("sequenceFlow", &attributes, &condition.unwrap_or_default());
    }

    /// An element behind an exit.
    fn add(&mut self, from: &Exit, tag: &str, id: &str, inner: &str) -> Exit {
        self.node(tag, &format!(r#"id="{id}""#), inner);
        self.connect(from, id);
        Exit::of(id)
    }

    fn scope(&mut self, scope: &Scope) -> String {
        let outside = std::mem::take(&mut self.body);
        self.node("startEvent", &format!(r#"id="{}""#, scope.start), "");
        self.chain(&scope.path, Exit::of(&scope.start));
        for event in &scope.events {
            let around = std::mem::take(&mut self.body);
            let attributes =
                format!(r#"id="{}" isInterrupting="{}""#, event.start, event.interrupting);
            let definition = self.trigger(&event.start, event.trigger);
            self.node("startEvent", &attributes, &definition);
            self.chain(&event.path, Exit::of(&event.start));
            let inside = std::mem::replace(&mut self.body, around);
            let attributes = format!(r#"id="{}" triggeredByEvent="true""#, event.id);
            self.node("subProcess", &attributes, &inside);
        }
        std::mem::replace(&mut self.body, outside)
    }

    /// Where the chain leads on, if it does not end.
    fn chain(&mut self, chain: &Chain, from: Exit) -> Option<Exit> {
        let mut at = from;
        for block in &chain.blocks {
            at = self.block(block, &at);
        }
        let Some(end) = &chain.end else { return Some(at) };
        self.add(&at, "endEvent", &end.id, &thrown(end.thrown));
        None
    }

    fn block(&mut self, block: &Block, from: &Exit) -> Exit {
        match block {
            Block::Activity(activity) => self.activity(activity, from),
            Block::Catch { id, trigger } => {
                let definition = self.trigger(id, *trigger);
                self.add(from, "intermediateCatchEvent", id, &definition)
            }
            Block::Throw { id, thrown: what } => {
                self.add(from, "intermediateThrowEvent", id, &thrown(*what))
            }
            Block::Link { away, there } => {
                let definition = format!(r#"<linkEventDefinition name="{there}"/>"#);
                self.add(from, "intermediateThrowEvent", away, &definition);
                self.node("intermediateCatchEvent", &format!(r#"id="{there}""#), &definition);
                Exit::of(there)
            }
            Block::First { gateway, events, merge } => {
                let behind = self.add(from, "eventBasedGateway", gateway, "");
                self.node("exclusiveGateway", &format!(r#"id="{merge}""#), "");
                for (id, trigger, path) in events {
                    let definition = self.trigger(id, *trigger);
                    let event = self.add(&behind, "intermediateCatchEvent", id, &definition);
                    self.into(path, event, merge);
                }
                Exit::of(merge)
            }
            Block::Exclusive { split, branches, merge } => {
                let count = branches.len();
                let condition = |at: usize| format!("modulo(choice, {count}) = {at}");
                self.choose("exclusiveGateway", from, (split, merge), branches, &condition)
            }
            Block::Inclusive { fork, branches, join } => {
                let condition =
                    |at: usize| format!("modulo(floor(choice / {}), 2) = 1", 1 << (at - 1));
                self.choose("inclusiveGateway", from, (fork, join), branches, &condition)
            }
            Block::Parallel { fork, branches, join } => {
                let behind = self.add(from, "parallelGateway", fork, "");
                self.node("parallelGateway", &format!(r#"id="{join}""#), "");
                for branch in branches {
                    self.into(branch, behind.clone(), join);
                }
                Exit::of(join)
            }
            Block::Repeat { head, body, split } => {
                let begin = self.add(from, "exclusiveGateway", head, "");
                if let Some(end) = self.chain(body, begin) {
                    self.connect(&end, split);
                }
                let out = format!("{split}_out");
                self.node("exclusiveGateway", &format!(r#"id="{split}" default="{out}""#), "");
                let condition = Some("modulo(choice, 3) = 0".to_owned());
                self.connect(&Exit { condition, ..Exit::of(split) }, head);
                Exit { flow: Some(out), ..Exit::of(split) }
            }
        }
    }

    /// A gateway with conditions, its branches, and the gateway where they meet.
    fn choose(
        &mut self,
        tag: &str,
        from: &Exit,
        (split, merge): (&str, &str),
        branches: &[Chain],
        condition: &dyn Fn(usize) -> String,
    ) -> Exit {
        let default = format!("{split}_default");
        self.node(tag, &format!(r#"id="{split}" default="{default}""#), "");
        self.connect(from, split);
        self.node(tag, &format!(r#"id="{merge}""#), "");
        for (at, branch) in branches.iter().enumerate() {
            let begin = Exit {
                source: split.to_owned(),
                flow: (at == 0).then(|| default.clone()),
                condition: (at > 0).then(|| condition(at)),
            };
            self.into(branch, begin, merge);
        }
        Exit::of(merge)
    }

    fn into(&mut self, chain: &Chain, from: Exit, target: &str) {
        if let Some(exit) = self.chain(chain, from) {
            self.connect(&exit, target);
        }
    }

    fn activity(&mut self, activity: &Activity, from: &Exit) -> Exit {
        let id = &activity.id;
        let (tag, inner) = match &activity.kind {
            Kind::Task => ("task", String::new()),
            Kind::Job => ("serviceTask", extensions(WORK)),
            Kind::User => ("userTask", extensions("<z:userTask/>")),
            Kind::Sub(scope) => ("subProcess", self.scope(scope)),
            Kind::Call(process, scope) => {
                self.process(process, scope);
                let call = format!(r#"<z:calledElement processId="{process}"/>"#);
                ("callActivity", extensions(&call))
            }
        };
        let many = activity.many.as_ref().map(marker).unwrap_or_default();
        // Extensions come first, the marker before what is inside.
        let inner = if tag == "subProcess" { many + &inner } else { inner + &many };
        let exit = self.add(from, tag, id, &inner);
        for boundary in &activity.boundaries {
            let attributes = format!(
                r#"id="{}" attachedToRef="{id}" cancelActivity="{}""#,
                boundary.id, boundary.interrupting
            );
            let definition = self.trigger(&boundary.id, boundary.trigger);
            self.node("boundaryEvent", &attributes, &definition);
            let merge = activity.merge.as_deref().unwrap_or_default();
            self.into(&boundary.path, Exit::of(&boundary.id), merge);
        }
        if let Some(undo) = &activity.undo {
            let (boundary, handler) = (&undo.boundary, &undo.handler);
            let attributes = format!(r#"id="{boundary}" attachedToRef="{id}""#);
            self.node("boundaryEvent", &attributes, "<compensateEventDefinition/>");
            let attributes =
                format!(r#"id="to_{handler}" sourceRef="{boundary}" targetRef="{handler}""#);
            self.node("association", &attributes, "");
            let (tag, inner) = if undo.is_job {
                ("serviceTask", extensions(WORK))
            } else {
                ("task", String::new())
            };
            self.node(tag, &format!(r#"id="{handler}" isForCompensation="true""#), &inner);
        }
        match &activity.merge {
            Some(merge) => self.add(&exit, "exclusiveGateway", merge, ""),
            None => exit,
        }
    }

    fn trigger(&mut self, event: &str, trigger: Trigger) -> String {
        let caught = |kind: &str, code: Option<&str>| {
            let code = code.map(|code| format!(r#" {kind}Ref="{code}""#)).unwrap_or_default();
            format!("<{kind}EventDefinition{code}/>")
        };
        match trigger {
            Trigger::Message => {
                let key = extensions(r#"<z:subscription correlationKey="=&quot;k&quot;"/>"#);
                let _ = writeln!(
                    self.globals,
                    r#"<message id="message_{event}" name="{event}">{key}</message>"#
                );
                format!(r#"<messageEventDefinition messageRef="message_{event}"/>"#)
            }
            Trigger::Signal => {
                let _ = writeln!(self.globals, r#"<signal id="signal_{event}" name="{event}"/>"#);
                format!(r#"<signalEventDefinition signalRef="signal_{event}"/>"#)
            }
            Trigger::Timer(after_ms) => format!(
                "<timerEventDefinition><timeDuration>PT{}.{:03}S</timeDuration></timerEventDefinition>",
                after_ms / 1_000,
                after_ms % 1_000
            ),
            Trigger::Error(code) => caught("error", code),
            Trigger::Escalation(code) => caught("escalation", code),
        }
    }
}

fn thrown(thrown: Thrown) -> String {
    match thrown {
        Thrown::Nothing => String::new(),
        Thrown::Escalation(code) => {
            format!(r#"<escalationEventDefinition escalationRef="{code}"/>"#)
        }
        Thrown::Compensation => "<compensateEventDefinition/>".to_owned(),
        Thrown::Error(code) => format!(r#"<errorEventDefinition errorRef="{code}"/>"#),
        Thrown::Terminate => "<terminateEventDefinition/>".to_owned(),
    }
}

fn marker(many: &Many) -> String {
    let items: Vec<String> = (1..=many.items).map(|item| item.to_string()).collect();
    let loops = extensions(&format!(
        r#"<z:loopCharacteristics inputCollection="=[{}]" inputElement="item"/>"#,
        items.join(", ")
    ));
    let until = many.enough.map(|enough| {
        format!(
            "<completionCondition>=numberOfCompletedInstances &gt;= {enough}</completionCondition>"
        )
    });
    format!(
        r#"<multiInstanceLoopCharacteristics isSequential="{}">{loops}{}</multiInstanceLoopCharacteristics>"#,
        many.sequential,
        until.unwrap_or_default()
    )
}
