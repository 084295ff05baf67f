//! A [`BackupStore`](skep_broker_api::BackupStore) in S3, Google Cloud Storage or Azure Blob Storage, on the
//! `object_store` crate. Keys are `PREFIX/ID/NAME`, the layout of a backup folder. See ADR 31.
//! A bucket is also the [`Objects`](skep_documents::Objects) of a document store.
//!
//! | module | job |
//! |---|---|
//! | `location` | parses `s3://`, `gs://` and `az://` URLs |
//! | `config` | the settings of a store, and the providers' environment variables |
//! | `provider` | configures each provider's client |
//! | `transport` | gives the clients Skep's TLS configuration and proxy selection |
//! | `executor` | runs the asynchronous clients for blocking callers |
//! | `store` | the store: listings, multipart uploads, resumable downloads |
//! | `explain` | turns errors into cause and remedy |
//!
//! *Never:* a credential in an error or in `Debug`; a whole file in memory; the deletion of a key that is not part of
//! a Skep backup or document store.
#![forbid(unsafe_code)]

mod config;
mod executor;
mod explain;
mod limits;
mod location;
mod provider;
mod store;
mod transport;

pub use config::{Purpose, StoreConfig, Variables};
pub use location::{Provider, StoreUrl};
pub use store::Bucket;
