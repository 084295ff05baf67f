//! The fixed tools. Their descriptions are read by language models.

/// A tool and the route behind it. The route's path parameters, query and body are the tool's arguments.
pub(crate) struct Spec {
    pub(crate) name: &'static str,
    pub(crate) title: &'static str,
    pub(crate) description: &'static str,
    pub(crate) method: &'static str,
    pub(crate) path: &'static str,
    pub(crate) action: Action,
    pub(crate) effect: Effect,
    /// Descriptions of arguments, in place of those in the OpenAPI document.
    pub(crate) arguments: &'static [(&'static str, &'static str)],
}

/// How a call becomes requests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    /// One request, whose response is the result.
    Forward,
    Search,
    Status,
    Xml,
    Variable,
    ResolveIncident,
    AssignTask,
    Lint,
    Explain,
}

/// The source of a tool's annotations.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    Reads,
    /// Overwrites an attribute; a repetition changes nothing more.
    Updates,
    /// Starts an instance, which may act on other systems.
    Starts,
    /// Continues an instance, which cannot be undone; a repetition is rejected.
    Continues,
}

/// The fixed tools that `/mcp/processes` has too.
pub(crate) const OF_PROCESSES: [&str; 3] =
    ["getProcessInstance", "searchIncidents", "searchVariables"];

const GET: Spec = Spec {
    name: "",
    title: "",
    description: "",
    method: "GET",
    path: "",
    action: Action::Forward,
    effect: Effect::Reads,
    arguments: &[],
};
const POST: Spec = Spec { method: "POST", ..GET };
const SEARCH: Spec = Spec { action: Action::Search, ..POST };

const TRUNCATE: &[(&str, &str)] =
    &[("truncateValues", "Set it to false to get long values instead of their beginning.")];

pub(crate) const TOOLS: &[Spec] = &[
    Spec {
        name: "getClusterStatus",
        title: "Get the cluster's status",
        description: "Checks whether the cluster can process requests: `healthy` is true if at least one partition has \
            a healthy leader. getTopology shows the health of each partition.",
        path: "/v2/status",
        action: Action::Status,
        ..GET
    },
    Spec {
        name: "getTopology",
        title: "Get the cluster's topology",
        description: "Lists the brokers with their partitions, roles, health and versions.",
        path: "/v2/topology",
        ..GET
    },
    Spec {
        name: "searchIncidents",
        title: "Search incidents",
        description: "Searches incidents: errors that stop a process instance until they are resolved. Filter by the \
            state ACTIVE for the open ones.",
        path: "/v2/incidents/search",
        ..SEARCH
    },
    Spec {
        name: "getIncident",
        title: "Get an incident",
        description: "Gets an incident with its error message, element and process instance.",
        path: "/v2/incidents/{incidentKey}",
        ..GET
    },
    Spec {
        name: "resolveIncident",
        title: "Resolve an incident",
        description: "Resolves an incident and repeats the step that failed. A job without retries gets one first. Fix \
            the cause before, or pass corrected variables; otherwise the step raises a new incident.",
        path: "/v2/incidents/{incidentKey}/resolution",
        action: Action::ResolveIncident,
        effect: Effect::Continues,
        arguments: &[(
            "variables",
            "Variables to set first, each in the nearest scope that has it, or else in the process instance.",
        )],
        ..POST
    },
    Spec {
        name: "searchProcessDefinitions",
        title: "Search process definitions",
        description: "Searches the deployed BPMN processes. Each version is a definition of its own: filter by \
            isLatestVersion for the current ones.",
        path: "/v2/process-definitions/search",
        ..SEARCH
    },
    Spec {
        name: "getProcessDefinition",
        title: "Get a process definition",
        description: "Gets the id, name, version and tenant of a process definition.",
        path: "/v2/process-definitions/{processDefinitionKey}",
        ..GET
    },
    Spec {
        name: "getProcessDefinitionXml",
        title: "Get a process definition's XML",
        description: "Gets the BPMN XML of a process definition, as text. A long file comes in parts; the result then \
            names the offset of the next one.",
        path: "/v2/process-definitions/{processDefinitionKey}/xml",
        action: Action::Xml,
        ..GET
    },
    Spec {
        name: "searchProcessInstances",
        title: "Search process instances",
        description: "Searches running and ended process instances, for example by process, state, incident, business \
            id or variable value. page.totalItems counts the matches.",
        path: "/v2/process-instances/search",
        ..SEARCH
    },
    Spec {
        name: "getProcessInstance",
        title: "Get a process instance",
        description: "Gets the state and dates of a process instance, and whether it has an incident. searchVariables \
            has its data.",
        path: "/v2/process-instances/{processInstanceKey}",
        ..GET
    },
    Spec {
        name: "createProcessInstance",
        title: "Start a process instance",
        description: "Starts a process instance and returns its key. Set either processDefinitionId or \
            processDefinitionKey. With awaitCompletion, it returns the variables at the instance's end; after a \
            timeout the instance keeps running, so do not start it again.",
        path: "/v2/process-instances",
        effect: Effect::Starts,
        arguments: &[
            ("processDefinitionId", "The id of the process in its BPMN file."),
            ("processDefinitionKey", "The key of one version of the process."),
            ("variables", "The initial variables, by name."),
            ("tenantId", "The tenant of the process, if it is not the default one."),
            (
                "operationReference",
                "A unique number of your choice. A retry with the same one starts no second instance.",
            ),
            ("startInstructions", "Elements to start at, instead of the start event."),
            ("runtimeInstructions", "Elements after which the instance is terminated."),
            ("awaitCompletion", "Wait until the instance has completed. Only for short processes."),
            ("requestTimeout", "With awaitCompletion: how long to wait, in milliseconds."),
            ("tags", "Labels by which the instance can be searched."),
            ("businessId", "An id of your domain, such as an order number."),
        ],
        ..POST
    },
    Spec {
        name: "explainProcessInstance",
        title: "Explain what an instance waits for",
        description: "Explains why a process instance has not ended: its incidents, and the jobs, user tasks, messages, \
            timers, signals and conditions that it and the instances it has called wait for. Use it first when an \
            instance seems stuck.",
        path: "/console/api/instances/{processInstanceKey}",
        action: Action::Explain,
        ..GET
    },
    Spec {
        name: "searchUserTasks",
        title: "Search user tasks",
        description: "Searches tasks for people, for example by assignee, candidate group or process instance. Filter \
            by the state CREATED for the open ones.",
        path: "/v2/user-tasks/search",
        ..SEARCH
    },
    Spec {
        name: "getUserTask",
        title: "Get a user task",
        description: "Gets the state, assignee, candidates, dates and priority of a user task.",
        path: "/v2/user-tasks/{userTaskKey}",
        ..GET
    },
    Spec {
        name: "assignUserTask",
        title: "Assign a user task",
        description: "Assigns an open user task to a user, or unassigns it.",
        path: "/v2/user-tasks/{userTaskKey}/assignment",
        action: Action::AssignTask,
        effect: Effect::Updates,
        arguments: &[
            ("assignee", "A username, or the empty string to unassign the task."),
            ("action", ACTION),
            ("expectedAssignee", EXPECTED_ASSIGNEE),
        ],
        ..POST
    },
    Spec {
        name: "completeUserTask",
        title: "Complete a user task",
        description: "Completes an open user task, so that its process instance continues. This cannot be undone.",
        path: "/v2/user-tasks/{userTaskKey}/completion",
        effect: Effect::Continues,
        arguments: &[
            ("variables", "The result of the task, as variables by name."),
            ("action", ACTION),
            ("expectedAssignee", EXPECTED_ASSIGNEE),
        ],
        ..POST
    },
    Spec {
        name: "searchUserTaskVariables",
        title: "Search a user task's variables",
        description: "Searches the variables that a user task sees, one for each name. Each value is JSON text.",
        path: "/v2/user-tasks/{userTaskKey}/effective-variables/search",
        arguments: TRUNCATE,
        ..SEARCH
    },
    Spec {
        name: "searchVariables",
        title: "Search variables",
        description: "Searches the variables of process instances, usually by processInstanceKey. Each value is JSON \
            text, also in a filter, so a string includes its quotes. isTruncated marks the beginning of a long value.",
        path: "/v2/variables/search",
        arguments: TRUNCATE,
        ..SEARCH
    },
    Spec {
        name: "getVariable",
        title: "Get a variable",
        description: "Gets a variable with its value as JSON text. A long value comes in parts; the result then names \
            the offset of the next one.",
        path: "/v2/variables/{variableKey}",
        action: Action::Variable,
        ..GET
    },
    Spec {
        name: "lintModel",
        title: "Validate a model",
        description: "Validates a BPMN, DMN or form file without deploying it. Returns the errors that would reject a \
            deployment, and warnings such as deadlocks, with element id and line.",
        path: "/console/api/lint",
        action: Action::Lint,
        arguments: &[
            ("name", "A file name that ends in .bpmn, .dmn or .form."),
            ("content", "The text of the file."),
        ],
        ..POST
    },
    Spec {
        name: "evaluateExpression",
        title: "Evaluate a FEEL expression",
        description: "Evaluates a FEEL expression as the engine would, with the given variables or those of a running \
            instance. It changes nothing. If the result is null, the warnings say why.",
        path: "/v2/expression/evaluation",
        arguments: &[
            ("expression", "FEEL, such as `sum(items.price) > 100`."),
            ("variables", "Values that the expression can read, by name."),
            ("tenantId", "The tenant whose cluster variables it can read."),
        ],
        ..POST
    },
];

const ACTION: &str = "A name for this change, which task listeners receive.";
const EXPECTED_ASSIGNEE: &str =
    "Fail unless the task has this assignee; the empty string means unassigned.";
