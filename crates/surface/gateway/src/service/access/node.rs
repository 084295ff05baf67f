//! The only code that calls the [`Backend`]: process data through [`Scope`], the rest through [`Node`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::TryFutureExt;
use skep_broker_api::read::{IdentityPage, IdentityQuery, StateQuery, StateResult};
use skep_broker_api::{
    BrokerError, BrokerReport, ClockOffset, DistributionStatus, ManageRequest, ManageResult,
    Refusal, ReplicaControl, ReplicaReport, Response, StateSummary, Topology, UpgradeStatus,
};
use skep_env::fault::Targets;
use skep_protocol::{AuditIntent, AuditRecord, FeatureLevel, NO_KEY, Payload};
use skep_protocol::{Command, JobBatchRecord, JobIntent, JobRecord, Key, PartitionId, key};
use skep_view::{Changed, ProblemKind, ViewQuery, ViewRequest, ViewResponse as ViewResult};

use super::Scope;
use super::reads::forbidden;
use crate::backend::{
    Backend, BoxFuture, ClockControl, Delivery, JobStream, JobSubscription, OpenStream,
    SubmitError, command_error,
};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{CONSOLE_QUERY_TIMEOUT, REQUEST_TIMEOUT_DEFAULT};
use crate::service::caveats;
use crate::service::command::FIRST_PARTITION;

/// The part of the backend that needs no scope: topology, health and administration.
pub(crate) struct Node(Arc<dyn Backend>);

/// Forwards methods to those of the same name in [`Backend`].
macro_rules! forward {
    ($(fn $name:ident($($argument:ident: $kind:ty),*) $(-> $result:ty)?;)*) => {$(
        pub(crate) fn $name(&self, $($argument: $kind),*) $(-> $result)? {
            self.0.$name($($argument),*)
        }
    )*};
}

impl Node {
    pub(in crate::service) fn new(backend: Arc<dyn Backend>) -> Self {
        Self(backend)
    }

    forward! {
        fn partitions() -> u32;
        fn message_partitions() -> u32;
        fn topology() -> Topology;
        fn cluster_config() -> Option<Arc<skep_broker_api::ClusterConfig>>;
        fn next_awaited() -> u64;
        fn now_ms() -> i64;
        fn clock() -> Option<Arc<dyn ClockControl>>;
        fn jobs_available(job_type: &str) -> Box<dyn JobSubscription>;
        fn job_streams() -> Vec<OpenStream>;
        fn distributions() -> Vec<DistributionStatus>;
        fn upgrade_status() -> UpgradeStatus;
        fn incarnation() -> Option<u64>;
        fn protection() -> skep_broker_api::Protection;
        fn outages() -> Vec<String>;
        fn broken_links() -> Vec<u32>;
        fn settings_warnings() -> Vec<String>;
        fn retention_warning() -> Option<String>;
        fn restorability() -> Option<skep_broker_api::Restorability>;
        fn fatal_error() -> Option<String>;
        fn views() -> Vec<skep_view::Report>;
        fn not_ready() -> Vec<skep_broker_api::NotReady>;
        fn data_losses() -> Vec<skep_broker_api::DataLoss>;
        fn fault_targets() -> Targets;
        fn replicas() -> Vec<ReplicaReport>;
        fn control_replicas(control: ReplicaControl) -> Result<(), Refusal>;
        fn clock_offsets() -> Vec<ClockOffset>;
        fn summarize(partition: PartitionId) -> BoxFuture<'_, Option<StateSummary>>;
        fn manage(request: ManageRequest) -> BoxFuture<'_, ManageResult>;
        fn broker_reports(timeout: Duration) -> BoxFuture<'_, BTreeMap<u32, Option<BrokerReport>>>;
    }

    /// The cluster's feature level; `None` if this release does not know it.
    pub(crate) fn feature_level(&self) -> Option<FeatureLevel> {
        FeatureLevel::from_number(self.upgrade_status().feature_level)
    }

    /// A page of identity data. Access checks depend on it, so this read has no scope.
    pub(in crate::service) async fn read_identity(
        &self,
        query: IdentityQuery,
        timeout: Duration,
    ) -> Result<IdentityPage> {
        match self.0.read(FIRST_PARTITION, StateQuery::Identity(query.into()), timeout).await? {
            StateResult::Identity(page) => Ok(page),
            _ => Err(GatewayError::unexpected_response("a query of identity data")),
        }
    }

    /// Submits an entry of the audit log. It names its actor itself, who needs no right for it.
    pub(in crate::service) fn submit_audit(
        &self,
        partition: PartitionId,
        entry: AuditRecord,
    ) -> impl Future<Output = Result<Response, SubmitError>> + Send {
        let command = Command::new(NO_KEY, Payload::Audit(AuditIntent::Record, Box::new(entry)));
        self.0.offer(partition, command, REQUEST_TIMEOUT_DEFAULT).err_into()
    }

    /// Hands back a job that this gateway has activated and cannot deliver. Its worker needs no right for that.
    pub(in crate::service) fn yield_job(
        &self,
        job_key: Key,
        record: JobRecord,
    ) -> impl Future<Output = Result<Response, SubmitError>> + Send {
        let command = Command::new(job_key, Payload::Job(JobIntent::Yield, record));
        self.0.submit(key::partition_of(job_key), command, REQUEST_TIMEOUT_DEFAULT).err_into()
    }

    /// Submits identity data in the node's own name: the configured rows, the first administrator, or a test's reset.
    pub(in crate::service) fn submit_identity(
        &self,
        payload: Payload,
    ) -> impl Future<Output = Result<Response, SubmitError>> + Send {
        let command = Command::new(NO_KEY, payload);
        self.0.submit(FIRST_PARTITION, command, REQUEST_TIMEOUT_DEFAULT).err_into()
    }

    /// The keys that changed after a position, and the view's current position.
    ///
    /// One poller serves all subscribers, so this read has no scope. Each subscription has one.
    pub(in crate::service) async fn changes(
        &self,
        partition: PartitionId,
        after: u64,
    ) -> Option<(Changed, u64)> {
        // Position 0: do not wait for the view to catch up.
        let query = ViewRequest { position: 0, question: Some(ViewQuery::Changes(after)) };
        let result = self.0.search(partition, query, CONSOLE_QUERY_TIMEOUT);
        let result = tokio::time::timeout(CONSOLE_QUERY_TIMEOUT, result).await.ok()?.ok()?;
        Some((result.changed?, result.position))
    }
}

impl Scope {
    fn backend(&self) -> &dyn Backend {
        &*self.gateway().node().0
    }

    /// Submits a command in the caller's name.
    pub(in crate::service) fn submit(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> impl Future<Output = Result<Response, SubmitError>> + Send {
        self.backend()
            .submit(partition, Command { caller: self.caller(), ..command }, timeout)
            .err_into()
    }

    /// Like [`Scope::submit`], but fails at once if the partition has no known leader.
    pub(in crate::service) fn offer(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> impl Future<Output = Result<Response, SubmitError>> + Send {
        self.backend()
            .offer(partition, Command { caller: self.caller(), ..command }, timeout)
            .err_into()
    }

    /// [`Backend::dispatch`] in the caller's name.
    pub(super) fn dispatch_to(
        &self,
        partition: PartitionId,
        mut command: Command,
        waits_for_leader: bool,
    ) -> BoxFuture<'static, Result<Response, BrokerError>> {
        command.caller = self.caller();
        let backend = self.gateway().node().0.clone();
        backend.dispatch(partition, command, REQUEST_TIMEOUT_DEFAULT, waits_for_leader)
    }

    pub(in crate::service) async fn activate_jobs(
        &self,
        partition: PartitionId,
        request: JobBatchRecord,
    ) -> Result<Box<dyn Delivery>, SubmitError> {
        let activation = self.backend().activate_jobs(
            self.caller(),
            partition,
            request,
            REQUEST_TIMEOUT_DEFAULT,
        );
        activation.await?.map_err(|response| {
            let error = match response {
                Response::Rejected { intent, rejection } => {
                    GatewayError::rejected(intent, &rejection)
                }
                _ => GatewayError::unexpected_response("JOB_BATCH ACTIVATE"),
            };
            SubmitError { error, not_accepted: false }
        })
    }

    /// [`JobSubscription::park`] in the caller's name.
    pub(in crate::service) fn park(
        &self,
        subscription: &mut dyn JobSubscription,
        request: JobBatchRecord,
    ) {
        subscription.park(self.caller(), request);
    }

    /// [`JobSubscription::park_behind`] in the caller's name.
    pub(in crate::service) fn park_behind(
        &self,
        subscription: &mut dyn JobSubscription,
        request: &JobBatchRecord,
    ) -> bool {
        subscription.park_behind(self.caller(), request)
    }

    pub(in crate::service) fn open_job_stream(
        &self,
        request: JobBatchRecord,
    ) -> Result<Box<dyn JobStream>> {
        self.backend().open_job_stream(self.caller(), request).map_err(command_error)
    }

    /// Queries the engine state of a partition, with the caller's rights.
    pub(in crate::service) async fn read_state(
        &self,
        partition: PartitionId,
        query: StateQuery,
        timeout: Duration,
    ) -> Result<StateResult> {
        self.trace(partition, "state");
        let needed = query.permissions().and_then(<[_]>::first);
        let result = self.backend().read(partition, self.restrict_state(query)?, timeout).await?;
        match needed {
            Some(needed) if matches!(result, StateResult::Forbidden(())) => Err(forbidden(*needed)),
            _ => Ok(result),
        }
    }

    /// Queries the view of a partition, with the caller's rights. The result includes all that this gateway has acknowledged.
    pub(in crate::service) async fn read_view(
        &self,
        partition: PartitionId,
        query: ViewQuery,
    ) -> Result<ViewResult> {
        self.trace(partition, "view");
        // A selection of keys is acted on, so it cannot be stale.
        let is_selection = matches!(query, ViewQuery::Keys(_));
        let query = self.restrict_view(query)?;
        let query =
            ViewRequest { position: self.gateway().acknowledged(partition), question: Some(query) };
        let result = self.backend().search(partition, query, REQUEST_TIMEOUT_DEFAULT).await?;
        let Some(problem) = result.problem else {
            if result.is_stale && is_selection {
                return Err(caveats::unconfirmed(partition));
            }
            return caveats::note(partition, &result).map(|()| result);
        };
        let kind = match problem.kind() {
            ProblemKind::Broken => ErrorKind::Internal,
            ProblemKind::Unavailable | ProblemKind::Off => ErrorKind::Unavailable,
            ProblemKind::Invalid => ErrorKind::InvalidArgument,
            ProblemKind::TooWide => ErrorKind::DeadlineExceeded,
        };
        Err(GatewayError::new(kind, problem.reason))
    }

    fn trace(&self, partition: PartitionId, source: &str) {
        let (operation, caller) =
            (self.operation.label(), self.principal().map(|it| it.id.as_str()));
        tracing::trace!(operation, caller, partition, source, "query");
    }
}
