//! Documents: uploads, downloads and links.

mod download;
mod parts;
mod upload;

use skep_rest_model::documents::{
    DocumentBatch, DocumentBatchForm, DocumentForm, DocumentLink, DocumentReference,
};

use crate::error::Result;
use crate::service::documents::STORE_ID;
use crate::service::{Call, validate};
use crate::transport::http::{Route, route};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    [
        route("POST /v2/documents", "Upload a document", upload::create)
            .multipart::<DocumentForm>().responds_with::<DocumentReference>(201),
        route("POST /v2/documents/batch", "Upload several documents", upload::create_batch)
            .multipart::<DocumentBatchForm>().responds_with::<DocumentBatch>(201).responds_with::<DocumentBatch>(207),
        route("GET /v2/documents/{documentId}", "Download a document", download::get).serves("*/*"),
        route("DELETE /v2/documents/{documentId}", "Delete a document", download::delete),
        route("POST /v2/documents/{documentId}/links", "Create a link that needs no login", download::link)
            .responds_with::<DocumentLink>(201),
        route("GET /v2/documents/{documentId}/shared", "Follow a link", download::get_linked).serves("*/*").public()
            .note("A Skep extension: the target of the links that it creates."),
    ].map(|it| it.errors(&[404, 500, 501])).into()
}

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
