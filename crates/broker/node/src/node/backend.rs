//! [`Backend`] for a running node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::FutureExt;
use skep_broker_api::{
    Activation, Backend, BoxFuture, BrokerError, BrokerReport, ClockControl, ClockOffset,
    ClusterConfig, DataLoss, Delivery, DistributionStatus, JobStream, JobSubscription,
    ManageRequest, ManageResult, NotReady, OpenStream, Protection, Refusal, ReplicaControl,
    ReplicaReport, StateSummary, Topology, UpgradeStatus,
};
use skep_cluster::LeaderWaitTimeout;
use skep_engine::Response;
use skep_engine::read::{StateQuery, StateResult};
use skep_env::fault::Targets;
use skep_partition::{JobStreamSpec, outage_of};
use skep_protocol::{Caller, Command, JobBatchRecord, PartitionId};
use skep_view::{View, ViewRequest, ViewResponse};

use crate::chaos;
use crate::node::{RunningNode, response, stopped};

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
        self.0.current_config()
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
        response(self.route(partition, command, timeout, LeaderWaitTimeout::None).await?)
    }

    fn dispatch(
        self: Arc<Self>,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
        waits_for_leader: bool,
    ) -> BoxFuture<'static, Result<Response, BrokerError>> {
        let wait = if waits_for_leader { LeaderWaitTimeout::Wait } else { LeaderWaitTimeout::None };
        if let Some(cluster) = self.0.cluster.clone() {
            let command = Box::new(command);
            return Box::pin(async move {
                response(cluster.route(partition, command, timeout, wait, false).await?)
            });
        }
        match self.accept(partition, command) {
            Ok(receiver) => Box::pin(receiver.map(|received| match received {
                Ok(result) => result.and_then(response),
                Err(_) => Err(stopped()),
            })),
            Err(error) => Box::pin(std::future::ready(Err(error))),
        }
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
        let count = self.0.awaited.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        // Each process counts from its random id, so a collision is improbable.
        let process_id = self.0.cluster.as_ref().map_or(0, |cluster| cluster.parts.incarnation);
        process_id.wrapping_add(count).max(1)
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
        let available = self.0.hub.announcements.wait(job_type);
        if let Some(cluster) = &self.0.cluster {
            cluster.subscribe_to_jobs(job_type);
        }
        Box::new(available)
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

    /// Includes the nodes that are not reachable.
    fn fault_targets(&self) -> Targets {
        let config = self.0.config();
        let brokers = config.iter().flat_map(|config| config.brokers.keys().copied());
        let replicas = self.0.replicas.lock();
        let readers = replicas.iter().flat_map(|replicas| &replicas.parts.config.readers);
        let readers = readers.filter_map(|reader| outage_of(&**reader)).collect();
        chaos::targets(self.0.layout.node_id, brokers, self.partitions(), readers)
    }

    fn upgrade_status(&self) -> UpgradeStatus {
        self.0.upgrade_status()
    }

    fn distributions(&self) -> Vec<DistributionStatus> {
        match &self.0.cluster {
            Some(cluster) => cluster.view.distributions(),
            None => {
                let members = self.0.registry.all();
                members.iter().flat_map(|replica| replica.status.distributions()).collect()
            }
        }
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

    /// A link counts as broken only after `BROKEN_LINK_DELAY`.
    fn broken_links(&self) -> Vec<u32> {
        self.0.broken_links()
    }

    fn settings_warnings(&self) -> Vec<String> {
        self.0.settings_warnings()
    }

    fn retention_warning(&self) -> Option<String> {
        Self::retention_warning(self)
    }

    fn restorability(&self) -> Option<skep_broker_api::Restorability> {
        self.0.backups.lock().as_ref()?.restorability.borrow().clone()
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
        self.0.view.as_ref().map_or_else(Vec::new, View::reports)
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
        Self::control_replicas(self, control)
    }

    /// Brokers of earlier releases have none.
    fn clock_offsets(&self) -> Vec<ClockOffset> {
        self.0.control.clocks.filter.lock().offsets()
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

    async fn skip(&self, offset_ms: i64) -> Result<Vec<String>, BrokerError> {
        self.skip_time(offset_ms).await
    }

    async fn reset(&self) -> Result<(), BrokerError> {
        self.reset_clock().await
    }
}
