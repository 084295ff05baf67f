//! The gateway's secret store, and the operations that list and reveal secrets.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_bpmn::secrets::names_in_text;
use skep_protocol::access::Permission;
use skep_protocol::{SECRET_PREFIX, permission, tenant_or_default};
use skep_rest_model::secrets::{ResolvedSecret, ResolvedSecrets, UnresolvedSecret};
use skep_secrets::Secrets;

use super::{Gateway, Scope};
use crate::error::{GatewayError, Result};
use crate::limits::{SECRET_READ_TIMEOUT, SECRETS_PER_REQUEST_MAX};

/// The process that reads the store, in messages.
pub(super) const READER: &str = "every gateway and broker that serves clients";

const READ: Permission = permission!(Secret: Read);
const REVEAL: Permission = permission!(Secret: Reveal);

impl Gateway {
    /// Sets the secret store, once. Without one, no secret is available.
    pub fn set_secrets(&self, secrets: Secrets) {
        let _ = self.inner.secrets.set(Arc::new(secrets));
    }

    /// Reads the store, on a thread of its own if that may block.
    pub(super) async fn read_secrets<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Secrets) -> T + Send + 'static,
    ) -> Result<T> {
        let secrets = self.inner.secrets.get().cloned().unwrap_or_default();
        if !secrets.has_folder() {
            return Ok(read(&secrets));
        }
        let task = tokio::task::spawn_blocking(move || read(&secrets));
        tokio::time::timeout(SECRET_READ_TIMEOUT, task).await.ok().and_then(Result::ok).ok_or_else(|| {
            let reason = format!(
                "Expected to read the folder of --secrets-dir within {SECRET_READ_TIMEOUT:?}, but it did not \
                 respond; retry with backoff"
            );
            GatewayError::unavailable(reason)
        })
    }
}

/// The name in a text that is exactly one reference.
fn name_of(reference: &str) -> Option<&str> {
    let (_, name) = names_in_text(reference).next()?;
    (reference.len() == SECRET_PREFIX.len() + name.len()).then_some(name)
}

/// The value of a secret, or the code and the message of its error.
fn reveal(
    secrets: &Secrets,
    tenant: &str,
    reference: &str,
    is_allowed: bool,
) -> Result<String, (&'static str, String)> {
    let Some(name) = name_of(reference) else {
        let message =
            format!("Expected {SECRET_PREFIX}NAME, with a name of ASCII letters, digits, _ and -");
        return Err(("INVALID_REFERENCE", message));
    };
    if !is_allowed {
        return Err(("ACCESS_DENIED", REVEAL.denial(Some(reference))));
    }
    let value = secrets.get(tenant, name).map_err(|message| ("UNREADABLE", message))?;
    value.ok_or_else(|| ("NOT_FOUND", secrets.missing(tenant, name, READER)))
}

impl Scope {
    /// The values of the references that the caller may reveal, and an error for each other. Each is audited.
    pub(crate) async fn resolve_secrets(
        &self,
        mut references: Vec<String>,
    ) -> Result<ResolvedSecrets> {
        if references.len() > SECRETS_PER_REQUEST_MAX {
            return Err(GatewayError::invalid(format!(
                "Expected at most {SECRETS_PER_REQUEST_MAX} references, but found {}",
                references.len()
            )));
        }
        let mut seen = BTreeSet::new();
        references.retain(|it| seen.insert(it.clone()));
        let allowed: Vec<bool> =
            references.iter().map(|it| self.require(REVEAL, it).is_ok()).collect();
        let tenant = self.record_tenant();
        let resolve = move |secrets: &Secrets| {
            let mut result = ResolvedSecrets::default();
            for (reference, is_allowed) in references.into_iter().zip(allowed) {
                match reveal(secrets, tenant_or_default(&tenant), &reference, is_allowed) {
                    Ok(value) => result.resolved.push(ResolvedSecret { reference, value }),
                    Err((code, message)) => {
                        result.errors.push(UnresolvedSecret {
                            reference,
                            code: code.to_owned(),
                            message,
                        });
                    }
                }
            }
            result
        };
        let result = self.gateway().read_secrets(resolve).await?;
        result.resolved.iter().for_each(|it| self.audit(&it.reference, None));
        for error in &result.errors {
            // A malformed reference may be a value that was pasted by mistake.
            let reference = name_of(&error.reference).map_or("", |_| error.reference.as_str());
            self.audit(reference, Some(&error.code));
        }
        Ok(result)
    }

    /// The references of the secrets that the caller may read.
    pub(crate) async fn secret_references(&self) -> Result<Vec<String>> {
        let tenant = self.record_tenant();
        let names =
            self.gateway().read_secrets(move |it| it.names(tenant_or_default(&tenant))).await?;
        let names = names.map_err(GatewayError::unavailable)?;
        let references = names.iter().map(|name| format!("{SECRET_PREFIX}{name}"));
        Ok(references
            .filter(|it| name_of(it).is_some() && self.require(READ, it).is_ok())
            .collect())
    }
}
