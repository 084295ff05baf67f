//! Evaluation of FEEL expressions.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::error::GatewayError;
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, KeyText, Object, document};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Evaluation {
    expression: String,
    tenant_id: Option<String>,
    /// A process instance or element instance whose variables are visible.
    scope_key: Option<KeyText>,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
}

pub(super) async fn evaluate(
    call: Call,
    Body(request): Body<Evaluation>,
) -> Result<Json, GatewayError> {
    // Without a tenant it reads global cluster variables, and its scope, which has its own check.
    let call = match request.tenant_id {
        Some(tenant_id) => call.for_tenants([tenant_id]),
        None => call,
    };
    call.run(Operation::EvaluateExpression, async |scope| {
        let variables = document("variables", request.variables.as_deref())?;
        let scope_key = request.scope_key.map(|key| key.0);
        let evaluated =
            scope.evaluate_expression(&request.expression, scope_key, variables).await?;
        let mut json = Json::object();
        json.string("expression", &request.expression);
        json.document("result", &evaluated.value)?;
        let warning = |text: &String| {
            let mut warning = Json::object();
            warning.string("message", text);
            warning.end()
        };
        json.list("warnings", evaluated.warnings.iter().map(warning));
        json.list("referencedSecrets", []);
        Ok(json)
    })
    .await
}
