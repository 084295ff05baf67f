//! Creation and lifecycle of batch operations.

use serde_json::Value;
use skep_protocol::{
    BatchOperationLifecycleIntent as Intent, BatchOperationRecord, BatchOperationType as Type,
    MoveInstruction, ProcessInstanceModificationRecord,
};
use skep_rest_model::batch_operations::{
    BatchOperation, CreatedBatchOperation, InstanceResolution, JobUpdate, Migration, Modification,
    Move, Rate, Resolution, Selection,
};
use skep_rest_model::{OnlyReference, OperationReference};
use skep_view::entity;

use super::incidents::variables;
use super::job_records::job_update;
use super::search::search;
use crate::error::Result;
use crate::json::Json;
use crate::service::command::{activation, source};
use crate::service::query::batch_operations::FIELDS;
use crate::service::{Operation as Op, Scope, query};
use crate::transport::http::modification::migration;
use crate::transport::http::{
    BatchKey, Body, OptionalBody, PathKey, Query, Route, Schema, Searchable, scoped,
};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let on_instances = [
        of_filter("POST /v2/process-instances/cancellation", "Cancel matching instances", Type::CancelProcessInstance),
        of_filter("POST /v2/process-instances/suspension", "Suspend matching instances", Type::SuspendProcessInstance),
        of_filter("POST /v2/process-instances/resumption", "Resume matching instances", Type::ResumeProcessInstance),
        of_filter("POST /v2/process-instances/deletion", "Delete matching ended instances", Type::DeleteProcessInstance),
        scoped("POST /v2/process-instances/migration", "Migrate matching instances", Op::CreateBatch, migrate_instances),
        scoped("POST /v2/process-instances/modification", "Modify matching instances", Op::CreateBatch, modify_instances),
        scoped("POST /v2/process-instances/incident-resolution", "Resolve the incidents of matching instances",
            Op::CreateBatch, resolve_incidents),
    ];
    let on_instances = on_instances.map(|it| it.selects(&entity::PROCESS_INSTANCES).returns::<CreatedBatchOperation>());
    on_instances.into_iter().chain([
        scoped("POST /v2/process-instances/{processInstanceKey}/incident-resolution",
            "Resolve all incidents of an instance", Op::ResolveInstanceIncidents, resolve_incidents_of)
            .returns::<CreatedBatchOperation>(),
        of_filter("POST /v2/decision-instances/deletion", "Delete the evaluations of matching decision instances",
            Type::DeleteDecisionInstance).selects(&entity::DECISION_INSTANCES).returns::<CreatedBatchOperation>(),
        scoped("POST /v2/jobs/batch-update", "Update matching jobs", Op::CreateBatch, update_jobs)
            .selects(&entity::JOBS).returns::<CreatedBatchOperation>(),
        scoped("POST /v2/batch-operations/search", "Search batch operations", Op::SearchBatches, list)
            .searches(Searchable::Fields(|| FIELDS.to_vec()), Schema::of::<BatchOperation>()),
        scoped("GET /v2/batch-operations/{batchOperationKey}", "Get a batch operation", Op::GetBatch, get)
            .returns::<BatchOperation>(),
        change("POST /v2/batch-operations/{batchOperationKey}/cancellation", "Cancel a batch", Intent::Cancel),
        change("POST /v2/batch-operations/{batchOperationKey}/suspension", "Suspend a batch", Intent::Suspend),
        change("POST /v2/batch-operations/{batchOperationKey}/resumption", "Resume a batch", Intent::Resume),
        search("POST /v2/batch-operation-items/search", "Search batch items", Op::SearchBatchItems, &entity::BATCH_ITEMS),
    ]).collect()
}

fn move_instruction(request: Move) -> Result<MoveInstruction> {
    let target = activation(request.target_element_id, 0, [])?;
    Ok(MoveInstruction {
        source: Some(source("the source of a move", None, request.source_element_id)?),
        target: Some(target),
        infers_ancestor: true,
    })
}

/// Creates an operation from `plan`, with the items that `filter` selects.
async fn create(
    scope: Scope,
    kind: Type,
    (filter, rate, reference): (Value, Rate, OperationReference),
    mut plan: BatchOperationRecord,
) -> Result<Json> {
    let items = scope.batch_items(kind, &filter, &plan).await?;
    plan.items_per_second = rate.items_per_second;
    submit(&scope, kind, reference, plan, items).await
}

async fn submit(
    scope: &Scope,
    kind: Type,
    reference: OperationReference,
    record: BatchOperationRecord,
    items: query::Selection,
) -> Result<Json> {
    let record = BatchOperationRecord { batch_operation_type: kind as i32, ..record };
    Ok(Json::of(&created(scope.create_batch(reference.0, record, items).await?, kind)))
}

pub(super) fn created(key: skep_protocol::Key, kind: Type) -> CreatedBatchOperation {
    CreatedBatchOperation {
        batch_operation_key: key.into(),
        batch_operation_type: kind.name().to_owned(),
    }
}

/// A route that creates an operation which needs only a filter.
fn of_filter(endpoint: &'static str, summary: &'static str, kind: Type) -> Route {
    let handler = move |scope: Scope, Query(rate): Query<Rate>, Body(request): Body<Selection>| {
        let selection = (request.filter, rate, request.operation_reference);
        create(scope, kind, selection, BatchOperationRecord::default())
    };
    scoped(endpoint, summary, Op::CreateBatch, handler)
}

/// The incidents of the matching instances; with `incidentCauseHashCode` in the filter, only those of that cause.
async fn resolve_incidents(
    scope: Scope,
    Query(rate): Query<Rate>,
    Body(request): Body<Resolution>,
) -> Result<Json> {
    let variables = variables(request.variables.as_deref())?;
    let plan = BatchOperationRecord { variables, ..Default::default() };
    let selection = (request.filter, rate, request.operation_reference);
    create(scope, Type::ResolveIncident, selection, plan).await
}

/// The incidents of one process instance.
async fn resolve_incidents_of(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<InstanceResolution>,
) -> Result<Json> {
    let variables = variables(request.variables.as_deref())?;
    let items = scope.incident_items(key, request.incident_cause_hash_code).await?;
    let record = BatchOperationRecord { variables, ..Default::default() };
    submit(&scope, Type::ResolveIncident, request.operation_reference, record, items.into()).await
}

async fn migrate_instances(
    scope: Scope,
    Query(rate): Query<Rate>,
    Body(request): Body<Migration>,
) -> Result<Json> {
    let migration = Some(Box::new(migration(request.migration_plan)?));
    let plan = BatchOperationRecord { migration, ..Default::default() };
    let selection = (request.filter, rate, request.operation_reference);
    create(scope, Type::MigrateProcessInstance, selection, plan).await
}

async fn modify_instances(
    scope: Scope,
    Query(rate): Query<Rate>,
    Body(request): Body<Modification>,
) -> Result<Json> {
    let moves = request.move_instructions.into_iter().map(move_instruction);
    let move_instructions = moves.collect::<Result<_>>()?;
    let moves = ProcessInstanceModificationRecord { move_instructions, ..Default::default() };
    let plan = BatchOperationRecord { modification: Some(Box::new(moves)), ..Default::default() };
    let selection = (request.filter, rate, request.operation_reference);
    create(scope, Type::ModifyProcessInstance, selection, plan).await
}

async fn update_jobs(
    scope: Scope,
    Query(rate): Query<Rate>,
    Body(request): Body<JobUpdate>,
) -> Result<Json> {
    let job = Some(Box::new(job_update(request.changeset)?));
    let plan = BatchOperationRecord { job, ..Default::default() };
    let selection = (request.filter, rate, request.operation_reference);
    create(scope, Type::UpdateJob, selection, plan).await
}

/// A route that cancels, suspends or resumes an operation.
fn change(endpoint: &'static str, summary: &'static str, intent: Intent) -> Route {
    let handler = move |scope: Scope,
                        BatchKey(key): BatchKey,
                        body: OptionalBody<OnlyReference>| async move {
        scope.change_batch(key, body.0.operation_reference.0, intent).await
    };
    scoped(endpoint, summary, Op::ChangeBatch, handler)
}

async fn list(scope: Scope, OptionalBody(request): OptionalBody<Value>) -> Result<Json> {
    Ok(scope.search_batches(&request).await?.json())
}

async fn get(scope: Scope, BatchKey(key): BatchKey) -> Result<Json> {
    scope.batch(key).await
}
