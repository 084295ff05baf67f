//! Control of the virtual clock (`--virtual-time`).

use std::sync::Arc;

use skep_rest_model::Time;
use skep_rest_model::console::ChangedClock;

use super::Gateway;
use crate::backend::{ClockControl, command_error};
use crate::error::{GatewayError, Result};
use crate::limits::CLOCK_MS_MAX;

/// The last change of the virtual clock. All changes go through this module, and none outlives the process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ClockMode {
    #[default]
    RealTime,
    Moved,
    Pinned,
}

impl Gateway {
    /// The clock, unless it shows real time.
    pub(crate) fn changed_clock(&self) -> Option<ChangedClock> {
        let mode = *self.inner.clock_mode.lock();
        (mode != ClockMode::RealTime).then(|| ChangedClock {
            now: Time(skep_env::rfc3339(self.node().now_ms())),
            is_pinned: mode == ClockMode::Pinned,
        })
    }

    /// The virtual clock; FORBIDDEN if the server runs on the wall clock.
    pub(crate) fn virtual_clock(&self) -> Result<Arc<dyn ClockControl>> {
        self.node().clock().ok_or_else(|| {
            GatewayError::forbidden(
                "Expected a virtual clock, but the server uses the wall clock; \
             start it with --virtual-time",
            )
        })
    }

    pub(crate) async fn pin_clock(&self, now_ms: i64) -> Result<()> {
        let clock = self.virtual_clock()?;
        check(Some(now_ms), now_ms)?;
        *self.inner.clock_mode.lock() = ClockMode::Pinned;
        clock.pin(now_ms).await.map_err(command_error)
    }

    pub(crate) async fn reset_clock(&self) -> Result<()> {
        let clock = self.virtual_clock()?;
        *self.inner.clock_mode.lock() = ClockMode::RealTime;
        clock.reset().await.map_err(command_error)
    }

    /// Moves the clock in one jump.
    pub(crate) async fn advance_clock(&self, offset_ms: i64) -> Result<()> {
        self.clock_to_move(offset_ms)?.add(offset_ms).await.map_err(command_error)
    }

    /// Moves the clock through the due dates on the way. Returns warnings.
    pub(crate) async fn skip_time(&self, offset_ms: i64) -> Result<Vec<String>> {
        self.clock_to_move(offset_ms)?.skip(offset_ms).await.map_err(command_error)
    }

    fn clock_to_move(&self, offset_ms: i64) -> Result<Arc<dyn ClockControl>> {
        let clock = self.virtual_clock()?;
        check(self.node().now_ms().checked_add(offset_ms), offset_ms)?;
        let mut mode = self.inner.clock_mode.lock();
        if *mode == ClockMode::RealTime && offset_ms != 0 {
            *mode = ClockMode::Moved;
        }
        Ok(clock)
    }
}

fn check(now_ms: Option<i64>, given: i64) -> Result<()> {
    if now_ms.is_some_and(|now_ms| (0..=CLOCK_MS_MAX).contains(&now_ms)) {
        return Ok(());
    }
    Err(GatewayError::invalid(format!(
        "Expected a clock between 0 (1970-01-01T00:00:00Z) and {CLOCK_MS_MAX} ({}), in milliseconds, but \
         {given} is out of range",
        skep_env::rfc3339(CLOCK_MS_MAX)
    )))
}
