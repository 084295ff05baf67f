//! The experiment log: stderr, and optionally a file.

use std::fs::File;
use std::io::Write;
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use parking_lot::Mutex;
use serde_json::json;
use skep_chaos::{Event, Level, Observer, line};
use skep_terminal::failure::Failure;

/// Log format on stderr.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum LogFormat {
    /// `[2022-08-02 09:35:25 INFO] message`
    String,
    /// One JSON object per line
    Json,
}

/// Options of the log.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Log")]
pub(super) struct LogArgs {
    /// Include debug messages
    #[arg(long)]
    verbose: bool,

    /// Also append the log to this file
    #[arg(long, value_name = "FILE")]
    log_file: Option<PathBuf>,

    /// Log format on stderr
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t = LogFormat::String)]
    log_format: LogFormat,
}

#[derive(Debug)]
pub(super) struct Log {
    lowest: Level,
    format: LogFormat,
    file: Option<Mutex<File>>,
}

impl Log {
    pub(super) fn open(args: &LogArgs) -> Result<Self, Failure> {
        let open = |path: &PathBuf| {
            let file = File::options().create(true).append(true).open(path);
            file.map(Mutex::new).map_err(|error| Failure::file("open", path, error))
        };
        Ok(Self {
            lowest: if args.verbose { Level::Debug } else { Level::Info },
            format: args.log_format,
            file: args.log_file.as_ref().map(open).transpose()?,
        })
    }

    pub(super) fn write(&self, level: Level, message: &str) {
        self.notify(&Event::Log { level, message });
    }
}

impl Observer for Log {
    fn notify(&self, event: &Event<'_>) {
        let Event::Log { level, message } = event else { return };
        if *level < self.lowest {
            return;
        }
        let text = line(*level, message);
        let shown = match self.format {
            LogFormat::String => text.clone(),
            LogFormat::Json => {
                let time = text.get(1..20).unwrap_or_default();
                json!({"asctime": time, "levelname": level.to_string(), "message": message})
                    .to_string()
            }
        };
        // A closed pipe or a full disk must not stop the experiment; the journal is the record.
        let _ = writeln!(std::io::stderr(), "{shown}");
        if let Some(file) = &self.file {
            let _ = writeln!(file.lock(), "{text}");
        }
    }
}
