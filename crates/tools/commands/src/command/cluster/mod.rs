//! `skep cluster`. Every build has the commands for a production cluster; `skep-lab` adds those for a local one.

mod certificates;
mod change;

use clap::Subcommand;

use crate::context::Context;
use crate::failure::Failure;

#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Change the number of brokers, partitions or replicas of a running cluster
    Scale(change::ScaleArgs),
    /// Move each partition's leadership to its preferred broker
    Rebalance(change::RebalanceArgs),
    /// Show or cancel the pending cluster change
    Changes(change::ChangesArgs),
    /// Create or renew TLS certificates for nodes, the API and its clients
    Certificates(certificates::CertificatesArgs),
    #[cfg(all(feature = "lab", target_os = "linux"))]
    #[command(flatten)]
    Local(skep_lab::command::LocalClusterCommand),
}

impl ClusterCommand {
    pub(super) fn run(self, cx: &Context) -> Result<(), Failure> {
        match self {
            Self::Scale(args) => args.run(cx.format),
            Self::Rebalance(args) => args.run(cx.format),
            Self::Changes(args) => args.run(cx.format),
            Self::Certificates(args) => args.run(cx.format),
            #[cfg(all(feature = "lab", target_os = "linux"))]
            Self::Local(command) => command.run(&cx.connection, cx.format),
        }
    }
}
