//! Finds the instances that keep documents from being erased.

use rusqlite::Connection;

use crate::error::ViewError;
use crate::request::{DocumentQuery, DocumentReference, ViewResponse};

/// A database that has read no record has schema 5, and no variables.
const IS_INDEXED: &str =
    "SELECT position = 0 OR EXISTS (SELECT 1 FROM erasure WHERE unscanned_from IS NULL) FROM place";

const REFERENCES: &str = "SELECT DISTINCT r.id, r.hash, r.tenant FROM document_reference r
    CROSS JOIN process_instance p ON p.key = r.instance WHERE r.id = ?";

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
        for found in references.query_map([id], |row| row.try_into())? {
            let (id, hash, tenant) = found?;
            response.references.push(DocumentReference { id, hash, tenant });
        }
    }
    let mut instance = connection.prepare_cached("SELECT 1 FROM process_instance WHERE key = ?")?;
    for key in &query.instances {
        if instance.exists([key])? {
            response.keys.push(*key);
        }
    }
    Ok(response)
}
