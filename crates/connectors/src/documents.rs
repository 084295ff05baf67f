//! Document references, and their content.

use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};

use crate::api::{self, Api, ApiError, Retry};
use crate::failure::Failure;
use crate::media::{self, percent_encoded};
use crate::multipart::Multipart;
use crate::runtime::Shared;

/// The key that makes an object a reference.
pub(crate) const DOCUMENT_KEY: &str = "camunda.document.type";

pub(crate) struct File {
    pub(crate) name: String,
    pub(crate) media_type: String,
    pub(crate) content: Bytes,
}

impl File {
    pub(crate) fn new(name: &str, media_type: &str, content: Bytes) -> Self {
        let or =
            |text: &str, default: &str| if text.is_empty() { default } else { text }.to_owned();
        Self {
            name: or(name, "document"),
            media_type: or(media_type, "application/octet-stream"),
            content,
        }
    }

    /// The content of a reference.
    pub(crate) async fn load(shared: &Shared, reference: &Value) -> Result<Self, Failure> {
        let text = |pointer| reference.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        if reference[DOCUMENT_KEY] == "external" {
            let response =
                shared.egress.download("the URL of an external document", text("/url")).await?;
            return Ok(Self::new(
                text("/name"),
                media::content_type(&response.headers),
                // A copy releases its permit, which the next download of this job may need.
                Bytes::copy_from_slice(&response.body),
            ));
        }
        let content = shared.api.retrying(Retry::Always).get(&path_of(reference, "")?).await?;
        Ok(Self::new(text("/metadata/fileName"), text("/metadata/contentType"), content))
    }

    /// Uploads it to a tenant, and returns the reference.
    pub(crate) async fn store(
        &self,
        api: &Api,
        tenant: &str,
        mut metadata: Value,
    ) -> Result<Value, ApiError> {
        metadata["fileName"] = json!(self.name);
        let mut form = Multipart::new();
        form.text("metadata", &metadata.to_string());
        form.file("file", self);
        let (media_type, body) = form.finish();
        let path = format!("/v2/documents?tenantId={}", percent_encoded(tenant));
        let response = match api.send(Method::POST, &path, &media_type, body.clone()).await {
            // A gateway that is not upgraded yet has no tenants for documents.
            Err(error) if error.detail.contains("unknown field `tenantId`") => {
                api.send(Method::POST, "/v2/documents", &media_type, body).await
            }
            other => other,
        };
        api::parse(&response?)
    }
}

/// The API path of a reference, which is process data and must not name another route.
pub(crate) fn path_of(reference: &Value, suffix: &str) -> Result<String, String> {
    match (reference[DOCUMENT_KEY].as_str(), reference["documentId"].as_str(), reference["contentHash"].as_str()) {
        (Some("camunda"), Some(id), Some(hash)) if !["", ".", ".."].contains(&id) => {
            Ok(format!("/v2/documents/{}{suffix}?contentHash={}", percent_encoded(id), percent_encoded(hash)))
        }
        _ => Err("expected one document reference with documentId and contentHash; a file picker sets a \
                  list, so use its first item".to_owned()),
    }
}
