//! Authentication and response handling of the connectors that use HTTP: REST, the agent and the MCP client.

pub(crate) mod authentication;
pub(crate) mod oauth;
pub(crate) mod packed;
pub(crate) mod upstream;
