//! Finds document references in JSON text.
//!
//! It scans tokens, because `serde_json` recurses: JSON inside a string can have any depth, and a reference that is
//! missed does not protect its document from erasure.

use serde_json::Deserializer;

/// The member that makes an object a reference.
pub(super) const MARKER: &str = "camunda.document.type";

/// The members of an open object that matter to a reference.
#[derive(Default)]
struct Object {
    /// The number of open objects, with this one.
    depth: usize,
    has_marker: bool,
    id: Option<String>,
    hash: String,
}

/// The id and the content hash of each reference in a value.
pub(super) fn references(json: &str) -> Vec<(String, String)> {
    let (mut found, mut embedded) = (Vec::new(), Vec::new());
    if json.contains(MARKER) {
        scan(json, &mut found, &mut embedded);
    }
    while let Some(text) = embedded.pop() {
        scan(&text, &mut found, &mut embedded);
    }
    found
}

/// Adds the references of one text to `found`. Some workers pass JSON as a string: those go to `embedded`.
fn scan(mut rest: &str, found: &mut Vec<(String, String)>, embedded: &mut Vec<String>) {
    // Only objects with one of the members, so that nesting alone takes no memory.
    let (mut objects, mut depth) = (Vec::<Object>::new(), 0_usize);
    while let Some(at) = rest.find(['{', '}', '"']) {
        rest = &rest[at..];
        if let Some(after) = rest.strip_prefix('{') {
            (rest, depth) = (after, depth + 1);
            continue;
        }
        if let Some(after) = rest.strip_prefix('}') {
            let closed = objects.pop_if(|it| it.depth == depth).filter(|it| it.has_marker);
            found.extend(closed.and_then(|it| Some((it.id?, it.hash))));
            (rest, depth) = (after, depth.saturating_sub(1));
            continue;
        }
        // Otherwise it is no JSON.
        let Some(text) = take_string(&mut rest) else { return };
        match (text.as_str(), rest.trim_start().strip_prefix(':')) {
            (name @ (MARKER | "documentId" | "contentHash"), Some(value)) => {
                let mut object = objects.pop_if(|it| it.depth == depth).unwrap_or_default();
                let value = take_string(&mut value.trim_start());
                match name {
                    MARKER => object.has_marker = true,
                    "documentId" => object.id = value,
                    _ => object.hash = value.unwrap_or_default(),
                }
                objects.push(Object { depth, ..object });
            }
            (_, None) if text.contains(MARKER) => embedded.push(text),
            _ => {}
        }
    }
}

/// Takes the JSON string that a text starts with.
fn take_string(rest: &mut &str) -> Option<String> {
    let mut strings =
        Deserializer::from_str(Some(*rest).filter(|it| it.starts_with('"'))?).into_iter();
    let text = strings.next()?.ok()?;
    *rest = &rest[strings.byte_offset()..];
    Some(text)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn reference(id: &str) -> Value {
        json!({MARKER: "camunda", "documentId": id, "contentHash": "h"})
    }

    #[test]
    fn a_reference_is_found_at_any_depth() {
        for (open, close) in [("[", "]"), (r#"{"a":"#, "}")] {
            let [open, close] = [open, close].map(|it| it.repeat(100_000));
            let deep = format!("{open}{}{close}", reference("a"));
            let in_string = json!([deep]).to_string();
            for json in [json!(in_string).to_string(), in_string, deep] {
                assert_eq!(references(&json), [("a".into(), "h".into())]);
            }
        }
    }

    #[test]
    fn references_are_found_in_lists_objects_and_texts() {
        let value = json!({
            "files": [reference("a"), {"inner": reference("b")}],
            "text": format!("{:#}", reference("c")),
            "short": {MARKER: "camunda", "documentId": "d"},
            "around": {"documentId": "e\"}ä", "metadata": {"documentId": "no"}, "contentHash": "h", MARKER: 1},
            "other": {"documentId": "no", "note": MARKER, "child": {MARKER: "camunda"}},
            "number": {MARKER: "camunda", "documentId": 7, "next": "no"},
            "broken": format!("}}}} {{\"documentId\": \"no\", \"{MARKER}"),
        });
        let mut found = references(&value.to_string());
        found.sort();
        let expected = [("a", "h"), ("b", "h"), ("c", "h"), ("d", ""), ("e\"}ä", "h")];
        assert_eq!(found, expected.map(|(id, hash)| (id.to_owned(), hash.to_owned())));
    }
}
