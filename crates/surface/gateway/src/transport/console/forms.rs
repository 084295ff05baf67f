//! A form by its id. The REST API finds one only by its key.

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use skep_rest_model::console::FormQuery;

use crate::error::Result;
use crate::service::query::state::deployed::form_json;
use crate::service::{Call, Operation, validate};
use crate::transport::http::Query;

pub(super) async fn latest(
    call: Call,
    Query(FormQuery { form_id, tenant_id }): Query<FormQuery>,
) -> Result<Response> {
    let form = call.for_tenants(tenant_id).run(Operation::GetForm, async |scope| {
        validate::name("formId", &form_id)?;
        scope.latest_form(form_id).await
    });
    Ok(match form.await? {
        Some(form) => form_json(&form).into_response(),
        None => StatusCode::NO_CONTENT.into_response(),
    })
}
