//! A TCP connection probe between two nodes.
//!
//! It must connect from inside a node's namespace, where that node's routes apply. It therefore runs as a separate
//! process, `skep cluster probe`, which prints one line.

use std::io::ErrorKind;
use std::net::{SocketAddr, TcpStream};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use skep_terminal::failure::Failure;
use skep_terminal::print::print_line;

/// The result of a connection attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The peer responded: accepted or refused.
    Answered,
    /// There is no route.
    Unreachable,
    /// The attempt timed out.
    Silence,
}

/// A connection attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Probe {
    /// Its result.
    pub outcome: Outcome,
    /// Its duration in microseconds.
    pub took_us: u64,
}

/// Attempts a connection and prints the result.
pub fn run(address: SocketAddr, limit: Duration) -> Result<(), Failure> {
    let began = Instant::now();
    let outcome = match TcpStream::connect_timeout(&address, limit) {
        Ok(_) => Outcome::Answered,
        Err(error) => outcome_of(error.kind()),
    };
    let took_us = u64::try_from(began.elapsed().as_micros()).unwrap_or(u64::MAX);
    let line = serde_json::to_string(&Probe { outcome, took_us });
    print_line(&line.map_err(|error| Failure::Local(error.to_string()))?)
}

fn outcome_of(error: ErrorKind) -> Outcome {
    match error {
        ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset => Outcome::Answered,
        ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable => Outcome::Unreachable,
        _ => Outcome::Silence,
    }
}

/// Runs a probe process and parses its output.
pub(super) fn ask(mut command: Command) -> Result<Probe, Failure> {
    let output = command
        .stdin(Stdio::null())
        .output()
        .map_err(|error| Failure::Local(format!("cannot run a network probe: {error}")))?;
    let text = String::from_utf8_lossy(&output.stdout);
    serde_json::from_str(text.trim()).map_err(|_| {
        let errors = String::from_utf8_lossy(&output.stderr);
        Failure::Local(format!("a network probe failed: {}", errors.trim()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_an_answer_also_when_nobody_listens() {
        assert_eq!(outcome_of(ErrorKind::ConnectionRefused), Outcome::Answered);
        assert_eq!(outcome_of(ErrorKind::HostUnreachable), Outcome::Unreachable);
        assert_eq!(outcome_of(ErrorKind::TimedOut), Outcome::Silence);
    }
}
