//! Creates what the schema lacks, and nothing else.
//!
//! `IF NOT EXISTS` is not enough: `CREATE SCHEMA` needs its privilege, and `ALTER TABLE` its exclusive lock, even when
//! they change nothing. So the catalog is read first.

use std::collections::{BTreeMap, BTreeSet};

use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error, IsolationLevel};

use super::describe;
use super::schema::Schema;
use crate::limits::MIGRATION_LOCK_MS;

/// A row for each column; one with nulls for an empty schema, and none for a missing one.
const CATALOG: &str = "SELECT c.relname::text, a.attname::text FROM pg_catalog.pg_namespace n \
    LEFT JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid \
    LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped \
    WHERE n.nspname::text = $1";

/// Brings the schema up to date.
pub(super) async fn migrate(client: &mut Client, schema: &Schema) -> Result<(), String> {
    apply(client, schema).await.map_err(|error| {
        let (name, cause) = (&schema.name, describe(&error));
        match error.code() {
            Some(&SqlState::LOCK_NOT_AVAILABLE) => format!(
                "a table of schema {name} needs a new column, and another transaction is using it; \
                 exporting resumes when that transaction ends: {cause}"
            ),
            Some(&SqlState::INSUFFICIENT_PRIVILEGE) => format!(
                "schema {name} lacks tables or columns that this role may not create; make the role \
                 the owner of the schema and its tables (CREATE SCHEMA {name} AUTHORIZATION ...): {cause}"
            ),
            _ => cause,
        }
    })
}

async fn apply(client: &mut Client, schema: &Schema) -> Result<(), Error> {
    if missing(client, schema).await?.is_empty() {
        return Ok(());
    }
    let builder = client.build_transaction().isolation_level(IsolationLevel::ReadCommitted);
    let transaction = builder.start().await?;
    // Partitions connect at the same time, and two cannot create one table.
    let lock = format!(
        "SELECT pg_advisory_xact_lock(hashtext('{}')); SET LOCAL lock_timeout = {MIGRATION_LOCK_MS}",
        schema.name
    );
    transaction.batch_execute(&lock).await?;
    let statements = missing(transaction.client(), schema).await?;
    transaction.batch_execute(&statements.join(";\n")).await?;
    transaction.commit().await
}

/// The statements that create what is missing.
async fn missing(client: &Client, schema: &Schema) -> Result<Vec<String>, Error> {
    let name = &schema.name;
    let rows = client.query_typed(CATALOG, &[(name, Type::TEXT)]).await?;
    let mut statements = Vec::new();
    if rows.is_empty() {
        statements.push(format!("CREATE SCHEMA \"{name}\""));
    }
    let mut existing = BTreeMap::<String, BTreeSet<String>>::new();
    for row in rows {
        if let (Some(table), Some(column)) = (row.try_get(0)?, row.try_get(1)?) {
            existing.entry(table).or_default().insert(column);
        }
    }
    if !existing.contains_key("positions") {
        statements.push(format!(
            "CREATE TABLE \"{name}\".positions (partition_id integer PRIMARY KEY, position bigint NOT NULL)"
        ));
    }
    for table in &schema.tables {
        let (columns, qualified) = (existing.get(&table.name), &table.qualified);
        if columns.is_none() {
            statements.push(format!(
                "CREATE TABLE {qualified} (key bigint PRIMARY KEY, created_at timestamptz NOT NULL)"
            ));
        }
        let new =
            table.columns.iter().filter(|it| columns.is_none_or(|all| !all.contains(&it.name)));
        let added: Vec<_> =
            new.map(|it| format!("ADD COLUMN \"{}\" {}", it.name, it.kind)).collect();
        if !added.is_empty() {
            statements.push(format!("ALTER TABLE {qualified} {}", added.join(", ")));
        }
    }
    Ok(statements)
}
