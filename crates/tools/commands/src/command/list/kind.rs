//! The entities of the history that can be listed, with their filters and columns.

/// An entity of the search API.
pub(super) struct Kind {
    /// Its name in paths of the REST API.
    pub(super) entity: &'static str,
    /// Its name in messages.
    pub(super) plural: &'static str,
    /// The filter field of `--process`.
    pub(super) process: Process,
    /// Whether they belong to process instances, which `--instance` and `--where` choose.
    pub(super) is_of_instances: bool,
    /// The filter field of `--element`, if it applies.
    pub(super) element: Option<&'static str>,
    /// The filter field of `--name`, if it applies.
    pub(super) name: Option<&'static str>,
    /// The filter field of `--state`, if it applies.
    pub(super) state: Option<&'static str>,
    /// The filter field of `--where`; without one the process instances are looked up first.
    pub(super) variables: Option<&'static str>,
    /// The sort field: the newest item has the greatest value.
    pub(super) newest: &'static str,
    /// Heading and field of each column.
    pub(super) columns: &'static [(&'static str, &'static str)],
}

/// How an entity refers to its process.
#[derive(Clone, Copy)]
pub(super) enum Process {
    /// By its id, in this field.
    Id(&'static str),
    /// By the process definition key, in this field.
    Key(&'static str),
    /// It has no such field.
    Unknown,
}

pub(super) const INSTANCES: Kind = Kind {
    entity: "process-instances",
    plural: "process instances",
    process: Process::Id("processDefinitionId"),
    is_of_instances: true,
    element: None,
    name: None,
    state: Some("state"),
    variables: Some("variables"),
    // Keys of different partitions are not ordered by time.
    newest: "startDate",
    columns: &[
        ("processInstanceKey", "processInstanceKey"),
        ("process", "processDefinitionId"),
        ("version", "processDefinitionVersion"),
        ("state", "state"),
        ("incident", "hasIncident"),
        ("businessId", "businessId"),
        ("started", "startDate"),
        ("ended", "endDate"),
    ],
};

pub(super) const JOBS: Kind = Kind {
    entity: "jobs",
    plural: "jobs",
    process: Process::Id("processDefinitionId"),
    is_of_instances: true,
    element: Some("elementId"),
    name: Some("type"),
    state: Some("state"),
    variables: None,
    newest: "jobKey",
    columns: &[
        ("jobKey", "jobKey"),
        ("type", "type"),
        ("state", "state"),
        ("retries", "retries"),
        ("worker", "worker"),
        ("process", "processDefinitionId"),
        ("element", "elementId"),
        ("processInstanceKey", "processInstanceKey"),
        ("error", "errorMessage"),
    ],
};

pub(super) const VARIABLES: Kind = Kind {
    entity: "variables",
    plural: "variables",
    process: Process::Unknown,
    is_of_instances: true,
    element: None,
    name: Some("name"),
    state: None,
    variables: None,
    newest: "variableKey",
    columns: &[
        ("variableKey", "variableKey"),
        ("name", "name"),
        ("value", "value"),
        ("scopeKey", "scopeKey"),
        ("processInstanceKey", "processInstanceKey"),
    ],
};

pub(super) const DEFINITIONS: Kind = Kind {
    entity: "process-definitions",
    plural: "process definitions",
    process: Process::Id("processDefinitionId"),
    is_of_instances: false,
    element: None,
    name: Some("name"),
    state: Some("state"),
    variables: None,
    newest: "processDefinitionKey",
    columns: &[
        ("processDefinitionKey", "processDefinitionKey"),
        ("process", "processDefinitionId"),
        ("version", "version"),
        ("versionTag", "versionTag"),
        ("name", "name"),
        ("state", "state"),
        ("file", "resourceName"),
    ],
};

pub(super) const DECISIONS: Kind = Kind {
    entity: "decision-instances",
    plural: "evaluated decisions",
    process: Process::Key("processDefinitionKey"),
    is_of_instances: true,
    element: None,
    name: Some("decisionDefinitionId"),
    state: Some("state"),
    variables: None,
    newest: "decisionEvaluationKey",
    columns: &[
        ("decisionInstanceKey", "decisionEvaluationInstanceKey"),
        ("decision", "decisionDefinitionId"),
        ("version", "decisionDefinitionVersion"),
        ("state", "state"),
        ("result", "result"),
        ("processInstanceKey", "processInstanceKey"),
        ("evaluated", "evaluationDate"),
        ("failure", "evaluationFailure"),
    ],
};

pub(super) const MESSAGES: Kind = Kind {
    entity: "message-subscriptions",
    plural: "message subscriptions",
    process: Process::Id("processDefinitionId"),
    is_of_instances: true,
    element: Some("elementId"),
    name: Some("messageName"),
    state: Some("messageSubscriptionState"),
    variables: None,
    newest: "messageSubscriptionKey",
    columns: &[
        ("messageSubscriptionKey", "messageSubscriptionKey"),
        ("message", "messageName"),
        ("correlationKey", "correlationKey"),
        ("state", "messageSubscriptionState"),
        ("process", "processDefinitionId"),
        ("element", "elementId"),
        ("processInstanceKey", "processInstanceKey"),
        ("updated", "lastUpdatedDate"),
    ],
};
