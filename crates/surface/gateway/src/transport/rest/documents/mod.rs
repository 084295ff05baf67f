//! Documents: uploads, downloads and links.

mod download;
mod parts;
mod upload;

pub(super) use self::download::{delete, get, get_linked, link};
pub(super) use self::upload::{create, create_batch};
use crate::error::Result;
use crate::service::documents::STORE_ID;
use crate::service::{Call, validate};

fn check_store_id(store_id: Option<&str>) -> Result<()> {
    match store_id {
        None | Some("" | STORE_ID) => Ok(()),
        Some(other) => Err(validate::mismatch(format!("the storeId '{STORE_ID}' or none"), other)),
    }
}

/// Limits a call to the tenant in its query. Without one it is not in the default tenant, but in all of the caller's.
fn in_tenant(call: Call, tenant_id: Option<&str>) -> Call {
    match tenant_id {
        None | Some("") => call,
        Some(id) => call.for_tenants([id.to_owned()]),
    }
}
