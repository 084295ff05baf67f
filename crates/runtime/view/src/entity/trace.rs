//! The inputs, matched rules and result of a decision as JSON.

use std::fmt::Write;

use skep_feel::MsgpackError;
use skep_feel::msgpack::{append_json, append_json_text};
use skep_protocol::{EvaluatedInputRecord, MatchedRuleRecord};

/// A stored value as JSON text.
///
/// # Errors
/// If the bytes are not valid MessagePack.
pub fn value(bytes: &[u8]) -> Result<String, MsgpackError> {
    if bytes.is_empty() {
        return Ok("null".to_owned());
    }
    let mut json = String::new();
    append_json(bytes, &mut json)?;
    Ok(json)
}

/// The inputs of a decision table, a JSON array.
///
/// # Errors
/// If a value is not valid MessagePack.
pub fn inputs(inputs: &[EvaluatedInputRecord]) -> Result<String, MsgpackError> {
    list(inputs, |input, json| {
        text("{\"inputId\":", &input.input_id, json);
        text(",\"inputName\":", &input.input_name, json);
        text(",\"inputValue\":", &value(&input.input_value)?, json);
        Ok(())
    })
}

/// The rules that matched with their outputs, a JSON array.
///
/// # Errors
/// If a value is not valid MessagePack.
pub fn rules(rules: &[MatchedRuleRecord]) -> Result<String, MsgpackError> {
    list(rules, |rule, json| {
        let index = rule.rule_index;
        let outputs = list(&rule.evaluated_outputs, |output, json| {
            text("{\"outputId\":", &output.output_id, json);
            text(",\"outputName\":", &output.output_name, json);
            text(",\"outputValue\":", &value(&output.output_value)?, json);
            text(",\"ruleId\":", &rule.rule_id, json);
            let _ = write!(json, ",\"ruleIndex\":{index}");
            Ok(())
        })?;
        text("{\"ruleId\":", &rule.rule_id, json);
        let _ = write!(json, ",\"ruleIndex\":{index},\"evaluatedOutputs\":{outputs}");
        Ok(())
    })
}

/// An array of objects; `write` leaves each open.
fn list<T>(
    items: &[T],
    write: impl Fn(&T, &mut String) -> Result<(), MsgpackError>,
) -> Result<String, MsgpackError> {
    let mut json = "[".to_owned();
    for (index, item) in items.iter().enumerate() {
        if index > 0 {
            json.push(',');
        }
        write(item, &mut json)?;
        json.push('}');
    }
    json.push(']');
    Ok(json)
}

fn text(before: &str, text: &str, json: &mut String) {
    json.push_str(before);
    append_json_text(text, json);
}
