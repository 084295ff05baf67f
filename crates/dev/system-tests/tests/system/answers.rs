//! Translates responses for the ledger, in the crash test and the cluster test.

use skep_check::ledger::Answer;
use skep_client::{Error, ErrorKind};

/// What an error says about whether the command was done.
pub(crate) fn answer_of(error: &Error) -> Answer {
    match error.kind() {
        ErrorKind::NotFound => Answer::NotFound,
        ErrorKind::Invalid | ErrorKind::Conflict | ErrorKind::Exhausted => Answer::Refused,
        _ if !error.may_have_been_applied() => Answer::Refused,
        _ => Answer::InDoubt,
    }
}

/// The number in `{..."number":N...}`, the variables of a creation.
pub(crate) fn number_of(variables: &str) -> Option<u64> {
    let (_, rest) = variables.split_once("\"number\":")?;
    let digits: String = rest.trim_start().chars().take_while(char::is_ascii_digit).collect();
    digits.parse().ok()
}
