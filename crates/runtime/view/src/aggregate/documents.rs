//! The table `document_reference`: which documents the variables of an instance refer to.

use rusqlite::{Connection, OptionalExtension};
use serde_json::Value;
use skep_protocol::Key;

use crate::batch::variables::Variables;
use crate::entity::sql::tenant_of;
use crate::limits::VARIABLES_SCANNED;
use crate::packed::scan_variables;

/// The member that makes an object a reference.
const MARKER: &str = "camunda.document.type";

const INSERT: &str = concat!(
    "INSERT OR IGNORE INTO document_reference SELECT key, ?2, ?3, ",
    tenant_of!("p.definition"),
    " FROM process_instance p WHERE key = ?1"
);

/// Adds the references in the values of a batch. Its instances must be written.
pub(crate) fn write(connection: &Connection, variables: &Variables) -> rusqlite::Result<()> {
    if !variables.may_contain(MARKER) {
        return Ok(());
    }
    variables.iter().try_for_each(|(identity, _, value)| add(connection, identity.instance, value))
}

/// Adds the references in some variables of an earlier schema. True if there are more.
pub(crate) fn backfill(connection: &Connection) -> rusqlite::Result<bool> {
    let mut unscanned = connection.prepare_cached("SELECT unscanned_from FROM erasure")?;
    let Some(Some(from)) = unscanned.query_row([], |row| row.get(0)).optional()? else {
        return Ok(false);
    };
    let next = scan_variables(connection, "instance, value", from, VARIABLES_SCANNED, |row| {
        add(connection, row.get(1)?, row.get_ref(2)?.as_str_or_null()?.unwrap_or_default())
    })?;
    connection.execute("UPDATE erasure SET unscanned_from = ?", [next])?;
    Ok(next.is_some())
}

/// Whether the documents of deleted instances are erased, while some references are not known yet.
fn awaits_backfill(connection: &Connection) -> rusqlite::Result<bool> {
    let sql = "SELECT 1 FROM erasure WHERE erases_documents AND unscanned_from IS NOT NULL";
    connection.prepare_cached(sql)?.exists([])
}

/// Adds the references of an instance that is deleted before the backfill has reached it.
pub(crate) fn backfill_instance(connection: &Connection, instance: Key) -> rusqlite::Result<()> {
    if !awaits_backfill(connection)? {
        return Ok(());
    }
    // An earlier schema has no packed rows.
    let mut values = connection.prepare_cached(
        "SELECT value FROM variable_span s CROSS JOIN variable_row v ON v.key BETWEEN s.first AND s.first + s.more
         WHERE s.owner = ?1 AND v.key - v.distance = ?1
         UNION ALL SELECT value FROM old_variable WHERE instance = ?1 AND instance != 0",
    )?;
    let mut rows = values.query([instance])?;
    while let Some(row) = rows.next()? {
        add(connection, instance, row.get_ref(0)?.as_str_or_null()?.unwrap_or_default())?;
    }
    Ok(())
}

/// The same for all instances, before a purge.
pub(crate) fn finish_backfill(connection: &Connection) -> rusqlite::Result<()> {
    while awaits_backfill(connection)? {
        backfill(connection)?;
    }
    Ok(())
}

fn add(connection: &Connection, instance: Key, json: &str) -> rusqlite::Result<()> {
    for (id, hash) in references(json) {
        connection.prepare_cached(INSERT)?.execute((instance, id, hash))?;
    }
    Ok(())
}

/// A variable can be nested more deeply than serde_json allows by default. Its conversion to JSON has limited the depth.
fn parse_variable(json: &str) -> Option<Value> {
    let mut parser = serde_json::Deserializer::from_str(json);
    parser.disable_recursion_limit();
    parser.into_iter().next()?.ok()
}

/// The id and the content hash of each reference in a value, at any depth.
fn references(json: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let parsed = json.contains(MARKER).then(|| parse_variable(json));
    let mut pending = Vec::from_iter(parsed.flatten());
    while let Some(value) = pending.pop() {
        match value {
            Value::Object(members) => {
                let text = |name| members.get(name).and_then(Value::as_str).map(str::to_owned);
                let id = text("documentId").filter(|_| members.contains_key(MARKER));
                found.extend(id.map(|id| (id, text("contentHash").unwrap_or_default())));
                pending.extend(members.into_values());
            }
            Value::Array(items) => pending.extend(items),
            // Some workers pass JSON as text.
            Value::String(text) if text.contains(MARKER) => {
                pending.extend(serde_json::from_str::<Value>(&text));
            }
            _ => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_reference_is_found_at_the_greatest_depth_of_a_variable() {
        let reference = json!({MARKER: "camunda", "documentId": "a", "contentHash": "h"});
        let [open, close] =
            ["[", "]"].map(|it| it.repeat(skep_feel::limits::VALUE_DEPTH_MAX.into()));
        assert_eq!(references(&format!("{open}{reference}{close}")), [("a".into(), "h".into())]);
    }

    #[test]
    fn references_are_found_in_lists_objects_and_texts() {
        let reference = |id| json!({MARKER: "camunda", "documentId": id, "contentHash": "h"});
        let value = json!({
            "files": [reference("a"), {"inner": reference("b")}],
            "text": reference("c").to_string(),
            "short": {MARKER: "camunda", "documentId": "d"},
            "other": {"documentId": "no", "note": MARKER},
        });
        let mut found = references(&value.to_string());
        found.sort();
        let expected = [("a", "h"), ("b", "h"), ("c", "h"), ("d", "")];
        assert_eq!(found, expected.map(|(id, hash)| (id.to_owned(), hash.to_owned())));
    }
}
