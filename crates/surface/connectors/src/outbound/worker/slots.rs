//! Admission by endpoint, with dynamic thresholds: an endpoint holds at most as many slots as stay free. One slow endpoint
//! takes half, two take a third each, and there is always room for another.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::{DEFERRAL_MIN, DEFERRAL_SPACING};

pub(super) struct Slots {
    total: usize,
    usage: Mutex<Usage>,
}

#[derive(Default)]
struct Usage {
    all: usize,
    endpoints: HashMap<String, Endpoint>,
}

#[derive(Default)]
struct Endpoint {
    used: usize,
    /// When its last deferred job returns.
    deferred_until: Option<Instant>,
}

/// Released when it is dropped.
pub(super) struct Slot<'a> {
    slots: &'a Slots,
    endpoint: String,
    weight: usize,
}

impl Slots {
    pub(super) fn new(total: usize) -> Self {
        Self { total, usage: Mutex::default() }
    }

    /// A slot, or the backoff of the job.
    pub(super) fn admit(&self, endpoint: String, weight: usize) -> Result<Slot<'_>, Duration> {
        let Usage { all, endpoints } = &mut *self.usage.lock();
        let own = endpoints.entry(endpoint.clone()).or_default();
        if own.used > 0 && own.used + weight > self.total.saturating_sub(*all + weight) {
            let now = Instant::now();
            let until =
                (own.deferred_until.unwrap_or(now) + DEFERRAL_SPACING).max(now + DEFERRAL_MIN);
            own.deferred_until = Some(until);
            return Err(until - now);
        }
        own.used += weight;
        *all += weight;
        Ok(Slot { slots: self, endpoint, weight })
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        let Usage { all, endpoints } = &mut *self.slots.usage.lock();
        *all -= self.weight;
        match endpoints.get_mut(&self.endpoint) {
            Some(own) if own.used > self.weight => own.used -= self.weight,
            _ => _ = endpoints.remove(&self.endpoint),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saturated_endpoints_leave_room_for_the_next() {
        let slots = Slots::new(64);
        let fill = |name: &str, weight| {
            std::iter::from_fn(|| slots.admit(name.to_owned(), weight).ok()).collect::<Vec<_>>()
        };
        let held = [fill("a", 1), fill("b", 1), fill("c", 4), fill("d", 100)];
        assert_eq!(held.each_ref().map(Vec::len), [32, 16, 2, 1]);
        drop(held);
        assert!(slots.usage.lock().endpoints.is_empty());
        assert_eq!(fill("b", 1).len(), 32);
    }
}
