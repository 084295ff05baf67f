//! The executable process: what the engine walks.
//!
//! One [`Process`] per executable `bpmn:process` of a file. Elements and sequence flows live in two
//! vectors and refer to each other by index, so that the engine never searches by text on its hot
//! path. Index 0 is always the process itself. Indexes are private to one parsed model: everything
//! that outlives it (records, state) names elements by their id.

mod activity;
mod event;

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_feel::Expression;
use skep_xml::{Violation, shorten};

pub use activity::{
    AdHocSubProcess, AgentKind, Collected, EventSubProcess, Form, LinkedResource, Listener,
    Listening, MultiInstance, Tool, UserTask, UserTaskDetails,
};
pub use event::{
    BoundaryEvent, ConditionalEvent, EventDefinition, MessageEvent, SignalEvent, TimerEvent,
    TimerKind,
};

/// Position of an element in [`Process::elements`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ElementIndex(pub u32);

/// Position of a sequence flow in [`Process::flows`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FlowIndex(pub u32);

impl ElementIndex {
    /// The process itself.
    pub const PROCESS: ElementIndex = ElementIndex(0);
}

/// One executable process.
#[derive(Clone, Debug)]
pub struct Process {
    /// `bpmn:process@id`.
    pub id: Arc<str>,
    /// `bpmn:process@name`, or the id.
    pub name: Arc<str>,
    /// `zeebe:versionTag@value`, empty when absent.
    pub version_tag: Arc<str>,
    /// Priority of its jobs that have none of their own: integer.
    pub job_priority: Option<Value>,
    /// The form that people fill in to start it.
    pub start_form: Option<Form>,
    /// All elements, the process first; parents come before their children.
    pub elements: Vec<Element>,
    /// All sequence flows.
    pub flows: Vec<SequenceFlow>,
    /// Element id to index; sequence flows are not in it.
    pub elements_by_id: BTreeMap<Arc<str>, ElementIndex>,
    /// Whether tokens may have to wait before an inclusive gateway.
    pub has_inclusive_joins: bool,
    /// Whether something can be compensated.
    pub has_compensation: bool,
    /// `skep.traceContext`: its jobs get the trace context of the request that created their instance.
    pub propagates_trace: bool,
    /// About how much memory it takes.
    pub bytes_estimate: usize,
    /// Something in it that earlier releases cannot parse.
    pub newer_construct: Option<NewerConstruct>,
    /// Warnings that did not stop the deployment (for example dropped empty headers).
    pub warnings: Vec<Violation>,
}

/// A construct that earlier releases reject, or run differently.
#[derive(Clone, Debug)]
pub struct NewerConstruct {
    /// The element that has it.
    pub element_id: Arc<str>,
    /// What it is, for error messages.
    pub name: &'static str,
    /// The feature level that it needs.
    pub feature_level: u8,
}

/// One flow element, or the process itself.
#[derive(Clone, Debug)]
pub struct Element {
    /// BPMN id.
    pub id: Arc<str>,
    /// BPMN name, or the id.
    pub name: Arc<str>,
    /// Its line in the file, from 1.
    pub line: u32,
    /// What it is and what it needs.
    pub kind: ElementKind,
    /// The enclosing process or sub-process; `None` for the process itself.
    pub scope: Option<ElementIndex>,
    /// Sequence flows that end here, in document order.
    pub incoming: Vec<FlowIndex>,
    /// Sequence flows that start here, in the order of the `bpmn:outgoing` children (the order in
    /// which conditions are asked); those that are not listed follow in document order.
    pub outgoing: Vec<FlowIndex>,
    /// `zeebe:input`, in document order.
    pub inputs: Vec<Mapping>,
    /// `zeebe:output`, in document order.
    pub outputs: Vec<Mapping>,
    /// Boundary events attached to this activity, in document order.
    pub boundary_events: Vec<ElementIndex>,
    /// Children of a process or sub-process, in document order (events, activities, gateways).
    pub children: Vec<ElementIndex>,
    /// It runs once for each item of a collection.
    pub multi_instance: Option<Box<MultiInstance>>,
    /// Jobs before and after it, in document order.
    pub listeners: Vec<Listener>,
    /// What compensates this activity when it has completed.
    pub compensation_handler: Option<ElementIndex>,
    /// `zeebe:agentDefinition`: its worker is an AI agent.
    pub agent: Option<AgentKind>,
    /// Of an error catch event: where its handler reads the error.
    pub error_variables: Option<Box<ErrorVariables>>,
}

impl Element {
    /// A finding about it.
    #[must_use]
    pub fn warning(&self, construct: &str, reason: String) -> Violation {
        let words: Vec<&str> = self.name.split_whitespace().collect();
        let name = if self.name == self.id { String::new() } else { shorten(&words.join(" ")) };
        Violation {
            element_id: self.id.to_string(),
            element_name: name,
            line: self.line,
            construct: construct.to_owned(),
            reason,
        }
    }
}

/// The variables that an error catch event sets in its flow scope.
#[derive(Clone, Debug, Default)]
pub struct ErrorVariables {
    /// `skep.errorCodeVariable`.
    pub code: Option<Arc<str>>,
    /// `skep.errorMessageVariable`.
    pub message: Option<Arc<str>>,
}

impl ErrorVariables {
    /// Whether one of them has this name.
    #[must_use]
    pub fn has(&self, name: &str) -> bool {
        self.code.as_deref() == Some(name) || self.message.as_deref() == Some(name)
    }
}

/// What an element is, with all that its behavior needs.
#[derive(Clone, Debug)]
pub enum ElementKind {
    /// The process; holds its start events.
    Process(Scope),
    /// Embedded sub-process.
    SubProcess(Scope),
    /// Event sub-process.
    EventSubProcess(EventSubProcess),
    /// Ad-hoc sub-process.
    AdHocSubProcess(Box<AdHocSubProcess>),
    /// Start event of a process or embedded sub-process.
    StartEvent(EventDefinition),
    /// Intermediate catch event.
    IntermediateCatchEvent(EventDefinition),
    /// Intermediate throw event.
    IntermediateThrowEvent(EventDefinition),
    /// Boundary event.
    BoundaryEvent(BoundaryEvent),
    /// End event.
    EndEvent(EventDefinition),
    /// Service task.
    ServiceTask(JobTask),
    /// Send task.
    SendTask(JobTask),
    /// Script task that a job worker runs.
    ScriptTaskJob(JobTask),
    /// Script task that evaluates a FEEL expression.
    ScriptTaskExpression(ScriptExpression),
    /// Business rule task that a job worker runs.
    BusinessRuleTaskJob(JobTask),
    /// Business rule task that evaluates a decision.
    BusinessRuleTaskDecision(CalledDecision),
    /// User task that the engine keeps.
    UserTask(Box<UserTask>),
    /// Job-based user task.
    UserTaskJob(UserTaskDetails),
    /// Receive task: waits for a message as an intermediate catch event does.
    ReceiveTask(EventDefinition),
    /// Manual task: passes through.
    ManualTask,
    /// `bpmn:task`: passes through.
    UndefinedTask,
    /// Call activity.
    CallActivity(CallActivity),
    /// Exclusive gateway.
    ExclusiveGateway(ExclusiveGateway),
    /// Inclusive gateway.
    InclusiveGateway(ExclusiveGateway),
    /// Parallel gateway.
    ParallelGateway,
    /// Event-based gateway; `targets` are the catch events behind its outgoing flows, in order.
    EventBasedGateway {
        /// Catch events behind the outgoing flows.
        targets: Vec<ElementIndex>,
    },
}

impl ElementKind {
    /// Whether a job does its work. The jobs of listeners do not count.
    #[must_use]
    pub fn has_job(&self) -> bool {
        match self {
            Self::ServiceTask(_)
            | Self::SendTask(_)
            | Self::ScriptTaskJob(_)
            | Self::BusinessRuleTaskJob(_)
            | Self::UserTaskJob(_) => true,
            Self::AdHocSubProcess(ad_hoc) => ad_hoc.job.is_some(),
            _ => matches!(self.event(), Some(EventDefinition::MessageJob(_))),
        }
    }

    /// What it waits for or throws as an event; none for what is no event.
    #[must_use]
    pub fn event(&self) -> Option<&EventDefinition> {
        match self {
            Self::StartEvent(event)
            | Self::IntermediateCatchEvent(event)
            | Self::IntermediateThrowEvent(event)
            | Self::EndEvent(event)
            | Self::ReceiveTask(event) => Some(event),
            Self::BoundaryEvent(boundary) => Some(&boundary.definition),
            Self::Process(_)
            | Self::SubProcess(_)
            | Self::EventSubProcess(_)
            | Self::AdHocSubProcess(_)
            | Self::UserTask(_)
            | Self::InclusiveGateway(_)
            | Self::ServiceTask(_)
            | Self::SendTask(_)
            | Self::ScriptTaskJob(_)
            | Self::ScriptTaskExpression(_)
            | Self::BusinessRuleTaskJob(_)
            | Self::BusinessRuleTaskDecision(_)
            | Self::UserTaskJob(_)
            | Self::ManualTask
            | Self::UndefinedTask
            | Self::CallActivity(_)
            | Self::ExclusiveGateway(_)
            | Self::ParallelGateway
            | Self::EventBasedGateway { .. } => None,
        }
    }

    /// Whether tokens wait for each other before it.
    #[must_use]
    pub fn joins(&self) -> bool {
        matches!(self, Self::ParallelGateway | Self::InclusiveGateway(_))
    }

    /// What can start inside it.
    #[must_use]
    pub fn scope(&self) -> Option<&Scope> {
        match self {
            Self::Process(scope) | Self::SubProcess(scope) => Some(scope),
            Self::EventSubProcess(event) => Some(&event.scope),
            Self::AdHocSubProcess(ad_hoc) => Some(&ad_hoc.scope),
            _ => None,
        }
    }
}

/// Start events of a process or sub-process.
#[derive(Clone, Debug, Default)]
pub struct Scope {
    /// The none start event, if there is one.
    pub none_start: Option<ElementIndex>,
    /// Start events with a trigger: of a process, and the one of an event sub-process.
    pub event_starts: Vec<ElementIndex>,
    /// Event sub-processes directly inside.
    pub event_sub_processes: Vec<ElementIndex>,
}

/// A sequence flow.
#[derive(Clone, Debug)]
pub struct SequenceFlow {
    /// BPMN id.
    pub id: Arc<str>,
    /// Where it starts.
    pub source: ElementIndex,
    /// Where it ends.
    pub target: ElementIndex,
    /// Condition; only on flows that leave an exclusive or inclusive gateway.
    pub condition: Option<Expression>,
}

/// One `zeebe:input` or `zeebe:output`.
#[derive(Clone, Debug)]
pub struct Mapping {
    /// Where the value comes from.
    pub source: Value,
    /// Segments of the target path; at least one.
    pub target: Vec<Arc<str>>,
    /// The secrets that the source of an input names.
    pub secrets: Vec<Arc<str>>,
}

/// An attribute that may be static text or an expression (`=` prefix).
#[derive(Clone, Debug)]
pub enum Value {
    /// The text as it stands.
    Static(Arc<str>),
    /// FEEL.
    Expression(Expression),
}

/// What a job needs.
#[derive(Clone, Debug)]
pub struct JobTask {
    /// Job type; must give a string.
    pub job_type: Value,
    /// Retries; must give an integer. `None` means 3.
    pub retries: Option<Value>,
    /// Static headers, in document order, empty ones dropped.
    pub headers: Vec<(Arc<str>, Arc<str>)>,
    /// Deployed files that its worker needs.
    pub linked_resources: Vec<LinkedResource>,
    /// Which jobs workers get first, those with a higher number: integer. The process may have one for all.
    pub priority: Option<Value>,
}

/// FEEL script.
#[derive(Clone, Debug)]
pub struct ScriptExpression {
    /// The expression.
    pub expression: Expression,
    /// Name of the variable that takes the result.
    pub result_variable: Arc<str>,
}

/// Decision of a business rule task.
#[derive(Clone, Debug)]
pub struct CalledDecision {
    /// Decision id; must give a string.
    pub decision_id: Value,
    /// Name of the variable that takes the output.
    pub result_variable: Arc<str>,
    /// Which version is evaluated.
    pub binding: Binding,
}

/// Call activity.
#[derive(Clone, Debug)]
pub struct CallActivity {
    /// Called process id; must give a string.
    pub process_id: Value,
    /// Copy all variables that are visible at the call activity into the child.
    pub propagate_all_parent_variables: bool,
    /// Merge all variables of the child's root scope back.
    pub propagate_all_child_variables: bool,
    /// Business id of the called instance; must give a string. Empty means none; `None` inherits the caller's.
    pub business_id: Option<Value>,
    /// Which version is called.
    pub binding: Binding,
}

/// `bindingType` of a reference.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Binding {
    /// Latest version at the time of the call.
    Latest,
    /// The version that was deployed in the same deployment.
    Deployment,
    /// Latest version that carries the tag, which may be an expression.
    VersionTag(Arc<str>),
}

impl Binding {
    /// The expression of its version tag, if that is one.
    #[must_use]
    pub fn tag_expression(&self) -> Option<Expression> {
        let Self::VersionTag(tag) = self else { return None };
        Expression::parse(tag.trim_start().strip_prefix('=')?.trim()).ok()
    }
}

/// Exclusive or inclusive gateway.
#[derive(Clone, Debug)]
pub struct ExclusiveGateway {
    /// The default flow.
    pub default_flow: Option<FlowIndex>,
}

impl Process {
    /// The element at `index`; the process itself when out of range, which a parsed model never is.
    #[must_use]
    pub fn element(&self, index: ElementIndex) -> &Element {
        self.elements.get(index.0 as usize).unwrap_or_else(|| self.root())
    }

    /// The sequence flow at `index`.
    #[must_use]
    pub fn flow(&self, index: FlowIndex) -> Option<&SequenceFlow> {
        self.flows.get(index.0 as usize)
    }

    /// Looks an element up by its id.
    #[must_use]
    pub fn find(&self, id: &str) -> Option<(ElementIndex, &Element)> {
        let index = *self.elements_by_id.get(id)?;
        Some((index, self.element(index)))
    }

    /// The process as an element.
    ///
    /// # Panics
    /// When the model has no elements; parsing never gives such a model.
    #[must_use]
    pub fn root(&self) -> &Element {
        self.elements.first().expect("a parsed process has at least the process element")
    }

    /// The ids and definitions of the start events that an event triggers.
    pub fn start_events(&self) -> impl Iterator<Item = (&str, &EventDefinition)> {
        let starts = self.root().kind.scope().into_iter().flat_map(|it| &it.event_starts);
        starts.map(|index| self.element(*index)).filter_map(|element| match &element.kind {
            ElementKind::StartEvent(event) => Some((&*element.id, event)),
            _ => None,
        })
    }

    /// The ids and timers of the timer start events.
    pub fn start_timers(&self) -> impl Iterator<Item = (&str, &TimerEvent)> {
        self.start_events().filter_map(|(id, event)| match event {
            EventDefinition::Timer(timer) => Some((id, timer)),
            _ => None,
        })
    }
}
