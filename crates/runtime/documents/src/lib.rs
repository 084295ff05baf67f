//! Documents: files that variables refer to. They are stored beside the log, never in it. See ADR 37.
//!
//! | module | job |
//! |---|---|
//! | `documents` | creates, reads and deletes documents |
//! | `format` | the stored form: a JSON header line, then the content; signatures of links |
//! | `tenants` | the owners of a document; ids that several tenants use |
//! | `spool` | holds an upload until it is complete |
//! | `expiry` | finds and deletes expired documents |
//! | `erasure` | finds the documents of deleted instances |
//! | `archive` | all documents as one stream, for backups |
//! | `hold` | keeps deleted documents until a running backup has them |
//! | `identity` | refuses a store that is not the cluster's, such as an empty mount point |
//! | `objects` | the storage trait, with a folder and memory; `skep-object-storage` adds buckets |
//!
//! Every call may block.
//!
//! *Never:* a client's id or file name in a path; a whole document in memory, except in the memory store; access control.
#![forbid(unsafe_code)]

mod archive;
mod documents;
mod erasure;
mod expiry;
mod format;
mod hold;
mod identity;
pub mod limits;
mod objects;
mod probes;
mod spool;
mod tenants;
#[cfg(test)]
mod tests;

pub use archive::{Changes, Inventory, Snapshot};
pub use documents::{Documents, Error, check_id};
pub use format::{Header, Metadata, Stored};
pub use hold::Hold;
pub use objects::{Folder, Memory, Objects, VersionVisitor, Visitor};
pub use spool::{Content, Spool};
pub use tenants::{Owner, Tenants};

/// The folder of the default store, in a data folder.
pub const DOCUMENTS_FOLDER: &str = "documents";
