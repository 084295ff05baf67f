//! Finds the documents that go with their process instances (ADR 75).

use std::io::{self, ErrorKind};

use serde::Deserialize;

use crate::documents::{Documents, Error};
use crate::format::{Header, Metadata};
use crate::tenants::Tenants;

#[derive(Deserialize)]
struct Properties {
    #[serde(rename = "skep.keep")]
    keep: Option<serde_json::Value>,
}

impl Metadata {
    /// Whether the custom property `skep.keep` exempts the document from erasure. In doubt it does.
    #[must_use]
    pub fn is_kept(&self) -> bool {
        let properties = self
            .custom_properties
            .as_ref()
            .map(|it| serde_json::from_str::<Option<Properties>>(it.get()));
        match properties {
            None | Some(Ok(None)) => false,
            Some(Ok(Some(Properties { keep }))) => {
                keep.is_some_and(|it| it != false && it != "false")
            }
            Some(Err(_)) => true,
        }
    }
}

impl Documents {
    /// The document that a reference lets a member of this tenant read, if it exists.
    ///
    /// # Errors
    /// When the store fails, or the document's header is damaged.
    pub fn referenced(
        &self,
        id: &str,
        hash: &str,
        tenant: &str,
        now_ms: i64,
    ) -> Result<Option<Header>, Error> {
        let tenants = Tenants::from([tenant.to_owned()]);
        match self.find(id, Some(&tenants), now_ms, |it| it.content_hash == hash) {
            Err(Error::NotFound(_) | Error::Invalid(_)) => Ok(None),
            found => found.map(|it| Some(it.header)),
        }
    }

    /// The documents whose metadata names an instance of one of their tenants. `tenant_of` gives the tenant of
    /// the wanted instances. It reads the header of every document.
    ///
    /// # Errors
    /// When the store or `tenant_of` fails, a header is damaged, or `is_cancelled`.
    pub fn of_instances(
        &self,
        mut tenant_of: impl FnMut(i64) -> io::Result<Option<String>>,
        is_cancelled: impl Fn() -> bool,
    ) -> io::Result<Vec<Header>> {
        let mut found = Vec::new();
        self.visit(&mut |name, _| {
            if is_cancelled() {
                return Err(ErrorKind::Interrupted.into());
            }
            if let Some(stored) = self.read(name)?
                && let Some(key) = stored.header.metadata.process_instance_key
                && tenant_of(key)?.is_some_and(|it| stored.header.has_tenant(&it))
            {
                found.push(stored.header);
            }
            Ok(())
        })?;
        Ok(found)
    }
}
