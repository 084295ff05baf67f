//! Creates the batch operation that applies the corrections which the console has planned.

use skep_protocol::{
    BatchOperationRecord, BatchOperationType, CorrectedInstance, Correction, UpdateSemantics,
    VariableDocumentRecord,
};
use skep_rest_model::Key;
use skep_rest_model::batch_operations::CreatedBatchOperation;
use skep_rest_model::console::{self as model, Corrections, ScopeVariables};

use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::service::{Scope, validate};
use crate::transport::http::modification::{migration, modification};
use crate::transport::http::{Body, document};

pub(super) async fn create(scope: Scope, Body(request): Body<Corrections>) -> Result<Json> {
    let corrections: Vec<_> =
        request.corrections.into_iter().map(correction).collect::<Result<_>>()?;
    scope.authorize_corrections(&corrections).await?;
    let items: Vec<_> = corrections.iter().map(|it| it.process_instance_key).collect();
    let kind = BatchOperationType::ModifyProcessInstance;
    let plan = BatchOperationRecord {
        batch_operation_type: kind as i32,
        is_correction: true,
        corrections,
        ..BatchOperationRecord::default()
    };
    Ok(Json::of(&CreatedBatchOperation {
        batch_operation_key: scope.create_batch(0, plan, items.into()).await?.into(),
        batch_operation_type: kind.name().to_owned(),
    }))
}

fn correction(request: model::Correction) -> Result<Correction> {
    let instances: Vec<_> = request.instances.into_iter().map(instance).collect::<Result<_>>()?;
    let is_changed = |it: &CorrectedInstance| {
        it.migration.is_some() || it.modification.is_some() || !it.writes.is_empty()
    };
    if !instances.iter().any(is_changed) {
        return Err(GatewayError::invalid("Expected each correction to change an instance"));
    }
    Ok(Correction {
        process_instance_key: validate::key(request.process_instance_key.0),
        instances,
        is_stale: request.is_stale,
    })
}

fn instance(request: model::CorrectedInstance) -> Result<CorrectedInstance> {
    let keys = |keys: Vec<Key>| keys.into_iter().map(|it| validate::key(it.0)).collect();
    Ok(CorrectedInstance {
        process_instance_key: validate::key(request.process_instance_key.0),
        active_keys: keys(request.active_element_instance_keys),
        unactivated_keys: keys(request.unactivated_element_instance_keys),
        process_definition_key: request.process_definition_key.map_or(0, |it| validate::key(it.0)),
        expected: request.expected.iter().map(variables).collect::<Result<_>>()?,
        migration: request.migration.map(migration).transpose()?.map(Box::new),
        writes: request.writes.iter().map(variables).collect::<Result<_>>()?,
        modification: request.modification.map(modification).transpose()?.map(Box::new),
    })
}

fn variables(request: &ScopeVariables) -> Result<VariableDocumentRecord> {
    Ok(VariableDocumentRecord {
        scope_key: validate::key(request.scope_key.0),
        update_semantics: UpdateSemantics::Local as i32,
        variables: document("variables", Some(&request.variables))?,
        ..VariableDocumentRecord::default()
    })
}
