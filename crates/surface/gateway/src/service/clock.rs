//! Control of the virtual clock (`--virtual-time`).

use std::sync::Arc;

use super::Gateway;
use crate::backend::{ClockControl, command_error};
use crate::error::{ErrorKind, GatewayError};
use crate::limits::CLOCK_MS_MAX;

impl Gateway {
    /// The virtual clock; FORBIDDEN if the server runs on the wall clock.
    pub(crate) fn virtual_clock(&self) -> Result<Arc<dyn ClockControl>, GatewayError> {
        self.node().clock().ok_or_else(|| {
            GatewayError::new(
                ErrorKind::Forbidden,
                "Expected a virtual clock, but the server uses the wall clock; \
             start it with --virtual-time",
            )
        })
    }

    pub(crate) async fn pin_clock(&self, now_ms: i64) -> Result<(), GatewayError> {
        let clock = self.virtual_clock()?;
        check(Some(now_ms), now_ms)?;
        clock.pin(now_ms).await.map_err(command_error)
    }

    pub(crate) async fn reset_clock(&self) -> Result<(), GatewayError> {
        self.virtual_clock()?.reset().await.map_err(command_error)
    }

    pub(crate) async fn advance_clock(&self, offset_ms: i64) -> Result<(), GatewayError> {
        let clock = self.virtual_clock()?;
        check(self.node().now_ms().checked_add(offset_ms), offset_ms)?;
        clock.add(offset_ms).await.map_err(command_error)
    }
}

fn check(now_ms: Option<i64>, given: i64) -> Result<(), GatewayError> {
    if now_ms.is_some_and(|now_ms| (0..=CLOCK_MS_MAX).contains(&now_ms)) {
        return Ok(());
    }
    Err(GatewayError::invalid(format!(
        "Expected a clock between 0 (1970-01-01T00:00:00Z) and {CLOCK_MS_MAX} ({}), in milliseconds, but \
         {given} is out of range",
        skep_env::rfc3339(CLOCK_MS_MAX)
    )))
}
