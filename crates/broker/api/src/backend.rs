//! The interface that a gateway needs from a node. Tests and the simulator implement it too.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use skep_engine::Response;
use skep_engine::read::{StateQuery, StateResult};
use skep_env::fault::Targets;
use skep_protocol::{Caller, Command, JobBatchRecord, PartitionId};
use skep_view::{ViewRequest, ViewResponse};

use crate::clock_offset::ClockOffset;
use crate::cluster_config::ClusterConfig;
use crate::error::BrokerError;
use crate::inspection::StateSummary;
use crate::jobs::{Activation, BoxFuture, JobStream, JobSubscription, OpenStream};
use crate::management::{ManageRequest, ManageResult, ReplicaControl};
use crate::protection::Protection;
use crate::refusal::{Refusal, RefusalKind};
use crate::reports::{BrokerReport, DataLoss, ReplicaReport, UpgradeStatus};
use crate::topology::{DistributionStatus, NotReady, Topology};

/// A broker, or a test double.
#[async_trait]
pub trait Backend: Send + Sync + 'static {
    /// The partition count; 0 until a broker has been reached.
    fn partitions(&self) -> u32;

    /// The number of partitions that correlation keys are hashed over. Unlike
    /// [`Backend::partitions`], it never changes.
    fn message_partitions(&self) -> u32 {
        self.partitions()
    }

    /// The partitions and their state.
    fn topology(&self) -> Topology;

    /// The newest cluster configuration that this node knows. A standalone broker has that of a cluster of one.
    fn cluster_config(&self) -> Option<Arc<ClusterConfig>> {
        None
    }

    /// Submits a command to a partition and awaits the response.
    async fn submit(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, BrokerError>;

    /// Like [`Backend::submit`], but fails at once if the partition has no known leader.
    async fn offer(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, BrokerError> {
        self.submit(partition, command, timeout).await
    }

    /// [`Backend::submit`], or without `waits_for_leader` [`Backend::offer`], for a caller that ends the wait after
    /// `timeout` itself. That saves a timer for each command. The command may be submitted before the first poll.
    fn dispatch(
        self: Arc<Self>,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
        waits_for_leader: bool,
    ) -> BoxFuture<'static, Result<Response, BrokerError>> {
        Box::pin(async move {
            if waits_for_leader {
                self.submit(partition, command, timeout).await
            } else {
                self.offer(partition, command, timeout).await
            }
        })
    }

    /// Queries the engine state of a partition.
    async fn read(
        &self,
        partition: PartitionId,
        question: StateQuery,
        timeout: Duration,
    ) -> Result<StateResult, BrokerError> {
        let _ = (partition, question, timeout);
        Err(BrokerError::internal("this backend does not support state queries"))
    }

    /// Queries the view of a partition.
    async fn search(
        &self,
        partition: PartitionId,
        asked: ViewRequest,
        timeout: Duration,
    ) -> Result<ViewResponse, BrokerError> {
        let _ = (partition, asked, timeout);
        Err(BrokerError::internal("this backend does not support view queries"))
    }

    /// A unique id for an awaited result, which [`StateQuery::Awaited`] can look up; 0 if that is not
    /// supported.
    fn next_awaited(&self) -> u64 {
        0
    }

    /// Activates jobs of one partition, within the caller's rights.
    async fn activate_jobs(
        &self,
        caller: Caller,
        partition: PartitionId,
        request: JobBatchRecord,
        timeout: Duration,
    ) -> Result<Activation, BrokerError>;

    /// Resolves when jobs of this type are announced after this call.
    fn jobs_available(&self, job_type: &str) -> Box<dyn JobSubscription>;

    /// Opens a stream of pushed jobs over all partitions, within the caller's rights.
    fn open_job_stream(
        &self,
        caller: Caller,
        request: JobBatchRecord,
    ) -> Result<Box<dyn JobStream>, BrokerError>;

    /// Open job streams.
    fn job_streams(&self) -> Vec<OpenStream>;

    /// Distributed commands that their target partitions have not acknowledged.
    fn distributions(&self) -> Vec<DistributionStatus> {
        Vec::new()
    }

    /// The feature level, and the progress of a rolling upgrade.
    fn upgrade_status(&self) -> UpgradeStatus {
        UpgradeStatus::default()
    }

    /// Identifies the cluster's incarnation. Log positions of different incarnations are not comparable.
    fn incarnation(&self) -> Option<u64> {
        None
    }

    /// The access control that the cluster has run with.
    fn protection(&self) -> Protection {
        Protection::Open
    }

    /// Why acknowledged data may not be served; empty if all of it is.
    fn outages(&self) -> Vec<String> {
        Vec::new()
    }

    /// The brokers that this one cannot reach, although another can.
    fn broken_links(&self) -> Vec<u32> {
        Vec::new()
    }

    /// How this node's exporters and stores differ from the cluster's, or fail, each with the remedy.
    fn settings_warnings(&self) -> Vec<String> {
        Vec::new()
    }

    /// How the retention settings of the brokers differ from the cluster's, with the remedy.
    fn retention_warning(&self) -> Option<String> {
        None
    }

    /// What this broker has verified of the backups; `None` unless it coordinates them.
    fn restorability(&self) -> Option<crate::backup::Restorability> {
        None
    }

    /// A failure of this node that requires a restart.
    fn fatal_error(&self) -> Option<String> {
        None
    }

    /// Why this node is not ready.
    fn not_ready(&self) -> Vec<NotReady> {
        self.topology().not_ready()
    }

    /// History and unexported records that this node neither has nor can fetch.
    fn data_losses(&self) -> Vec<DataLoss> {
        Vec::new()
    }

    /// The status of this node's views; empty if the view is off.
    fn views(&self) -> Vec<skep_view::Report> {
        Vec::new()
    }

    /// The status that each broker reports; `None` for one that does not respond in time.
    async fn broker_reports(&self, timeout: Duration) -> BTreeMap<u32, Option<BrokerReport>> {
        let _ = timeout;
        BTreeMap::new()
    }

    /// The targets that injected network faults can name.
    fn fault_targets(&self) -> Targets {
        Targets::default()
    }

    /// The engine's time, epoch milliseconds.
    fn now_ms(&self) -> i64;

    /// Handles a cluster management request.
    async fn manage(&self, request: ManageRequest) -> ManageResult {
        let _ = request;
        let reason = "this backend does not support cluster management".to_owned();
        Err(Refusal { kind: RefusalKind::Unsupported, reason })
    }

    /// The replicas of this node; a standalone gateway has none.
    fn replicas(&self) -> Vec<ReplicaReport> {
        Vec::new()
    }

    /// Sends a control command to this node's replicas.
    ///
    /// # Errors
    /// When a pause or its end cannot be stored.
    fn control_replicas(&self, control: ReplicaControl) -> Result<(), Refusal> {
        let _ = control;
        Ok(())
    }

    /// The offsets of the connected brokers' clocks from this node's.
    fn clock_offsets(&self) -> Vec<ClockOffset> {
        Vec::new()
    }

    /// A summary of the state of this node's replica of a partition, if it has one.
    async fn summarize(&self, partition: PartitionId) -> Option<StateSummary> {
        let _ = partition;
        None
    }

    /// The virtual clock, if the node has one.
    fn clock(&self) -> Option<Arc<dyn ClockControl>>;
}

/// A virtual clock. It moves after the engine has processed what it has accepted, and returns after what became due.
#[async_trait]
pub trait ClockControl: Send + Sync {
    /// Pins the clock to this time.
    async fn pin(&self, now_ms: i64) -> Result<(), BrokerError>;

    /// Moves the clock in one jump.
    async fn add(&self, offset_ms: i64) -> Result<(), BrokerError>;

    /// Moves the clock from one due date to the next, and waits at each for the job workers. Returns warnings.
    async fn skip(&self, offset_ms: i64) -> Result<Vec<String>, BrokerError>;

    /// Returns to the wall clock.
    async fn reset(&self) -> Result<(), BrokerError>;
}
