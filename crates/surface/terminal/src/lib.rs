//! Input and output shared by all commands, those of `skep_commands` and of `skep_lab`: connection options, parsers for
//! variables and durations, the REST and management client [`http::ApiClient`], tables, shutdown signals, and
//! [`failure::Failure`], which carries a remedy and the exit code.
//!
//! Never: a command.
// A command-line tool may read the clock and the environment, which the rest of Skep takes as inputs.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]

pub mod access;
mod address;
pub mod connection;
pub mod duration;
pub mod failure;
pub mod http;
mod limits;
pub mod output;
pub mod print;
pub mod server;
pub mod signals;
pub mod systemd;
pub mod table;
pub mod variables;
