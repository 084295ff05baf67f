//! Typed Rust client of the Zeebe gRPC protocol, for Skep and every compatible cluster.
//!
//! [`Client`] has one method for each RPC. Requests are the messages of the contract
//! ([`proto`]) with constructors and `with_...` setters, so that a call names only what matters:
//!
//! ```no_run
//! # async fn example() -> Result<(), skep_client::Error> {
//! use skep_client::proto::CreateProcessInstanceRequest;
//! use skep_client::{Client, Options};
//!
//! let client = Client::connect("127.0.0.1:26500", Options::default()).await?;
//! let request = CreateProcessInstanceRequest::latest("order").with_variables(r#"{"items": 3}"#);
//! let instance = client.create_process_instance(request).await?;
//! println!("started {}", instance.process_instance_key);
//! # Ok(())
//! # }
//! ```
//!
//! [`Worker`] turns an async function into a job worker. An [`Error`] has a kind that tells what
//! to do next. A command is repeated only when it was provably not accepted (see [`Options`]), so
//! that no call can start two instances.
//!
//! # TLS, credentials and tenants
//!
//! ```no_run
//! # async fn example(secret: String) -> Result<(), skep_client::Error> {
//! use skep_client::{Client, Credentials, OAuth, Tls};
//!
//! let oauth = OAuth::new("https://login.example.com/token", "billing", secret).with_audience("skep");
//! let client = Client::builder("grpcs://skep.example.com:26500")
//!     .with_tls(Tls::default().with_ca_file("ca.pem"))
//!     .with_credentials(Credentials::oauth(oauth)?)
//!     .with_tenant("acme")
//!     .connect()
//!     .await?;
//! # Ok(())
//! # }
//! ```
//!
//! [`Credentials`] are a username and password, a bearer token, or an OAuth client. Tokens are renewed before they
//! expire, and a call that fails with `UNAUTHENTICATED` is repeated once with a new token. Workers and job streams
//! continue across expiries. The client's tenant applies to requests and workers that name none; see [`Tenants`].
//! [`Error::access_problem`] classifies failures. Secrets appear in no error and no `Debug` output, and the client takes
//! no credentials from the environment.
//!
//! This crate uses only the public API, never Skep's internals.
#![forbid(unsafe_code)]

mod access;
mod builder;
mod changes;
mod client;
mod credentials;
mod error;
mod jobs;
mod limits;
mod options;
mod requests;
mod retry;
mod tenants;
mod tls;
mod transport;
pub mod worker;

pub use access::AccessProblem;
pub use builder::ClientBuilder;
pub use client::Client;
pub use credentials::{Credentials, OAuth};
pub use error::{Error, ErrorKind};
pub use jobs::{JobPoll, JobStream};
pub use options::Options;
pub use tenants::Tenants;
pub use tls::Tls;
pub use worker::{Delivery, JobOutcome, Worker, WorkerHandle};

/// The wire contract, generated from `proto/gateway.proto` (client side only).
#[allow(missing_docs, unreachable_pub, unused_qualifications, clippy::all)]
pub mod proto {
    tonic::include_proto!("gateway_protocol");
}

/// What Skep answers beside the contract, generated from `proto/search.proto` (client side only).
#[allow(missing_docs, unreachable_pub, unused_qualifications, clippy::all)]
pub mod search_proto {
    tonic::include_proto!("skep.search.v1");
}
