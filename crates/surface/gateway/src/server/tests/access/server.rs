//! The three ports of a protected server, behind their authentication, and all that a request can change.
//!
//! REST and gRPC have the real broker. The management port and the REST routes of administration have a fake one,
//! which records the cluster changes, backups and purges that a single node would reject or not survive.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use axum::Router;
use parking_lot::Mutex;
use skep_env::SystemClock;
use skep_env::fault::{FaultParts, FaultPoints};
use skep_node::RunningNode;
use skep_protocol::PartitionId;
use skep_protocol::access::Rights;

use crate::server::authenticate::Authentication;
use crate::server::endpoint::Purpose;
use crate::server::{grpc_router, rest_port};
use crate::service::Gateway;
use crate::service::access::password;
use crate::testing::{FakeBroker, FakeIdentity, conforming, documents, real};
use crate::transport::console::Console;
use crate::transport::management::{
    self, Chaos, LogControl, LogLevel, Management, MetricsHandle, PullRecords, Pulled,
};

pub(super) const PASSWORD: &str = "secret";
pub(super) const CHAOS_TOKEN: &str = "a-token-of-some-length";

/// The time at the start of every case, in epoch milliseconds.
const NOW_MS: i64 = 1_900_000_000_000;

/// The log directives that were applied, and the positions that were acknowledged.
#[derive(Default)]
struct Calls(Mutex<Vec<String>>);

#[async_trait]
impl PullRecords for Calls {
    async fn after(
        &self,
        _: Option<&str>,
        _: PartitionId,
        (at, _): (u64, u64),
        _: u64,
        _: Duration,
    ) -> Pulled {
        self.0.lock().push(format!("acknowledged {at}"));
        Pulled::Lines("{}\n".into())
    }
}

/// Its users are `admin`, who is unrestricted, and `ada`.
pub(super) struct Server {
    pub(super) identity: Arc<FakeIdentity>,
    pub(super) broker: RunningNode,
    pub(super) managed_broker: Arc<FakeBroker>,
    pub(super) rest: Router,
    /// The REST port over the fake broker.
    pub(super) administration: Router,
    pub(super) grpc: Router,
    pub(super) management: Router,
    gateway: Gateway,
    calls: Arc<Calls>,
    faults: Arc<FaultPoints>,
    pub(super) documents: documents::Store,
}

/// A snapshot of all that a request can change, apart from the audit log.
pub(super) struct State {
    /// The rows of the engine by table, and what else the REST and gRPC ports can change.
    pub(super) data: BTreeMap<&'static str, Vec<Vec<u8>>>,
    /// The management port's calls, its reads too.
    pub(super) management: String,
}

impl Server {
    pub(super) async fn start() -> Self {
        let identity = Arc::new(FakeIdentity::default());
        identity.grant("admin", Rights::unrestricted());
        let hash: Arc<str> = password::hash(PASSWORD.to_owned()).await.unwrap().into();
        let users = ["admin", "ada"].map(|name| (name.to_owned(), hash.clone()));
        identity.password_hashes.lock().extend(users);

        let mut managed_broker = FakeBroker::echo(1);
        managed_broker.clock = Some(Arc::default());
        let (managed_broker, calls) = (Arc::new(managed_broker), Arc::<Calls>::default());
        let faults = FaultPoints::new(FaultParts {
            own: "broker-0".to_owned(),
            clock: None,
            time: Arc::new(SystemClock),
            has_disk: true,
            crash_points: Vec::new(),
            commands: Vec::new(),
            end: Box::new(|_| {}),
        });
        let applied = calls.clone();
        let logs = LogControl::new(LogLevel::Info, move |directives| {
            applied.0.lock().push(directives.to_owned());
            Ok(())
        });
        let managed = identity.protect(managed_broker.clone());
        let administration = conforming(rest_port::router(&managed, Console::default()));
        let management = Management::new(managed, MetricsHandle::detached(), logs)
            .with_records(calls.clone())
            .with_chaos(Chaos { points: faults.clone(), token: CHAOS_TOKEN.to_owned() });
        management.set_started();

        let broker = real(1).await.1;
        let gateway = identity.protect(Arc::new(broker.clone()));
        let login = Authentication::start(&gateway, Default::default(), &management);
        let rest = conforming(rest_port::router(
            &gateway,
            Console::default().with_linter(|_, _| Vec::new()),
        ));
        // `with_state` builds the layers once, and not for every request.
        let port = |purpose, router| login.around(purpose, router).with_state(());
        let server = Self {
            documents: documents::serve(&gateway),
            rest: port(Purpose::Rest, rest),
            administration: port(Purpose::Rest, administration),
            grpc: port(Purpose::Grpc, grpc_router(gateway.clone()).await),
            management: port(Purpose::Management, management::router(management)),
            identity,
            broker,
            managed_broker,
            gateway,
            calls,
            faults,
        };
        server.pin_clocks().await;
        server
    }

    /// Gives a tenant the secret `TOKEN`.
    pub(super) fn add_secret(&self, tenant: &str) {
        let environment = [(format!("SECRET_{tenant}__TOKEN"), "value".to_owned())].into();
        self.gateway.set_secrets(skep_secrets::Secrets::of_cluster("SECRET_", &environment));
    }

    pub(super) async fn pin_clocks(&self) {
        *self.managed_broker.clock.as_ref().unwrap().now_ms.lock() = NOW_MS;
        if self.gateway.node().now_ms() != NOW_MS {
            self.broker.pin_clock(NOW_MS).await.unwrap();
        }
    }

    pub(super) async fn state(&self) -> State {
        self.broker.quiesce().await;
        let mut data = BTreeMap::<_, Vec<_>>::new();
        for (table, key, value) in self.broker.inspect(1).await.unwrap().rows {
            data.entry(skep_engine::state::table_name(table)).or_default().extend([key, value]);
        }
        // The audit entry of a denial takes a key and a log position.
        data.remove("meta");
        data.insert("clock", vec![self.gateway.node().now_ms().to_string().into()]);
        data.insert("documents", vec![self.documents.count().to_string().into()]);
        // Ended instances and evaluated decisions are only in the view.
        for list in ["process-instances", "decision-instances"] {
            let page =
                self.admin(&format!(r#"POST /v2/{list}/search {{"page":{{"limit":0}}}}"#)).await;
            data.insert(list, vec![page["page"]["totalItems"].to_string().into()]);
        }
        let fake = &self.managed_broker;
        let faults: Vec<_> = self.faults.list().into_iter().map(|it| it.id).collect();
        let now_ms = *fake.clock.as_ref().unwrap().now_ms.lock();
        let calls =
            [fake.managed.lock().len(), fake.controls.lock().len(), self.calls.0.lock().len()];
        State { data, management: format!("{calls:?} {faults:?} {now_ms}") }
    }

    pub(super) async fn shutdown(&self) {
        self.gateway.stop();
        self.broker.shutdown().await;
    }
}
