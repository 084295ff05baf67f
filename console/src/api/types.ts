/** The API's types as pages use them. All fields come from the generated `schema.ts`. */
import type * as Api from "./schema.ts";

export type {
  BatchOperation,
  BatchOperationItem as BatchItem,
  ClusterPage,
  DecisionDefinition,
  DecisionInstance,
  ElementCount,
  ElementInstance,
  Form as FormSchema,
  Incident,
  InstancesByProcessStatistic as ProcessCount,
  InstancesByVersionStatistic as VersionCount,
  Job,
  MatchedRule,
  MessageSubscription,
  ProcessDefinition as Definition,
  ProcessInstance,
  Variable,
  WaitDetails,
  WaitState,
} from "./schema.ts";

/** Lists that the console makes itself have only a count. */
export type Page = Pick<Api.Page, "totalItems"> & Partial<Api.Page>;

export interface Found<T> {
  items: T[];
  page: Page;
}

/** From a search or a lookup. */
export type UserTask = Api.UserTask & Partial<Api.UserTaskDetail>;

/** The view stores the inputs and rules as JSON text, so its schema leaves them open. */
export type DecisionTrace = Api.DecisionInstance &
  Pick<Api.EvaluatedDecision, "evaluatedInputs" | "matchedRules">;

export interface InstancePage extends Api.InstancePage {
  /** Added by the console if `elementInstances` is partial. */
  elementCounts?: Api.ElementCount[];
}
