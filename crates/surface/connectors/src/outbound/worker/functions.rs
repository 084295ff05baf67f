//! Intrinsic functions: `{"camunda.function.type": NAME, params: [...]}` in an input is replaced by its result.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use futures::FutureExt;
use futures::future::BoxFuture;
use serde_json::Value;

use crate::cluster::documents;
use crate::data::feel::{self, Feel, Scope};
use crate::data::loss::Losses;
use crate::data::media;
use crate::failure::Failure;
use crate::outbound::connector::Call;
use crate::outbound::http::packed;
use crate::secrets::{FUNCTION_KEY, Mask};

/// Replaces all calls, inner ones first. A result is not searched for more.
pub(super) fn apply<'a>(
    call: &'a mut Call<'_>,
    input: &'a mut Value,
) -> BoxFuture<'a, Result<(), Failure>> {
    async move {
        for function in media::objects_with(FUNCTION_KEY, input) {
            apply(call, &mut function["params"]).await?;
            *function = evaluate(call, function).await?;
        }
        Ok(())
    }
    .boxed()
}

async fn evaluate(call: &mut Call<'_>, function: &Value) -> Result<Value, Failure> {
    let (subject, option) = (&function["params"][0], function["params"][1].as_str());
    Ok(match (function[FUNCTION_KEY].as_str().unwrap_or_default(), subject) {
        ("base64", Value::String(text)) => call.mask.base64(text).into(),
        ("base64", _) => BASE64_STANDARD.encode(call.document(subject).await?.content).into(),
        ("getText", _) => {
            let content = call.document(subject).await?.content;
            let decoded = media::decode(&content, option.unwrap_or_default());
            decoded.exact().ok_or(
                "the document of getText is not valid text in its charset, by default UTF-8; give the right one as \
                 the second parameter",
            )?.into()
        }
        ("getJson", _) => {
            let content = call.document(subject).await?.content;
            let decoded = media::decode(&content, "");
            let json = packed::json(&decoded.text, &Mask::default())
                .map_err(|error| format!("getJson needs a JSON document: {error}"))?;
            let value = match Feel::parse("the expression of getJson", option.unwrap_or_default())?
            {
                Some(expression) => expression.evaluate(&Scope::of_context(&json))?,
                None => feel::to_json("getJson", &json.to_msgpack())?,
            };
            Losses::of(&decoded).check("the document of getJson", &value)?;
            value
        }
        ("createLink", _) => {
            let lifetime = feel::duration("the lifetime of a link", option.unwrap_or("PT1H"))?;
            documents::link(&call.api(), &call.job.tenant_id, subject, lifetime).await?
        }
        (other, _) => {
            return Err(format!(
                "Skep has no function '{other}', only base64, getText, getJson and createLink"
            )
            .into());
        }
    })
}
