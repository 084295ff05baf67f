//! Creation and lifecycle of batch operations.

use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use skep_protocol::{
    ActivateInstruction, BatchOperationLifecycleIntent, BatchOperationRecord, BatchOperationType,
    MoveInstruction, ProcessInstanceModificationRecord,
};

use super::incidents::variables;
use super::jobs::Changeset;
use super::modification::MigrationPlan;
use crate::error::GatewayError;
use crate::json::Json;
use crate::service::command::source;
use crate::service::{Call, Operation, Scope, validate};
use crate::transport::http::{
    BatchKey, Body, Object, OnlyReference, OperationReference, OptionalBody, PathKey, Query,
};

/// The query parameters of a new operation.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Rate {
    /// Throttles the operation; 0 means no limit. A Skep extension.
    #[serde(default)]
    items_per_second: u32,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Selection {
    filter: Value,
    #[serde(default)]
    operation_reference: OperationReference,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Migration {
    filter: Value,
    migration_plan: MigrationPlan,
    #[serde(default)]
    operation_reference: OperationReference,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Modification {
    filter: Value,
    move_instructions: Vec<Move>,
    #[serde(default)]
    operation_reference: OperationReference,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Move {
    source_element_id: String,
    target_element_id: String,
}

impl Move {
    fn record(self) -> Result<MoveInstruction, GatewayError> {
        validate::name("the id of an element to activate", &self.target_element_id)?;
        let target =
            ActivateInstruction { element_id: self.target_element_id, ..Default::default() };
        Ok(MoveInstruction {
            source: Some(source("the source of a move", None, self.source_element_id)?),
            target: Some(target),
            infers_ancestor: true,
        })
    }
}

/// Creates an operation from `plan`, with the items that `filter` selects.
async fn create(
    call: Call,
    kind: BatchOperationType,
    (filter, rate): (Value, Rate),
    reference: OperationReference,
    plan: Result<BatchOperationRecord, GatewayError>,
) -> Result<Json, GatewayError> {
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
) -> Result<Json, GatewayError> {
    let record = BatchOperationRecord { batch_operation_type: kind as i32, ..record };
    Ok(created(scope.create_batch(reference.0, record).await?, kind))
}

pub(super) fn created(key: skep_protocol::Key, kind: BatchOperationType) -> Json {
    let mut json = Json::object();
    json.key("batchOperationKey", key);
    json.string("batchOperationType", kind.name());
    json
}

macro_rules! of_selection {
    ($($(#[$doc:meta])* $name:ident $kind:ident,)*) => {$(
        $(#[$doc])*
        pub(super) async fn $name(
            call: Call,
            Query(rate): Query<Rate>,
            Body(request): Body<Selection>,
        ) -> Result<Json, GatewayError> {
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Resolution {
    filter: Value,
    /// Variables to set for each incident before it is resolved. A Skep extension.
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    #[serde(default)]
    operation_reference: OperationReference,
}

/// The incidents of the matching instances; with `incidentCauseHashCode` in the filter, only those of that cause.
pub(super) async fn resolve_incidents(
    call: Call,
    Query(rate): Query<Rate>,
    Body(request): Body<Resolution>,
) -> Result<Json, GatewayError> {
    let plan = variables(request.variables.as_deref())
        .map(|variables| BatchOperationRecord { variables, ..Default::default() });
    let kind = BatchOperationType::ResolveIncident;
    create(call, kind, (request.filter, rate), request.operation_reference, plan).await
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct InstanceResolution {
    /// Resolves only the instance's own incidents of this cause. A Skep extension.
    incident_cause_hash_code: Option<i64>,
    /// Variables to set for each incident before it is resolved. A Skep extension.
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    #[serde(default)]
    operation_reference: OperationReference,
}

/// The incidents of one process instance.
pub(super) async fn resolve_incidents_of(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<InstanceResolution>,
) -> Result<Json, GatewayError> {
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
) -> Result<Json, GatewayError> {
    let plan = request
        .migration_plan
        .record()
        .map(|plan| BatchOperationRecord { migration: Some(Box::new(plan)), ..Default::default() });
    create(
        call,
        BatchOperationType::MigrateProcessInstance,
        (request.filter, rate),
        request.operation_reference,
        plan,
    )
    .await
}

pub(super) async fn modify_instances(
    call: Call,
    Query(rate): Query<Rate>,
    Body(request): Body<Modification>,
) -> Result<Json, GatewayError> {
    let moves: Result<_, _> = request.move_instructions.into_iter().map(Move::record).collect();
    let plan = moves.map(|move_instructions| {
        let plan = ProcessInstanceModificationRecord { move_instructions, ..Default::default() };
        BatchOperationRecord { modification: Some(Box::new(plan)), ..Default::default() }
    });
    create(
        call,
        BatchOperationType::ModifyProcessInstance,
        (request.filter, rate),
        request.operation_reference,
        plan,
    )
    .await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct JobUpdate {
    filter: Value,
    changeset: Changeset,
    #[serde(default)]
    operation_reference: OperationReference,
}

pub(super) async fn update_jobs(
    call: Call,
    Query(rate): Query<Rate>,
    Body(request): Body<JobUpdate>,
) -> Result<Json, GatewayError> {
    let plan = request
        .changeset
        .record()
        .map(|job| BatchOperationRecord { job: Some(Box::new(job)), ..Default::default() });
    create(
        call,
        BatchOperationType::UpdateJob,
        (request.filter, rate),
        request.operation_reference,
        plan,
    )
    .await
}

macro_rules! changes {
    ($($name:ident $intent:ident,)*) => {$(
        pub(super) async fn $name(
            call: Call,
            BatchKey(key): BatchKey,
            OptionalBody(request): OptionalBody<OnlyReference>,
        ) -> Result<StatusCode, GatewayError> {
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
