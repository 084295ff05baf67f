/** What the API answers, as far as pages show it. Keys are texts, times are ISO 8601. */

export interface Page {
  totalItems: number;
  hasMoreTotalItems?: boolean;
  startCursor?: string | null;
  endCursor?: string | null;
}

export interface Found<T> {
  items: T[];
  page: Page;
}

export type InstanceState = "ACTIVE" | "COMPLETED" | "TERMINATED" | "SUSPENDED";

export interface ProcessInstance {
  processInstanceKey: string;
  processDefinitionId: string;
  processDefinitionName: string | null;
  processDefinitionVersion: number;
  processDefinitionVersionTag: string | null;
  processDefinitionKey: string;
  parentProcessInstanceKey: string | null;
  parentElementInstanceKey: string | null;
  rootProcessInstanceKey: string | null;
  startDate: string;
  endDate: string | null;
  state: InstanceState;
  hasIncident: boolean;
  businessId: string | null;
  tags: string[];
  tenantId: string;
}

export interface ElementInstance {
  elementInstanceKey: string;
  /** The enclosing element instance, or the process instance. */
  elementInstanceScopeKey: string | null;
  processInstanceKey: string;
  processDefinitionKey: string;
  startDate: string;
  endDate: string | null;
  elementId: string;
  elementName: string;
  type: string;
  state: "ACTIVE" | "COMPLETED" | "TERMINATED";
  hasIncident: boolean;
  incidentKey: string | null;
}

export interface Incident {
  incidentKey: string;
  processDefinitionKey: string;
  processDefinitionId: string;
  processInstanceKey: string;
  errorType: string;
  errorMessage: string;
  elementId: string;
  elementInstanceKey: string;
  creationTime: string;
  state: "ACTIVE" | "MIGRATED" | "RESOLVED" | "PENDING" | "UNKNOWN";
  jobKey: string | null;
  tenantId: string;
}

export interface Variable {
  variableKey: string;
  name: string;
  /** JSON text, perhaps only its beginning. */
  value: string;
  isTruncated?: boolean;
  scopeKey: string;
  processInstanceKey: string;
}

export interface Job {
  jobKey: string;
  type: string;
  worker: string;
  state: string;
  kind: string;
  listenerEventType: string;
  retries: number;
  deadline: string | null;
  errorCode: string | null;
  errorMessage: string | null;
  elementId: string | null;
  elementInstanceKey: string;
  processInstanceKey: string;
  processDefinitionKey: string;
  processDefinitionId: string;
  businessId: string | null;
  creationTime: string | null;
  endTime: string | null;
  customHeaders: Record<string, string>;
  tenantId: string;
}

export interface UserTask {
  userTaskKey: string;
  name: string | null;
  state: string;
  assignee: string | null;
  elementId: string;
  candidateGroups: string[];
  candidateUsers: string[];
  creationDate: string;
  completionDate: string | null;
  followUpDate: string | null;
  dueDate: string | null;
  externalFormReference: string | null;
  priority: number;
  elementInstanceKey: string;
  processName: string | null;
  processDefinitionId: string;
  processDefinitionKey: string;
  processDefinitionVersion: number;
  processInstanceKey: string;
  businessId: string | null;
  formKey: string | null;
  /** Whether the task has ended and its effective variables are those of that moment. */
  hasVariableSnapshot?: boolean;
  customHeaders: Record<string, string>;
  tenantId: string;
}

export interface MessageSubscription {
  messageSubscriptionKey: string;
  messageSubscriptionState: string;
  messageName: string;
  correlationKey: string | null;
  lastUpdatedDate: string;
  elementId: string;
  elementInstanceKey: string | null;
}

export interface WaitDetails {
  waitStateType: "JOB" | "MESSAGE" | "USER_TASK" | "TIMER" | "SIGNAL" | "CONDITION";
  jobKey?: string;
  jobType?: string;
  jobKind?: string;
  listenerEventType?: string | null;
  retries?: number;
  messageName?: string;
  correlationKey?: string | null;
  taskKey?: string;
  dueDate?: string | number | null;
  repetitions?: number;
  signalName?: string;
  expression?: string;
  missingSequenceFlowIds?: string[];
}

export interface WaitState {
  processInstanceKey: string;
  elementInstanceKey: string;
  elementId: string;
  elementType: string;
  details: WaitDetails;
}

export interface DecisionInstance {
  decisionEvaluationInstanceKey: string;
  decisionEvaluationKey: string;
  state: string;
  evaluationDate: string;
  evaluationFailure: string | null;
  decisionDefinitionKey: string;
  decisionDefinitionId: string;
  decisionDefinitionName: string;
  decisionDefinitionVersion: number;
  decisionDefinitionType: string;
  rootDecisionDefinitionKey: string;
  /** "-1" without a process, as is the next one. */
  processInstanceKey: string;
  elementInstanceKey: string;
  businessId: string | null;
  /** JSON text. */
  result: string;
  tenantId: string;
}

export interface DecisionInput {
  inputId: string;
  inputName: string;
  inputValue: string;
}

export interface MatchedRule {
  ruleId: string;
  ruleIndex: number;
  evaluatedOutputs: { outputId: string; outputName: string; outputValue: string }[];
}

export interface DecisionTrace extends DecisionInstance {
  evaluatedInputs: DecisionInput[];
  matchedRules: MatchedRule[];
}

export interface Definition {
  processDefinitionKey: string;
  name: string | null;
  resourceName: string;
  version: number;
  versionTag: string | null;
  /** A deleted version is draining while it has active instances. */
  state: "ACTIVE" | "DRAINING" | "DELETED";
  processDefinitionId: string;
  tenantId: string;
}

export interface DecisionDefinition {
  decisionDefinitionKey: string;
  decisionDefinitionId: string;
  name: string;
  version: number;
  decisionRequirementsId: string;
  decisionRequirementsKey: string;
  decisionRequirementsName: string;
  tenantId: string;
}

export interface ElementCount {
  elementId: string;
  active: number;
  canceled: number;
  incidents: number;
  completed: number;
}

export interface ProcessCount {
  processDefinitionId: string;
  latestProcessDefinitionName: string | null;
  hasMultipleVersions: boolean;
  activeInstancesWithoutIncidentCount: number;
  activeInstancesWithIncidentCount: number;
  tenantId: string;
}

export interface VersionCount {
  processDefinitionId: string;
  processDefinitionKey: string;
  processDefinitionName: string | null;
  processDefinitionVersion: number;
  activeInstancesWithIncidentCount: number;
  activeInstancesWithoutIncidentCount: number;
}

export interface BatchOperation {
  batchOperationKey: string;
  batchOperationType: string;
  state: string;
  startDate: string | null;
  endDate: string | null;
  actorType: string | null;
  actorId: string | null;
  operationsTotalCount: number;
  operationsFailedCount: number;
  operationsCompletedCount: number;
}

export interface BatchItem {
  batchOperationKey: string;
  itemKey: string;
  processInstanceKey: string;
  state: string;
  processedDate: string | null;
  errorMessage: string | null;
}

/** `GET /console/api/instances/{key}`: everything that the page of an instance shows. */
export interface InstancePage {
  instance: ProcessInstance;
  callHierarchy: {
    processInstanceKey: string;
    processDefinitionKey: string;
    processDefinitionName: string;
  }[];
  elementInstances: Found<ElementInstance>;
  incidents: Found<Incident>;
  variables: Found<Variable>;
  jobs: Found<Job>;
  userTasks: Found<UserTask>;
  messageSubscriptions: Found<MessageSubscription>;
  /** The engine itself knows them: with a problem when its partition has no leader. */
  waitStates: Found<WaitState> & { problem?: string | null };
  decisions: Found<DecisionInstance>;
  called: Found<ProcessInstance>;
  sequenceFlows: { elementId: string }[];
  workers: Record<string, { connected: number; waiting: number }>;
  position: string;
  /** Added by the console if `elementInstances` is partial. */
  elementCounts?: ElementCount[];
}

export interface ClusterPage {
  version: string;
  /** Parts that could not be learned in time; their lists say less than there is. */
  missing?: string[];
  /** Describes the distributed commands that a partition has not acknowledged in time. */
  lateDistributions?: string;
  clusterSize: number;
  partitionsCount: number;
  brokers: {
    nodeId: number;
    version: string | null;
    isReachable: boolean;
    disk: { freeBytes: number; totalBytes: number } | null;
    faults: string[];
    partitions: {
      partitionId: number;
      role: string;
      isHealthy: boolean;
      view: { state: string; lagRecords: number; lagMs: number } | null;
    }[];
  }[];
  exporters: {
    name: string;
    phase: string;
    partitions: {
      partitionId: number;
      position: number;
      lagRecords: number;
      lagMs: number;
      error: string | null;
    }[];
  }[];
  workers: { jobType: string; connected: number; waiting: number; taken: number; failed: number }[];
}
