//! The reusable credential of an e-mail listener. No job brings its value, so the cluster evaluates the property.

use std::collections::HashMap;
use std::sync::Arc;

use serde_json::json;
use skep_bpmn::connectors::Inbound;
use skep_rest_model::expression::ExpressionEvaluation;

use crate::cluster::api::{Api, ApiError, typed};
use crate::data::media;
use crate::inbound::listener::Listener;
use crate::inbound::listener::properties::Properties;
use crate::mail::{Account, CREDENTIAL, IMAP, credential};

pub(super) fn expression(inbound: &Inbound) -> Option<&str> {
    inbound.properties.get(CREDENTIAL).map(|it| it.trim()).filter(|it| !it.is_empty())
}

/// Reads the credentials of those listeners that have one, each once. During an outage a listener keeps its last value.
pub(crate) async fn refresh(api: &Api, listeners: &[&Listener]) {
    let mut evaluations = HashMap::new();
    for listener in listeners {
        let Some(expression) = expression(&listener.inbound) else { continue };
        let key = (&*listener.definition.tenant_id, expression);
        let evaluation = match evaluations.remove(&key) {
            Some(evaluation) => evaluation,
            None => evaluate(api, key).await,
        };
        let mut stored = listener.credential.lock();
        if stored.is_none() || !evaluation.as_ref().is_err_and(ApiError::is_transient) {
            *stored = Some(evaluation.clone());
        }
        evaluations.insert(key, evaluation);
    }
}

async fn evaluate(
    api: &Api,
    (tenant_id, expression): (&str, &str),
) -> Result<Arc<ExpressionEvaluation>, ApiError> {
    let request = json!({"expression": expression, "tenantId": tenant_id});
    typed(&api.post("/v2/expression/evaluation", &request).await?).map(Arc::new)
}

/// The account in a listener's credential. Its members are data: only the secrets that the cluster names are resolved.
pub(super) fn account(
    listener: &Listener,
    properties: &mut Properties<'_>,
) -> Result<Account, String> {
    let stored = listener.credential.lock().clone();
    let evaluation = stored.ok_or_else(|| format!("{CREDENTIAL} is not read yet"))?;
    let evaluation = evaluation.map_err(|error| match error.status.as_u16() {
        403 => format!(
            "{CREDENTIAL} needs the permission EXPRESSION EVALUATE; grant it to the connectors"
        ),
        _ => format!("{CREDENTIAL} cannot be read: {error}"),
    })?;
    let members = evaluation.result.as_object().ok_or_else(|| {
        format!("{CREDENTIAL} finds no credential; create the cluster variable, and name it as =camunda.vars.env.NAME")
    })?;
    let settings = credential::settings(members, "imap")?;
    let names: Vec<_> = evaluation.referenced_secrets.iter().map(|it| &*it.secret_name).collect();
    Account::read(&IMAP, |path| {
        let value = path.split('.').fold(&settings, |it, name| &it[name]);
        let text = (!value.is_null()).then(|| media::plain(value));
        text.map(|it| properties.resolve_references(&it, &names)).transpose()
    })
}
