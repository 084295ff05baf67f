//! The global options, which every command receives.

use skep_client::Client;
use skep_terminal::http::ApiClient;

use crate::connection::{ConnectionArgs, RestArgs};
use crate::failure::Failure;
use crate::output::Format;

/// Where a command connects to, and how it prints.
pub(crate) struct Context {
    pub(crate) connection: ConnectionArgs,
    pub(crate) format: Format,
}

impl Context {
    /// A gRPC client of the gateway.
    pub(crate) async fn connect(&self) -> Result<Client, Failure> {
        self.connection.connect().await
    }

    /// A REST client of the gateway.
    pub(crate) fn rest(&self, options: &RestArgs) -> Result<ApiClient, Failure> {
        options.client(&self.connection)
    }
}
