//! `zbchaos verify replicas` and `incidents`: compares the replicas' states byte for byte, and counts their incidents.

use std::time::Duration;

use clap::Args;
use skep_terminal::failure::Failure;

use super::until_ok;
use crate::evidence::States;
use crate::quiet::Quiet;
use crate::target::states_of;
use crate::zbchaos::capture;
use crate::zbchaos::context::Context;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos verify replicas")]
pub(crate) struct ReplicasArgs {
    /// Timeout in seconds for all replicas to reach the same position
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = 60)]
    timeout: u64,
}

impl ReplicasArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let _quiet = Quiet::of_environment()?;
        let timeout = Duration::from_secs(self.timeout);
        until_ok("Expected equal replicas", timeout, async || different(context)).await?;
        context.info("The replicas of every partition are equal.")
    }
}

/// The differences between replicas.
pub(super) fn different(context: &Context) -> Result<Option<String>, Failure> {
    let mut states = States::new();
    for address in context.target.brokers()? {
        let Some(replicas) = states_of(&address)? else {
            return Ok(Some(format!("{address} does not report its state digests")));
        };
        for (partition, replica) in replicas {
            states.entry(partition).or_default().push((replica.position, replica.digest));
        }
    }
    Ok(compare(&states))
}

fn compare(states: &States) -> Option<String> {
    if states.is_empty() {
        return Some("no replica reports a state digest".to_owned());
    }
    states.iter().find_map(|(partition, replicas)| {
        let first = replicas.first()?;
        let other = replicas.iter().find(|other| *other != first)?;
        Some(format!(
            "partition {partition}: {} at position {}, {} at position {}",
            first.1, first.0, other.1, other.0
        ))
    })
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos verify incidents")]
pub(crate) struct IncidentsArgs {
    /// Maximum number of new incidents since `capture`, over all partitions
    #[arg(long = "atMost", value_name = "N", default_value_t = 0)]
    at_most: u64,
}

impl IncidentsArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let count = new_incidents(context)?;
        if count > self.at_most {
            return Err(Failure::guided(
                8,
                format!("there are {count} new incidents, expected at most {}", self.at_most),
                "A process instance is blocked; see `skep list incidents`.",
            ));
        }
        context.info(&format!("There are {count} new incidents."))
    }
}

fn new_incidents(context: &Context) -> Result<u64, Failure> {
    let before = context.store()?.read().captured.unwrap_or_default().incidents;
    let now = capture::incidents(context)?;
    Ok(now
        .iter()
        .map(|(id, count)| count.saturating_sub(before.get(id).copied().unwrap_or(0)))
        .sum())
}

/// For the steady state: incidents created since `capture`.
pub(super) fn stuck(context: &Context) -> Result<Option<String>, Failure> {
    if context.store()?.read().captured.is_none() {
        return Ok(None);
    }
    let count = new_incidents(context)?;
    Ok((count > 0).then(|| format!("there are {count} new incidents")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_replica_that_differs_is_named() {
        let replicas = |digests: &[(u64, &str)]| {
            let all = digests.iter().map(|(position, digest)| (*position, (*digest).to_owned()));
            States::from([(1, all.collect())])
        };
        assert_eq!(compare(&replicas(&[(5, "a"), (5, "a"), (5, "a")])), None);
        assert!(compare(&replicas(&[(5, "a"), (5, "b")])).unwrap().contains("b at position 5"));
        assert!(compare(&replicas(&[(5, "a"), (4, "a")])).is_some());
        assert!(compare(&States::new()).is_some());
    }
}
