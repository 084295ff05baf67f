//! [`Backend`] for a running node.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use async_trait::async_trait;
use skep_broker_api::{
    Activation, Backend, BoxFuture, BrokerError, BrokerReport, ClockControl, ClockOffset,
    ClusterConfig, DataLoss, Delivery, DistributionStatus, JobStream, JobSubscription,
    ManageRequest, ManageResult, NotReady, OpenStream, Protection, Refusal, ReplicaControl,
    ReplicaReport, StateSummary, Topology, UpgradeStatus,
};
use skep_cluster::LeaderWaitTimeout;
use skep_engine::Response;
use skep_engine::read::{StateQuery, StateResult};
use skep_partition::{JobStreamSpec, JobsAvailable};
use skep_protocol::{Caller, Command, JobBatchRecord, PartitionId};
use skep_view::{ViewRequest, ViewResponse};

use crate::node::RunningNode;

struct Subscription(JobsAvailable);

impl Future for Subscription {
    type Output = Option<Box<dyn Delivery>>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0)
            .poll(context)
            .map(|jobs| jobs.map(|jobs| Box::new(jobs) as Box<dyn Delivery>))
    }
}

impl JobSubscription for Subscription {
    fn park(&mut self, caller: Caller, request: JobBatchRecord) {
        self.0.park(caller, request);
    }

    fn park_behind(&mut self, caller: Caller, request: &JobBatchRecord) -> bool {
        self.0.park_behind(caller, request)
    }

    fn withdraw(&mut self) {
        self.0.withdraw();
    }
}

#[async_trait]
impl Backend for RunningNode {
    fn partitions(&self) -> u32 {
        Self::partitions(self)
    }

    fn message_partitions(&self) -> u32 {
        Self::message_partitions(self)
    }

    fn topology(&self) -> Topology {
        Self::topology(self)
    }

    fn cluster_config(&self) -> Option<Arc<ClusterConfig>> {
        Self::cluster_config(self)
    }

    async fn submit(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, BrokerError> {
        Self::submit(self, partition, command, timeout).await
    }

    async fn offer(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, BrokerError> {
        Self::offer(self, partition, command, timeout).await
    }

    fn dispatch(
        self: Arc<Self>,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
        waits_for_leader: bool,
    ) -> BoxFuture<'static, Result<Response, BrokerError>> {
        let wait = if waits_for_leader { LeaderWaitTimeout::Wait } else { LeaderWaitTimeout::None };
        self.submit_without_timer(partition, command, timeout, wait)
    }

    async fn read(
        &self,
        partition: PartitionId,
        question: StateQuery,
        timeout: Duration,
    ) -> Result<StateResult, BrokerError> {
        Self::read(self, partition, question, timeout).await
    }

    async fn search(
        &self,
        partition: PartitionId,
        asked: ViewRequest,
        timeout: Duration,
    ) -> Result<ViewResponse, BrokerError> {
        Self::search(self, partition, asked, timeout).await
    }

    fn next_awaited(&self) -> u64 {
        Self::next_awaited(self)
    }

    async fn activate_jobs(
        &self,
        caller: Caller,
        partition: PartitionId,
        request: JobBatchRecord,
        timeout: Duration,
    ) -> Result<Activation, BrokerError> {
        let jobs = Self::activate_jobs_as(self, caller, partition, request, timeout).await?;
        Ok(jobs.map(|jobs| Box::new(jobs) as Box<dyn Delivery>))
    }

    fn jobs_available(&self, job_type: &str) -> Box<dyn JobSubscription> {
        Box::new(Subscription(Self::jobs_available(self, job_type)))
    }

    fn open_job_stream(
        &self,
        caller: Caller,
        request: JobBatchRecord,
    ) -> Result<Box<dyn JobStream>, BrokerError> {
        let spec = JobStreamSpec {
            job_type: request.job_type,
            worker: request.worker,
            timeout_ms: request.timeout_ms,
            fetch_variables: request.fetch_variables,
            with_lease: request.with_lease,
            tenant_ids: request.tenant_ids,
            caller,
        };
        Ok(Box::new(Self::open_job_stream(self, spec)?))
    }

    fn job_streams(&self) -> Vec<OpenStream> {
        let streams = Self::job_streams(self).into_iter().map(|stream| OpenStream {
            id: stream.id,
            is_authorized: stream.spec.is_authorized(),
            caller: stream.spec.caller.name().map(str::to_owned),
            tenant_ids: stream.spec.tenant_ids,
            job_type: stream.spec.job_type,
            worker: stream.spec.worker,
            timeout_ms: stream.spec.timeout_ms,
            fetch_variables: stream.spec.fetch_variables,
            jobs_in_flight: stream.jobs_in_flight,
            elsewhere: stream.elsewhere,
        });
        streams.collect()
    }

    fn fault_targets(&self) -> skep_env::fault::Targets {
        Self::fault_targets(self)
    }

    fn upgrade_status(&self) -> UpgradeStatus {
        Self::upgrade_status(self)
    }

    fn distributions(&self) -> Vec<DistributionStatus> {
        Self::distributions(self)
    }

    fn incarnation(&self) -> Option<u64> {
        Self::incarnation(self)
    }

    fn protection(&self) -> Protection {
        Self::protection(self)
    }

    fn outages(&self) -> Vec<String> {
        Self::outages(self)
    }

    fn broken_links(&self) -> Vec<u32> {
        Self::broken_links(self)
    }

    fn restorability(&self) -> Option<skep_broker_api::Restorability> {
        Self::restorability(self)
    }

    fn fatal_error(&self) -> Option<String> {
        Self::fatal_error(self)
    }

    fn not_ready(&self) -> Vec<NotReady> {
        Self::not_ready(self)
    }

    fn data_losses(&self) -> Vec<DataLoss> {
        Self::data_losses(self)
    }

    fn views(&self) -> Vec<skep_view::Report> {
        Self::views(self)
    }

    async fn broker_reports(&self, timeout: Duration) -> BTreeMap<u32, Option<BrokerReport>> {
        Self::broker_reports(self, timeout).await
    }

    fn now_ms(&self) -> i64 {
        self.clock().now_ms()
    }

    async fn manage(&self, request: ManageRequest) -> ManageResult {
        Self::manage(self, request).await
    }

    fn replicas(&self) -> Vec<ReplicaReport> {
        Self::replicas(self)
    }

    fn control_replicas(&self, control: ReplicaControl) -> Result<(), Refusal> {
        self.try_control_replicas(control).map(drop)
    }

    fn clock_offsets(&self) -> Vec<ClockOffset> {
        Self::clock_offsets(self)
    }

    async fn summarize(&self, partition: PartitionId) -> Option<StateSummary> {
        Self::summarize(self, partition).await
    }

    fn clock(&self) -> Option<Arc<dyn ClockControl>> {
        self.is_time_virtual().then(|| Arc::new(self.clone()) as Arc<dyn ClockControl>)
    }
}

#[async_trait]
impl ClockControl for RunningNode {
    async fn pin(&self, now_ms: i64) -> Result<(), BrokerError> {
        self.pin_clock(now_ms).await
    }

    async fn add(&self, offset_ms: i64) -> Result<(), BrokerError> {
        self.advance_clock(offset_ms).await?;
        Ok(())
    }

    async fn reset(&self) -> Result<(), BrokerError> {
        self.reset_clock().await
    }
}
