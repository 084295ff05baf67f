//! Documents: uploads, downloads and links.

mod download;
mod parts;
mod upload;

use schemars::JsonSchema;
use serde::Deserialize;

pub(super) use self::download::{delete, get, get_linked, link};
pub(super) use self::upload::{create, create_batch};
use crate::error::GatewayError;
use crate::service::documents::STORE_ID;
use crate::service::validate::excerpt;

/// The query parameter `storeId`.
#[derive(Default, Deserialize, JsonSchema)]
struct StoreId(Option<String>);

impl StoreId {
    fn check(&self) -> Result<(), GatewayError> {
        match self.0.as_deref() {
            None | Some("" | STORE_ID) => Ok(()),
            Some(other) => Err(GatewayError::invalid(format!(
                "Expected the storeId '{STORE_ID}' or none, but found '{}'",
                excerpt(other)
            ))),
        }
    }
}
