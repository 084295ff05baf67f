//! Gives the lines of the log their priority in the systemd journal.

use std::io::{self, Write};

use skep_terminal::systemd::Priority;
use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

/// Stderr, when it is the journal.
pub(crate) struct Journald;

/// Writes one event, which the subscriber passes in one call.
pub(crate) struct EventWriter(Priority);

impl MakeWriter<'_> for Journald {
    type Writer = EventWriter;

    fn make_writer(&self) -> EventWriter {
        EventWriter(Priority::Info)
    }

    fn make_writer_for(&self, metadata: &Metadata<'_>) -> EventWriter {
        EventWriter(match *metadata.level() {
            Level::ERROR => Priority::Error,
            Level::WARN => Priority::Warning,
            Level::INFO => Priority::Info,
            Level::DEBUG | Level::TRACE => Priority::Debug,
        })
    }
}

impl Write for EventWriter {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        io::stderr().write_all(self.0.prefix(&String::from_utf8_lossy(event)).as_bytes())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}
