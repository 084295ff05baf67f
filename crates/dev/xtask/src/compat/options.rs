//! What `cargo xtask compat` is asked for.

use super::Against;
use std::path::PathBuf;

/// Arguments of `cargo xtask compat`.
#[derive(clap::Args, Default)]
pub(crate) struct Options {
    /// Which ones: java-8.5, java-8.9, spring-boot, connector-runtime, node, python, python-rest, go, contract, mcp,
    /// camunda8, java-worker, python-worker, node-worker, go-worker, rust-worker; all without a name
    #[arg(value_name = "CLIENT")]
    pub(super) clients: Vec<String>,
    /// Only create so many instances and search for each with the next request, which java-8.9, node and python-rest do
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub(super) searches: Option<u32>,
    /// Build the server with optimisation
    #[arg(long)]
    pub(super) release: bool,
    /// Use the server that is built already instead of building one
    #[arg(long, value_name = "FILE", conflicts_with = "release")]
    pub(super) binary: Option<PathBuf>,
    /// Use the server whose gRPC API is here, instead of starting one
    #[arg(
        long,
        value_name = "HOST:PORT",
        requires = "against_rest",
        conflicts_with_all = ["cluster", "release", "binary"]
    )]
    against_grpc: Option<String>,
    /// Where the REST API of that server is
    #[arg(long, value_name = "HOST:PORT", requires = "against_grpc")]
    against_rest: Option<String>,
    /// Start three brokers behind two standalone gateways, and use one gateway after the other; searches go to the one
    /// that did not create
    #[arg(long)]
    pub(super) cluster: bool,
    /// With --cluster: each node in a network namespace of its own
    #[arg(long, requires = "cluster")]
    pub(super) netns: bool,
}

impl Options {
    /// These clients, or all if there are none, each against a server of its own.
    pub(crate) fn of(clients: &[&str]) -> Self {
        let clients = clients.iter().map(|&client| client.to_owned()).collect();
        Self { clients, ..Self::default() }
    }

    /// These clients against a cluster.
    pub(crate) fn on_cluster(clients: &[&str]) -> Self {
        Self { cluster: true, ..Self::of(clients) }
    }

    /// The server that is there already.
    pub(super) fn against(&self) -> Option<Against> {
        let (grpc, rest) = self.against_grpc.clone().zip(self.against_rest.clone())?;
        Some(Against { grpc, rest, ..Against::default() })
    }
}
