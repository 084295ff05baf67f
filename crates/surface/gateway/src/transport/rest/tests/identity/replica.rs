//! How gateways follow partition 1.

use async_trait::async_trait;
use parking_lot::Mutex;
use skep_broker_api::BrokerError;
use skep_broker_api::read::{StateQuery, StateResult};
use skep_broker_api::{Response, Topology};
use skep_engine::limits::{IDENTITY_CHANGES_KEPT, IDENTITY_PAGE_ROWS};
use skep_protocol::{Command, JobBatchRecord, PartitionId};

use super::*;
use crate::backend::{ClockControl, JobStream, OpenStream};
use crate::error::GatewayError;

/// Forwards to a broker that the test can swap, and reports its quorum as old as the test says.
#[derive(Clone)]
struct Switch(Arc<Mutex<(RunningNode, Duration)>>);

impl Switch {
    fn new(node: &RunningNode) -> Self {
        Self(Arc::new(Mutex::new((node.clone(), Duration::ZERO))))
    }

    fn to(&self, node: &RunningNode, quorum_age: Duration) {
        *self.0.lock() = (node.clone(), quorum_age);
    }

    fn node(&self) -> RunningNode {
        self.0.lock().0.clone()
    }
}

#[async_trait]
impl Backend for Switch {
    fn partitions(&self) -> u32 {
        self.node().partitions()
    }

    fn topology(&self) -> Topology {
        self.node().topology()
    }

    async fn submit(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, BrokerError> {
        Ok(self.node().submit(partition, command, timeout).await?)
    }

    async fn read(
        &self,
        partition: PartitionId,
        question: StateQuery,
        timeout: Duration,
    ) -> Result<StateResult, BrokerError> {
        let (node, quorum_age) = self.0.lock().clone();
        let question = StateQuery::from_bytes(&question.to_bytes()).unwrap();
        let found = node.read(partition, question, timeout).await?;
        let Some(StateResult::Identity(mut page)) = StateResult::from_bytes(&found.into_bytes())
        else {
            panic!("only identity data is read")
        };
        page.quorum_age_us += u64::try_from(quorum_age.as_micros()).unwrap();
        Ok(StateResult::Identity(page))
    }

    async fn activate_jobs(
        &self,
        caller: skep_protocol::Caller,
        partition: PartitionId,
        request: JobBatchRecord,
        timeout: Duration,
    ) -> Result<skep_broker_api::Activation, BrokerError> {
        Backend::activate_jobs(&self.node(), caller, partition, request, timeout).await
    }

    fn jobs_available(&self, job_type: &str) -> Box<dyn crate::backend::JobSubscription> {
        Backend::jobs_available(&self.node(), job_type)
    }

    fn open_job_stream(
        &self,
        caller: skep_protocol::Caller,
        request: JobBatchRecord,
    ) -> Result<Box<dyn JobStream>, BrokerError> {
        Backend::open_job_stream(&self.node(), caller, request)
    }

    fn job_streams(&self) -> Vec<OpenStream> {
        Vec::new()
    }

    fn now_ms(&self) -> i64 {
        SystemClock.now_ms()
    }

    fn clock(&self) -> Option<Arc<dyn ClockControl>> {
        None
    }
}

impl Protected {
    /// Waits for notifications until the rights of `ada` fulfil a condition.
    async fn until(&self, holds: impl Fn(Result<Arc<Rights>, GatewayError>) -> bool) {
        let source = self.gateway.identity().unwrap();
        let mut changes = source.changes();
        while !holds(source.rights(&user("ada"))) {
            changes.changed().await.unwrap();
        }
    }
}

#[tokio::test]
async fn another_gateway_follows_changes_and_a_late_one_loads_all_rows() {
    let node = broker().await;
    let (one, other) = (Protected::start(node.clone()).await, Protected::start(node.clone()).await);
    let count = usize::try_from(IDENTITY_CHANGES_KEPT).unwrap() + IDENTITY_PAGE_ROWS / 2;
    let row = |number: usize| IdentityRecord {
        resource_type: "MESSAGE".to_owned(),
        resource_id: number.to_string(),
        permission_types: vec!["CREATE".to_owned()],
        ..IdentityRecord::entity(EntityType::Authorization, "").with_member(EntityType::User, "ada")
    };
    one.create("user", "ada").await;
    one.gateway.initialize_identity(&configured((0..count).map(row))).await.unwrap();
    let expected = one.rights(&user("ada"));
    let all: Ids = (0..count).map(|it| it.to_string()).collect();
    assert!(*expected.ids(permission!(Message: Create)) == all);
    other.until(|rights| rights.unwrap() == expected).await;
    assert!(Protected::start(node).await.rights(&user("ada")) == expected);

    // More changes in one command than the log keeps.
    one.ok("DELETE /users/ada", Value::Null).await;
    assert!(one.rights(&user("ada")).permissions.is_empty());
    other.until(|rights| rights.unwrap().permissions.is_empty()).await;
}

#[tokio::test]
async fn a_leader_without_a_quorum_does_not_keep_a_gateway_open() {
    let node = broker().await;
    let switch = Switch::new(&node);
    let api = Protected::start(switch.clone()).await;
    let mut changes = api.gateway.identity().unwrap().changes();
    switch.to(&node, MAX_AGE * 2);
    api.clock.0.store(u64::try_from(MAX_AGE.as_micros()).unwrap() * 2, Ordering::Relaxed);
    changes.changed().await.unwrap();
    // A successful read changes nothing.
    api.gateway.initialize_identity(&Initialization::default()).await.unwrap();
    assert_eq!(api.status("GET /topology", Value::Null).await, 503);
    assert!(api.gateway.identity().unwrap().password_hash("root").is_err());

    switch.to(&node, Duration::ZERO);
    api.until(|rights| rights.is_ok()).await;
}

#[tokio::test]
async fn another_history_is_loaded_only_from_a_current_leader() {
    let (node, restored) = (broker().await, broker().await);
    let switch = Switch::new(&node);
    let api = Protected::start(switch.clone()).await;
    api.create("group", "first").await;
    // The same number of changes, but other ones.
    Protected::start(restored.clone()).await.create("group", "second").await;

    switch.to(&restored, MAX_AGE);
    assert_eq!(api.status("POST /groups/search", json!({})).await, 503);
    switch.to(&restored, Duration::ZERO);
    assert_eq!(column(&api.ok("POST /groups/search", json!({})).await, "groupId"), "second");
}
