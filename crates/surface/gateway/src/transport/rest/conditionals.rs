//! The evaluation of conditional start events.

use skep_rest_model::conditionals::{ConditionalEvaluation, Evaluation, ProcessInstanceReference};

use crate::error::Result;
use crate::json::{Json, tenant};
use crate::service::{Call, Operation as Op, validate};
use crate::transport::http::{Body, document};

pub(super) async fn evaluate(call: Call, Body(request): Body<Evaluation>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Op::EvaluateConditionals, async |scope| {
            let variables = document("variables", Some(&request.variables))?;
            let definition = validate::selecting_key(request.process_definition_key);
            let (key, started) = scope.evaluate_conditionals(definition, variables).await?;
            let instances = started.iter().map(|it| ProcessInstanceReference {
                process_definition_key: it.process_definition_key.into(),
                process_instance_key: it.process_instance_key.into(),
            });
            Ok(Json::of(&ConditionalEvaluation {
                conditional_evaluation_key: key.into(),
                tenant_id: tenant(&scope.record_tenant()),
                process_instances: instances.collect(),
            }))
        })
        .await
}
