//! A request as the event `{request: {body, headers, params}, connectorData, documents}`.

use std::convert::Infallible;

use bytes::Bytes;
use http::request::Parts;
use http::{StatusCode, header};
use serde_json::{Map, Value, json};

use super::rejection::Rejection;
use crate::cluster::api::{Api, ApiError};
use crate::cluster::documents;
use crate::data::file::File;
use crate::data::loss::Losses;
use crate::data::media::{self, FORM, MULTIPART};
use crate::inbound::listener::Definition;
use crate::limits::{WEBHOOK_PARTS_MAX, WEBHOOK_VALUES_MAX};

/// A request with its whole body.
pub(crate) struct Delivery {
    pub(crate) head: Parts,
    pub(crate) body: Bytes,
}

impl Delivery {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.head.headers.get(name)?.to_str().ok().map(str::trim)
    }

    /// The URL as its sender knows it, without the query.
    pub(super) fn url(&self, public_url: Option<&str>) -> String {
        let uri = &self.head.uri;
        let host = self
            .header("host")
            .or(uri.authority().map(http::uri::Authority::as_str))
            .unwrap_or_default();
        let own = format!(
            "{}://{host}",
            self.header("x-forwarded-proto").or(uri.scheme_str()).unwrap_or("http")
        );
        format!("{}{}", public_url.unwrap_or(&own).trim_end_matches('/'), uri.path())
    }

    /// The first value of each parameter, as a signature covers them.
    pub(super) fn parameters(&self) -> Map<String, Value> {
        let mut parameters = Map::new();
        for (name, value) in
            url::form_urlencoded::parse(self.head.uri.query().unwrap_or_default().as_bytes())
        {
            parameters.entry(name).or_insert_with(|| value.into());
        }
        parameters
    }

    /// A body that is not multipart.
    pub(super) fn content(&self) -> Result<Value, Rejection> {
        if self.body.len() > WEBHOOK_VALUES_MAX
            && media::count_values(&self.head.headers, &self.body) > WEBHOOK_VALUES_MAX
        {
            let detail = format!(
                "Expected at most {WEBHOOK_VALUES_MAX} values; send files as multipart/form-data"
            );
            return Err(Rejection::new(StatusCode::PAYLOAD_TOO_LARGE, detail));
        }
        match media::parse(&self.head.headers, &self.body) {
            _ if self.body.is_empty() => Ok(json!({})),
            Ok(Value::String(_)) if media::essence(&self.head.headers) == FORM => {
                media::decode_form(&self.head.headers, &self.body).map(fields).ok_or_else(|| {
                    let detail = "The form is not valid in its charset, by default UTF-8; name the right one in Content-Type";
                    Rejection::new(StatusCode::BAD_REQUEST, detail)
                })
            }
            other => other.map_err(|_| invalid("JSON")),
        }
    }
}

fn invalid(format: &str) -> Rejection {
    Rejection::new(
        StatusCode::BAD_REQUEST,
        format!("The body is not valid {format}, as its Content-Type says"),
    )
}

/// A repeated field becomes a list.
fn fields(pairs: impl IntoIterator<Item = (String, String)>) -> Value {
    let mut fields = json!({});
    for (name, value) in pairs {
        match &mut fields[name] {
            Value::Array(values) => values.push(value.into()),
            first @ Value::String(_) => *first = json!([first.take(), value]),
            absent => *absent = value.into(),
        }
    }
    fields
}

pub(super) struct Event {
    pub(super) json: Value,
    pub(super) losses: Losses,
    /// They are stored only for an event that activates a listener. Until then `documents` has only their metadata.
    files: Vec<File>,
}

impl Event {
    pub(super) async fn read(delivery: &Delivery) -> Result<Self, Rejection> {
        let all = &delivery.head.headers;
        let mut losses = Losses::default();
        let (body, files) = if media::essence(all) == MULTIPART {
            parts(delivery).await?
        } else {
            losses = Losses::of(&media::decode(&delivery.body, media::charset(all)));
            (delivery.content()?, Vec::new())
        };
        let query = delivery.head.uri.query().unwrap_or_default();
        losses.has_replacements |=
            percent_encoding::percent_decode_str(query).decode_utf8().is_err();
        // A browser sends the console's session to every path.
        let names = all.keys().filter(|name| *name != header::COOKIE);
        let headers = names.map(|name| (name.as_str(), media::header_values(all, name).join(", ")));
        let mut json = json!({
            "request": {"body": null, "headers": headers.collect::<Value>(), "params": delivery.parameters()},
            "connectorData": {}, "documents": files.iter().map(File::preview).collect::<Value>(),
        });
        json["request"]["body"] = body;
        Ok(Self { json, losses, files })
    }

    pub(super) async fn store_files(
        &mut self,
        api: &Api,
        definition: &Definition,
    ) -> Result<(), ApiError> {
        for (index, file) in self.files.iter().enumerate() {
            let metadata = json!({"processDefinitionId": definition.process_definition_id});
            let stored = documents::upload(api, &definition.tenant_id, file, metadata).await;
            self.json["documents"][index] =
                stored.map_err(|error| ApiError { may_have_been_applied: false, ..error })?;
        }
        Ok(())
    }

    /// Deletes the documents of an event that nothing refers to, as far as the store allows.
    pub(super) async fn delete_files(&self, api: &Api) {
        documents::delete(api, media::items(&self.json["documents"])).await;
    }
}

async fn parts(delivery: &Delivery) -> Result<(Value, Vec<File>), Rejection> {
    let invalid = |_| invalid(MULTIPART);
    let boundary =
        multer::parse_boundary(media::content_type(&delivery.head.headers)).map_err(invalid)?;
    let mut form = multer::Multipart::new(
        futures::stream::iter([Ok::<_, Infallible>(delivery.body.clone())]),
        boundary,
    );
    let (mut texts, mut files) = (Vec::new(), Vec::new());
    while let Some(part) = form.next_field().await.map_err(invalid)? {
        if part.index() == WEBHOOK_PARTS_MAX {
            return Err(Rejection::new(
                StatusCode::PAYLOAD_TOO_LARGE,
                format!("Expected at most {WEBHOOK_PARTS_MAX} parts"),
            ));
        }
        let (name, file_name) =
            (part.name().unwrap_or_default().to_owned(), part.file_name().map(str::to_owned));
        let media_type = media::content_type(part.headers()).to_owned();
        let (headers, content) = (part.headers().clone(), part.bytes().await.map_err(invalid)?);
        let text = file_name.is_none().then(|| media::field_text(&headers, &content)).flatten();
        match (file_name, text) {
            (_, Some(text)) => texts.push((name, text)),
            // A browser's file input without a file.
            (Some(file_name), _) if file_name.is_empty() && content.is_empty() => {}
            (file_name, _) => {
                files.push(File::new(&file_name.unwrap_or(name), &media_type, content))
            }
        }
    }
    Ok((fields(texts), files))
}
