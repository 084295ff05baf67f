//! The context in which a connector executes one job.

use std::sync::Arc;

use bytes::Bytes;
use serde_json::Value;

use super::attempts::Attempts;
use super::input::Input;
use super::job::Job;
use super::model::Model;
use super::step::Step;
use crate::cluster::api::{Api, ApiError, Retry};
use crate::cluster::documents::{self, DOCUMENT_KEY};
use crate::data::file::File;
use crate::data::loss::Losses;
use crate::data::media;
use crate::failure::Failure;
use crate::limits::BODY_BYTES_MAX;
use crate::secrets::Mask;
use crate::shared::Shared;

pub(crate) struct Call<'a> {
    pub(crate) shared: &'a Arc<Shared>,
    pub(crate) job: &'a Job,
    pub(crate) model: &'a Model,
    pub(crate) mask: Mask,
    /// The parts of the response that must not reach a variable.
    pub(crate) losses: Losses,
    /// What an ad-hoc sub-process does after a successful call.
    pub(crate) step: Option<Step>,
    pub(crate) attempts: Attempts,
    document_bytes: usize,
}

impl<'a> Call<'a> {
    pub(crate) fn new(
        shared: &'a Arc<Shared>,
        job: &'a Job,
        model: &'a Model,
        attempts: Attempts,
    ) -> Self {
        Self {
            shared,
            job,
            model,
            mask: Mask::default(),
            losses: Losses::default(),
            step: None,
            attempts,
            document_bytes: 0,
        }
    }

    /// The cluster's API, with retries of all transient failures.
    pub(crate) fn api(&self) -> Api {
        self.shared.api.retrying(Retry::Always)
    }

    /// The target and source of each input mapping of the job's element.
    pub(crate) fn mappings(&self) -> &[(String, String)] {
        self.model.mappings_of(&self.job.element_id)
    }

    /// Rejects an input that is present but null, as a failed expression leaves it. A model may still leave a field empty, or
    /// choose null.
    pub(crate) fn reject_null(&self, input: &Input, path: &str) -> Result<(), String> {
        let mappings = self.mappings();
        let source = mappings.iter().rfind(|(target, _)| target.trim() == path);
        let is_empty = source.is_some_and(|(_, it)| {
            let text = it.trim().trim_start_matches('=').replace(['(', ')'], " ");
            let words: Vec<_> = text.split_whitespace().collect();
            matches!(*words, [] | ["null"])
                || words.windows(2).any(|it| matches!(it, ["then" | "else", "null"]))
        });
        if input.0.pointer(&format!("/{}", path.replace('.', "/"))) == Some(&Value::Null)
            && !is_empty
        {
            return Err(format!(
                "the input '{path}' is null; check that its expression finds its variables and joins only text. For an \
                 optional one, let it return \"\" or []"
            ));
        }
        Ok(())
    }

    /// Persists a change of the attempts, before the effect that it describes.
    pub(crate) async fn record(
        &mut self,
        change: impl FnOnce(&mut Attempts),
    ) -> Result<(), ApiError> {
        let mut attempts = self.attempts.clone();
        change(&mut attempts);
        attempts.store(&self.api()).await?;
        self.attempts = attempts;
        Ok(())
    }

    /// Loads an external, inline or stored document.
    pub(crate) async fn document(&mut self, reference: &Value) -> Result<File, Failure> {
        let text = |pointer| reference.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        let file = if reference[DOCUMENT_KEY] == "external" {
            let response = self
                .shared
                .egress
                .download("the URL of an external document", text("/url"))
                .await?;
            // A copy releases its permit, which the next download of this job may need.
            let content = Bytes::copy_from_slice(&response.body);
            File::new(text("/name"), media::content_type(&response.headers), content)
        } else if reference[DOCUMENT_KEY] == "inline" {
            let content = Some(&reference["content"]).filter(|it| !it.is_null());
            let content = media::plain(content.ok_or("an inline document needs its content")?);
            File::new(text("/name"), text("/contentType"), content.into())
        } else {
            let content = documents::download(&self.api(), &self.job.tenant_id, reference).await?;
            File::new(text("/metadata/fileName"), text("/metadata/contentType"), content)
        };
        self.document_bytes += file.content.len();
        if self.document_bytes > BODY_BYTES_MAX {
            return Err(format!(
                "the documents of a call exceed {BODY_BYTES_MAX} bytes; pass links to them"
            )
            .into());
        }
        Ok(file)
    }

    /// Stores a document of the job's instance, and returns its reference.
    pub(crate) async fn upload(&self, file: &File) -> Result<Value, ApiError> {
        documents::upload(&self.api(), &self.job.tenant_id, file, self.job.document_metadata())
            .await
    }
}
