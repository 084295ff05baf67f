//! `skep bench --sizes`: runs very large operations one at a time, and measures their duration and their effect on the
//! latency of a concurrent client.

mod cases;
mod neighbour;

use std::fmt::Write as _;
use std::time::Duration;

use clap::ValueEnum;
use serde::Serialize;
use skep_client::Client;
use skep_client::proto::DeployResourceRequest;

use neighbour::{Latencies, Neighbour};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

/// How long the baseline latency is measured.
const IDLE_TIME: Duration = Duration::from_secs(3);

/// A very large operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "snake_case")]
pub enum Size {
    /// A multi-instance activity with 200,000 instances
    MultiInstance,
    /// Cancelling an instance with 100,000 sub-processes
    Cancel,
    /// A signal that 100,000 instances wait for
    Signal,
    /// 100,000 timers that are due at once
    Timers,
    /// 1,000,000 messages that expire at once
    Messages,
    /// Variables of nearly 4 MB
    Variables,
}

impl Size {
    fn items(self) -> u32 {
        match self {
            Self::MultiInstance => 200_000,
            Self::Cancel | Self::Signal | Self::Timers => 100_000,
            Self::Messages => 1_000_000,
            Self::Variables => 20,
        }
    }
}

/// The result of one size.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Measured {
    size: String,
    items: u32,
    seconds: f64,
    /// The creation latency of the concurrent client.
    neighbour: Latencies,
}

/// The results of all sizes.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SizeReport {
    /// The baseline latency.
    at_rest: Latencies,
    sizes: Vec<Measured>,
}

/// Measures the sizes in sequence. `items` overrides their default number of items.
pub async fn measure(
    client: &Client,
    sizes: &[Size],
    items: Option<u32>,
) -> Result<SizeReport, Failure> {
    let model = include_bytes!("../../../../../models/bench/sizes.bpmn");
    let request = DeployResourceRequest::new("sizes.bpmn", model.to_vec());
    client.deploy_resource_everywhere(request).await?;
    note!("measuring the baseline latency of instance creation ...");
    let neighbour = Neighbour::start(client);
    tokio::time::sleep(IDLE_TIME).await;
    let at_rest = neighbour.stop().await?;
    let mut measured = Vec::new();
    for size in sizes {
        let items = items.unwrap_or(size.items());
        note!("{} with {items} items ...", crate::name(size));
        let (took, neighbour) = cases::run(client, *size, items).await?;
        let seconds = took.as_secs_f64();
        measured.push(Measured { size: crate::name(size), items, seconds, neighbour });
    }
    Ok(SizeReport { at_rest, sizes: measured })
}

impl SizeReport {
    /// The report as a table.
    pub fn table(&self) -> String {
        let mut text = format!(
            "{:<16} {:>9} {:>10}   concurrent instance creation latency\n",
            "size", "items", "took"
        );
        let _ = writeln!(text, "{:<16} {:>9} {:>10}   {}", "(idle)", "", "", self.at_rest);
        for one in &self.sizes {
            let took = format!("{:.2} s", one.seconds);
            let _ =
                writeln!(text, "{:<16} {:>9} {took:>10}   {}", one.size, one.items, one.neighbour);
        }
        text
    }
}
