//! Runs requests on a runtime of their own, for callers that block.

use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, sync_channel};

use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::watch;

use crate::explain::Explainer;

/// One thread that drives all requests of a store.
pub(crate) struct Executor {
    runtime: Option<Runtime>,
    pub(crate) handle: Handle,
    is_closed: watch::Sender<bool>,
    pub(crate) explainer: Arc<Explainer>,
}

/// A request in flight.
pub(crate) struct Pending<T>(Receiver<io::Result<T>>, Arc<Explainer>);

impl<T> Pending<T> {
    /// Blocks on a plain channel: callers are inside other runtimes, where `block_on` would panic.
    pub(crate) fn wait(self) -> io::Result<T> {
        let cancelled = |_| Err(self.1.error(ErrorKind::Other, "the request was cancelled"));
        self.0.recv().unwrap_or_else(cancelled)
    }
}

impl Executor {
    pub(crate) fn new(explainer: Explainer) -> io::Result<Self> {
        let runtime = Builder::new_multi_thread()
            .worker_threads(1)
            .thread_name("skep-bucket")
            .enable_all()
            .build()?;
        Ok(Self {
            handle: runtime.handle().clone(),
            runtime: Some(runtime),
            is_closed: watch::Sender::new(false),
            explainer: Arc::new(explainer),
        })
    }

    pub(crate) fn start<T: Send + 'static>(
        &self,
        request: impl Future<Output = object_store::Result<T>> + Send + 'static,
    ) -> Pending<T> {
        let (sender, receiver) = sync_channel(1);
        let (mut is_closed, explainer) = (self.is_closed.subscribe(), self.explainer.clone());
        let task = async move {
            let closed = async move { drop(is_closed.wait_for(|it| *it).await) };
            tokio::select! {
                biased;
                () = closed => {}
                result = request => drop(sender.send(result.map_err(|it| explainer.of_request(&it)))),
            }
        };
        self.handle.spawn(futures::FutureExt::boxed(task));
        Pending(receiver, self.explainer.clone())
    }

    pub(crate) fn run<T: Send + 'static>(
        &self,
        request: impl Future<Output = object_store::Result<T>> + Send + 'static,
    ) -> io::Result<T> {
        self.start(request).wait()
    }

    /// Cancels all requests, also later ones.
    pub(crate) fn close(&self) {
        self.is_closed.send_replace(true);
    }
}

impl Drop for Executor {
    fn drop(&mut self) {
        // The usual drop blocks, which panics inside another runtime.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
