//! What the processes of a file share: messages, signals, errors and escalations. Each is read once, however many events
//! refer to it.

use std::cell::RefCell;
use std::collections::BTreeMap;

use skep_feel::{Environment, Evaluation, Expression, NoVariables};
use skep_xml::{Report, shorten};

use crate::limits::CONSTANT_NAME_STEPS_MAX;
use crate::model::{MessageEvent, SignalEvent, Value};
use crate::read::extensions::{Extensions, Host};
use crate::read::scope::{find_by_reference, is_true};
use crate::read::value::{expression, required_value, static_text, value};
use crate::xml::{Node, bpmn_children};

/// A kind of root element that events refer to.
pub(crate) struct Kind {
    /// The name of the element.
    name: &'static str,
    /// The attribute of an event that refers to it.
    reference: &'static str,
    /// Its attribute by which throw and catch events match.
    key: &'static str,
    /// The violation of an event that needs one and names none.
    missing: &'static str,
}

const MESSAGE: Kind = Kind {
    name: "message",
    reference: "messageRef",
    key: "name",
    missing: "has to name a message; set messageRef to a bpmn:message",
};
const SIGNAL: Kind = Kind {
    name: "signal",
    reference: "signalRef",
    key: "name",
    missing: "has to name a signal; set signalRef to a bpmn:signal",
};
pub(crate) const ERROR: Kind = Kind {
    name: "error",
    reference: "errorRef",
    key: "errorCode",
    missing: "has to name an error; set errorRef to a bpmn:error with a code",
};
pub(crate) const ESCALATION: Kind = Kind {
    name: "escalation",
    reference: "escalationRef",
    key: "escalationCode",
    missing: "has to name an escalation; set escalationRef to a bpmn:escalation with a code",
};

/// Messages, signals, errors and escalations of a file.
#[derive(Debug, Default)]
pub(crate) struct Globals<'a> {
    /// By the name of the element, then by id.
    nodes: BTreeMap<&'a str, BTreeMap<&'a str, Node<'a>>>,
    /// By where the message is in the file.
    read_messages: RefCell<BTreeMap<usize, Message>>,
    /// By where the error or escalation is in the file.
    read_codes: RefCell<BTreeMap<usize, Optional<Value>>>,
}

/// A message that has been read. What is `None` was refused, unless said otherwise.
#[derive(Clone, Debug)]
struct Message {
    name: Option<Value>,
    /// The name if a process can start with it.
    constant_name: Option<Value>,
    correlation_key: Optional<Expression>,
}

/// A correlation key or a code, which only some uses need.
#[derive(Clone, Debug)]
enum Optional<T> {
    Absent,
    Refused,
    Given(T),
}

/// Which event uses a message or a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MessageUse {
    /// Start event of a process: no correlation key needed, constant name.
    ProcessStart,
    /// Everything else that waits for a message.
    Catch,
}

impl<'a> Globals<'a> {
    /// Reads the children of `bpmn:definitions` but the processes.
    pub(crate) fn read(report: &mut Report, definitions: Node<'a>) -> Globals<'a> {
        let mut globals = Globals::default();
        for child in bpmn_children(definitions) {
            let id = child.attribute("id").unwrap_or_default();
            match child.tag_name().name() {
                name @ ("message" | "signal" | "error" | "escalation") => {
                    globals.nodes.entry(name).or_default().entry(id).or_insert(child);
                }
                "process"
                | "collaboration"
                | "documentation"
                | "import"
                | "itemDefinition"
                | "dataStore"
                | "category"
                | "interface"
                | "resource"
                | "endPoint"
                | "partnerEntity"
                | "partnerRole"
                | "correlationProperty"
                | "extensionElements"
                | "relationship"
                | "conversation"
                | "globalConversation"
                | "choreography"
                | "globalChoreographyTask"
                | "cancelEventDefinition"
                | "compensateEventDefinition"
                | "conditionalEventDefinition"
                | "errorEventDefinition"
                | "escalationEventDefinition"
                | "linkEventDefinition"
                | "messageEventDefinition"
                | "signalEventDefinition"
                | "terminateEventDefinition"
                | "timerEventDefinition"
                | "globalTask"
                | "globalUserTask"
                | "globalManualTask"
                | "globalScriptTask"
                | "globalBusinessRuleTask" => {}
                "extension" if !is_true(child, "mustUnderstand") => {}
                "extension" => {
                    let name = shorten(child.attribute("definition").unwrap_or_default());
                    let reason = format!(
                        "the extension `{name}` is marked mustUnderstand, but is not supported; \
                         remove mustUnderstand"
                    );
                    report.refuse(child, reason);
                }
                _ => report.refuse(child, "this element is not known here; remove it"),
            }
        }
        globals
    }

    fn find(&self, kind: &Kind, reference: &str) -> Option<Node<'a>> {
        find_by_reference(self.nodes.get(kind.name)?, reference)
    }

    /// The element that `holder` has to refer to; `event` is named in the reasons.
    fn resolve(
        &self,
        report: &mut Report,
        event: Node<'a>,
        holder: Node<'a>,
        kind: &Kind,
    ) -> Option<Node<'a>> {
        let Kind { name, reference: attribute, .. } = kind;
        let Some(reference) = holder.attribute(*attribute).filter(|it| !it.is_empty()) else {
            return report.refused(event, kind.missing);
        };
        self.find(kind, reference).or_else(|| {
            let reference = shorten(reference);
            let reason =
                format!("{attribute} names `{reference}`, which is not a bpmn:{name} of this file");
            report.refused(event, reason)
        })
    }

    /// Reads the message that `holder` refers to; `event` is named in the reasons.
    pub(crate) fn message(
        &self,
        report: &mut Report,
        event: Node<'a>,
        holder: Node<'a>,
        used_by: MessageUse,
    ) -> Option<MessageEvent> {
        let message = self.resolve(report, event, holder, &MESSAGE)?;
        let Message { name, constant_name, correlation_key } =
            self.read_message(report, message, used_by);
        let name = match used_by {
            MessageUse::ProcessStart => constant_name,
            MessageUse::Catch => name,
        };
        let correlation_key = match (correlation_key, used_by) {
            (Optional::Given(key), _) => Some(key),
            (Optional::Absent, MessageUse::ProcessStart) => None,
            (Optional::Absent, MessageUse::Catch) => {
                let reason = format!(
                    "waits for the message `{}`, which has no correlation key; add a zeebe:subscription with a correlationKey to it",
                    shorten(message.attribute("name").unwrap_or_default())
                );
                return report.refused(event, reason);
            }
            (Optional::Refused, _) => return None,
        };
        Some(MessageEvent { name: name?, correlation_key })
    }

    /// Reads the signal that `definition` refers to.
    pub(crate) fn signal(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
        used_by: MessageUse,
    ) -> Option<SignalEvent> {
        let signal = self.resolve(report, event, definition, &SIGNAL)?;
        Extensions::read(report, signal, Host::Other);
        let name = required_value(report, signal, "the signal name", signal.attribute("name"))?;
        let name = match (&name, used_by) {
            (Value::Expression(expression), MessageUse::ProcessStart) => {
                constant_name(report, signal, "signal", expression)?
            }
            _ => name,
        };
        Some(SignalEvent { name })
    }

    /// Reads a message, or remembers it. The constant name is read when it is first needed.
    fn read_message(&self, report: &mut Report, message: Node<'a>, used_by: MessageUse) -> Message {
        let mut read_messages = self.read_messages.borrow_mut();
        let read = read_messages.entry(message.range().start).or_insert_with(|| {
            let extensions = Extensions::read(report, message, Host::Message);
            let name =
                required_value(report, message, "the message name", message.attribute("name"));
            let correlation_key = match extensions.one(report, "subscription") {
                None => Optional::Absent,
                Some(subscription) => {
                    let key = subscription.attribute("correlationKey").unwrap_or_default();
                    expression(report, subscription, "the correlation key", key)
                        .map_or(Optional::Refused, Optional::Given)
                }
            };
            Message { name, constant_name: None, correlation_key }
        });
        if used_by == MessageUse::ProcessStart && read.constant_name.is_none() {
            read.constant_name = match &read.name {
                Some(Value::Expression(name)) => constant_name(report, message, "message", name),
                name => name.clone(),
            };
            // A name that is not constant is refused once, and not evaluated again.
            if read.constant_name.is_none() {
                read.name = None;
            }
        }
        read.clone()
    }

    /// The name of the message or signal that `holder` refers to as it stands in the file, and which it is.
    pub(crate) fn awaited_name(&self, holder: Node<'a>) -> Option<(&'static str, &'a str)> {
        let kind = [MESSAGE, SIGNAL].into_iter().find(|it| holder.has_attribute(it.reference))?;
        let node = self.find(&kind, holder.attribute(kind.reference)?)?;
        Some((kind.name, node.attribute(kind.key)?))
    }

    /// The code of an error or escalation that is caught; `None` inside catches every code.
    pub(crate) fn caught_code(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
        kind: &Kind,
    ) -> Option<Option<Value>> {
        if definition.attribute(kind.reference).is_none_or(str::is_empty) {
            return Some(None);
        }
        let node = self.resolve(report, event, definition, kind)?;
        match self.read_code(report, node, kind) {
            Optional::Absent => Some(None),
            Optional::Given(Value::Expression(_)) => {
                let reason = format!(
                    "catches an {} whose code is the expression `{}`; only static codes can be caught",
                    kind.name,
                    shorten(node.attribute(kind.key).unwrap_or_default())
                );
                report.refused(event, reason)
            }
            Optional::Given(code) => Some(Some(code)),
            Optional::Refused => None,
        }
    }

    /// The code of an error or escalation that is thrown.
    pub(crate) fn thrown_code(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
        kind: &Kind,
    ) -> Option<Value> {
        let node = self.resolve(report, event, definition, kind)?;
        match self.read_code(report, node, kind) {
            Optional::Given(code) => Some(code),
            Optional::Absent => {
                let name = kind.name;
                let reason = format!("the {name} code is missing or empty, but is thrown; set it");
                report.refused(node, reason)
            }
            Optional::Refused => None,
        }
    }

    /// Reads the code of an error or escalation, or remembers it.
    fn read_code(&self, report: &mut Report, node: Node<'a>, kind: &Kind) -> Optional<Value> {
        let mut read_codes = self.read_codes.borrow_mut();
        let code = read_codes.entry(node.range().start).or_insert_with(|| {
            Extensions::read(report, node, Host::Other);
            match node.attribute(kind.key) {
                None | Some("") => Optional::Absent,
                Some(text) => value(report, node, &format!("the {} code", kind.name), text)
                    .map_or(Optional::Refused, Optional::Given),
            }
        });
        code.clone()
    }
}

/// A start event of a process is subscribed when nothing runs yet: its message name is evaluated
/// once, at deployment, without variables (rule 12).
fn constant_name(
    report: &mut Report,
    node: Node<'_>,
    kind: &str,
    name: &Expression,
) -> Option<Value> {
    let mut environment = Environment::at(0);
    environment.budget.steps_max = CONSTANT_NAME_STEPS_MAX;
    match name.evaluate(&NoVariables, &environment) {
        Ok(Evaluation { value: skep_feel::Value::String(text), .. }) => {
            static_text(report, node, &format!("the {kind} name"), &text).map(Value::Static)
        }
        _ => {
            let reason = format!(
                "the name of a {kind} that starts a process has to be a string without variables; write it as static text"
            );
            report.refused(node, reason)
        }
    }
}
