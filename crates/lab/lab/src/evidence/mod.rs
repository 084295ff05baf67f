//! Evidence from a real cluster: the entries that each broker incarnation committed, checked against the same
//! invariants as in the simulation.

mod read;
mod replay;

pub use read::{Gathered, States, Unfinished};
pub use replay::State;
