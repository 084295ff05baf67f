//! The tenants that own a document, and ids that several tenants use.
//!
//! The first document with an id is stored under the name of the id, where every release finds it. Another tenant's
//! document with that id is an *overflow* document: its name also depends on its tenants, and each of them has an empty
//! marker `overflow/NAME_OF_ID/NAME_OF_TENANT-NAME`. Markers are never deleted, because that would race with a new upload.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};

use crate::documents::{Documents, Error, check_id, is_name, key_of, name_of};
use crate::format::{Header, Stored};
use crate::objects::Objects;

const OVERFLOW: &str = "overflow";

/// A set of tenant ids.
pub type Tenants = BTreeSet<String>;

/// The owner of a new document.
#[derive(Clone, Debug, Default)]
pub struct Owner {
    /// Its tenants. A document without any is found in all.
    pub tenants: Tenants,
    /// Whether it may have the id of another tenant's document. Earlier releases cannot find it then.
    pub may_overflow: bool,
}

impl Header {
    /// Whether one of these tenants owns it, or nobody does. `None` stands for all tenants.
    pub(crate) fn is_in(&self, tenants: Option<&Tenants>) -> bool {
        self.tenants.is_empty() || tenants.is_none_or(|it| !it.is_disjoint(&self.tenants))
    }

    /// Whether this tenant owns it, or nobody does.
    #[must_use]
    pub fn has_tenant(&self, tenant: &str) -> bool {
        self.tenants.is_empty() || self.tenants.contains(tenant)
    }

    /// The name of its object.
    pub(crate) fn name(&self) -> String {
        if !self.is_overflow {
            return name_of(&self.id);
        }
        // No id has a slash.
        name_of(&self.tenants.iter().fold(self.id.clone(), |path, it| format!("{path}/{it}")))
    }
}

impl Documents {
    pub(crate) fn index_overflow(&self, header: &Header) -> io::Result<()> {
        let (id, name) = (name_of(&header.id), header.name());
        let mut tenants = header.tenants.iter().filter(|_| header.is_overflow);
        tenants.try_for_each(|it| self.mark(&format!("{OVERFLOW}/{id}/{}-{name}", name_of(it))))
    }

    /// The names that overflow documents of these tenants have had.
    pub(crate) fn overflow_names(
        &self,
        id: &str,
        tenants: Option<&Tenants>,
    ) -> io::Result<BTreeSet<String>> {
        let wanted: Option<BTreeSet<String>> =
            tenants.map(|all| all.iter().map(|it| name_of(it)).collect());
        let mut names = BTreeSet::new();
        self.objects.list(&format!("{OVERFLOW}/{}", name_of(id)), None, &mut |marker| {
            if let Some((tenant, name)) = marker.split_once('-')
                && is_name(name)
                && wanted.as_ref().is_none_or(|it| it.contains(tenant))
            {
                names.insert(name.to_owned());
            }
            Ok(())
        })?;
        Ok(names)
    }

    /// Opens the first unexpired document with this id that is in one of `tenants`, and that `accepts`. `None` stands
    /// for all tenants.
    ///
    /// # Errors
    /// When there is none, or the store fails. A damaged header is an error only if no other document is accepted.
    pub fn find(
        &self,
        id: &str,
        tenants: Option<&Tenants>,
        now_ms: i64,
        mut accepts: impl FnMut(&Header) -> bool,
    ) -> Result<Stored, Error> {
        check_id(id)?;
        let mut damage = None;
        let mut open = |name: &str| match self.read(name) {
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                damage = Some(error);
                Ok(None)
            }
            read => read.map(|stored| {
                stored.filter(|Stored { header, .. }| {
                    !header.is_expired(now_ms) && header.is_in(tenants) && accepts(header)
                })
            }),
        };
        if let Some(stored) = open(&name_of(id))? {
            return Ok(stored);
        }
        for name in self.overflow_names(id, tenants)? {
            if let Some(stored) = open(&name)? {
                return Ok(stored);
            }
        }
        Err(damage.map_or_else(|| Error::NotFound(id.to_owned()), Error::Store))
    }

    /// Deletes a document that was found, but not a later upload under its id.
    ///
    /// # Errors
    /// When it is gone, or the store fails.
    pub fn delete_found(&self, header: &Header) -> Result<(), Error> {
        let name = header.name();
        if self.read(&name)?.is_none_or(|it| it.header.link_key != header.link_key) {
            return Err(Error::NotFound(header.id.clone()));
        }
        self.keep_for_holds(&name, header.line()?.len() as u64 + header.size)?;
        Ok(self.objects.delete(&key_of(&name))?)
    }

    /// Deletes the documents with this id whose header is damaged, so that their tenants are unknown.
    ///
    /// # Errors
    /// When the store fails.
    pub fn delete_damaged(&self, id: &str) -> Result<(), Error> {
        for name in self.overflow_names(id, None)?.into_iter().chain([name_of(id)]) {
            match self.read(&name) {
                Err(error) if error.kind() == ErrorKind::InvalidData => {
                    self.objects.delete(&key_of(&name))?;
                }
                other => drop(other?),
            }
        }
        Ok(())
    }
}
