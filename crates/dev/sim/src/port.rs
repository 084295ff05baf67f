//! How callers outside of a node reach what runs in it: as a client reaches a server, through a
//! network, and not at all when the node is down.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_broker_api::{Activation, Backend, BrokerError};
use skep_broker_api::{ManageRequest, ManageResult, Refusal, RefusalKind, Response, Topology};
use skep_env::task::LocalFuture;
use skep_gateway::Gateway;
use skep_node::RunningNode;
use skep_protocol::{Caller, Command, JobBatchRecord, PartitionId};
use tokio::sync::{mpsc, oneshot};

use crate::life::Life;
use crate::net::SimNetwork;
use crate::trace::{Kind, Trace};

/// Makes a future that runs in the node.
pub(crate) type Call = Box<dyn FnOnce() -> LocalFuture + Send>;

/// Calls that a node has not begun, at most: one per client.
pub(crate) const CALLS_MAX: usize = 4_096;

/// A node as its clients see it. It exists also while the node is down.
pub struct Port {
    pub(crate) node: u32,
    network: SimNetwork,
    trace: Arc<Trace>,
    open: Mutex<Option<Open>>,
    /// What a client that asked before believes.
    known: Mutex<Topology>,
}

/// What can be called while the node is up.
#[derive(Clone)]
pub(crate) struct Open {
    pub(crate) life: Arc<Life>,
    pub(crate) calls: mpsc::Sender<Call>,
    pub(crate) node: RunningNode,
    pub(crate) gateway: Gateway,
}

/// Why a call has no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lost {
    /// The call never reached the node: certainly nothing was done.
    NeverArrived,
    /// The node died, or the answer was lost: it may have been done.
    NoAnswer,
}

impl Lost {
    fn refused(self) -> BrokerError {
        let text = match self {
            Self::NeverArrived => "connection refused",
            Self::NoAnswer => "connection lost",
        };
        BrokerError::Unavailable {
            reason: text.to_owned(),
            not_accepted: self == Self::NeverArrived,
        }
    }
}

/// The host that clients are on.
const CLIENTS: u32 = 1_000;

/// How long a caller waits for an operator's request.
pub(crate) const MANAGE_TIMEOUT: Duration = Duration::from_secs(20);

/// How much longer than its own limit a call may take before its caller gives it up.
const PATIENCE: Duration = Duration::from_millis(500);

impl Port {
    pub(crate) fn new(node: u32, network: SimNetwork, trace: Arc<Trace>) -> Self {
        let known = Mutex::new(Topology::unknown(None));
        Self { node, network, trace, open: Mutex::new(None), known }
    }

    /// The cluster as the node sees it, or saw it last.
    pub fn topology(&self) -> Topology {
        let mut known = self.known.lock();
        if let Some(open) = self.get() {
            *known = open.node.topology();
        }
        known.clone()
    }

    /// [`Backend::submit`] over the network.
    pub async fn submit(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, BrokerError> {
        let called = self.call(timeout, move |open| async move {
            Backend::submit(&open.node, partition, command, timeout).await
        });
        called.await.map_err(Lost::refused)?
    }

    /// [`Backend::activate_jobs`] over the network.
    pub async fn activate_jobs(
        &self,
        caller: Caller,
        partition: PartitionId,
        request: JobBatchRecord,
        timeout: Duration,
    ) -> Result<Activation, BrokerError> {
        let called = self.call(timeout, move |open| async move {
            Backend::activate_jobs(&open.node, caller, partition, request, timeout).await
        });
        called.await.map_err(Lost::refused)?
    }

    /// [`Backend::manage`] over the network.
    pub async fn manage(&self, request: ManageRequest) -> ManageResult {
        let called = self.call(MANAGE_TIMEOUT, move |open| async move {
            Backend::manage(&open.node, request).await
        });
        called.await.unwrap_or_else(|lost| {
            let reason = lost.refused().to_string();
            Err(Refusal { kind: RefusalKind::Unavailable, reason })
        })
    }

    pub(crate) fn set(&self, open: Option<Open>) {
        let before = std::mem::replace(&mut *self.open.lock(), open);
        drop(before);
    }

    pub(crate) fn get(&self) -> Option<Open> {
        self.open.lock().clone()
    }

    /// Runs a call in the node; its result travels back.
    pub(crate) async fn call<T, F>(
        &self,
        timeout: Duration,
        call: impl FnOnce(Open) -> F + Send + 'static,
    ) -> Result<T, Lost>
    where
        T: Send + 'static,
        F: Future<Output = T> + 'static,
    {
        self.note(1);
        let Some(there) = self.network.latency(CLIENTS, self.node) else {
            tokio::time::sleep(timeout).await;
            return Err(Lost::NeverArrived);
        };
        tokio::time::sleep(there).await;
        let open = self.get().ok_or(Lost::NeverArrived)?;
        let result = self.call_inside(open, timeout + PATIENCE, call).await?;
        let Some(back) = self.network.latency(self.node, CLIENTS) else {
            tokio::time::sleep(timeout).await;
            return Err(Lost::NoAnswer);
        };
        tokio::time::sleep(back).await;
        self.note(2);
        Ok(result)
    }

    /// Runs a call in the node, without a network between.
    pub(crate) async fn call_inside<T, F>(
        &self,
        open: Open,
        timeout: Duration,
        call: impl FnOnce(Open) -> F + Send + 'static,
    ) -> Result<T, Lost>
    where
        T: Send + 'static,
        F: Future<Output = T> + 'static,
    {
        let (reply, answer) = oneshot::channel();
        let inside = open.clone();
        let body: Call = Box::new(move || {
            let life = inside.life.clone();
            Box::pin(async move {
                let mut reply = reply;
                let result = tokio::select! {
                    biased;
                    result = call(inside) => result,
                    // The caller is gone, and with it its connection.
                    () = reply.closed() => return,
                };
                if life.is_alive() {
                    let _ = reply.send(result);
                }
            })
        });
        open.calls.try_send(body).map_err(|_| Lost::NeverArrived)?;
        drop(open);
        match tokio::time::timeout(timeout, answer).await {
            Ok(Ok(result)) => Ok(result),
            Ok(Err(_)) | Err(_) => Err(Lost::NoAnswer),
        }
    }

    fn note(&self, what: u64) {
        self.trace.add(Kind::Call, [u64::from(self.node), what, 0, 0]);
    }
}
