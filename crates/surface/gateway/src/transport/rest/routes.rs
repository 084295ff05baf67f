//! Every route of the REST API. The router and the OpenAPI document are both built from this table.

use serde_json::Value;
use skep_broker_api::read;
use skep_rest_model::Items;
use skep_rest_model::analytics::ProcessAnalytics;
use skep_rest_model::backups as backup;
use skep_rest_model::batch_operations::{BatchOperation, CreatedBatchOperation};
use skep_rest_model::buffered_messages::{BufferedMessage, MessageExplanation};
use skep_rest_model::cluster::{ClockTime, Configuration, License, Topology};
use skep_rest_model::cluster_admin::{
    ClusterBalance, ClusterHealth, ClusterTopology, ExportingStatus, RebalanceCancellation,
    UpgradeReadiness,
};
use skep_rest_model::cluster_variables::ClusterVariable;
use skep_rest_model::conditionals::ConditionalEvaluation;
use skep_rest_model::connectors::{Connector, StoredToken, WebhookPathOwner};
use skep_rest_model::decision_dry_run::DecisionDryRun;
use skep_rest_model::decisions::DecisionEvaluation;
use skep_rest_model::documents::{
    DocumentBatch, DocumentBatchForm, DocumentForm, DocumentLink, DocumentReference,
};
use skep_rest_model::expression::ExpressionEvaluation;
use skep_rest_model::global_listeners::GlobalTaskListener;
use skep_rest_model::identity::Caller;
use skep_rest_model::imports::{
    DeploymentPage, HierarchyPage, HoldPage, ImportResult, ImportedDeployment, MessagePage,
    ResumedImports,
};
use skep_rest_model::instances::{CallHierarchyEntry, CreatedProcessInstance, SequenceFlow};
use skep_rest_model::job_limits::JobLimit;
use skep_rest_model::jobs::ActivatedJobs;
use skep_rest_model::messages::{BroadcastSignal, CorrelatedMessage, PublishedMessage};
use skep_rest_model::resources::{
    Deployment, DeploymentForm, Form, ResourceDeletion, ResourceMetadata,
};
use skep_rest_model::restore::{PlannedModeChange, PlannedRestore, RestoreStatus};
use skep_rest_model::search::WaitState;
use skep_rest_model::statistics::{ElementCount, JobTotals, UsageMetrics, WaitCount};
use skep_rest_model::timers::{FiredTimer, Timer, UpdatedTimer};
use skep_view::entity;

use super::admin::{backups, exporting, history_backups, rebalance, restore, status};
use super::search::{listing, lookup, search, xml};
use super::statistics::report;
use super::{
    ad_hoc, analytics, batch_operations as batches, cluster, cluster_variables as globals,
    conditionals, connectors, decision_dry_run, decisions, documents, expression, forms,
    global_listeners as listeners, identity, imports, incidents, instances, jobs, messages,
    modification, resources, search, statistics, steps, user_tasks,
};
use super::{buffered_messages, timers};
use crate::service::Operation as Op;
use crate::service::command::WAIT_FOR;
use crate::service::query::batch_operations;
use crate::service::query::state::StateEntity;
use crate::service::query::statistics::reports;
use crate::transport::http::openapi::{Schema, Searchable};
use crate::transport::http::route::{CSV_VARIABLE, JSON, Route, route, tagged};

pub(crate) fn routes() -> Vec<Route> {
    let mut routes = tagged([
        ("Cluster", cluster()),
        ("Administration", administration()),
        ("Cluster administration", cluster_administration()),
        ("Resources", resources()),
        ("Process definitions", process_definitions()),
        ("Process instances", process_instances()),
        ("Element instances and variables", elements()),
        ("Jobs", jobs()),
        ("Job limits", job_limits()),
        ("User tasks", user_tasks()),
        ("Incidents", incidents()),
        ("Audit log", audit_log()),
        ("Messages and signals", messages()),
        ("Timers and buffered messages", waits()),
        ("Decisions and expressions", decisions()),
        ("Batch operations", batches()),
        ("Global task listeners", listeners()),
        ("Connectors", connectors()),
        ("Cluster variables", cluster_variables()),
        ("Secrets", super::secrets::routes()),
        ("Agents", super::agents::routes()),
        ("Imports and exports", imports()),
        ("Documents", documents()),
        ("Version 1", version_1()),
    ]);
    routes.extend(tagged(identity::routes()));
    routes
}

#[rustfmt::skip]
fn cluster() -> Vec<Route> {
    const VIRTUAL_TIME: &str = "Responds with 403 unless the server runs with `--virtual-time`.";
    vec![
        route("GET /v2/topology", "Get brokers and partitions", cluster::topology).returns::<Topology>(),
        route("GET /v2/status", "Check that a partition has a healthy leader", cluster::status).public(),
        route("GET /v2/license", "Get the license", cluster::license).returns::<License>().public(),
        route("GET /v2/authentication/me", "Get the caller's identity", identity::me).returns::<Caller>(),
        route("GET /v2/system/configuration", "Get the settings that concern clients", cluster::configuration)
            .returns::<Configuration>().needs_login(),
        route("GET /v2/system/usage-metrics", "Count instances and assignees in a period", statistics::usage)
            .returns::<UsageMetrics>(),
        route("PUT /v2/clock", "Pin the clock", cluster::pin_clock).errors(&[500, 504]).note(VIRTUAL_TIME),
        route("GET /v2/clock", "Get the engine's time", cluster::clock).returns::<ClockTime>(),
        route("POST /v2/clock/add", "Move the clock", cluster::advance_clock).returns::<ClockTime>().note(VIRTUAL_TIME),
        route("POST /v2/clock/reset", "Reset the clock", cluster::reset_clock).errors(&[500, 504]).note(VIRTUAL_TIME),
    ]
}

const ONE_BACKUP: &str =
    "The history backup and the runtime backup with one id are the same backup.";

const REPLACES_ALL: &str = "It needs recovery mode, replaces all data and users by those of the backup, and then \
    resumes processing.";

fn json<T: schemars::JsonSchema>() -> Option<(&'static str, Schema)> {
    Some((JSON, Schema::of::<T>()))
}

#[rustfmt::skip]
fn administration() -> Vec<Route> {
    vec![
        route("POST /v2/backups/runtime", "Take a backup", backups::take)
            .responds(202, json::<backup::ScheduledRuntimeBackup>()),
        route("GET /v2/backups/runtime", "List backups", backups::list)
            .returns::<Vec<backup::RuntimeBackup>>().errors(&[404]),
        route("GET /v2/backups/runtime/{backupId}", "Get a backup", backups::get)
            .returns::<backup::RuntimeBackup>(),
        route("DELETE /v2/backups/runtime/{backupId}", "Delete a backup", backups::delete),
        route("GET /v2/backups/runtime/state", "Get the newest backup and the ranges", backups::state)
            .returns::<backup::RuntimeBackupState>().errors(&[404, 409]),
        route("POST /v2/backups/runtime/state/sync", "Reconcile that state with the store", backups::sync_state)
            .returns::<backup::RuntimeBackupState>(),
        route("DELETE /v2/backups/runtime/state", "Reset that state, and keep the backups", backups::reset_state),
        route("POST /v2/backups/history", "Take a backup with its history", history_backups::take)
            .responds(202, json::<backup::ScheduledHistoryBackup>()).note(ONE_BACKUP),
        route("GET /v2/backups/history", "List the history in backups", history_backups::list)
            .returns::<Vec<backup::HistoryBackup>>().errors(&[404]),
        route("GET /v2/backups/history/{backupId}", "Get the history in a backup", history_backups::get)
            .returns::<backup::HistoryBackup>(),
        route("DELETE /v2/backups/history/{backupId}", "Delete a whole backup", history_backups::delete)
            .note(ONE_BACKUP),
        route("GET /v2/exporting", "Check whether exporting is paused", exporting::status).returns::<ExportingStatus>(),
        route("POST /v2/exporting/pause", "Pause all exporters", exporting::pause),
        route("POST /v2/exporting/resume", "Resume exporting", exporting::resume),
        route("PATCH /v2/mode", "Enter or leave recovery mode", restore::change_mode)
            .returns::<PlannedModeChange>(),
        route("POST /v2/restore", "Restore a backup or a point in time", restore::start)
            .responds(202, json::<PlannedRestore>()).note(REPLACES_ALL),
        route("GET /v2/restore", "Get the restore in progress", restore::status)
            .returns::<RestoreStatus>().errors(&[404]).note("404 once the restore has completed."),
    ]
}

#[rustfmt::skip]
fn cluster_administration() -> Vec<Route> {
    vec![
        route("POST /cluster/v2/backups/runtime", "Take a backup", backups::take)
            .responds(202, json::<backup::ClusterScheduledRuntimeBackup>())
            .responds(409, json::<backup::ClusterScheduledRuntimeBackup>())
            .responds(503, json::<backup::ClusterScheduledRuntimeBackup>()),
        route("GET /cluster/v2/backups/runtime", "List backups", backups::list)
            .returns::<Vec<backup::ClusterRuntimeBackup>>().errors(&[404]),
        route("GET /cluster/v2/backups/runtime/{backupId}", "Get a backup", backups::get)
            .returns::<backup::ClusterRuntimeBackup>(),
        route("DELETE /cluster/v2/backups/runtime/{backupId}", "Delete a backup", backups::delete),
        route("GET /cluster/v2/backups/runtime/state", "Get the newest backup and the ranges", backups::state)
            .returns::<backup::ClusterRuntimeBackupState>().errors(&[404, 409]),
        route("POST /cluster/v2/backups/runtime/state/sync", "Reconcile that state with the store", backups::sync_state)
            .returns::<backup::ClusterRuntimeBackupState>(),
        route("DELETE /cluster/v2/backups/runtime/state", "Reset that state, and keep the backups", backups::reset_state),
        route("POST /cluster/v2/backups/history", "Take a backup with its history", history_backups::take)
            .responds(202, json::<backup::ClusterScheduledHistoryBackup>()).note(ONE_BACKUP),
        route("GET /cluster/v2/backups/history", "List the history in backups", history_backups::list)
            .returns::<Vec<backup::ClusterHistoryBackup>>().errors(&[404]),
        route("GET /cluster/v2/backups/history/{backupId}", "Get the history in a backup", history_backups::get)
            .returns::<backup::ClusterHistoryBackup>(),
        route("DELETE /cluster/v2/backups/history/{backupId}", "Delete a whole backup", history_backups::delete)
            .note(ONE_BACKUP),
        route("GET /cluster/v2/exporting", "Check whether exporting is paused", exporting::status).returns::<ExportingStatus>(),
        route("POST /cluster/v2/exporting/pause", "Pause all exporters", exporting::pause),
        route("POST /cluster/v2/exporting/resume", "Resume exporting", exporting::resume),
        route("PATCH /cluster/v2/mode", "Enter or leave recovery mode", restore::change_mode)
            .returns::<PlannedModeChange>(),
        route("POST /cluster/v2/restore", "Restore a backup or a point in time", restore::start)
            .responds(202, json::<PlannedRestore>()).note(REPLACES_ALL),
        route("POST /cluster/v2/rebalance", "Move each partition to its preferred leader", rebalance::start)
            .responds(202, json::<ClusterBalance>()),
        route("GET /cluster/v2/rebalance", "Get the leaders and the rebalance", rebalance::status)
            .returns::<ClusterBalance>().errors(&[409]),
        route("DELETE /cluster/v2/rebalance", "Stop the rebalance", rebalance::cancel).returns::<RebalanceCancellation>(),
        route("GET /cluster/v2/status", "Check the cluster's health", status::health)
            .returns::<ClusterHealth>().responds(503, json::<ClusterHealth>()).public(),
        route("GET /cluster/v2/status/upgrade", "Check whether an upgrade has ended", status::upgrade)
            .returns::<UpgradeReadiness>().public(),
        route("GET /cluster/v2/topology", "Get brokers and partitions", status::topology).returns::<ClusterTopology>(),
    ]
}

#[rustfmt::skip]
fn resources() -> Vec<Route> {
    vec![
        route("POST /v2/deployments", "Deploy BPMN, DMN, forms and other files", resources::deploy)
            .note("Atomic: if one file is invalid, none is deployed.")
            .header(WAIT_FOR, "Respond only when every partition has it.", Schema::Choice(&["all-partitions"]))
            .multipart::<DeploymentForm>().returns::<Deployment>(),
        route("POST /v2/resources/{resourceKey}/deletion", "Delete a definition or file", resources::delete)
            .returns::<ResourceDeletion>(),
        search("POST /v2/resources/search", "Search deployed files", Op::SearchResources, &entity::RESOURCES),
        route("GET /v2/resources/{resourceKey}", "Get a deployed file's metadata", forms::resource)
            .returns::<ResourceMetadata>(),
        route("GET /v2/resources/{resourceKey}/content", "Download a deployed JSON file", forms::content)
            .returns::<Value>(),
        route("GET /v2/resources/{resourceKey}/content/binary", "Download a deployed file", forms::binary)
            .serves("application/octet-stream"),
        route("GET /v2/forms/{formKey}", "Get a form", forms::get).returns::<Form>(),
    ]
}

#[rustfmt::skip]
fn process_definitions() -> Vec<Route> {
    let definitions = &entity::PROCESS_DEFINITIONS;
    vec![
        search("POST /v2/process-definitions/search", "Search process definitions",
            Op::SearchProcessDefinitions, definitions),
        search("POST /v2/process-definitions/startable/search", "Search the definitions that the caller may start",
            Op::SearchStartableProcesses, definitions).note("A Skep extension."),
        lookup("GET /v2/process-definitions/{processDefinitionKey}", "Get a process definition",
            Op::GetProcessDefinition, definitions),
        xml("GET /v2/process-definitions/{processDefinitionKey}/xml", "Download the BPMN file",
            Op::GetProcessDefinition, definitions),
        route("GET /v2/process-definitions/{processDefinitionKey}/form", "Get the start form, if there is one",
            forms::of_process).returns::<Form>().responds(204, None),
        route("GET /v2/process-definitions/{processDefinitionKey}/connectors", "List connectors, and whether they are served",
            search::connectors).returns::<Items<Connector>>().note("A Skep extension."),
        route("POST /v2/process-definitions/{processDefinitionKey}/statistics/element-instances",
            "Count element instances by state", statistics::elements_of_definition)
            .filters(Searchable::Report(&reports::ELEMENTS, &[])).returns::<Items<ElementCount>>(),
        route("GET /v2/process-definitions/{processDefinitionKey}/statistics/analytics",
            "Get counts over time, duration percentiles and element metrics", analytics::of_definition)
            .note("Skep's own route. It covers the retained history, and counts each event at its own time.")
            .returns::<ProcessAnalytics>(),
        route("POST /v2/process-definitions/{processDefinitionKey}/variable-names/search",
            "List the variable names in use", statistics::variable_names)
            .searches(Searchable::Report(&reports::VARIABLE_NAMES, &[]), Schema::Group(&reports::VARIABLE_NAMES)),
        report("POST /v2/process-definitions/statistics/process-instances", "Count active instances by process",
            Op::ReadStatistics, &reports::INSTANCES_BY_PROCESS),
        report("POST /v2/process-definitions/statistics/process-instances-by-version",
            "Count active instances by version", Op::ReadStatistics, &reports::INSTANCES_BY_VERSION),
        report("POST /v2/process-definitions/statistics/message-subscriptions", "Count open message subscriptions",
            Op::ReadStatistics, &reports::SUBSCRIPTIONS),
    ]
}

#[rustfmt::skip]
fn process_instances() -> Vec<Route> {
    vec![
        route("POST /v2/process-instances", "Start a process instance", instances::create)
            .note("Set either `processDefinitionId` or `processDefinitionKey`. A retry with the same \
                   `operationReference` does not start a second instance.")
            .returns::<CreatedProcessInstance>(),
        route("POST /v2/conditionals/evaluation", "Trigger conditional start events", conditionals::evaluate)
            .returns::<ConditionalEvaluation>(),
        search("POST /v2/process-instances/search", "Search process instances",
            Op::SearchProcessInstances, &entity::PROCESS_INSTANCES).parameter(CSV_VARIABLE),
        lookup("GET /v2/process-instances/{processInstanceKey}", "Get a process instance",
            Op::GetProcessInstance, &entity::PROCESS_INSTANCES),
        route("POST /v2/process-instances/{processInstanceKey}/cancellation", "Cancel an instance", instances::cancel),
        route("POST /v2/process-instances/{processInstanceKey}/suspension", "Suspend an instance", instances::suspend),
        route("POST /v2/process-instances/{processInstanceKey}/resumption", "Resume an instance", instances::resume),
        route("POST /v2/process-instances/{processInstanceKey}/deletion", "Delete the history of an ended instance",
            instances::delete),
        route("POST /v2/process-instances/{processInstanceKey}/business-id-assignment", "Assign a business id",
            instances::assign_business_id),
        route("POST /v2/process-instances/{processInstanceKey}/modification", "Activate, move or terminate elements",
            modification::modify),
        route("POST /v2/process-instances/{processInstanceKey}/migration", "Migrate to another definition",
            modification::migrate),
        route("GET /v2/process-instances/{processInstanceKey}/call-hierarchy", "List an instance and its ancestors",
            statistics::call_hierarchy).returns::<Vec<CallHierarchyEntry>>(),
        route("GET /v2/process-instances/{processInstanceKey}/sequence-flows", "List the sequence flows taken",
            statistics::sequence_flows).returns::<Items<SequenceFlow>>(),
        route("GET /v2/process-instances/{processInstanceKey}/statistics/element-instances",
            "Count element instances by state", statistics::elements_of_instance).returns::<Items<ElementCount>>(),
        route("GET /v2/process-instances/{processInstanceKey}/statistics/wait-states",
            "Count waiting element instances", search::wait_counts).returns::<Items<WaitCount>>(),
        listing(&entity::INSTANCE_STEPS, route("POST /v2/process-instances/{processInstanceKey}/steps/search",
            "Search an instance's steps and variable changes", steps::search))
            .note("A Skep extension. Only processes with variable history have steps."),
        lookup("GET /v2/process-instances/{processInstanceKey}/steps/coverage", "Check whether any steps are missing",
            Op::GetProcessInstance, &entity::STEP_COVERAGE).note("A Skep extension."),
    ]
}

#[rustfmt::skip]
fn elements() -> Vec<Route> {
    vec![
        search("POST /v2/element-instances/search", "Search element instances",
            Op::SearchElementInstances, &entity::ELEMENT_INSTANCES),
        lookup("GET /v2/element-instances/{elementInstanceKey}", "Get an element instance",
            Op::GetElementInstance, &entity::ELEMENT_INSTANCES),
        route("POST /v2/element-instances/wait-states/search", "Search wait states", search::wait_states)
            .searches(Searchable::Fields(read::WaitState::fields), Schema::of::<WaitState>()),
        route("POST /v2/element-instances/ad-hoc-activities/{adHocSubProcessInstanceKey}/activation",
            "Activate elements of an ad-hoc sub-process", ad_hoc::activate),
        route("PUT /v2/element-instances/{elementInstanceKey}/variables", "Set variables", instances::set_variables),
        listing(&entity::VARIABLES, route("POST /v2/variables/search", "Search variables", search::all_variables)),
        lookup("GET /v2/variables/{variableKey}", "Get a variable", Op::GetVariable, &entity::VARIABLES),
    ]
}

#[rustfmt::skip]
fn jobs() -> Vec<Route> {
    const RESOLUTION: &[(&str, &str)] = &[("resolution", "The bucket width, an ISO 8601 duration such as PT1H.")];
    vec![
        route("POST /v2/jobs/activation", "Activate jobs for a worker", jobs::activate)
            .note("A long poll: it waits for jobs until `requestTimeout`, unless that is negative.")
            .returns::<ActivatedJobs>(),
        route("POST /v2/jobs/{jobKey}/completion", "Complete a job", jobs::complete),
        route("POST /v2/jobs/{jobKey}/failure", "Fail a job", jobs::fail)
            .note("Raises an incident if no retries are left."),
        route("POST /v2/jobs/{jobKey}/error", "Throw a BPMN error from a job", jobs::throw_error),
        route("PATCH /v2/jobs/{jobKey}", "Change a job's retries, timeout or priority", jobs::update),
        search("POST /v2/jobs/search", "Search jobs", Op::SearchJobs, &entity::JOBS),
        route("GET /v2/jobs/statistics/global", "Count jobs in a period", statistics::job_totals)
            .returns::<JobTotals>(),
        report("POST /v2/jobs/statistics/by-types", "Count jobs by type", Op::ReadJobMetrics, &reports::JOB_TYPES),
        report("POST /v2/jobs/statistics/by-workers", "Count jobs by worker", Op::ReadJobMetrics, &reports::JOB_WORKERS),
        report("POST /v2/jobs/statistics/errors", "List job errors", Op::ReadStatistics, &reports::JOB_ERRORS),
        route("POST /v2/jobs/statistics/time-series", "Count jobs over time", statistics::time_series)
            .searches(Searchable::Report(&reports::JOB_SERIES, RESOLUTION), Schema::Group(&reports::JOB_SERIES)),
    ]
}

#[rustfmt::skip]
fn job_limits() -> Vec<Route> {
    use super::job_limits::{delete, get, list, pause, resume, set};
    [
        route("GET /v2/job-limits", "List the limited and paused job types", list).returns::<Items<JobLimit>>(),
        route("GET /v2/job-limits/{jobType}", "Get a limit, and why its jobs wait", get).returns::<JobLimit>(),
        route("PUT /v2/job-limits/{jobType}", "Set or replace the limit of a job type", set).returns::<JobLimit>(),
        route("DELETE /v2/job-limits/{jobType}", "Delete the limit and the pause of a job type", delete),
        route("POST /v2/job-limits/{jobType}/pause", "Stop activating the jobs of a type", pause).returns::<JobLimit>(),
        route("POST /v2/job-limits/{jobType}/resume", "Resume a paused job type", resume),
    ].map(|it| it.note("A Skep extension.")).into()
}

#[rustfmt::skip]
fn user_tasks() -> Vec<Route> {
    vec![
        search("POST /v2/user-tasks/search", "Search user tasks", Op::SearchUserTasks, &entity::USER_TASKS),
        lookup("GET /v2/user-tasks/{userTaskKey}", "Get a user task", Op::GetUserTask, &entity::USER_TASKS),
        route("PATCH /v2/user-tasks/{userTaskKey}", "Update a user task", user_tasks::update)
            .note("The changeset must not contain `assignee`."),
        route("POST /v2/user-tasks/{userTaskKey}/completion", "Complete a user task", user_tasks::complete),
        route("POST /v2/user-tasks/{userTaskKey}/assignment", "Assign or claim a user task", user_tasks::assign),
        route("DELETE /v2/user-tasks/{userTaskKey}/assignee", "Unassign a user task", user_tasks::unassign),
        search("POST /v2/job-based-user-tasks/search", "Search job-based user tasks", Op::SearchJobs, &entity::JOB_USER_TASKS)
            .note("A Skep extension."),
        route("GET /v2/user-tasks/{userTaskKey}/form", "Get a task's form, if it has one", forms::of_user_task)
            .returns::<Form>().responds(204, None),
        listing(&entity::TASK_VARIABLES, route("POST /v2/user-tasks/{userTaskKey}/variables/search",
            "Search the variables in a task's scopes", search::user_task_variables)),
        listing(&entity::TASK_VARIABLES, route("POST /v2/user-tasks/{userTaskKey}/effective-variables/search",
            "Search a task's variables, without shadowed ones", search::user_task_effective_variables)),
    ]
}

#[rustfmt::skip]
fn incidents() -> Vec<Route> {
    vec![
        search("POST /v2/incidents/search", "Search incidents", Op::SearchIncidents, &entity::INCIDENTS),
        lookup("GET /v2/incidents/{incidentKey}", "Get an incident", Op::GetIncident, &entity::INCIDENTS),
        route("POST /v2/incidents/{incidentKey}/resolution", "Resolve an incident", incidents::resolve),
        listing(&entity::INCIDENTS, route("POST /v2/process-instances/{processInstanceKey}/incidents/search",
            "Search the incidents of an instance and its children", search::incidents_of_instance)),
        listing(&entity::INCIDENTS, route("POST /v2/element-instances/{elementInstanceKey}/incidents/search",
            "Search the incidents within an element instance", search::incidents_of_element)),
        report("POST /v2/incidents/statistics/process-instances-by-error", "Count affected instances by error",
            Op::ReadStatistics, &reports::INCIDENTS_BY_ERROR),
        report("POST /v2/incidents/statistics/process-instances-by-definition",
            "Count the instances with one error by definition", Op::ReadStatistics, &reports::INCIDENTS_BY_DEFINITION),
        report("POST /v2/incidents/statistics/process-instances-by-cause",
            "Count open incidents by definition, element and cause", Op::ReadStatistics, &reports::INCIDENTS_BY_CAUSE)
            .note("A Skep extension. The filters `causeHashCode` and `incidentCauseHashCode` select one group."),
    ]
}

#[rustfmt::skip]
fn messages() -> Vec<Route> {
    vec![
        route("POST /v2/messages/publication", "Publish a message", messages::publish)
            .returns::<PublishedMessage>(),
        route("POST /v2/messages/correlation", "Correlate a message without buffering it", messages::correlate)
            .returns::<CorrelatedMessage>(),
        route("POST /v2/signals/broadcast", "Broadcast a signal", messages::broadcast).returns::<BroadcastSignal>(),
        search("POST /v2/message-subscriptions/search", "Search message subscriptions",
            Op::SearchMessageSubscriptions, &entity::MESSAGE_SUBSCRIPTIONS),
        search("POST /v2/correlated-message-subscriptions/search", "Search message correlations",
            Op::SearchMessageSubscriptions, &entity::MESSAGE_CORRELATIONS),
    ]
}

#[rustfmt::skip]
fn waits() -> Vec<Route> {
    const EXTENSION: &str = "A Skep extension.";
    vec![
        route("POST /v2/timers/search", "Search pending timers", timers::search)
            .searches(Searchable::Fields(read::Timer::fields), Schema::of::<Timer>())
            .note("A Skep extension. The default order is by due date."),
        route("GET /v2/timers/{timerKey}", "Get a pending timer", timers::get).returns::<Timer>().note(EXTENSION),
        route("PATCH /v2/timers/{timerKey}", "Change a timer's due date", timers::update).returns::<UpdatedTimer>()
            .note("A Skep extension. Later repetitions of a cycle keep their schedule."),
        route("POST /v2/timers/{timerKey}/firing", "Fire a timer now", timers::fire).returns::<FiredTimer>()
            .note("A Skep extension. It uses up one repetition of a cycle. Responds with 409 if the instance is suspended."),
        route("POST /v2/buffered-messages/search", "Search buffered messages", buffered_messages::search)
            .searches(Searchable::Fields(read::BufferedMessage::fields), Schema::of::<BufferedMessage>())
            .note("A Skep extension. `similarCorrelationKey` ignores case, whitespace, quotes, separators and number formats."),
        route("GET /v2/buffered-messages/{messageKey}", "Get a buffered message with its variables", buffered_messages::get)
            .returns::<BufferedMessage>().note(EXTENSION),
        route("GET /v2/buffered-messages/{messageKey}/explanation", "Explain why a message has not correlated",
            buffered_messages::explain).returns::<MessageExplanation>().note(EXTENSION),
        route("DELETE /v2/buffered-messages/{messageKey}", "Delete a buffered message", buffered_messages::delete)
            .note("A Skep extension. It frees the message id, and undoes no correlation."),
    ]
}

#[rustfmt::skip]
fn decisions() -> Vec<Route> {
    let (definitions, requirements) = (&entity::DECISION_DEFINITIONS, &entity::DECISION_REQUIREMENTS);
    vec![
        route("POST /v2/decision-definitions/evaluation", "Evaluate a decision", decisions::evaluate)
            .note("A failed evaluation is a 200 with a `failureMessage`.").returns::<DecisionEvaluation>(),
        route("POST /v2/decision-definitions/dry-run", "Evaluate a DMN file without deploying it", decision_dry_run::run)
            .note("A Skep extension. It reads and stores nothing.").returns::<DecisionDryRun>(),
        route("POST /v2/expression/evaluation", "Evaluate a FEEL expression", expression::evaluate)
            .returns::<ExpressionEvaluation>(),
        search("POST /v2/decision-definitions/search", "Search decisions", Op::SearchDecisionDefinitions, definitions),
        lookup("GET /v2/decision-definitions/{decisionDefinitionKey}", "Get a decision",
            Op::GetDecisionDefinition, definitions),
        xml("GET /v2/decision-definitions/{decisionDefinitionKey}/xml", "Download a decision's DMN file",
            Op::GetDecisionDefinition, definitions),
        search("POST /v2/decision-requirements/search", "Search decision requirements graphs",
            Op::SearchDecisionRequirements, requirements),
        lookup("GET /v2/decision-requirements/{decisionRequirementsKey}", "Get a decision requirements graph",
            Op::GetDecisionRequirements, requirements),
        xml("GET /v2/decision-requirements/{decisionRequirementsKey}/xml", "Download a graph's DMN file",
            Op::GetDecisionRequirements, requirements),
        search("POST /v2/decision-instances/search", "Search evaluated decisions",
            Op::SearchDecisionInstances, &entity::DECISION_INSTANCES),
        route("GET /v2/decision-instances/{decisionEvaluationInstanceKey}",
            "Get an evaluated decision with its inputs and rules", search::decision_instance)
            .returns_row(&entity::DECISION_INSTANCES),
        route("POST /v2/decision-instances/{decisionEvaluationKey}/deletion", "Delete an evaluation from the history",
            decisions::delete_instance),
    ]
}

#[rustfmt::skip]
fn batches() -> Vec<Route> {
    let on_instances = [
        route("POST /v2/process-instances/cancellation", "Cancel matching instances", batches::cancel_instances),
        route("POST /v2/process-instances/suspension", "Suspend matching instances", batches::suspend_instances),
        route("POST /v2/process-instances/resumption", "Resume matching instances", batches::resume_instances),
        route("POST /v2/process-instances/deletion", "Delete matching ended instances", batches::delete_instances),
        route("POST /v2/process-instances/migration", "Migrate matching instances", batches::migrate_instances),
        route("POST /v2/process-instances/modification", "Modify matching instances", batches::modify_instances),
        route("POST /v2/process-instances/incident-resolution", "Resolve the incidents of matching instances",
            batches::resolve_incidents),
    ];
    let on_instances = on_instances.map(|it| it.selects(&entity::PROCESS_INSTANCES).returns::<CreatedBatchOperation>());
    on_instances.into_iter().chain([
        route("POST /v2/process-instances/{processInstanceKey}/incident-resolution",
            "Resolve all incidents of an instance", batches::resolve_incidents_of).returns::<CreatedBatchOperation>(),
        route("POST /v2/decision-instances/deletion", "Delete the evaluations of matching decision instances",
            batches::delete_decision_instances).selects(&entity::DECISION_INSTANCES).returns::<CreatedBatchOperation>(),
        route("POST /v2/jobs/batch-update", "Update matching jobs", batches::update_jobs)
            .selects(&entity::JOBS).returns::<CreatedBatchOperation>(),
        route("POST /v2/batch-operations/search", "Search batch operations", search::batch_operations)
            .searches(Searchable::Fields(|| batch_operations::FIELDS.to_vec()), Schema::of::<BatchOperation>()),
        route("GET /v2/batch-operations/{batchOperationKey}", "Get a batch operation", search::batch_operation)
            .returns::<BatchOperation>(),
        route("POST /v2/batch-operations/{batchOperationKey}/cancellation", "Cancel a batch", batches::cancel),
        route("POST /v2/batch-operations/{batchOperationKey}/suspension", "Suspend a batch", batches::suspend),
        route("POST /v2/batch-operations/{batchOperationKey}/resumption", "Resume a batch", batches::resume),
        search("POST /v2/batch-operation-items/search", "Search batch items", Op::SearchBatchItems, &entity::BATCH_ITEMS),
    ]).collect()
}

#[rustfmt::skip]
fn listeners() -> Vec<Route> {
    vec![
        route("POST /v2/global-task-listeners", "Create a listener for all user tasks", listeners::create)
            .creates::<GlobalTaskListener>(),
        route("POST /v2/global-task-listeners/search", "Search listeners", listeners::search)
            .searches(Searchable::Fields(read::GlobalListener::fields), Schema::of::<GlobalTaskListener>()),
        route("GET /v2/global-task-listeners/{id}", "Get a listener", listeners::get).returns::<GlobalTaskListener>(),
        route("PUT /v2/global-task-listeners/{id}", "Replace a listener", listeners::update).returns::<GlobalTaskListener>(),
        route("DELETE /v2/global-task-listeners/{id}", "Delete a listener", listeners::delete),
    ]
}

#[rustfmt::skip]
fn connectors() -> Vec<Route> {
    const INTERNAL: &str = "A Skep extension, for its connector runtimes.";
    vec![
        route("POST /v2/connectors/webhook-paths/assignment", "Hand a shared webhook path to a tenant", connectors::assign_path)
            .errors(&[404, 501]).note("A Skep extension."),
        route("POST /v2/connectors/webhook-paths/claim", "Get or claim the owner of a shared webhook path", connectors::claim_path)
            .returns::<WebhookPathOwner>().errors(&[501]).note(INTERNAL),
        route("PUT /v2/connectors/webhook-problems/{processDefinitionKey}", "Report webhooks that cannot listen",
            connectors::report_problems).errors(&[501]).note(INTERNAL),
        route("POST /v2/connectors/tokens/swap", "Compare and swap an encrypted OAuth token", connectors::swap_token)
            .returns::<StoredToken>().errors(&[501]).note(INTERNAL),
    ]
}

#[rustfmt::skip]
fn cluster_variables() -> Vec<Route> {
    vec![
        route("POST /v2/cluster-variables/global", "Create a global variable", globals::create)
            .returns::<ClusterVariable>(),
        route("GET /v2/cluster-variables/global/{name}", "Get a global variable", globals::get).returns::<ClusterVariable>(),
        route("PUT /v2/cluster-variables/global/{name}", "Update a global variable", globals::update)
            .returns::<ClusterVariable>(),
        route("DELETE /v2/cluster-variables/global/{name}", "Delete a global variable", globals::delete),
        route("POST /v2/cluster-variables/tenants/{tenantId}", "Create a tenant's variable", globals::create)
            .returns::<ClusterVariable>(),
        route("GET /v2/cluster-variables/tenants/{tenantId}/{name}", "Get a tenant's variable", globals::get)
            .returns::<ClusterVariable>(),
        route("PUT /v2/cluster-variables/tenants/{tenantId}/{name}", "Update a tenant's variable", globals::update)
            .returns::<ClusterVariable>(),
        route("DELETE /v2/cluster-variables/tenants/{tenantId}/{name}", "Delete a tenant's variable", globals::delete),
        route("POST /v2/cluster-variables/search", "Search cluster variables", globals::search)
            .searches(Searchable::Fields(read::ClusterVariable::fields), Schema::of::<ClusterVariable>()),
    ]
}

#[rustfmt::skip]
fn documents() -> Vec<Route> {
    const BATCH: Option<(&str, Schema)> = Some((JSON, Schema::of::<DocumentBatch>()));
    [
        route("POST /v2/documents", "Upload a document", documents::create)
            .multipart::<DocumentForm>().creates::<DocumentReference>(),
        route("POST /v2/documents/batch", "Upload several documents", documents::create_batch)
            .multipart::<DocumentBatchForm>().responds(201, BATCH).responds(207, BATCH),
        route("GET /v2/documents/{documentId}", "Download a document", documents::get).serves("*/*"),
        route("DELETE /v2/documents/{documentId}", "Delete a document", documents::delete),
        route("POST /v2/documents/{documentId}/links", "Create a link that needs no login", documents::link)
            .creates::<DocumentLink>(),
        route("GET /v2/documents/{documentId}/shared", "Follow a link", documents::get_linked).serves("*/*").public()
            .note("A Skep extension: the target of the links that it creates."),
    ].map(|it| it.errors(&[404, 500, 501])).into()
}

#[rustfmt::skip]
fn imports() -> Vec<Route> {
    const LARGE: &str = "A Skep extension. Its body may be larger than that of other requests.";
    const PAGED: &str = "A Skep extension. Repeat it with `after` until `next` is null.";
    vec![
        route("POST /v2/imports/deployments", "Deploy files with given version numbers", imports::deployment)
            .returns::<ImportedDeployment>().note(LARGE),
        route("POST /v2/imports/instances", "Import call hierarchies as suspended", imports::instances)
            .returns::<Items<ImportResult>>().note(LARGE),
        route("POST /v2/imports/messages", "Import buffered messages", imports::messages)
            .returns::<Items<ImportResult>>().note(LARGE),
        route("POST /v2/imports/definitions", "List the imported definitions whose start events are closed", imports::holds)
            .returns::<HoldPage>().note(PAGED),
        route("POST /v2/imports/readback", "Read imported hierarchies under their source keys", imports::readback)
            .returns::<HierarchyPage>().note("A Skep extension. It may return only the first ones; ask again for the rest."),
        route("POST /v2/imports/suspended", "List the imports that wait for their resumption", imports::suspended)
            .returns::<HierarchyPage>().note(PAGED),
        route("POST /v2/imports/resumption", "Open imported start events, and resume imported hierarchies", imports::resume)
            .returns::<ResumedImports>().note("A Skep extension."),
        search("POST /v2/imported-keys/search", "Search the keys that entities had in their source",
            Op::SearchImportedKeys, &entity::IMPORTED_KEYS).note("A Skep extension."),
        route("POST /v2/exports/deployments", "Export deployed files with their version numbers", imports::export_deployments)
            .returns::<DeploymentPage>().note(PAGED),
        route("POST /v2/exports/messages", "Export buffered messages", imports::export_messages)
            .returns::<MessagePage>().note(PAGED),
        route("POST /v2/exports/instances", "Export running call hierarchies", imports::export_instances)
            .returns::<HierarchyPage>().note(PAGED),
    ]
}

/// The paths that clients of 8.5 use.
#[rustfmt::skip]
fn version_1() -> Vec<Route> {
    [
        route("GET /v1/topology", "Get brokers and partitions", cluster::topology).returns::<Topology>(),
        route("PATCH /v1/user-tasks/{userTaskKey}", "Update a user task", user_tasks::update),
        route("POST /v1/user-tasks/{userTaskKey}/completion", "Complete a user task", user_tasks::complete),
        route("POST /v1/user-tasks/{userTaskKey}/assignment", "Assign or claim a user task", user_tasks::assign),
        route("DELETE /v1/user-tasks/{userTaskKey}/assignee", "Unassign a user task", user_tasks::unassign),
    ].map(Route::deprecated).into()
}

#[rustfmt::skip]
fn audit_log() -> Vec<Route> {
    vec![
        search("POST /v2/audit-logs/search", "Search the audit log", Op::SearchAuditLog, &entity::AUDIT_LOG),
        lookup("GET /v2/audit-logs/{auditLogKey}", "Get an audit log entry", Op::GetAuditEntry, &entity::AUDIT_LOG),
        listing(&entity::AUDIT_LOG, route("POST /v2/user-tasks/{userTaskKey}/audit-logs/search",
            "Search a task's audit log", search::user_task_audit_log)),
    ]
}
