//! State shared by all zbchaos commands: the target, a client, the topology and output.

use std::path::Path;
use std::time::Duration;

use serde_json::json;
use skep_client::{Client, Options};
use skep_env::{Clock, SystemClock, rfc3339};
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::print::{note, print_line};

use super::run::Run;
use super::select::Topology;
use super::store::Store;
use super::{Globals, Verb, support};
use crate::cluster::admin;
use crate::cluster::faults::Faults;
use crate::cluster::state::{ClusterState, NodeState};
use crate::kubernetes::Release;
use crate::kubernetes::limits::CONNECT_TIMEOUT;
use crate::retry::{Attempt, retry};
use crate::target::{Endpoints, Target};

/// The folder of the local cluster if none is named.
const FOLDER_DEFAULT: &str = "skep-cluster";

/// Connect timeout: short, because another gateway may be available.
const CONNECT_MAX: Duration = Duration::from_secs(2);

/// Call timeout; most calls are retried.
const CALL_MAX: Duration = Duration::from_secs(15);

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The options and the target of one command.
pub(super) struct Context {
    pub(super) globals: Globals,
    pub(super) connection: ConnectionArgs,
    pub(super) target: Target,

    pub(super) run: Run,
}

impl Context {
    pub(super) fn new(globals: Globals, connection: ConnectionArgs, target: Target) -> Self {
        Self { globals, connection, target, run: Run::of_environment() }
    }

    /// Prints a line of output.
    pub(super) fn info(&self, message: &str) -> Result<(), Failure> {
        self.print("info", message)
    }

    /// Prints a line with `--verbose`.
    pub(super) fn debug(&self, message: &str) -> Result<(), Failure> {
        if self.globals.verbose { self.print("debug", message) } else { Ok(()) }
    }

    fn print(&self, level: &str, message: &str) -> Result<(), Failure> {
        if !self.globals.json_logging {
            return print_line(message);
        }
        let time = rfc3339(SystemClock.now_ms());
        print_line(&json!({"level": level, "time": time, "message": message}).to_string())
    }

    pub(super) fn faults(&self) -> Result<Faults, Failure> {
        self.target.faults(self.globals.chaos_token.as_deref())
    }

    fn has_address(&self) -> bool {
        !self.has_folder() || self.connection.is_given()
    }

    /// Connection settings for the target's gateways. A local cluster gets no credentials, which are meant for another
    /// cluster.
    pub(super) fn gateway(&self) -> ConnectionArgs {
        if let Target::Kubernetes(release) = &self.target {
            release.connection().clone()
        } else if self.has_address() {
            self.connection.clone()
        } else {
            self.connection.without_security()
        }
    }

    /// The gRPC addresses of the running client-facing nodes.
    pub(super) fn gateway_addresses(&self) -> Result<Vec<String>, Failure> {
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

    /// A connection to the first gateway that responds.
    pub(super) async fn client(&self) -> Result<Client, Failure> {
        let is_tunnelled = matches!(self.target, Target::Kubernetes(_));
        let options = Options {
            connect_timeout: if is_tunnelled { CONNECT_TIMEOUT } else { CONNECT_MAX },
            request_timeout: CALL_MAX,
            ..self.connection.options()
        };
        let mut refused = None;
        for address in self.gateway_addresses()? {
            match self.gateway().to(&address).connect_with(options.clone()).await {
                Ok(client) => return Ok(client),
                Err(error) => refused = Some(error),
            }
        }
        Err(refused.unwrap_or_else(|| {
            Failure::Unreachable("no gateway of the cluster is running".to_owned())
        }))
    }

    /// Leaders and followers, as a gateway sees them.
    pub(super) async fn topology(&self) -> Result<Topology, Failure> {
        Ok(Topology::of(&self.client().await?.topology().await?))
    }

    /// Waits until a gateway responds and knows the partitions.
    pub(super) async fn await_topology(&self, timeout: Duration) -> Result<Topology, Failure> {
        retry(timeout, POLL_INTERVAL, async || match self.topology().await {
            Ok(topology) if topology.partitions == 0 => Ok(Attempt::Retry(Failure::Unreachable(
                "the gateway knows no partition".to_owned(),
            ))),
            result => Attempt::unless_denied(result),
        })
        .await
    }

    /// This command's global options, for a command that it delegates to.
    pub(super) fn own_globals(&self) -> Vec<std::ffi::OsString> {
        let mut words = match &self.target {
            Target::Local(folder) => vec!["--dir".into(), folder.into()],
            Target::Remote(it, _) => vec!["--management".into(), it.management.join(",").into()],
            Target::Kubernetes(release) => release.flags(),
        };
        if let Some(file) = &self.globals.chaos_token_file {
            words.extend(["--chaos-token-file".into(), file.into()]);
        }
        words.extend(self.globals.verbose.then(|| "--verbose".into()));
        words.extend(self.globals.json_logging.then(|| "--jsonLogging".into()));
        words
    }

    /// Whether the target is a local cluster.
    pub(super) fn has_folder(&self) -> bool {
        matches!(self.target, Target::Local(_))
    }

    /// The stored state of this run.
    pub(super) fn store(&self) -> Result<Store, Failure> {
        Store::load(&self.target, &self.run)
    }
}

/// The target that the options name. Releases accepted `--namespace` and `--kubeconfig` and ignored them, so these
/// alone select Kubernetes only where no other cluster would be reached.
pub(super) fn select_target(
    globals: &Globals,
    connection: &ConnectionArgs,
    verb: &Verb,
) -> Result<Target, Failure> {
    let options = globals.kubernetes.or_variables(|name| std::env::var(name).ok())?;
    let is_requested = verb.needs_cluster() && !options.given().is_empty();
    if !globals.management.is_empty() {
        if is_requested {
            note!(
                "warning: the Kubernetes options are ignored: --management or SKEP_MANAGEMENT is set"
            );
        }
        let (management, token_file) =
            (globals.management.clone(), globals.chaos_token_file.clone());
        let endpoints = Endpoints { management, token_file, ..Endpoints::default() };
        return Ok(Target::Remote(endpoints, Box::new(connection.clone())));
    }
    let folder = admin::full_path(globals.dir.as_deref().unwrap_or(Path::new(FOLDER_DEFAULT)))?;
    if !is_requested {
        return Ok(Target::Local(folder));
    }
    if globals.dir.is_some() || (!options.has_release() && ClusterState::load(&folder)?.is_some()) {
        note!(
            "warning: the Kubernetes options are ignored for the local cluster in {}. To act on \
             Kubernetes, give --namespace and --release without --dir or SKEP_CLUSTER_DIR.",
            folder.display()
        );
        return Ok(Target::Local(folder));
    }
    if let Some(refusal) = support::refusal(verb) {
        return Err(refusal);
    }
    options.check_against_variables()?;
    let release = Release::find(&options, connection)?;
    Ok(Target::Kubernetes(Box::new(release.with_token_file(globals.chaos_token_file.as_deref())?)))
}
