//! Documents: the store's blocking calls as futures, signed links, and the sweep of expired documents.

mod tenancy;

use std::io::{self, Read};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use skep_documents::limits::CHUNK_BYTES;
use skep_documents::{Content, Documents, Error, Header, Metadata, Spool, Stored};
use skep_protocol::permission;
use tokio::sync::Semaphore;

use super::authentication::HttpUrl;
use super::{Gateway, Scope};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{
    CLOCK_MS_MAX, DOCUMENT_CALLS_MAX, DOCUMENT_LINK_MS_MAX, DOCUMENT_SWEEP_INTERVAL,
};

/// The id of the only store. It does not name a provider, so references survive a move.
pub(crate) const STORE_ID: &str = "default";

/// The document store of a gateway, and its limits.
#[derive(Clone, Debug)]
pub struct DocumentSettings {
    /// The store, which all nodes share.
    pub store: Documents,
    /// Size limit of a document.
    pub bytes_max: u64,
    /// Time to live of a document without an expiry of its own.
    pub time_to_live: Option<Duration>,
    /// The origin of links; by default that of the request.
    pub public_url: Option<HttpUrl>,
}

pub(crate) struct Store {
    pub(crate) settings: DocumentSettings,
    calls: Arc<Semaphore>,
}

impl From<Error> for GatewayError {
    fn from(error: Error) -> Self {
        let kind = match &error {
            Error::Invalid(_) => ErrorKind::InvalidArgument,
            Error::NotFound(_) => ErrorKind::NotFound,
            Error::AlreadyExists(_) => ErrorKind::AlreadyExists,
            Error::Store(cause) => {
                tracing::warn!(%cause, "the document store failed");
                match cause.kind() {
                    io::ErrorKind::StorageFull => ErrorKind::ResourceExhausted,
                    io::ErrorKind::InvalidData => ErrorKind::Internal,
                    _ => ErrorKind::Unavailable,
                }
            }
        };
        Self::new(kind, error.to_string())
    }
}

impl Store {
    async fn run<T: Send + 'static>(
        &self,
        call: impl FnOnce(&Documents) -> Result<T, Error> + Send + 'static,
    ) -> Result<T> {
        let (permit, store) =
            (self.calls.clone().acquire_owned().await, self.settings.store.clone());
        let result = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            call(&store)
        });
        Ok(result.await.map_err(GatewayError::internal)??)
    }

    async fn chunk(&self, mut stored: Stored) -> Result<(Bytes, Stored)> {
        self.run(move |_| {
            let mut chunk = Vec::with_capacity(stored.header.size.min(CHUNK_BYTES as u64) as usize);
            stored.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut chunk)?;
            Ok((chunk.into(), stored))
        })
        .await
    }

    /// Reads the first chunk at once, so that the damage of a small document is an error response.
    async fn download(self: Arc<Self>, stored: Stored) -> Result<Download> {
        let (first, stored) = self.chunk(stored).await?;
        let header = stored.header.clone();
        let rest = stream::try_unfold((self, stored), async |(this, stored)| {
            let (chunk, stored) = this.chunk(stored).await?;
            Ok((!chunk.is_empty()).then_some((chunk, (this, stored))))
        });
        Ok(Download { header, content: stream::iter([Ok(first)]).chain(rest).boxed() })
    }
}

/// A document on its way to a client.
pub(crate) struct Download {
    pub(crate) header: Header,
    pub(crate) content: BoxStream<'static, Result<Bytes>>,
}

/// The files of one request. None is stored before [`Upload::create`].
pub(crate) struct Upload {
    scope: Scope,
    pub(crate) store: Arc<Store>,
    spool: Arc<parking_lot::Mutex<Spool>>,
}

impl Upload {
    pub(crate) async fn append(&self, bytes: Bytes) -> Result<()> {
        let spool = self.spool.clone();
        self.store.run(move |_| Ok(spool.lock().append(&bytes)?)).await
    }

    /// Ends the current file.
    pub(crate) fn finish(&self) -> Content {
        self.spool.lock().finish()
    }

    pub(crate) async fn create(
        &self,
        id: Option<String>,
        mut metadata: Metadata,
        content: Content,
    ) -> Result<Header> {
        let owner = self.scope.owner_of(&metadata).await?;
        let (spool, now_ms) = (self.spool.clone(), self.scope.gateway().node().now_ms());
        let after = |ttl: Duration| {
            now_ms.saturating_add(ttl.as_millis().try_into().unwrap_or(i64::MAX)).min(CLOCK_MS_MAX)
        };
        metadata.expires_at_ms =
            metadata.expires_at_ms.or(self.store.settings.time_to_live.map(after));
        self.store
            .run(move |store| {
                store.create_for(owner, id, metadata, (&mut spool.lock(), content), now_ms)
            })
            .await
    }
}

/// Closes a store when it is dropped.
struct Closing(Documents);

impl Drop for Closing {
    fn drop(&mut self) {
        self.0.close();
    }
}

impl Gateway {
    /// Serves documents from now on. The future deletes expired ones, and closes the store when it is dropped.
    pub fn serve_documents(
        &self,
        settings: DocumentSettings,
    ) -> impl Future<Output = ()> + Send + use<> {
        let (gateway, closing) = (self.clone(), Closing(settings.store.clone()));
        let store = Store { settings, calls: Arc::new(Semaphore::new(DOCUMENT_CALLS_MAX)) };
        let store = self.inner.documents.get_or_init(|| Arc::new(store)).clone();
        async move {
            let _closing = closing;
            loop {
                let gateway = gateway.clone();
                // A failure is logged, and the next sweep continues.
                let sweep = store.run(move |it| {
                    Ok(it.sweep(gateway.node().now_ms(), || gateway.is_stopping())?)
                });
                drop(sweep.await);
                tokio::time::sleep(DOCUMENT_SWEEP_INTERVAL).await;
            }
        }
    }

    pub(crate) fn document_store(&self) -> Result<&Arc<Store>> {
        self.inner.documents.get().ok_or_else(|| {
            GatewayError::new(
                ErrorKind::Unimplemented,
                "Expected a document store, but this node has none: a cluster needs a shared store. Start every \
                 broker and gateway with the same --documents-url, or with --documents-dir on a shared file system",
            )
        })
    }

    /// The document of a link, whose signature is its authorization. Errors reveal neither the document nor the store.
    pub(crate) async fn linked_document(
        &self,
        id: String,
        expires_ms: i64,
        signature: &str,
    ) -> Result<Download> {
        let (signature, now_ms) = (signature.to_owned(), self.node().now_ms());
        let open = move |it: &Documents| it.open_linked(&id, (expires_ms, &signature), now_ms);
        match async { self.document_store()?.run(open).await }.await {
            Ok(stored) => self.document_store()?.clone().download(stored).await,
            Err(error) if error.kind == ErrorKind::Unavailable => Err(GatewayError::new(
                error.kind,
                "The document store is unavailable; retry with backoff",
            )),
            _ => Err(GatewayError::not_found(
                "The link is invalid or has expired: ask for a new one",
            )),
        }
    }
}

impl Scope {
    pub(crate) async fn begin_upload(&self) -> Result<Upload> {
        let store = self.gateway().document_store()?.clone();
        self.check_uploader()?;
        let spool = Arc::new(store.run(Documents::spool).await?.into());
        Ok(Upload { scope: self.clone(), store, spool })
    }

    pub(crate) async fn download_document(
        &self,
        id: String,
        hash: Option<String>,
    ) -> Result<Download> {
        let stored = self.referenced_document(id, hash).await?;
        self.gateway().document_store()?.clone().download(stored).await
    }

    /// The expiry and the signature of a new link.
    pub(crate) async fn link_document(
        &self,
        id: String,
        hash: Option<String>,
        time_to_live_ms: i64,
    ) -> Result<(i64, String)> {
        // A link lets its creator read.
        self.require_on_all(permission!(Document: Read))?;
        if !(1..=DOCUMENT_LINK_MS_MAX).contains(&time_to_live_ms) {
            return Err(GatewayError::invalid(format!(
                "Expected a timeToLive of 1 to {DOCUMENT_LINK_MS_MAX} milliseconds, but it is {time_to_live_ms}"
            )));
        }
        let header = self.referenced_document(id, hash).await?.header;
        let expires_ms = (self.gateway().node().now_ms() + time_to_live_ms)
            .min(header.metadata.expires_at_ms.unwrap_or(i64::MAX));
        Ok((expires_ms, header.sign_link(expires_ms)))
    }
}
