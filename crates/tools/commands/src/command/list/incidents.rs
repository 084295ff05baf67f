//! `skep list incidents`.

use std::collections::BTreeMap;

use clap::Args;
use serde_json::{Value, json};
use skep_client::{AccessProblem, Client};
use skep_rest_model::search::{ElementInstance, Incident};
use skep_terminal::http::typed;

use super::display::Listing;
use super::filter::{FilterArgs, keys};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, or_empty};
use crate::search::{Found, named, parse_max, search, search_history};

const COLUMNS: &[&str] =
    &["incidentKey", "processInstanceKey", "process", "element", "type", "cause"];

/// With `--state`, which may match several states.
const COLUMNS_WITH_STATE: &[&str] =
    &["incidentKey", "processInstanceKey", "process", "element", "type", "state", "cause"];

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep list incidents --process order
  skep list incidents --where orderId=4711
  skep list incidents --state resolved --csv
  skep resolve incident 2251799813685270")]
pub(crate) struct IncidentsArgs {
    /// Filter by error type, such as JOB_NO_RETRIES
    #[arg(long = "type", value_name = "ERROR_TYPE")]
    error_type: Option<String>,

    #[command(flatten)]
    filters: FilterArgs,

    /// Maximum number of incidents, oldest first; newest first with --state
    #[arg(long, value_name = "N", default_value_t = 100,
        value_parser = parse_max)]
    max: usize,
}

impl IncidentsArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let client = cx.connect().await?;
        let columns = if self.filters.state.is_some() { COLUMNS_WITH_STATE } else { COLUMNS };
        let listing = Listing { footer: print_advice, ..Listing::new("incidents", columns, row) };
        self.filters.display.run(cx.format, listing, async || self.find(&client).await).await
    }

    /// Open incidents come from the partitions' state, which works without a view. `--state` searches the history.
    async fn find(&self, client: &Client) -> Result<Found, Failure> {
        let mut filter = self.filters.json("errorType", self.error_type.as_deref());
        // A comparison may match most instances, of which few have an open incident.
        let has_incident = self.filters.state.is_none().then_some(true);
        let missing = self.filters.restrict_to_instances(client, &mut filter, has_incident).await?;
        let found = match self.filters.state() {
            None => search(client, "incidents", &filter, "creationTime", self.max).await?,
            Some(state) => {
                filter["state"] = state;
                let newest = json!([{"field": "incidentKey", "order": "DESC"}]);
                let found = search_history(client, "incidents", &filter, newest, self.max).await?;
                with_names(client, found).await?
            }
        };
        Ok(found.also_missing(missing))
    }
}

/// Adds the element names, which the view stores only with the element instances.
async fn with_names(client: &Client, mut found: Found) -> Result<Found, Failure> {
    if found.items.is_empty() {
        return Ok(found);
    }
    let filter = json!({"elementInstanceKey": keys(&found, "elementInstanceKey")});
    let order = json!([{"field": "elementInstanceKey"}]);
    let elements = search_history(client, "element-instances", &filter, order, found.items.len());
    let elements = match elements.await {
        Err(failure) if failure.is(AccessProblem::PermissionDenied) => return Ok(found),
        elements => elements?,
    };
    let elements = elements.rows::<ElementInstance>()?.into_iter();
    let names: BTreeMap<_, _> =
        elements.map(|it| (it.element_instance_key, it.element_name)).collect();
    for item in &mut found.items {
        if let Some(name) = names.get(&typed::<Incident>(item)?.element_instance_key) {
            item["elementName"] = json!(name);
        }
    }
    Ok(found)
}

fn print_advice(found: &Found) -> Result<(), Failure> {
    match found.rows::<Incident>()?.iter().find(|incident| incident.state == "ACTIVE") {
        Some(first) => Format::Table.done(&format!("\n{}", advice(first)), &Value::Null),
        None => Ok(()),
    }
}

/// An incident as a row. Its cause is the first line of the error, with the next one if that introduces a list.
fn row(item: &Incident) -> Value {
    let mut lines = item.error_message.lines();
    let mut cause = lines.next().unwrap_or_default().to_owned();
    if cause.ends_with(':') {
        cause.push(' ');
        cause.push_str(lines.next().unwrap_or_default());
    }
    let more = if lines.next().is_some() { " ..." } else { "" };
    json!({
        "incidentKey": item.incident_key,
        "processInstanceKey": item.process_instance_key,
        "process": item.process_definition_id,
        "element": named(&item.element_id, &item.element_name),
        "type": item.error_type,
        "state": item.state,
        "cause": format!("{cause}{more}"),
    })
}

/// The commands that resolve an incident.
fn advice(item: &Incident) -> String {
    let incident = item.incident_key;
    let job = item.job_key.filter(|_| item.error_type == "JOB_NO_RETRIES");
    let retries = or_empty(job.map(|job| format!("`skep update retries {job} 3` and ")));
    format!(
        "To resolve the first incident, fix its cause, then run {retries}`skep resolve incident {incident}`. \
         --output json has the full error messages."
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn incident() -> Incident<'static> {
        typed(&json!({
            "incidentKey": "7", "processInstanceKey": "5", "processDefinitionId": "order",
            "elementId": "pay", "elementName": "Pay the bill", "errorType": "JOB_NO_RETRIES",
            "errorMessage": "card expired\nat pay()", "jobKey": "6",
        }))
        .unwrap()
    }

    #[test]
    fn a_line_says_where_and_why() {
        let row = row(&incident());
        assert_eq!(row["element"], "pay (Pay the bill)");
        assert_eq!(row["cause"], "card expired ...");
        let mut of_an_expression = incident();
        of_an_expression.error_message = "no boolean. Warnings:\nno variable 'totl'".into();
        assert_eq!(
            super::row(&of_an_expression)["cause"],
            "no boolean. Warnings: no variable 'totl'"
        );
    }

    #[test]
    fn the_advice_is_what_resolves_it() {
        let text = advice(&incident());
        assert!(
            text.contains("`skep update retries 6 3`")
                && text.contains("`skep resolve incident 7`")
        );
        let mut of_a_mapping = incident();
        (of_a_mapping.error_type, of_a_mapping.job_key) = ("IO_MAPPING_ERROR".into(), None);
        assert!(!advice(&of_a_mapping).contains("retries"));
    }
}
