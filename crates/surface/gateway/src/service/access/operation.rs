//! The operations of the API, each with its metric label, its access rule and its flags.

use skep_protocol::access::Permission;
use skep_protocol::permission;

/// How an operation is authorized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rule {
    /// Any authenticated caller may.
    Login,
    /// The caller needs one of the permissions on `*`. This is checked before the request runs.
    Global,
    /// It depends on the resource: the engine checks a command, and a query returns only permitted rows.
    PerResource,
}

/// A property of an operation besides its rule.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Flag {
    /// A management change: it changes something without a command, so the gateway has to audit it.
    Audited,
    /// It brings new work, which counts against its tenant's rate limit. Finishing work does not, so a backlog can drain.
    RateLimited,
    /// The recovery token allows it.
    Repair,
}

macro_rules! operations {
    ($($name:ident $label:literal $rule:ident($($resource:ident: $permission:ident),*) $($flag:ident)*,)*) => {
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

            pub(crate) fn rule(self) -> Rule {
                match self { $(Self::$name => Rule::$rule,)* }
            }

            /// The permissions that its rule is about.
            pub(crate) fn permissions(self) -> &'static [Permission] {
                match self { $(Self::$name => &[$(permission!($resource: $permission)),*],)* }
            }

            pub(crate) fn has(self, flag: Flag) -> bool {
                let flags: &[Flag] = match self { $(Self::$name => &[$(Flag::$flag),*],)* };
                flags.contains(&flag)
            }
        }
    };
}

operations! {
    // Identity.
    GetCaller "get_caller" Login(),
    SearchOwnAuthorizations "search_own_authorizations" Login(),
    CheckPermission "check_permission" PerResource(Authorization: Read),
    CreateUser "create_user" PerResource(User: Create),
    GetUser "get_user" PerResource(User: Read),
    SearchUsers "search_users" PerResource(User: Read),
    UpdateUser "update_user" PerResource(User: Update),
    DeleteUser "delete_user" PerResource(User: Delete),
    CreateGroup "create_group" PerResource(Group: Create),
    GetGroup "get_group" PerResource(Group: Read),
    SearchGroups "search_groups" PerResource(Group: Read),
    UpdateGroup "update_group" PerResource(Group: Update),
    DeleteGroup "delete_group" PerResource(Group: Delete),
    CreateRole "create_role" PerResource(Role: Create),
    GetRole "get_role" PerResource(Role: Read),
    SearchRoles "search_roles" PerResource(Role: Read),
    UpdateRole "update_role" PerResource(Role: Update),
    DeleteRole "delete_role" PerResource(Role: Delete),
    CreateTenant "create_tenant" PerResource(Tenant: Create),
    GetTenant "get_tenant" PerResource(Tenant: Read),
    SearchTenants "search_tenants" PerResource(Tenant: Read),
    UpdateTenant "update_tenant" PerResource(Tenant: Update),
    DeleteTenant "delete_tenant" PerResource(Tenant: Delete),
    CreateMappingRule "create_mapping_rule" PerResource(MappingRule: Create),
    GetMappingRule "get_mapping_rule" PerResource(MappingRule: Read),
    SearchMappingRules "search_mapping_rules" PerResource(MappingRule: Read),
    UpdateMappingRule "update_mapping_rule" PerResource(MappingRule: Update),
    DeleteMappingRule "delete_mapping_rule" PerResource(MappingRule: Delete),
    CreateAuthorization "create_authorization" Global(Authorization: Create),
    GetAuthorization "get_authorization" Global(Authorization: Read),
    SearchAuthorizations "search_authorizations" PerResource(Authorization: Read),
    UpdateAuthorization "update_authorization" Global(Authorization: Update),
    DeleteAuthorization "delete_authorization" Global(Authorization: Delete),

    // Management.
    ReadMetrics "read_metrics" Global(System: Read) Repair,
    ReadManagement "read_management" Global(System: Read) Repair,
    ChangeCluster "change_cluster" Global(System: Update) Audited Repair,
    PurgeCluster "purge_cluster" Global(System: Update) Audited,
    ControlPartitions "control_partitions" Global(System: Update) Audited Repair,
    SetLogLevel "set_log_level" Global(System: Update) Audited Repair,
    ChangeClock "change_clock" Global(System: Update) Audited,
    BanInstance "ban_instance" Global(System: Update) Audited,
    ChangeExporter "change_exporter" Global(System: Update) Audited,
    PauseExporting "pause_exporting" Global(Exporter: Pause, System: Update) Audited,
    ReadRecords "read_records" Global(System: Update),
    ChangeDeadLetters "change_dead_letters" Global(System: Update) Audited,
    TakeBackup "take_backup" Global(Backup: Create) Audited,
    ReadBackups "read_backups" Global(Backup: Read) Repair,
    DeleteBackup "delete_backup" Global(Backup: Delete) Audited,
    SyncBackupState "sync_backup_state" Global(Backup: Create) Audited,
    ResetBackupState "reset_backup_state" Global(Backup: Delete) Audited,
    Restore "restore" Global(Backup: Restore) Audited,
    PlanRestore "plan_restore" Global(Backup: Restore),
    ChangeMode "change_mode" Global(Backup: Restore, System: Update) Audited,
    PlanModeChange "plan_mode_change" Global(Backup: Restore, System: Update),
    PlanRebalance "plan_rebalance" Global(System: Update),
    ReadExporting "read_exporting" Global(Exporter: Pause, System: Read),

    // A request that is rejected before its operation is known, because it has no credentials.
    Anonymous "anonymous" Login(),

    // Commands.
    Topology "topology" Login(),
    Deploy "deploy" Global(Resource: Create) RateLimited,
    LintResource "lint_resource" Global(Resource: Create),
    CreateInstance "create_instance" PerResource(ProcessDefinition: CreateProcessInstance) RateLimited,
    CreateInstanceWithResult "create_instance_with_result" PerResource(ProcessDefinition: CreateProcessInstance) RateLimited,
    CancelInstance "cancel_instance" PerResource(ProcessDefinition: CancelProcessInstance),
    CreateGlobalListener "change_global_listener" Global(GlobalListener: CreateTaskListener),
    ChangeGlobalListener "change_global_listener" Global(GlobalListener: UpdateTaskListener),
    DeleteGlobalListener "change_global_listener" Global(GlobalListener: DeleteTaskListener),
    CreateClusterVariable "create_cluster_variable" PerResource(ClusterVariable: Create),
    UpdateClusterVariable "update_cluster_variable" PerResource(ClusterVariable: Update),
    DeleteClusterVariable "delete_cluster_variable" PerResource(ClusterVariable: Delete),
    DeleteDecisionInstance "delete_decision_instance" PerResource(DecisionDefinition: DeleteDecisionInstance),
    AssignBusinessId "assign_business_id" PerResource(ProcessDefinition: UpdateProcessInstance),
    DeleteInstance "delete_instance" PerResource(ProcessDefinition: DeleteProcessInstance),
    ModifyInstance "modify_instance" PerResource(ProcessDefinition: ModifyProcessInstance),
    MigrateInstance "migrate_instance" PerResource(ProcessDefinition: UpdateProcessInstance),
    SuspendInstance "suspend_instance" PerResource(ProcessDefinition: SuspendProcessInstance),
    ResumeInstance "resume_instance" PerResource(ProcessDefinition: SuspendProcessInstance),
    ActivateJobs "activate_jobs" PerResource(ProcessDefinition: UpdateProcessInstance),
    StreamJobs "stream_jobs" PerResource(ProcessDefinition: UpdateProcessInstance),
    CompleteJob "complete_job" PerResource(ProcessDefinition: UpdateProcessInstance),
    FailJob "fail_job" PerResource(ProcessDefinition: UpdateProcessInstance),
    ThrowError "throw_error" PerResource(ProcessDefinition: UpdateProcessInstance),
    UpdateJob "update_job" PerResource(ProcessDefinition: UpdateProcessInstance),
    CompleteUserTask "complete_user_task" PerResource(ProcessDefinition: CompleteUserTask, ProcessDefinition: UpdateUserTask, UserTask: Complete, UserTask: Update, ProcessDefinition: ReadUserTask, UserTask: Read),
    AssignUserTask "assign_user_task" PerResource(ProcessDefinition: UpdateUserTask, ProcessDefinition: ClaimUserTask, UserTask: Update, UserTask: Claim),
    UpdateUserTask "update_user_task" PerResource(ProcessDefinition: UpdateUserTask, UserTask: Update),
    SetVariables "set_variables" PerResource(ProcessDefinition: UpdateProcessInstance),
    PublishMessage "publish_message" PerResource(Message: Create) RateLimited,
    CorrelateMessage "correlate_message" PerResource(ProcessDefinition: UpdateProcessInstance, ProcessDefinition: CreateProcessInstance) RateLimited,
    BroadcastSignal "broadcast_signal" PerResource(ProcessDefinition: UpdateProcessInstance, ProcessDefinition: CreateProcessInstance) RateLimited,
    EvaluateConditionals "evaluate_conditionals" PerResource(ProcessDefinition: CreateProcessInstance) RateLimited,
    ActivateAdHocElements "activate_ad_hoc_elements" PerResource(ProcessDefinition: UpdateProcessInstance),
    CreateBatch "create_batch_operation" PerResource(Batch: Create),
    ResolveInstanceIncidents "resolve_instance_incidents" PerResource(ProcessDefinition: UpdateProcessInstance),
    ChangeBatch "change_batch_operation" Global(Batch: Update),
    ResolveIncident "resolve_incident" PerResource(ProcessDefinition: UpdateProcessInstance),
    DeleteResource "delete_resource" PerResource(Resource: DeleteProcess, Resource: DeleteDrd, Resource: DeleteForm, Resource: DeleteResource),
    EvaluateDecision "evaluate_decision" PerResource(DecisionDefinition: CreateDecisionInstance) RateLimited,

    // Job limits. Their resource id is the job type.
    SetJobLimit "set_job_limit" PerResource(System: Update),
    DeleteJobLimit "delete_job_limit" PerResource(System: Update),
    PauseJobType "pause_job_type" PerResource(System: Update),
    ResumeJobType "resume_job_type" PerResource(System: Update),
    GetJobLimit "get_job_limit" PerResource(System: ReadJobMetric),
    ListJobLimits "list_job_limits" PerResource(System: ReadJobMetric),

    // The state of connectors.
    ClaimWebhookPath "claim_webhook_path" PerResource(ProcessDefinition: ReadProcessDefinition),
    AssignWebhookPath "assign_webhook_path" Global(System: Update) Audited,
    ReportWebhookProblems "report_webhook_problems" PerResource(ProcessDefinition: UpdateProcessInstance),
    SwapConnectorToken "swap_connector_token" PerResource(ProcessDefinition: UpdateProcessInstance),

    // Secrets and agents.
    ResolveSecrets "resolve_secrets" PerResource(Secret: Reveal),
    ListSecrets "list_secrets" PerResource(Secret: Read),
    CreateAgentInstance "create_agent_instance" PerResource(ProcessDefinition: UpdateProcessInstance),
    UpdateAgentInstance "update_agent_instance" PerResource(ProcessDefinition: UpdateProcessInstance),
    GetAgentInstance "get_agent_instance" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchAgentInstances "search_agent_instances" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchAgentHistory "search_agent_history" PerResource(ProcessDefinition: ReadProcessInstance),
    GetAgentDefinition "get_agent_definition" PerResource(ProcessDefinition: ReadProcessDefinition),
    SearchAgentDefinitions "search_agent_definitions" PerResource(ProcessDefinition: ReadProcessDefinition),

    // Timers and buffered messages.
    SearchTimers "search_timers" PerResource(ProcessDefinition: ReadProcessInstance),
    GetTimer "get_timer" PerResource(ProcessDefinition: ReadProcessInstance),
    UpdateTimer "update_timer" PerResource(ProcessDefinition: UpdateProcessInstance, ProcessDefinition: CreateProcessInstance),
    FireTimer "fire_timer" PerResource(ProcessDefinition: UpdateProcessInstance, ProcessDefinition: CreateProcessInstance),
    SearchBufferedMessages "search_buffered_messages" PerResource(Message: Read),
    GetBufferedMessage "get_buffered_message" PerResource(Message: Read),
    ExplainMessage "explain_message" PerResource(Message: Read),
    DeleteMessage "delete_message" PerResource(Message: Delete),
    // Imports and exports.
    ImportInstances "import_instances" PerResource(ProcessDefinition: Restore, Resource: Create) RateLimited,
    ImportDeployment "import_deployment" PerResource(ProcessDefinition: Restore, Resource: Create) RateLimited,
    ImportMessages "import_messages" PerResource(ProcessDefinition: Restore, Message: Create),
    ResumeImports "resume_imports" Global(ProcessDefinition: Restore),
    ReadImports "read_imports" Global(ProcessDefinition: ReadProcessInstance),
    ExportInstances "export_instances" Global(ProcessDefinition: ReadProcessInstance),
    ExportMessages "export_messages" Global(Message: Read),
    ReadDefinitionHolds "read_definition_holds" PerResource(ProcessDefinition: ReadProcessDefinition),
    ExportDeployments "export_deployments" Global(Resource: Read),
    SearchImportedKeys "search_imported_keys" PerResource(ProcessDefinition: ReadProcessInstance),

    // Documents.
    CreateDocument "create_document" Global(Document: Create),
    CreateDocumentLink "create_document_link" Global(Document: Create),
    GetDocument "get_document" Global(Document: Read),
    DeleteDocument "delete_document" Global(Document: Delete),

    // Queries.
    SearchAuditLog "search_audit_log" PerResource(AuditLog: Read),
    GetAuditEntry "get_audit_entry" PerResource(AuditLog: Read),
    SearchUserTaskAuditLog "search_user_task_audit_log" PerResource(ProcessDefinition: ReadUserTask, UserTask: Read),
    GetGlobalListener "get_global_listener" Global(GlobalListener: ReadTaskListener),
    SearchGlobalListeners "search_global_listeners" Global(GlobalListener: ReadTaskListener),
    GetClusterVariable "get_cluster_variable" PerResource(ClusterVariable: Read),
    SearchClusterVariables "search_cluster_variables" PerResource(ClusterVariable: Read),
    SearchIncidents "search_incidents" PerResource(ProcessDefinition: ReadProcessInstance),
    GetIncident "get_incident" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchElementInstances "search_element_instances" PerResource(ProcessDefinition: ReadProcessInstance),
    GetElementInstance "get_element_instance" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchWaitStates "search_wait_states" PerResource(ProcessDefinition: ReadProcessInstance),
    CountWaitStates "count_wait_states" PerResource(ProcessDefinition: ReadProcessInstance),
    GetProcessInstance "get_process_instance" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchProcessInstances "search_process_instances" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchVariables "search_variables" PerResource(ProcessDefinition: ReadProcessInstance),
    GetVariable "get_variable" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchJobs "search_jobs" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchProcessDefinitions "search_process_definitions" PerResource(ProcessDefinition: ReadProcessDefinition),
    SearchStartableProcesses "search_startable_processes" PerResource(ProcessDefinition: CreateProcessInstance),
    GetProcessDefinition "get_process_definition" PerResource(ProcessDefinition: ReadProcessDefinition),
    SearchUserTasks "search_user_tasks" PerResource(ProcessDefinition: ReadUserTask, UserTask: Read),
    GetUserTask "get_user_task" PerResource(ProcessDefinition: ReadUserTask, UserTask: Read),
    GetUserTaskForm "get_user_task_form" PerResource(ProcessDefinition: ReadUserTask, UserTask: Read),
    SearchUserTaskVariables "search_user_task_variables" PerResource(ProcessDefinition: ReadUserTask, UserTask: Read, ProcessDefinition: ReadProcessInstance),
    GetForm "get_form" PerResource(Resource: Read),
    GetStartForm "get_start_form" PerResource(ProcessDefinition: ReadProcessDefinition, ProcessDefinition: CreateProcessInstance),
    GetResource "get_resource" PerResource(Resource: Read),
    EvaluateExpression "evaluate_expression" Global(Expression: Evaluate),
    DryRunDecisions "dry_run_decisions" Global(Resource: Create, Expression: Evaluate),
    SearchInstanceSteps "search_instance_steps" PerResource(ProcessDefinition: ReadProcessInstance),
    SearchBatches "search_batch_operations" Global(Batch: Read),
    GetBatch "get_batch_operation" Global(Batch: Read),
    SearchBatchItems "search_batch_operation_items" Global(Batch: Read),
    SearchResources "search_resources" PerResource(Resource: Read),
    SearchDecisionDefinitions "search_decision_definitions" PerResource(DecisionDefinition: ReadDecisionDefinition),
    GetDecisionDefinition "get_decision_definition" PerResource(DecisionDefinition: ReadDecisionDefinition),
    SearchDecisionRequirements "search_decision_requirements" PerResource(DecisionRequirementsDefinition: Read),
    GetDecisionRequirements "get_decision_requirements" PerResource(DecisionRequirementsDefinition: Read),
    SearchDecisionInstances "search_decision_instances" PerResource(DecisionDefinition: ReadDecisionInstance),
    GetDecisionInstance "get_decision_instance" PerResource(DecisionDefinition: ReadDecisionInstance),
    SearchMessageSubscriptions "search_message_subscriptions" PerResource(ProcessDefinition: ReadProcessInstance),
    ReadStatistics "read_statistics" PerResource(ProcessDefinition: ReadProcessInstance),
    ReadJobMetrics "read_job_metrics" Global(System: ReadJobMetric),
    ReadUsageMetrics "read_usage_metrics" Global(System: ReadUsageMetric),
    ReadInstancePage "read_instance_page" PerResource(ProcessDefinition: ReadProcessInstance),
    WatchChanges "watch_changes" PerResource(ProcessDefinition: ReadProcessInstance),
    ExportCsv "export_csv" Login(),
    ReadCluster "read_cluster" Global(System: Read),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_unique() {
        let labels: std::collections::BTreeSet<_> = Operation::LABELS.iter().collect();
        // The three changes of a global listener were released under one label.
        assert_eq!(labels.len(), Operation::LABELS.len() - 2);
    }
}
