//! The evaluation of conditional start events.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_protocol::{Key, NO_KEY, StartedInstance};

use crate::error::GatewayError;
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, KeyText, Object, document};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Evaluation {
    #[schemars(with = "Object")]
    variables: Box<RawValue>,
    process_definition_key: Option<KeyText>,
    tenant_id: Option<String>,
}

pub(super) async fn evaluate(
    call: Call,
    Body(request): Body<Evaluation>,
) -> Result<Json, GatewayError> {
    let tenant_id = request.tenant_id;
    call.for_tenants(tenant_id)
        .run(Operation::EvaluateConditionals, async |scope| {
            let variables = document("variables", Some(&request.variables))?;
            // An invalid key must match nothing; it must not mean "all".
            let definition = request.process_definition_key.map_or(NO_KEY, |KeyText(key)| {
                Key::try_from(key).ok().filter(|key| *key != NO_KEY).unwrap_or(Key::MAX)
            });
            let (key, started) = scope.evaluate_conditionals(definition, variables).await?;
            let mut json = Json::object();
            json.key("conditionalEvaluationKey", key);
            json.tenant(&scope.record_tenant());
            json.list("processInstances", started.iter().map(reference));
            Ok(json)
        })
        .await
}

fn reference(started: &StartedInstance) -> String {
    let mut json = Json::object();
    json.key("processDefinitionKey", started.process_definition_key);
    json.key("processInstanceKey", started.process_instance_key);
    json.end()
}
