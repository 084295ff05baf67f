//! Long polling for jobs.
//!
//! A round queries every partition once, starting round-robin, and yields one delivery per partition
//! with jobs. After an empty round the poll parks: it waits for jobs of a local partition, a notification, the next probe or
//! its deadline. It subscribes to notifications before the round, so none is lost. A partition without a
//! leader does not fail the poll while another one responds: a new leader sends a notification, too.

use std::time::Duration;

use skep_protocol::{JobBatchRecord, PartitionId};
use tokio::time::Instant;

use super::renewal::{Renewal, RenewedScope};
use super::{ActivationRequest, GaugeGuard};
use crate::backend::{Delivery, JobSubscription};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{JOBS_MAX, POLL_GRACE, POLL_PROBE, POLL_TIMEOUT_DEFAULT, REQUEST_TIMEOUT_MAX};
use crate::service::Scope;

/// A long poll in progress.
pub(crate) struct Poll {
    access: RenewedScope,
    record: JobBatchRecord,
    remaining: u32,
    found: bool,
    /// When to stop waiting; `None`: do not wait.
    deadline: Option<Instant>,
    round: Option<Round>,
    has_begun: bool,
}

/// One pass over the partitions.
struct Round {
    first: PartitionId,
    visited: u32,
    subscription: Box<dyn JobSubscription>,
    /// At least one partition has responded.
    responded: bool,
    refused: Option<GatewayError>,
}

impl Round {
    /// The error that ends the poll, if any.
    fn failure(&mut self) -> Option<GatewayError> {
        let is_unavailable = |refused: &GatewayError| refused.kind == ErrorKind::Unavailable;
        self.refused.take_if(|refused| !(self.responded && is_unavailable(refused)))
    }
}

impl Scope {
    /// Validates the request and starts a long poll.
    pub(crate) fn poll_jobs(self, request: ActivationRequest) -> Result<Poll> {
        let (requested, timeout_ms) = (request.jobs_max, request.request_timeout_ms);
        let record = JobBatchRecord { tenant_ids: self.job_tenants(), ..request.record()? };
        // Clients do request zero jobs.
        let Ok(jobs_max) = u32::try_from(requested) else {
            return Err(GatewayError::invalid(format!(
                "Expected maxJobsToActivate to be at least 0, but it was {requested}"
            )));
        };
        let wait = match u64::try_from(timeout_ms) {
            Ok(0) => Some(POLL_TIMEOUT_DEFAULT),
            Ok(milliseconds) => Some(Duration::from_millis(milliseconds).min(REQUEST_TIMEOUT_MAX)),
            Err(_) => None,
        };
        let remaining = jobs_max.min(JOBS_MAX);
        let deadline = wait.map(|wait| Instant::now() + wait);
        Ok(Poll {
            access: RenewedScope::new(self)?,
            record,
            remaining,
            found: false,
            deadline,
            round: None,
            has_begun: false,
        })
    }
}

impl Poll {
    /// The next jobs; `None` at the end.
    pub(crate) async fn next(&mut self) -> Result<Option<Box<dyn Delivery>>> {
        // The subscription that has woken this poll. Dropping it wakes others, unless this one has parked again.
        let mut woken_by = None;
        loop {
            let mut round = match self.round.take() {
                Some(round) => round,
                None if self.found => return Ok(None),
                None => self.begin_round(),
            };
            let is_parked = self.park_at_once(&mut round)?;
            if !is_parked && let Some(delivery) = self.visit(&mut round).await? {
                self.round = Some(round);
                return Ok(Some(delivery));
            }
            if self.found || self.remaining == 0 {
                return Ok(None);
            }
            if let Some(refused) = round.failure() {
                return Err(refused);
            }
            let Some(deadline) = self.deadline.filter(|it| is_parked || Instant::now() < *it)
            else {
                return Ok(None);
            };
            // A round that has missed a partition does not prove that there is no job.
            if !is_parked && round.refused.is_none() {
                self.access.scope.park(&mut *round.subscription, self.record.clone());
            }
            let subscription = woken_by.insert(round.subscription);
            let delivery = wait(&mut self.access, subscription, deadline).await?;
            // After a change of rights, dropping the delivery hands back its jobs.
            if !self.renew()?
                && let Some(delivery) = delivery
            {
                let delivery = self.access.scope.gateway().with_secrets(delivery).await?;
                if !delivery.jobs().is_empty() {
                    self.count(&*delivery);
                    return Ok(Some(delivery));
                }
            }
            if Instant::now() >= deadline {
                return Ok(None);
            }
        }
    }

    /// Skips the first round if another poll has just done it.
    fn park_at_once(&mut self, round: &mut Round) -> Result<bool> {
        if std::mem::replace(&mut self.has_begun, true) || self.deadline.is_none() {
            return Ok(false);
        }
        self.renew()?;
        self.record.jobs_max = self.remaining;
        Ok(self.remaining > 0
            && self.access.scope.park_behind(&mut *round.subscription, &self.record))
    }

    fn count(&mut self, delivery: &dyn Delivery) {
        let count = u32::try_from(delivery.jobs().len()).unwrap_or(u32::MAX);
        self.remaining = self.remaining.saturating_sub(count);
        self.access.scope.gateway().metrics().jobs_polled.increment(u64::from(count));
        self.found = true;
    }

    /// Limits the next deliveries to the space that is left in the response.
    pub(crate) fn fit(&mut self, bytes_left: usize) {
        self.record.response_bytes_left = bytes_left as u64;
    }

    /// Follows the caller's rights, and returns whether they have changed. An expiry ends the poll without an error.
    fn renew(&mut self) -> Result<bool> {
        match self.access.renew()? {
            Renewal::Unchanged => return Ok(false),
            Renewal::Changed => self.record.tenant_ids = self.access.scope.job_tenants(),
            Renewal::Expired => self.remaining = 0,
            // An error also hands back the jobs that a REST response has collected from other partitions.
            Renewal::Revoked => {
                let reason = "The credentials were revoked: authenticate again";
                return Err(GatewayError::new(ErrorKind::Unauthenticated, reason));
            }
        }
        Ok(true)
    }

    fn begin_round(&self) -> Round {
        Round {
            subscription: self.access.scope.gateway().node().jobs_available(&self.record.job_type),
            first: self.access.scope.gateway().next_partition(),
            visited: 0,
            responded: false,
            refused: None,
        }
    }

    /// Queries the remaining partitions until one has jobs.
    async fn visit(&mut self, round: &mut Round) -> Result<Option<Box<dyn Delivery>>> {
        let partitions = self.access.scope.gateway().node().partitions().max(1);
        self.renew()?;
        while round.visited < partitions && self.remaining > 0 {
            let partition = (round.first - 1 + round.visited) % partitions + 1;
            round.visited += 1;
            self.record.jobs_max = self.remaining;
            let response = self.access.scope.activate_jobs(partition, self.record.clone());
            let response = match self.access.scope.gateway().response(response).await {
                Ok(delivery) => Ok(self.access.scope.gateway().with_secrets(delivery).await?),
                refused => refused,
            };
            if self.renew()? {
                // Dropping the response hands back its jobs. Partitions that had none may have some under the new rights.
                round.visited = if self.found { round.visited - 1 } else { 0 };
                continue;
            }
            match response {
                // Oversized or forbidden jobs were skipped: query the same partition again.
                Ok(delivery)
                    if delivery.jobs().is_empty() && delivery.truncated() && !self.found =>
                {
                    round.visited -= 1;
                }
                Ok(delivery) if delivery.jobs().is_empty() => round.responded = true,
                Ok(delivery) => {
                    self.count(&*delivery);
                    return Ok(Some(delivery));
                }
                Err(refused)
                    if matches!(
                        refused.error.kind,
                        ErrorKind::ResourceExhausted | ErrorKind::Unavailable
                    ) =>
                {
                    // Backpressure takes precedence, because it makes clients slow down.
                    if round.refused.is_none() || refused.error.kind == ErrorKind::ResourceExhausted
                    {
                        round.refused = Some(refused.error);
                    }
                }
                Err(refused) => return Err(refused.error),
            }
        }
        Ok(None)
    }
}

/// Waits for the jobs of a parked poll, until the next round is due or the deadline has passed.
async fn wait(
    access: &mut RenewedScope,
    subscription: &mut Box<dyn JobSubscription>,
    deadline: Instant,
) -> Result<Option<Box<dyn Delivery>>> {
    let gateway = access.scope.gateway().clone();
    let _waiting = GaugeGuard::new(&gateway.metrics().polls_waiting);
    let stopped = || GatewayError::stopping("Poll again with backoff");
    tokio::select! {
        biased;
        delivery = &mut *subscription => return Ok(delivery),
        () = tokio::time::sleep_until((Instant::now() + POLL_PROBE).min(deadline)) => {}
        () = access.due() => {}
        () = gateway.stopping() => return Err(stopped()),
    }
    subscription.withdraw();
    tokio::select! {
        biased;
        delivery = tokio::time::timeout(POLL_GRACE, subscription) => Ok(delivery.unwrap_or_default()),
        () = gateway.stopping() => Err(stopped()),
    }
}
