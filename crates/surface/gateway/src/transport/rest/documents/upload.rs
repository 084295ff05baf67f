//! Uploads, and the references that they return.

use axum::extract::Request;
use http::StatusCode;
use serde_json::value::RawValue;
use skep_documents::{Header, Metadata};
use skep_rest_model::Key;
use skep_rest_model::documents::{
    Destination, DocumentBatch, DocumentMetadata, DocumentReference, FailedDocument, Given,
};

use super::parts::{BATCH, File, Form, Parts, SINGLE};
use super::{check_store_id, in_tenant};
use crate::error::Result;
use crate::json::{self, Json};
use crate::service::documents::STORE_ID;
use crate::service::{Call, Operation as Op, validate};
use crate::transport::http::{Problem, Query, document, parse};

fn complete(given: Given, file: &File) -> Result<Metadata> {
    let time = |it: String| validate::timestamp_ms("expiresAt as in 2030-01-31T12:00:00Z", &it);
    // The reference has to be a valid variable.
    document("customProperties", given.custom_properties.as_deref())?;
    let content_type =
        given.content_type.filter(|it| !it.is_empty()).or_else(|| file.content_type.clone());
    Ok(Metadata {
        content_type: content_type.unwrap_or_else(|| "application/octet-stream".to_owned()),
        file_name: given.file_name.filter(|it| !it.is_empty()).unwrap_or_else(|| file.name.clone()),
        expires_at_ms: given.expires_at.map(time).transpose()?,
        process_definition_id: given.process_definition_id.filter(|it| !it.is_empty()),
        process_instance_key: given.process_instance_key.map(|key| key.0),
        custom_properties: given.custom_properties,
    })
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
        .map(|(given, file)| Ok(complete(given.unwrap_or_default(), file)?))
        .collect()
}

/// The name and the outcome of each file.
async fn store(
    call: Call,
    to: Destination,
    request: Request,
    form: &Form,
) -> Result<Vec<(String, Result<Header, Problem>)>, Problem> {
    let upload = in_tenant(call, to.tenant_id.as_deref()).run(Op::CreateDocument, async |scope| {
        check_store_id(to.store_id.as_deref())?;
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

pub(super) async fn create(
    call: Call,
    Query(to): Query<Destination>,
    request: Request,
) -> Result<(StatusCode, Json), Problem> {
    let (_, outcome) = store(call, to, request, &SINGLE).await?.remove(0);
    Ok((StatusCode::CREATED, Json::of(&reference(outcome?))))
}

pub(super) async fn create_batch(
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
            Ok(header) => created.push(reference(header)),
            Err(problem) => failed.push(FailedDocument {
                file_name: name,
                status: problem.status.as_u16().into(),
                title: problem.title.to_owned(),
                detail: problem.detail,
            }),
        }
    }
    let status = if failed.is_empty() { StatusCode::CREATED } else { StatusCode::MULTI_STATUS };
    Ok((status, Json::of(&DocumentBatch { created_documents: created, failed_documents: failed })))
}

fn reference(header: Header) -> DocumentReference<Json> {
    let given = header.metadata;
    let properties = given.custom_properties.as_deref().map_or("{}", RawValue::get);
    DocumentReference {
        document_type: "camunda".to_owned(),
        store_id: STORE_ID.to_owned(),
        document_id: header.id,
        content_hash: header.content_hash,
        metadata: DocumentMetadata {
            content_type: given.content_type,
            file_name: given.file_name,
            expires_at: given.expires_at_ms.map(json::time),
            size: header.size.cast_signed(),
            process_definition_id: given.process_definition_id,
            process_instance_key: given.process_instance_key.map(Key),
            custom_properties: properties.to_owned().into(),
        },
    }
}
