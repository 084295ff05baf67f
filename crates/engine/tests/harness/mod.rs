//! What runs the golden scripts.

mod changes;
mod commands;
mod dmn;
mod exported;
mod model;
mod print;
mod released;
mod roots;
pub(crate) mod script;
mod store;
mod summary;
mod tenants;
mod text;
mod trace;
pub(crate) mod world;
