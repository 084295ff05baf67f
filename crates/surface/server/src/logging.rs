//! The server's log on stderr: text, or JSON lines with Stackdriver fields.

use std::fmt;
use std::io::{self, IsTerminal};

use serde_json::{Map, Value, json};
use skep_gateway::management::{LogControl, LogLevel};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::filter::EnvFilter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};
use tracing_subscriber::fmt::writer::BoxMakeWriter;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, reload};

use skep_config::{CommonConfig, LogFormat};
use skep_terminal::failure::Failure;
use skep_terminal::systemd::is_stderr_journal;

use crate::journald::Journald;
use crate::logger_aliases::resolve_aliases;
use crate::repeated_errors::RepeatedErrors;

/// Installs the global subscriber, logs the configuration's warnings, and returns the handle that changes log levels.
///
/// # Errors
/// A subscriber is installed already.
pub fn start(config: &CommonConfig) -> Result<LogControl, Failure> {
    let logs = install(config.log_level, config.log_format)?;
    config.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    Ok(logs)
}

/// Installs the global subscriber.
///
/// # Errors
/// A subscriber is installed already.
pub fn install(level: LogLevel, format: LogFormat) -> Result<LogControl, Failure> {
    let (filter, handle) = reload::Layer::new(EnvFilter::default());
    let writer = if is_stderr_journal() {
        BoxMakeWriter::new(Journald)
    } else {
        BoxMakeWriter::new(io::stderr)
    };
    // A closed terminal must not make a logging thread panic.
    let output = tracing_subscriber::fmt::layer().with_writer(writer).log_internal_errors(false);
    let output = match format {
        LogFormat::Text => output.with_ansi(io::stderr().is_terminal()).boxed(),
        LogFormat::Json => output.event_format(Stackdriver).boxed(),
    };
    tracing_subscriber::registry()
        .with(filter)
        .with(RepeatedErrors::default())
        .with(output)
        .try_init()
        .map_err(|error| Failure::Local(format!("cannot initialise logging: {error}")))?;
    report_panics();
    let logs = LogControl::new(level, move |directives| {
        let filter =
            EnvFilter::try_new(resolve_aliases(directives)).map_err(|error| error.to_string())?;
        handle.reload(filter).map_err(|error| error.to_string())
    });
    // openraft logs errors for peers that restart. A replica reports its own failure, so openraft needs debug or trace.
    let quiet = (!matches!(level, LogLevel::Debug | LogLevel::Trace)).then_some(LogLevel::Off);
    logs.set("openraft", quiet).map_err(Failure::Local)?;
    // The MCP SDK logs every request, and with debug its arguments, which are users' data.
    logs.set("rmcp", Some(LogLevel::Off)).map_err(Failure::Local)?;
    Ok(logs)
}

/// Logs panics with their source location, in the configured format.
fn report_panics() {
    std::panic::set_hook(Box::new(|panic| {
        let message = panic
            .payload_as_str()
            .map_or_else(|| "a panic without a message".to_owned(), str::to_owned);
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        let thread = std::thread::current().name().unwrap_or("unnamed").to_owned();
        let backtrace = std::backtrace::Backtrace::capture();
        tracing::error!(place, thread, "panic, please report it: {message}\n{backtrace}");
    }));
}

/// One JSON object a line, as Google's logging reads it: severity, time, message, serviceContext, the place in the source,
/// and the event's own fields under `context`.
struct Stackdriver;

/// The type of an entry that Google's error reporting takes.
const REPORTED_ERROR: &str =
    "type.googleapis.com/google.devtools.clouderrorreporting.v1beta1.ReportedErrorEvent";

#[derive(Default)]
struct Fields {
    message: String,
    context: Map<String, Value>,
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.put(field, format!("{value:?}").into());
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.put(field, value.into());
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.put(field, value.into());
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.put(field, value.into());
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.put(field, value.into());
    }
}

impl Fields {
    fn put(&mut self, field: &Field, value: Value) {
        if field.name() == "message" {
            self.message = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        } else {
            self.context.insert(field.name().to_owned(), value);
        }
    }
}

fn severity(level: tracing::Level) -> &'static str {
    match level {
        tracing::Level::ERROR => "ERROR",
        tracing::Level::WARN => "WARNING",
        tracing::Level::INFO => "INFO",
        tracing::Level::DEBUG | tracing::Level::TRACE => "DEBUG",
    }
}

impl<S, N> FormatEvent<S, N> for Stackdriver
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        _: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut time = String::new();
        SystemTime.format_time(&mut Writer::new(&mut time))?;
        let mut fields = Fields::default();
        event.record(&mut fields);
        let metadata = event.metadata();
        let file = metadata.file().unwrap_or_default();
        let number = metadata.line().unwrap_or_default();
        let function = metadata.module_path().unwrap_or_default();
        let mut line = json!({
            "severity": severity(*metadata.level()),
            "time": time,
            "message": fields.message,
            "serviceContext": {"service": "skep", "version": env!("CARGO_PKG_VERSION")},
            // The name that Google's agents take for the place; its line is a 64-bit number, and so a text.
            "logging.googleapis.com/sourceLocation":
                {"file": file, "line": number.to_string(), "function": function},
            "sourceLocation": {"file": file, "line": number, "function": function},
        });
        if *metadata.level() == tracing::Level::ERROR {
            // What makes an entry an error that is counted and told; it needs a place of its own.
            line["@type"] = REPORTED_ERROR.into();
            let place = json!({"filePath": file, "lineNumber": number, "functionName": function});
            fields.context.insert("reportLocation".to_owned(), place);
        }
        if !fields.context.is_empty() {
            line["context"] = fields.context.into();
        }
        writeln!(writer, "{line}")
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;

    #[derive(Clone, Default)]
    struct Sink(Arc<Mutex<Vec<u8>>>);

    impl io::Write for Sink {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn json_lines_have_the_fields_of_stackdriver() {
        let sink = Sink::default();
        let writer = sink.clone();
        let layer = tracing_subscriber::fmt::layer()
            .event_format(Stackdriver)
            .with_writer(move || writer.clone());
        let subscriber = tracing_subscriber::registry().with(layer);
        tracing::subscriber::with_default(subscriber, || {
            tracing::warn!(partition = 3, "disk \"full\"");
            tracing::error!("lost");
        });
        let text = String::from_utf8(sink.0.lock().unwrap().clone()).unwrap();
        let lines: Vec<Value> =
            text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let [line, error] = lines.as_slice() else { panic!("two: {text}") };
        assert_eq!(
            (&line["severity"], &line["message"]),
            (&json!("WARNING"), &json!("disk \"full\""))
        );
        assert_eq!(line["context"], json!({"partition": 3}));
        assert_eq!(line["serviceContext"]["service"], "skep");
        assert!(line["time"].as_str().unwrap().ends_with('Z'));
        assert!(line["sourceLocation"]["file"].as_str().unwrap().ends_with("logging.rs"));
        let place = &line["logging.googleapis.com/sourceLocation"];
        assert_eq!(place["file"], line["sourceLocation"]["file"]);
        assert_eq!(place["line"], line["sourceLocation"]["line"].to_string());
        assert!(line["@type"].is_null());
        assert!(error["@type"].as_str().unwrap().ends_with("ReportedErrorEvent"));
        assert_eq!(error["context"]["reportLocation"]["functionName"], module_path!());
    }
}
