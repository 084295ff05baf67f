//! Reads the multipart body of an upload in bounded memory.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::extract::Request;
use futures::StreamExt;
use http::{StatusCode, header};
use multer::{Constraints, Field, Multipart, SizeLimit};
use skep_documents::Content;

use crate::error::Result;
use crate::limits::{
    BODY_PAUSE_MAX, UPLOAD_BATCH_FACTOR, UPLOAD_FILES_MAX, UPLOAD_OVERHEAD_BYTES_MAX,
};
use crate::service::documents::Upload;
use crate::service::validate::excerpt;
use crate::transport::http::Problem;

/// The parts that a route takes.
pub(super) struct Form {
    pub(super) file: &'static str,
    pub(super) metadata: &'static str,
    files_max: usize,
    /// The size limit of the request, in documents.
    factor: u64,
}

pub(super) const SINGLE: Form =
    Form { file: "file", metadata: "metadata", files_max: 1, factor: 1 };
pub(super) const BATCH: Form = Form {
    file: "files",
    metadata: "metadataList",
    files_max: UPLOAD_FILES_MAX,
    factor: UPLOAD_BATCH_FACTOR,
};

pub(super) struct File {
    pub(super) name: String,
    pub(super) content_type: Option<String>,
    /// The part's `X-Document-Metadata`, which older clients send.
    pub(super) metadata: Option<Vec<u8>>,
    pub(super) content: Result<Content, Problem>,
}

#[derive(Default)]
pub(super) struct Parts {
    pub(super) files: Vec<File>,
    pub(super) metadata: Vec<Vec<u8>>,
}

/// The Java client writes the headers of a part in ISO 8859-1.
fn as_utf8(header: &[u8]) -> Vec<u8> {
    let latin1 = |_| header.iter().copied().map(char::from).collect();
    String::from_utf8(header.to_vec()).unwrap_or_else(latin1).into_bytes()
}

fn too_large(what: &str, bytes_max: u64) -> Problem {
    let detail = format!(
        "Expected {what} of at most {bytes_max} bytes: send less, or raise --documents-max-size"
    );
    Problem::new(StatusCode::PAYLOAD_TOO_LARGE, "Payload Too Large", detail)
}

fn unreadable(error: multer::Error) -> Problem {
    let cause = match error {
        multer::Error::StreamSizeExceeded { limit } => {
            return too_large("an upload", limit - UPLOAD_OVERHEAD_BYTES_MAX as u64);
        }
        multer::Error::StreamReadFailed(cause) => cause.to_string(),
        other => other.to_string(),
    };
    Problem::bad_request(format!(
        "The multipart body cannot be read, so nothing was stored: {}",
        excerpt(&cause)
    ))
}

/// Bytes that the parser has taken since it last returned content. It would buffer endless headers.
#[derive(Clone, Default)]
struct Buffered(Arc<AtomicUsize>);

impl Buffered {
    fn parser(&self, request: Request, bytes_max: u64) -> Result<Multipart<'static>, Problem> {
        let kind = request.headers().get(header::CONTENT_TYPE).and_then(|it| it.to_str().ok());
        let boundary = multer::parse_boundary(kind.unwrap_or_default()).map_err(|_| {
            Problem::of_status(
                StatusCode::UNSUPPORTED_MEDIA_TYPE,
                "Expected Content-Type multipart/form-data",
            )
        })?;
        let limit = bytes_max.saturating_add(UPLOAD_OVERHEAD_BYTES_MAX as u64);
        if hyper::body::Body::size_hint(request.body()).lower() > limit {
            return Err(too_large("an upload", bytes_max));
        }
        let state = (request.into_body().into_data_stream(), self.0.clone());
        let chunks = futures::stream::try_unfold(state, async |(mut body, buffered)| {
            // The parser reads for as long as data is ready.
            tokio::task::yield_now().await;
            let Some(chunk) = tokio::time::timeout(BODY_PAUSE_MAX, body.next()).await? else {
                return Ok(None);
            };
            let chunk = chunk.map_err(io::Error::other)?;
            if buffered.fetch_add(chunk.len(), Ordering::Relaxed) > 2 * UPLOAD_OVERHEAD_BYTES_MAX {
                return Err(io::Error::other("no part begins; check the boundary"));
            }
            Ok(Some((chunk, (body, buffered))))
        });
        Ok(Multipart::with_constraints(
            chunks,
            boundary,
            Constraints::new().size_limit(SizeLimit::new().whole_stream(limit)),
        ))
    }

    async fn chunk(&self, field: &mut Field<'_>) -> Result<Option<bytes::Bytes>, Problem> {
        self.0.store(0, Ordering::Relaxed);
        let chunk = field.chunk().await.map_err(unreadable);
        self.0.store(0, Ordering::Relaxed);
        chunk
    }
}

impl Parts {
    /// Spools the files, and keeps the metadata.
    pub(super) async fn read(
        request: Request,
        form: &Form,
        upload: &Upload,
    ) -> Result<Self, Problem> {
        let (bytes_max, buffered) = (upload.store.settings.bytes_max, Buffered::default());
        let mut multipart = buffered.parser(request, bytes_max.saturating_mul(form.factor))?;
        let (mut parts, mut overhead) = (Self::default(), 0);
        let mut count = |bytes: usize| {
            overhead += bytes;
            (overhead <= UPLOAD_OVERHEAD_BYTES_MAX).then_some(()).ok_or_else(|| {
                Problem::bad_request(format!(
                    "Expected at most {UPLOAD_OVERHEAD_BYTES_MAX} bytes of metadata in a request"
                ))
            })
        };
        while let Some(mut field) = multipart.next_field().await.map_err(unreadable)? {
            count(field.headers().values().map(http::HeaderValue::len).sum())?;
            let name = field.name().unwrap_or_default();
            if name == form.metadata {
                let mut json = Vec::new();
                while let Some(chunk) = buffered.chunk(&mut field).await? {
                    count(chunk.len())?;
                    json.extend(chunk);
                }
                parts.metadata.push(json);
                continue;
            }
            if name != form.file || parts.files.len() == form.files_max {
                return Err(Problem::bad_request(format!(
                    "Expected at most {} part(s) named '{}', and '{}', but found a further part '{}'",
                    form.files_max,
                    form.file,
                    form.metadata,
                    excerpt(name)
                )));
            }
            let mut size = 0;
            while let Some(chunk) = buffered.chunk(&mut field).await? {
                size += chunk.len() as u64;
                if size <= bytes_max {
                    upload.append(chunk).await?;
                }
            }
            let header = |name| field.headers().get(name);
            parts.files.push(File {
                name: field.file_name().unwrap_or_default().to_owned(),
                content_type: header("content-type")
                    .and_then(|it| it.to_str().ok())
                    .map(str::to_owned),
                metadata: header("x-document-metadata").map(|it| as_utf8(it.as_bytes())),
                content: (size <= bytes_max)
                    .then_some(upload.finish())
                    .ok_or_else(|| too_large("a document", bytes_max)),
            });
        }
        if parts.files.is_empty() {
            return Err(Problem::bad_request(format!(
                "Expected a part named '{}', but there is none",
                form.file
            )));
        }
        Ok(parts)
    }
}
