//! Evidence of a real cluster: what each broker wrote down of what it committed, in each of its lives, held against the
//! promises that the simulation checks.

mod follow;
mod read;

pub use follow::State;
pub use read::{Gathered, States, Unfinished};
