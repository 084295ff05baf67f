//! Schemas of the responses that no entity or report declares.

use skep_view::entity::{BATCH_STATES, BATCH_TYPES, ELEMENT_TYPES};

use crate::service::query::statistics::reports;
use crate::transport::http::openapi::Schema::{
    self, Any, Boolean, Choice, Extended, Group, Integer, Key, List, Map, Named, Nullable, Object,
    Optional, Text, Time,
};

#[rustfmt::skip]
const PARTITION: Schema = Object(&[
    ("partitionId", Integer), ("role", Choice(&["leader", "follower", "inactive"])),
    ("health", Choice(&["healthy", "unhealthy", "dead"])), ("state", Text),
]);

#[rustfmt::skip]
const BROKER: Schema = Object(&[
    ("nodeId", Integer), ("brokerId", Text), ("host", Text), ("port", Integer), ("partitions", List(&PARTITION)),
    ("version", Text),
]);

#[rustfmt::skip]
pub(super) const TOPOLOGY: Schema = Named("Topology", &Object(&[
    ("brokers", List(&BROKER)), ("clusterId", Nullable(&Text)), ("clusterSize", Integer), ("partitionsCount", Integer),
    ("replicationFactor", Integer), ("gatewayVersion", Text), ("lastCompletedChangeId", Text),
]));

#[rustfmt::skip]
pub(super) const LICENSE: Schema = Object(&[
    ("validLicense", Boolean), ("licenseType", Text), ("isCommercial", Boolean), ("expiresAt", Nullable(&Time)),
]);

#[rustfmt::skip]
const TENANT: Schema = Object(&[
    ("name", Text), ("tenantId", Text), ("description", Nullable(&Text)),
]);

#[rustfmt::skip]
pub(super) const CALLER: Schema = Object(&[
    ("username", Text), ("displayName", Text), ("email", Nullable(&Text)), ("authorizedComponents", List(&Text)),
    ("tenants", List(&TENANT)), ("groups", List(&Text)), ("roles", List(&Text)), ("salesPlanType", Nullable(&Text)),
    ("c8Links", Map(&Text)), ("canLogout", Boolean),
]);

#[rustfmt::skip]
const JOB_METRICS: Schema = Object(&[
    ("enabled", Boolean), ("exportInterval", Text), ("maxWorkerNameLength", Integer), ("maxJobTypeLength", Integer),
    ("maxTenantIdLength", Integer), ("maxUniqueKeys", Integer),
]);

#[rustfmt::skip]
pub(super) const CONFIGURATION: Schema = Object(&[
    ("jobMetrics", JOB_METRICS), ("components", Object(&[("active", List(&Text))])),
    ("deployment", Object(&[("isMultiTenancyEnabled", Boolean), ("maxRequestSize", Integer)])),
    ("authentication", Object(&[("canLogout", Boolean), ("isLoginDelegated", Boolean)])),
    ("cloud", Object(&[("stage", Nullable(&Text))])),
]);

pub(super) const USAGE: Schema = Extended(
    &Group(&reports::USAGE),
    &[("activeTenants", Integer), ("tenants", Map(&Group(&reports::USAGE)))],
);

#[rustfmt::skip]
const DEPLOYED_PROCESS: Schema = Object(&[
    ("processDefinitionId", Text), ("processDefinitionVersion", Integer), ("resourceName", Text), ("tenantId", Text),
    ("processDefinitionKey", Key),
]);

#[rustfmt::skip]
const DEPLOYED_DECISION: Schema = Object(&[
    ("decisionDefinitionId", Text), ("version", Integer), ("name", Text), ("tenantId", Text),
    ("decisionRequirementsId", Text), ("decisionDefinitionKey", Key), ("decisionRequirementsKey", Key),
]);

#[rustfmt::skip]
const DEPLOYED_GRAPH: Schema = Object(&[
    ("decisionRequirementsId", Text), ("decisionRequirementsName", Text), ("version", Integer), ("resourceName", Text),
    ("tenantId", Text), ("decisionRequirementsKey", Key),
]);

#[rustfmt::skip]
const DEPLOYED_FORM: Schema = Object(&[
    ("formId", Text), ("version", Integer), ("resourceName", Text), ("tenantId", Text), ("formKey", Key),
]);

#[rustfmt::skip]
const DEPLOYED_FILE: Schema = Object(&[
    ("resourceId", Text), ("resourceName", Text), ("version", Integer), ("tenantId", Text), ("resourceKey", Key),
]);

#[rustfmt::skip]
const DEPLOYED: Schema = Object(&[
    ("processDefinition", Nullable(&DEPLOYED_PROCESS)), ("decisionDefinition", Nullable(&DEPLOYED_DECISION)),
    ("decisionRequirements", Nullable(&DEPLOYED_GRAPH)), ("form", Nullable(&DEPLOYED_FORM)),
    ("resource", Nullable(&DEPLOYED_FILE)),
]);

#[rustfmt::skip]
pub(super) const DEPLOYMENT: Schema = Named("Deployment", &Object(&[
    ("deploymentKey", Key), ("tenantId", Text), ("deployments", List(&DEPLOYED)), ("warnings", Optional(&List(&Text))),
]));

#[rustfmt::skip]
pub(super) const RESOURCE_DELETION: Schema = Object(&[
    ("resourceKey", Key), ("batchOperation", Nullable(&CREATED_BATCH)),
]);

pub(super) const RESOURCE: Schema = Extended(&DEPLOYED_FILE, &[("versionTag", Nullable(&Text))]);

#[rustfmt::skip]
pub(super) const FORM: Schema = Named("Form", &Object(&[
    ("tenantId", Text), ("formId", Text), ("schema", Text), ("version", Integer), ("formKey", Key),
]));

#[rustfmt::skip]
pub(super) const CREATED_INSTANCE: Schema = Named("CreatedProcessInstance", &Object(&[
    ("processDefinitionId", Text), ("processDefinitionVersion", Integer), ("tenantId", Text), ("variables", Map(&Any)),
    ("processDefinitionKey", Key), ("processInstanceKey", Key), ("tags", List(&Text)), ("businessId", Nullable(&Text)),
]));

#[rustfmt::skip]
pub(super) const CONDITIONAL_EVALUATION: Schema = Object(&[
    ("conditionalEvaluationKey", Key), ("tenantId", Text),
    ("processInstances", List(&Object(&[("processDefinitionKey", Key), ("processInstanceKey", Key)]))),
]);

#[rustfmt::skip]
const SEQUENCE_FLOW: Schema = Object(&[
    ("sequenceFlowId", Text), ("processInstanceKey", Key), ("rootProcessInstanceKey", Nullable(&Key)),
    ("processDefinitionKey", Key), ("processDefinitionId", Text), ("elementId", Text), ("tenantId", Text),
]);

#[rustfmt::skip]
pub(super) const SEQUENCE_FLOWS: Schema = Object(&[
    ("items", List(&SEQUENCE_FLOW)),
]);

#[rustfmt::skip]
pub(super) const ELEMENT_COUNTS: Schema = Object(&[
    ("items", List(&Group(&reports::ELEMENTS))),
]);

#[rustfmt::skip]
pub(super) const WAIT_COUNTS: Schema = Object(&[
    ("items", List(&Object(&[("elementId", Text), ("waitingCount", Integer)]))),
]);

#[rustfmt::skip]
const WAIT_DETAILS: Schema = Object(&[
    ("waitStateType", Text), ("jobKey", Optional(&Key)), ("jobType", Optional(&Text)), ("jobKind", Optional(&Text)),
    ("listenerEventType", Optional(&Nullable(&Text))), ("retries", Optional(&Integer)),
    ("messageName", Optional(&Text)), ("correlationKey", Optional(&Nullable(&Text))), ("taskKey", Optional(&Key)),
    ("dueDate", Optional(&Any)), ("repetitions", Optional(&Integer)), ("signalName", Optional(&Text)),
    ("expression", Optional(&Text)), ("events", Optional(&List(&Text))),
    ("missingSequenceFlowIds", Optional(&List(&Text))),
]);

#[rustfmt::skip]
pub(super) const WAIT_STATE: Schema = Named("WaitState", &Object(&[
    ("rootProcessInstanceKey", Nullable(&Key)), ("processInstanceKey", Key), ("elementInstanceKey", Key),
    ("elementId", Text), ("elementType", Choice(ELEMENT_TYPES)), ("tenantId", Text), ("bpmnProcessId", Text),
    ("details", WAIT_DETAILS),
]));

#[rustfmt::skip]
const LISTENED_TASK: Schema = Object(&[
    ("action", Text), ("assignee", Nullable(&Text)), ("candidateGroups", List(&Text)), ("candidateUsers", List(&Text)),
    ("changedAttributes", List(&Text)), ("dueDate", Nullable(&Text)), ("followUpDate", Nullable(&Text)),
    ("formKey", Nullable(&Key)), ("priority", Integer), ("userTaskKey", Key),
]);

#[rustfmt::skip]
const ACTIVATED_JOB: Schema = Named("ActivatedJob", &Object(&[
    ("type", Text), ("processDefinitionId", Text), ("processDefinitionVersion", Integer), ("elementId", Text),
    ("customHeaders", Map(&Text)), ("worker", Text), ("retries", Integer), ("deadline", Integer),
    ("variables", Map(&Any)), ("tenantId", Text), ("physicalTenantId", Text), ("jobKey", Key),
    ("processInstanceKey", Key), ("processDefinitionKey", Key), ("elementInstanceKey", Key), ("kind", Text),
    ("listenerEventType", Text), ("userTask", Nullable(&LISTENED_TASK)), ("tags", List(&Text)),
    ("rootProcessInstanceKey", Nullable(&Key)), ("businessId", Nullable(&Text)), ("priority", Integer),
    ("jobLeaseToken", Nullable(&Text)),
]));

#[rustfmt::skip]
pub(super) const ACTIVATED_JOBS: Schema = Object(&[
    ("jobs", List(&ACTIVATED_JOB)),
]);

pub(super) const JOB_TOTALS: Schema =
    Extended(&Group(&reports::JOB_TOTALS), &[("isIncomplete", Boolean)]);

#[rustfmt::skip]
pub(super) const PUBLISHED_MESSAGE: Schema = Object(&[
    ("tenantId", Text), ("messageKey", Key),
]);

#[rustfmt::skip]
pub(super) const CORRELATED_MESSAGE: Schema = Object(&[
    ("tenantId", Text), ("messageKey", Key), ("processInstanceKey", Key),
]);

#[rustfmt::skip]
pub(super) const SIGNAL: Schema = Object(&[
    ("tenantId", Text), ("signalKey", Key),
]);

#[rustfmt::skip]
const RULE_OUTPUT: Schema = Object(&[
    ("outputId", Text), ("outputName", Text), ("outputValue", Text), ("ruleId", Text), ("ruleIndex", Integer),
]);

#[rustfmt::skip]
const MATCHED_RULE: Schema = Object(&[
    ("ruleId", Text), ("ruleIndex", Integer), ("evaluatedOutputs", List(&RULE_OUTPUT)),
]);

#[rustfmt::skip]
const EVALUATED_INPUT: Schema = Object(&[
    ("inputId", Text), ("inputName", Text), ("inputValue", Text),
]);

#[rustfmt::skip]
const EVALUATED_DECISION: Schema = Object(&[
    ("decisionDefinitionId", Text), ("decisionDefinitionName", Text), ("decisionDefinitionVersion", Integer),
    ("decisionDefinitionType", Text), ("output", Text), ("tenantId", Text), ("matchedRules", List(&MATCHED_RULE)),
    ("evaluatedInputs", List(&EVALUATED_INPUT)), ("decisionDefinitionKey", Key),
    ("decisionEvaluationInstanceKey", Text),
]);

#[rustfmt::skip]
pub(super) const DECISION_EVALUATION: Schema = Named("DecisionEvaluation", &Object(&[
    ("decisionDefinitionId", Text), ("decisionDefinitionKey", Key), ("decisionDefinitionName", Text),
    ("decisionDefinitionVersion", Integer), ("decisionEvaluationKey", Key), ("decisionInstanceKey", Key),
    ("decisionRequirementsId", Text), ("decisionRequirementsKey", Key),
    ("evaluatedDecisions", List(&EVALUATED_DECISION)), ("failedDecisionDefinitionId", Nullable(&Text)),
    ("failureMessage", Nullable(&Text)), ("output", Text), ("tenantId", Text),
]));

#[rustfmt::skip]
pub(super) const EXPRESSION_EVALUATION: Schema = Object(&[
    ("expression", Text), ("result", Any), ("warnings", List(&Object(&[("message", Text)]))),
    ("referencedSecrets", List(&Any)),
]);

#[rustfmt::skip]
pub(super) const CREATED_BATCH: Schema = Named("CreatedBatchOperation", &Object(&[
    ("batchOperationKey", Key), ("batchOperationType", Choice(BATCH_TYPES)),
]));

#[rustfmt::skip]
pub(super) const BATCH: Schema = Named("BatchOperation", &Object(&[
    ("batchOperationKey", Key), ("state", Choice(BATCH_STATES)), ("batchOperationType", Choice(BATCH_TYPES)),
    ("startDate", Time), ("endDate", Nullable(&Time)), ("actorType", Nullable(&Text)), ("actorId", Nullable(&Text)),
    ("operationsTotalCount", Integer), ("operationsFailedCount", Integer), ("operationsCompletedCount", Integer),
    ("errors", List(&Any)),
]));

#[rustfmt::skip]
pub(super) const LISTENER: Schema = Named("GlobalTaskListener", &Object(&[
    ("id", Text), ("type", Text), ("eventTypes", List(&Text)), ("retries", Integer), ("afterNonGlobal", Boolean),
    ("priority", Integer), ("source", Text),
]));

#[rustfmt::skip]
pub(super) const CLUSTER_VARIABLE: Schema = Named("ClusterVariable", &Object(&[
    ("name", Text), ("value", Text), ("scope", Choice(skep_protocol::ClusterVariableRecord::SCOPES)),
    ("tenantId", Nullable(&Text)), ("kind", Text), ("metadata", Map(&Any)), ("isTruncated", Optional(&Boolean)),
]));

#[rustfmt::skip]
pub(super) const DOCUMENT: Schema = Named("DocumentReference", &Object(&[
    ("camunda.document.type", Choice(&["camunda"])), ("storeId", Text), ("documentId", Text), ("contentHash", Text),
    ("metadata", Object(&[
        ("contentType", Text), ("fileName", Text), ("expiresAt", Nullable(&Time)), ("size", Integer),
        ("processDefinitionId", Nullable(&Text)), ("processInstanceKey", Nullable(&Key)), ("customProperties", Map(&Any)),
    ])),
]));

#[rustfmt::skip]
pub(super) const DOCUMENT_BATCH: Schema = Object(&[
    ("createdDocuments", List(&DOCUMENT)),
    ("failedDocuments", List(&Object(&[("fileName", Text), ("status", Integer), ("title", Text), ("detail", Text)]))),
]);

pub(super) const DOCUMENT_LINK: Schema = Object(&[("url", Text), ("expiresAt", Time)]);

#[rustfmt::skip]
pub(super) const CONNECTORS: Schema = Object(&[("items", List(&Object(&[
    ("elementId", Text), ("type", Text), ("direction", Choice(&["INBOUND", "OUTBOUND"])), ("isServed", Boolean),
    ("advice", Text),
])))]);
