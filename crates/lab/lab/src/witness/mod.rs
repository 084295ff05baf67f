//! The witness: a client beside each experiment of a suite and each round of a soak, which asks every
//! partition for something small again and again, as a client would that knows all gateways.
//!
//! It tells how long a partition was not to be had, and whether the cluster kept what it acknowledged:
//! each wish is a message that starts an instance with one job, on a partition of the witness's
//! choice. `skep_check::ledger` says what is a broken promise. The witness is quiet while a verification needs
//! a cluster at rest (`quiet`).

mod ask;
mod seen;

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
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;

use crate::cluster::admin;
use crate::kubernetes::Release;
use crate::quiet::Noise;
pub(crate) use seen::Seen;

/// What is asked for: started by a message, one job.
const MODEL: &str = include_str!("../../../../../experiments/models/witness.bpmn");

/// How long one call may take before the witness tries another gateway.
const CALL_MAX: Duration = Duration::from_secs(2);

/// How long opening a connection may take.
const CONNECT_MAX: Duration = Duration::from_millis(500);

/// How long the deployment may take until all partitions have it.
const DEPLOY_MAX: Duration = Duration::from_secs(60);

/// Where a witness asks.
#[derive(Debug, Clone)]
pub(crate) struct Scene {
    /// gRPC addresses.
    pub(crate) addresses: Vec<String>,
    pub(crate) partitions: u32,
    /// TLS and credentials for those addresses.
    pub(crate) connection: ConnectionArgs,
    /// Whether the addresses are tunnels to pods, which take longer to connect.
    pub(crate) is_tunnelled: bool,
}

impl Scene {
    /// The cluster of a folder.
    pub(crate) fn of(folder: &Path) -> Result<Self, Failure> {
        let cluster = admin::existing(folder)?;
        let addresses = cluster.entrances().into_iter().map(|node| node.addresses.grpc.to_string());
        Ok(Self {
            addresses: addresses.collect(),
            partitions: cluster.partitions,
            connection: ConnectionArgs::anonymous(),
            is_tunnelled: false,
        })
    }

    /// A release on Kubernetes.
    pub(crate) async fn of_release(release: &Release) -> Result<Self, Failure> {
        let (addresses, connection) = (release.gateways()?, release.connection().clone());
        let Some(address) = addresses.first() else {
            return Err(Failure::Unreachable(format!("no gateway of {release} is running")));
        };
        let topology = async { Ok(connection.to(address).connect().await?.topology().await?) };
        let topology = topology.await.map_err(|failure| release.explain(failure))?;
        let partitions = u32::try_from(topology.partitions_count).unwrap_or(0);
        Ok(Self { addresses, partitions, connection, is_tunnelled: true })
    }

    /// The version of Zeebe that its gateways say to follow.
    pub(crate) async fn version(&self) -> Result<String, Failure> {
        let address = self.addresses.first().map_or("", String::as_str);
        let client = self.connection.to(address).connect().await?;
        Ok(client.topology().await?.gateway_version)
    }
}

/// See the module.
pub(crate) struct Witness {
    shared: Arc<Shared>,
}

struct Shared {
    /// What sets its wishes apart from those of others on the same cluster.
    name: String,
    ledger: Mutex<Ledger>,
    /// The longest time until a partition acknowledged something, and which one it was.
    longest: Mutex<(Duration, u32)>,
    noise: Noise,
    stopped: AtomicBool,
}

impl Shared {
    /// The book, for a moment; when nothing is open in it afterwards, it is quiet.
    fn with<T>(&self, act: impl FnOnce(&mut Ledger) -> T) -> T {
        let mut ledger = self.ledger.lock();
        let result = act(&mut ledger);
        if ledger.open() == 0 {
            self.noise.end();
        }
        result
    }

    /// A partition acknowledged after this time, or has not until now.
    fn waited(&self, partition: u32, time: Duration) {
        let mut longest = self.longest.lock();
        *longest = (*longest).max((time, partition));
    }

    fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::Acquire)
    }
}

/// A witness at work.
pub(crate) struct Watch {
    shared: Arc<Shared>,
    thread: JoinHandle<()>,
}

impl Witness {
    /// Its files go to this folder.
    pub(crate) fn new(folder: &Path) -> Result<Self, Failure> {
        let shared = Shared {
            name: format!("{:016x}", OsRandom.below(u64::MAX)),
            ledger: Mutex::default(),
            longest: Mutex::default(),
            noise: Noise::new(&folder.join("quiet"))?,
            stopped: AtomicBool::new(false),
        };
        Ok(Self { shared: Arc::new(shared) })
    }

    /// What [`crate::quiet::QUIET_VARIABLE`] is to be for the experiment.
    pub(crate) fn quiet_variable(&self) -> std::ffi::OsString {
        self.shared.noise.variable()
    }

    /// Gives a new cluster what the witness asks for; what it was told by an earlier one is over.
    pub(crate) fn settle_in(&self, scene: &Scene) -> Result<(), Failure> {
        self.shared.with(|ledger| *ledger = Ledger::default());
        let options = Options { request_timeout: DEPLOY_MAX, ..Options::default() };
        let runtime = runtime()?;
        runtime.block_on(async {
            let mut refused = None;
            for address in &scene.addresses {
                let request = DeployResourceRequest::new("witness.bpmn", MODEL.as_bytes().to_vec());
                let deployed =
                    match scene.connection.to(address).connect_with(options.clone()).await {
                        Ok(client) => client
                            .deploy_resource_everywhere(request)
                            .await
                            .map(drop)
                            .map_err(Failure::from),
                        Err(error) => Err(error),
                    };
                match deployed {
                    Ok(()) => return Ok(()),
                    Err(error) => refused = Some(error),
                }
            }
            Err(refused.unwrap_or_else(|| {
                Failure::Unreachable("the cluster has no gateway for the witness".to_owned())
            }))
        })
    }

    /// Begins to ask.
    pub(crate) fn begin(&self, scene: &Scene) -> Result<Watch, Failure> {
        let options = Options {
            request_timeout: CALL_MAX,
            connect_timeout: if scene.is_tunnelled { CALL_MAX } else { CONNECT_MAX },
            retries_max: 0,
            ..Options::default()
        };
        let runtime = runtime()?;
        let shared = Arc::clone(&self.shared);
        shared.stopped.store(false, Ordering::Release);
        let asking = Arc::clone(&shared);
        let client = |address: &String| -> Result<_, Failure> {
            Ok(scene.connection.to(address).gateway()?.client().with_options(options.clone()))
        };
        let clients = scene.addresses.iter().map(client).collect::<Result<Vec<_>, _>>()?;
        let partitions = scene.partitions;
        let thread = std::thread::Builder::new()
            .name("witness".to_owned())
            .spawn(move || runtime.block_on(ask::ask(&asking, clients, partitions)))
            .map_err(|error| Failure::Local(format!("the witness cannot start: {error}")))?;
        Ok(Watch { shared, thread })
    }
}

impl Watch {
    /// Asks for nothing new, waits for what is open, and tells what was seen.
    pub(crate) fn end(self) -> Result<Seen, Failure> {
        self.shared.stopped.store(true, Ordering::Release);
        let ended = self.thread.join();
        self.shared.noise.end();
        ended.map_err(|_| Failure::Local("the witness has panicked".to_owned()))?;
        let longest = std::mem::take(&mut *self.shared.longest.lock());
        Ok(Seen::new(self.shared.with(Ledger::take), longest))
    }
}

/// A runtime for the calls of a witness.
pub(crate) fn runtime() -> Result<tokio::runtime::Runtime, Failure> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Failure::Local(format!("the witness cannot start: {error}")))
}
