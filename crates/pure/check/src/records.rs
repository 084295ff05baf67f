//! Wraps the reference model of `reader`, turning its panics into error messages.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

use skep_protocol::{PartitionId, Record};

use crate::reader::{self, Dump, Rows, history::History};

/// The records of one partition, read so far.
#[derive(Default)]
pub struct Reader {
    /// The model's state after them.
    pub history: History,
    /// The first invalid record.
    pub offence: Option<String>,
}

impl Reader {
    /// A reader for an empty partition.
    #[must_use]
    pub fn new(partition: PartitionId) -> Self {
        Self { history: History::new(partition), offence: None }
    }

    /// Reads the next record; ignores all records after a violation.
    pub fn note(&mut self, record: &Record) {
        if self.offence.is_some() {
            return;
        }
        let history = &mut self.history;
        if let Err(panic) = catch_silently(|| history.note(record)) {
            let (value_type, intent) =
                (record.payload.value_type().name(), record.payload.intent_name());
            self.offence = Some(format!(
                "record {} ({value_type} {intent}, key {}): {panic}",
                record.position, record.key
            ));
        }
    }

    /// Checks state rows against the reference model.
    ///
    /// # Errors
    /// The difference.
    pub(crate) fn agrees_with(&self, rows: &Dump) -> Result<(), String> {
        catch_silently(|| reader::check(&self.history, &Rows::new(rows)))
    }
}

thread_local! {
    static QUIET: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
}

/// Whether a panic on this thread would be a violation found by the reader, rather than a crash.
#[must_use]
pub fn is_reading() -> bool {
    QUIET.get()
}

/// Runs a check that may panic, and returns the panic's message.
fn catch_silently(check: impl FnOnce()) -> Result<(), String> {
    static HOOK: std::sync::Once = std::sync::Once::new();
    HOOK.call_once(|| {
        let usual = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            if !QUIET.get() {
                usual(panic);
            }
        }));
    });
    QUIET.set(true);
    let result = catch_unwind(AssertUnwindSafe(check));
    QUIET.set(false);
    result.map_err(|panic| panic_text(&*panic))
}

/// The text of a panic.
#[must_use]
pub fn panic_text(panic: &(dyn Any + Send)) -> String {
    panic
        .downcast_ref::<&str>()
        .map(|text| (*text).to_owned())
        .or_else(|| panic.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "a panic without a message".to_owned())
}
