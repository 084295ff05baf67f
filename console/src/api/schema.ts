/** Generated from `GET /openapi.json` by `npm run types`. Do not edit. */

export type AnySchema =
  | ActivatedJob
  | ActivatedJobs
  | AgentDefinition
  | AgentHistory
  | AgentInstance
  | AnalyticsBucket
  | AuditLog
  | AuthenticationConfiguration
  | Authorization
  | BackupCheckpoint
  | BackupRange
  | BatchOperation
  | BatchOperationItem
  | BatchOperationState
  | BatchOperationType
  | BatchSubject
  | BroadcastSignal
  | Broker
  | BrokerAddress
  | BrokerOverview
  | BrokerPartitions
  | BrokerRestoreStatus
  | BufferedMessage
  | CallHierarchyEntry
  | Caller
  | Checkpoint
  | ClientMember
  | ClockTime
  | CloudConfiguration
  | ClusterBalance
  | ClusterHealth
  | ClusterHistoryBackup
  | ClusterPage
  | ClusterRuntimeBackup
  | ClusterRuntimeBackupState
  | ClusterScheduledHistoryBackup
  | ClusterScheduledRuntimeBackup
  | ClusterTopology
  | ClusterVariable
  | ClusterVariableScope
  | CompletedRebalance
  | ComponentsConfiguration
  | ConditionalEvaluation
  | Configuration
  | Connector
  | CorrelatedMessage
  | CorrelatedMessageSubscription
  | CreatedAgentInstance
  | CreatedAuthorization
  | CreatedBatchOperation
  | CreatedHistoryItem
  | CreatedProcessInstance
  | DecisionDefinition
  | DecisionDryRun
  | DecisionEvaluation
  | DecisionInstance
  | DecisionInstanceDetail
  | DecisionRequirements
  | DefinitionHold
  | DefinitionVersion
  | DeployedDecision
  | DeployedDecisionRequirements
  | DeployedForm
  | DeployedProcess
  | DeployedResource
  | Deployment
  | DeploymentConfiguration
  | DeploymentEntry
  | DeploymentPage
  | DiskSpace
  | DocumentBatch
  | DocumentLink
  | DocumentMetadata
  | DocumentReference
  | Documentation
  | DryRunResult
  | Durations
  | ElementCount
  | ElementInstance
  | ElementMetrics
  | ElementType
  | EvaluatedDecision
  | EvaluatedInput
  | EvaluatedOutput
  | ExportedHierarchy
  | ExportedMessage
  | ExporterLag
  | ExporterOverview
  | ExportingStatus
  | ExpressionEvaluation
  | ExpressionWarning
  | FailedDocument
  | FiredTimer
  | Form
  | GlobalTaskListener
  | GrantedIds
  | Group
  | GroupMember
  | Hierarchy
  | HierarchyCompensation
  | HierarchyElement
  | HierarchyIncident
  | HierarchyJob
  | HierarchyMultiInstance
  | HierarchyPage
  | HierarchyProcess
  | HierarchyStep
  | HierarchySubscription
  | HierarchyTaskAttributes
  | HierarchyTaskChange
  | HierarchyTimer
  | HierarchyToken
  | HierarchyUserTask
  | HistoryBackup
  | HistorySnapshot
  | HoldPage
  | ImportResult
  | ImportStatus
  | ImportedDefinition
  | ImportedDeployment
  | ImportedKey
  | Incident
  | IncidentsByCauseStatistic
  | IncidentsByDefinitionStatistic
  | IncidentsByErrorStatistic
  | InstancePage
  | InstanceWaitStates
  | InstanceWarning
  | InstancesByProcessStatistic
  | InstancesByVersionStatistic
  | Job
  | JobActivity
  | JobBasedUserTask
  | JobErrorsStatistic
  | JobLimit
  | JobLimitValue
  | JobMetricsConfiguration
  | JobRate
  | JobSeriesStatistic
  | JobTotals
  | JobTypeDemand
  | JobTypeOverview
  | JobTypesStatistic
  | JobUserTask
  | JobWorkersStatistic
  | (Key & {})
  | LeaderTransfer
  | License
  | LintFinding
  | LintReport
  | LoginProvider
  | Logout
  | MappingRule
  | MatchedRule
  | MessageExplanation
  | MessagePage
  | MessageReason
  | MessageRecipient
  | MessageSubscription
  | MessageSubscriptionsStatistic
  | ModeOperation
  | MovedMessage
  | OwnAuthorizations
  | OwnerType
  | Page
  | Partition
  | PartitionBalance
  | PartitionRestoreStatus
  | People
  | PermissionDecision
  | PermissionType
  | Person
  | PlannedModeChange
  | PlannedRestore
  | Problem
  | ProcessAnalytics
  | ProcessDefinition
  | ProcessInstance
  | ProcessInstanceReference
  | ProcessInstanceStep
  | ProcessMetrics
  | PublishedMessage
  | Rates
  | RatesMinute
  | RebalanceCancellation
  | ReferencedSecret
  | ReplicaOverview
  | ResolvedSecret
  | ResolvedSecrets
  | Resource
  | ResourceDeletion
  | ResourceMetadata
  | ResourceType
  | RestoreOperation
  | RestoreStatus
  | ResumedImports
  | Rights
  | Role
  | RunningRebalance
  | RuntimeBackup
  | RuntimeBackupPart
  | RuntimeBackupState
  | ScheduledHistoryBackup
  | ScheduledRuntimeBackup
  | SecretReferences
  | SequenceFlow
  | Session
  | SessionUser
  | StartTimer
  | StepCoverage
  | StoredToken
  | Tenant
  | TenantHistoryBackup
  | TenantModeChange
  | TenantRestore
  | TenantRuntimeBackup
  | TenantRuntimeBackupState
  | TenantScheduledHistoryBackup
  | TenantScheduledRuntimeBackup
  | TenantTopology
  | Timer
  | Topology
  | UnresolvedSecret
  | UpdatedAgentInstance
  | UpdatedTimer
  | UpgradeReadiness
  | Usage
  | UsageMetrics
  | User
  | UserMember
  | UserTask
  | UserTaskDetail
  | UserTaskVariable
  | Variable
  | VariableDetail
  | VariableNamesStatistic
  | VersionedDeployment
  | VersionedResource
  | ViewLag
  | WaitCount
  | WaitDetails
  | WaitState
  | WebhookPathOwner;
export type Key = string;
export type OwnerType = "USER" | "CLIENT" | "ROLE" | "GROUP" | "MAPPING_RULE" | "UNSPECIFIED";
export type ResourceType =
  | "AUDIT_LOG"
  | "AUTHORIZATION"
  | "BACKUP"
  | "BATCH"
  | "CLUSTER_VARIABLE"
  | "COMPONENT"
  | "DECISION_DEFINITION"
  | "DECISION_REQUIREMENTS_DEFINITION"
  | "DOCUMENT"
  | "EXPORTER"
  | "EXPRESSION"
  | "GLOBAL_LISTENER"
  | "GROUP"
  | "MAPPING_RULE"
  | "MESSAGE"
  | "PROCESS_DEFINITION"
  | "RESOURCE"
  | "ROLE"
  | "SECRET"
  | "SYSTEM"
  | "TENANT"
  | "USER"
  | "USER_TASK";
export type PermissionType =
  | "ACCESS"
  | "CANCEL_PROCESS_INSTANCE"
  | "CLAIM"
  | "CLAIM_USER_TASK"
  | "COMPLETE"
  | "COMPLETE_USER_TASK"
  | "CREATE"
  | "CREATE_BATCH_OPERATION_CANCEL_PROCESS_INSTANCE"
  | "CREATE_BATCH_OPERATION_DELETE_DECISION_DEFINITION"
  | "CREATE_BATCH_OPERATION_DELETE_DECISION_INSTANCE"
  | "CREATE_BATCH_OPERATION_DELETE_PROCESS_DEFINITION"
  | "CREATE_BATCH_OPERATION_DELETE_PROCESS_INSTANCE"
  | "CREATE_BATCH_OPERATION_MIGRATE_PROCESS_INSTANCE"
  | "CREATE_BATCH_OPERATION_MODIFY_PROCESS_INSTANCE"
  | "CREATE_BATCH_OPERATION_RESOLVE_INCIDENT"
  | "CREATE_BATCH_OPERATION_SUSPEND_PROCESS_INSTANCE"
  | "CREATE_BATCH_OPERATION_UPDATE_JOB"
  | "CREATE_DECISION_INSTANCE"
  | "CREATE_PROCESS_INSTANCE"
  | "CREATE_TASK_LISTENER"
  | "DELETE"
  | "DELETE_DECISION_INSTANCE"
  | "DELETE_DRD"
  | "DELETE_FORM"
  | "DELETE_PROCESS"
  | "DELETE_PROCESS_INSTANCE"
  | "DELETE_RESOURCE"
  | "DELETE_TASK_LISTENER"
  | "EVALUATE"
  | "MODIFY_PROCESS_INSTANCE"
  | "PAUSE"
  | "READ"
  | "READ_DECISION_DEFINITION"
  | "READ_DECISION_INSTANCE"
  | "READ_JOB_METRIC"
  | "READ_PROCESS_DEFINITION"
  | "READ_PROCESS_INSTANCE"
  | "READ_TASK_LISTENER"
  | "READ_USAGE_METRIC"
  | "READ_USER_TASK"
  | "RESTORE"
  | "REVEAL"
  | "SUSPEND_PROCESS_INSTANCE"
  | "UPDATE"
  | "UPDATE_PROCESS_INSTANCE"
  | "UPDATE_TASK_LISTENER"
  | "UPDATE_USER_TASK";
export type BatchOperationState =
  "ACTIVE" | "SUSPENDED" | "COMPLETED" | "CANCELED" | "CREATED" | "FAILED" | "PARTIALLY_COMPLETED";
export type BatchOperationType =
  | "CANCEL_PROCESS_INSTANCE"
  | "DELETE_DECISION_DEFINITION"
  | "DELETE_PROCESS_DEFINITION"
  | "DELETE_PROCESS_INSTANCE"
  | "MIGRATE_PROCESS_INSTANCE"
  | "MODIFY_PROCESS_INSTANCE"
  | "RESOLVE_INCIDENT"
  | "UPDATE_VARIABLE"
  | "DELETE_DECISION_INSTANCE"
  | "UPDATE_JOB"
  | "SUSPEND_PROCESS_INSTANCE"
  | "RESUME_PROCESS_INSTANCE"
  | "ADD_VARIABLE";
export type ClusterVariableScope = "GLOBAL" | "TENANT";
export type ElementType =
  | "UNSPECIFIED"
  | "PROCESS"
  | "SUB_PROCESS"
  | "EVENT_SUB_PROCESS"
  | "START_EVENT"
  | "INTERMEDIATE_CATCH_EVENT"
  | "INTERMEDIATE_THROW_EVENT"
  | "BOUNDARY_EVENT"
  | "END_EVENT"
  | "SERVICE_TASK"
  | "RECEIVE_TASK"
  | "USER_TASK"
  | "MANUAL_TASK"
  | "TASK"
  | "EXCLUSIVE_GATEWAY"
  | "PARALLEL_GATEWAY"
  | "EVENT_BASED_GATEWAY"
  | "INCLUSIVE_GATEWAY"
  | "SEQUENCE_FLOW"
  | "MULTI_INSTANCE_BODY"
  | "CALL_ACTIVITY"
  | "BUSINESS_RULE_TASK"
  | "SCRIPT_TASK"
  | "SEND_TASK"
  | "AD_HOC_SUB_PROCESS"
  | "AD_HOC_SUB_PROCESS_INNER_INSTANCE"
  | "UNKNOWN";
/**
 * `"*"` for all, or a list of ids.
 */
export type GrantedIds = "*" | string[];
/**
 * `VALID`: a dry run would import it. `DUPLICATE`: an earlier request has imported it. `MISSING_DEFINITION`: it is
 * rejected, because a process, form or resource is not deployed. `RETRY`: send it again.
 */
export type ImportStatus =
  "IMPORTED" | "VALID" | "DUPLICATE" | "REJECTED" | "MISSING_DEFINITION" | "RETRY";

export interface ActivatedJob {
  type: string;
  processDefinitionId: string;
  processDefinitionVersion: number;
  elementId: string;
  customHeaders: {
    [k: string]: string;
  };
  worker: string;
  retries: number;
  deadline: number;
  variables: {
    [k: string]: unknown;
  };
  tenantId: string;
  physicalTenantId: string;
  jobKey: Key;
  processInstanceKey: Key;
  processDefinitionKey: Key;
  elementInstanceKey: Key;
  kind: string;
  listenerEventType: string;
  userTask: JobUserTask | null;
  tags: string[];
  rootProcessInstanceKey: Key | null;
  businessId: string | null;
  priority: number;
  jobLeaseToken: string | null;
}
/**
 * The user task of a task listener job.
 */
export interface JobUserTask {
  action: string;
  assignee: string | null;
  candidateGroups: string[];
  candidateUsers: string[];
  changedAttributes: string[];
  dueDate: string | null;
  followUpDate: string | null;
  formKey: Key | null;
  priority: number;
  userTaskKey: Key;
}
export interface ActivatedJobs {
  jobs: ActivatedJob[];
}
export interface AgentDefinition {
  agentDefinitionKey: Key;
  agentType: "AI_AGENT_SUB_PROCESS" | "AI_AGENT_TASK" | "EXTERNAL_AGENT";
  name: string;
  elementId: string;
  processDefinitionId: string;
  processDefinitionKey: Key;
  processDefinitionVersion: number;
  processDefinitionVersionTag: string | null;
  tenantId: string;
}
export interface AgentHistory {
  historyItemKey: Key;
  historyItemId: string;
  agentInstanceKey: Key;
  elementInstanceKey: Key;
  jobKey: Key;
  jobLeaseToken: string;
  loopIteration: number;
  role: "USER" | "ASSISTANT" | "TOOL_RESULT" | "CONFIGURATION";
  commitStatus: "PENDING" | "COMMITTED" | "DISCARDED";
  producedAt: string;
  content: {
    [k: string]: unknown;
  }[];
  toolCalls: {
    [k: string]: unknown;
  }[];
  metrics: {
    [k: string]: unknown;
  } | null;
  tools: {
    [k: string]: unknown;
  }[];
  model: string | null;
  provider: string | null;
  limits: {
    [k: string]: unknown;
  };
  systemPrompt: {
    [k: string]: unknown;
  }[];
}
export interface AgentInstance {
  agentInstanceKey: Key;
  agentDefinitionKey: Key;
  status:
    | "UNKNOWN"
    | "INITIALIZING"
    | "TOOL_DISCOVERY"
    | "THINKING"
    | "TOOL_CALLING"
    | "IDLE"
    | "COMPLETED";
  elementId: string;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key;
  processDefinitionKey: Key;
  processDefinitionId: string;
  processDefinitionVersion: number;
  processDefinitionVersionTag: string | null;
  tenantId: string;
  creationDate: string;
  lastUpdatedDate: string;
  completionDate: string | null;
  elementInstanceKeys: string[];
  definition: {
    [k: string]: unknown;
  };
  metrics: {
    [k: string]: unknown;
  };
  limits: {
    [k: string]: unknown;
  };
  tools: {
    [k: string]: unknown;
  }[];
}
export interface AnalyticsBucket {
  time: string;
  started: number;
  completed: number;
  canceled: number;
  /**
   * Incidents that were raised, whether or not they are resolved.
   */
  incidents: number;
}
export interface AuditLog {
  auditLogKey: Key;
  timestamp: string;
  actorType: "UNKNOWN" | "ANONYMOUS" | "CLIENT" | "USER" | null;
  actorId: string | null;
  sourceAddress: string | null;
  action: string;
  result: "SUCCESS" | "FAIL";
  reason: string | null;
  count: number;
  category: "ADMIN" | "DEPLOYED_RESOURCES" | "USER_TASKS";
  operationType:
    | "UNKNOWN"
    | "ASSIGN"
    | "CANCEL"
    | "COMPLETE"
    | "CREATE"
    | "DELETE"
    | "EVALUATE"
    | "MIGRATE"
    | "MODIFY"
    | "RESOLVE"
    | "RESUME"
    | "SUSPEND"
    | "UNASSIGN"
    | "UPDATE";
  entityType:
    | "RESOURCE"
    | "USER_TASK"
    | "JOB"
    | "BATCH"
    | "DECISION"
    | "AUTHORIZATION"
    | "CLIENT"
    | "GROUP"
    | "INCIDENT"
    | "MAPPING_RULE"
    | "PROCESS_INSTANCE"
    | "ROLE"
    | "TENANT"
    | "USER"
    | "VARIABLE";
  entityKey: string;
  entityDescription: string | null;
  relatedEntityType:
    | "RESOURCE"
    | "USER_TASK"
    | "JOB"
    | "BATCH"
    | "DECISION"
    | "AUTHORIZATION"
    | "CLIENT"
    | "GROUP"
    | "INCIDENT"
    | "MAPPING_RULE"
    | "PROCESS_INSTANCE"
    | "ROLE"
    | "TENANT"
    | "USER"
    | "VARIABLE"
    | null;
  relatedEntityKey: string | null;
  tenantId: string | null;
  processDefinitionId: string | null;
  processDefinitionKey: Key | null;
  processInstanceKey: Key | null;
  rootProcessInstanceKey: Key | null;
  elementInstanceKey: Key | null;
  userTaskKey: Key | null;
  jobKey: Key | null;
  batchOperationKey: Key | null;
  batchOperationType:
    | "UNSPECIFIED"
    | "CANCEL_PROCESS_INSTANCE"
    | "DELETE_DECISION_DEFINITION"
    | "DELETE_PROCESS_DEFINITION"
    | "DELETE_PROCESS_INSTANCE"
    | "MIGRATE_PROCESS_INSTANCE"
    | "MODIFY_PROCESS_INSTANCE"
    | "RESOLVE_INCIDENT"
    | "UPDATE_VARIABLE"
    | "DELETE_DECISION_INSTANCE"
    | "UPDATE_JOB"
    | "SUSPEND_PROCESS_INSTANCE"
    | "RESUME_PROCESS_INSTANCE"
    | "ADD_VARIABLE"
    | null;
  decisionEvaluationKey: Key | null;
  decisionDefinitionId: string | null;
  decisionDefinitionKey: Key | null;
  decisionRequirementsId: string | null;
  decisionRequirementsKey: Key | null;
  deploymentKey: Key | null;
  resourceKey: Key | null;
  formKey: Key | null;
  agentElementId: string | null;
  inboundChannelType: string | null;
  inboundChannelToolName: string | null;
}
export interface AuthenticationConfiguration {
  canLogout: boolean;
  isLoginDelegated: boolean;
  /**
   * False if groups come from a claim of the token.
   */
  isCamundaGroupsEnabled: boolean;
}
export interface Authorization {
  authorizationKey: Key;
  ownerId: string;
  ownerType: OwnerType;
  resourceType: ResourceType;
  resourceId: string | null;
  resourcePropertyName: string | null;
  permissionTypes: PermissionType[];
}
export interface BackupCheckpoint {
  checkpointId: number;
  checkpointType: string;
  partitionId: number;
  checkpointPosition: number;
  /**
   * -1: Skep does not record it.
   */
  firstLogPosition: number;
  checkpointTimestamp: string;
}
export interface BackupRange {
  partitionId: number;
  start: BackupCheckpoint;
  end: BackupCheckpoint;
}
export interface BatchOperation {
  batchOperationKey: Key;
  state: BatchOperationState;
  batchOperationType: BatchOperationType;
  startDate: string;
  endDate: string | null;
  actorType: string | null;
  actorId: string | null;
  operationsTotalCount: number;
  operationsFailedCount: number;
  operationsCompletedCount: number;
  errors: unknown[];
  /**
   * A modification in which each instance has its own plan, made by the console. A Skep extension.
   */
  isCorrection: boolean;
  /**
   * The tenants and processes of its items, as far as the caller may read them. A Skep extension.
   */
  subjects: BatchSubject[];
}
export interface BatchSubject {
  tenantId: string;
  /**
   * Null for decision instances, and for a process whose instances the caller may not read.
   */
  processDefinitionId: string | null;
}
export interface BatchOperationItem {
  batchOperationKey: string;
  itemKey: string;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  state: "ACTIVE" | "COMPLETED" | "SKIPPED" | "CANCELED" | "FAILED";
  operationType:
    | "UNSPECIFIED"
    | "CANCEL_PROCESS_INSTANCE"
    | "DELETE_DECISION_DEFINITION"
    | "DELETE_PROCESS_DEFINITION"
    | "DELETE_PROCESS_INSTANCE"
    | "MIGRATE_PROCESS_INSTANCE"
    | "MODIFY_PROCESS_INSTANCE"
    | "RESOLVE_INCIDENT"
    | "UPDATE_VARIABLE"
    | "DELETE_DECISION_INSTANCE"
    | "UPDATE_JOB"
    | "SUSPEND_PROCESS_INSTANCE"
    | "RESUME_PROCESS_INSTANCE"
    | "ADD_VARIABLE";
  processedDate: string | null;
  errorMessage: string | null;
}
export interface BroadcastSignal {
  tenantId: string;
  signalKey: Key;
}
export interface Broker {
  nodeId: number;
  brokerId: string;
  host: string;
  port: number;
  partitions: Partition[];
  version: string;
  /**
   * A Skep extension: its own version and commit. `version` is that of the API.
   */
  skepVersion: string | null;
}
export interface Partition {
  partitionId: number;
  role: "leader" | "follower" | "inactive";
  health: "healthy" | "unhealthy" | "dead";
  state: string;
}
export interface BrokerAddress {
  brokerId: string;
  host: string;
  port: number;
  version: string;
}
export interface BrokerOverview {
  nodeId: number;
  version: string | null;
  isReachable: boolean;
  disk: DiskSpace | null;
  faults: string[];
  partitions: ReplicaOverview[];
}
export interface DiskSpace {
  freeBytes: number;
  totalBytes: number;
}
export interface ReplicaOverview {
  partitionId: number;
  role: string;
  isHealthy: boolean;
  view: ViewLag | null;
}
export interface ViewLag {
  state: string;
  lagRecords: number;
  lagMs: number;
}
export interface BrokerPartitions {
  brokerId: string;
  partitions: Partition[];
}
export interface BrokerRestoreStatus {
  brokerId: string;
  partitionsRestored: number;
  partitionsToRestore: number;
  partitions: PartitionRestoreStatus[];
  /**
   * Why the broker makes no progress.
   */
  problem: string | null;
}
export interface PartitionRestoreStatus {
  partitionId: number;
  /**
   * `PENDING`, `RESTORING`, or `RESTORED` once it is verified.
   */
  state: string;
  backupIds: number[];
  completedAt: string | null;
}
export interface BufferedMessage {
  messageKey: Key;
  name: string;
  correlationKey: string | null;
  messageId: string | null;
  businessId: string | null;
  /**
   * At least one process has taken it. It stays buffered for others until it expires.
   */
  isCorrelated: boolean;
  /**
   * Null if the time to live is too large to tell.
   */
  publicationDate: string | null;
  /**
   * Null if it does not expire before the year 9999.
   */
  expirationDate: string | null;
  tenantId: string;
  /**
   * Only in the response for one message.
   */
  variables?: {
    [k: string]: unknown;
  };
}
export interface CallHierarchyEntry {
  processInstanceKey: Key;
  processDefinitionKey: Key;
  processDefinitionName: string;
}
export interface Caller {
  username: string;
  displayName: string;
  email: string | null;
  authorizedComponents: string[];
  tenants: Tenant[];
  groups: string[];
  roles: string[];
  salesPlanType: string | null;
  c8Links: {
    [k: string]: string;
  };
  canLogout: boolean;
}
export interface Tenant {
  tenantId: string;
  name: string;
  description: string | null;
}
export interface Checkpoint {
  checkpointId: number;
  checkpointType: string;
  partitionId: number;
  checkpointPosition: number;
  checkpointTimestamp: string;
}
export interface ClientMember {
  clientId: string;
}
export interface ClockTime {
  timestamp: string;
}
export interface CloudConfiguration {
  stage: string | null;
}
export interface ClusterBalance {
  state: "BALANCED" | "BALANCING" | "UNBALANCED";
  partitions: PartitionBalance[];
  runningRebalance: RunningRebalance | null;
  /**
   * Null after the coordinator has moved or restarted.
   */
  lastCompletedRebalance: CompletedRebalance | null;
}
export interface PartitionBalance {
  partitionId: number;
  physicalTenantId: string;
  currentLeader: string | null;
  desiredLeader: string;
  state: "BALANCED" | "TRANSFERRING" | "UNBALANCED";
}
export interface RunningRebalance {
  rebalanceId: number;
  partitions: LeaderTransfer[];
  startedAt: string;
  dryRun: boolean;
  cancelRequested: boolean;
}
export interface LeaderTransfer {
  partitionId: number;
  physicalTenantId: string;
  currentLeader: string | null;
  desiredLeader: string;
  progress: "PENDING" | "TRANSFERRING" | "COMPLETED";
  /**
   * `TRANSFERRED`, or why it was skipped.
   */
  result: string | null;
}
export interface CompletedRebalance {
  rebalanceId: number;
  partitions: LeaderTransfer[];
  startedAt: string;
  finishedAt: string;
  /**
   * `COMPLETED` also if partitions were skipped: see their results.
   */
  result: "COMPLETED" | "CANCELLED" | "FAILED";
}
export interface ClusterHealth {
  status: "HEALTHY" | "DEGRADED" | "DOWN";
}
export interface ClusterHistoryBackup {
  backupId: number;
  physicalTenants: TenantHistoryBackup[];
}
export interface TenantHistoryBackup {
  physicalTenantId: string;
  state: string;
  failureReason: string | null;
  details: HistorySnapshot[];
}
/**
 * The history of one partition.
 */
export interface HistorySnapshot {
  snapshotName: string;
  state: string;
  startTime: string | null;
  failures: string[];
}
export interface ClusterPage {
  version: string;
  clusterSize: number;
  partitionsCount: number;
  brokers: BrokerOverview[];
  exporters: ExporterOverview[];
  workers: JobTypeOverview[];
  /**
   * Describes the distributed commands that a partition has not acknowledged in time.
   */
  lateDistributions?: string;
  /**
   * The newest time that is known to be restorable.
   */
  restorableTime?: string;
  /**
   * Why a newer backup is not known to be restorable.
   */
  backupProblem?: string;
  /**
   * The parts that timed out, are partial or may be stale.
   */
  missing: string[];
}
export interface ExporterOverview {
  name: string;
  phase: string;
  partitions: ExporterLag[];
}
export interface ExporterLag {
  partitionId: number;
  position: number;
  lagRecords: number;
  lagMs: number;
  error: string | null;
}
export interface JobTypeOverview {
  jobType: string;
  connected: number;
  waiting: number;
  taken: number;
  failed: number;
  /**
   * The callers whose workers lack the permission for these jobs.
   */
  unauthorized?: string[];
}
export interface ClusterRuntimeBackup {
  backupId: number;
  state: string;
  failureReason: string | null;
  physicalTenants: TenantRuntimeBackup[];
}
export interface TenantRuntimeBackup {
  physicalTenantId: string;
  state: string;
  failureReason: string | null;
  details: RuntimeBackupPart[];
}
export interface RuntimeBackupPart {
  partitionId: number;
  state: string;
  failureReason: string | null;
  createdAt: string | null;
  lastUpdatedAt: string | null;
  /**
   * The name of the snapshot's file.
   */
  snapshotId: string | null;
  /**
   * Skep does not record it.
   */
  firstLogPosition: number | null;
  checkpointPosition: number | null;
  brokerId: number | null;
  brokerVersion: string | null;
}
export interface ClusterRuntimeBackupState {
  physicalTenants: TenantRuntimeBackupState[];
}
export interface TenantRuntimeBackupState {
  physicalTenantId: string;
  state: RuntimeBackupState;
}
export interface RuntimeBackupState {
  /**
   * The checkpoints of the newest backup.
   */
  checkpointStates: Checkpoint[];
  backupStates: BackupCheckpoint[];
  ranges: BackupRange[];
}
export interface ClusterScheduledHistoryBackup {
  backupId: number;
  physicalTenants: TenantScheduledHistoryBackup[];
}
export interface TenantScheduledHistoryBackup {
  physicalTenantId: string;
  scheduledSnapshots: string[];
}
export interface ClusterScheduledRuntimeBackup {
  physicalTenants: TenantScheduledRuntimeBackup[];
}
export interface TenantScheduledRuntimeBackup {
  physicalTenantId: string;
  backupId: number | null;
  outcome: "TRIGGERED" | "FAILED" | "UNKNOWN";
  reason: string | null;
}
export interface ClusterTopology {
  brokers: BrokerAddress[];
  clusterId: string | null;
  clusterSize: number;
  gatewayVersion: string;
  physicalTenants: TenantTopology[];
}
export interface TenantTopology {
  physicalTenantId: string;
  partitionsCount: number;
  replicationFactor: number;
  lastCompletedChangeId: string;
  brokers: BrokerPartitions[];
}
export interface ClusterVariable {
  name: string;
  /**
   * JSON text.
   */
  value: string;
  scope: ClusterVariableScope;
  tenantId: string | null;
  kind: string;
  metadata: {
    [k: string]: unknown;
  };
  /**
   * Only in the result of a search.
   */
  isTruncated?: boolean;
}
export interface ComponentsConfiguration {
  active: string[];
}
export interface ConditionalEvaluation {
  conditionalEvaluationKey: Key;
  tenantId: string;
  processInstances: ProcessInstanceReference[];
}
export interface ProcessInstanceReference {
  processDefinitionKey: Key;
  processInstanceKey: Key;
}
export interface Configuration {
  jobMetrics: JobMetricsConfiguration;
  components: ComponentsConfiguration;
  deployment: DeploymentConfiguration;
  authentication: AuthenticationConfiguration;
  cloud: CloudConfiguration;
}
export interface JobMetricsConfiguration {
  enabled: boolean;
  exportInterval: string;
  maxWorkerNameLength: number;
  maxJobTypeLength: number;
  maxTenantIdLength: number;
  maxUniqueKeys: number;
}
export interface DeploymentConfiguration {
  isMultiTenancyEnabled: boolean;
  isTenantsApiEnabled: boolean;
  maxRequestSize: number;
}
export interface Connector {
  elementId: string;
  type: string;
  direction: "INBOUND" | "OUTBOUND";
  isServed: boolean;
  advice: string;
  /**
   * A runtime is connected, but cannot serve this element; `advice` says why.
   */
  isMisconfigured?: boolean;
}
export interface CorrelatedMessage {
  tenantId: string;
  messageKey: Key;
  processInstanceKey: Key;
}
export interface CorrelatedMessageSubscription {
  messageKey: Key;
  processInstanceKey: Key;
  subscriptionKey: Key | null;
  messageName: string;
  correlationKey: string | null;
  correlationTime: string;
  elementId: string;
  elementInstanceKey: Key | null;
  partitionId: number;
  processDefinitionKey: Key;
  processDefinitionId: string;
  rootProcessInstanceKey: Key | null;
  businessId: string | null;
  tenantId: string;
}
export interface CreatedAgentInstance {
  agentInstanceKey: Key;
  createdHistory: CreatedHistoryItem[];
}
export interface CreatedHistoryItem {
  historyItemId: string;
  /**
   * Of a duplicate: the key of the original.
   */
  historyItemKey: Key;
  isDuplicate: boolean;
}
export interface CreatedAuthorization {
  authorizationKey: Key;
}
export interface CreatedBatchOperation {
  batchOperationKey: Key;
  batchOperationType: BatchOperationType;
}
export interface CreatedProcessInstance {
  processDefinitionId: string;
  processDefinitionVersion: number;
  tenantId: string;
  variables: {
    [k: string]: unknown;
  };
  processDefinitionKey: Key;
  processInstanceKey: Key;
  tags: string[];
  businessId: string | null;
}
export interface DecisionDefinition {
  decisionDefinitionKey: Key;
  decisionDefinitionId: string;
  name: string;
  version: number;
  decisionRequirementsId: string;
  decisionRequirementsKey: Key;
  decisionRequirementsName: string;
  decisionRequirementsVersion: number;
  tenantId: string;
}
export interface DecisionDryRun {
  /**
   * One for each case, in the same order.
   */
  results: DryRunResult[];
}
export interface DryRunResult {
  /**
   * JSON text; `null` after a failure.
   */
  output: string;
  failureMessage: string | null;
  /**
   * The matched rules of the decision's own table, counted from 1.
   */
  matchedRuleIndexes: number[];
  /**
   * The variables that the evaluation looked up, whether or not the case has them.
   */
  variablesRead: string[];
  warnings: string[];
}
export interface DecisionEvaluation {
  decisionDefinitionId: string;
  decisionDefinitionKey: Key;
  decisionDefinitionName: string;
  decisionDefinitionVersion: number;
  decisionEvaluationKey: Key;
  decisionInstanceKey: Key;
  decisionRequirementsId: string;
  decisionRequirementsKey: Key;
  evaluatedDecisions: EvaluatedDecision[];
  failedDecisionDefinitionId: string | null;
  failureMessage: string | null;
  /**
   * JSON text.
   */
  output: string;
  tenantId: string;
  /**
   * A Skep extension: those of all evaluated decisions.
   */
  warnings?: InstanceWarning[];
}
export interface EvaluatedDecision {
  decisionDefinitionId: string;
  decisionDefinitionName: string;
  decisionDefinitionVersion: number;
  decisionDefinitionType: string;
  /**
   * JSON text.
   */
  output: string;
  tenantId: string;
  matchedRules: MatchedRule[];
  evaluatedInputs: EvaluatedInput[];
  decisionDefinitionKey: Key;
  decisionEvaluationInstanceKey: string;
}
export interface MatchedRule {
  ruleId: string;
  ruleIndex: number;
  evaluatedOutputs: EvaluatedOutput[];
}
export interface EvaluatedOutput {
  outputId: string;
  outputName: string;
  outputValue: string;
  ruleId: string;
  ruleIndex: number;
}
export interface EvaluatedInput {
  inputId: string;
  inputName: string;
  inputValue: string;
}
/**
 * A FEEL warning of an element, process or decision instance: an error that made a part of a result null.
 */
export interface InstanceWarning {
  /**
   * The BPMN or DMN element.
   */
  elementId: string;
  /**
   * The expression; of a long one, the part around the error.
   */
  expression: string;
  message: string;
}
export interface DecisionInstance {
  decisionEvaluationInstanceKey: string;
  decisionEvaluationKey: Key;
  state: "EVALUATED" | "FAILED" | "UNSPECIFIED" | "UNKNOWN";
  evaluationDate: string;
  evaluationFailure: string | null;
  decisionDefinitionKey: Key;
  decisionDefinitionId: string;
  decisionDefinitionName: string;
  decisionDefinitionVersion: number;
  decisionDefinitionType: "DECISION_TABLE" | "LITERAL_EXPRESSION" | "UNSPECIFIED" | "UNKNOWN";
  rootDecisionDefinitionKey: Key;
  processDefinitionKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  elementInstanceKey: Key;
  businessId: string | null;
  tenantId: string;
  result: string;
  warnings?: InstanceWarning[];
}
export interface DecisionInstanceDetail {
  decisionEvaluationInstanceKey: string;
  decisionEvaluationKey: Key;
  state: "EVALUATED" | "FAILED" | "UNSPECIFIED" | "UNKNOWN";
  evaluationDate: string;
  evaluationFailure: string | null;
  decisionDefinitionKey: Key;
  decisionDefinitionId: string;
  decisionDefinitionName: string;
  decisionDefinitionVersion: number;
  decisionDefinitionType: "DECISION_TABLE" | "LITERAL_EXPRESSION" | "UNSPECIFIED" | "UNKNOWN";
  rootDecisionDefinitionKey: Key;
  processDefinitionKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  elementInstanceKey: Key;
  businessId: string | null;
  tenantId: string;
  result: string;
  evaluatedInputs: {
    [k: string]: unknown;
  }[];
  matchedRules: {
    [k: string]: unknown;
  }[];
  warnings?: InstanceWarning[];
}
export interface DecisionRequirements {
  decisionRequirementsKey: Key;
  decisionRequirementsName: string;
  decisionRequirementsId: string;
  version: number;
  resourceName: string;
  tenantId: string;
}
/**
 * An imported process definition whose start events are closed.
 */
export interface DefinitionHold {
  processDefinitionKey: Key;
  processDefinitionId: string;
  processDefinitionVersion: number;
  /**
   * The import whose resumption it waits for. Null after that: only a new version has start events again.
   */
  source: string | null;
  /**
   * The resumption does not open its start events.
   */
  staysClosed: boolean;
  startTimers: StartTimer[];
}
export interface StartTimer {
  elementId: string;
  /**
   * It has fired for the last time.
   */
  closed?: boolean;
  timer?: HierarchyTimer | null;
  [k: string]: never | string | boolean | HierarchyTimer | null | undefined;
}
export interface HierarchyTimer {
  dueDate?: string | null;
  /**
   * The due date before a client changed it. A cycle continues from it.
   */
  originalDueDate?: string | null;
  /**
   * The firings that are left; -1 for no end.
   */
  repetitions?: number | null;
  /**
   * The date from which the timer is counted: for a cycle of months or years, and for an absent due date.
   */
  anchorDate?: string | null;
  /**
   * The firings so far, from which an absent due date and absent repetitions are derived.
   */
  firings?: number;
  [k: string]: never | string | null | number | undefined;
}
export interface DefinitionVersion {
  type: "PROCESS" | "DECISION_REQUIREMENTS" | "DECISION" | "FORM" | "RESOURCE";
  id: string;
  version: number;
  /**
   * The process has a later version, so this one opens no start events.
   */
  superseded?: boolean;
  /**
   * The source keeps this version of a process only for its running instances.
   */
  deleted?: boolean;
  /**
   * The process is suspended in the source, so its start events stay closed when the import is resumed.
   */
  suspended?: boolean;
  /**
   * The schedules of the timer start events of a process.
   */
  startTimers?: StartTimer[];
  [k: string]:
    | never
    | "PROCESS"
    | "DECISION_REQUIREMENTS"
    | "DECISION"
    | "FORM"
    | "RESOURCE"
    | string
    | number
    | boolean
    | StartTimer[]
    | undefined;
}
export interface DeployedDecision {
  decisionDefinitionId: string;
  version: number;
  name: string;
  tenantId: string;
  decisionRequirementsId: string;
  decisionDefinitionKey: Key;
  decisionRequirementsKey: Key;
}
export interface DeployedDecisionRequirements {
  decisionRequirementsId: string;
  decisionRequirementsName: string;
  version: number;
  resourceName: string;
  tenantId: string;
  decisionRequirementsKey: Key;
}
export interface DeployedForm {
  formId: string;
  version: number;
  resourceName: string;
  tenantId: string;
  formKey: Key;
}
export interface DeployedProcess {
  processDefinitionId: string;
  processDefinitionVersion: number;
  resourceName: string;
  tenantId: string;
  processDefinitionKey: Key;
}
export interface DeployedResource {
  resourceId: string;
  resourceName: string;
  version: number;
  tenantId: string;
  resourceKey: Key;
}
export interface Deployment {
  deploymentKey: Key;
  tenantId: string;
  deployments: DeploymentEntry[];
  /**
   * A Skep extension, omitted when empty.
   */
  warnings?: string[];
}
/**
 * One field is set, and the others are null.
 */
export interface DeploymentEntry {
  processDefinition: DeployedProcess | null;
  decisionDefinition: DeployedDecision | null;
  decisionRequirements: DeployedDecisionRequirements | null;
  form: DeployedForm | null;
  resource: DeployedResource | null;
}
export interface DeploymentPage {
  /**
   * The oldest first. It may be empty although more follows.
   */
  items: VersionedDeployment[];
  /**
   * Null on the last page.
   */
  next: Key | null;
}
/**
 * Files that were deployed together, and the version numbers of their definitions.
 */
export interface VersionedDeployment {
  resources: VersionedResource[];
  /**
   * Only these definitions are deployed.
   */
  versions: DefinitionVersion[];
  [k: string]: never | VersionedResource[] | DefinitionVersion[];
}
export interface VersionedResource {
  name: string;
  content?: string | null;
  /**
   * Instead of `content`, for a file that is not UTF-8.
   */
  contentBase64?: string | null;
  [k: string]: never | string | null | undefined;
}
export interface DocumentBatch {
  createdDocuments: DocumentReference[];
  failedDocuments: FailedDocument[];
}
export interface DocumentReference {
  "camunda.document.type": "camunda";
  storeId: string;
  documentId: string;
  contentHash: string;
  metadata: DocumentMetadata;
}
export interface DocumentMetadata {
  contentType: string;
  fileName: string;
  expiresAt: string | null;
  size: number;
  processDefinitionId: string | null;
  processInstanceKey: Key | null;
  customProperties: {
    [k: string]: unknown;
  };
}
export interface FailedDocument {
  fileName: string;
  status: number;
  title: string;
  detail: string;
}
export interface DocumentLink {
  url: string;
  expiresAt: string;
}
export interface Documentation {
  /**
   * Empty if the element has none.
   */
  text: string;
}
/**
 * Percentiles are nearest-rank. They, the minimum and the maximum are within 0.8 % of the exact value.
 */
export interface Durations {
  count: number;
  totalMs: number;
  meanMs: number;
  minMs: number;
  p50Ms: number;
  p75Ms: number;
  p90Ms: number;
  p95Ms: number;
  p99Ms: number;
  maxMs: number;
}
export interface ElementCount {
  elementId: string;
  active: number;
  canceled: number;
  incidents: number;
  completed: number;
}
export interface ElementInstance {
  elementInstanceKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  processDefinitionKey: Key;
  processDefinitionId: string;
  startDate: string;
  endDate: string | null;
  elementId: string;
  elementName: string;
  type:
    | "UNSPECIFIED"
    | "PROCESS"
    | "SUB_PROCESS"
    | "EVENT_SUB_PROCESS"
    | "START_EVENT"
    | "INTERMEDIATE_CATCH_EVENT"
    | "INTERMEDIATE_THROW_EVENT"
    | "BOUNDARY_EVENT"
    | "END_EVENT"
    | "SERVICE_TASK"
    | "RECEIVE_TASK"
    | "USER_TASK"
    | "MANUAL_TASK"
    | "TASK"
    | "EXCLUSIVE_GATEWAY"
    | "PARALLEL_GATEWAY"
    | "EVENT_BASED_GATEWAY"
    | "INCLUSIVE_GATEWAY"
    | "SEQUENCE_FLOW"
    | "MULTI_INSTANCE_BODY"
    | "CALL_ACTIVITY"
    | "BUSINESS_RULE_TASK"
    | "SCRIPT_TASK"
    | "SEND_TASK"
    | "AD_HOC_SUB_PROCESS"
    | "AD_HOC_SUB_PROCESS_INNER_INSTANCE"
    | "UNKNOWN";
  state: "ACTIVE" | "COMPLETED" | "TERMINATED";
  hasIncident: boolean;
  incidentKey: Key | null;
  tenantId: string;
  elementInstanceScopeKey: Key | null;
  warnings?: InstanceWarning[];
}
export interface ElementMetrics {
  elementId: string;
  started: number;
  completed: number;
  canceled: number;
  /**
   * Incidents that were raised, whether or not they are resolved.
   */
  incidents: number;
  /**
   * Of its instances that completed or were canceled in the range.
   */
  duration: Durations | null;
}
export interface ExportedHierarchy {
  /**
   * Of the root; null for a source key that was not imported.
   */
  processInstanceKey: Key | null;
  /**
   * Null in an export.
   */
  sourceKey: string | null;
  hierarchy: Hierarchy | null;
  /**
   * Why there is no hierarchy, or what it leaves out.
   */
  reason: string | null;
}
/**
 * A root process instance and the instances that it has called. Its keys are those of the source.
 */
export interface Hierarchy {
  /**
   * The root process instance first, and each parent before its children.
   */
  elements: HierarchyElement[];
  /**
   * What runs when the instances are resumed, in order.
   */
  steps?: HierarchyStep[];
  /**
   * The input mappings have not run in the source, so they set the local variables that an element lacks.
   */
  mapInputs?: boolean;
  [k: string]: never | HierarchyElement[] | HierarchyStep[] | boolean | undefined;
}
/**
 * An active element instance, or with `process` a process instance.
 */
export interface HierarchyElement {
  key: string;
  /**
   * Its flow scope, or the call activity of a called instance.
   */
  parentKey?: string;
  elementId?: string;
  process?: HierarchyProcess | null;
  state?: "ACTIVATED" | "ACTIVATING" | "COMPLETING";
  startDate?: string | null;
  /**
   * Its local variables.
   */
  variables?: {
    [k: string]: unknown;
  } | null;
  /**
   * Of an iteration of a multi-instance body, from 1.
   */
  loopCounter?: number;
  multiInstance?: HierarchyMultiInstance | null;
  /**
   * Those that wait at the joins of this scope.
   */
  tokens?: HierarchyToken[];
  /**
   * The completion condition of an ad-hoc sub-process is fulfilled.
   */
  fulfilled?: boolean;
  subscriptions?: HierarchySubscription[];
  job?: HierarchyJob | null;
  userTask?: HierarchyUserTask | null;
  incident?: HierarchyIncident | null;
  [k: string]:
    | never
    | string
    | HierarchyProcess
    | null
    | "ACTIVATED"
    | "ACTIVATING"
    | "COMPLETING"
    | {
        [k: string]: unknown;
      }
    | number
    | HierarchyMultiInstance
    | HierarchyToken[]
    | boolean
    | HierarchySubscription[]
    | HierarchyJob
    | HierarchyUserTask
    | HierarchyIncident
    | undefined;
}
export interface HierarchyProcess {
  id: string;
  /**
   * Default: the latest.
   */
  version?: number;
  businessId?: string;
  tags?: string[];
  /**
   * Of the message that started the instance.
   */
  correlationKey?: string;
  /**
   * It stays suspended when the import is resumed.
   */
  suspended?: boolean;
  terminateAfter?: string[];
  /**
   * In the order in which the activities completed.
   */
  compensations?: HierarchyCompensation[];
  [k: string]: never | string | number | string[] | boolean | HierarchyCompensation[] | undefined;
}
/**
 * A completed activity that can be compensated, or a completed scope around one.
 */
export interface HierarchyCompensation {
  elementId: string;
  key?: string;
  /**
   * An active element instance, or a later compensation.
   */
  parentKey?: string;
  variables?: {
    [k: string]: unknown;
  } | null;
  throwEventKey?: string;
  handlerKey?: string;
  [k: string]:
    | never
    | string
    | {
        [k: string]: unknown;
      }
    | null
    | undefined;
}
export interface HierarchyMultiInstance {
  count?: number | null;
  /**
   * The evaluated input collection.
   */
  items?: unknown[] | null;
  started?: number | null;
  completed?: number | null;
  /**
   * The output collection so far.
   */
  outputs?: unknown[] | null;
  [k: string]: never | number | null | unknown[] | undefined;
}
export interface HierarchyToken {
  gatewayId: string;
  flowId?: string;
  [k: string]: never | string | undefined;
}
/**
 * A timer, or a message, signal or conditional subscription.
 */
export interface HierarchySubscription {
  /**
   * The catch event or receive task.
   */
  elementId: string;
  key?: string;
  /**
   * The element no longer waits for this event.
   */
  closed?: boolean;
  name?: string | null;
  correlationKey?: string | null;
  timer?: HierarchyTimer | null;
  [k: string]: never | string | boolean | null | HierarchyTimer | undefined;
}
export interface HierarchyJob {
  key?: string;
  type?: string | null;
  retries?: number | null;
  priority?: number | null;
  headers?: {
    [k: string]: string;
  } | null;
  /**
   * Among the listeners of the event that is in progress, from 0.
   */
  listenerIndex?: number | null;
  errorMessage?: string;
  /**
   * Of the BPMN error that it has thrown.
   */
  errorCode?: string | null;
  /**
   * The end of its retry backoff.
   */
  retryDate?: string | null;
  /**
   * It was activated with a lease, so it goes only to workers that ask for one.
   */
  leased?: boolean;
  incident?: HierarchyIncident | null;
  [k: string]:
    | never
    | string
    | null
    | number
    | {
        [k: string]: string;
      }
    | boolean
    | HierarchyIncident
    | undefined;
}
export interface HierarchyIncident {
  errorType: string;
  key?: string;
  message?: string;
  creationDate?: string | null;
  variableScopeKey?: string;
  /**
   * What its resolution repeats.
   */
  retry?: HierarchyStep | null;
  [k: string]: never | string | null | HierarchyStep | undefined;
}
/**
 * Work of an element instance that has not run yet.
 */
export interface HierarchyStep {
  type:
    | "ACTIVATE"
    | "REACTIVATE"
    | "RUN_LISTENER"
    | "COMPLETE"
    | "RESUME_COMPLETION"
    | "TRIGGER"
    | "FIRE_CONDITION"
    | "THROW_ERROR"
    | "REPEAT_TIMER"
    | "SUBSCRIBE"
    | "START_AT";
  elementKey?: string;
  elementId?: string;
  variables?: {
    [k: string]: unknown;
  } | null;
  listenerIndex?: number;
  timer?: HierarchyTimer | null;
  [k: string]:
    | never
    | "ACTIVATE"
    | "REACTIVATE"
    | "RUN_LISTENER"
    | "COMPLETE"
    | "RESUME_COMPLETION"
    | "TRIGGER"
    | "FIRE_CONDITION"
    | "THROW_ERROR"
    | "REPEAT_TIMER"
    | "SUBSCRIBE"
    | "START_AT"
    | string
    | {
        [k: string]: unknown;
      }
    | null
    | number
    | HierarchyTimer
    | undefined;
}
export interface HierarchyUserTask {
  key?: string;
  creationDate?: string | null;
  attributes?: HierarchyTaskAttributes;
  headers?: {
    [k: string]: string;
  } | null;
  formId?: string;
  formVersion?: number;
  externalFormReference?: string;
  change?: HierarchyTaskChange | null;
  [k: string]:
    | never
    | string
    | null
    | HierarchyTaskAttributes
    | {
        [k: string]: string;
      }
    | number
    | HierarchyTaskChange
    | undefined;
}
export interface HierarchyTaskAttributes {
  assignee?: string;
  candidateGroups?: string[];
  candidateUsers?: string[];
  dueDate?: string;
  followUpDate?: string;
  priority?: number | null;
  [k: string]: never | string | string[] | number | null | undefined;
}
/**
 * A change of a user task that waits for its listeners.
 */
export interface HierarchyTaskChange {
  transition: "CREATING" | "ASSIGNING" | "CLAIMING" | "UPDATING" | "COMPLETING";
  /**
   * What the task becomes.
   */
  attributes?: HierarchyTaskAttributes | null;
  action?: string;
  changedAttributes?: string[];
  variables?: {
    [k: string]: unknown;
  } | null;
  [k: string]:
    | never
    | "CREATING"
    | "ASSIGNING"
    | "CLAIMING"
    | "UPDATING"
    | "COMPLETING"
    | HierarchyTaskAttributes
    | null
    | string
    | string[]
    | {
        [k: string]: unknown;
      }
    | undefined;
}
export interface ExportedMessage {
  message: MovedMessage;
  /**
   * What an import will not restore.
   */
  warnings: string[];
}
/**
 * A message in the buffer of the source.
 */
export interface MovedMessage {
  key: string;
  name: string;
  expirationDate: string;
  correlationKey?: string;
  messageId?: string;
  businessId?: string;
  variables?: {
    [k: string]: unknown;
  } | null;
  /**
   * The ids of the processes that have taken it. None of their instances takes it again.
   */
  correlatedProcesses?: string[];
  [k: string]:
    | never
    | string
    | {
        [k: string]: unknown;
      }
    | null
    | string[]
    | undefined;
}
export interface ExportingStatus {
  /**
   * `MIXED` while brokers differ.
   */
  status: "EXPORTING" | "PAUSED" | "SOFT_PAUSED" | "MIXED";
}
export interface ExpressionEvaluation {
  expression: string;
  result: unknown;
  warnings: ExpressionWarning[];
  /**
   * The secrets that it names or takes from cluster variables. The result has only their placeholders.
   */
  referencedSecrets: ReferencedSecret[];
}
export interface ExpressionWarning {
  message: string;
}
export interface ReferencedSecret {
  storeId: string;
  secretName: string;
}
export interface FiredTimer {
  timerKey: Key;
  /**
   * The instance that waited for it, or that a start event has created.
   */
  processInstanceKey: Key;
}
export interface Form {
  tenantId: string;
  formId: string;
  /**
   * JSON text.
   */
  schema: string;
  version: number;
  formKey: Key;
}
export interface GlobalTaskListener {
  id: string;
  type: string;
  eventTypes: string[];
  retries: number;
  afterNonGlobal: boolean;
  priority: number;
  source: string;
}
export interface Group {
  groupId: string;
  name: string;
  description: string | null;
}
export interface GroupMember {
  groupId: string;
}
export interface HierarchyPage {
  /**
   * It may be empty although more follows.
   */
  items: ExportedHierarchy[];
  /**
   * Null on the last page.
   */
  next: Key | null;
}
export interface HistoryBackup {
  backupId: number;
  state: "IN_PROGRESS" | "COMPLETED" | "FAILED" | "INCOMPLETE";
  failureReason: string | null;
  details: HistorySnapshot[];
}
export interface HoldPage {
  /**
   * It may be empty although more follows.
   */
  items: DefinitionHold[];
  /**
   * Null on the last page.
   */
  next: Key | null;
}
export interface ImportResult {
  sourceKey: string;
  status: ImportStatus;
  /**
   * The key of the root process instance here; null for a message.
   */
  processInstanceKey: Key | null;
  /**
   * Why it was not imported.
   */
  reason: string | null;
  /**
   * The absent values that the engine has derived from the model.
   */
  derived: string[];
  warnings: string[];
}
export interface ImportedDefinition {
  type: "PROCESS" | "DECISION_REQUIREMENTS" | "DECISION" | "FORM" | "RESOURCE";
  id: string;
  version: number;
  /**
   * Null for a new definition in a dry run.
   */
  key: Key | null;
  /**
   * This version was deployed already, with the same content.
   */
  isDuplicate: boolean;
  /**
   * It is a duplicate whose start events are still closed, and the request has another schedule for them.
   */
  updatesStartEvents: boolean;
}
export interface ImportedDeployment {
  definitions: ImportedDefinition[];
  warnings: string[];
}
export interface ImportedKey {
  key: Key;
  type: "PROCESS_INSTANCE" | "ELEMENT_INSTANCE" | "JOB" | "USER_TASK" | "INCIDENT";
  source: string;
  sourceKey: string;
  processInstanceKey: Key;
  processInstanceState: "ACTIVE" | "COMPLETED" | "TERMINATED" | "SUSPENDED";
  processDefinitionId: string;
  tenantId: string;
}
export interface Incident {
  incidentKey: Key;
  processDefinitionKey: Key;
  processDefinitionId: string;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  errorType:
    | "UNKNOWN"
    | "IO_MAPPING_ERROR"
    | "JOB_NO_RETRIES"
    | "CONDITION_ERROR"
    | "EXTRACT_VALUE_ERROR"
    | "CALLED_ELEMENT_ERROR"
    | "UNHANDLED_ERROR_EVENT"
    | "MESSAGE_SIZE_EXCEEDED"
    | "CALLED_DECISION_ERROR"
    | "DECISION_EVALUATION_ERROR"
    | "FORM_NOT_FOUND"
    | "EXECUTION_LISTENER_NO_RETRIES"
    | "RESOURCE_NOT_FOUND"
    | "TASK_LISTENER_NO_RETRIES"
    | "AD_HOC_SUB_PROCESS_NO_RETRIES"
    | "UNSPECIFIED"
    | "SECRET_RESOLUTION_ERROR";
  errorMessage: string;
  elementId: string;
  elementInstanceKey: Key;
  creationTime: string;
  state: "ACTIVE" | "MIGRATED" | "RESOLVED" | "PENDING" | "UNKNOWN";
  jobKey: Key | null;
  tenantId: string;
  storageOrdinal: number | null;
}
export interface IncidentsByCauseStatistic {
  causeHashCode: number;
  errorMessage: string;
  errorType:
    | "UNKNOWN"
    | "IO_MAPPING_ERROR"
    | "JOB_NO_RETRIES"
    | "CONDITION_ERROR"
    | "EXTRACT_VALUE_ERROR"
    | "CALLED_ELEMENT_ERROR"
    | "UNHANDLED_ERROR_EVENT"
    | "MESSAGE_SIZE_EXCEEDED"
    | "CALLED_DECISION_ERROR"
    | "DECISION_EVALUATION_ERROR"
    | "FORM_NOT_FOUND"
    | "EXECUTION_LISTENER_NO_RETRIES"
    | "RESOURCE_NOT_FOUND"
    | "TASK_LISTENER_NO_RETRIES"
    | "AD_HOC_SUB_PROCESS_NO_RETRIES"
    | "UNSPECIFIED"
    | "SECRET_RESOLUTION_ERROR";
  processDefinitionKey: Key;
  processDefinitionId: string;
  processDefinitionName: string | null;
  processDefinitionVersion: number;
  elementId: string;
  elementName: string;
  activeInstancesWithErrorCount: number;
  activeIncidentsCount: number;
  firstCreationTime: string;
  tenantId: string;
}
export interface IncidentsByDefinitionStatistic {
  processDefinitionId: string;
  processDefinitionKey: Key;
  processDefinitionName: string;
  processDefinitionVersion: number;
  tenantId: string;
  activeInstancesWithErrorCount: number;
}
export interface IncidentsByErrorStatistic {
  errorHashCode: number;
  errorMessage: string;
  activeInstancesWithErrorCount: number;
}
/**
 * Everything that the page of a process instance shows.
 */
export interface InstancePage {
  instance: ProcessInstance;
  callHierarchy: CallHierarchyEntry[];
  elementInstances: {
    items: ElementInstance[];
    page: Page;
  };
  incidents: {
    items: Incident[];
    page: Page;
  };
  variables: {
    items: Variable[];
    page: Page;
  };
  jobs: {
    items: Job[];
    page: Page;
  };
  userTasks: {
    items: UserTask[];
    page: Page;
  };
  messageSubscriptions: {
    items: MessageSubscription[];
    page: Page;
  };
  decisions: {
    items: DecisionInstance[];
    page: Page;
  };
  called: {
    items: ProcessInstance[];
    page: Page;
  };
  waitStates: InstanceWaitStates;
  sequenceFlows: SequenceFlow[];
  /**
   * By job type.
   */
  workers: {
    [k: string]: JobTypeDemand;
  };
  position: string;
}
export interface ProcessInstance {
  processInstanceKey: Key;
  processDefinitionId: string;
  processDefinitionName: string | null;
  processDefinitionVersion: number;
  processDefinitionVersionTag: string | null;
  processDefinitionKey: Key;
  parentProcessInstanceKey: Key | null;
  parentElementInstanceKey: Key | null;
  rootProcessInstanceKey: Key | null;
  startDate: string;
  endDate: string | null;
  suspendedDate: string | null;
  state: "ACTIVE" | "COMPLETED" | "TERMINATED" | "SUSPENDED";
  hasIncident: boolean;
  tenantId: string;
  businessId: string | null;
  tags: string[];
  warnings?: InstanceWarning[];
}
export interface Page {
  /**
   * The number of matches, counted up to a limit.
   */
  totalItems: number;
  /**
   * The count reached that limit.
   */
  hasMoreTotalItems: boolean;
  /**
   * For `page.before`.
   */
  startCursor: string | null;
  /**
   * For `page.after`.
   */
  endCursor: string | null;
}
export interface Variable {
  variableKey: Key;
  name: string;
  value: string;
  isTruncated: boolean;
  scopeKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  tenantId: string;
  metadata: {
    [k: string]: unknown;
  };
}
export interface Job {
  jobKey: Key;
  type: string;
  worker: string;
  state:
    | "CREATED"
    | "COMPLETED"
    | "FAILED"
    | "RETRIES_UPDATED"
    | "TIMEOUT_UPDATED"
    | "PRIORITY_UPDATED"
    | "TIMED_OUT"
    | "CANCELED"
    | "ERROR_THROWN"
    | "MIGRATED";
  kind: "BPMN_ELEMENT" | "EXECUTION_LISTENER" | "TASK_LISTENER" | "AD_HOC_SUB_PROCESS";
  listenerEventType:
    | "UNSPECIFIED"
    | "START"
    | "END"
    | "CREATING"
    | "ASSIGNING"
    | "UPDATING"
    | "COMPLETING"
    | "CANCELING"
    | "BEFORE_ALL"
    | "CANCEL";
  retries: number;
  priority: number;
  hasFailedWithRetriesLeft: boolean;
  deadline: string | null;
  errorCode: string | null;
  errorMessage: string | null;
  isDenied: boolean | null;
  deniedReason: string | null;
  elementId: string | null;
  elementInstanceKey: Key;
  processDefinitionId: string;
  processDefinitionKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  businessId: string | null;
  creationTime: string | null;
  lastUpdateTime: string | null;
  endTime: string | null;
  tenantId: string;
  customHeaders: {
    [k: string]: unknown;
  };
}
export interface UserTask {
  userTaskKey: Key;
  name: string | null;
  state:
    | "CREATING"
    | "CREATED"
    | "ASSIGNING"
    | "UPDATING"
    | "COMPLETING"
    | "COMPLETED"
    | "CANCELING"
    | "CANCELED"
    | "FAILED";
  assignee: string | null;
  elementId: string;
  candidateGroups: string[];
  candidateUsers: string[];
  processDefinitionId: string;
  creationDate: string;
  completionDate: string | null;
  followUpDate: string | null;
  dueDate: string | null;
  tenantId: string;
  externalFormReference: string | null;
  processDefinitionVersion: number;
  customHeaders: {
    [k: string]: unknown;
  };
  priority: number;
  elementInstanceKey: Key;
  processName: string | null;
  processDefinitionKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  businessId: string | null;
  formKey: Key | null;
  tags: string[];
  isSuspended: boolean;
}
export interface MessageSubscription {
  messageSubscriptionKey: Key;
  messageSubscriptionState: "CREATED" | "CORRELATED" | "DELETED" | "MIGRATED";
  messageSubscriptionType: "START_EVENT" | "PROCESS_EVENT";
  messageName: string;
  correlationKey: string | null;
  lastUpdatedDate: string;
  elementId: string;
  elementInstanceKey: Key | null;
  processInstanceKey: Key | null;
  rootProcessInstanceKey: Key | null;
  processDefinitionKey: Key | null;
  processDefinitionId: string;
  processDefinitionName: string | null;
  processDefinitionVersion: number | null;
  businessId: string | null;
  tenantId: string;
  toolName: string | null;
  inboundConnectorType: string | null;
  toolProperties: {
    [k: string]: unknown;
  };
}
export interface InstanceWaitStates {
  items: WaitState[];
  page: Page;
  /**
   * Why the list is empty: only the leader of the partition has wait states.
   */
  problem?: string;
}
export interface WaitState {
  rootProcessInstanceKey: Key | null;
  processInstanceKey: Key;
  elementInstanceKey: Key;
  elementId: string;
  elementType: ElementType;
  tenantId: string;
  bpmnProcessId: string;
  details: WaitDetails;
}
/**
 * The type decides which fields it has.
 */
export interface WaitDetails {
  waitStateType: string;
  jobKey?: string;
  jobType?: string;
  jobKind?: string;
  listenerEventType?: string | null;
  retries?: number;
  messageName?: string;
  correlationKey?: string | null;
  taskKey?: string;
  /**
   * Epoch milliseconds for a timer or a retry; an RFC 3339 timestamp or null for a user task.
   */
  dueDate?: number | string | null;
  repetitions?: number;
  signalName?: string;
  expression?: string;
  events?: string[];
  missingSequenceFlowIds?: string[];
}
export interface SequenceFlow {
  sequenceFlowId: string;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  processDefinitionKey: Key;
  processDefinitionId: string;
  elementId: string;
  tenantId: string;
}
export interface JobTypeDemand {
  connected: number;
  waiting: number;
}
export interface InstancesByProcessStatistic {
  processDefinitionId: string;
  tenantId: string;
  latestProcessDefinitionName: string | null;
  hasMultipleVersions: boolean;
  activeInstancesWithoutIncidentCount: number;
  activeInstancesWithIncidentCount: number;
}
export interface InstancesByVersionStatistic {
  processDefinitionId: string;
  processDefinitionKey: Key;
  processDefinitionName: string | null;
  tenantId: string;
  processDefinitionVersion: number;
  activeInstancesWithIncidentCount: number;
  activeInstancesWithoutIncidentCount: number;
}
export interface JobActivity {
  count: number;
  lastUpdatedAt: string | null;
}
export interface JobBasedUserTask {
  jobKey: Key;
  name: string | null;
  state:
    | "CREATING"
    | "CREATED"
    | "ASSIGNING"
    | "UPDATING"
    | "COMPLETING"
    | "COMPLETED"
    | "CANCELING"
    | "CANCELED"
    | "FAILED";
  assignee: string | null;
  elementId: string;
  candidateGroups: string[];
  candidateUsers: string[];
  processDefinitionId: string;
  creationDate: string | null;
  completionDate: string | null;
  followUpDate: string | null;
  dueDate: string | null;
  tenantId: string;
  elementInstanceKey: Key;
  processName: string | null;
  processDefinitionKey: Key;
  processInstanceKey: Key;
  businessId: string | null;
  formKey: string | null;
  completedBy: string | null;
}
export interface JobErrorsStatistic {
  errorCode: string;
  errorMessage: string;
  workers: number;
}
export interface JobLimit {
  jobType: string;
  tenantId: string;
  maxActive: number | null;
  rate: JobRate | null;
  perHeader: string | null;
  paused: boolean;
  /**
   * Jobs that workers have.
   */
  active: number;
  /**
   * Jobs that could be activated without the limit.
   */
  waiting: number;
  /**
   * That of the entry in `values` with the most waiting jobs.
   */
  reason: string | null;
  /**
   * Partitions that are still applying the last change or did not respond. The counts may lack their jobs.
   */
  pendingPartitions: number[];
  /**
   * The header values that have jobs, in ascending order.
   */
  values: JobLimitValue[];
  /**
   * The `from` of the next page of `values`; null on the last one.
   */
  nextValue: string | null;
}
/**
 * At most `count` activations in any `periodMs` milliseconds.
 */
export interface JobRate {
  count: number;
  periodMs: number;
}
export interface JobLimitValue {
  /**
   * Null for the jobs without the header, and for all jobs of a limit that names none.
   */
  value: string | null;
  active: number;
  waiting: number;
  /**
   * Why jobs wait: PAUSED, MAX_ACTIVE, RATE, PARTITIONS or WORKER; null if none does.
   */
  reason: string | null;
}
export interface JobSeriesStatistic {
  time: string;
  created: JobActivity;
  completed: JobActivity;
  failed: JobActivity;
}
export interface JobTotals {
  created: JobActivity;
  completed: JobActivity;
  failed: JobActivity;
  isIncomplete: boolean;
}
export interface JobTypesStatistic {
  jobType: string;
  created: JobActivity;
  completed: JobActivity;
  failed: JobActivity;
  workers: number;
}
export interface JobWorkersStatistic {
  worker: string;
  created: JobActivity;
  completed: JobActivity;
  failed: JobActivity;
}
export interface License {
  validLicense: boolean;
  licenseType: string;
  isCommercial: boolean;
  expiresAt: string | null;
}
export interface LintFinding {
  severity: "error" | "warning";
  elementId: string | null;
  elementName: string | null;
  line: number | null;
  message: string;
}
export interface LintReport {
  /**
   * Errors come first.
   */
  findings: LintFinding[];
  /**
   * The number of findings beyond the limit.
   */
  omitted: number;
}
export interface LoginProvider {
  id: string;
  name: string;
  loginUrl: string;
}
export interface Logout {
  url: string;
}
export interface MappingRule {
  mappingRuleId: string;
  name: string;
  claimName: string;
  claimValue: string;
}
export interface MessageExplanation {
  message: BufferedMessage;
  /**
   * The most specific first.
   */
  reasons: MessageReason[];
  /**
   * The caller may not read every process of every tenant, and the reasons cover only those that it may.
   */
  isRestricted: boolean;
  /**
   * What could not be checked, such as a partition without a leader.
   */
  problems: string[];
}
export interface MessageReason {
  /**
   * Such as SIMILAR_CORRELATION_KEY. Later versions may add codes.
   */
  code: string;
  /**
   * The cause and the remedy, for the first example.
   */
  description: string;
  /**
   * The number of subscriptions and start events that it applies to.
   */
  count: number;
  /**
   * The first few of them.
   */
  examples: MessageRecipient[];
}
/**
 * A subscription or a start event.
 */
export interface MessageRecipient {
  processDefinitionId: string;
  /**
   * The instance that waits, has taken the message, or blocks the start event.
   */
  processInstanceKey: Key | null;
  isSuspended: boolean;
  elementId: string | null;
  messageName: string;
  correlationKey: string | null;
  businessId: string | null;
  tenantId: string;
  /**
   * How a similar name or key differs: WHITESPACE, QUOTES, CASE, NUMBER_FORMAT or SEPARATORS.
   */
  differences: string[];
}
export interface MessagePage {
  /**
   * It may be empty although more follows.
   */
  items: ExportedMessage[];
  /**
   * Null on the last page.
   */
  next: Key | null;
}
export interface MessageSubscriptionsStatistic {
  processDefinitionId: string;
  tenantId: string;
  processDefinitionKey: Key;
  processInstancesWithActiveSubscriptions: number;
  activeSubscriptions: number;
}
export interface ModeOperation {
  operation: string;
  mode: string;
}
export interface OwnAuthorizations {
  items: Authorization[];
  page: Page;
  authorizationsEnabled: boolean;
}
export interface People {
  /**
   * Ordered by display name.
   */
  items: Person[];
  hasMore: boolean;
}
export interface Person {
  username: string;
  displayName: string;
  /**
   * The name under which the person logs in at the identity provider, if that is not the username.
   */
  login: string | null;
  /**
   * Whether it is a stored user, and not only the profile of somebody who has logged in.
   */
  isStored: boolean;
}
export interface PermissionDecision {
  allowed: boolean;
  permission: string;
  authorizationKeys: Key[];
  reasons: string[];
}
export interface PlannedModeChange {
  /**
   * The change. If the cluster has that mode already, it is the last completed one, or `-1`.
   */
  changeId: string;
  plannedChanges: TenantModeChange[];
}
export interface TenantModeChange {
  physicalTenantId: string;
  operations: ModeOperation[];
}
export interface PlannedRestore {
  changeId: string;
  plannedChanges: TenantRestore[];
  /**
   * The time of the state that is restored.
   */
  restorePoint: string;
}
export interface TenantRestore {
  physicalTenantId: string;
  operations: RestoreOperation[];
}
/**
 * A step on one broker. Its kind decides which fields it has.
 */
export interface RestoreOperation {
  operation: string;
  brokerId: string;
  partitionId?: number | null;
  /**
   * The full backup that it reads, and an incremental one that builds on it.
   */
  backupIds?: number[] | null;
  mode?: string | null;
}
/**
 * A problem detail (RFC 9457): the body of every error.
 */
export interface Problem {
  type: string;
  title: string;
  status: number;
  detail: string;
  instance: string;
  /**
   * If false, a retry cannot apply the request twice.
   */
  mayHaveBeenApplied: boolean;
}
export interface ProcessAnalytics {
  processDefinitionKey: Key;
  from: string;
  to: string;
  resolutionMs: number;
  /**
   * Instances that ended before this time may be missing.
   */
  historySince: string | null;
  /**
   * False if a view has missed part of the log or evicted instances.
   */
  historyComplete: boolean;
  total: ProcessMetrics;
  /**
   * Every bucket of the range, the earliest first.
   */
  series: AnalyticsBucket[];
  /**
   * Every element with an event in the range, by id.
   */
  elements: ElementMetrics[];
}
export interface ProcessMetrics {
  started: number;
  completed: number;
  canceled: number;
  /**
   * Incidents that were raised, whether or not they are resolved.
   */
  incidents: number;
  /**
   * Of the instances that completed in the range.
   */
  duration: Durations | null;
}
export interface ProcessDefinition {
  processDefinitionKey: Key;
  name: string | null;
  resourceName: string;
  version: number;
  versionTag: string | null;
  processDefinitionId: string;
  tenantId: string;
  hasStartForm: boolean;
  state: "ACTIVE" | "DRAINING" | "DELETED";
}
export interface ProcessInstanceStep {
  position: number;
  ordinal: number;
  type:
    | "COMMAND"
    | "GAP"
    | "ELEMENT_COMPLETED"
    | "ELEMENT_TERMINATED"
    | "ELEMENT_ACTIVATED"
    | "ELEMENT_MIGRATED"
    | "ELEMENT_SNAPSHOT"
    | "SEQUENCE_FLOW_TAKEN"
    | "VARIABLE_CREATED"
    | "VARIABLE_UPDATED"
    | "VARIABLE_SNAPSHOT"
    | "INCIDENT_CREATED"
    | "INCIDENT_RESOLVED";
  timestamp: string;
  processInstanceKey: Key;
  processDefinitionKey: Key;
  elementInstanceKey: Key | null;
  elementId: string | null;
  elementType:
    | "UNSPECIFIED"
    | "PROCESS"
    | "SUB_PROCESS"
    | "EVENT_SUB_PROCESS"
    | "START_EVENT"
    | "INTERMEDIATE_CATCH_EVENT"
    | "INTERMEDIATE_THROW_EVENT"
    | "BOUNDARY_EVENT"
    | "END_EVENT"
    | "SERVICE_TASK"
    | "RECEIVE_TASK"
    | "USER_TASK"
    | "MANUAL_TASK"
    | "TASK"
    | "EXCLUSIVE_GATEWAY"
    | "PARALLEL_GATEWAY"
    | "EVENT_BASED_GATEWAY"
    | "INCLUSIVE_GATEWAY"
    | "SEQUENCE_FLOW"
    | "MULTI_INSTANCE_BODY"
    | "CALL_ACTIVITY"
    | "BUSINESS_RULE_TASK"
    | "SCRIPT_TASK"
    | "SEND_TASK"
    | "AD_HOC_SUB_PROCESS"
    | "AD_HOC_SUB_PROCESS_INNER_INSTANCE"
    | "UNKNOWN"
    | null;
  scopeKey: Key | null;
  name: string | null;
  value: string;
  isTruncated: boolean;
  cause:
    | "ENGINE"
    | "CREATION"
    | "JOB_COMPLETION"
    | "JOB_FAILURE"
    | "JOB_ERROR"
    | "USER_TASK_COMPLETION"
    | "MESSAGE"
    | "SIGNAL"
    | "TIMER"
    | "CONDITION"
    | "VARIABLE_UPDATE"
    | "INCIDENT_RESOLUTION"
    | "MODIFICATION"
    | "MIGRATION"
    | "CANCELLATION"
    | "RESUMPTION"
    | "BATCH_OPERATION"
    | null;
  causeKey: Key | null;
  causeName: string | null;
  worker: string | null;
  actorId: string | null;
  actorType: "USER" | "CLIENT" | null;
}
export interface PublishedMessage {
  tenantId: string;
  messageKey: Key;
}
export interface Rates {
  minutes: RatesMinute[];
}
export interface RatesMinute {
  at: string;
  started: number;
  ended: number;
}
export interface RebalanceCancellation {
  wasRunning: boolean;
}
export interface ResolvedSecret {
  reference: string;
  value: string;
}
export interface ResolvedSecrets {
  resolved: ResolvedSecret[];
  errors: UnresolvedSecret[];
}
export interface UnresolvedSecret {
  reference: string;
  code: "NOT_FOUND" | "ACCESS_DENIED" | "INVALID_REFERENCE" | "UNREADABLE";
  message: string;
}
export interface Resource {
  resourceKey: Key;
  resourceName: string;
  resourceId: string;
  version: number;
  versionTag: string | null;
  tenantId: string;
}
export interface ResourceDeletion {
  resourceKey: Key;
  batchOperation: CreatedBatchOperation | null;
}
export interface ResourceMetadata {
  resourceName: string;
  version: number;
  versionTag: string | null;
  resourceId: string;
  tenantId: string;
  resourceKey: Key;
}
export interface RestoreStatus {
  /**
   * `IN_PROGRESS`, `FAILED` or `CANCELLED`. A completed restore has no status.
   */
  status: string;
  changeId: string;
  startedAt: string;
  brokers: BrokerRestoreStatus[];
  /**
   * The time of the state that is restored.
   */
  restorePoint: string;
  /**
   * Whether the brokers replace their data. Until then it is unchanged, and the restore can be cancelled.
   */
  isCommitted: boolean;
  failureReason: string | null;
}
export interface ResumedImports {
  /**
   * The call hierarchies that this request has resumed. Repeat it until that is 0.
   */
  resumed: number;
  /**
   * The process definitions that no longer wait for the resumption.
   */
  resumedDefinitions: number;
}
export interface Rights {
  tenants: GrantedIds;
  groups: string[];
  permissions: {
    [k: string]: GrantedIds;
  };
  /**
   * People log in at an identity provider, so only those who have logged in are known.
   */
  hasIdentityProvider: boolean;
  /**
   * Users with passwords can be created.
   */
  storesUsers: boolean;
}
export interface Role {
  roleId: string;
  name: string;
  description: string | null;
}
export interface RuntimeBackup {
  backupId: number;
  state: "IN_PROGRESS" | "COMPLETED" | "FAILED" | "INCOMPLETE" | "DOES_NOT_EXIST";
  failureReason: string | null;
  details: RuntimeBackupPart[];
}
export interface ScheduledHistoryBackup {
  backupId: number;
  scheduledSnapshots: string[];
}
export interface ScheduledRuntimeBackup {
  backupId: number;
}
export interface SecretReferences {
  references: string[];
}
export interface Session {
  authentication: "none" | "basic" | "oidc";
  providers: LoginProvider[];
  authorizations: boolean;
  multiTenancy: boolean;
  /**
   * Other machines can reach this server without authentication.
   */
  exposed: boolean;
  virtualTime: boolean;
  /**
   * Omitted while the server runs on real time.
   */
  clock?: {
    now: string;
    /**
     * False if it was moved and keeps running.
     */
    isPinned: boolean;
  };
  user: SessionUser | null;
}
export interface SessionUser {
  id: string;
  isClient: boolean;
}
export interface StepCoverage {
  processInstanceKey: Key;
  isRecording: boolean;
  isCurrent: boolean;
  isComplete: boolean;
}
export interface StoredToken {
  value: string | null;
}
export interface Timer {
  /**
   * Each repetition of a cycle has a new key.
   */
  timerKey: Key;
  dueDate: string;
  /**
   * The due date that the model gave it; null unless it was changed.
   */
  originalDueDate: string | null;
  /**
   * The date from which the intervals of a cycle are counted.
   */
  anchorDate: string | null;
  /**
   * How often it still fires, this time included; -1 for a cycle without end.
   */
  repetitions: number;
  /**
   * START_EVENT, CATCH_EVENT, BOUNDARY_EVENT, EVENT_SUB_PROCESS or EVENT_BASED_GATEWAY.
   */
  eventType: string;
  /**
   * DATE, DURATION or CYCLE.
   */
  timerType: string;
  /**
   * The text in the model; an expression begins with `=`.
   */
  timerDefinition: string;
  /**
   * Firing terminates an activity, or the content of a scope.
   */
  isInterrupting: boolean;
  /**
   * The timer event.
   */
  elementId: string;
  elementName: string;
  /**
   * What waits: the catch event, or the activity, scope or gateway of the event. Null for a start event.
   */
  elementInstanceKey: Key | null;
  processInstanceKey: Key | null;
  rootProcessInstanceKey: Key | null;
  processDefinitionId: string;
  processDefinitionKey: Key;
  processDefinitionVersion: number;
  /**
   * Its process instance is suspended.
   */
  isSuspended: boolean;
  /**
   * The incident of a start event whose next due date cannot be computed. `dueDate` is then the next attempt.
   */
  incidentKey: Key | null;
  tenantId: string;
}
export interface Topology {
  brokers: Broker[];
  clusterId: string | null;
  clusterSize: number;
  partitionsCount: number;
  replicationFactor: number;
  gatewayVersion: string;
  /**
   * `-1` if the topology has never changed.
   */
  lastCompletedChangeId: string;
}
export interface UpdatedAgentInstance {
  createdHistory: CreatedHistoryItem[];
}
export interface UpdatedTimer {
  timerKey: Key;
  dueDate: string;
}
export interface UpgradeReadiness {
  status: "MIGRATED" | "MIGRATION_IN_PROGRESS" | "UNKNOWN";
}
export interface Usage {
  processInstances: number;
  decisionInstances: number;
  assignees: number;
}
export interface UsageMetrics {
  processInstances: number;
  decisionInstances: number;
  assignees: number;
  activeTenants: number;
  tenants: {
    [k: string]: Usage;
  };
}
export interface User {
  username: string;
  name: string | null;
  email: string | null;
}
export interface UserMember {
  username: string;
}
export interface UserTaskDetail {
  userTaskKey: Key;
  name: string | null;
  state:
    | "CREATING"
    | "CREATED"
    | "ASSIGNING"
    | "UPDATING"
    | "COMPLETING"
    | "COMPLETED"
    | "CANCELING"
    | "CANCELED"
    | "FAILED";
  assignee: string | null;
  elementId: string;
  candidateGroups: string[];
  candidateUsers: string[];
  processDefinitionId: string;
  creationDate: string;
  completionDate: string | null;
  followUpDate: string | null;
  dueDate: string | null;
  tenantId: string;
  externalFormReference: string | null;
  processDefinitionVersion: number;
  customHeaders: {
    [k: string]: unknown;
  };
  priority: number;
  elementInstanceKey: Key;
  processName: string | null;
  processDefinitionKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  businessId: string | null;
  formKey: Key | null;
  tags: string[];
  hasVariableSnapshot: boolean;
  completedBy: string | null;
  isSuspended: boolean;
}
export interface UserTaskVariable {
  variableKey: Key;
  name: string;
  value: string;
  isTruncated: boolean;
  scopeKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  tenantId: string;
  metadata: {
    [k: string]: unknown;
  };
}
export interface VariableDetail {
  variableKey: Key;
  name: string;
  value: string;
  scopeKey: Key;
  processInstanceKey: Key;
  rootProcessInstanceKey: Key | null;
  tenantId: string;
  metadata: {
    [k: string]: unknown;
  };
}
export interface VariableNamesStatistic {
  name: string;
}
export interface WaitCount {
  elementId: string;
  waitingCount: number;
}
export interface WebhookPathOwner {
  hasOwner: boolean;
  /**
   * Null unless the caller belongs to that tenant.
   */
  tenantId: string | null;
}
