//! Evaluation of FEEL expressions.

use skep_rest_model::expression::{
    Evaluation, ExpressionEvaluation, ExpressionWarning, ReferencedSecret,
};

use crate::error::Result;
use crate::json::{Json, MessagePack};
use crate::service::{Call, Operation as Op};
use crate::transport::http::{Body, document};

pub(super) async fn evaluate(call: Call, Body(request): Body<Evaluation>) -> Result<Json> {
    // Without a tenant it reads global cluster variables, and its scope, which has its own check.
    let call = match request.tenant_id {
        Some(tenant_id) => call.for_tenants([tenant_id]),
        None => call,
    };
    call.run(Op::EvaluateExpression, async |scope| {
        let variables = document("variables", request.variables.as_deref())?;
        let scope_key = request.scope_key.map(|key| key.0);
        let evaluated =
            scope.evaluate_expression(&request.expression, scope_key, variables).await?;
        let warnings = evaluated.warnings.into_iter().map(|message| ExpressionWarning { message });
        let secret = |secret_name| ReferencedSecret { store_id: "default".to_owned(), secret_name };
        Json::transcoding(&ExpressionEvaluation {
            expression: request.expression,
            result: MessagePack(&evaluated.value),
            warnings: warnings.collect(),
            referenced_secrets: evaluated.secrets.into_iter().map(secret).collect(),
        })
    })
    .await
}
