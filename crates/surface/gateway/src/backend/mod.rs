//! The interface that the gateway needs from a broker. Tests and the simulator implement it too.

mod node;

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use skep_broker::metadata::{ManageRequest, Managed, Refusal, RefusalKind};
use skep_broker::read::{Finding, Question};
use skep_broker::{
    ActivatedJob, ClockOffset, DistributionStatus, Portrait, ReplicaControl, ReplicaReport,
    Response, StateSummary, Topology, UpgradeStatus,
};
use skep_env::fault::Targets;
use skep_protocol::{Caller, Command, JobBatchRecord, PartitionId};
use skep_view::{Answer, Asked};

use crate::error::{ErrorKind, GatewayError};

/// Why a command got no response from the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmitError {
    /// The error for the client.
    pub error: GatewayError,
    /// The command was certainly not accepted, so it can be sent to another partition.
    pub not_accepted: bool,
}

/// Activated jobs in transit to a worker. Dropping it before [`Delivery::confirm`] makes the jobs
/// activatable again.
pub trait Delivery: Send {
    /// The jobs.
    fn jobs(&self) -> &[ActivatedJob];

    /// More jobs were available than fit.
    fn truncated(&self) -> bool;

    /// The transport has taken the jobs.
    fn confirm(self: Box<Self>);
}

/// Pushed jobs, until the stream is dropped.
pub trait JobStream: Send {
    /// The next jobs; `None` when the broker stops.
    fn poll_next(
        &mut self,
        context: &mut std::task::Context<'_>,
    ) -> std::task::Poll<Option<Box<dyn Delivery>>>;
}

/// A poll's subscription to new jobs. It resolves with `None` to say "ask again", or with the jobs of its parked activation.
/// See [`skep_broker::JobsAvailable`], whose methods these are.
pub trait JobSubscription: Future<Output = Option<Box<dyn Delivery>>> + Send + Unpin {
    /// Lets a local partition run this activation, after every partition has had nothing.
    fn park(&mut self, caller: Caller, request: JobBatchRecord);

    /// Parks at once, if another poll proves that no partition has anything.
    fn park_behind(&mut self, caller: Caller, request: &JobBatchRecord) -> bool;

    /// Makes it resolve: at once, unless jobs are being activated for it.
    fn withdraw(&mut self);
}

/// A subscription that only notifies.
impl JobSubscription for BoxFuture<'static, Option<Box<dyn Delivery>>> {
    fn park(&mut self, _: Caller, _: JobBatchRecord) {}

    fn park_behind(&mut self, _: Caller, _: &JobBatchRecord) -> bool {
        false
    }

    fn withdraw(&mut self) {
        *self = Box::pin(std::future::ready(None));
    }
}

/// An open job stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenStream {
    /// Its id on this node.
    pub id: u64,
    /// Job type.
    pub job_type: String,
    /// Worker name.
    pub worker: String,
    /// The job timeout, in milliseconds.
    pub timeout_ms: i64,
    /// Names of the variables to hand out; empty means all.
    pub fetch_variables: Vec<String>,
    /// The tenants whose jobs it gets; none means the default tenant.
    pub tenant_ids: Vec<String>,
    /// The user or client that opened it.
    pub caller: Option<String>,
    /// Whether its caller may get any job at all.
    pub is_authorized: bool,
    /// Jobs that were pushed and not taken by the transport yet.
    pub jobs_in_flight: u32,
    /// Its client is connected to another node.
    pub elsewhere: bool,
}

/// A boxed future.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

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

    /// Submits a command to a partition and awaits the response.
    async fn submit(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, SubmitError>;

    /// Like [`Backend::submit`], but fails at once if the partition has no known leader.
    async fn offer(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, SubmitError> {
        self.submit(partition, command, timeout).await
    }

    /// Queries the engine state of a partition.
    async fn read(
        &self,
        partition: PartitionId,
        question: Question,
        timeout: Duration,
    ) -> Result<Finding, GatewayError> {
        let _ = (partition, question, timeout);
        Err(GatewayError::new(
            ErrorKind::Unimplemented,
            "this backend does not support state queries",
        ))
    }

    /// Queries the view of a partition.
    async fn search(
        &self,
        partition: PartitionId,
        asked: Asked,
        timeout: Duration,
    ) -> Result<Answer, GatewayError> {
        let _ = (partition, asked, timeout);
        Err(GatewayError::new(
            ErrorKind::Unimplemented,
            "this backend does not support view queries",
        ))
    }

    /// A unique id for an awaited result, which [`Question::Awaited`] can look up; 0 if that is not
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
    ) -> Result<Box<dyn Delivery>, SubmitError>;

    /// Resolves when jobs of this type are announced after this call.
    fn jobs_available(&self, job_type: &str) -> Box<dyn JobSubscription>;

    /// Opens a stream of pushed jobs over all partitions, within the caller's rights.
    fn open_job_stream(
        &self,
        caller: Caller,
        request: JobBatchRecord,
    ) -> Result<Box<dyn JobStream>, SubmitError>;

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
    fn protection(&self) -> skep_broker::Protection {
        skep_broker::Protection::Open
    }

    /// Why acknowledged data may not be served; empty if all of it is.
    fn outages(&self) -> Vec<String> {
        Vec::new()
    }

    /// A failure of this node that requires a restart.
    fn fatal_error(&self) -> Option<String> {
        None
    }

    /// Why this node is not ready.
    fn not_ready(&self) -> Vec<skep_broker::NotReady> {
        self.topology().not_ready()
    }

    /// History and unexported records that this node neither has nor can fetch.
    fn data_losses(&self) -> Vec<skep_broker::DataLoss> {
        Vec::new()
    }

    /// The status of this node's views; empty if the view is off.
    fn views(&self) -> Vec<skep_view::Report> {
        Vec::new()
    }

    /// The status that each broker reports; `None` for one that does not respond in time.
    async fn portraits(&self, timeout: Duration) -> BTreeMap<u32, Option<Portrait>> {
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
    async fn manage(&self, request: ManageRequest) -> Managed {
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

/// A virtual clock. Each change returns after the engine has processed what became due.
#[async_trait]
pub trait ClockControl: Send + Sync {
    /// Pins the clock to this time.
    async fn pin(&self, now_ms: i64) -> Result<(), GatewayError>;

    /// Moves the clock.
    async fn add(&self, offset_ms: i64) -> Result<(), GatewayError>;

    /// Returns to the wall clock.
    async fn reset(&self) -> Result<(), GatewayError>;
}
