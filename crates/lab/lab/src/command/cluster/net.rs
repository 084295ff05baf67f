//! `skep cluster net`: faults of the network between two nodes.

use std::net::SocketAddr;
use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::json;
use skep_terminal::duration;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;
use skep_terminal::print::print_line;

use super::FolderArgs;
use crate::cluster::admin::{self, Admin};
use crate::cluster::faults;
use crate::cluster::routes::{self, Fault, FaultKind, probe};
use crate::cluster::wire::{self, WireSettings};

/// What can be done to the network.
#[derive(Debug, Subcommand)]
pub(crate) enum NetCommand {
    /// Drop all packets from one node to another
    Block(BlockArgs),
    /// Clear the faults from one node to another
    #[command(after_help = "Example:\n  skep cluster net unblock broker-0 broker-2")]
    Unblock(PairArgs),
    /// Add latency and packet loss from one node to another
    Delay(DelayArgs),
    /// Clear all network faults
    #[command(after_help = "Example:\n  skep cluster net clear")]
    Clear(FolderArgs),
    /// List the network faults
    #[command(after_help = "Example:\n  skep cluster net list")]
    List(FolderArgs),
}

impl NetCommand {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::Block(BlockArgs { pair, expiry }) => {
                pair.make(format, expiry.ttl, |_, _, _| Ok(FaultKind::Block))
            }
            Self::Delay(args) => args.run(format),
            Self::Unblock(pair) => {
                let mut admin = Admin::open(&pair.folder.dir)?;
                let mut undone = Vec::new();
                for (from, to) in pair.directions() {
                    undone.extend(routes::undo(&admin.folder, &mut admin.state, from, to)?);
                }
                print_cleared(format, &undone)
            }
            Self::Clear(folder) => {
                let mut admin = Admin::open(&folder.dir)?;
                let all = admin.state.faults.clone();
                print_cleared(format, &routes::undo_all(&admin.folder, &mut admin.state, &all)?)
            }
            Self::List(folder) => {
                let state = admin::existing(&admin::full_path(&folder.dir)?)?;
                show(format, &state.faults, "The network has no faults.")?;
                if format == Format::Table {
                    for route in routes::unknown_routes(&state)? {
                        print_line(&format!("Route not managed by Skep: {route}"))?;
                    }
                }
                Ok(())
            }
        }
    }
}

/// A direction between two nodes.
#[derive(Debug, Args)]
pub(crate) struct PairArgs {
    /// Sending node
    #[arg(value_name = "FROM")]
    from: String,

    /// Receiving node
    #[arg(value_name = "TO")]
    to: String,

    /// Apply in both directions
    #[arg(long)]
    both: bool,

    #[command(flatten)]
    folder: FolderArgs,
}

impl PairArgs {
    fn directions(&self) -> Vec<(&str, &str)> {
        let there = (self.from.as_str(), self.to.as_str());
        if self.both { vec![there, (there.1, there.0)] } else { vec![there] }
    }

    fn make(
        &self,
        format: Format,
        ttl: Duration,
        kind: impl Fn(&Admin, &str, &str) -> Result<FaultKind, Failure>,
    ) -> Result<(), Failure> {
        faults::check_ttl(ttl)?;
        let mut admin = Admin::open(&self.folder.dir)?;
        let mut made = Vec::new();
        for (from, to) in self.directions() {
            let kind = kind(&admin, from, to)?;
            made.push(routes::make(&admin.folder, &mut admin.state, from, to, kind, ttl)?);
        }
        show(format, &made, "")
    }
}

fn show(format: Format, faults: &[Fault], nothing: &str) -> Result<(), Failure> {
    let texts: Vec<String> = faults.iter().map(Fault::text).collect();
    let text = if texts.is_empty() { nothing.to_owned() } else { texts.join("\n") };
    format.done(&text, &json!({"faults": faults}))
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep cluster net block broker-0 broker-2\n  skep cluster net block gateway-0 broker-1 --both"
)]
pub(crate) struct BlockArgs {
    #[command(flatten)]
    pair: PairArgs,

    #[command(flatten)]
    expiry: TtlArgs,
}

/// How long a fault lasts.
#[derive(Debug, Args)]
struct TtlArgs {
    /// Time until the fault expires, at most 1h
    #[arg(long, value_name = "DURATION", default_value = faults::TTL_DEFAULT, value_parser = duration::parse)]
    ttl: Duration,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  skep cluster net delay broker-0 broker-1 100 --both --loss 0.5"
)]
pub(crate) struct DelayArgs {
    #[command(flatten)]
    pair: PairArgs,

    /// Added latency in milliseconds
    #[arg(value_name = "MS", value_parser = clap::value_parser!(u64).range(0..=60_000))]
    delay_ms: u64,

    /// Packet loss in percent
    #[arg(long, value_name = "PERCENT", default_value_t = 0.0, value_parser = percent)]
    loss: f64,

    #[command(flatten)]
    expiry: TtlArgs,
}

impl DelayArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        self.pair.make(format, self.expiry.ttl, |admin, from, to| {
            Ok(FaultKind::Delay {
                delay_ms: self.delay_ms,
                // The parser has checked that it is 0 to 100.
                loss_per_mille: (self.loss * 10.0).round() as u16,
                process: None,
                device: routes::wire_device(&admin.state, from, to)?,
            })
        })
    }
}

fn percent(text: &str) -> Result<f64, String> {
    match text.trim_end_matches('%').parse() {
        Ok(number) if (0.0..=100.0).contains(&number) => Ok(number),
        _ => Err(format!("'{text}' is not a number from 0 to 100")),
    }
}

fn print_cleared(format: Format, undone: &[Fault]) -> Result<(), Failure> {
    let texts: Vec<String> =
        undone.iter().map(|fault| format!("Cleared: {}", fault.text())).collect();
    let text =
        if texts.is_empty() { "No matching fault is active.".to_owned() } else { texts.join("\n") };
    format.done(&text, &json!({"undone": undone}))
}

#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  skep cluster wire sk1-broker-0 sk1-broker-1 --device w-b0-b1 --delay 100ms"
)]
pub(crate) struct WireArgs {
    /// Source namespace
    #[arg(value_name = "FROM")]
    from: String,

    /// Destination namespace
    #[arg(value_name = "TO")]
    to: String,

    /// Device name in both namespaces
    #[arg(long, value_name = "NAME")]
    device: String,

    #[command(flatten)]
    settings: WireSettings,

    /// Exit after this time
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    ttl: Option<Duration>,
}

/// One packet, and what becomes of it.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep cluster probe 10.64.1.10:9600 --limit 1s")]
pub(crate) struct ProbeArgs {
    /// Address to connect to
    #[arg(value_name = "ADDRESS")]
    target: SocketAddr,

    /// Connect timeout
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    limit: Duration,
}

impl ProbeArgs {
    pub(crate) fn run(self) -> Result<(), Failure> {
        probe::run(self.target, self.limit)
    }
}

impl WireArgs {
    pub(crate) fn run(self) -> Result<(), Failure> {
        wire::run(&self.from, &self.to, &self.device, self.settings, self.ttl)
    }
}
