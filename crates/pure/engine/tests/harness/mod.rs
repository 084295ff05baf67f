//! What runs the golden scripts.

mod agents;
mod changes;
pub(crate) mod commands;
mod dmn;
mod exported;
pub(crate) mod model;
mod print;
mod released;
mod roots;
pub(crate) mod script;
pub(crate) mod store;
mod summary;
mod tenants;
pub(crate) mod text;
mod trace;
mod waits;
pub(crate) mod world;
