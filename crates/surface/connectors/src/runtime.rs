//! The running connectors.

use std::sync::Arc;

use axum::Router;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::cluster::api::Transport;
use crate::inbound;
use crate::limits::STOP_GRACE;
use crate::outbound;
use crate::shared::{Settings, Shared};

/// The job workers and the webhook listeners. Dropping this ends them at once.
pub struct Connectors {
    stop: CancellationToken,
    workers: JoinSet<()>,
    /// Discovery outlives the workers, because webhooks in flight need it.
    _discovery: JoinSet<()>,
    webhooks: Router,
    problems: inbound::WebhookProblems,
}

impl Connectors {
    /// Starts on the current Tokio runtime, and waits in the background for the cluster.
    #[must_use]
    pub fn start(settings: Settings, transport: Arc<dyn Transport>) -> Self {
        if settings.allowlist.is_empty() {
            tracing::warn!(
                "connectors may call no host; list the allowed ones with --connectors-allow"
            );
        }
        if settings.proxy.is_some() {
            tracing::warn!(
                "with --connectors-proxy only host names are checked; the proxy has to block internal addresses"
            );
        }
        let shared = Shared::new(settings, transport);
        let (stop, mut workers, mut discovery) =
            (CancellationToken::new(), JoinSet::new(), JoinSet::new());
        for connector in outbound::all() {
            workers.spawn(outbound::work(shared.clone(), connector, stop.clone()));
        }
        let (webhooks, problems, discover) = inbound::start(shared);
        discovery.spawn(discover);
        Self { stop, workers, _discovery: discovery, webhooks, problems }
    }

    /// The routes under `/inbound/`. They need no login, and run on the runtime of [`Connectors::start`].
    pub fn webhooks(&self) -> Router {
        self.webhooks.clone()
    }

    /// Finds the webhooks with a taken path, a missing secret or invalid settings.
    #[must_use]
    pub fn webhook_problems(&self) -> inbound::WebhookProblems {
        self.problems.clone()
    }

    /// Activates no more jobs, and gives those in flight a few seconds to finish.
    pub async fn drain(&mut self) {
        self.stop.cancel();
        if tokio::time::timeout(STOP_GRACE, std::mem::take(&mut self.workers).join_all())
            .await
            .is_err()
        {
            tracing::warn!(
                "connector calls were aborted by the shutdown; their jobs will be retried"
            );
        }
    }
}
