//! Uploads, and the references that they return.

use axum::extract::Request;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_documents::{Header, Metadata};

use super::parts::{BATCH, File, Form, Parts, SINGLE};
use super::{StoreId, in_tenant};
use crate::error::GatewayError;
use crate::json::Json;
use crate::service::documents::STORE_ID;
use crate::service::validate::excerpt;
use crate::service::{Call, Operation};
use crate::transport::http::{KeyText, Problem, Query, document, parse};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct Destination {
    #[serde(default)]
    store_id: StoreId,
    /// The id of a single document; random by default.
    document_id: Option<String>,
    /// The owner, a Skep extension. By default the tenant of the instance or process in the metadata, or the caller's tenants.
    tenant_id: Option<String>,
}

/// The metadata of a request. It takes precedence over the headers of the file's part.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Given {
    content_type: Option<String>,
    file_name: Option<String>,
    expires_at: Option<String>,
    /// The reference has the measured size.
    #[serde(rename = "size")]
    _size: Option<i64>,
    process_definition_id: Option<String>,
    process_instance_key: Option<KeyText>,
    custom_properties: Option<Box<RawValue>>,
}

impl Given {
    fn complete(self, file: &File) -> Result<Metadata, GatewayError> {
        let time = |text: String| {
            text.parse().map(jiff::Timestamp::as_millisecond).map_err(|_| {
                GatewayError::invalid(format!(
                    "Expected expiresAt as in 2030-01-31T12:00:00Z, but found '{}'",
                    excerpt(&text)
                ))
            })
        };
        // The reference has to be a valid variable.
        document("customProperties", self.custom_properties.as_deref())?;
        let content_type =
            self.content_type.filter(|it| !it.is_empty()).or_else(|| file.content_type.clone());
        Ok(Metadata {
            content_type: content_type.unwrap_or_else(|| "application/octet-stream".to_owned()),
            file_name: self
                .file_name
                .filter(|it| !it.is_empty())
                .unwrap_or_else(|| file.name.clone()),
            expires_at_ms: self.expires_at.map(time).transpose()?,
            process_definition_id: self.process_definition_id.filter(|it| !it.is_empty()),
            process_instance_key: self.process_instance_key.map(|key| key.0),
            custom_properties: self.custom_properties,
        })
    }
}

/// The metadata of each file. Clients send a list as one part, or as one part for each item.
fn metadata_of(parts: &Parts, form: &Form) -> Result<Vec<Metadata>, Problem> {
    let mut given: Vec<Option<Given>> = Vec::new();
    for json in parts.metadata.iter().filter(|it| !it.is_empty()) {
        if parse::<Box<RawValue>>(json)?.get().starts_with('[') {
            given.extend(parse::<Vec<_>>(json)?);
        } else {
            given.push(parse(json)?);
        }
    }
    if given.is_empty() {
        given = parts
            .files
            .iter()
            .map(|it| it.metadata.as_deref().map(parse).transpose())
            .collect::<Result<_, _>>()?;
    }
    if given.len() != parts.files.len() {
        return Err(Problem::bad_request(format!(
            "Expected '{}' to describe {} file(s), but it describes {}",
            form.metadata,
            parts.files.len(),
            given.len()
        )));
    }
    given
        .into_iter()
        .zip(&parts.files)
        .map(|(given, file)| Ok(given.unwrap_or_default().complete(file)?))
        .collect()
}

/// The name and the outcome of each file.
async fn store(
    call: Call,
    to: Destination,
    request: Request,
    form: &Form,
) -> Result<Vec<(String, Result<Header, Problem>)>, Problem> {
    let upload =
        in_tenant(call, to.tenant_id.as_deref()).run(Operation::CreateDocument, async |scope| {
            to.store_id.check()?;
            to.document_id.as_deref().map(skep_documents::check_id).transpose()?;
            scope.begin_upload().await
        });
    let upload = upload.await?;
    let parts = Parts::read(request, form, &upload).await?;
    let mut outcomes = Vec::new();
    for (metadata, file) in metadata_of(&parts, form)?.into_iter().zip(parts.files) {
        let name = metadata.file_name.clone();
        let create =
            async { Ok(upload.create(to.document_id.clone(), metadata, file.content?).await?) };
        outcomes.push((name, create.await));
    }
    Ok(outcomes)
}

pub(crate) async fn create(
    call: Call,
    Query(to): Query<Destination>,
    request: Request,
) -> Result<(StatusCode, Json), Problem> {
    let (_, outcome) = store(call, to, request, &SINGLE).await?.remove(0);
    Ok((StatusCode::CREATED, reference(&outcome?)))
}

pub(crate) async fn create_batch(
    call: Call,
    Query(to): Query<Destination>,
    request: Request,
) -> Result<(StatusCode, Json), Problem> {
    if to.document_id.is_some() {
        return Err(Problem::bad_request(
            "Expected no documentId in a batch: upload that document alone",
        ));
    }
    let (mut created, mut failed) = (Vec::new(), Vec::new());
    for (name, outcome) in store(call, to, request, &BATCH).await? {
        match outcome {
            Ok(header) => created.push(reference(&header).end()),
            Err(problem) => {
                let mut json = Json::object();
                json.string("fileName", &name);
                json.integer("status", problem.status.as_u16().into());
                json.string("title", problem.title);
                json.string("detail", &problem.detail);
                failed.push(json.end());
            }
        }
    }
    let status = if failed.is_empty() { StatusCode::CREATED } else { StatusCode::MULTI_STATUS };
    let mut json = Json::object();
    json.list("createdDocuments", created);
    json.list("failedDocuments", failed);
    Ok((status, json))
}

fn reference(header: &Header) -> Json {
    let (given, mut metadata) = (&header.metadata, Json::object());
    metadata.string("contentType", &given.content_type);
    metadata.string("fileName", &given.file_name);
    metadata.string_or_null(
        "expiresAt",
        &given.expires_at_ms.map(skep_env::rfc3339).unwrap_or_default(),
    );
    metadata.integer("size", header.size.cast_signed());
    metadata.string_or_null(
        "processDefinitionId",
        given.process_definition_id.as_deref().unwrap_or_default(),
    );
    metadata.string_or_null(
        "processInstanceKey",
        &given.process_instance_key.map(|it| it.to_string()).unwrap_or_default(),
    );
    metadata
        .raw("customProperties", given.custom_properties.as_deref().map_or("{}", RawValue::get));
    let mut json = Json::object();
    json.string("camunda.document.type", "camunda");
    json.string("storeId", STORE_ID);
    json.string("documentId", &header.id);
    json.string("contentHash", &header.content_hash);
    json.raw("metadata", &metadata.end());
    json
}
