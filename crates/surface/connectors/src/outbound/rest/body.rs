//! The input `body`, in the form that `Content-Type` names.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;
use skep_http::Request;

use crate::cluster::documents::DOCUMENT_KEY;
use crate::data::media::{self, FORM, MULTIPART};
use crate::data::multipart::Multipart;
use crate::failure::Failure;
use crate::outbound::connector::Call;
use crate::outbound::connector::input::Input;
use crate::outbound::http::authentication::set;

pub(super) async fn write(
    call: &mut Call<'_>,
    input: &Input,
    request: &mut Request,
) -> Result<(), Failure> {
    let mut body = input.get("body").clone();
    if body.is_null() {
        // An empty request may erase what it was meant to change.
        if !call.model.omits(&call.job.element_id, "body") {
            call.reject_null(input, "body")?;
        }
        return Ok(());
    }
    if input.flag("ignoreNullValues")? {
        remove_nulls(&mut body);
    }
    let (essence, mut default_type) =
        (media::essence(&request.headers), "application/json".to_owned());
    request.body = match body {
        Value::String(text) => media::encode(&request.headers, &text)?.into(),
        _ if body.get(DOCUMENT_KEY).is_some() => {
            let file = call.document(&body).await?;
            default_type = file.media_type;
            file.content
        }
        Value::Object(_) if essence == MULTIPART => {
            let mut form = Multipart::new();
            for (name, value) in media::pairs(&body) {
                match value.get(DOCUMENT_KEY) {
                    Some(_) => form.file(name, &call.document(value).await?),
                    None => form.text(name, &media::plain(value)),
                }
            }
            let (media_type, bytes) = form.finish();
            set(request, "content-type", &media_type)?;
            bytes
        }
        _ => {
            for reference in media::objects_with(DOCUMENT_KEY, &mut body) {
                *reference = BASE64_STANDARD.encode(call.document(reference).await?.content).into();
            }
            if essence == FORM && body.is_object() {
                media::encode_form(&request.headers, &body)?.into()
            } else {
                media::encode(&request.headers, &body.to_string())?.into()
            }
        }
    };
    if essence.is_empty() {
        set(request, "content-type", &default_type)?;
    }
    Ok(())
}

fn remove_nulls(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Object(entries) => {
            entries.retain(|_, it| !it.is_null());
            entries.values_mut().for_each(remove_nulls);
        }
        _ => {}
    }
}
