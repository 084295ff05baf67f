//! Tables, one for each kind of thing that has a life: a row says how it is, and since when. They are made of the tables
//! of records, and learn the columns of later releases.

use skep_protocol::fields::Field;
use skep_protocol::{Payload, ValueType};

use crate::filter::EXAMPLES;

/// What has a table.
const ENTITIES: [ValueType; 14] = [
    ValueType::Process,
    ValueType::ProcessInstance,
    ValueType::Job,
    ValueType::Incident,
    ValueType::Variable,
    ValueType::UserTask,
    ValueType::Timer,
    ValueType::Message,
    ValueType::MessageSubscription,
    ValueType::ProcessMessageSubscription,
    ValueType::Decision,
    ValueType::DecisionRequirements,
    ValueType::DecisionEvaluation,
    ValueType::Form,
];

/// Columns of every table: name, type, and where a record has it.
const COMMON: [(&str, &str, &str); 4] = [
    ("partition_id", "integer", "(record->>'partitionId')::integer"),
    ("intent", "text", "record->>'intent'"),
    ("position", "bigint", "(record->>'position')::bigint"),
    ("updated_at", "timestamptz", "to_timestamp((record->>'timestamp')::bigint / 1000.0)"),
];

/// The tables of one schema, and the statement that writes to them.
pub(super) struct Schema {
    pub(super) name: String,
    pub(super) tables: Vec<Table>,
    /// Applies records to all tables. It needs no temporary table, which a pooler would lose. Its parameters:
    ///
    /// 1. the records as JSON texts,
    /// 2. the position up to which records are duplicates,
    /// 3. for each restore the position at which its timeline begins,
    /// 4. and the highest key in its backup.
    pub(super) upsert: String,
}

pub(super) struct Table {
    pub(super) name: String,
    /// Schema and name, quoted.
    pub(super) qualified: String,
    /// All but `key` and `created_at`.
    pub(super) columns: Vec<Column>,
}

impl Schema {
    /// The tables in a schema of this name.
    pub(super) fn new(name: &str) -> Result<Self, String> {
        let is_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
        if name.is_empty()
            || !name.chars().all(is_name)
            || name.starts_with(|c: char| c.is_ascii_digit())
        {
            return Err(format!(
                "schema: '{name}' must consist of lowercase letters, digits and underscores"
            ));
        }
        let mut tables = Vec::new();
        let mut statement =
            "WITH staged AS (SELECT record FROM unnest($1::text[]::jsonb[]) AS record \
             WHERE (record->>'position')::bigint > $2)"
                .to_owned();
        for example in EXAMPLES.iter().filter(|it| ENTITIES.contains(&it.value_type())) {
            let table = example.value_type().name().to_lowercase();
            let qualified = format!("\"{name}\".\"{table}\"");
            let table = Table { name: table, qualified, columns: columns(example) };
            statement +=
                &format!(",\nwrite_{} AS ({})", table.name, upsert(&table, example.value_type()));
            tables.push(table);
        }
        Ok(Self { name: name.to_owned(), tables, upsert: statement + "\nSELECT 1" })
    }
}

pub(super) struct Column {
    pub(super) name: String,
    pub(super) kind: &'static str,
    /// Where a record has it.
    source: String,
}

fn columns(example: &Payload) -> Vec<Column> {
    let common = COMMON.iter().map(|(name, kind, source)| Column {
        name: (*name).to_owned(),
        kind,
        source: (*source).to_owned(),
    });
    let mut columns: Vec<Column> = common.collect();
    example.fields().visit(&mut |name, field| {
        let value = format!("record->'value'->>'{name}'");
        let (kind, source) = match field {
            Field::Text(_) | Field::Value(_) | Field::RecordTenant | Field::ItemKey => {
                ("text", value)
            }
            Field::Key(_) => ("bigint", format!("nullif(({value})::bigint, -1)")),
            Field::Integer(_) | Field::Number(_) => ("bigint", format!("({value})::bigint")),
            Field::Flag(_) => ("boolean", format!("({value})::boolean")),
            Field::Document(_)
            | Field::Bytes(_)
            | Field::Texts(_)
            | Field::Names(_)
            | Field::Each(..)
            | Field::EachOfType(..)
            | Field::Headers(_)
            | Field::Keys(_)
            | Field::SmallNumbers(_)
            | Field::ManyBytes(_)
            | Field::ElementPath(_)
            | Field::DefinitionPath(_)
            | Field::CallPath(_)
            | Field::Records(_)
            | Field::Record(_)
            | Field::Command(..) => ("jsonb", format!("record->'value'->'{name}'")),
        };
        columns.push(Column { name: snake(name), kind, source });
    });
    columns
}

/// Writes the last staged event of each entity, unless its row is newer.
///
/// A restore assigns the keys above its backup's highest one again. The row of such a key from before the restore
/// describes another entity, so its `created_at` is replaced, too.
fn upsert(table: &Table, value_type: ValueType) -> String {
    let Table { qualified, columns, .. } = table;
    let list =
        |text: fn(&Column) -> String| columns.iter().map(text).collect::<Vec<_>>().join(", ");
    let names = list(|it| format!("\"{}\"", it.name));
    let sources = list(|it| format!("{} AS \"{}\"", it.source, it.name));
    let set = list(|it| format!("\"{0}\" = excluded.\"{0}\"", it.name));
    format!(
        "INSERT INTO {qualified} AS known (key, created_at, {names}) SELECT DISTINCT ON (key) key, created_at, {names} FROM \
         (SELECT (record->>'key')::bigint AS key, min(to_timestamp((record->>'timestamp')::bigint / 1000.0)) OVER \
         (PARTITION BY record->'key') AS created_at, {sources} FROM staged WHERE record->>'valueType' = '{}' AND \
         record->>'recordType' = 'EVENT' AND record->>'key' <> '-1') AS events ORDER BY key, position DESC \
         ON CONFLICT (key) DO UPDATE SET {set}, created_at = CASE WHEN EXISTS \
         (SELECT FROM unnest($3::bigint[], $4::bigint[]) AS restore (start, last_key) WHERE known.key > last_key \
         AND known.position <= start AND excluded.position > start) THEN excluded.created_at ELSE known.created_at END \
         WHERE known.position < excluded.position",
        value_type.name()
    )
}

/// `bpmnProcessId` as SQL has it.
fn snake(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() {
            snake.push('_');
        }
        snake.push(letter.to_ascii_lowercase());
    }
    snake
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn no_table_has_a_column_twice() {
        for example in EXAMPLES.iter().filter(|it| ENTITIES.contains(&it.value_type())) {
            let columns = columns(example);
            let names: BTreeSet<_> = columns.iter().map(|column| &column.name).collect();
            assert_eq!(names.len(), columns.len(), "{}", example.value_type().name());
            assert!(
                !names.contains(&"key".to_owned()) && !names.contains(&"created_at".to_owned())
            );
        }
    }

    #[test]
    fn names_of_schemas_become_no_sql() {
        for name in ["", "a b", "a;drop", "A", "1a", "ä"] {
            assert!(Schema::new(name).is_err(), "{name}");
        }
        assert!(Schema::new("skep_2").is_ok());
    }
}
