//! `skep test record` and `coverage`: the elements and flows that a test suite has passed.
//!
//! Each test writes a file of its own, so parallel test processes can share a folder.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::{Path, PathBuf};

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_bpmn::model::{ElementKind, EventDefinition, Process};
use skep_client::Client;
use skep_rest_model::instances::SequenceFlow;
use skep_rest_model::search::{ElementInstance, ProcessDefinition};
use skep_rest_model::{Items, Key};
use skep_terminal::http::{ApiClient, typed};

use super::{mock, report};
use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, print_line, printable};
use crate::search::{Found, search_history};

const FILE_PREFIX: &str = "skep-coverage-";
const FILE_SUFFIX: &str = ".json";

/// The coverage of one model: for each ID, whether it was passed.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Coverage {
    process_id: String,
    elements: BTreeMap<String, bool>,
    flows: BTreeMap<String, bool>,
}

#[derive(Debug, Args)]
#[command(after_help = "Run it after each test, before the purge.

Example:
  skep test record target/coverage")]
pub(crate) struct RecordArgs {
    /// Folder of the records; it is created
    #[arg(value_name = "FOLDER")]
    folder: PathBuf,

    #[command(flatten)]
    rest: RestArgs,
}

impl RecordArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let (client, rest) = (cx.connect().await?, cx.rest(&self.rest)?);
        let definitions =
            all(&client, "process-definitions", json!({"state": {"$neq": "DELETED"}}));
        let mut record = Vec::new();
        for definition in definitions.await?.rows::<ProcessDefinition>()? {
            if definition.resource_name != mock::STUB_RESOURCE {
                record.push(of_definition(&client, &rest, &definition).await?);
            }
        }
        report::note_unseen_tenants(&rest);
        write(&self.folder, &record).map_err(|error| Failure::file("write to", &self.folder, error))
    }
}

async fn all(client: &Client, entity: &str, filter: Value) -> Result<Found, Failure> {
    let found = search_history(client, entity, &filter, json!([]), usize::MAX).await?;
    found.fail_if_missing(entity).map(|()| found)
}

async fn of_definition(
    client: &Client,
    rest: &ApiClient,
    definition: &ProcessDefinition,
) -> Result<Coverage, Failure> {
    let (key, id) = (definition.process_definition_key, &definition.process_definition_id);
    let xml = rest.get_text(&format!("/v2/process-definitions/{key}/xml"))?;
    let processes = skep_bpmn::parse_deployed(&xml).ok().into_iter().flatten();
    let process = processes.into_iter().find(|it| *it.id == **id);
    let process = process.ok_or_else(|| Failure::Local(format!("cannot read process '{id}'")))?;
    let elements = all(client, "element-instances", json!({"processDefinitionKey": key})).await?;
    let elements = elements.rows::<ElementInstance>()?;
    let mut passed: BTreeSet<String> =
        elements.iter().map(|it| it.element_id.to_string()).collect();
    let instances: BTreeSet<Key> = elements.iter().map(|it| it.process_instance_key).collect();
    for instance in instances {
        let flows = rest.get(&format!("/v2/process-instances/{instance}/sequence-flows"))?;
        passed.extend(
            typed::<Items<SequenceFlow>>(&flows)?.items.into_iter().map(|it| it.element_id),
        );
    }
    Ok(Coverage::of(&process, &passed))
}

/// Renames the complete file, so that a killed test leaves no partial record.
fn write(folder: &Path, record: &[Coverage]) -> std::io::Result<()> {
    std::fs::create_dir_all(folder)?;
    let mut file =
        tempfile::Builder::new().prefix(FILE_PREFIX).rand_bytes(16).tempfile_in(folder)?;
    file.write_all(&serde_json::to_vec(record)?)?;
    let mut path = file.path().as_os_str().to_owned();
    path.push(FILE_SUFFIX);
    file.persist(path).map(drop).map_err(|it| it.error)
}

impl Coverage {
    fn of(process: &Process, passed: &BTreeSet<String>) -> Self {
        let elements = process.elements.iter().filter(|it| it.scope.is_some()).map(|element| {
            // The engine enters no compensation boundary event: it starts the handler directly.
            let handler = match &element.kind {
                ElementKind::BoundaryEvent(it)
                    if matches!(it.definition, EventDefinition::Compensation { .. }) =>
                {
                    process.element(it.attached_to).compensation_handler
                }
                _ => None,
            };
            let id = &handler.map_or(element, |it| process.element(it)).id;
            (element.id.to_string(), passed.contains(&**id))
        });
        let flows = process.flows.iter().map(|flow| {
            // The engine takes no flow out of an event-based gateway: the event occurs directly.
            let is_after_event_gateway =
                matches!(process.element(flow.source).kind, ElementKind::EventBasedGateway { .. });
            let id =
                if is_after_event_gateway { &process.element(flow.target).id } else { &flow.id };
            (flow.id.to_string(), passed.contains(&**id))
        });
        Self {
            process_id: process.id.to_string(),
            elements: elements.collect(),
            flows: flows.collect(),
        }
    }

    /// Versions of a process with other elements or flows are reported separately.
    fn has_model_of(&self, other: &Self) -> bool {
        self.process_id == other.process_id
            && self.elements.keys().eq(other.elements.keys())
            && self.flows.keys().eq(other.flows.keys())
    }

    fn merge(&mut self, other: &Self) {
        let own = self.elements.values_mut().chain(self.flows.values_mut());
        let others = other.elements.values().chain(other.flows.values());
        own.zip(others).for_each(|(own, other)| *own |= other);
    }

    fn text(&self) -> String {
        let mut counts = Vec::new();
        let mut details = String::new();
        for (noun, ids) in [("elements", &self.elements), ("flows", &self.flows)] {
            let missed: Vec<&str> = ids.iter().filter(|it| !it.1).map(|it| it.0.as_str()).collect();
            counts.push(format!("{} of {} {noun}", ids.len() - missed.len(), ids.len()));
            if !missed.is_empty() {
                details += &format!("\n  missed {noun}: {}", missed.join(", "));
            }
        }
        format!("{}: {}{details}", self.process_id, counts.join(", "))
    }
}

#[derive(Debug, Args)]
#[command(after_help = "\
An element counts when an instance has entered it. JSON has each ID with true or false.

Example:
  skep test coverage target/coverage")]
pub(crate) struct CoverageArgs {
    /// Folder of the records
    #[arg(value_name = "FOLDER")]
    folder: PathBuf,

    /// Keep the records, so that the next report includes them
    #[arg(long)]
    keep: bool,
}

impl CoverageArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let files = self.files().map_err(|error| Failure::file("read", &self.folder, error))?;
        if files.is_empty() {
            let message = format!("{} has no coverage records", self.folder.display());
            return Err(Failure::guided(4, message, "Run the tests with coverage first."));
        }
        let mut total: Vec<Coverage> = Vec::new();
        for path in &files {
            let bytes = std::fs::read(path).map_err(|error| Failure::file("read", path, error))?;
            let record: Vec<Coverage> = serde_json::from_slice(&bytes)
                .map_err(|error| Failure::file("read", path, error))?;
            for coverage in record {
                match total.iter_mut().find(|it| it.has_model_of(&coverage)) {
                    Some(known) => known.merge(&coverage),
                    None => total.push(coverage),
                }
            }
        }
        total.sort_by(|a, b| (&a.process_id, &a.elements).cmp(&(&b.process_id, &b.elements)));
        match format {
            Format::Json => format.record(&json!(total))?,
            Format::Table if total.is_empty() => print_line("no test has deployed a process")?,
            Format::Table => total.iter().try_for_each(|it| print_line(&printable(&it.text())))?,
        }
        files.iter().filter(|_| !self.keep).try_for_each(|path| {
            std::fs::remove_file(path).map_err(|error| Failure::file("delete", path, error))
        })
    }

    fn files(&self) -> std::io::Result<Vec<PathBuf>> {
        let mut files = Vec::new();
        for entry in std::fs::read_dir(&self.folder)? {
            let entry = entry?;
            let is_record =
                |name: &str| name.starts_with(FILE_PREFIX) && name.ends_with(FILE_SUFFIX);
            files.extend(entry.file_name().to_str().is_some_and(is_record).then(|| entry.path()));
        }
        Ok(files)
    }
}
