//! Finds the numbers in tool calls that parsing would change.

use serde_json::Value;

use crate::data::precision::inexact_numbers;

/// `body` is the parsed `text`. Anthropic's arguments are part of that JSON, and OpenAI's are JSON in a string.
pub(crate) fn inexact_argument<'a>(text: &'a str, body: &'a Value) -> Option<&'a str> {
    let calls = body["choices"][0]["message"]["tool_calls"].as_array().into_iter().flatten();
    let items = body["output"].as_array().into_iter().flatten();
    let functions = calls.map(|it| &it["function"]).chain(items);
    let arguments = functions.filter_map(|it| it["arguments"].as_str());
    arguments.chain(body.is_object().then_some(text)).flat_map(inexact_numbers).next()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_number_that_loses_whole_digits_is_found() {
        for (number, is_lost) in [
            ("12345678901234567890.5", true),
            ("-18446744073709551617", true),
            ("12345678901234567890", false),
            ("18446744073709551616", false),
            ("6.022e23", false),
            ("0.12345678901234567890123", false),
            (r#""a\" 12345678901234567890.5""#, false),
        ] {
            let arguments = format!(r#"{{"n":{number}}}"#);
            let call = json!({"arguments": arguments});
            for text in [
                json!({"choices": [{"message": {"tool_calls": [{"function": call}]}}]}).to_string(),
                json!({"output": [call]}).to_string(),
                format!(r#"{{"content":[{{"input":{arguments}}}]}}"#),
            ] {
                let body: Value = serde_json::from_str(&text).unwrap();
                assert_eq!(inexact_argument(&text, &body), is_lost.then_some(number), "{text}");
            }
        }
    }
}
