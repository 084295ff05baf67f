//! Page cursors. They hold a row's sort key, so they survive its deletion, a failover and a restart.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost::Message;
use skep_search::{Order, Value};

#[derive(Clone, PartialEq, Message)]
struct Cursor {
    #[prost(message, repeated, tag = "1")]
    order: Vec<Order>,
    /// One for each field of the order.
    #[prost(message, repeated, tag = "2")]
    values: Vec<Value>,
}

/// The cursor for a sort key.
pub(crate) fn write(order: &[Order], values: Vec<Value>) -> String {
    STANDARD.encode(Cursor { order: order.to_vec(), values }.encode_to_vec())
}

/// The sort key in a cursor.
pub(super) fn read(text: &str, order: &[Order]) -> Result<Vec<Value>, String> {
    let bytes = STANDARD.decode(text).ok();
    let cursor = bytes.and_then(|bytes| Cursor::decode(bytes.as_slice()).ok());
    match cursor {
        Some(cursor) if cursor.values.len() != cursor.order.len() || cursor.order.is_empty() => {
            Err(format!("'{text}' is not a valid cursor"))
        }
        Some(cursor) if cursor.order == order => Ok(cursor.values),
        Some(_) => {
            Err("the cursor belongs to a different sort order; restart without it".to_owned())
        }
        None => Err(format!("'{text}' is not a valid cursor")),
    }
}
