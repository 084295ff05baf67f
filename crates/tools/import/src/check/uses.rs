//! The expressions that an element evaluates, with their expected types, and the variables that it sets.

use skep_bpmn::Process;
use skep_bpmn::model::{
    Element, ElementKind, EventDefinition, Form, JobTask, TimerKind, UserTaskDetails,
    Value as Attribute,
};
use skep_bpmn::timer::{Cycle, Date, Interval};
use skep_feel::{Dialect, Expression, Value};

use crate::models::reference;

/// The values with which the engine raises no incident.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Expected {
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
    pub(super) fn admits(self, value: &Value) -> bool {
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

    pub(super) fn name(self) -> &'static str {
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
#[derive(Default)]
pub(super) struct Uses<'a> {
    pub(super) expressions: Vec<(&'a Expression, Expected)>,
}

impl<'a> Uses<'a> {
    pub(super) fn of(process: &'a Process, element: &'a Element) -> Self {
        let mut uses = Self::default();
        match &element.kind {
            ElementKind::ServiceTask(job)
            | ElementKind::SendTask(job)
            | ElementKind::ScriptTaskJob(job)
            | ElementKind::BusinessRuleTaskJob(job) => uses.job(process, job),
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
                it.job.iter().for_each(|job| uses.job(process, job));
                uses.expressions
                    .extend(it.active_elements.iter().map(|it| (it, Expected::Strings)));
            }
            _ => {}
        }
        uses.add(reference(element).map(|(_, id, _)| id), Expected::String);
        match element.kind.event() {
            Some(EventDefinition::Message(message)) => {
                uses.add([&message.name], Expected::String);
                let keys = message.correlation_key.iter();
                uses.expressions.extend(keys.map(|it| (it, Expected::CorrelationKey)));
            }
            Some(EventDefinition::MessageJob(job)) => uses.job(process, job),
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

/// The variables that the model sets when an element completes.
pub(super) fn outputs(element: &Element) -> impl Iterator<Item = &str> {
    let result = match &element.kind {
        ElementKind::ScriptTaskExpression(it) => Some(&it.result_variable),
        ElementKind::BusinessRuleTaskDecision(it) => Some(&it.result_variable),
        ElementKind::AdHocSubProcess(it) => it.output.as_ref().map(|it| &it.collection),
        _ => None,
    };
    let collected =
        element.multi_instance.iter().flat_map(|it| &it.output).map(|it| &it.collection);
    let mapped = element.outputs.iter().filter_map(|it| it.target.first());
    result.into_iter().chain(collected).chain(mapped).map(|name| &**name)
}

/// Whether any variable may be set by the time that an element has completed.
pub(super) fn may_set_variables(element: &Element) -> bool {
    let receives = match &element.kind {
        ElementKind::UserTask(_) | ElementKind::CallActivity(_) => true,
        kind => {
            kind.has_job()
                || matches!(
                    kind.event(),
                    Some(
                        EventDefinition::Message(_)
                            | EventDefinition::Signal(_)
                            | EventDefinition::Error { .. }
                            | EventDefinition::Conditional(_)
                    )
                )
        }
    };
    receives && element.outputs.is_empty()
        || element.kind.scope().is_some()
        || !element.listeners.is_empty()
}
