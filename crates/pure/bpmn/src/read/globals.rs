//! What the processes of a file share: messages, signals, errors and escalations. Each is read once, however many events
//! refer to it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use skep_feel::{Environment, Evaluation, Expression, NoVariables};
use skep_xml::{Report, shorten};

use crate::limits::CONSTANT_NAME_STEPS_MAX;
use crate::model::{MessageEvent, SignalEvent, Value};
use crate::read::extensions::{Extensions, Host};
use crate::read::scope::{find_by_reference, is_true};
use crate::read::value::{expression, required_value, static_text, value};
use crate::xml::{Node, bpmn_children};

/// Messages, signals, errors and escalations of a file by their id.
#[derive(Debug, Default)]
pub(crate) struct Globals<'a> {
    messages: BTreeMap<&'a str, Node<'a>>,
    signals: BTreeMap<&'a str, Node<'a>>,
    errors: BTreeMap<&'a str, Node<'a>>,
    escalations: BTreeMap<&'a str, Node<'a>>,
    /// By where the message is in the file.
    read_messages: RefCell<BTreeMap<usize, Message>>,
    /// By where the error or escalation is in the file.
    read_codes: RefCell<BTreeMap<usize, Code>>,
}

/// A message that has been read. What is `None` was refused, unless said otherwise.
#[derive(Clone, Debug)]
struct Message {
    name: Option<Value>,
    /// The name if a process can start with it.
    constant_name: Option<Value>,
    correlation_key: CorrelationKey,
}

#[derive(Clone, Debug)]
enum CorrelationKey {
    /// There is no subscription, which some uses allow.
    Absent,
    Refused,
    Key(Expression),
}

/// The code of an error or escalation that has been read.
#[derive(Clone, Debug)]
enum Code {
    /// Missing or empty.
    Absent,
    Refused,
    Given(Value),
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
                "message" => {
                    globals.messages.entry(id).or_insert(child);
                }
                "signal" => {
                    globals.signals.entry(id).or_insert(child);
                }
                "error" => {
                    globals.errors.entry(id).or_insert(child);
                }
                "escalation" => {
                    globals.escalations.entry(id).or_insert(child);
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

    /// Reads the message that `holder` refers to; `event` is named in the reasons.
    pub(crate) fn message(
        &self,
        report: &mut Report,
        event: Node<'a>,
        holder: Node<'a>,
        used_by: MessageUse,
    ) -> Option<MessageEvent> {
        let reference = holder.attribute("messageRef").unwrap_or_default();
        if reference.is_empty() {
            report.refuse(event, "has to name a message; set messageRef to a bpmn:message");
            return None;
        }
        let Some(message) = find_by_reference(&self.messages, reference) else {
            let reason = format!(
                "messageRef names `{}`, which is not a bpmn:message of this file",
                shorten(reference)
            );
            report.refuse(event, reason);
            return None;
        };
        let Message { name, constant_name, correlation_key } =
            self.read_message(report, message, used_by);
        let name = match used_by {
            MessageUse::ProcessStart => constant_name,
            MessageUse::Catch => name,
        };
        let correlation_key = match (correlation_key, used_by) {
            (CorrelationKey::Key(key), _) => Some(key),
            (CorrelationKey::Absent, MessageUse::ProcessStart) => None,
            (CorrelationKey::Absent, MessageUse::Catch) => {
                let reason = format!(
                    "waits for the message `{}`, which has no correlation key; add a zeebe:subscription with a correlationKey to it",
                    shorten(message.attribute("name").unwrap_or_default())
                );
                report.refuse(event, reason);
                return None;
            }
            (CorrelationKey::Refused, _) => return None,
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
        let reference = definition.attribute("signalRef").unwrap_or_default();
        if reference.is_empty() {
            report.refuse(event, "has to name a signal; set signalRef to a bpmn:signal");
            return None;
        }
        let Some(signal) = find_by_reference(&self.signals, reference) else {
            let reason = format!(
                "signalRef names `{}`, which is not a bpmn:signal of this file",
                shorten(reference)
            );
            report.refuse(event, reason);
            return None;
        };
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
                None => CorrelationKey::Absent,
                Some(subscription) => {
                    let key = subscription.attribute("correlationKey").unwrap_or_default();
                    expression(report, subscription, "the correlation key", key)
                        .map_or(CorrelationKey::Refused, CorrelationKey::Key)
                }
            };
            Message { name, constant_name: None, correlation_key }
        });
        if used_by == MessageUse::ProcessStart && read.constant_name.is_none() {
            read.constant_name = match &read.name {
                Some(Value::Expression(name)) => constant_name(report, message, "message", name),
                Some(Value::Static(name)) => Some(Value::Static(Arc::clone(name))),
                None => None,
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
        let (kind, node) = match (holder.attribute("messageRef"), holder.attribute("signalRef")) {
            (Some(reference), _) => ("message", find_by_reference(&self.messages, reference)?),
            (None, Some(reference)) => ("signal", find_by_reference(&self.signals, reference)?),
            (None, None) => return None,
        };
        Some((kind, node.attribute("name")?))
    }

    /// Code of an error that is caught; `None` inside catches every code.
    pub(crate) fn caught_error(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
    ) -> Option<Option<Arc<str>>> {
        self.caught(report, event, definition, &self.errors, &ERROR)
    }

    /// Code of an error that is thrown.
    pub(crate) fn thrown_error(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
    ) -> Option<Value> {
        self.thrown(report, event, definition, &self.errors, &ERROR)
    }

    /// Code of an escalation that is caught; `None` inside catches every code.
    pub(crate) fn caught_escalation(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
    ) -> Option<Option<Arc<str>>> {
        self.caught(report, event, definition, &self.escalations, &ESCALATION)
    }

    /// Code of an escalation that is thrown.
    pub(crate) fn thrown_escalation(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
    ) -> Option<Value> {
        self.thrown(report, event, definition, &self.escalations, &ESCALATION)
    }

    fn caught(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
        nodes: &BTreeMap<&'a str, Node<'a>>,
        kind: &Thrown,
    ) -> Option<Option<Arc<str>>> {
        let reference = definition.attribute(kind.reference).filter(|text| !text.is_empty());
        let Some(reference) = reference else { return Some(None) };
        let (node, code) = self.code(report, event, reference, nodes, kind)?;
        match code {
            Code::Absent => Some(None),
            Code::Given(Value::Static(code)) => Some(Some(code)),
            Code::Given(Value::Expression(_)) => {
                let reason = format!(
                    "catches an {} whose code is the expression `{}`; only static codes can be caught",
                    kind.name,
                    shorten(node.attribute(kind.code).unwrap_or_default())
                );
                report.refuse(event, reason);
                None
            }
            Code::Refused => None,
        }
    }

    fn thrown(
        &self,
        report: &mut Report,
        event: Node<'a>,
        definition: Node<'a>,
        nodes: &BTreeMap<&'a str, Node<'a>>,
        kind: &Thrown,
    ) -> Option<Value> {
        let Thrown { name, reference: attribute, .. } = kind;
        let reference = definition.attribute(*attribute).filter(|text| !text.is_empty());
        let Some(reference) = reference else {
            let reason =
                format!("has to name an {name}; set {attribute} to a bpmn:{name} with a code");
            report.refuse(event, reason);
            return None;
        };
        let (node, code) = self.code(report, event, reference, nodes, kind)?;
        match code {
            Code::Given(code) => Some(code),
            Code::Absent => {
                let reason = format!("the {name} code is missing or empty, but is thrown; set it");
                report.refuse(node, reason);
                None
            }
            Code::Refused => None,
        }
    }

    /// Finds an error or escalation and reads its code, or remembers it.
    fn code(
        &self,
        report: &mut Report,
        event: Node<'a>,
        reference: &str,
        nodes: &BTreeMap<&'a str, Node<'a>>,
        kind: &Thrown,
    ) -> Option<(Node<'a>, Code)> {
        let Thrown { name, reference: attribute, code } = kind;
        let Some(node) = find_by_reference(nodes, reference) else {
            let reason = format!(
                "{attribute} names `{}`, which is not a bpmn:{name} of this file",
                shorten(reference)
            );
            report.refuse(event, reason);
            return None;
        };
        let mut read_codes = self.read_codes.borrow_mut();
        let code = read_codes.entry(node.range().start).or_insert_with(|| {
            Extensions::read(report, node, Host::Other);
            match node.attribute(*code) {
                None | Some("") => Code::Absent,
                Some(text) => value(report, node, &format!("the {name} code"), text)
                    .map_or(Code::Refused, Code::Given),
            }
        });
        Some((node, code.clone()))
    }
}

/// What errors and escalations are called, and the attributes that tell of them.
struct Thrown {
    name: &'static str,
    reference: &'static str,
    code: &'static str,
}

const ERROR: Thrown = Thrown { name: "error", reference: "errorRef", code: "errorCode" };
const ESCALATION: Thrown =
    Thrown { name: "escalation", reference: "escalationRef", code: "escalationCode" };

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
            report.refuse(node, reason);
            None
        }
    }
}
