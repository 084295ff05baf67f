//! Commands on a pending timer.

use skep_protocol::{Feature, Payload, TimerIntent, TimerRecord};
use skep_rest_model::timers::TimerUpdate;

use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::CLOCK_MS_MAX;
use crate::service::{Scope, validate};

impl Scope {
    /// Changes the due date, and returns the timer as it is stored.
    pub(crate) async fn update_timer(&self, key: i64, update: &TimerUpdate) -> Result<TimerRecord> {
        let due_date_ms = due_date_ms(update, self.gateway().node().now_ms())?;
        self.on_timer(key, update.operation_reference.0, TimerIntent::Update, due_date_ms).await
    }

    /// Fires a timer now. The result has the process instance that waited, or that was started.
    pub(crate) async fn fire_timer(
        &self,
        key: i64,
        operation_reference: u64,
    ) -> Result<TimerRecord> {
        self.on_timer(key, operation_reference, TimerIntent::Fire, 0).await
    }

    /// The command is sent for an unknown key too: the engine authorizes, rejects and audits.
    async fn on_timer(
        &self,
        key: i64,
        operation_reference: u64,
        intent: TimerIntent,
        due_date_ms: i64,
    ) -> Result<TimerRecord> {
        // A leader of an earlier release would fail the lookup, with a less helpful error.
        let level = self.gateway().node().feature_level();
        if let Some(reason) = level.and_then(|it| Feature::TIMER_CHANGE.unavailable_at(it)) {
            return Err(GatewayError::new(ErrorKind::InvalidState, reason));
        }
        let element_instance_key = self.element_of_timer(key).await?;
        let record = TimerRecord { element_instance_key, due_date_ms, ..TimerRecord::default() };
        let payload = Payload::Timer(intent, record);
        match self.execute_by_key(key, operation_reference, move |_| payload).await?.payload {
            Payload::Timer(_, record) => Ok(record),
            _ => Err(GatewayError::unexpected_response(intent.name())),
        }
    }
}

fn due_date_ms(update: &TimerUpdate, now_ms: i64) -> Result<i64> {
    let due_ms = match (&update.due_date, &update.due_in) {
        (Some(date), None) => validate::timestamp_ms(
            "an RFC 3339 timestamp with an offset for dueDate, like 2026-01-31T12:00:00Z, on a day \
             that exists and before 9999-12-30",
            &date.0,
        )?,
        (None, Some(duration)) => now_ms.saturating_add(validate::duration_ms("dueIn", duration)?),
        _ => return Err(GatewayError::invalid("Expected exactly one of dueDate and dueIn")),
    };
    if (0..=CLOCK_MS_MAX).contains(&due_ms) {
        return Ok(due_ms);
    }
    Err(GatewayError::invalid(format!(
        "Expected a due date from 1970-01-01T00:00:00Z to {}, but it is {}",
        skep_env::rfc3339(CLOCK_MS_MAX),
        skep_env::rfc3339(due_ms)
    )))
}
