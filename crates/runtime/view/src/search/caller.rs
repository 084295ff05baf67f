//! Turns a caller's rights into definition keys, with an in-memory catalog of all definitions.
//!
//! Rights name ids and tenants, and rows have definition keys. A join for each row would cost several times the search itself.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use parking_lot::Mutex;
use rusqlite::Connection;
use skep_protocol::Key;
use skep_protocol::access::{Ids, Permission, ResourceType, Rights};

use crate::entity::sql::tenant_of;
use crate::request::Restricted;

const TABLES: [(ResourceType, &str); 4] = [
    (ResourceType::ProcessDefinition, "process_definition"),
    (ResourceType::DecisionDefinition, "decision_definition"),
    (ResourceType::DecisionRequirementsDefinition, "decision_requirements"),
    (ResourceType::Resource, "resource"),
];

/// The caller of one restricted query.
pub(crate) struct Caller<'a> {
    pub(crate) request: &'a Restricted,
    catalog: Arc<Catalog>,
    /// A search has several statements, which share these.
    keys: RefCell<BTreeMap<Permission, Rc<[Key]>>>,
}

impl<'a> Caller<'a> {
    pub(crate) fn new(request: &'a Restricted, catalog: Arc<Catalog>) -> Self {
        Self { request, catalog, keys: RefCell::default() }
    }

    /// The ascending keys of the definitions on which the caller has a permission.
    pub(crate) fn definitions(&self, permission: Permission) -> Rc<[Key]> {
        let rights = &self.request.rights;
        let find = || self.catalog.keys(permission.0, rights.ids(permission), rights).into();
        self.keys.borrow_mut().entry(permission).or_insert_with(find).clone()
    }

    /// The ascending keys of all process definitions of the caller's tenants.
    pub(crate) fn processes_of_tenants(&self) -> Vec<Key> {
        self.catalog.keys(ResourceType::ProcessDefinition, &Ids::All, &self.request.rights)
    }
}

/// The definitions of a database, including deleted ones.
#[derive(Debug)]
pub(crate) struct Catalog(BTreeMap<ResourceType, Definitions>);

#[derive(Debug, Default)]
struct Definitions {
    /// The distinct pairs of id and tenant, in ascending byte order.
    names: Vec<(String, String)>,
    /// All versions by ascending key, each with its index in `names`.
    versions: Vec<(Key, usize)>,
}

impl Catalog {
    fn load(connection: &Connection) -> rusqlite::Result<Self> {
        let mut catalog = BTreeMap::new();
        for (resource, table) in TABLES {
            let tenant = tenant_of!("d.key");
            let sql = format!(
                "SELECT d.key, d.id, {tenant} FROM {table} d WHERE d.id IS NOT NULL ORDER BY 2, 3"
            );
            let mut statement = connection.prepare(&sql)?;
            let mut definitions = Definitions::default();
            for row in
                statement.query_map([], |row| Ok((row.get(0)?, (row.get(1)?, row.get(2)?))))?
            {
                let (key, name): (Key, (String, String)) = row?;
                if definitions.names.last() != Some(&name) {
                    definitions.names.push(name);
                }
                definitions.versions.push((key, definitions.names.len() - 1));
            }
            definitions.versions.sort_unstable();
            catalog.insert(resource, definitions);
        }
        Ok(Self(catalog))
    }

    /// The ascending keys of the definitions that have one of `ids` and belong to the caller's tenants.
    pub(crate) fn keys(&self, resource: ResourceType, ids: &Ids, rights: &Rights) -> Vec<Key> {
        let Some(Definitions { names, versions }) = self.0.get(&resource) else {
            return Vec::new();
        };
        // Both lists ascend, so a merge join finds the ids: a lookup for each costs more than a search by key.
        let mut listed = match ids {
            Ids::None => return Vec::new(),
            Ids::Only(ids) => Some(ids.iter().peekable()),
            Ids::All => None,
        };
        let is_permitted = |(id, tenant): &(String, String)| {
            let is_listed = listed.as_mut().is_none_or(|listed| {
                while listed.next_if(|it| *it < id).is_some() {}
                listed.peek() == Some(&id)
            });
            is_listed && rights.has_tenant(tenant)
        };
        let permitted: Vec<bool> = names.iter().map(is_permitted).collect();
        let versions = versions.iter().filter(|(_, name)| permitted.get(*name) == Some(&true));
        versions.map(|(key, _)| *key).collect()
    }
}

/// The catalog of one database. The first restricted query loads it. A stale one only hides new definitions.
#[derive(Debug, Default)]
pub(crate) struct CatalogCache(Mutex<Option<Arc<Catalog>>>);

impl CatalogCache {
    pub(crate) fn get(&self, connection: &Connection) -> rusqlite::Result<Arc<Catalog>> {
        // The lock is held while loading, so that an invalidation cannot be overwritten with an older catalog.
        let mut cached = self.0.lock();
        if let Some(catalog) = &*cached {
            return Ok(catalog.clone());
        }
        Ok(cached.insert(Arc::new(Catalog::load(connection)?)).clone())
    }

    /// Call it after a commit that changes definitions, before its position becomes searchable.
    pub(crate) fn invalidate(&self) {
        *self.0.lock() = None;
    }
}

#[cfg(test)]
mod tests;
