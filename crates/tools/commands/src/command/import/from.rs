//! The options of `skep import --from`, which reads another engine through its REST API.

use clap::{Args, ValueEnum};
use skep_import::{Remote, Selection};
use skep_terminal::connection::SourceConnectionArgs;
use skep_terminal::server::Server;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Engine {
    /// Camunda 8.8 to 8.10, at a URL such as `http://camunda:8080`
    Camunda8,
    /// Camunda 7 or Operaton, at a URL such as `http://camunda:8080/engine-rest`
    Camunda7,
}

impl Engine {
    /// The default name of the source. A URL would not do: it may differ between runs.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Camunda8 => "camunda8",
            Self::Camunda7 => "camunda7",
        }
    }
}

#[derive(Debug, Args)]
#[command(next_help_heading = "Importing from another engine")]
pub(super) struct FromArgs {
    /// Read this engine at the URL instead of a file; it is never changed
    #[arg(long, value_enum, value_name = "ENGINE")]
    pub(super) from: Option<Engine>,

    /// Only the root instances of this process, with those that they have called; repeatable
    #[arg(long, value_name = "ID", requires = "from")]
    process: Vec<String>,

    /// Only the definitions and instances of this tenant of the source; repeatable
    #[arg(long, value_name = "ID", requires = "from")]
    from_tenant: Vec<String>,

    #[command(flatten)]
    connection: Box<SourceConnectionArgs>,
}

impl FromArgs {
    pub(super) fn server(&self, url: &str) -> Result<Server, Failure> {
        self.connection.server(url)
    }

    pub(super) fn remote(&self, url: &str, connection: &ConnectionArgs) -> Result<Remote, Failure> {
        Ok(Remote::new(self.server(url)?, connection.options().request_timeout))
    }

    pub(super) fn selection(&self) -> Selection {
        Selection { process_ids: self.process.clone(), tenant_ids: self.from_tenant.clone() }
    }
}
