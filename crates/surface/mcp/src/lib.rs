//! The MCP servers of a cluster, on the official SDK. Their tools call the REST API in the client's name. See ADR 56.
//!
//! | module | job |
//! |---|---|
//! | `server` | the two endpoints: stateless Streamable HTTP, for both protocol generations |
//! | `catalog` | the fixed tools: names, descriptions, annotations and routes |
//! | `schema` | their input schemas, derived from the OpenAPI document |
//! | `run` | turns a call of a fixed tool into REST requests |
//! | `explain` | describes what an instance waits for |
//! | `processes` | message start events as tools |
//! | `output` | keeps a result within its size limit, and says what was cut |
//! | `raw` | keeps the numbers in variables as the client wrote them |
//! | `audit` | reports each call to the audit log |
//! | `api` | the REST API, as one client's tool call sees it |
//!
//! To add a tool, list it in `catalog`. One that maps to a single route needs no code.
//!
//! *Never:* a decision about access, which belongs to the gateway; state between requests; a cut that the result does
//! not mention.
#![forbid(unsafe_code)]

mod api;
mod audit;
mod catalog;
mod explain;
mod limits;
mod output;
mod processes;
mod raw;
mod run;
mod schema;
mod server;
#[cfg(test)]
mod tests;

pub use api::Transport;
pub use audit::ToolCall;
pub use server::router;
