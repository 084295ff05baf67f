//! `zbchaos exporting`: pauses and resumes exporters, and sets up a test exporter that holds its records until `verify
//! exporting` reads them.

use std::path::PathBuf;

use clap::Subcommand;
use skep_rest_model::management::exporters::Exporting;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::lifecycle::rolling_restart;
use crate::files;

/// The test exporter's name.
pub(super) const EXPORTER: &str = "records";

/// Its settings file, in the cluster's folder.
const SETTINGS: &str = "exporting.yaml";

/// The broker option that names a settings file.
const OPTION: &str = "--config=";

#[derive(Debug, Subcommand)]
pub(super) enum ExportingCommand {
    /// Pause all exporters
    #[command(after_help = "Example:\n  skep zbchaos exporting pause")]
    Pause,
    /// Resume all exporters
    #[command(after_help = "Example:\n  skep zbchaos exporting resume")]
    Resume,
    /// Configure a pull exporter that only `verify exporting` reads, with a rolling restart
    #[command(after_help = "Example:\n  skep zbchaos exporting setup")]
    Setup,
    /// Remove that exporter
    #[command(after_help = "Example:\n  skep zbchaos exporting remove")]
    Remove,
}

impl ExportingCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (path, wanted) = match self {
            Self::Setup => return setup(context).await,
            Self::Remove => return remove(context).await,
            Self::Pause => ("/actuator/exporting/pause", "PAUSED"),
            Self::Resume => ("/actuator/exporting/resume", "EXPORTING"),
        };
        context.target.request("POST", path, None)?;
        let Exporting { state } = context.target.get("/actuator/exporting")?;
        let state = state.as_deref().unwrap_or("unknown");
        if state != wanted {
            return Err(Failure::guided(
                5,
                format!("exporting is {state}, not {wanted}"),
                "Another client may have changed it concurrently.",
            ));
        }
        context.info(&format!("Exporting is {state}."))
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
    // Small pages keep the responses small enough for the reader.
    let settings =
        format!("exporters:\n  {EXPORTER}:\n    type: pull\n    bulk:\n      size: 500\n");
    files::write(&path, settings)?;
    if !options.contains(&option) {
        options.push(option);
        admin.save()?;
    }
    drop(admin);
    // Recorded only once all brokers have it, so that an interrupted setup is resumed.
    if !context.store()?.shared().exports {
        rolling_restart(context).await?;
        context.store()?.change_shared(|shared| shared.exports = true)?;
    }
    context.info("The brokers keep records for `verify exporting`")
}

async fn remove(context: &Context) -> Result<(), Failure> {
    let mut admin = context.target.admin()?;
    let own: PathBuf = admin.folder.join(SETTINGS);
    let option = format!("{OPTION}{}", own.display());
    if admin.state.broker_options.contains(&option) {
        admin.state.broker_options.retain(|one| *one != option);
        admin.save()?;
    } else if !context.store()?.shared().exports {
        return context.info("The brokers have no exporter for experiments");
    }
    drop(admin);
    rolling_restart(context).await?;
    context.store()?.change_shared(|shared| shared.exports = false)?;
    context.info("The brokers keep no records for `verify exporting` any more")
}
