//! Failure detection timeouts that operators set, and those that follow from them.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::limits::SILENCE_MAX;
use crate::settings::SettingsError;

/// A follower tolerates this many heartbeat intervals of silence, at least.
const HEARTBEATS_PER_ELECTION_MIN: u32 = 4;

const HEARTBEAT: RangeInclusive<Duration> = Duration::from_millis(10)..=Duration::from_secs(10);

const ELECTION_MAX: Duration = Duration::from_secs(60);

const FLUSH: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(600);

/// Raft timeouts. All brokers of a cluster should have the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// Interval of a leader's heartbeats, and the longest round trip in which their replies count.
    pub heartbeat: Duration,
    /// The leader's lease. A silent leader is replaced after 1.6 to 2 times this.
    pub election: Duration,
    /// Longest wait for a follower to flush an append before the leader sends it again.
    pub flush: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(100),
            election: Duration::from_millis(500),
            // An append that just missed a flush waits for two: this covers flushes of 2 s.
            flush: Duration::from_secs(5),
        }
    }
}

impl Timeouts {
    /// Validates the ranges.
    ///
    /// # Errors
    /// With the setting and its range.
    pub fn check(&self) -> Result<(), SettingsError> {
        within("heartbeat-interval", self.heartbeat, HEARTBEAT, "")?;
        let election = self.heartbeat * HEARTBEATS_PER_ELECTION_MIN..=ELECTION_MAX;
        within("election-timeout", self.election, election, " (four heartbeat intervals)")?;
        within("flush-timeout", self.flush, FLUSH, "")
    }

    /// The heartbeat timeout of a link. Closing a link starts an election, so it must not expire before Raft's timeouts
    /// do.
    pub fn link_silence(&self) -> Duration {
        (self.election * 2).max(skep_env::knob!(SILENCE_MAX))
    }
}

fn within(
    setting: &'static str,
    value: Duration,
    range: RangeInclusive<Duration>,
    why: &'static str,
) -> Result<(), SettingsError> {
    if range.contains(&value) {
        return Ok(());
    }
    Err(SettingsError::Timeout { setting, value, range, why })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_election_timeout_spans_several_heartbeats() {
        assert_eq!(Timeouts::default().check(), Ok(()));
        let timeouts = Timeouts { heartbeat: Duration::from_millis(250), ..Timeouts::default() };
        assert_eq!(
            timeouts.check().unwrap_err().to_string(),
            "--election-timeout is 500ms; choose between 1s (four heartbeat intervals) and 60s"
        );
        assert!(Timeouts { flush: Duration::ZERO, ..Timeouts::default() }.check().is_err());
    }
}
