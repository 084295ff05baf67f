//! The permissions of state queries. Searches check each row in `table.rs`; queries by key use `Lookup::permits`.

use skep_protocol::access::{Permission, Rights};
use skep_protocol::{ProcessInstanceRecord, permission};

pub(super) const READ_INSTANCE: Permission = permission!(ProcessDefinition: ReadProcessInstance);
pub(super) const READ_TASK: Permission = permission!(ProcessDefinition: ReadUserTask);
pub(super) const READ_CLUSTER_VARIABLE: Permission = permission!(ClusterVariable: Read);
pub(super) const READ_JOB_LIMIT: Permission = permission!(System: ReadJobMetric);
pub(super) const READ_MESSAGE: Permission = permission!(Message: Read);
pub(super) const READ_DEFINITION: Permission =
    permission!(ProcessDefinition: ReadProcessDefinition);
pub(super) const CREATE_INSTANCE: Permission =
    permission!(ProcessDefinition: CreateProcessInstance);
pub(super) const READ_RESOURCE: Permission = permission!(Resource: Read);
pub(super) const READ_LISTENER: Permission = permission!(GlobalListener: ReadTaskListener);

/// Whether the caller may read the process instance of an element.
pub(super) fn may_read(rights: &Rights, record: &ProcessInstanceRecord) -> bool {
    rights.has_tenant(&record.tenant_id) && rights.allows(READ_INSTANCE, &record.bpmn_process_id)
}
