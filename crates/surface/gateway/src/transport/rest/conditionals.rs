//! The evaluation of conditional start events.

use skep_protocol::{Key, NO_KEY};
use skep_rest_model::conditionals::{ConditionalEvaluation, Evaluation, ProcessInstanceReference};

use crate::error::Result;
use crate::json::{Json, tenant};
use crate::service::{Call, Operation};
use crate::transport::http::{Body, document};

pub(super) async fn evaluate(call: Call, Body(request): Body<Evaluation>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Operation::EvaluateConditionals, async |scope| {
            let variables = document("variables", Some(&request.variables))?;
            // An invalid key must match nothing; it must not mean "all".
            let definition = request.process_definition_key.map_or(NO_KEY, |key| {
                Key::try_from(key.0).ok().filter(|key| *key != NO_KEY).unwrap_or(Key::MAX)
            });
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
