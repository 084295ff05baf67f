//! The document API, by document references.

use std::time::Duration;

use bytes::Bytes;
use http::{Method, StatusCode};
use serde_json::{Value, json};
use skep_rest_model::KnownError;
use skep_rest_model::documents::DocumentLink;

use super::api::{self, Api, ApiError};
use crate::data::created::{Created, FUNCTION};
use crate::data::file::File;
use crate::data::media::percent_encoded;
use crate::data::multipart::Multipart;
use crate::failure::Failure;

/// The key that makes an object a reference.
pub(crate) const DOCUMENT_KEY: &str = "camunda.document.type";

const JSON: &str = "application/json";

/// Downloads a stored document for a job of this tenant.
pub(crate) async fn download(api: &Api, tenant: &str, reference: &Value) -> Result<Bytes, Failure> {
    Ok(send_as(api, tenant, Method::GET, &path_of(reference, "")?, JSON, Bytes::new()).await?)
}

/// Uploads a file to a tenant, and returns its reference.
pub(crate) async fn upload(
    api: &Api,
    tenant: &str,
    file: &File,
    mut metadata: Value,
) -> Result<Value, ApiError> {
    metadata["fileName"] = json!(file.name);
    let mut form = Multipart::new();
    form.text("metadata", &metadata.to_string());
    form.file("file", file);
    let (media_type, body) = form.finish();
    api::parse(&send_as(api, tenant, Method::POST, "/v2/documents", &media_type, body).await?)
}

/// Uploads all files, and returns their references. After an error none is left.
pub(crate) async fn upload_all(
    api: &Api,
    tenant: &str,
    files: &[File],
    metadata: &Value,
) -> Result<Vec<Value>, ApiError> {
    let mut references = Vec::new();
    for file in files {
        match upload(api, tenant, file, metadata.clone()).await {
            Ok(reference) => references.push(reference),
            Err(error) => {
                delete(api, &references).await;
                return Err(error);
            }
        }
    }
    Ok(references)
}

/// Uploads the files that an expression has passed to `createDocument`.
pub(crate) async fn create(
    api: &Api,
    tenant: &str,
    created: &Created,
    metadata: &Value,
) -> Result<(), ApiError> {
    let references =
        upload_all(api, tenant, &created.files(), metadata).await.map_err(|error| {
            let detail = format!("cannot store a document of {FUNCTION}: {}", error.detail);
            ApiError { detail, may_have_been_applied: false, ..error }
        })?;
    created.set_references(references);
    Ok(())
}

/// Deletes documents that nothing refers to, as far as the store allows.
pub(crate) async fn delete(api: &Api, references: &[Value]) {
    for reference in references {
        if let Ok(path) = path_of(reference, "") {
            let _ = api.send(Method::DELETE, &path, JSON, Bytes::new()).await;
        }
    }
}

/// Creates a download link for a reference that a job of this tenant has.
pub(crate) async fn link(
    api: &Api,
    tenant: &str,
    reference: &Value,
    lifetime: Duration,
) -> Result<Value, Failure> {
    let (path, body) = (path_of(reference, "/links")?, json!({"timeToLive": lifetime.as_millis()}));
    let response = send_as(api, tenant, Method::POST, &path, JSON, body.to_string().into()).await?;
    Ok(api::typed::<DocumentLink>(&api::parse(&response)?)?.url.into())
}

/// Limits a request to one tenant. The runtime is a member of all that it serves, and a model must not reach the others.
async fn send_as(
    api: &Api,
    tenant: &str,
    method: Method,
    path: &str,
    media_type: &str,
    body: Bytes,
) -> Result<Bytes, ApiError> {
    let separator = if path.contains('?') { '&' } else { '?' };
    let limited = format!("{path}{separator}tenantId={}", percent_encoded(tenant));
    match api.send(method.clone(), &limited, media_type, body.clone()).await {
        // A gateway that is not upgraded yet has no tenants for documents. A 404 repeats the id, which a model chooses.
        Err(error)
            if error.status == StatusCode::BAD_REQUEST
                && KnownError::NoDocumentTenants.is_in(&error.detail) =>
        {
            api.send(method, path, media_type, body).await
        }
        other => other,
    }
}

/// The API path of a reference, which is process data and must not name another route.
fn path_of(reference: &Value, suffix: &str) -> Result<String, String> {
    match (reference[DOCUMENT_KEY].as_str(), reference["documentId"].as_str(), reference["contentHash"].as_str()) {
        (Some("camunda"), Some(id), Some(hash)) if !["", ".", ".."].contains(&id) => {
            Ok(format!("/v2/documents/{}{suffix}?contentHash={}", percent_encoded(id), percent_encoded(hash)))
        }
        _ => Err("expected one document reference with documentId and contentHash; a file picker sets a \
                  list, so use its first item".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use http::Request;

    use super::*;
    use crate::cluster::api::Transport;

    /// A gateway with a document of the tenant `red`.
    struct Gateway;

    #[async_trait::async_trait]
    impl Transport for Gateway {
        async fn send(
            &self,
            request: Request<Bytes>,
            _: usize,
        ) -> Result<Option<(StatusCode, Bytes)>, String> {
            Ok(Some(match request.uri().query().and_then(|it| it.split_once("&tenantId=")) {
                None | Some((_, "red")) => (StatusCode::CREATED, r#"{"url": "link"}"#.into()),
                Some(_) => {
                    (StatusCode::NOT_FOUND, r#"{"detail": "no 'unknown field `tenantId`'"}"#.into())
                }
            }))
        }
    }

    #[tokio::test]
    async fn a_job_reaches_only_the_documents_of_its_tenant() {
        let api = Api::new(Arc::new(Gateway));
        let reference = json!({DOCUMENT_KEY: "camunda", "documentId": "d", "contentHash": "h"});
        let link = |tenant| link(&api, tenant, &reference, Duration::from_secs(1));
        assert_eq!([link("red").await.ok(), link("blue").await.ok()], [Some(json!("link")), None]);
    }
}
