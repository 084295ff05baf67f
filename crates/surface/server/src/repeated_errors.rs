//! Rate-limits ERROR lines that repeat with the same message and fields. A line that differs is never dropped.

use std::collections::HashMap;
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Mutex, PoisonError};

use tokio::time::Instant;
use tracing::field::Field;
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::layer::Context;

use crate::limits::{ERROR_REPEAT_INTERVAL, ERRORS_REMEMBERED_MAX};

/// When each recent error was logged, by its hash.
#[derive(Default)]
pub(crate) struct RepeatedErrors(Mutex<HashMap<u64, Instant>>);

impl<S: Subscriber> Layer<S> for RepeatedErrors {
    fn event_enabled(&self, event: &Event<'_>, _: Context<'_, S>) -> bool {
        if *event.metadata().level() != Level::ERROR {
            return true;
        }
        let mut hasher = DefaultHasher::new();
        event.metadata().callsite().hash(&mut hasher);
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            (field.name(), format!("{value:?}")).hash(&mut hasher);
        });
        let mut recent = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        recent.retain(|_, logged| logged.elapsed() < ERROR_REPEAT_INTERVAL);
        if recent.contains_key(&hasher.finish()) {
            return false;
        }
        if recent.len() < ERRORS_REMEMBERED_MAX {
            recent.insert(hasher.finish(), Instant::now());
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use tracing_subscriber::layer::SubscriberExt;

    use super::*;

    struct Lines(Arc<AtomicUsize>);

    impl<S: Subscriber> Layer<S> for Lines {
        fn on_event(&self, _: &Event<'_>, _: Context<'_, S>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_identical_error_waits_for_the_interval() {
        let lines = Arc::new(AtomicUsize::new(0));
        let layers = tracing_subscriber::registry().with(RepeatedErrors::default());
        let _default = tracing::subscriber::set_default(layers.with(Lines(lines.clone())));
        let is_logged = |partition: usize| {
            tracing::error!(partition, "the view has stopped");
            lines.swap(0, Ordering::Relaxed) == 1
        };
        assert_eq!([1, 1, 2, 1].map(is_logged), [true, false, true, false]);
        tokio::time::advance(ERROR_REPEAT_INTERVAL).await;
        assert_eq!([1, 1].map(is_logged), [true, false]);
        assert!((2..2 * ERRORS_REMEMBERED_MAX).all(is_logged));
        (0..2).for_each(|_| tracing::warn!("retrying"));
        assert_eq!(lines.load(Ordering::Relaxed), 2);
    }
}
