//! Restores history that is missing or damaged: from another replica, the partition's state, the damaged file or a backup.

pub(crate) mod audit;
pub(crate) mod damage;
pub(crate) mod delta_fetcher;
mod download;
mod expiry_audit;
pub(crate) mod fetcher;
pub(crate) mod peer;
pub(crate) mod repair;
pub(crate) mod restored;
mod salvage;
pub(crate) mod seeding;
pub(crate) mod union;
