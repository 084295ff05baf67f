//! Request rates per tenant: one token bucket per tenant and gateway, which holds one second of requests.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::str::FromStr;

use metrics::counter;
use parking_lot::Mutex;
use skep_protocol::DEFAULT_TENANT;

use super::{Flag, Scope};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::service::Gateway;
use crate::service::metrics::RATE_LIMITED_TOTAL;

/// The tokens that a request takes. A bucket then gains its rate in tokens per microsecond.
const REQUEST: u64 = 1_000_000;

/// Requests per second that each tenant may send to one gateway, parsed from a text such as `500,red=50`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TenantRateLimits {
    others: Option<NonZeroU32>,
    tenants: BTreeMap<String, NonZeroU32>,
}

impl FromStr for TenantRateLimits {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut limits = Self::default();
        for item in text.split(',').map(str::trim).filter(|item| !item.is_empty()) {
            let (tenant, rate) =
                item.split_once('=').map_or((None, item), |(id, rate)| (Some(id.trim()), rate));
            let rate = rate.trim().parse().ok().filter(|_| tenant != Some("")).ok_or_else(|| {
                format!("'{item}' is neither RATE nor TENANT=RATE, with at least 1 request per second")
            })?;
            let earlier = match tenant {
                Some(id) => limits.tenants.insert(id.to_owned(), rate),
                None => limits.others.replace(rate),
            };
            if earlier.is_some() {
                return Err(format!(
                    "'{item}' sets a limit for the second time; remove one of them"
                ));
            }
        }
        Ok(limits)
    }
}

/// The buckets of a gateway. Only tenants that a caller is a member of get one.
pub(in crate::service) struct RateLimiter {
    limits: TenantRateLimits,
    buckets: Mutex<BTreeMap<String, Bucket>>,
}

struct Bucket {
    tokens: u64,
    updated_us: u64,
}

impl RateLimiter {
    /// Counts a request. The error is the rate that it exceeds.
    fn admit(&self, tenant_id: &str, now_us: u64) -> Result<(), NonZeroU32> {
        let Some(limit) = self.limits.tenants.get(tenant_id).copied().or(self.limits.others) else {
            return Ok(());
        };
        let rate = u64::from(limit.get());
        let capacity = rate * REQUEST;
        let mut buckets = self.buckets.lock();
        let bucket = buckets
            .entry(tenant_id.to_owned())
            .or_insert(Bucket { tokens: capacity, updated_us: now_us });
        let refill = now_us.saturating_sub(bucket.updated_us).saturating_mul(rate);
        bucket.tokens = bucket.tokens.saturating_add(refill).min(capacity);
        bucket.updated_us = bucket.updated_us.max(now_us);
        bucket.tokens = bucket.tokens.checked_sub(REQUEST).ok_or(limit)?;
        Ok(())
    }
}

impl Gateway {
    /// Limits the rate of new work per tenant. Only the first call has an effect.
    pub fn limit_tenant_rates(&self, limits: TenantRateLimits) {
        let _ = self.inner.rate_limiter.set(RateLimiter { limits, buckets: Mutex::default() });
    }
}

impl Scope {
    /// Counts a request that brings new work.
    pub(super) fn check_rate_limit(&self) -> Result<()> {
        let gateway = &self.gateway().inner;
        let Some(limiter) =
            gateway.rate_limiter.get().filter(|_| self.operation.has(Flag::RateLimited))
        else {
            return Ok(());
        };
        let tenant_id = self.tenant_ids().first().map_or(DEFAULT_TENANT, String::as_str);
        let Err(limit) = limiter.admit(tenant_id, gateway.clock.monotonic_us()) else {
            return Ok(());
        };
        counter!(RATE_LIMITED_TOTAL, "tenant" => tenant_id.to_owned()).increment(1);
        let reason = format!(
            "Expected at most {limit} requests per second for tenant '{tenant_id}' (--tenant-rate-limit), but there \
             are more; the request was not applied, retry with backoff"
        );
        Err(GatewayError::new(ErrorKind::ResourceExhausted, reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_tenant_has_its_own_bucket_of_one_second() {
        let limiter =
            RateLimiter { limits: "5, red = 2".parse().unwrap(), buckets: Mutex::default() };
        let admitted =
            |tenant, now_us| (0..100).filter(|_| limiter.admit(tenant, now_us).is_ok()).count();
        assert_eq!(["red", "blue", DEFAULT_TENANT].map(|it| admitted(it, 0)), [2, 5, 5]);
        assert_eq!(
            [499_999, 500_000, 400_000, 60_000_000].map(|it| admitted("red", it)),
            [0, 1, 0, 2]
        );

        let limiter = RateLimiter { limits: "red=2".parse().unwrap(), buckets: Mutex::default() };
        assert!((0..100).all(|_| limiter.admit("blue", 0).is_ok()));
    }

    #[test]
    fn invalid_limits_are_rejected() {
        for text in ["0", "-1", "fast", "red", "red=", "=5", "1,2", "red=1,red=2", "1.5"] {
            assert!(text.parse::<TenantRateLimits>().is_err(), "{text}");
        }
    }
}
