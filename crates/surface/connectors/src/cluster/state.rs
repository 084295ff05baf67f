//! The state that runtimes keep in the cluster (ADR 38).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use http::{Method, StatusCode};
use ring::digest::{SHA256, digest};
use serde::Deserialize;
use serde_json::{Value, json};
use skep_rest_model::connectors::{Claim, Report, StoredToken, Swap};

use super::api::{self, Api, ApiError};
use crate::failure::Failure;

pub(crate) enum StateError {
    /// The cluster is of an earlier release, or is being upgraded from one.
    Unsupported,
    Failed(ApiError),
}

impl std::fmt::Display for StateError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Unsupported => {
                f.write_str("the cluster is below feature level 3; finish its upgrade")
            }
            Self::Failed(error) => error.fmt(f),
        }
    }
}

impl From<StateError> for Failure {
    fn from(error: StateError) -> Self {
        match error {
            StateError::Failed(error) => error.into(),
            StateError::Unsupported => error.to_string().into(),
        }
    }
}

/// The owner of a shared webhook path. Unlike in `skep_rest_model`, `hasOwner` has no default: it decides who gets events.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Owner {
    pub(crate) has_owner: bool,
    /// `None` also if the connectors are no member of that tenant.
    pub(crate) tenant_id: Option<String>,
}

/// A compare-and-swap register, for an encrypted token or the receipt of a mail.
pub(crate) struct Register {
    pub(crate) state: Arc<State>,
    pub(crate) tenant_id: String,
    /// A process that the runtime may work for.
    pub(crate) process_id: String,
    pub(crate) capability: String,
}

/// No request is retried.
pub(crate) struct State {
    api: Api,
    /// Once the cluster has had state, no response makes the runtime work without it.
    is_supported: AtomicBool,
}

impl State {
    pub(crate) fn new(api: Api) -> Self {
        Self { api, is_supported: AtomicBool::new(false) }
    }

    /// A path without an owner goes to the tenant of the process definition `claimant`.
    pub(crate) async fn claim_path(
        &self,
        path: &str,
        claimant: Option<&str>,
    ) -> Result<Owner, StateError> {
        let hash = BASE64_URL_SAFE_NO_PAD.encode(digest(&SHA256, path.as_bytes()));
        let request =
            json!(Claim { path_hash: hash, process_definition_key: claimant.map(str::to_owned) });
        let response = self.send(Method::POST, "webhook-paths/claim", &request).await?;
        let owner = Owner::deserialize(response)
            .map_err(|it| StateError::Failed(ApiError::unavailable(it)))?;
        self.is_supported.fetch_or(owner.has_owner, Ordering::Relaxed);
        Ok(owner)
    }

    /// Replaces the problems of a definition's webhooks, by element id.
    pub(crate) async fn report(
        &self,
        definition_key: &str,
        problems: &BTreeMap<String, String>,
    ) -> Result<(), StateError> {
        let path = format!("webhook-problems/{definition_key}");
        self.send(Method::PUT, &path, &json!(Report { problems: problems.clone() })).await.map(drop)
    }

    async fn send(&self, method: Method, path: &str, body: &Value) -> Result<Value, StateError> {
        let response = self.api.json(method, &format!("/v2/connectors/{path}"), body).await;
        response.and_then(|it| api::parse(&it)).map_err(|error| match error.status {
            StatusCode::NOT_FOUND | StatusCode::NOT_IMPLEMENTED
                if !self.is_supported.load(Ordering::Relaxed) =>
            {
                StateError::Unsupported
            }
            // A new leader may not know the level yet.
            StatusCode::NOT_IMPLEMENTED => StateError::Failed(ApiError::unavailable(error.detail)),
            _ => StateError::Failed(error),
        })
    }
}

impl Register {
    /// Stores `value` if `expected` is stored, and returns what is stored afterwards. With two `None` it only reads.
    pub(crate) async fn swap(
        &self,
        expected: Option<&str>,
        value: Option<&str>,
    ) -> Result<Option<String>, StateError> {
        let request = json!(Swap {
            id: self.capability.clone(),
            tenant_id: Some(self.tenant_id.clone()),
            process_definition_id: self.process_id.clone(),
            expected: expected.map(str::to_owned),
            value: value.map(str::to_owned),
        });
        let response = self.state.send(Method::POST, "tokens/swap", &request).await?;
        let stored = api::typed::<StoredToken>(&response).map_err(StateError::Failed)?.value;
        self.state.is_supported.fetch_or(stored.is_some(), Ordering::Relaxed);
        Ok(stored)
    }
}
