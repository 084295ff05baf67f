//! The operations of the API, each with its metric label and the permission that it requires.

macro_rules! operations {
    ($($name:ident $label:literal $permission:literal,)*) => {
        /// What a request does.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Operation { $($name,)* }

        impl Operation {
            /// All labels, indexed by discriminant.
            pub(crate) const LABELS: &[&str] = &[$($label,)*];

            /// The name in metrics and logs.
            pub(crate) fn label(self) -> &'static str {
                match self { $(Self::$name => $label,)* }
            }

            /// The required `RESOURCE_TYPE:PERMISSION`; empty if none is required.
            pub(crate) fn permission(self) -> &'static str {
                match self { $(Self::$name => $permission,)* }
            }
        }
    };
}

operations! {
    Topology "topology" "",
    Deploy "deploy" "RESOURCE:CREATE",
    CreateInstance "create_instance" "PROCESS_DEFINITION:CREATE_PROCESS_INSTANCE",
    CreateInstanceWithResult "create_instance_with_result" "PROCESS_DEFINITION:CREATE_PROCESS_INSTANCE",
    CancelInstance "cancel_instance" "PROCESS_DEFINITION:CANCEL_PROCESS_INSTANCE",
    ChangeGlobalListener "change_global_listener" "GLOBAL_LISTENER:UPDATE_TASK_LISTENER",
    AssignBusinessId "assign_business_id" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    GetGlobalListener "get_global_listener" "GLOBAL_LISTENER:READ_TASK_LISTENER",
    SearchGlobalListeners "search_global_listeners" "GLOBAL_LISTENER:READ_TASK_LISTENER",
    DeleteInstance "delete_instance" "PROCESS_DEFINITION:DELETE_PROCESS_INSTANCE",
    ModifyInstance "modify_instance" "PROCESS_DEFINITION:MODIFY_PROCESS_INSTANCE",
    MigrateInstance "migrate_instance" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    SuspendInstance "suspend_instance" "PROCESS_DEFINITION:SUSPEND_PROCESS_INSTANCE",
    ResumeInstance "resume_instance" "PROCESS_DEFINITION:SUSPEND_PROCESS_INSTANCE",
    ActivateJobs "activate_jobs" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    StreamJobs "stream_jobs" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    CompleteJob "complete_job" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    FailJob "fail_job" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    ThrowError "throw_error" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    UpdateJob "update_job" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    CompleteUserTask "complete_user_task" "PROCESS_DEFINITION:COMPLETE_USER_TASK",
    AssignUserTask "assign_user_task" "PROCESS_DEFINITION:UPDATE_USER_TASK",
    UpdateUserTask "update_user_task" "PROCESS_DEFINITION:UPDATE_USER_TASK",
    SetVariables "set_variables" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    PublishMessage "publish_message" "MESSAGE:CREATE",
    CorrelateMessage "correlate_message" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    BroadcastSignal "broadcast_signal" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    EvaluateConditionals "evaluate_conditionals" "PROCESS_DEFINITION:CREATE_PROCESS_INSTANCE",
    ActivateAdHocElements "activate_ad_hoc_elements" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    CreateBatch "create_batch_operation" "BATCH:CREATE",
    ChangeBatch "change_batch_operation" "BATCH:UPDATE",
    ResolveIncident "resolve_incident" "PROCESS_DEFINITION:UPDATE_PROCESS_INSTANCE",
    SearchIncidents "search_incidents" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    GetIncident "get_incident" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    SearchElementInstances "search_element_instances" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    GetElementInstance "get_element_instance" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    SearchWaitStates "search_wait_states" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    CountWaitStates "count_wait_states" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    GetProcessInstance "get_process_instance" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    SearchProcessInstances "search_process_instances" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    SearchVariables "search_variables" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    GetVariable "get_variable" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    SearchJobs "search_jobs" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    SearchProcessDefinitions "search_process_definitions" "PROCESS_DEFINITION:READ_PROCESS_DEFINITION",
    GetProcessDefinition "get_process_definition" "PROCESS_DEFINITION:READ_PROCESS_DEFINITION",
    SearchUserTasks "search_user_tasks" "PROCESS_DEFINITION:READ_USER_TASK",
    GetUserTask "get_user_task" "PROCESS_DEFINITION:READ_USER_TASK",
    GetUserTaskForm "get_user_task_form" "PROCESS_DEFINITION:READ_USER_TASK",
    SearchUserTaskVariables "search_user_task_variables" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    GetForm "get_form" "RESOURCE:READ",
    GetStartForm "get_start_form" "PROCESS_DEFINITION:READ_PROCESS_DEFINITION",
    GetResource "get_resource" "RESOURCE:READ",
    EvaluateExpression "evaluate_expression" "EXPRESSION:EVALUATE",
    SearchBatches "search_batch_operations" "BATCH:READ",
    GetBatch "get_batch_operation" "BATCH:READ",
    SearchBatchItems "search_batch_operation_items" "BATCH:READ",
    SearchResources "search_resources" "RESOURCE:READ",
    SearchDecisionDefinitions "search_decision_definitions" "DECISION_DEFINITION:READ_DECISION_DEFINITION",
    GetDecisionDefinition "get_decision_definition" "DECISION_DEFINITION:READ_DECISION_DEFINITION",
    SearchDecisionRequirements "search_decision_requirements" "DECISION_REQUIREMENTS_DEFINITION:READ",
    GetDecisionRequirements "get_decision_requirements" "DECISION_REQUIREMENTS_DEFINITION:READ",
    SearchDecisionInstances "search_decision_instances" "DECISION_DEFINITION:READ_DECISION_INSTANCE",
    GetDecisionInstance "get_decision_instance" "DECISION_DEFINITION:READ_DECISION_INSTANCE",
    SearchMessageSubscriptions "search_message_subscriptions" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    ReadStatistics "read_statistics" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    ReadJobMetrics "read_job_metrics" "SYSTEM:READ_JOB_METRIC",
    ReadUsageMetrics "read_usage_metrics" "SYSTEM:READ_USAGE_METRIC",
    ReadInstancePage "read_instance_page" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    WatchChanges "watch_changes" "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    ReadCluster "read_cluster" "SYSTEM:READ",
    DeleteResource "delete_resource" "RESOURCE:DELETE",
    EvaluateDecision "evaluate_decision" "DECISION_DEFINITION:CREATE_DECISION_INSTANCE",
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_unique() {
        let labels: std::collections::BTreeSet<_> = Operation::LABELS.iter().collect();
        assert_eq!(labels.len(), Operation::LABELS.len());
        assert_eq!(Operation::EvaluateDecision.label(), Operation::LABELS[labels.len() - 1]);
    }
}
