//! The expressions that an element evaluates, with their expected types, and the variables that it sets.

use skep_feel::{Dialect, Expression, Value};

use crate::Process;
use crate::model::{
    Binding, Element, ElementIndex, ElementKind, EventDefinition, Form, JobTask, TimerKind,
    UserTaskDetails, Value as Attribute,
};
use crate::timer::{Cycle, Date, Interval};

/// The values with which the engine raises no incident.
#[derive(Clone, Copy, Debug, PartialEq)]
#[expect(missing_docs, reason = "`name` describes each")]
pub enum Expected {
    Any,
    Boolean,
    Number,
    String,
    OptionalString,
    CorrelationKey,
    List,
    Strings,
    DueDate,
    Timer(TimerKind),
}

impl Expected {
    /// Whether it is such a value.
    #[must_use]
    pub fn admits(self, value: &Value) -> bool {
        let text = || match value {
            Value::String(text) => text.to_string(),
            other => other.shown_in(Dialect::Dmn).to_string(),
        };
        match (self, value) {
            (Self::Any, _)
            | (Self::Boolean, Value::Boolean(_))
            | (Self::Number | Self::CorrelationKey, Value::Number(_))
            | (Self::String | Self::OptionalString | Self::CorrelationKey, Value::String(_))
            | (Self::OptionalString, Value::Null)
            | (Self::List, Value::List(_)) => true,
            (Self::Strings, Value::List(list)) => list.iter().all(|it| it.as_str().is_some()),
            (Self::DueDate, _) => Date::text_for_clients(&text()).is_ok(),
            (Self::Timer(TimerKind::Date), _) => Date::parse(&text()).is_ok(),
            (Self::Timer(TimerKind::Duration), _) => Interval::parse(&text()).is_ok(),
            (Self::Timer(TimerKind::Cycle), _) => Cycle::parse(&text()).is_ok(),
            _ => false,
        }
    }

    /// Its name in a message.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Any => "a value",
            Self::Boolean => "a boolean",
            Self::Number => "a number",
            Self::String | Self::OptionalString => "a string",
            Self::CorrelationKey => "a string or a number",
            Self::List => "a list",
            Self::Strings => "a list of strings",
            Self::DueDate | Self::Timer(TimerKind::Date) => "a date and time",
            Self::Timer(TimerKind::Duration) => "a duration",
            Self::Timer(TimerKind::Cycle) => "a cycle",
        }
    }
}

/// What the activation of an element evaluates after its input mappings.
#[derive(Debug, Default)]
pub struct Uses<'a> {
    /// Each with the type of its result.
    pub expressions: Vec<(&'a Expression, Expected)>,
}

impl<'a> Uses<'a> {
    /// Those of one element.
    #[must_use]
    pub fn of(process: &'a Process, element: &'a Element) -> Self {
        let mut uses = Self::default();
        job(element).into_iter().for_each(|it| uses.job(process, it));
        match &element.kind {
            ElementKind::ScriptTaskExpression(script) => {
                uses.expressions.push((&script.expression, Expected::Any));
            }
            ElementKind::CallActivity(it) => uses.add(&it.business_id, Expected::OptionalString),
            ElementKind::UserTask(task) => {
                uses.user_task(&task.details);
                uses.add(&task.priority, Expected::Number);
                task.listeners.iter().for_each(|it| uses.job(process, &it.job));
            }
            ElementKind::UserTaskJob(details) => uses.user_task(details),
            ElementKind::AdHocSubProcess(it) => {
                uses.expressions
                    .extend(it.active_elements.iter().map(|it| (it, Expected::Strings)));
            }
            _ => {}
        }
        uses.add(reference(element).map(|it| it.id), Expected::String);
        match element.kind.event() {
            Some(EventDefinition::Message(message)) => {
                uses.add([&message.name], Expected::String);
                let keys = message.correlation_key.iter();
                uses.expressions.extend(keys.map(|it| (it, Expected::CorrelationKey)));
            }
            Some(EventDefinition::Timer(it)) => uses.add([&it.value], Expected::Timer(it.kind)),
            Some(EventDefinition::Signal(it)) => uses.add([&it.name], Expected::String),
            Some(EventDefinition::Error { code } | EventDefinition::Escalation { code }) => {
                uses.add(code, Expected::String);
            }
            _ => {}
        }
        element.listeners.iter().for_each(|it| uses.job(process, &it.job));
        uses
    }

    /// The expressions without their types.
    pub fn into_expressions(self) -> impl Iterator<Item = &'a Expression> {
        self.expressions.into_iter().map(|(expression, _)| expression)
    }

    fn add(&mut self, attributes: impl IntoIterator<Item = &'a Attribute>, expected: Expected) {
        for attribute in attributes {
            if let Attribute::Expression(expression) = attribute {
                self.expressions.push((expression, expected));
            }
        }
    }

    fn job(&mut self, process: &'a Process, job: &'a JobTask) {
        self.add([&job.job_type], Expected::String);
        self.add(&job.retries, Expected::Number);
        self.add(job.priority.as_ref().or(process.job_priority.as_ref()), Expected::Number);
    }

    fn user_task(&mut self, task: &'a UserTaskDetails) {
        self.add(&task.assignee, Expected::OptionalString);
        self.add(task.candidate_groups.iter().chain(&task.candidate_users), Expected::Strings);
        self.add(task.due_date.iter().chain(&task.follow_up_date), Expected::DueDate);
        if let Some(Form::External(reference)) = &task.form {
            self.add([reference], Expected::String);
        }
    }
}

/// The job that does the work of a task, a message throw event or an ad-hoc sub-process.
#[must_use]
pub fn job(element: &Element) -> Option<&JobTask> {
    match (&element.kind, element.kind.event()) {
        (
            ElementKind::ServiceTask(job)
            | ElementKind::SendTask(job)
            | ElementKind::ScriptTaskJob(job)
            | ElementKind::BusinessRuleTaskJob(job),
            _,
        )
        | (_, Some(EventDefinition::MessageJob(job))) => Some(job),
        (ElementKind::AdHocSubProcess(it), _) => it.job.as_ref(),
        _ => None,
    }
}

/// The conditions of an element's outgoing flows, of its event, and of its completion.
pub fn conditions<'a>(
    process: &'a Process,
    element: &'a Element,
) -> impl Iterator<Item = &'a Expression> {
    let own = match (&element.kind, element.kind.event()) {
        (_, Some(EventDefinition::Conditional(it))) => Some(&it.condition),
        (ElementKind::AdHocSubProcess(it), _) => it.completion_condition.as_ref(),
        _ => None,
    };
    let of_iterations = element.multi_instance.iter().flat_map(|it| &it.completion_condition);
    let flows = element.outgoing.iter().filter_map(|it| process.flow(*it)?.condition.as_ref());
    flows.chain(own).chain(of_iterations)
}

/// A definition that a model uses.
#[derive(Clone, Copy, Debug)]
pub struct Reference<'a> {
    /// Its type.
    pub kind: ReferenceKind,
    /// Its id.
    pub id: &'a Attribute,
    /// Its version.
    pub binding: &'a Binding,
}

/// The type of a [`Reference`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReferenceKind {
    /// Of a call activity.
    Process,
    /// Of a business rule task.
    Decision,
    /// Of a user task or a start event.
    Form,
}

/// The process or decision that an element calls, or the form of a user task.
#[must_use]
pub fn reference(element: &Element) -> Option<Reference<'_>> {
    let (kind, id, binding) = match &element.kind {
        ElementKind::CallActivity(it) => (ReferenceKind::Process, &it.process_id, &it.binding),
        ElementKind::BusinessRuleTaskDecision(it) => {
            (ReferenceKind::Decision, &it.decision_id, &it.binding)
        }
        ElementKind::UserTask(task) => return form_reference(task.details.form.as_ref()?),
        ElementKind::UserTaskJob(details) => return form_reference(details.form.as_ref()?),
        _ => return None,
    };
    Some(Reference { kind, id, binding })
}

/// Nothing for an embedded or external form.
#[must_use]
pub fn form_reference(form: &Form) -> Option<Reference<'_>> {
    let Form::Deployed { id, binding } = form else { return None };
    Some(Reference { kind: ReferenceKind::Form, id, binding })
}

/// The catch event to which a link throw event leads.
#[must_use]
pub fn link_target(process: &Process, element: &Element) -> Option<ElementIndex> {
    let ElementKind::IntermediateThrowEvent(EventDefinition::Link { name }) = &element.kind else {
        return None;
    };
    let catches = |it: &ElementIndex| {
        matches!(&process.element(*it).kind,
            ElementKind::IntermediateCatchEvent(EventDefinition::Link { name: caught }) if caught == name)
    };
    process.element(element.scope?).children.iter().copied().find(catches)
}

pub(super) fn result_variable(element: &Element) -> Option<&str> {
    match &element.kind {
        ElementKind::ScriptTaskExpression(it) => Some(&it.result_variable),
        ElementKind::BusinessRuleTaskDecision(it) => Some(&it.result_variable),
        _ => None,
    }
}

pub(super) fn output_collections(element: &Element) -> impl Iterator<Item = &str> {
    let of_paths = match &element.kind {
        ElementKind::AdHocSubProcess(it) => it.output.as_ref(),
        _ => None,
    };
    let of_iterations = element.multi_instance.iter().flat_map(|it| &it.output);
    of_iterations.chain(of_paths).map(|it| &*it.collection)
}

/// The variables that the model sets when an element completes.
pub fn outputs(element: &Element) -> impl Iterator<Item = &str> {
    let mapped = element.outputs.iter().filter_map(|it| it.target.first()).map(|name| &**name);
    result_variable(element).into_iter().chain(output_collections(element)).chain(mapped)
}

/// Whether a worker, a user, an event or a called process can give variables to an element.
#[must_use]
pub fn receives_variables(element: &Element) -> bool {
    use EventDefinition::{Conditional, Error, Message, Signal};
    matches!(element.kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
        || element.kind.has_job()
        || matches!(
            element.kind.event(),
            Some(Message(_) | Signal(_) | Error { .. } | Conditional(_))
        )
}

/// Whether any variable may be set by the time that an element has completed.
#[must_use]
pub fn may_set_variables(element: &Element) -> bool {
    receives_variables(element) && element.outputs.is_empty()
        || element.kind.scope().is_some()
        || !element.listeners.is_empty()
}
