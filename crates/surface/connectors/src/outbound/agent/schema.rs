//! Validates what a model sends against a JSON Schema. Most providers only ask their models to follow it.

use boon::{Compiler, Schemas, SchemeUrlLoader};
use serde_json::Value;

/// The validator names each schema by a URL.
const URL: &str = "https://skep.invalid/schema";

/// The first violation, on one line.
///
/// # Errors
/// Why the schema itself is invalid.
pub(super) fn violation(schema: &Value, value: &Value) -> Result<Option<String>, String> {
    let (mut compiler, mut schemas) = (Compiler::new(), Schemas::new());
    // The default loader would read the file that a `$ref` names.
    compiler.use_loader(Box::new(SchemeUrlLoader::new()));
    compiler.add_resource(URL, schema.clone()).map_err(|it| it.to_string())?;
    let index = compiler.compile(URL, &mut schemas).map_err(|it| one_line(&format!("{it:#}")))?;
    let error = schemas.validate(value, index).err();
    Ok(error.map(|it| one_line(&it.causes.first().unwrap_or(&it).to_string())))
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_schema_cannot_refer_to_a_file() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "{}").unwrap();
        let url = url::Url::from_file_path(file.path()).unwrap();
        let error = violation(&json!({"$ref": url.as_str()}), &json!(1)).unwrap_err();
        assert!(error.contains("unsupported scheme"), "{error}");
    }
}
