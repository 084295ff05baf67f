//! `zbchaos exporting`: exporters stand still and go on; and an exporter for experiments, whose records wait until
//! `verify exporting` reads them.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use skep_rest_model::management::exporters::Exporting;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::lifecycle::restart_one_by_one;

/// The exporter for experiments.
pub(super) const EXPORTER: &str = "records";

/// The file with its settings, in the folder of the cluster.
const SETTINGS: &str = "exporting.yaml";

/// The option of brokers that names a file with settings.
const OPTION: &str = "--config=";

#[derive(Debug, Subcommand)]
pub(super) enum ExportingCommand {
    /// Pause all exporters
    Pause(PauseArgs),
    /// Resume all exporters
    Resume(ResumeArgs),
    /// Configure a pull exporter that only `verify exporting` reads, with a rolling restart
    Setup(SetupArgs),
    /// Remove that exporter
    Remove(RemoveArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos exporting pause")]
pub(super) struct PauseArgs {}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos exporting resume")]
pub(super) struct ResumeArgs {}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos exporting setup")]
pub(super) struct SetupArgs {}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos exporting remove")]
pub(super) struct RemoveArgs {}

impl ExportingCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (path, wanted) = match self {
            Self::Setup(_) => return setup(context).await,
            Self::Remove(_) => return remove(context).await,
            Self::Pause(_) => ("/actuator/exporting/pause", "PAUSED"),
            Self::Resume(_) => ("/actuator/exporting/resume", "EXPORTING"),
        };
        context.target.ask("POST", path, None)?;
        let Exporting { state } = context.target.get("/actuator/exporting")?;
        let state = state.as_deref().unwrap_or("unknown");
        if state != wanted {
            return Err(Failure::guided(
                5,
                format!("exporting is {state}, not {wanted}"),
                "Another client may have changed it concurrently.",
            ));
        }
        context.say.line(&format!("Exporting is {state}."))
    }
}

async fn setup(context: &Context) -> Result<(), Failure> {
    let mut admin = context.target.admin()?;
    let path = admin.folder.join(SETTINGS);
    let option = format!("{OPTION}{}", path.display());
    let options = &mut admin.state.broker_options;
    if options.iter().any(|one| one.starts_with("--config") && *one != option) {
        return Err(Failure::guided(
            5,
            "the brokers already use a configuration file".to_owned(),
            &format!("Add an exporter `{EXPORTER}` of the type `pull` there, and restart them."),
        ));
    }
    // A page of so few records is small enough for whoever reads it.
    let settings =
        format!("exporters:\n  {EXPORTER}:\n    type: pull\n    bulk:\n      size: 500\n");
    std::fs::write(&path, settings).map_err(|error| Failure::file("write", &path, error))?;
    if !options.contains(&option) {
        options.push(option);
        admin.save()?;
    }
    drop(admin);
    // Written down when all of them have it, so that a set-up that was ended goes on.
    if !context.memory()?.shared().exports {
        restart_one_by_one(context).await?;
        context.memory()?.share(|shared| shared.exports = true)?;
    }
    context.say.line("The brokers keep records for `verify exporting`")
}

async fn remove(context: &Context) -> Result<(), Failure> {
    let mut admin = context.target.admin()?;
    let own: PathBuf = admin.folder.join(SETTINGS);
    let option = format!("{OPTION}{}", own.display());
    if admin.state.broker_options.contains(&option) {
        admin.state.broker_options.retain(|one| *one != option);
        admin.save()?;
    } else if !context.memory()?.shared().exports {
        return context.say.line("The brokers have no exporter for experiments");
    }
    drop(admin);
    restart_one_by_one(context).await?;
    context.memory()?.share(|shared| shared.exports = false)?;
    context.say.line("The brokers keep no records for `verify exporting` any more")
}
