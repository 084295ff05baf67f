//! Users, groups, roles, mapping rules, tenants and authorizations.
//!
//! Partition 1 stores them. Every gateway has a replica in memory, which answers all reads.
//!
//! | module | job |
//! |---|---|
//! | `directory` | the data with its indexes |
//! | `resolve` | from a principal to its groups, roles, tenants and rights |
//! | `rights_cache` | resolved rights, until the data changes |
//! | `replica` | follows partition 1, and fails closed without it |
//! | `manage` | changes by clients |
//! | `people` | display names |
//! | `explain` | why a principal has a permission, or lacks it |
//! | `setup` | configured data and the first administrator |
//! | `restore` | returns to a snapshot, between two tests |
//! | `unprotected` | warns if the data has users, but authentication is off |

mod directory;
mod explain;
mod manage;
mod people;
mod replica;
mod resolve;
mod restore;
mod rights_cache;
mod setup;
mod unprotected;

pub use skep_protocol::access::{ADMIN_ROLE, ADMIN_USERNAME, default_roles};
pub use skep_protocol::{EntityType, IdentityRecord};

pub(crate) use self::directory::{CLAIM_PATH_HINT, Directory, Ref};
pub(crate) use self::explain::PermissionQuery;
pub(crate) use self::manage::access_of;
pub use self::replica::IdentityOptions;
pub(crate) use self::replica::IdentityReplica;
pub(crate) use self::resolve::Memberships;
pub(crate) use self::restore::IdentitySnapshot;
pub use self::setup::{Initialization, Password};
