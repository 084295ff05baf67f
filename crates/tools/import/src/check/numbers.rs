//! Numbers that the cluster cannot store: it has 64-bit integers and doubles.

use skep_rest_model::hierarchy::{Hierarchy, RawObject};

use crate::tree::members;

/// Every decimal of up to this many digits survives as a double.
const EXACT_DIGITS_MAX: usize = 15;

fn significant_digits(number: &str) -> String {
    let mantissa = number.split(['e', 'E']).next().unwrap_or_default();
    mantissa.replace(['-', '.'], "").trim_matches('0').to_owned()
}

fn is_rounded(number: &str) -> bool {
    let is_short = number.len() <= EXACT_DIGITS_MAX && !number.contains(['e', 'E']);
    if is_short || number.parse::<i64>().is_ok() || number.parse::<u64>().is_ok() {
        return false;
    }
    let stored = number.parse::<f64>().map(|it| format!("{it:e}"));
    stored.is_ok_and(|it| significant_digits(&it) != significant_digits(number))
}

fn has_rounded(json: &str) -> bool {
    let (bytes, mut at) = (json.as_bytes(), 0);
    while let Some(byte) = bytes.get(at) {
        let start = at;
        at += 1;
        if *byte == b'"' {
            while let Some(byte) = bytes.get(at) {
                at += if *byte == b'\\' { 2 } else { 1 };
                if *byte == b'"' {
                    break;
                }
            }
        } else if matches!(byte, b'-' | b'0'..=b'9') {
            at += bytes[at..].iter().take_while(|it| b"0123456789+-.eE".contains(it)).count();
            if is_rounded(&json[start..at]) {
                return true;
            }
        }
    }
    false
}

/// Names each variable of a document with a number that loses digits.
pub(crate) fn of_document(document: Option<&RawObject>) -> Vec<String> {
    let document = document.filter(|it| has_rounded(it.0.get()));
    let rounded = members(document).into_iter().filter(|it| has_rounded(it.1.get()));
    rounded.map(|(name, _)| describe(&format!("the variable '{name}'"))).collect()
}

fn describe(what: &str) -> String {
    format!(
        "{what} has a number with more digits than a double, which is rounded; make it a string"
    )
}

pub(crate) fn of_hierarchy(hierarchy: &Hierarchy) -> Vec<String> {
    let mut documents: Vec<_> = hierarchy.steps.iter().map(|it| &it.variables).collect();
    let mut found = Vec::new();
    for element in &hierarchy.elements {
        documents.push(&element.variables);
        let compensations = element.process.iter().flat_map(|it| &it.compensations);
        documents.extend(compensations.map(|it| &it.variables));
        documents
            .extend(element.user_task.iter().flat_map(|it| &it.change).map(|it| &it.variables));
        let lists = element.multi_instance.iter().flat_map(|it| [&it.items, &it.outputs]);
        if lists.flatten().any(|it| has_rounded(it.0.get())) {
            found.push(describe(&format!("a collection of '{}'", element.element_id)));
        }
    }
    found.extend(documents.into_iter().flat_map(|it| of_document(it.as_ref())));
    found
}

#[cfg(test)]
mod tests {
    use super::has_rounded;

    #[test]
    fn only_a_number_that_loses_digits_is_found() {
        for json in
            ["[1234567890123456.789]", "18446744073709551616001", "1e-999", "-0.10000000000000001"]
        {
            assert!(has_rounded(json), "{json}");
        }
        for json in [
            "[18446744073709551615, -9223372036854775808, 0.30000000000000004, 1.0E23, 12.50000000000000000000]",
            r#"{"a\\": "\" 1234567890123456.789", "b": [true, false, 0e0]}"#,
        ] {
            assert!(!has_rounded(json), "{json}");
        }
    }
}
