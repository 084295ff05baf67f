//! Feature levels: which records and fields a cluster may use (`docs/adr/0032-feature-levels.md`).
//!
//! A cluster writes nothing above its level, so every release that supports the level can read its log.

use std::fmt;

use crate::access::is_revocable;
use crate::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationType, Command,
    CommandDistributionIntent, DEFAULT_TENANT, HistoryDeletionIntent, IdentityIntent,
    JobPermitIntent, MessageIntent, MessageStartEventSubscriptionIntent, MessageSubscriptionIntent,
    Payload, ProcessInstanceBatchIntent, ProcessMessageSubscriptionIntent, Rejection,
    RejectionType, TimerIntent, identity_payload, tenant_or_default,
};

/// A set of record types and features. Each level includes the ones below it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FeatureLevel(u8);

impl FeatureLevel {
    /// The releases that have no feature levels, up to commit 11899db.
    pub const V1: Self = Self(1);
    /// Access control, tenants, the audit log, purges, cluster variables, the migration of message subscriptions,
    /// and compact log entries.
    pub const V2: Self = Self(2);
    /// Cluster incarnations, forced reconfiguration, incremental and continuous backups, backlogs of messages and steps,
    /// and the models of Camunda 8.10: secrets, agents, cancel listeners and business ids on messages.
    pub const V3: Self = Self(3);
    /// Definitions that drain on all partitions, distinct lease tokens, creation by version tag, business ids that
    /// repeat, two BPMN constructs, imports that wait for their resumption, job limits by priority and expression, and log
    /// entries that refer to repeated values.
    pub const V4: Self = Self(4);
    /// Retention that is replicated in the log, and batch operations of any size.
    pub const V5: Self = Self(5);
    /// The highest level that this release supports.
    pub const LATEST: Self = Self::V5;

    /// The level with this number, which may be that of a newer release; `None` for 0.
    #[must_use]
    pub fn from_number(number: u8) -> Option<Self> {
        (number != 0).then_some(Self(number))
    }

    /// Its number, from 1.
    #[must_use]
    pub fn number(self) -> u8 {
        self.0
    }

    /// The next level, if this release supports it.
    #[must_use]
    pub fn next(self) -> Option<Self> {
        (self < Self::LATEST).then(|| Self(self.0 + 1))
    }
}

impl fmt::Display for FeatureLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Something that only some feature levels have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Feature {
    /// Its name in error messages.
    pub name: &'static str,
    /// The first level that has it.
    pub level: FeatureLevel,
}

impl Feature {
    /// Identity data, and commands with rights. A broker at level 1 cannot check rights.
    pub const ACCESS_CONTROL: Self = Self::v2("access control");
    /// A broker at level 1 would mix the tenant's data with that of the default tenant.
    pub const TENANTS: Self = Self::v2("multi-tenancy");
    /// AUDIT_LOG records.
    pub const AUDIT_LOG: Self = Self::v2("the audit log");
    /// PURGE records, and the purge's number in commands.
    pub const PURGE: Self = Self::v2("a purge");
    /// Moving message subscriptions and start correlation keys to another process id.
    pub const MESSAGE_MIGRATION: Self = Self::v2("migrating messages to another process id");
    /// A leader at level 1 would resolve the incident without setting them.
    pub const RESOLUTION_VARIABLES: Self = Self::v2("resolving an incident with variables");
    /// A leader at level 1 would skip the check.
    pub const EXPECTED_ASSIGNEE: Self = Self::v2("expectedAssignee");
    /// CLUSTER_VARIABLE records.
    pub const CLUSTER_VARIABLES: Self = Self::v2("a cluster variable");
    /// A replica at level 1 would keep the instance.
    pub const DECISION_DELETION: Self = Self::v2("deleting decision instances");
    /// An earlier release would not fence the brokers that were removed.
    pub const FORCED_RECONFIGURATION: Self = Self::v3("a forced reconfiguration");
    /// An earlier release has no row to remove, and its gateways would keep granting the tenant.
    pub const ROLE_REVOCATION: Self = Self::v3("removing a default role from the default tenant");
    /// IDENTITY_INDEX records. Below it, candidate groups are not resolved by name.
    pub const IDENTITY_INDEX: Self = Self::v3("the identity index");
    /// A leader at level 2 would skip the precondition, and list the rows as cluster variables.
    pub const CONNECTOR_STATE: Self = Self::v3("the durable state of connectors");
    /// An earlier release finds only one document with an id.
    pub const DOCUMENT_ID_PER_TENANT: Self = Self::v3("the same document id in several tenants");
    /// An earlier release would keep the history.
    pub const DEFINITION_HISTORY_DELETION: Self = Self::v3("deleteHistory");
    /// The view of an earlier release would not add the tenant to the entry, and show it to every tenant.
    pub const ENDED_ITEM_AUDIT: Self = Self::v3("auditing a batch item that has ended");
    /// The view of an earlier release would drop the tool, so replicas would return different entries.
    pub const AUDITED_MCP_TOOL: Self = Self::v3("the MCP tool of an audit log entry");
    /// PROCESS_INSTANCE_IMPORT and IMPORTED_KEY records. A leader at level 2 would renumber imported versions.
    pub const IMPORT: Self = Self::v3("an import");
    /// Below it, a subscription takes all its messages at once.
    pub const MESSAGE_BACKLOG: Self = Self::v3("a message backlog");
    /// TIMER UPDATE and FIRE, and the original due date of a timer.
    pub const TIMER_CHANGE: Self = Self::v3("changing or firing a timer");
    /// MESSAGE DELETE.
    pub const MESSAGE_DELETION: Self = Self::v3("deleting a buffered message");
    /// Below it, one event releases all steps that a suspension has held.
    pub const STEP_BACKLOG: Self = Self::v3("a backlog of held steps");
    /// Below it, a distribution that fails blocks all later ones.
    pub const SKIPPED_DISTRIBUTION: Self = Self::v3("skipping a failed distribution");
    /// Below it, event sub-processes subscribe before the start event of their scope.
    pub const LATE_SUBSCRIPTION: Self = Self::v3("subscribing after a start event");
    /// SECRET_REFERENCE records. The gateway of an earlier release would deliver the placeholders.
    pub const SECRETS: Self = Self::v3("a secret reference");
    /// JOB_LIMIT and JOB_PERMIT records.
    pub const JOB_LIMITS: Self = Self::v3("a job limit");
    /// AGENT_DEFINITION, AGENT_INSTANCE and AGENT_HISTORY records.
    pub const AGENTS: Self = Self::v3("an agent");
    /// A leader at level 2 would correlate the message to any instance.
    pub const MESSAGE_BUSINESS_ID: Self = Self::v3("a business id on a message");
    /// A leader at level 2 would complete the job without assigning it.
    pub const COMPLETION_BUSINESS_ID: Self = Self::v3("a business id in a job completion");

    /// DEFINITION_DRAIN records. Below it, the deployment partition waits only for its own instances.
    pub const DEFINITION_DRAIN: Self = Self::v4("draining a definition on all partitions");
    /// A replica at level 3 would derive the token from the deadline, which two activations can share.
    pub const LEASE_ID: Self = Self::v4("a distinct lease token");
    /// The view of an earlier release would list a start event once for each partition.
    pub const START_SUBSCRIPTION_KEY: Self = Self::v4("one key for a message start event");
    /// A leader at level 3 would start the latest version.
    pub const CREATION_BY_VERSION_TAG: Self = Self::v4("processDefinitionVersionTag");
    /// PROCESS_INSTANCE_BUSINESS_ID SHARED. Below it, business ids are always unique.
    pub const SHARED_BUSINESS_ID: Self = Self::v4("a business id that repeats");
    /// DEFINITION_HOLD records. A leader at level 3 would open the start events at once.
    pub const DEFINITION_HOLD: Self = Self::v4("holding imported start events");
    /// MESSAGE_IMPORT records.
    pub const MESSAGE_IMPORT: Self = Self::v4("importing a buffered message");
    /// A leader at level 3 would leave the inputs out.
    pub const IMPORTED_INPUTS: Self = Self::v4("mapping the inputs of an imported instance");
    /// JOB_PERMIT TRANSFERRED. Below it, a job keeps its permit when one of a higher priority arrives.
    pub const PERMIT_TRANSFER: Self = Self::v4("transferring a job's permit");
    /// JOB_PERMIT EVALUATED. Below it, the text of the expression names the pool.
    pub const POOL_EXPRESSION: Self = Self::v4("a job limit for each value of an expression");
    /// A leader at level 3 would skip the check.
    pub const EXPECTED_VARIABLES: Self = Self::v4("expectedVariables");

    /// RETENTION records. Below it, each view expires its history by its own settings and clock.
    pub const RETENTION: Self = Self { name: "replicated retention", level: FeatureLevel::V5 };
    /// BATCH_OPERATION_CREATION APPEND and START. Below it, all items of an operation are in one command.
    pub const PAGED_SELECTION: Self =
        Self { name: "a batch operation that is selected in pages", level: FeatureLevel::V5 };
    /// EXPRESSION_WARNING records. Below it, only decision instances have warnings.
    pub const EXPRESSION_WARNINGS: Self =
        Self { name: "the warnings of an element", level: FeatureLevel::V5 };
    /// A replica at level 4 would drop the form.
    pub const RETAINED_FORM: Self =
        Self { name: "retaining a deleted form", level: FeatureLevel::V5 };
    /// A replica at level 4 would not store it, or never remove it.
    pub const TRACE_CONTEXT: Self =
        Self { name: "the trace context of an instance", level: FeatureLevel::V5 };

    /// A batch operation with a plan for each item.
    pub const CORRECTION: Self = Self { name: "a correction", level: FeatureLevel::V5 };

    /// PROFILE records.
    pub const PROFILES: Self = Self { name: "the profile of a person", level: FeatureLevel::V5 };

    /// A feature of level 2.
    #[must_use]
    pub const fn v2(name: &'static str) -> Self {
        Self { name, level: FeatureLevel::V2 }
    }

    /// A feature of level 3.
    #[must_use]
    pub const fn v3(name: &'static str) -> Self {
        Self { name, level: FeatureLevel::V3 }
    }

    /// A feature of level 4.
    #[must_use]
    pub const fn v4(name: &'static str) -> Self {
        Self { name, level: FeatureLevel::V4 }
    }

    /// Why a cluster at this level cannot use it, and the remedy; `None` if it can.
    #[must_use]
    pub fn unavailable_at(self, current: FeatureLevel) -> Option<String> {
        let Self { name, level } = self;
        (current < level).then(|| {
            format!(
                "{name} needs feature level {level}; the cluster is at level {current}. Finish the rolling \
                 upgrade; `skep status --management ADDRESS` shows what it waits for"
            )
        })
    }

    /// The rejection of a command that uses it at this level; `None` if the level has it.
    #[must_use]
    pub fn rejection_at(self, current: FeatureLevel) -> Option<Rejection> {
        let reason = format!("Expected an enabled feature: {}", self.unavailable_at(current)?);
        Some(Rejection::new(RejectionType::InvalidState, reason))
    }
}

impl Payload {
    /// The feature that introduced this value type and intent; `None` if level 1 has them.
    #[must_use]
    pub fn feature(&self) -> Option<Feature> {
        use BatchOperationCreationIntent::{Create, Created};
        use ProcessMessageSubscriptionIntent::{ConfirmMigration, MigrationConfirmed};
        match self {
            Self::Tenant(IdentityIntent::RemoveEntity | IdentityIntent::EntityRemoved, it)
                if is_revocable(&it.record) =>
            {
                Some(Feature::ROLE_REVOCATION)
            }
            _ if matches!(self, Self::Profile(..)) => Some(Feature::PROFILES),
            identity_payload!() | Self::IdentitySetup(..) => Some(Feature::ACCESS_CONTROL),
            Self::IdentityIndex(..) => Some(Feature::IDENTITY_INDEX),
            Self::JobPermit(JobPermitIntent::Transferred, _) => Some(Feature::PERMIT_TRANSFER),
            Self::JobPermit(JobPermitIntent::Evaluated, _) => Some(Feature::POOL_EXPRESSION),
            Self::JobLimit(..) | Self::JobPermit(..) => Some(Feature::JOB_LIMITS),
            Self::Audit(..) => Some(Feature::AUDIT_LOG),
            Self::ClusterVariable(_, it) if it.is_connector_state() => {
                Some(Feature::CONNECTOR_STATE)
            }
            Self::ClusterVariable(_, it) if it.has_secret_references => Some(Feature::SECRETS),
            Self::ClusterVariable(..) => Some(Feature::CLUSTER_VARIABLES),
            Self::BusinessIdClaim(..) => Some(Feature::MESSAGE_BUSINESS_ID),
            Self::DefinitionDrain(..) => Some(Feature::DEFINITION_DRAIN),
            Self::JobBatch(_, it) if it.lease_id != 0 => Some(Feature::LEASE_ID),
            Self::ProcessInstanceBusinessId(crate::ProcessInstanceBusinessIdIntent::Shared, _) => {
                Some(Feature::SHARED_BUSINESS_ID)
            }
            Self::SecretReference(..) => Some(Feature::SECRETS),
            Self::AgentDefinition(..) | Self::AgentInstance(..) | Self::AgentHistory(..) => {
                Some(Feature::AGENTS)
            }
            Self::MessageStartEventSubscription(
                MessageStartEventSubscriptionIntent::Blocked,
                _,
            ) => Some(Feature::MESSAGE_BUSINESS_ID),
            Self::DefinitionHold(..) => Some(Feature::DEFINITION_HOLD),
            Self::Deployment(_, it)
                if it.import.as_ref().is_some_and(|it| !it.source.is_empty()) =>
            {
                Some(Feature::DEFINITION_HOLD)
            }
            Self::MessageImport(..) => Some(Feature::MESSAGE_IMPORT),
            Self::ProcessInstanceImport(_, it) if it.maps_inputs => Some(Feature::IMPORTED_INPUTS),
            Self::ProcessInstanceImport(..)
            | Self::ImportedKey(..)
            | Self::MultiInstance(crate::MultiInstanceIntent::Imported, _) => Some(Feature::IMPORT),
            Self::Deployment(_, it) if it.import.is_some() => Some(Feature::IMPORT),
            Self::Purge(..) => Some(Feature::PURGE),
            Self::Retention(..) => Some(Feature::RETENTION),
            Self::ExpressionWarning(..) => Some(Feature::EXPRESSION_WARNINGS),
            Self::Form(_, it) if it.is_retained => Some(Feature::RETAINED_FORM),
            Self::BatchOperationCreation(_, it) if it.is_correction => Some(Feature::CORRECTION),
            Self::BatchOperationCreation(intent, it)
                if it.is_selecting || !matches!(intent, Create | Created) =>
            {
                Some(Feature::PAGED_SELECTION)
            }
            Self::BatchOperationExecution(BatchOperationExecutionIntent::Discarded, _) => {
                Some(Feature::PAGED_SELECTION)
            }
            Self::ResourceDeletion(_, it) if it.delete_history => {
                Some(Feature::DEFINITION_HISTORY_DELETION)
            }
            Self::HistoryDeletion(intent, it)
                if it.is_of_definition()
                    || !matches!(
                        intent,
                        HistoryDeletionIntent::Delete | HistoryDeletionIntent::Deleted
                    ) =>
            {
                Some(Feature::DEFINITION_HISTORY_DELETION)
            }
            Self::MessageSubscription(
                MessageSubscriptionIntent::Migrate | MessageSubscriptionIntent::Migrated,
                _,
            )
            | Self::ProcessMessageSubscription(ConfirmMigration | MigrationConfirmed, _)
            | Self::MessageStartEventSubscription(
                MessageStartEventSubscriptionIntent::Migrated,
                _,
            ) => Some(Feature::MESSAGE_MIGRATION),
            Self::Message(MessageIntent::ExpiryPostponed, _)
            | Self::MessageSubscription(
                MessageSubscriptionIntent::Backlogged | MessageSubscriptionIntent::Drained,
                _,
            ) => Some(Feature::MESSAGE_BACKLOG),
            Self::Timer(TimerIntent::Update | TimerIntent::Updated | TimerIntent::Fire, _) => {
                Some(Feature::TIMER_CHANGE)
            }
            Self::Message(MessageIntent::Delete | MessageIntent::Deleted, _) => {
                Some(Feature::MESSAGE_DELETION)
            }
            Self::ProcessInstanceBatch(
                ProcessInstanceBatchIntent::Backlogged
                | ProcessInstanceBatchIntent::Released
                | ProcessInstanceBatchIntent::Drained,
                _,
            ) => Some(Feature::STEP_BACKLOG),
            Self::CommandDistribution(
                CommandDistributionIntent::Skipped | CommandDistributionIntent::Discarded,
                _,
            ) => Some(Feature::SKIPPED_DISTRIBUTION),
            _ => None,
        }
    }
}

impl Command {
    /// The feature that this command needs in order to be logged, whoever sends it.
    #[must_use]
    pub fn feature(&self) -> Option<Feature> {
        self.payload.feature().or((self.purge_id != 0).then_some(Feature::PURGE))
    }

    /// The features that a client's request uses. Earlier releases ignore fields that they do not know, so a field that
    /// changes the meaning of a request has the option `requires`, or is listed here if only some values do.
    pub fn requested_features(&self) -> impl Iterator<Item = Feature> + use<> {
        let is_foreign = |tenant_id: &str| tenant_or_default(tenant_id) != DEFAULT_TENANT;
        let of_fields = match &self.payload {
            Payload::JobBatch(_, it) if it.tenant_ids.iter().any(|id| is_foreign(id)) => {
                Some(Feature::TENANTS)
            }
            Payload::HistoryDeletion(_, it) if it.is_of_decision() => {
                Some(Feature::DECISION_DELETION)
            }
            Payload::BatchOperationCreation(_, it)
                if it.batch_operation_type() == BatchOperationType::DeleteDecisionInstance =>
            {
                Some(Feature::DECISION_DELETION)
            }
            Payload::BatchOperationCreation(_, it) if !it.variables.is_empty() => {
                Some(Feature::RESOLUTION_VARIABLES)
            }
            payload => payload.requested_feature(),
        };
        let of_caller = self.caller.rights().map(|_| Feature::ACCESS_CONTROL);
        let of_tenant =
            self.payload.tenant_id().is_some_and(is_foreign).then_some(Feature::TENANTS);
        [self.feature(), of_caller, of_tenant, of_fields].into_iter().flatten()
    }

    /// The feature that the leader has to support. It leaves no trace in the state, so the cluster's level does not
    /// matter.
    #[must_use]
    pub fn leader_feature(&self) -> Option<Feature> {
        matches!(&self.payload, Payload::UserTask(_, it) if it.expected_assignee.is_some())
            .then_some(Feature::EXPECTED_ASSIGNEE)
    }
}

#[cfg(test)]
mod tests;
