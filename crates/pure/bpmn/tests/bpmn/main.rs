//! What the reader accepts, refuses and warns of. The name of a test is the claim.

mod accepted;
mod breadth;
mod camunda;
mod common;
mod deadlock;
mod deployed;
mod exported;
mod files;
mod public;
mod refused;
mod skep_settings;
mod unsupported;
mod warned;
