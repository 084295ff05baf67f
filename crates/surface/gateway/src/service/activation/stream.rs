//! Job streams. The broker's end is reopened whenever the caller's rights select other jobs.

use std::future::poll_fn;

use futures::{Stream, stream};
use skep_protocol::JobBatchRecord;

use super::renewal::{Renewal, RenewedScope};
use super::{ActivationRequest, GaugeGuard};
use crate::backend::{BoxFuture, Delivery, JobStream};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::service::Scope;

/// An open stream. Dropping it hands back the jobs that it has not delivered.
struct Open {
    access: RenewedScope,
    record: JobBatchRecord,
    jobs: Box<dyn JobStream>,
    stopping: BoxFuture<'static, ()>,
    _counted: GaugeGuard,
}

impl Scope {
    /// Opens a job stream. It always ends with an error, because clients do not reconnect after OK.
    pub(crate) fn stream_jobs(
        self,
        request: ActivationRequest,
    ) -> Result<impl Stream<Item = Result<Box<dyn Delivery>>> + Send> {
        let record = request.record()?;
        let open = Open {
            jobs: self.open_for_tenants(&record)?,
            record,
            stopping: Box::pin(self.gateway().stopping()),
            _counted: GaugeGuard::new(&self.gateway().metrics().streams_open),
            access: RenewedScope::new(self)?,
        };
        Ok(stream::try_unfold(open, |mut open| async move {
            open.next().await.map(|delivery| Some((delivery, open)))
        }))
    }

    fn open_for_tenants(&self, record: &JobBatchRecord) -> Result<Box<dyn JobStream>> {
        self.open_job_stream(JobBatchRecord { tenant_ids: self.job_tenants(), ..record.clone() })
    }
}

impl Open {
    async fn next(&mut self) -> Result<Box<dyn Delivery>> {
        let stopped = || GatewayError::stopping("Reopen the stream with backoff");
        loop {
            let delivery = tokio::select! {
                biased;
                () = &mut self.stopping => return Err(stopped()),
                delivery = poll_fn(|context| self.jobs.poll_next(context)) => Some(delivery.ok_or_else(stopped)?),
                // Last, so that a busy stream registers no timer and no waiter: `renew` checks each delivery.
                () = self.access.due() => None,
            };
            match (self.access.renew()?, delivery) {
                (Renewal::Unchanged, Some(delivery)) => {
                    let delivery = self.access.scope.gateway().with_secrets(delivery).await?;
                    self.access
                        .scope
                        .gateway()
                        .metrics()
                        .jobs_pushed
                        .increment(delivery.jobs().len() as u64);
                    return Ok(delivery);
                }
                (Renewal::Unchanged, None) => {}
                (Renewal::Changed, _) => {
                    self.jobs = self.access.scope.open_for_tenants(&self.record)?
                }
                // The only status after which all official clients keep reopening a stream.
                (Renewal::Expired | Renewal::Revoked, _) => {
                    let reason = "The credentials of this job stream have expired or were revoked: reopen it with \
                                  new ones";
                    return Err(GatewayError::new(ErrorKind::ResourceExhausted, reason));
                }
            }
        }
    }
}
