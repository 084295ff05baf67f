//! `skep config`: validate or print the settings of a server without starting it.

use clap::Subcommand;

use crate::failure::Failure;
use crate::output::Format;

#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {}

impl ConfigCommand {
    pub(crate) fn run(self, _: Format) -> Result<(), Failure> {
        match self {}
    }
}
