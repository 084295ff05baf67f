//! Downloads, links and deletion. The console shares this origin, so no document is served as active content.

use axum::body::Body;
use axum::extract::{FromRequestParts, Path, State};
use axum::response::{IntoResponse, Response};
use http::request::Parts;
use http::{StatusCode, header};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use skep_rest_model::documents::{DocumentLink, Lifetime, Signed, Source};

use super::{check_store_id, in_tenant};
use crate::error::{GatewayError, Result};
use crate::json::{Json, time};
use crate::limits::DOCUMENT_LINK_MS_DEFAULT;
use crate::service::access::Peer;
use crate::service::documents::Download;
use crate::service::{Call, Gateway, Operation as Op};
use crate::transport::http::route::Extractor;
use crate::transport::http::{BasePath, OptionalBody, Query};

/// Media types that no browser runs as a page, script or style sheet of this origin.
#[rustfmt::skip]
const PASSIVE_TYPES: &[&str] = &[
    "application/json", "application/pdf", "image/avif", "image/bmp", "image/gif", "image/jpeg", "image/png",
    "image/tiff", "image/webp", "text/csv", "text/plain",
];

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// Characters of a file name in a header, as file systems allow them. The reference has all of it.
const FILE_NAME_CHARS_MAX: usize = 255;

impl IntoResponse for Download {
    fn into_response(self) -> Response {
        let metadata = &self.header.metadata;
        let essence = metadata.content_type.split(';').next().unwrap_or_default().trim();
        let kind = PASSIVE_TYPES.iter().find(|it| it.eq_ignore_ascii_case(essence));
        let name: String = metadata.file_name.chars().take(FILE_NAME_CHARS_MAX).collect();
        let plain =
            name.replace(|it: char| !it.is_ascii_alphanumeric() && !"-._ ".contains(it), "_");
        let disposition = format!(
            "attachment; filename=\"{plain}\"; filename*=UTF-8''{}",
            utf8_percent_encode(&name, RESERVED)
        );
        let size = self.header.size.to_string();
        let headers = [
            (header::CONTENT_TYPE, *kind.unwrap_or(&"application/octet-stream")),
            (header::CONTENT_LENGTH, &size),
            (header::CONTENT_DISPOSITION, &disposition),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (header::CONTENT_SECURITY_POLICY, "default-src 'none'; sandbox"),
            (header::CACHE_CONTROL, "private, no-store"),
        ];
        (headers, Body::from_stream(self.content)).into_response()
    }
}

pub(super) async fn get(
    call: Call,
    Path(id): Path<String>,
    Query(source): Query<Source>,
) -> Result<Download> {
    in_tenant(call, source.tenant_id.as_deref())
        .run(Op::GetDocument, async |scope| {
            check_store_id(source.store_id.as_deref())?;
            scope.download_document(id, source.content_hash).await
        })
        .await
}

pub(super) async fn delete(
    call: Call,
    Path(id): Path<String>,
    Query(source): Query<Source>,
) -> Result<StatusCode> {
    in_tenant(call, source.tenant_id.as_deref())
        .run(Op::DeleteDocument, async |scope| {
            check_store_id(source.store_id.as_deref())?;
            scope.delete_document(id, source.content_hash).await.map(|()| StatusCode::NO_CONTENT)
        })
        .await
}

/// The URL of the REST port: the public one, or that of the request.
pub(crate) struct BaseUrl(String);

impl Extractor for BaseUrl {}

impl FromRequestParts<Gateway> for BaseUrl {
    type Rejection = GatewayError;

    async fn from_request_parts(request: &mut Parts, gateway: &Gateway) -> Result<Self> {
        let path = request.extensions.get::<BasePath>().map_or("", BasePath::as_str);
        if let Some(public) = &gateway.document_store()?.settings.public_url {
            let path = if public.path().is_empty() { path } else { public.path() };
            return Ok(Self(public.url().origin().ascii_serialization() + path));
        }
        let host = request.headers.get(header::HOST).and_then(|it| it.to_str().ok());
        let host = host.or(request.uri.authority().map(http::uri::Authority::as_str));
        let host = host.ok_or_else(|| {
            GatewayError::invalid("Expected to know the host of the link: set --public-url")
        })?;
        let is_encrypted = request.extensions.get::<Peer>().is_some_and(|peer| peer.is_encrypted);
        Ok(Self(format!(
            "{}://{host}{path}",
            if is_encrypted { "https" } else { request.uri.scheme_str().unwrap_or("http") }
        )))
    }
}

pub(super) async fn link(
    call: Call,
    BaseUrl(base): BaseUrl,
    Path(id): Path<String>,
    Query(source): Query<Source>,
    OptionalBody(request): OptionalBody<Lifetime>,
) -> Result<(StatusCode, Json)> {
    in_tenant(call, source.tenant_id.as_deref())
        .run(Op::CreateDocumentLink, async |scope| {
            check_store_id(source.store_id.as_deref())?;
            let url = format!("{base}/v2/documents/{}/shared", utf8_percent_encode(&id, RESERVED));
            let time_to_live = request.time_to_live.unwrap_or(DOCUMENT_LINK_MS_DEFAULT);
            let (expires, signature) =
                scope.link_document(id, source.content_hash, time_to_live).await?;
            let url = format!("{url}?expires={expires}&signature={signature}");
            Ok((StatusCode::CREATED, Json::of(&DocumentLink { url, expires_at: time(expires) })))
        })
        .await
}

pub(super) async fn get_linked(
    State(gateway): State<Gateway>,
    Path(id): Path<String>,
    Query(link): Query<Signed>,
) -> Result<Download> {
    gateway.linked_document(id, link.expires, &link.signature).await
}
