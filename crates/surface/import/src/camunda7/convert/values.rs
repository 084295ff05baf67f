//! The JSON form of a typed value.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::Converter;
use crate::camunda7::BinaryVariables;
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::{Date, Variable};

impl Converter<'_> {
    /// The JSON text of a variable; `None` if it is left out. Numbers stay as the source has written them.
    pub(super) fn value(&mut self, variable: &Variable) -> Read<Option<String>> {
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
            "Bytes" | "File" => return self.binary(variable, raw),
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
                self.warn(format!("the Java object '{name}' becomes its XML text"));
                raw.to_owned()
            }
            "Object" => return self.binary(variable, raw),
            _ => return Err(blocked(&format!("has the unknown type {kind}"))),
        };
        Ok(Some(json))
    }

    /// `raw` is the Base64 text of a serialized object.
    fn binary(&mut self, variable: &Variable, raw: &str) -> Read<Option<String>> {
        let (name, info) = (&variable.name, &variable.value_info);
        let kind = variable.r#type.as_deref().unwrap_or_default();
        let what = match kind {
            "Object" => "serialized Java object",
            "File" => "file",
            _ => "byte array",
        };
        match self.binary_variables {
            BinaryVariables::Block => Err(Fault::Blocked(format!(
                "its variable '{name}' is a {what}, which has no JSON form. Store it as JSON in the source, or pass \
                 --binary-variables base64 or omit"
            ))),
            BinaryVariables::Omit => {
                self.warn(format!("the {what} '{name}' is left out"));
                Ok(None)
            }
            BinaryVariables::Base64 => {
                self.warn(format!("the {what} '{name}' becomes Base64 text"));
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
    }
}
