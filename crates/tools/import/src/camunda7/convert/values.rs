//! The JSON form of a typed value.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::Converter;
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::{Date, Variable};
use crate::camunda7::{BinaryVariables, java};

impl Converter<'_> {
    /// The JSON text of a variable; `None` if it is left out.
    pub(super) fn value(&mut self, variable: &Variable) -> Read<Option<String>> {
        let name = &variable.name;
        let Some(json) = self.unmapped(variable)? else { return Ok(None) };
        if self.values.mappings.has(name) {
            self.notes.derived.insert(format!("mapped variable '{name}'"));
        }
        let mapped = self.values.mappings.apply(name, json);
        mapped.map(Some).map_err(|cause| {
            Fault::Blocked(format!(
                "the mapping of its variable '{name}' fails: {cause}. Correct --map-variable"
            ))
        })
    }

    /// Numbers stay as the source has written them.
    fn unmapped(&mut self, variable: &Variable) -> Read<Option<String>> {
        let (name, kind) = (&variable.name, variable.r#type.as_deref().unwrap_or("Null"));
        let blocked = |cause: &str| {
            Fault::Blocked(format!(
                "its variable '{name}' {cause}. Change or delete it in the source"
            ))
        };
        if let Some(error) = &variable.error_message {
            return Err(blocked(&format!("cannot be read: {error}")));
        }
        let raw = variable.value.as_deref().map_or("null", RawValue::get);
        let text = || serde_json::from_str::<String>(raw).map_err(|_| blocked("has no text"));
        let format = variable.value_info["serializationDataFormat"].as_str().unwrap_or_default();
        let json = match kind {
            "Bytes" | "File" => return self.binary(variable, raw, "has no JSON form"),
            _ if raw == "null" => raw.to_owned(),
            "Double" if raw.starts_with('"') => return Err(blocked("is no finite number")),
            "String" | "Boolean" | "Short" | "Integer" | "Long" | "Double" | "Xml" => {
                raw.to_owned()
            }
            "Date" => json!(Date::try_from(text()?).map_err(|it| blocked(&it))?.text()).to_string(),
            "Json" | "Object" if kind == "Json" || format.contains("json") => {
                let parsed = RawValue::from_string(text()?);
                parsed.map_err(|_| blocked("is no valid JSON"))?.get().to_owned()
            }
            "Object" if format.contains("xml") => {
                if !self.values.mappings.has(name) {
                    self.alter(name, format!("the Java object '{name}' becomes its XML text"));
                }
                raw.to_owned()
            }
            "Object" => {
                let bytes = STANDARD.decode(text()?).map_err(|_| "is no Base64 text".to_owned());
                let offset_ms = self.snapshot.start_time.map(|it| it.offset_ms);
                match bytes.and_then(|it| java::read(&it, offset_ms)) {
                    Ok(java::Object { custom: Some(class), .. })
                        if !self.values.mappings.has(name) =>
                    {
                        let cause = format!(
                            "has a {class}; --map-variable '{name}=value' imports its fields"
                        );
                        return self.binary(variable, raw, &cause);
                    }
                    Ok(object) => RawValue::from_string(object.json)
                        .map_err(|_| blocked("is damaged"))?
                        .get()
                        .to_owned(),
                    Err(cause) => return self.binary(variable, raw, &cause),
                }
            }
            _ => return Err(blocked(&format!("has the unknown type {kind}"))),
        };
        Ok(Some(json))
    }

    /// Notes a variable whose value is not what the model may expect.
    fn alter(&mut self, name: &str, warning: String) {
        self.warn(warning);
        self.output.altered.insert(name.to_owned());
        self.notes.derived.insert(format!("form of the variable '{name}'"));
    }

    /// `raw` is the Base64 text of a serialized object.
    fn binary(&mut self, variable: &Variable, raw: &str, cause: &str) -> Read<Option<String>> {
        let (name, info) = (&variable.name, &variable.value_info);
        let kind = variable.r#type.as_deref().unwrap_or_default();
        let what = match kind {
            "Object" => "serialized Java object",
            "File" => "file",
            _ => "byte array",
        };
        let remedy = if kind == "Object" { format!(", because it {cause}") } else { String::new() };
        match self.values.binary_variables {
            _ if self.values.mappings.has(name) => {
                if kind == "Object" {
                    self.warn(format!(
                        "the {what} '{name}' {cause}, so its mapping gets Base64 text"
                    ));
                }
            }
            BinaryVariables::Block => {
                return Err(Fault::Blocked(format!(
                    "its variable '{name}' is a {what}, which {cause}. Store it as JSON in the source, map it with \
                     --map-variable, or pass --binary-variables base64 or omit"
                )));
            }
            BinaryVariables::Omit => {
                self.alter(name, format!("the {what} '{name}' is left out{remedy}"));
                return Ok(None);
            }
            BinaryVariables::Base64 => {
                self.alter(name, format!("the {what} '{name}' becomes Base64 text{remedy}"))
            }
        }
        let content = self.snapshot.contents.get(&variable.id);
        let content = Value::from(content.map(|bytes| STANDARD.encode(bytes)));
        Ok(Some(match kind {
            "Object" => raw.to_owned(),
            "File" => json!({
                "filename": info["filename"],
                "mimeType": info["mimeType"],
                "encoding": info["encoding"],
                "contentBase64": content,
            })
            .to_string(),
            _ => content.to_string(),
        }))
    }
}
