//! The tenant that a shared path belongs to. The cluster stores it, because the definitions of a deleted tenant are
//! invisible while its senders remain.

use std::collections::HashMap;

use parking_lot::Mutex;

use super::listener::Definition;
use crate::cluster::api::ApiError;
use crate::cluster::state::{State, StateError};

/// Holds the owners that a cluster below feature level 3 could not store.
#[derive(Default)]
pub(super) struct Owners(Mutex<HashMap<String, String>>);

/// An owner, if there is one that the connectors can see.
pub(super) struct Resolved {
    pub(super) tenant_id: Option<String>,
    pub(super) is_stored: bool,
}

impl Owners {
    /// A path without an owner goes to the tenant of the `claimant`. Nothing is cached, so all runtimes follow an
    /// assignment, a restore or a purge at once.
    pub(super) async fn resolve(
        &self,
        state: &State,
        path: &str,
        claimant: Option<&Definition>,
    ) -> Result<Resolved, ApiError> {
        let remembered = self.0.lock().get(path).cloned();
        let claimant =
            claimant.filter(|it| remembered.as_ref().is_none_or(|id| *id == it.tenant_id));
        match state.claim_path(path, claimant.map(|it| &*it.process_definition_key)).await {
            Ok(owner) if owner.has_owner => {
                self.0.lock().remove(path);
                Ok(Resolved { tenant_id: owner.tenant_id, is_stored: true })
            }
            Ok(_) => Ok(Resolved { tenant_id: remembered, is_stored: false }),
            Err(StateError::Unsupported) => {
                let remember = |it: &Definition| {
                    self.0
                        .lock()
                        .entry(path.to_owned())
                        .or_insert_with(|| it.tenant_id.clone())
                        .clone()
                };
                Ok(Resolved { tenant_id: claimant.map(remember).or(remembered), is_stored: false })
            }
            Err(StateError::Failed(error)) => Err(error),
        }
    }
}
