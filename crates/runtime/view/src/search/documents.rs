//! Finds the instances that keep documents from being erased.

use std::collections::BTreeSet;

use rusqlite::{Connection, OptionalExtension};
use skep_protocol::Key;

use crate::entity::sql::tenant_of;
use crate::error::ViewError;
use crate::request::{DocumentOwner, DocumentQuery, DocumentReference, ViewResponse};

/// A database that has read no record has schema 5, and no variables.
const IS_INDEXED: &str =
    "SELECT position = 0 OR EXISTS (SELECT 1 FROM erasure WHERE unscanned_from IS NULL) FROM place";

const REFERENCES: &str =
    "SELECT instance, EXISTS (SELECT 1 FROM process_instance WHERE key = instance), hash, tenant
    FROM document_reference WHERE id = ?";

const TENANT: &str =
    concat!("SELECT ", tenant_of!("p.definition"), " FROM process_instance p WHERE key = ?");

pub(crate) fn run(
    connection: &Connection,
    query: &DocumentQuery,
) -> Result<ViewResponse, ViewError> {
    if !connection.query_row(IS_INDEXED, [], |row| row.get(0))? {
        return Err(ViewError::UnindexedDocuments);
    }
    let mut response = ViewResponse::default();
    let mut references = connection.prepare_cached(REFERENCES)?;
    for id in &query.ids {
        let mut distinct = BTreeSet::new();
        for found in references.query_map([id], |row| row.try_into())? {
            let (instance, exists, hash, tenant): (Key, bool, String, String) = found?;
            response.holders = crc32c::crc32c_append(response.holders, &instance.to_le_bytes());
            distinct.extend(exists.then_some((hash, tenant)));
        }
        let reference = |(hash, tenant)| DocumentReference { id: id.clone(), hash, tenant };
        response.references.extend(distinct.into_iter().map(reference));
    }
    let mut instance = connection.prepare_cached(TENANT)?;
    for &key in &query.instances {
        let tenant = instance.query_row([key], |row| row.get(0)).optional()?;
        response.owners.extend(tenant.map(|tenant| DocumentOwner { key, tenant }));
    }
    Ok(response)
}
