//! `skep list incidents`: what stops process instances, and why.

use std::collections::BTreeMap;

use clap::Args;
use serde_json::{Value, json};
use skep_client::{AccessProblem, Client};
use skep_rest_model::search::{ElementInstance, Incident};

use super::narrow::{NarrowArgs, keys};
use super::place::PlaceArgs;
use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_table};
use crate::rest::typed;
use crate::search::{Found, most, named, search, search_history};

const COLUMNS: &[&str] =
    &["incidentKey", "processInstanceKey", "process", "element", "type", "cause"];

/// With `--state`, which may ask for several.
const COLUMNS_WITH_STATE: &[&str] =
    &["incidentKey", "processInstanceKey", "process", "element", "type", "state", "cause"];

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep list incidents --process order
  skep list incidents --where orderId=4711
  skep list incidents --state resolved --csv
  skep resolve incident 2251799813685270")]
pub(crate) struct IncidentsArgs {
    #[command(flatten)]
    place: PlaceArgs,

    /// Filter by error type, such as JOB_NO_RETRIES
    #[arg(long = "type", value_name = "ERROR_TYPE")]
    error_type: Option<String>,

    #[command(flatten)]
    narrow: NarrowArgs,

    /// Maximum number of incidents, oldest first; newest first with --state
    #[arg(long, value_name = "N", default_value_t = 100,
        value_parser = most)]
    max: usize,
}

impl IncidentsArgs {
    pub(super) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let client = connection.connect().await?;
        loop {
            let found = self.find(&client).await?;
            self.print(format, &found)?;
            if !self.narrow.display.again().await {
                return found.unless_missing("incidents");
            }
        }
    }

    /// The state of the partitions has what is open, also where no view is kept; what was, only the view knows.
    async fn find(&self, client: &Client) -> Result<Found, Failure> {
        let mut filter = self.place.filter("errorType", self.error_type.as_deref());
        let mut missing = Vec::new();
        // A comparison may match most instances, of which few have an open incident.
        let has_incident = self.narrow.state.is_none().then_some(true);
        if let Some(instances) = self.narrow.instances(client, &self.place, has_incident).await? {
            filter["processInstanceKey"] = keys(&instances, "processInstanceKey");
            missing = instances.missing;
        }
        let found = match self.narrow.state() {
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

    fn print(&self, format: Format, found: &Found) -> Result<(), Failure> {
        let columns = if self.narrow.state.is_some() { COLUMNS_WITH_STATE } else { COLUMNS };
        self.narrow
            .display
            .print(format, found, columns, row, |columns, rows| print_table(found, columns, rows))
    }
}

/// Adds the names of elements, which the view has beside the elements themselves.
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

fn print_table(found: &Found, columns: &[&str], rows: &[Value]) -> Result<(), Failure> {
    if rows.is_empty() {
        return if found.missing.is_empty() { print_line("no incidents") } else { Ok(()) };
    }
    print_line(&rows_as_table(columns, rows))?;
    if let Some(rest) = found.rest() {
        print_line(&rest)?;
    }
    match found.rows::<Incident>()?.iter().find(|incident| incident.state == "ACTIVE") {
        Some(first) => Format::Table.done(&format!("\n{}", advice(first)), &Value::Null),
        None => Ok(()),
    }
}

/// An incident as a line, with the beginning of its cause: what is wrong, or the first of a list of reasons.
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

/// How the instance of an incident goes on.
fn advice(item: &Incident) -> String {
    let incident = item.incident_key;
    match item.job_key.filter(|_| item.error_type == "JOB_NO_RETRIES") {
        Some(job) => format!(
            "To resolve the first incident, fix its cause, then run `skep update retries {job} 3` and \
             `skep resolve incident {incident}`. --output json has the full error messages."
        ),
        None => format!(
            "To resolve the first incident, fix its cause, then run `skep resolve incident {incident}`. \
             --output json has the full error messages."
        ),
    }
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
