//! Results on stdout: a table for people or JSON for programs.
//!
//! The JSON follows the REST v2 vocabulary: camelCase names, keys as decimal strings (they do not
//! fit into the numbers of every JSON reader). Fields are only ever added.

use std::process::ExitCode;
use std::sync::OnceLock;

use clap::ValueEnum;
use serde_json::{Value, json};

use crate::failure::Failure;
use crate::print::{note, print_line, printable};
use crate::systemd::Priority;
use crate::table::{fields_as_table, rows_as_table};

static HINT_REWRITER: OnceLock<fn(&str) -> String> = OnceLock::new();

/// Sets the function that completes the commands recommended in messages. Only the binary knows all their options.
pub fn set_hint_rewriter(rewrite: fn(&str) -> String) {
    HINT_REWRITER.get_or_init(|| rewrite);
}

fn placed(text: &str) -> String {
    HINT_REWRITER.get().map_or_else(|| text.to_owned(), |rewrite| rewrite(text))
}

/// How results are printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "clap would print the comments of the variants in every help text")]
pub enum Format {
    Table,
    Json,
}

impl Format {
    /// Prints one object: a field on each line, or JSON.
    pub fn record(self, json: &Value) -> Result<(), Failure> {
        match self {
            Self::Json => self.json(json),
            Self::Table => print_line(&fields_as_table(json)),
        }
    }

    /// Prints a list: a table of the fields in `columns`, or a JSON array.
    pub fn list(self, columns: &[&str], rows: &[Value]) -> Result<(), Failure> {
        match self {
            Self::Json => self.json(&Value::Array(rows.to_vec())),
            Self::Table => print_line(&rows_as_table(columns, rows)),
        }
    }

    /// Prints a sentence for people, or the JSON object for programs.
    pub fn done(self, sentence: &str, json: &Value) -> Result<(), Failure> {
        match self {
            Self::Json => self.json(json),
            Self::Table => print_line(&printable(&placed(sentence))),
        }
    }

    /// Prints a failure on stderr, and returns its exit code.
    pub fn failed(self, failure: &Failure) -> ExitCode {
        let message = placed(failure.message().trim_end());
        let advice = placed(failure.advice());
        let text = match self {
            Self::Table => format!("error: {}\n{advice}", printable(&message)),
            Self::Json => {
                let error = json!({"kind": failure.kind(), "message": message, "advice": advice});
                json!({"error": error}).to_string()
            }
        };
        if !matches!(failure, Failure::Said(_)) {
            note!("{}", Priority::Error.for_stderr(text));
        }
        ExitCode::from(failure.exit_code())
    }

    fn json(self, json: &Value) -> Result<(), Failure> {
        print_line(&format!("{json:#}"))
    }
}

/// The text as one shell word.
pub fn quoted(text: &str) -> String {
    // Only a NUL cannot be quoted, and no argument contains one.
    shlex::try_quote(text).map_or_else(|_| text.to_owned(), Into::into)
}
