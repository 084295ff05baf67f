//! The options of commands that run experiments on a Kubernetes release.

use std::path::PathBuf;

use clap::Args;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;

use crate::kubernetes::{KubernetesArgs, Release};

#[derive(Debug, Args)]
pub(super) struct ReleaseArgs {
    #[command(flatten)]
    kubernetes: KubernetesArgs,

    /// File with the token of the release's fault points [env: SKEP_CHAOS_TOKEN_FILE]
    #[arg(long, value_name = "FILE", requires = "namespace")]
    chaos_token_file: Option<PathBuf>,
}

impl ReleaseArgs {
    pub(super) fn is_given(&self) -> bool {
        !self.kubernetes.given().is_empty()
    }

    /// The release; `None` without a Kubernetes option.
    pub(super) fn find(&self, connection: &ConnectionArgs) -> Result<Option<Release>, Failure> {
        if !self.is_given() {
            return Ok(None);
        }
        let release = Release::find(&self.kubernetes, connection)?;
        release.with_token_file(self.chaos_token_file.as_deref()).map(Some)
    }
}
