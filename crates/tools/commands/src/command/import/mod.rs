//! `skep import`, `skep export instances` and `skep resume import`. The work is that of `skep_import`.

mod camunda7;
mod camunda8;
mod display;
mod from;

use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::json;
use skep_import::{
    Cluster, DEFAULT_SOURCE, ExportOptions, FileSource, Options, Report, Resumed, Source, Summary,
};

use self::camunda7::Camunda7Args;
use self::camunda8::IdentityArgs;
use self::display::{Display, summary_text};
use self::from::{Engine, FromArgs};
use crate::connection::{ConnectionArgs, RestArgs};
use crate::context::Context;
use crate::failure::Failure;
use crate::hints::quoted;
use crate::output::{note, printable};

#[derive(Debug, Args)]
#[command(after_help = "\
Instances arrive suspended and start events closed; `skep resume import` lets them run. An instance is
imported whole or not at all, and only once: after an interruption, run the same command again. With
--tenant, entries without a tenant go to that tenant.

Exit codes: 2 the file is unreadable or incomplete; 3 an item was rejected, or --dry-run found an
instance at risk; 5 the source has changed; 7 the source or the cluster is unavailable; 8 --verify
found differences.

Examples:
  skep import instances.ndjson --dry-run
  skep import instances.ndjson --report report.ndjson
  skep import instances.ndjson --verify
  skep import --from camunda8 http://camunda:8080 --identity --dry-run
  skep import --from camunda8 http://camunda:8080 --process order
  skep import --from camunda7 http://camunda:8080/engine-rest --models converted")]
pub(crate) struct ImportArgs {
    /// File in the import format, as `skep export instances` writes it; - for stdin. With --from, the URL
    #[arg(value_name = "FILE|URL")]
    file: PathBuf,

    /// Validate and grade everything, and change nothing
    #[arg(long)]
    dry_run: bool,

    /// Import nothing: list the differences between the source and what was imported from it
    #[arg(long, conflicts_with = "dry_run")]
    verify: bool,

    /// Name of the system that the instances come from [default: the name in the file, or the value of --from]
    #[arg(long, value_name = "NAME")]
    source: Option<String>,

    /// Treat instances that are suspended in the source as active, so that resuming the import resumes them too
    #[arg(long)]
    ignore_suspension: bool,

    /// Write the outcome of each instance to this file, one JSON object a line
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,

    #[command(flatten)]
    remote: FromArgs,

    #[command(flatten)]
    identity: IdentityArgs,

    #[command(flatten)]
    camunda7: Camunda7Args,

    #[command(flatten)]
    rest: RestArgs,
}

#[derive(Debug, Args)]
#[command(after_help = "\
It changes nothing in the cluster, and covers all tenants of the caller unless --tenant names one.
Instances that keep running are exported as they are when their turn comes.

Exit codes: 3 an instance could not be exported; the file has all others. 4 --process names no
deployed process.

Examples:
  skep export instances --file instances.ndjson --source old-cluster
  skep export instances --process order | gzip > orders.ndjson.gz")]
pub(crate) struct ExportArgs {
    /// File to write [default: stdout]
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,

    /// Only the root instances of this process, with those that they have called
    #[arg(long, value_name = "ID")]
    process: Option<String>,

    /// Name of this cluster in the file; each cluster that is imported into the same one needs its own
    #[arg(long, value_name = "NAME", default_value = DEFAULT_SOURCE)]
    source: String,

    #[command(flatten)]
    rest: RestArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ResumeImportArgs {
    /// Name of the source, as the import has printed it
    #[arg(value_name = "SOURCE")]
    source: String,

    #[command(flatten)]
    rest: RestArgs,
}

fn cluster(rest: &RestArgs, connection: &ConnectionArgs) -> Result<Cluster, Failure> {
    Ok(Cluster::new(rest.server(connection)?, connection.options().request_timeout))
}

impl ImportArgs {
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        if let Some(engine) = self.remote.from {
            return self.read_engine(engine, cx);
        }
        let is_input = |path: &PathBuf| {
            path.canonicalize()
                .is_ok_and(|path| self.file.canonicalize().is_ok_and(|it| it == path))
        };
        if self.report.as_ref().is_some_and(is_input) {
            return Err(Failure::Usage("--report would overwrite the file to import".to_owned()));
        }
        let mut source = FileSource::open(&self.file, self.source.clone())?;
        self.read(&mut source, cx)
    }

    fn read_engine(&self, engine: Engine, cx: &Context) -> Result<(), Failure> {
        if self.camunda7.is_given() && engine != Engine::Camunda7 {
            let message = "--models, --binary-variables and --map-variable require --from camunda7";
            return Err(Failure::Usage(message.to_owned()));
        }
        let url = self.file.to_string_lossy();
        let name = self.source.clone().unwrap_or_else(|| engine.name().to_owned());
        let selection = self.remote.selection();
        match engine {
            Engine::Camunda8 => self.read_camunda8(&url, name, selection, cx),
            Engine::Camunda7 => self.read_camunda7(&url, name, selection, cx),
        }
    }

    fn read(&self, source: &mut dyn Source, cx: &Context) -> Result<(), Failure> {
        let cluster = cluster(&self.rest, &cx.connection)?;
        let options = Options {
            is_dry_run: self.dry_run,
            tenant_id: cx.connection.tenant(),
            ignores_suspension: self.ignore_suspension,
        };
        let mut display = Display::new(cx.format, self.report.as_deref())?;
        let mut report = Report::new(&mut display);
        let result = if self.verify {
            skep_import::verify(&cluster, source, &options, &mut report)
        } else {
            skep_import::import(&cluster, source, &options, &mut report)
        };
        let summary = report.summary;
        let result = result.and(display.finish());
        let Summary { instances, deployments, messages, job_limits, .. } = summary;
        let counts = [
            ("instances", instances),
            ("deployments", deployments),
            ("messages", messages),
            ("job limits", job_limits),
        ];
        if result.is_err() && counts.iter().all(|it| it.1.total() == 0) {
            return result;
        }
        let mut text = summary_text(&summary);
        if instances.imported + deployments.imported > 0 && result.is_ok() {
            let name = quoted(source.name());
            text += &format!(
                "\nThe imported instances are suspended, and the start events are closed. When the source has stopped, run `skep resume import {name}`."
            );
        }
        let mut json = json!(summary);
        (json["source"], json["complete"]) = (json!(source.name()), json!(result.is_ok()));
        cx.format.done(&text, &json)?;
        result?;
        let failed = counts.iter().filter(|it| it.1.failed() > 0);
        let failed = failed
            .map(|(what, counts)| format!("{} {what}", counts.failed()))
            .collect::<Vec<_>>()
            .join(" and ");
        match summary.grades.at_risk {
            at_risk @ 1.. if failed.is_empty() && self.dry_run => Err(Failure::guided(
                3,
                format!("{at_risk} instances are at risk"),
                "They can be imported, but may then fail or go on differently. Remove the risks above; --report names the instances.",
            )),
            _ if failed.is_empty() => Ok(()),
            _ if self.verify => Err(Failure::guided(
                8,
                format!("{failed} differ"),
                "Import what is missing. To replace a copy, cancel it before it is resumed, and import it again.",
            )),
            _ => Err(Failure::guided(
                3,
                format!("{failed} were rejected"),
                "Nothing of them is in the cluster. Correct the causes above, and run the command again.",
            )),
        }
    }
}

impl ExportArgs {
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        let Self { file, process, source, rest } = self;
        let cluster = cluster(&rest, &cx.connection)?;
        let options =
            ExportOptions { source, tenant_id: cx.connection.tenant(), process_id: process };
        let mut display = Display::new(cx.format, None)?;
        let mut report = Report::new(&mut display);
        let mut export = |out: &mut dyn Write| {
            skep_import::export(&cluster, &options, &mut BufWriter::new(out), &mut report)
        };
        let file = file.filter(|path| path != Path::new("-"));
        let result = match &file {
            Some(path) => write_atomically(path, &mut export),
            None => export(&mut std::io::stdout().lock()),
        };
        let summary = report.summary;
        result.and(display.finish())?;
        match file {
            Some(_) => cx.format.done(&summary_text(&summary), &json!(summary))?,
            None => note!("{}", printable(&summary_text(&summary))),
        }
        match summary.instances.rejected {
            0 => Ok(()),
            count => Err(Failure::guided(
                3,
                format!("{count} instances could not be exported"),
                "The export has all others. Correct the causes above, and export again.",
            )),
        }
    }
}

/// The file appears only when it is complete, and only its owner can read it: it has all variables.
fn write_atomically(
    path: &Path,
    write: &mut dyn FnMut(&mut dyn Write) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let unwritable = |error: std::io::Error| Failure::file("write", path, error);
    // A device or a pipe must not be replaced.
    if path.metadata().is_ok_and(|it| !it.is_file()) {
        return write(&mut std::fs::File::create(path).map_err(unwritable)?);
    }
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut file = tempfile::NamedTempFile::new_in(folder).map_err(unwritable)?;
    write(&mut file)?;
    file.as_file().sync_all().map_err(unwritable)?;
    file.persist(path).map(drop).map_err(|failed| unwritable(failed.error))
}

impl ResumeImportArgs {
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        let (cluster, source) = (cluster(&self.rest, &cx.connection)?, &self.source);
        let mut display = Display::new(cx.format, None)?;
        let mut progress = |count: i64| display.show(format!("{count} resumed"));
        let resumed =
            skep_import::resume(&cluster, source, cx.connection.tenant().as_deref(), &mut progress);
        display.finish()?;
        let Resumed { hierarchies: resumed, definitions, closed } = resumed?;
        if resumed + definitions == 0 {
            return Err(Failure::guided(
                4,
                format!("no import from '{source}' waits for its resumption"),
                "Check the name and --tenant, unless it has been resumed already.",
            ));
        }
        let mut text = format!(
            "resumed {resumed} instances and {definitions} definitions from '{source}'; what is suspended there, or was \
             suspended again here, stays suspended"
        );
        if !closed.is_empty() {
            let ids = Vec::from_iter(closed.iter().map(String::as_str)).join(", ");
            text += &format!(
                "\nstart events stay closed, because the process is suspended in the source or was not selected: {ids}"
            );
        }
        let json = json!({"source": source, "resumed": resumed, "resumedDefinitions": definitions, "closedProcesses": closed});
        cx.format.done(&text, &json)
    }
}
