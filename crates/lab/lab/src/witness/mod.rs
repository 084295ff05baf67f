//! The witness: a client that runs alongside each suite experiment and soak round. It keeps sending small requests to
//! every partition, failing over between the gateways.
//!
//! It measures how long each partition was unavailable, and checks that acknowledged requests are not lost. Each
//! request is a message that starts an instance with one job on a chosen partition. `skep_check::ledger` checks the
//! invariants. The witness pauses while a verification needs an idle cluster (`quiet`).

mod client;
mod report;

use std::ffi::OsString;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use parking_lot::Mutex;
use skep_check::ledger::Ledger;
use skep_client::Options;
use skep_client::proto::DeployResourceRequest;
use skep_env::{OsRandom, Random};
use skep_terminal::failure::Failure;

use crate::quiet::Traffic;
use crate::target::{Gateways, Target};
pub(crate) use client::NAME;
pub(crate) use report::WitnessReport;

/// The witness's process: a message start event and one job.
const MODEL: &str = include_str!("../../../../../experiments/models/witness.bpmn");

/// Timeout of one call, after which the witness tries another gateway.
const CALL_MAX: Duration = Duration::from_secs(2);

/// Connect timeout.
const CONNECT_MAX: Duration = Duration::from_millis(500);

/// Timeout for the deployment to reach all partitions.
const DEPLOY_MAX: Duration = Duration::from_secs(60);

/// The witness of one cluster.
pub(crate) struct Witness {
    shared: Arc<Shared>,
}

struct Shared {
    /// Distinguishes its requests from those of other witnesses on the same cluster.
    name: String,
    ledger: Mutex<Ledger>,
    /// The longest wait for an acknowledgement, and its partition.
    longest: Mutex<(Duration, u32)>,
    traffic: Traffic,
    stopped: AtomicBool,
}

impl Shared {
    /// Runs a closure on the locked ledger. Signals that traffic has drained if nothing is outstanding afterwards.
    fn with<T>(&self, act: impl FnOnce(&mut Ledger) -> T) -> T {
        let mut ledger = self.ledger.lock();
        let result = act(&mut ledger);
        if ledger.open() == 0 {
            self.traffic.end();
        }
        result
    }

    /// Records a wait for a partition's acknowledgement, finished or not.
    fn waited(&self, partition: u32, time: Duration) {
        let mut longest = self.longest.lock();
        *longest = (*longest).max((time, partition));
    }

    fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::Acquire)
    }
}

/// A running witness.
pub(crate) struct Watch {
    shared: Arc<Shared>,
    thread: JoinHandle<()>,
}

impl Witness {
    /// Keeps its files in this folder.
    pub(crate) fn new(folder: &Path) -> Result<Self, Failure> {
        let shared = Shared {
            name: format!("{:016x}", OsRandom.below(u64::MAX)),
            ledger: Mutex::default(),
            longest: Mutex::default(),
            traffic: Traffic::new(&folder.join("quiet"))?,
            stopped: AtomicBool::new(false),
        };
        Ok(Self { shared: Arc::new(shared) })
    }

    /// The environment variable that lets the steps of an experiment pause the witness.
    pub(crate) fn quiet_variable(&self) -> (&'static str, OsString) {
        self.shared.traffic.variable()
    }

    /// Deploys the witness's process to a new cluster, and resets the ledger.
    pub(crate) fn deploy(&self, gateways: &Gateways) -> Result<(), Failure> {
        self.shared.with(|ledger| *ledger = Ledger::default());
        let options = Options { request_timeout: DEPLOY_MAX, ..Options::default() };
        let deploy = async |address: &String| -> Result<(), Failure> {
            let client = gateways.connection.to(address).connect_with(options.clone()).await?;
            let request = DeployResourceRequest::new("witness.bpmn", MODEL.as_bytes().to_vec());
            client.deploy_resource_everywhere(request).await?;
            Ok(())
        };
        let runtime = runtime()?;
        let mut deployed =
            Err(Failure::Unreachable("the cluster has no gateway for the witness".to_owned()));
        for address in &gateways.addresses {
            deployed = deployed.or_else(|_| runtime.block_on(deploy(address)));
        }
        deployed
    }

    /// Starts sending requests.
    pub(crate) fn begin(&self, gateways: &Gateways) -> Result<Watch, Failure> {
        let options = Options {
            request_timeout: CALL_MAX,
            connect_timeout: if gateways.is_tunnelled { CALL_MAX } else { CONNECT_MAX },
            retries_max: 0,
            ..Options::default()
        };
        let runtime = runtime()?;
        let shared = Arc::clone(&self.shared);
        shared.stopped.store(false, Ordering::Release);
        let of_thread = Arc::clone(&shared);
        let builder = |address: &String| -> Result<_, Failure> {
            Ok(gateways.connection.to(address).gateway()?.client().with_options(options.clone()))
        };
        let clients = gateways.addresses.iter().map(builder).collect::<Result<Vec<_>, _>>()?;
        let partitions = gateways.partitions;
        let thread = std::thread::Builder::new()
            .name("witness".to_owned())
            .spawn(move || runtime.block_on(client::run(&of_thread, clients, partitions)))
            .map_err(|error| Failure::Local(format!("the witness cannot start: {error}")))?;
        Ok(Watch { shared, thread })
    }
}

impl Watch {
    /// Stops sending, waits for outstanding work, and returns the report.
    pub(crate) fn end(self) -> Result<WitnessReport, Failure> {
        self.shared.stopped.store(true, Ordering::Release);
        let ended = self.thread.join();
        self.shared.traffic.end();
        ended.map_err(|_| Failure::Local("the witness has panicked".to_owned()))?;
        let longest = std::mem::take(&mut *self.shared.longest.lock());
        Ok(WitnessReport::new(self.shared.with(Ledger::take), longest))
    }
}

/// [`Target::gateways`] for callers without a runtime.
pub(crate) fn gateways(target: &Target) -> Result<Gateways, Failure> {
    runtime()?.block_on(target.gateways())
}

fn runtime() -> Result<tokio::runtime::Runtime, Failure> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Failure::Local(format!("the witness cannot start: {error}")))
}
