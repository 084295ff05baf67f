//! CSV output (RFC 4180) of lists.

use serde_json::Value;

use crate::failure::Failure;
use crate::output::print_line;

/// Prints a header and the rows.
pub(super) fn print_csv(columns: &[&str], rows: &[Value]) -> Result<(), Failure> {
    let text =
        csv(columns, rows).map_err(|error| Failure::Local(format!("cannot write CSV: {error}")))?;
    print_line(text.trim_end_matches("\r\n"))
}

fn csv(columns: &[&str], rows: &[Value]) -> Result<String, Box<dyn std::error::Error>> {
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    writer.write_record(columns)?;
    for row in rows {
        writer.write_record(columns.iter().map(|column| cell(&row[*column])))?;
    }
    Ok(String::from_utf8(writer.into_inner()?)?)
}

/// A leading apostrophe keeps a spreadsheet from evaluating user text as a formula (CSV injection).
fn cell(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) if text.starts_with(['=', '+', '-', '@', '\t', '\r']) => {
            format!("'{text}")
        }
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::csv;

    #[test]
    fn user_text_is_quoted_and_never_a_formula() {
        let rows =
            [json!({"name": "=cmd|' /C calc'!A0", "value": "a \"b\", c"}), json!({"name": 5})];
        assert_eq!(
            csv(&["name", "value"], &rows).unwrap(),
            "name,value\r\n'=cmd|' /C calc'!A0,\"a \"\"b\"\", c\"\r\n5,\r\n"
        );
    }
}
