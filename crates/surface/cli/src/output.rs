//! Results on stdout: a table for people or JSON for programs.
//!
//! The JSON follows the REST v2 vocabulary: camelCase names, keys as decimal strings (they do not
//! fit into the numbers of every JSON reader). Fields are only ever added.

use std::process::ExitCode;

use clap::ValueEnum;
use serde_json::{Value, json};
use skep_terminal::table::fields_as_table;

pub(crate) use skep_terminal::print::{is_gone, note, print_line};
pub(crate) use skep_terminal::table::{rows_as_cut_table, rows_as_table};

use crate::failure::Failure;
use crate::hints::placed;

/// How results are printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Table,
    Json,
}

impl Format {
    /// Prints one thing: its fields, one a line, or the JSON object.
    pub(crate) fn record(self, json: &Value) -> Result<(), Failure> {
        match self {
            Self::Json => self.json(json),
            Self::Table => print_line(&fields_as_table(json)),
        }
    }

    /// Prints many things of one kind: a row each, or a JSON array. `columns` are the field names
    /// that the table shows.
    pub(crate) fn list(self, columns: &[&str], rows: &[Value]) -> Result<(), Failure> {
        match self {
            Self::Json => self.json(&Value::Array(rows.to_vec())),
            Self::Table => print_line(&rows_as_table(columns, rows)),
        }
    }

    /// Prints a sentence for people, or the JSON object for programs.
    pub(crate) fn done(self, sentence: &str, json: &Value) -> Result<(), Failure> {
        match self {
            Self::Json => self.json(json),
            Self::Table => print_line(&placed(sentence)),
        }
    }

    /// Prints why a command failed on stderr, and answers its exit code.
    pub(crate) fn failed(self, failure: &Failure) -> ExitCode {
        let message = placed(failure.message().trim_end());
        let advice = placed(failure.advice());
        match self {
            _ if matches!(failure, Failure::Said(_)) => {}
            Self::Table => note!("error: {message}\n{advice}"),
            Self::Json => {
                let error = json!({"kind": failure.kind(), "message": message, "advice": advice});
                note!("{}", json!({"error": error}));
            }
        }
        ExitCode::from(failure.exit_code())
    }

    fn json(self, json: &Value) -> Result<(), Failure> {
        print_line(&format!("{json:#}"))
    }
}

/// An optional field of a response as text.
pub(crate) fn or_empty(field: Option<impl ToString>) -> String {
    field.map(|it| it.to_string()).unwrap_or_default()
}

/// The columns, with `tenant` as the second one if an item's `tenantId` is not the default tenant.
pub(crate) fn with_tenant_column<'a>(
    columns: &[&'a str],
    items: &[Value],
    tenant: &'a str,
) -> Vec<&'a str> {
    let mut tenants = items.iter().filter_map(|item| item["tenantId"].as_str());
    let mut columns = columns.to_vec();
    if tenants.any(|id| !id.is_empty() && id != skep_protocol::DEFAULT_TENANT) {
        columns.insert(1, tenant);
    }
    columns
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_tenant_adds_the_column() {
        let items = [json!({}), json!({"tenantId": "<default>"}), json!({"tenantId": "acme"})];
        assert_eq!(with_tenant_column(&["a", "b"], &items[..2], "tenant"), ["a", "b"]);
        assert_eq!(with_tenant_column(&["a", "b"], &items, "tenant"), ["a", "tenant", "b"]);
    }
}
