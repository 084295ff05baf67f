//! Modification and migration of a process instance.

use skep_protocol::{ProcessInstanceMigrationRecord, ProcessInstanceModificationRecord};
use skep_rest_model::modification::{DryRun, Migration, MigrationPlan, Modification};

use crate::error::Result;
use crate::service::Scope;
use crate::transport::http::modification::{migration, modification};
use crate::transport::http::{Body, PathKey, Query};

pub(super) async fn modify(
    scope: Scope,
    PathKey(key): PathKey,
    Query(query): Query<DryRun>,
    Body(request): Body<Modification>,
) -> Result<()> {
    let reference = request.operation_reference.0;
    let record =
        ProcessInstanceModificationRecord { dry_run: query.dry_run, ..modification(request)? };
    scope.modify_instance(key, reference, record).await
}

pub(super) async fn migrate(
    scope: Scope,
    PathKey(key): PathKey,
    Query(query): Query<DryRun>,
    Body(request): Body<Migration>,
) -> Result<()> {
    let plan = MigrationPlan {
        target_process_definition_key: request.target_process_definition_key,
        mapping_instructions: request.mapping_instructions,
    };
    let record = ProcessInstanceMigrationRecord { dry_run: query.dry_run, ..migration(plan)? };
    let reference = request.operation_reference.0;
    scope.migrate_instance(key, reference, record).await
}
