//! The values of FEEL: 24 bytes, cheap to clone, lists and contexts shared and read lazily from
//! MessagePack.

mod compare;
mod context;
mod display;
mod elements;
mod extent;
mod index_key;
mod json;
mod lazy;
mod list;
pub(crate) mod msgpack;
mod range;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use crate::limits::TEXT_STEP_BYTES;
pub(crate) use compare::{equal, identical, order, same};
pub use context::Context;
pub(crate) use display::Shortened;
pub(crate) use extent::Extent;
pub(crate) use index_key::IndexKey;
pub(crate) use json::write_json;
pub use list::{List, ListIter};
pub use range::Range;

pub use crate::function::Function;
use crate::temporal::{Date, DateTime, DaysTimeDuration, Iso, Time, YearsMonthsDuration};
use crate::{Dialect, Number};

/// A FEEL value. Cloning never copies contents.
#[derive(Clone, Debug)]
pub enum Value {
    /// Nothing.
    Null,
    /// True or false.
    Boolean(bool),
    /// A decimal number.
    Number(Number),
    /// A text.
    String(Arc<str>),
    /// A list.
    List(List),
    /// Keys and values in the order of insertion.
    Context(Context),
    /// A date.
    Date(Date),
    /// A time of day.
    Time(Arc<Time>),
    /// A date with a time of day.
    DateTime(Arc<DateTime>),
    /// A duration of days and below.
    DaysTimeDuration(DaysTimeDuration),
    /// A duration of months.
    YearsMonthsDuration(YearsMonthsDuration),
    /// An interval.
    Range(Arc<Range>),
    /// A function that the expression defines.
    Function(Function),
}

impl Value {
    /// The name of the type, as Camunda's messages say it.
    pub fn type_name(&self) -> &'static str {
        match self {
            Value::Null => "null",
            Value::Boolean(_) => "boolean",
            Value::Number(_) => "number",
            Value::String(_) => "string",
            Value::List(_) => "list",
            Value::Context(_) => "context",
            Value::Date(_) => "date",
            Value::Time(_) => "time",
            Value::DateTime(_) => "date time",
            Value::DaysTimeDuration(_) => "day-time-duration",
            Value::YearsMonthsDuration(_) => "year-month-duration",
            Value::Range(_) => "range",
            Value::Function(_) => "function",
        }
    }

    /// Whether the value is null.
    pub fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }

    /// The boolean, if it is one.
    pub fn as_bool(&self) -> Option<bool> {
        match self {
            Value::Boolean(value) => Some(*value),
            _ => None,
        }
    }

    /// The number, if it is one.
    pub fn as_number(&self) -> Option<Number> {
        match self {
            Value::Number(value) => Some(*value),
            _ => None,
        }
    }

    /// The text, if it is one.
    pub fn as_str(&self) -> Option<&str> {
        match self {
            Value::String(value) => Some(value),
            _ => None,
        }
    }

    /// The list, if it is one.
    pub fn as_list(&self) -> Option<&List> {
        match self {
            Value::List(value) => Some(value),
            _ => None,
        }
    }

    /// The context, if it is one.
    pub fn as_context(&self) -> Option<&Context> {
        match self {
            Value::Context(value) => Some(value),
            _ => None,
        }
    }

    /// The function, if it is one.
    pub fn as_function(&self) -> Option<&Function> {
        match self {
            Value::Function(value) => Some(value),
            _ => None,
        }
    }

    /// How deep and how large the value is.
    pub(crate) fn extent(&self) -> Extent {
        match self {
            Value::String(text) => Extent::of_text(text),
            Value::List(list) => list.extent(),
            Value::Context(context) => context.extent(),
            Value::Range(range) => range.extent(),
            Value::Function(function) => function.extent(),
            _ => Extent::default(),
        }
    }

    /// The text of a temporal value as variables hold it; of others that of `string(value)`.
    fn to_variable_text(&self) -> String {
        match self {
            Value::Time(value) => value.to_iso(),
            Value::DateTime(value) => value.to_iso(),
            Value::DaysTimeDuration(value) => value.to_iso(),
            Value::YearsMonthsDuration(value) => value.to_iso(),
            other => other.to_string(),
        }
    }

    /// The steps of a look-up in the value, or of using a long text as a key. They do not depend on what is decoded.
    #[inline]
    pub(crate) fn scan_steps(&self) -> u64 {
        match self {
            Value::List(list) => list.access_steps(),
            Value::Context(context) => context.access_steps(),
            Value::String(text) => (text.len() / TEXT_STEP_BYTES) as u64,
            _ => 0,
        }
    }

    /// The value for a message: strings quoted, cut after so many characters.
    pub fn shown(&self, characters_max: usize) -> String {
        Shortened(self, characters_max).to_string()
    }

    /// The value as JSON text. Temporal values are their texts, functions and ranges null.
    pub fn to_json(&self) -> String {
        let mut text = String::new();
        write_json(self, |_| None, &mut text);
        text
    }

    /// The value as JSON text whose temporal values a dialect can read again: in Camunda's as
    /// [`Value::to_json`] has them, in DMN's as `string(value)` writes them.
    pub fn to_json_in(&self, dialect: Dialect) -> String {
        if !dialect.is_dmn() {
            return self.to_json();
        }
        let mut text = String::new();
        write_json(self, Value::to_dmn_text, &mut text);
        text
    }

    /// The text of a temporal value in DMN's dialect.
    pub(crate) fn to_dmn_text(&self) -> Option<String> {
        let is_temporal = matches!(
            self,
            Value::Date(_)
                | Value::Time(_)
                | Value::DateTime(_)
                | Value::DaysTimeDuration(_)
                | Value::YearsMonthsDuration(_)
        );
        is_temporal.then(|| self.shown_in(Dialect::Dmn).to_string())
    }

    /// Reads JSON text; none if it is not JSON or nests too deeply.
    pub fn from_json(text: &str) -> Option<Value> {
        json::read_json(text).ok()
    }

    /// Reads JSON as [`Value::from_json`] does.
    ///
    /// # Errors
    /// The byte offset at which the text stops being JSON.
    pub fn try_from_json(text: &str) -> Result<Value, usize> {
        json::read_json(text)
    }
}

/// Equality as `=` in Camunda's FEEL; values that FEEL cannot compare are not equal.
impl PartialEq for Value {
    fn eq(&self, other: &Value) -> bool {
        same(self, other, Dialect::Camunda)
    }
}

/// Implements `From` for types that convert to the contents of a variant.
macro_rules! impl_from {
    ($variant:ident: $($source:ty),+) => {
        $(impl From<$source> for Value {
            fn from(value: $source) -> Value {
                Value::$variant(value.into())
            }
        })+
    };
}

impl_from!(Boolean: bool);
impl_from!(Number: Number, i64, usize);
impl_from!(String: &str, String);
impl_from!(List: Vec<Value>);
impl_from!(Context: Context);
impl_from!(Time: Time);
impl_from!(DateTime: DateTime);

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Value {
        value.map_or(Value::Null, Into::into)
    }
}
