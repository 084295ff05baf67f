//! The same command for many process instances, and what can be done with such an operation.

use axum::extract::State;
use axum::response::Response;
use http::StatusCode;
use serde::Deserialize;
use serde_json::Value;
use skep_protocol::{
    ActivateInstruction, BatchOperationCreationIntent, BatchOperationLifecycleIntent,
    BatchOperationRecord, BatchOperationType, Caller, Command, MoveInstruction, NO_KEY,
    PartitionId, Payload, ProcessInstanceModificationRecord,
};
use skep_view::entity::PROCESS_INSTANCES;

use super::batch_items::items;
use super::body::{
    BatchKey, Body, OnlyReference, OperationReference, OptionalBody, PathKey, Query,
};
use super::by::{By, call};
use super::changes::MigrationPlan;
use super::jobs::Changeset;
use super::json::Json;
use super::problem::Problem;
use crate::call::Operation;
use crate::changes::source;
use crate::check;
use crate::error::{ErrorKind, GatewayError};
use crate::gateway::Gateway;
use crate::limits::REQUEST_TIMEOUT_DEFAULT;

/// The partition that gives an operation its key and tells the others.
const LEADING_PARTITION: PartitionId = 1;

/// How fast the operation goes: Skep's own.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Rate {
    #[serde(default)]
    items_per_second: u32,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Selection {
    filter: Value,
    #[serde(default)]
    operation_reference: OperationReference,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Migration {
    filter: Value,
    migration_plan: MigrationPlan,
    #[serde(default)]
    operation_reference: OperationReference,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Modification {
    filter: Value,
    move_instructions: Vec<Move>,
    #[serde(default)]
    operation_reference: OperationReference,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Move {
    source_element_id: String,
    target_element_id: String,
}

impl Move {
    fn record(self) -> Result<MoveInstruction, GatewayError> {
        check::name("the id of an element to activate", &self.target_element_id)?;
        let target =
            ActivateInstruction { element_id: self.target_element_id, ..Default::default() };
        Ok(MoveInstruction {
            source: Some(source("the source of a move", None, self.source_element_id)?),
            target: Some(target),
            infers_ancestor: true,
        })
    }
}

async fn create(
    gateway: &Gateway,
    caller: &Caller,
    reference: OperationReference,
    record: impl Future<Output = Result<BatchOperationRecord, GatewayError>>,
) -> Result<Response, Problem> {
    let answer = async {
        let record = record.await?;
        let kind = record.batch_operation_type();
        let payload = Payload::BatchOperationCreation(BatchOperationCreationIntent::Create, record);
        let command = Command {
            operation_reference: reference.0,
            caller: caller.clone(),
            ..Command::new(NO_KEY, payload)
        };
        let accepted = gateway.execute(LEADING_PARTITION, command, REQUEST_TIMEOUT_DEFAULT).await?;
        let mut json = Json::object();
        json.key("batchOperationKey", accepted.key);
        json.string("batchOperationType", kind.name());
        Ok(json.answer())
    };
    Ok(gateway.run(call(Operation::CreateBatch, caller), answer).await?)
}

async fn operation(
    gateway: &Gateway,
    kind: BatchOperationType,
    filter: &Value,
    rate: &Rate,
) -> Result<BatchOperationRecord, GatewayError> {
    Ok(BatchOperationRecord {
        batch_operation_type: kind as i32,
        item_keys: items(gateway, kind, filter).await?,
        items_per_second: rate.items_per_second,
        ..BatchOperationRecord::default()
    })
}

macro_rules! of_selection {
    ($($(#[$doc:meta])* $name:ident $kind:ident,)*) => {$(
        $(#[$doc])*
        pub(super) async fn $name(
            State(gateway): State<Gateway>,
            By(caller): By,
            Query(rate): Query<Rate>,
            Body(request): Body<Selection>,
        ) -> Result<Response, Problem> {
            let record = operation(&gateway, BatchOperationType::$kind, &request.filter, &rate);
            create(&gateway, &caller, request.operation_reference, record).await
        }
    )*};
}

of_selection! {
    cancel_instances CancelProcessInstance,
    delete_instances DeleteProcessInstance,
    suspend_instances SuspendProcessInstance,
    resume_instances ResumeProcessInstance,
    /// All incidents that the process instances have.
    resolve_incidents ResolveIncident,
}

/// All incidents of one process instance.
pub(super) async fn resolve_incidents_of(
    State(gateway): State<Gateway>,
    By(caller): By,
    PathKey(process_instance_key): PathKey,
    OptionalBody(request): OptionalBody<OnlyReference>,
) -> Result<Response, Problem> {
    let record = async {
        let (_, key) = gateway.locate(process_instance_key)?;
        // Without a view the operation itself tells that the instance is missing.
        if let Err(error) = gateway.find_in_view(&PROCESS_INSTANCES, process_instance_key).await
            && error.kind == ErrorKind::NotFound
        {
            return Err(error);
        }
        Ok(BatchOperationRecord {
            batch_operation_type: BatchOperationType::ResolveIncident as i32,
            item_keys: vec![key],
            ..BatchOperationRecord::default()
        })
    };
    create(&gateway, &caller, request.operation_reference, record).await
}

pub(super) async fn migrate_instances(
    State(gateway): State<Gateway>,
    By(caller): By,
    Query(rate): Query<Rate>,
    Body(request): Body<Migration>,
) -> Result<Response, Problem> {
    let record = async {
        let plan = request.migration_plan.record()?;
        let kind = BatchOperationType::MigrateProcessInstance;
        let operation = operation(&gateway, kind, &request.filter, &rate).await?;
        Ok(BatchOperationRecord { migration: Some(Box::new(plan)), ..operation })
    };
    create(&gateway, &caller, request.operation_reference, record).await
}

pub(super) async fn modify_instances(
    State(gateway): State<Gateway>,
    By(caller): By,
    Query(rate): Query<Rate>,
    Body(request): Body<Modification>,
) -> Result<Response, Problem> {
    let record = async {
        let moves = request.move_instructions.into_iter().map(Move::record);
        let plan = ProcessInstanceModificationRecord {
            move_instructions: moves.collect::<Result<_, _>>()?,
            ..ProcessInstanceModificationRecord::default()
        };
        let kind = BatchOperationType::ModifyProcessInstance;
        let operation = operation(&gateway, kind, &request.filter, &rate).await?;
        Ok(BatchOperationRecord { modification: Some(Box::new(plan)), ..operation })
    };
    create(&gateway, &caller, request.operation_reference, record).await
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct JobUpdate {
    filter: Value,
    changeset: Changeset,
    #[serde(default)]
    operation_reference: OperationReference,
}

pub(super) async fn update_jobs(
    State(gateway): State<Gateway>,
    By(caller): By,
    Query(rate): Query<Rate>,
    Body(request): Body<JobUpdate>,
) -> Result<Response, Problem> {
    let record = async {
        let job = request.changeset.record()?;
        let kind = BatchOperationType::UpdateJob;
        let operation = operation(&gateway, kind, &request.filter, &rate).await?;
        Ok(BatchOperationRecord { job: Some(Box::new(job)), ..operation })
    };
    create(&gateway, &caller, request.operation_reference, record).await
}

async fn change(
    gateway: &Gateway,
    caller: &Caller,
    key: i64,
    reference: OperationReference,
    intent: BatchOperationLifecycleIntent,
) -> Result<StatusCode, Problem> {
    let answer = async {
        let (_, batch_operation_key) = gateway.locate(key)?;
        let record =
            BatchOperationRecord { batch_operation_key, ..BatchOperationRecord::default() };
        let payload = Payload::BatchOperationLifecycle(intent, record);
        gateway.execute_by_key(caller, key, reference.0, payload).await
    };
    gateway.run(call(Operation::ChangeBatch, caller), answer).await?;
    Ok(StatusCode::NO_CONTENT)
}

macro_rules! changes {
    ($($name:ident $intent:ident,)*) => {$(
        pub(super) async fn $name(
            State(gateway): State<Gateway>,
            By(caller): By,
            BatchKey(key): BatchKey,
            OptionalBody(request): OptionalBody<OnlyReference>,
        ) -> Result<StatusCode, Problem> {
            let intent = BatchOperationLifecycleIntent::$intent;
            change(&gateway, &caller, key, request.operation_reference, intent).await
        }
    )*};
}

changes! {
    cancel Cancel,
    suspend Suspend,
    resume Resume,
}
