//! The vocabulary of access control: permissions, and the rights of one caller.
//!
//! The gateway resolves a principal to its [`Rights`]. A command carries the relevant part of them to the engine,
//! which knows the process and the tenant behind a key. Rights are never written to the log (ADR 29).

mod built_in;
mod permission;
mod query;
mod rights;
mod validation;

pub use built_in::{
    ADMIN_ROLE, ADMIN_USERNAME, WILDCARD, built_in_rows, default_roles, is_built_in, is_revocable,
};
pub use permission::{Permission, PermissionType, ResourceType};
pub use rights::{Ids, Rights, TaskProperty};
