//! Running as a systemd service: readiness notification, and priorities in the journal.

use std::fs::File;
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;

use sd_notify::NotifyState;

use crate::print::note;

/// A syslog priority.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "the names of syslog(3)")]
pub enum Priority {
    Error = 3,
    Warning = 4,
    Info = 6,
    Debug = 7,
}

impl Priority {
    /// Prefixes every line, because the journal makes an entry of each.
    pub fn prefix(self, text: &str) -> String {
        text.split_inclusive('\n').map(|line| format!("<{}>{line}", self as u8)).collect()
    }

    /// The text as it is written to stderr: with the prefix only if that is the journal.
    pub fn for_stderr(self, text: String) -> String {
        if is_stderr_journal() { self.prefix(&text) } else { text }
    }
}

/// Whether stderr is the journal. The variable alone does not say so: a child with another stderr inherits it.
pub fn is_stderr_journal() -> bool {
    let Ok(stream) = std::env::var("JOURNAL_STREAM") else { return false };
    let stderr = std::io::stderr().as_fd().try_clone_to_owned();
    let metadata = stderr.and_then(|it| File::from(it).metadata());
    metadata.is_ok_and(|it| stream == format!("{}:{}", it.dev(), it.ino()))
}

/// Whether a service manager runs this process, so that it has no terminal.
pub fn is_service() -> bool {
    std::env::var_os("NOTIFY_SOCKET").is_some() || is_stderr_journal()
}

/// Completes the start of a unit with `Type=notify`. Elsewhere it does nothing.
pub fn notify_ready() {
    if let Err(error) = sd_notify::notify(&[NotifyState::Ready]) {
        let text = format!("warning: cannot notify the service manager at NOTIFY_SOCKET: {error}");
        note!("{}", Priority::Warning.for_stderr(text));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_of_a_message_cannot_choose_its_priority() {
        assert_eq!(Priority::Info.prefix("name: a\n<0>b\n"), "<6>name: a\n<6><0>b\n");
    }
}
