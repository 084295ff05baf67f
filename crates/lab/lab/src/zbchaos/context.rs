//! What every verb has at hand: the target, a client, the topology, and a place for messages.

use std::time::{Duration, Instant};

use skep_client::{Client, Options};
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;

use super::Globals;
use super::memory::Memory;
use super::run::Run;
use super::say::Say;
use super::select::Topology;
use super::target::Target;
use crate::cluster::state::{ClusterState, NodeState};
use crate::kubernetes::limits::CONNECT_TIMEOUT;

/// How long opening a connection may take: there may be another entrance.
const CONNECT_MAX: Duration = Duration::from_secs(2);

/// How long a call may take before it is given up: most are repeated.
const CALL_MAX: Duration = Duration::from_secs(15);

/// Pause between two looks.
pub(super) const LOOK_PAUSE: Duration = Duration::from_millis(100);

/// See the module.
pub(super) struct Context {
    pub(super) globals: Globals,
    pub(super) connection: ConnectionArgs,
    pub(super) target: Target,
    pub(super) say: Say,
    pub(super) run: Run,
}

impl Context {
    pub(super) fn new(globals: Globals, connection: ConnectionArgs, target: Target) -> Self {
        let say = Say { verbose: globals.verbose, json: globals.json_logging };
        Self { globals, connection, target, say, run: Run::of_environment() }
    }

    fn has_address(&self) -> bool {
        !self.has_folder() || self.connection.is_given()
    }

    /// The settings for the target's gateways. A local cluster gets no credentials: those are for another one.
    pub(super) fn gateway(&self) -> ConnectionArgs {
        if let Target::Kubernetes(release) = &self.target {
            release.connection().clone()
        } else if self.has_address() {
            self.connection.clone()
        } else {
            self.connection.without_security()
        }
    }

    /// The gRPC addresses that clients may use, those of running nodes.
    pub(super) fn entrances(&self) -> Result<Vec<String>, Failure> {
        if let Target::Kubernetes(release) = &self.target {
            return release.gateways();
        }
        if self.has_address() {
            return Ok(vec![self.connection.address()]);
        }
        let cluster: ClusterState = self.target.cluster()?;
        let nodes = cluster.entrances();
        let running = nodes.iter().filter(|node| node.state() == NodeState::Running);
        Ok(running.map(|node| node.addresses.grpc.to_string()).collect())
    }

    /// A connection to whichever gateway answers.
    pub(super) async fn client(&self) -> Result<Client, Failure> {
        let is_tunnelled = matches!(self.target, Target::Kubernetes(_));
        let options = Options {
            connect_timeout: if is_tunnelled { CONNECT_TIMEOUT } else { CONNECT_MAX },
            request_timeout: CALL_MAX,
            ..self.connection.options()
        };
        let mut refused = None;
        for address in self.entrances()? {
            match self.gateway().to(&address).connect_with(options.clone()).await {
                Ok(client) => return Ok(client),
                Err(error) => refused = Some(error),
            }
        }
        Err(refused.unwrap_or_else(|| {
            Failure::Unreachable("no gateway of the cluster is running".to_owned())
        }))
    }

    /// Who leads and follows what, as a gateway knows it.
    pub(super) async fn topology(&self) -> Result<Topology, Failure> {
        Ok(Topology::of(&self.client().await?.topology().await?))
    }

    /// The client as soon as a gateway answers, for as long as `patience`.
    pub(super) async fn patient_client(&self, patience: Duration) -> Result<Client, Failure> {
        let began = Instant::now();
        loop {
            match self.client().await {
                Ok(client) => return Ok(client),
                Err(error) if error.is_access_error() || began.elapsed() > patience => {
                    return Err(error);
                }
                Err(_) => tokio::time::sleep(LOOK_PAUSE).await,
            }
        }
    }

    /// The topology as soon as a gateway answers, for as long as `patience`.
    pub(super) async fn patient_topology(&self, patience: Duration) -> Result<Topology, Failure> {
        let began = Instant::now();
        loop {
            match self.topology().await {
                Ok(topology) if topology.partitions > 0 => return Ok(topology),
                Err(error) if error.is_access_error() || began.elapsed() > patience => {
                    return Err(error);
                }
                Ok(_) if began.elapsed() > patience => {
                    return Err(Failure::Unreachable("the gateway knows no partition".to_owned()));
                }
                _ => tokio::time::sleep(LOOK_PAUSE).await,
            }
        }
    }

    /// The options of this command for another that it stands for.
    pub(super) fn own_globals(&self) -> Vec<std::ffi::OsString> {
        let mut words = match &self.target {
            Target::Folder(folder) => vec!["--dir".into(), folder.into()],
            Target::Addresses(addresses, _) => {
                vec!["--management".into(), addresses.join(",").into()]
            }
            Target::Kubernetes(release) => release.flags(),
        };
        if let Some(file) = &self.globals.chaos_token_file {
            words.extend(["--chaos-token-file".into(), file.into()]);
        }
        words.extend(self.globals.verbose.then(|| "--verbose".into()));
        words.extend(self.globals.json_logging.then(|| "--jsonLogging".into()));
        words
    }

    /// Whether the target is a cluster of this machine.
    pub(super) fn has_folder(&self) -> bool {
        matches!(self.target, Target::Folder(_))
    }

    /// Whether `capture` was called in this run.
    pub(super) fn has_capture(&self) -> Result<bool, Failure> {
        Ok(self.memory()?.read().captured.is_some())
    }

    /// What this run has done so far.
    pub(super) fn memory(&self) -> Result<Memory, Failure> {
        Memory::load(&self.target, &self.run)
    }
}
