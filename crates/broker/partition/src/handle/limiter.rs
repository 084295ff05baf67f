//! Backpressure: how many requests a partition accepts before earlier ones are committed.
//!
//! The limit is adaptive (AIMD). While at least half of it is used, it grows by one for every request that commits
//! within the latency target. A late request shrinks it by a tenth, at most once per latency target.

use parking_lot::Mutex;
use skep_broker_api::BrokerError;
use skep_protocol::{DeploymentIntent, JobIntent, Payload, ProcessInstanceIntent};

use crate::handle::admission::AdmissionLevel;
use crate::limits;

/// Counts the requests and bytes of one partition that were accepted and are not committed yet.
pub struct RequestLimiter(Mutex<State>);

/// What the view's backlog does to new work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ViewPressure {
    #[default]
    None,
    Delaying,
    Rejecting,
}

struct State {
    requests: usize,
    bytes: usize,
    limit: usize,
    decreased_at_us: u64,
    /// Requests in the queues of heavy commands. They do not count towards `limit`.
    heavy_requests: usize,
    /// While disk space is low: the admission level, and the error message for rejected commands.
    restriction: Option<(AdmissionLevel, String)>,
    view_pressure: ViewPressure,
    /// An operator has fixed the limit.
    fixed: bool,
}

impl RequestLimiter {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(State {
            requests: 0,
            bytes: 0,
            limit: limits::REQUESTS_INITIAL,
            decreased_at_us: 0,
            heavy_requests: 0,
            restriction: None,
            view_pressure: ViewPressure::None,
            fixed: false,
        }))
    }

    /// Admits a request.
    ///
    /// # Errors
    /// Exhausted, with the reason.
    pub(crate) fn accept(&self, payload: &Payload, bytes: usize) -> Result<(), BrokerError> {
        let mut state = self.0.lock();
        if let Some((admits, reason)) = &state.restriction
            && !admits.allows(payload)
        {
            return Err(BrokerError::exhausted(reason.clone()));
        }
        let has_priority = match state.view_pressure {
            ViewPressure::None => is_exempt(payload),
            ViewPressure::Rejecting if is_new_work(payload) => return Err(view_behind()),
            // Stalled requests may fill the limit, and must not keep running instances from finishing.
            ViewPressure::Delaying | ViewPressure::Rejecting => !is_new_work(payload),
        };
        let factor = if has_priority { limits::EXEMPT_FACTOR } else { 1 };
        if state.requests >= state.limit * factor {
            return Err(BrokerError::exhausted(format!(
                "backpressure: {} requests are waiting on this partition, which is its current \
                 limit; try again later, with exponential backoff",
                state.requests
            )));
        }
        if state.requests > 0 && state.bytes + bytes > limits::REQUESTS_BYTES_MAX * factor {
            return Err(BrokerError::exhausted(format!(
                "backpressure: requests of {} bytes are waiting on this partition, the limit is \
                 {}; try again later, with exponential backoff",
                state.bytes,
                limits::REQUESTS_BYTES_MAX
            )));
        }
        state.requests += 1;
        state.bytes += bytes;
        Ok(())
    }

    /// Releases a request that was committed or dropped. Only a request with a latency adjusts the limit.
    pub(crate) fn done(&self, bytes: usize, latency_us: Option<u64>, now_us: u64) {
        let mut state = self.0.lock();
        let in_use = state.requests * 2 >= state.limit;
        state.requests = state.requests.saturating_sub(1);
        state.bytes = state.bytes.saturating_sub(bytes);
        let Some(latency_us) = latency_us.filter(|_| !state.fixed) else { return };
        let in_time = latency_us <= limits::LATENCY_TARGET_US;
        let since_us = now_us.saturating_sub(state.decreased_at_us);
        if in_time && in_use {
            state.limit = (state.limit + 1).min(limits::REQUESTS_MAX);
        } else if !in_time && since_us >= limits::LATENCY_TARGET_US {
            state.decreased_at_us = now_us;
            state.limit = (state.limit * 9 / 10).max(limits::REQUESTS_MIN);
        }
    }

    /// Restricts admission while disk space is low, with the error message for rejected commands; `None` lifts that.
    pub(crate) fn set_restriction(&self, restriction: Option<(AdmissionLevel, String)>) {
        self.0.lock().restriction = restriction;
    }

    /// Whether new work is rejected because the disk is full, or cannot be written.
    pub fn is_restricted(&self) -> bool {
        self.0.lock().restriction.is_some()
    }

    pub(crate) fn set_view_pressure(&self, pressure: ViewPressure) {
        self.0.lock().view_pressure = pressure;
    }

    /// Moves an accepted request from the ordinary count to that of heavy requests, which take `cost_us` each.
    ///
    /// # Errors
    /// Exhausted, when the queues of heavy commands are full.
    pub(crate) fn move_to_heavy(&self, cost_us: u64) -> Result<(), BrokerError> {
        let mut state = self.0.lock();
        if state.heavy_requests >= limits::HEAVY_REQUESTS_MAX {
            return Err(BrokerError::exhausted(format!(
                "backpressure: {} requests are waiting for commands that take about {} ms each \
                 on this partition; make the commands cheaper, or try again later, with \
                 exponential backoff",
                state.heavy_requests,
                cost_us / 1_000
            )));
        }
        state.heavy_requests += 1;
        state.requests = state.requests.saturating_sub(1);
        Ok(())
    }

    /// Moves a request from the heavy count back to the ordinary one.
    pub(crate) fn move_from_heavy(&self) {
        let mut state = self.0.lock();
        state.heavy_requests = state.heavy_requests.saturating_sub(1);
        state.requests += 1;
    }

    /// Fixes the limit, clamped to the allowed range; `None` makes it adaptive again.
    pub fn set_limit(&self, limit: Option<usize>) {
        let mut state = self.0.lock();
        state.fixed = limit.is_some();
        state.limit = limit.unwrap_or(limits::REQUESTS_INITIAL).clamp(1, limits::REQUESTS_MAX);
    }

    /// The number of requests in flight, and their limit.
    pub fn usage(&self) -> (usize, usize) {
        let state = self.0.lock();
        (state.requests, state.limit)
    }
}

/// Whether a command is subject to [`ViewPressure`].
pub(crate) fn is_new_work(payload: &Payload) -> bool {
    !is_exempt(payload) && !AdmissionLevel::Finishing.allows(payload)
}

/// The error of [`ViewPressure::Rejecting`].
pub(crate) fn view_behind() -> BrokerError {
    BrokerError::exhausted(
        "backpressure: the history of this partition is behind its log, and catches up first; try again later, with \
         exponential backoff",
    )
}

/// Commands that finish or undo work have a higher limit, because rejecting them would keep the load up. Internal
/// commands bypass the limiter.
fn is_exempt(payload: &Payload) -> bool {
    matches!(
        payload,
        Payload::Job(
            JobIntent::Complete | JobIntent::Fail | JobIntent::ThrowError | JobIntent::Yield,
            _
        ) | Payload::ProcessInstance(ProcessInstanceIntent::Cancel, _)
            | Payload::Deployment(DeploymentIntent::Create | DeploymentIntent::Distribute, _)
            | Payload::CommandDistribution(..)
            | Payload::JobLimit(..)
            | Payload::Purge(..)
            | Payload::Retention(..)
            | skep_protocol::identity_payload!()
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_protocol::{JobRecord, MessageIntent, MessageRecord};

    fn publish() -> Payload {
        Payload::Message(MessageIntent::Publish, MessageRecord::default())
    }

    fn complete() -> Payload {
        Payload::Job(JobIntent::Complete, JobRecord::default())
    }

    #[test]
    fn refuses_beyond_the_limit_but_lets_work_finish() {
        let limiter = RequestLimiter::new();
        for _ in 0..limits::REQUESTS_INITIAL {
            limiter.accept(&publish(), 1).unwrap();
        }
        assert!(limiter.accept(&publish(), 1).unwrap_err().to_string().contains("1024 requests"));
        for _ in limits::REQUESTS_INITIAL..limits::REQUESTS_INITIAL * limits::EXEMPT_FACTOR {
            limiter.accept(&complete(), 1).unwrap();
        }
        assert!(limiter.accept(&complete(), 1).is_err(), "exempt commands are bounded too");
    }

    #[test]
    fn stalled_requests_leave_room_for_workers() {
        let limiter = RequestLimiter::new();
        let poll = Payload::JobBatch(skep_protocol::JobBatchIntent::Activate, Default::default());
        limiter.set_view_pressure(ViewPressure::Delaying);
        while limiter.accept(&publish(), 1).is_ok() {}
        assert_eq!(limiter.usage().0, limits::REQUESTS_INITIAL);
        for pressure in [ViewPressure::Delaying, ViewPressure::Rejecting] {
            limiter.set_view_pressure(pressure);
            limiter.accept(&poll, 1).unwrap();
            limiter.accept(&complete(), 1).unwrap();
        }
    }

    #[test]
    fn refuses_beyond_the_bytes_but_takes_one_of_any_size() {
        let limiter = RequestLimiter::new();
        limiter.accept(&publish(), limits::REQUESTS_BYTES_MAX + 1).unwrap();
        assert!(limiter.accept(&publish(), 1).unwrap_err().to_string().contains("bytes"));
        limiter.done(limits::REQUESTS_BYTES_MAX + 1, None, 0);
        limiter.accept(&publish(), 1).unwrap();
    }

    #[test]
    fn late_commits_shrink_the_limit_down_to_a_floor() {
        let limiter = RequestLimiter::new();
        for step in 1..100 {
            limiter.accept(&publish(), 1).unwrap();
            limiter.done(1, Some(limits::LATENCY_TARGET_US + 1), step * limits::LATENCY_TARGET_US);
        }
        assert_eq!(limiter.usage(), (0, limits::REQUESTS_MIN));
        for _ in 0..limits::REQUESTS_MIN {
            limiter.accept(&publish(), 1).unwrap();
        }
        assert!(limiter.accept(&publish(), 1).is_err());
        limiter.done(1, Some(1), 0);
        assert_eq!(limiter.usage().1, limits::REQUESTS_MIN + 1, "timely commits make it grow");
    }

    #[test]
    fn an_operators_limit_stays_until_it_is_taken_back() {
        let limiter = RequestLimiter::new();
        limiter.set_limit(Some(2));
        for _ in 0..2 {
            limiter.accept(&publish(), 1).unwrap();
        }
        assert!(limiter.accept(&publish(), 1).is_err());
        limiter.done(1, Some(1), 0);
        limiter.done(1, Some(limits::LATENCY_TARGET_US + 1), limits::LATENCY_TARGET_US);
        assert_eq!(limiter.usage(), (0, 2));
        limiter.set_limit(None);
        assert_eq!(limiter.usage(), (0, limits::REQUESTS_INITIAL));
    }

    #[test]
    fn a_disk_without_space_refuses_by_what_it_admits() {
        let limiter = RequestLimiter::new();
        let restriction = |admits| Some((admits, "no space".to_owned()));
        limiter.set_restriction(restriction(AdmissionLevel::Finishing));
        assert_eq!(limiter.accept(&publish(), 1).unwrap_err().to_string(), "no space");
        limiter.accept(&complete(), 1).unwrap();
        limiter.set_restriction(restriction(AdmissionLevel::Nothing));
        assert!(limiter.accept(&complete(), 1).is_err());
        limiter.set_restriction(None);
        limiter.accept(&publish(), 1).unwrap();
    }
}
