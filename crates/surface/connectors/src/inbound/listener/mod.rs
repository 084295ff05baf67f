//! An element of a deployed process that listens for events.

pub(crate) mod correlation;
pub(crate) mod properties;
pub(crate) mod routes;

use std::sync::Arc;

use parking_lot::Mutex;
use serde::Deserialize;
use skep_bpmn::connectors::{EMAIL_INBOUND, Inbound};
use skep_rest_model::expression::ExpressionEvaluation;
use tokio::sync::watch;

use self::properties::Properties;
use crate::cluster::api::ApiError;
use crate::secrets::{Mask, Substitution};
use crate::shared::Shared;

#[derive(Clone, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Definition {
    pub(crate) process_definition_key: String,
    pub(crate) process_definition_id: String,
    pub(crate) tenant_id: String,
    pub(crate) version: u32,
}

pub(crate) struct Listener {
    pub(crate) definition: Definition,
    pub(crate) element_id: String,
    /// Of a webhook. `None` if it is invalid, or its secret is missing.
    pub(crate) path: Option<String>,
    pub(crate) inbound: Inbound,
    /// Of an e-mail listener.
    pub(crate) health: watch::Sender<Health>,
    /// Of an e-mail listener: the last evaluation of its reusable credential.
    pub(crate) credential: Mutex<Option<Result<Arc<ExpressionEvaluation>, ApiError>>>,
}

#[derive(Clone, Default, PartialEq)]
pub(crate) enum Health {
    #[default]
    Unchecked,
    /// With the error of the last poll.
    Checked(Option<String>),
}

impl Listener {
    pub(crate) fn is_email(&self) -> bool {
        self.inbound.properties.get("inbound.type").is_some_and(|it| it == EMAIL_INBOUND)
    }

    /// With the secrets of its tenant, whose values are added to `mask`.
    pub(crate) fn properties<'a>(
        &'a self,
        shared: &'a Shared,
        mask: &'a mut Mask,
    ) -> Properties<'a> {
        let (secrets, tenant) = (&shared.settings.secrets, &*self.definition.tenant_id);
        Properties::new(&self.inbound, Some(Substitution { secrets, tenant, mask }))
    }
}
