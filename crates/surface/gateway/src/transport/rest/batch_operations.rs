//! Creation and lifecycle of batch operations.

use http::StatusCode;
use serde_json::Value;
use skep_protocol::{
    ActivateInstruction, BatchOperationLifecycleIntent, BatchOperationRecord, BatchOperationType,
    MoveInstruction, ProcessInstanceModificationRecord,
};
use skep_rest_model::batch_operations::{
    CreatedBatchOperation, InstanceResolution, JobUpdate, Migration, Modification, Move, Rate,
    Resolution, Selection,
};
use skep_rest_model::{OnlyReference, OperationReference};

use super::incidents::variables;
use super::jobs::job_update;
use super::modification::migration;
use crate::error::Result;
use crate::json::Json;
use crate::service::command::source;
use crate::service::{Call, Operation, Scope, validate};
use crate::transport::http::{BatchKey, Body, OptionalBody, PathKey, Query};

fn move_instruction(request: Move) -> Result<MoveInstruction> {
    validate::name("the id of an element to activate", &request.target_element_id)?;
    let target =
        ActivateInstruction { element_id: request.target_element_id, ..Default::default() };
    Ok(MoveInstruction {
        source: Some(source("the source of a move", None, request.source_element_id)?),
        target: Some(target),
        infers_ancestor: true,
    })
}

/// Creates an operation from `plan`, with the items that `filter` selects.
async fn create(
    call: Call,
    kind: BatchOperationType,
    (filter, rate): (Value, Rate),
    reference: OperationReference,
    plan: Result<BatchOperationRecord>,
) -> Result<Json> {
    call.run(Operation::CreateBatch, async |scope| {
        let mut record = plan?;
        record.item_keys = scope.batch_items(kind, &filter, &record).await?;
        record.items_per_second = rate.items_per_second;
        submit(&scope, kind, reference, record).await
    })
    .await
}

async fn submit(
    scope: &Scope,
    kind: BatchOperationType,
    reference: OperationReference,
    record: BatchOperationRecord,
) -> Result<Json> {
    let record = BatchOperationRecord { batch_operation_type: kind as i32, ..record };
    Ok(Json::of(&created(scope.create_batch(reference.0, record).await?, kind)))
}

pub(super) fn created(key: skep_protocol::Key, kind: BatchOperationType) -> CreatedBatchOperation {
    CreatedBatchOperation {
        batch_operation_key: key.into(),
        batch_operation_type: kind.name().to_owned(),
    }
}

macro_rules! of_selection {
    ($($(#[$doc:meta])* $name:ident $kind:ident,)*) => {$(
        $(#[$doc])*
        pub(super) async fn $name(
            call: Call,
            Query(rate): Query<Rate>,
            Body(request): Body<Selection>,
        ) -> Result<Json> {
            let (kind, plan) = (BatchOperationType::$kind, Ok(BatchOperationRecord::default()));
            create(call, kind, (request.filter, rate), request.operation_reference, plan).await
        }
    )*};
}

of_selection! {
    cancel_instances CancelProcessInstance,
    delete_instances DeleteProcessInstance,
    delete_decision_instances DeleteDecisionInstance,
    suspend_instances SuspendProcessInstance,
    resume_instances ResumeProcessInstance,
}

/// The incidents of the matching instances; with `incidentCauseHashCode` in the filter, only those of that cause.
pub(super) async fn resolve_incidents(
    call: Call,
    Query(rate): Query<Rate>,
    Body(request): Body<Resolution>,
) -> Result<Json> {
    let plan = variables(request.variables.as_deref())
        .map(|variables| BatchOperationRecord { variables, ..Default::default() });
    let kind = BatchOperationType::ResolveIncident;
    create(call, kind, (request.filter, rate), request.operation_reference, plan).await
}

/// The incidents of one process instance.
pub(super) async fn resolve_incidents_of(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<InstanceResolution>,
) -> Result<Json> {
    call.run(Operation::ResolveInstanceIncidents, async |scope| {
        let variables = variables(request.variables.as_deref())?;
        let item_keys = scope.incident_items(key, request.incident_cause_hash_code).await?;
        let record = BatchOperationRecord { item_keys, variables, ..Default::default() };
        submit(&scope, BatchOperationType::ResolveIncident, request.operation_reference, record)
            .await
    })
    .await
}

pub(super) async fn migrate_instances(
    call: Call,
    Query(rate): Query<Rate>,
    Body(request): Body<Migration>,
) -> Result<Json> {
    let plan = migration(request.migration_plan)
        .map(|plan| BatchOperationRecord { migration: Some(Box::new(plan)), ..Default::default() });
    let kind = BatchOperationType::MigrateProcessInstance;
    create(call, kind, (request.filter, rate), request.operation_reference, plan).await
}

pub(super) async fn modify_instances(
    call: Call,
    Query(rate): Query<Rate>,
    Body(request): Body<Modification>,
) -> Result<Json> {
    let moves: Result<_, _> = request.move_instructions.into_iter().map(move_instruction).collect();
    let plan = moves.map(|move_instructions| {
        let plan = ProcessInstanceModificationRecord { move_instructions, ..Default::default() };
        BatchOperationRecord { modification: Some(Box::new(plan)), ..Default::default() }
    });
    let kind = BatchOperationType::ModifyProcessInstance;
    create(call, kind, (request.filter, rate), request.operation_reference, plan).await
}

pub(super) async fn update_jobs(
    call: Call,
    Query(rate): Query<Rate>,
    Body(request): Body<JobUpdate>,
) -> Result<Json> {
    let plan = job_update(request.changeset)
        .map(|job| BatchOperationRecord { job: Some(Box::new(job)), ..Default::default() });
    let kind = BatchOperationType::UpdateJob;
    create(call, kind, (request.filter, rate), request.operation_reference, plan).await
}

macro_rules! changes {
    ($($name:ident $intent:ident,)*) => {$(
        pub(super) async fn $name(
            call: Call,
            BatchKey(key): BatchKey,
            OptionalBody(request): OptionalBody<OnlyReference>,
        ) -> Result<StatusCode> {
            let intent = BatchOperationLifecycleIntent::$intent;
            call.run(Operation::ChangeBatch, async |scope| {
                scope.change_batch(key, request.operation_reference.0, intent).await
            })
            .await?;
            Ok(StatusCode::NO_CONTENT)
        }
    )*};
}

changes! {
    cancel Cancel,
    suspend Suspend,
    resume Resume,
}
