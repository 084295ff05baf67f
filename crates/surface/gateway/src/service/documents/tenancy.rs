//! Which tenants own a new document, and who may use a stored one.
//!
//! | the caller is a member of | download, link | deletion |
//! |---|---|---|
//! | all of the document's tenants | with the hash; 400 without | by id |
//! | some, or it has none | with the hash; 404 without | with the hash; 404 without |
//! | none | 404 | 404 |

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use skep_documents::{Documents, Error, Header, Metadata, Owner, Stored, Tenants};
use skep_protocol::access::Ids;
use skep_protocol::{DEFAULT_TENANT, EntityType, Feature};
use subtle::ConstantTimeEq;

use crate::error::{GatewayError, Result};
use crate::service::Scope;

fn has_hash(header: &Header, hash: Option<&str>) -> bool {
    hash.unwrap_or_default().as_bytes().ct_eq(header.content_hash.as_bytes()).into()
}

/// The tenants in which a request acts.
#[derive(Clone)]
struct Membership {
    /// `None` for all.
    tenants: Option<Arc<Tenants>>,
    /// Whether a document of unknown tenants is certainly in one of them.
    is_complete: bool,
}

impl Membership {
    fn owns(&self, header: &Header) -> bool {
        if header.tenants.is_empty() {
            return self.is_complete;
        }
        self.tenants.as_ref().is_none_or(|it| it.is_superset(&header.tenants))
    }

    /// The documents with this id, and whether another has a damaged header.
    fn headers(
        &self,
        store: &Documents,
        id: &str,
        now_ms: i64,
    ) -> Result<(Vec<Header>, bool), Error> {
        let mut headers = Vec::new();
        let collect = |header: &Header| {
            headers.push(header.clone());
            false
        };
        match store.find(id, self.tenants.as_deref(), now_ms, collect) {
            Ok(_) | Err(Error::NotFound(_)) => Ok((headers, false)),
            Err(Error::Store(cause)) if cause.kind() == io::ErrorKind::InvalidData => {
                Ok((headers, true))
            }
            Err(error) => Err(error),
        }
    }
}

impl Scope {
    /// The tenant that the request names, or else all of the caller's.
    fn membership(&self) -> Membership {
        let tenants = match (self.tenant_ids(), self.rights().map(|it| &it.tenants)) {
            ([], None | Some(Ids::All)) => None,
            ([], Some(Ids::Only(ids))) => Some(ids.clone()),
            (named, _) => Some(Arc::new(named.iter().cloned().collect())),
        };
        let is_complete = tenants.is_none() || !self.gateway().policy().has_tenants;
        Membership { tenants, is_complete }
    }

    /// Fails if the caller has no tenant that could own an upload.
    pub(super) fn check_uploader(&self) -> Result<()> {
        if self.membership().tenants.is_none_or(|it| !it.is_empty()) {
            return Ok(());
        }
        Err(GatewayError::forbidden(
            "Expected a tenant for the document, but the caller is not assigned to any: assign it to the tenants that \
             use its documents",
        ))
    }

    /// The named tenant; else that of the instance or process in the metadata; else all of the caller's.
    pub(super) async fn owner_of(&self, metadata: &Metadata) -> Result<Owner> {
        if !self.gateway().policy().has_tenants {
            return Ok(Owner { tenants: [DEFAULT_TENANT.to_owned()].into(), may_overflow: false });
        }
        let own = self.membership().tenants.map(Arc::unwrap_or_clone).unwrap_or_default();
        let mut tenants = BTreeSet::new();
        if own.len() != 1 {
            if let Some(key) = metadata.process_instance_key {
                tenants.extend(self.tenant_of_instance(key).await?);
            }
            if let Some(id) = metadata.process_definition_id.as_ref().filter(|_| tenants.is_empty())
            {
                tenants = self.tenants_of_process(id).await;
            }
        }
        let level = self.gateway().node().feature_level();
        Ok(Owner {
            tenants: if tenants.is_empty() { own } else { tenants },
            may_overflow: level.is_some_and(|it| it >= Feature::DOCUMENT_ID_PER_TENANT.level),
        })
    }

    /// The same error for a document that does not exist and for one that is hidden.
    fn no_document(&self, id: String) -> GatewayError {
        let mut error = GatewayError::from(Error::NotFound(id));
        if self.gateway().policy().has_tenants {
            error.message.push_str(
                ", or belong to another tenant. One that is shared with other tenants, or has no tenant, is found \
                 only with its contentHash",
            );
        }
        error
    }

    /// The document of a reference. The hash proves that the caller has seen the reference.
    pub(super) async fn referenced_document(
        &self,
        id: String,
        hash: Option<String>,
    ) -> Result<Stored> {
        let (membership, now_ms) = (self.membership(), self.gateway().node().now_ms());
        let wanted = id.clone();
        let found = self.gateway().document_store()?.run(move |store| {
            let mut is_own = false;
            let found = store.find(&wanted, membership.tenants.as_deref(), now_ms, |header| {
                is_own |= membership.owns(header);
                has_hash(header, hash.as_deref())
            });
            match found {
                Err(Error::NotFound(_)) if is_own => Err(Error::Invalid(
                    "Expected the contentHash of the document's reference in the query, but it is missing or wrong"
                        .to_owned(),
                )),
                Err(Error::NotFound(_)) => Ok(None),
                other => other.map(Some),
            }
        });
        found.await?.ok_or_else(|| self.no_document(id))
    }

    /// Whether the caller acts in every tenant that exists.
    async fn is_in_every_tenant(&self) -> Result<bool> {
        let Membership { tenants: Some(own), is_complete: false } = self.membership() else {
            return Ok(true);
        };
        let has_all = self.gateway().with_cached_directory(|directory| {
            directory.all(EntityType::Tenant).all(|it| own.contains(&it.id))
        });
        Ok(own.contains(DEFAULT_TENANT) && has_all.await?)
    }

    /// Official clients delete by id alone, so a document without a tenant also goes by the instance in its metadata.
    async fn may_delete(&self, header: &Header, hash: Option<&str>) -> Result<bool> {
        let membership = self.membership();
        if membership.owns(header) || has_hash(header, hash) {
            return Ok(true);
        }
        if !header.tenants.is_empty() {
            return Ok(false);
        }
        if let Some(key) = header.metadata.process_instance_key
            && let Some(tenant) = self.tenant_of_instance(key).await?
        {
            return Ok(membership.tenants.is_none_or(|it| it.contains(&tenant)));
        }
        self.is_in_every_tenant().await
    }

    pub(crate) async fn delete_document(&self, id: String, hash: Option<String>) -> Result<()> {
        let (store, now_ms) = (self.gateway().document_store()?, self.gateway().node().now_ms());
        let (membership, wanted) = (self.membership(), id.clone());
        let (headers, has_damage) =
            store.run(move |it| membership.headers(it, &wanted, now_ms)).await?;
        let mut deletable = Vec::new();
        for header in headers {
            if self.may_delete(&header, hash.as_deref()).await? {
                deletable.push(header);
            }
        }
        let is_ambiguous = deletable.len() > 1;
        deletable.retain(|it| !is_ambiguous || has_hash(it, hash.as_deref()));
        match <[Header; 1]>::try_from(deletable) {
            Ok([header]) => store.run(move |it| it.delete_found(&header)).await,
            Err(_) if is_ambiguous => Err(GatewayError::invalid(format!(
                "Expected one document '{id}', but several of the caller's tenants have one: add tenantId or its \
                 contentHash to the query"
            ))),
            Err(_) if has_damage && self.is_in_every_tenant().await? => {
                store.run(move |it| it.delete_damaged(&id)).await
            }
            Err(_) => Err(self.no_document(id)),
        }
    }
}
