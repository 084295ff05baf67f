//! Parses JSON with a chosen depth limit: variables may be nested more deeply than `serde_json` allows by default.

use serde::Deserialize;
use serde_json::{Deserializer, Value};

/// `None` when the text is not JSON, or is nested more deeply than this.
pub(crate) fn parse(text: &str, depth_max: usize) -> Option<Value> {
    if depth(text) > depth_max {
        return None;
    }
    let mut parser = Deserializer::from_str(text);
    parser.disable_recursion_limit();
    let value = Value::deserialize(&mut parser).ok()?;
    parser.end().ok().map(|()| value)
}

fn depth(text: &str) -> usize {
    let (mut depth, mut deepest, mut is_quoted) = (0_usize, 0, false);
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' if is_quoted => _ = bytes.next(),
            b'"' => is_quoted = !is_quoted,
            b'[' | b'{' if !is_quoted => depth += 1,
            b']' | b'}' if !is_quoted => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    deepest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brackets_in_strings_are_not_nesting() {
        let text = r#"{"a": ["\"[[[", "\\"], "b": {}}"#;
        assert!(parse(text, 2).is_some() && parse(text, 1).is_none());
        assert_eq!(parse("1 2", 1), None);
    }
}
