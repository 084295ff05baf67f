//! `zbchaos verify search` and `view`: committed data is searchable.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use skep_client::proto::{CancelProcessInstanceRequest, CreateProcessInstanceRequest};
use skep_rest_model::management::Views;
use skep_terminal::failure::Failure;

use super::until_ok;
use crate::response::parse;
use crate::target::{get_body, search};
use crate::zbchaos::context::Context;
use crate::zbchaos::publish::partition_of;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos verify search --partitionId 1")]
pub(crate) struct SearchArgs {
    /// Partition to create the instance on
    #[arg(long = "partitionId", value_name = "N", default_value_t = 1)]
    partition: u32,

    /// BPMN process id
    #[arg(long = "bpmnProcessId", value_name = "ID", default_value = "benchmark")]
    process: String,

    /// Timeout in seconds for creating an instance on that partition
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = 30)]
    timeout: u64,
}

impl SearchArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let process = context.run.name(&self.process);
        let mut created = 0;
        let what = format!("Expected to create an instance on partition {}", self.partition);
        until_ok(&what, Duration::from_secs(self.timeout), async || {
            let request = CreateProcessInstanceRequest::latest(&process);
            let client = context.client().await?;
            created = client.create_process_instance(request).await?.process_instance_key;
            let at = partition_of(created);
            if at == self.partition {
                return Ok(None);
            }
            client.cancel_process_instance(CancelProcessInstanceRequest::new(created)).await?;
            Ok(Some(format!("instances are created on other partitions, the last on {at}")))
        })
        .await?;
        // Read-your-writes: once it is acknowledged, any gateway must find it immediately.
        let gateways = context.gateway_addresses()?;
        let query = json!({ "filter": { "processInstanceKey": created.to_string() } });
        for address in &gateways {
            let client = context.gateway().to(address).connect().await?;
            if search::<Value>(&client, "process-instances", &query).await?.len() != 1 {
                return Err(Failure::guided(
                    8,
                    format!("instance {created} was acknowledged, and {address} does not find it"),
                    "See `skep status` for the lag of the brokers' views.",
                ));
            }
        }
        context
            .client()
            .await?
            .cancel_process_instance(CancelProcessInstanceRequest::new(created))
            .await?;
        context.info(&format!("{} gateways find what was just created.", gateways.len()))
    }
}

pub(super) async fn view(context: &Context, timeout: Duration) -> Result<(), Failure> {
    let mut wanted = BTreeMap::new();
    until_ok("Expected every view to be up to date", timeout, async || {
        let now = views(context)?;
        for (place, view) in &now {
            // Later records do not count, because the log may never be idle.
            wanted.entry(place.clone()).or_insert(view.end);
        }
        Ok(behind(&now, &wanted))
    })
    .await?;
    context.info(&format!("All {} views are up to date.", wanted.len()))
}

/// Broker and partition.
type Place = (String, u64);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct View {
    /// The last searchable position; `None` while the view is being rebuilt.
    position: Option<u64>,
    /// The commit position.
    end: u64,
}

fn views(context: &Context) -> Result<BTreeMap<Place, View>, Failure> {
    let mut views = BTreeMap::new();
    for address in context.target.brokers()? {
        let text = get_body(&address, "/actuator/view")?.ok_or_else(|| {
            Failure::Unreachable(format!("{address} does not report the status of its views"))
        })?;
        for one in parse::<Views>(&text)?.view {
            let position = one.position.map(i64::cast_unsigned);
            let end = position.unwrap_or(0) + one.lag_records.cast_unsigned();
            let partition = one.partition_id.cast_unsigned();
            views.insert((address.to_string(), partition), View { position, end });
        }
    }
    Ok(views)
}

/// The first view that lags behind its required position.
fn behind(now: &BTreeMap<Place, View>, wanted: &BTreeMap<Place, u64>) -> Option<String> {
    if now.is_empty() {
        return Some("no broker has a view".to_owned());
    }
    wanted.iter().find_map(|((address, partition), wanted)| {
        let position = now.get(&(address.clone(), *partition)).and_then(|view| view.position);
        let is_there = position.is_some_and(|position| position >= *wanted);
        (!is_there).then(|| {
            format!("the view of partition {partition} at {address} is at {position:?} of {wanted}")
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_view_is_up_to_date_when_it_has_what_was_there_at_the_beginning() {
        let place = || ("127.0.0.1:9600".to_owned(), 2);
        let at = |position, end| BTreeMap::from([(place(), View { position, end })]);
        let wanted = BTreeMap::from([(place(), 40)]);
        assert_eq!(behind(&at(Some(40), 70), &wanted), None);
        let text = behind(&at(Some(39), 70), &wanted).unwrap();
        assert!(text.contains("partition 2") && text.contains("Some(39) of 40"), "{text}");
        assert!(behind(&at(None, 0), &wanted).is_some());
        assert!(behind(&BTreeMap::new(), &BTreeMap::new()).is_some());
    }
}
