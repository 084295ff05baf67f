//! Writes lines to stdout and stderr, and tolerates closed pipes and terminals.

use std::io::Write;

use crate::failure::Failure;

/// Writes one line to stdout. A reader that has gone away is not a failure.
pub fn print_line(line: &str) -> Result<(), Failure> {
    match writeln!(std::io::stdout(), "{line}") {
        Err(error) if !is_gone(&error) => {
            Err(Failure::Local(format!("cannot write to stdout: {error}")))
        }
        _ => Ok(()),
    }
}

/// Escapes control characters but line breaks and tabs, so that users' text cannot control the terminal.
pub fn printable(text: &str) -> String {
    let mut printable = String::with_capacity(text.len());
    for character in text.replace("\r\n", "\n").chars() {
        if character.is_control() && !matches!(character, '\n' | '\t') {
            printable += &format!("\\u{:04x}", u32::from(character));
        } else {
            printable.push(character);
        }
    }
    printable
}

/// Whether the reader is gone: the next program of a pipe has exited (`| head`), or the terminal is closed.
pub fn is_gone(error: &std::io::Error) -> bool {
    /// The error of a write to a closed terminal.
    const EIO: i32 = 5;
    error.kind() == std::io::ErrorKind::BrokenPipe || error.raw_os_error() == Some(EIO)
}

/// Writes a line to stderr. Unlike `eprintln!`, it does not panic on a closed terminal: the program may still have to
/// stop a cluster or clear a fault.
#[macro_export]
macro_rules! note {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stderr(), $($text)*);
    }};
}
pub use note;
