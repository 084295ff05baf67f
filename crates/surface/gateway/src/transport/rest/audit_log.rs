//! The audit log.

use skep_view::entity;

use super::search::{lookup, search, search_within};
use crate::service::Operation as Op;
use crate::transport::http::Route;

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        search("POST /v2/audit-logs/search", "Search the audit log", Op::SearchAuditLog, &entity::AUDIT_LOG),
        lookup("GET /v2/audit-logs/{auditLogKey}", "Get an audit log entry", Op::GetAuditEntry, &entity::AUDIT_LOG),
        search_within("POST /v2/user-tasks/{userTaskKey}/audit-logs/search",
            "Search a task's audit log", Op::SearchUserTaskAuditLog,
            (&entity::AUDIT_LOG, entity::AUDIT_OF_TASK, &entity::USER_TASKS)),
    ]
}
