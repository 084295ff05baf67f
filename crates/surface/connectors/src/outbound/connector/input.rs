//! The input of a job, by dotted paths. A static value of a model is text, and an empty one is absent. Errors never quote a
//! value, which may be a secret.

use std::time::Duration;

use serde_json::Value;

use crate::data::precision::inexact_numbers;
use crate::data::{feel, media};

pub(crate) struct Input(pub(crate) Value);

impl Input {
    /// Null if it is absent.
    pub(crate) fn get(&self, path: &str) -> &Value {
        let value = path.split('.').fold(&self.0, |value, key| &value[key]);
        if value == "" { &Value::Null } else { value }
    }

    pub(crate) fn text(&self, path: &str) -> Result<Option<String>, String> {
        match self.get(path) {
            Value::Null => Ok(None),
            Value::Array(_) | Value::Object(_) => Err(invalid(path, "text")),
            scalar => Ok(Some(media::plain(scalar))),
        }
    }

    pub(crate) fn required(&self, path: &str) -> Result<String, String> {
        self.text(path)?
            .ok_or_else(|| format!("the input '{path}' is missing or null; set it in the model"))
    }

    /// Parses the trimmed text. `expected` names the valid values in the error.
    pub(crate) fn parsed<T>(
        &self,
        path: &str,
        expected: &str,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Result<Option<T>, String> {
        let Some(text) = self.text(path)? else { return Ok(None) };
        parse(text.trim()).map(Some).ok_or_else(|| invalid(path, expected))
    }

    pub(crate) fn flag(&self, path: &str) -> Result<bool, String> {
        Ok(self
            .parsed(path, "true or false", |it| it.to_lowercase().parse().ok())?
            .unwrap_or(false))
    }

    pub(crate) fn count(&self, path: &str) -> Result<Option<u64>, String> {
        let parse = |text: &str| text.parse::<u32>().ok().filter(|it| *it > 0).map(u64::from);
        self.parsed(path, "a whole number above 0", parse)
    }

    pub(crate) fn seconds(&self, path: &str) -> Result<Option<Duration>, String> {
        let parse = |text: &str| Duration::try_from_secs_f64(text.parse().ok()?).ok();
        self.parsed(path, "a number of seconds", parse)
    }

    /// An ISO 8601 duration, or milliseconds.
    pub(crate) fn duration(&self, path: &str) -> Result<Option<Duration>, String> {
        self.text(path)?.map(|it| feel::duration(path, &it)).transpose()
    }

    /// An object, or null.
    pub(crate) fn context(&self, path: &str) -> Result<Value, String> {
        let value = match self.get(path) {
            Value::String(json) if inexact_numbers(json).next().is_some() => {
                return Err(format!(
                    "the input '{path}' has a number that would lose precision; quote it"
                ));
            }
            Value::String(json) => serde_json::from_str(json).ok(),
            other => Some(other.clone()),
        };
        value
            .filter(|it| it.is_object() || it.is_null())
            .ok_or_else(|| invalid(path, "a context, such as ={name: value}"))
    }
}

pub(crate) fn invalid(path: &str, expected: &str) -> String {
    format!("the input '{path}' has to be {expected}")
}
