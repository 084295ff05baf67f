//! The tenant of a record, whatever its value type.

use crate::Payload;

macro_rules! tenants {
    (owned: $($owned:ident)*; shared: $($shared:ident)*;) => {
        impl Payload {
            /// The tenant, empty for the default one; `None` if the value type has no single tenant.
            #[must_use]
            pub fn tenant_id(&self) -> Option<&str> {
                match self {
                    $(Self::$owned(_, value) => Some(&value.tenant_id),)*
                    $(Self::$shared(..))|* => None,
                }
            }

            /// Sets the tenant, if the value type has one.
            pub fn set_tenant_id(&mut self, tenant_id: String) {
                match self {
                    $(Self::$owned(_, value) => value.tenant_id = tenant_id,)*
                    $(Self::$shared(..))|* => {}
                }
            }
        }
    };
}

tenants! {
    owned:
        Deployment Process Decision DecisionRequirements Form Resource ResourceDeletion
        ProcessInstance ProcessInstanceCreation ProcessInstanceResult ProcessInstanceBatch
        ProcessInstanceModification ProcessInstanceMigration ProcessInstanceBusinessId HistoryDeletion
        ProcessInstanceImport ImportedKey DefinitionHold MessageImport
        ProcessEvent Escalation MultiInstance AdHocSubProcessInstruction CompensationSubscription
        Job JobLimit JobPermit UserTask Incident Timer Variable VariableDocument DecisionEvaluation
        Message MessageCorrelation MessageSubscription ProcessMessageSubscription MessageStartEventSubscription
        BusinessIdClaim
        Signal SignalSubscription ConditionalSubscription ConditionalEvaluation
        SecretReference AgentDefinition AgentInstance AgentHistory;
    shared:
        JobBatch MessageBatch BatchOperationCreation BatchOperationExecution BatchOperationLifecycle
        GlobalListener ClusterVariable CommandDistribution Error Purge Reader Scale Checkpoint Audit
        User Group Role MappingRule Tenant Authorization IdentitySetup IdentityIndex DefinitionDrain;
}
