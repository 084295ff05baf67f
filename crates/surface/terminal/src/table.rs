//! Renders JSON results as tables.

use comfy_table::{ContentArrangement, Table, presets};
use console::{Term, measure_text_width, truncate_str};
use serde_json::Value;

use crate::print::printable;

/// The fields of an object, one a line.
pub fn fields_as_table(json: &Value) -> String {
    let mut table = plain_table();
    for (name, value) in json.as_object().into_iter().flatten() {
        table.add_row([printable(&spaced(name)), cell(value)]);
    }
    table.trim_fmt()
}

/// Rows under a header. On a terminal that is too narrow, each row becomes a block, so that keys are not wrapped and
/// can be copied.
pub fn rows_as_table(columns: &[&str], rows: &[Value]) -> String {
    let terminal = Term::stdout();
    let width = terminal.is_term().then(|| usize::from(terminal.size().1));
    table_within(width, columns, rows)
}

/// The same, with texts in the last column that are cut where the terminal is too narrow for them.
pub fn rows_as_cut_table(columns: &[&str], rows: &[Value]) -> String {
    let terminal = Term::stdout();
    let width = terminal.is_term().then(|| usize::from(terminal.size().1));
    cut_table_within(width, columns, rows)
}

/// Minimum width of a truncated column. With less room, its text wraps to the next line.
const CUT_WIDTH_MIN: usize = 40;

fn cut_table_within(width: Option<usize>, columns: &[&str], rows: &[Value]) -> String {
    let (Some(width), Some(last)) = (width, columns.last()) else {
        return table_within(width, columns, rows);
    };
    let text_of = |row: &Value| cell(&row[*last]).trim_end().to_owned();
    let longest = rows.iter().map(|row| measure_text_width(&text_of(row))).max().unwrap_or(0);
    let widest = as_table(columns, rows).lines().map(measure_text_width).max().unwrap_or(0);
    let room = width.saturating_sub(widest.saturating_sub(longest));
    if widest <= width {
        return as_table(columns, rows);
    }
    let room = if room < CUT_WIDTH_MIN { room + width } else { room };
    let mut rows = rows.to_vec();
    for row in &mut rows {
        row[*last] = truncate_str(&text_of(row), room, "...").into();
    }
    as_table(columns, &rows)
}

fn table_within(width: Option<usize>, columns: &[&str], rows: &[Value]) -> String {
    let table = as_table(columns, rows);
    let widest = table.lines().map(measure_text_width).max().unwrap_or(0);
    if width.is_none_or(|width| widest <= width) { table } else { as_blocks(columns, rows) }
}

/// Each row as lines of names and values; what is empty is left out.
fn as_blocks(columns: &[&str], rows: &[Value]) -> String {
    let block = |row: &Value| {
        let mut table = plain_table();
        for name in columns.iter().filter(|name| !cell(&row[**name]).is_empty()) {
            table.add_row([spaced(name), cell(&row[*name])]);
        }
        table.trim_fmt()
    };
    rows.iter().map(block).collect::<Vec<_>>().join("\n\n")
}

fn as_table(columns: &[&str], rows: &[Value]) -> String {
    let mut table = plain_table();
    table.set_header(columns.iter().map(|name| spaced(name).to_uppercase()));
    for row in rows {
        table.add_row(columns.iter().map(|name| cell(&row[*name])));
    }
    table.trim_fmt()
}

fn plain_table() -> Table {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_content_arrangement(ContentArrangement::Disabled);
    table
}

fn cell(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => printable(text),
        other => printable(&other.to_string()),
    }
}

/// `processInstanceKey` as `process instance key`.
fn spaced(name: &str) -> String {
    let mut words = String::with_capacity(name.len() + 4);
    for letter in name.chars() {
        if letter.is_uppercase() {
            words.push(' ');
        }
        words.extend(letter.to_lowercase());
    }
    words
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn names_are_spaced_for_people() {
        assert_eq!(spaced("processInstanceKey"), "process instance key");
    }

    #[test]
    fn control_characters_are_escaped() {
        let rows = [json!({"why": "a\u{1b}[31mb\0\r", "value": ["\u{7f}\u{9b}"]})];
        let table = cut_table_within(Some(80), &["value", "why"], &rows);
        assert!(table.ends_with(r#"["\u007f\u009b"]  a\u001b[31mb\u0000\u000d"#), "{table}");
    }

    #[test]
    fn nothing_is_broken_where_a_table_does_not_fit() {
        let key = "2251799813685263";
        let rows = [json!({"jobKey": key, "type": "charge-card"}), json!({"jobKey": "1"})];
        let table = |width| table_within(width, &["jobKey", "type"], &rows);
        assert_eq!(table(None).lines().count(), 3, "a pipe has one line a row");
        assert_eq!(table(Some(80)), table(None));
        let blocks = table(Some(25));
        assert_eq!(blocks.lines().count(), 4, "{blocks}");
        assert!(blocks.lines().any(|line| line.ends_with(key)), "{blocks}");
    }

    #[test]
    fn long_texts_are_cut_where_they_do_not_fit() {
        let rows =
            [json!({"key": "2251799813685263", "why": "it is ".repeat(20)}), json!({"key": "1"})];
        for (terminal, longest) in [(80, 80), (50, 100)] {
            let table = cut_table_within(Some(terminal), &["key", "why"], &rows);
            assert!(table.lines().count() == 3 && table.contains("..."), "{table}");
            assert!(table.lines().all(|line| measure_text_width(line) <= longest), "{table}");
        }
        assert!(!cut_table_within(None, &["key", "why"], &rows).contains("..."));
    }

    #[test]
    fn a_list_shows_the_chosen_columns_in_order() {
        let rows = [json!({"key": "1", "type": "pay", "hidden": true}), json!({"key": "22"})];
        let table = rows_as_table(&["type", "key"], &rows);
        let lines: Vec<Vec<&str>> =
            table.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(lines, [vec!["TYPE", "KEY"], vec!["pay", "1"], vec!["22"]]);
    }
}
