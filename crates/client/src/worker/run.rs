//! The running worker: sources of jobs, the bound on running handlers, and the orderly end.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::Instant;
use tonic::Code;

use super::failures::Failures;
use super::{Delivery, JobOutcome, Worker, WorkerEvent, answer};
use crate::limits::{GIVEN_BACK_AT_ONCE, WORKER_PAUSE_MAX, WORKER_PAUSE_MIN, WORKER_QUIET};
use crate::proto::{ActivateJobsRequest, ActivatedJob, StreamActivatedJobsRequest};
use crate::retry::Backoff;
use crate::{Error, ErrorKind, JobStream};

pub(super) type Handler = Arc<dyn Fn(ActivatedJob) -> BoxFuture<'static, JobOutcome> + Send + Sync>;

/// What the sources of one worker share. A permit of `slots` is held while a handler runs.
struct Running {
    worker: Worker,
    handler: Handler,
    slots: Arc<Semaphore>,
    failures: Arc<Failures>,
    stopped: watch::Receiver<bool>,
}

/// Why no more jobs are read from a stream.
enum End {
    /// The worker stops, or has all jobs that it was to take.
    Done,
    Broken(Error),
}

/// Takes jobs until told to stop (or the handle is gone), or until it had as many as it was to take; then waits for
/// the running handlers.
pub(super) async fn run(worker: Worker, handler: Handler, stopped: watch::Receiver<bool>) {
    let slots_max = worker.jobs_active_max;
    let slots = Arc::new(Semaphore::new(slots_max as usize));
    let failures = Arc::new(Failures::new(worker.retry_pause, worker.retry_pause_max));
    let delivery = match worker.delivery {
        // Who pushes does not count; a poll brings no more than it asks for.
        Delivery::StreamAndPoll if worker.jobs_max.is_some() => Delivery::Poll,
        delivery => delivery,
    };
    let running = Running { worker, handler, slots: Arc::clone(&slots), failures, stopped };
    match delivery {
        Delivery::Poll => running.poll(false).await,
        Delivery::Stream => running.stream().await,
        Delivery::StreamAndPoll => {
            tokio::join!(running.stream(), running.poll(true));
        }
    }
    // All slots free means that no handler runs any more. The semaphore is never closed.
    let _ = slots.acquire_many(slots_max).await;
}

impl Running {
    /// Resolves when the worker is to stop.
    async fn stop(&self) {
        // An error says that the handle is gone.
        let _ = self.stopped.clone().wait_for(|stop| *stop).await;
    }

    /// Polls until the worker stops.
    async fn poll(&self, beside_stream: bool) {
        tokio::select! {
            () = self.poll_on(beside_stream) => {}
            // Dropping a poll cancels it; the gateway takes back what was on its way.
            () = self.stop() => {}
        }
    }

    async fn poll_on(&self, beside_stream: bool) {
        let mut left = self.worker.jobs_max.unwrap_or(u64::MAX);
        let mut backoff = Backoff::new(WORKER_PAUSE_MIN, WORKER_PAUSE_MAX);
        while left > 0 {
            let asked = u32::try_from(left).unwrap_or(u32::MAX);
            match self.poll_once(beside_stream, asked).await {
                Ok(jobs) => {
                    left = left.saturating_sub(jobs);
                    backoff = Backoff::new(WORKER_PAUSE_MIN, WORKER_PAUSE_MAX);
                    if beside_stream && jobs == 0 {
                        tokio::time::sleep(self.worker.poll_interval).await;
                    }
                }
                Err(error) => self.pause_after(&error, &mut backoff).await,
            }
        }
    }

    /// Fills the free slots, with so many jobs at most; answers how many came.
    async fn poll_once(&self, beside_stream: bool, jobs_max: u32) -> Result<u64, Error> {
        let mut slots = self.slot().await;
        let others = self.slots.available_permits().min(jobs_max as usize - 1);
        if let Ok(more) = Arc::clone(&self.slots).try_acquire_many_owned(others as u32) {
            slots.merge(more);
        }
        let request = ActivateJobsRequest::new(
            &self.worker.job_type,
            &self.worker.name,
            i32::try_from(slots.num_permits()).unwrap_or(i32::MAX),
            self.worker.job_timeout,
        )
        .with_fetch_variables(self.worker.fetch_variables.clone())
        .with_tenants(self.worker.tenants.clone());
        // A waiting poll would keep the slots from the jobs that the stream brings.
        let request = if beside_stream {
            request.without_wait()
        } else {
            request.with_wait(self.worker.poll_wait)
        };
        let mut poll = self.worker.client.activate_jobs(request).await?;
        let mut jobs = 0;
        loop {
            let batch = match poll.next_batch().await {
                Ok(Some(batch)) => batch,
                Ok(None) => return Ok(jobs),
                // What came before is activated, and counts.
                Err(error) if jobs > 0 => {
                    (self.worker.observer)(WorkerEvent::SourceFailed(&error));
                    return Ok(jobs);
                }
                Err(error) => return Err(error),
            };
            for job in batch {
                jobs += 1;
                let slot = match slots.split(1) {
                    Some(slot) => slot,
                    // More jobs than asked for: they still have to be worked on.
                    None => self.slot().await,
                };
                self.work_on(job, slot);
            }
        }
    }

    /// Takes what is pushed until the worker stops.
    async fn stream(&self) {
        let mut left = self.worker.jobs_max.unwrap_or(u64::MAX);
        let mut backoff = Backoff::new(WORKER_PAUSE_MIN, WORKER_PAUSE_MAX);
        loop {
            let request = StreamActivatedJobsRequest::new(
                &self.worker.job_type,
                &self.worker.name,
                self.worker.job_timeout,
            )
            .with_fetch_variables(self.worker.fetch_variables.clone())
            .with_tenants(self.worker.tenants.clone());
            let mut jobs = self.worker.client.stream_activated_jobs(request);
            let (before, opened_at) = (left, Instant::now());
            let mut waiting = Vec::new();
            let end = self.take(&mut jobs, &mut left, &mut waiting).await;
            if left < before || opened_at.elapsed() > WORKER_PAUSE_MAX {
                backoff = Backoff::new(WORKER_PAUSE_MIN, WORKER_PAUSE_MAX);
            }
            match end {
                End::Done => return self.give_back(jobs, waiting).await,
                End::Broken(error) => tokio::select! {
                    () = self.pause_after(&error, &mut backoff) => {}
                    () = self.stop() => return,
                },
            }
        }
    }

    /// Works on what a stream brings. A job that came and finds no slot before the end is left in `waiting`.
    async fn take(
        &self,
        jobs: &mut JobStream,
        left: &mut u64,
        waiting: &mut Vec<ActivatedJob>,
    ) -> End {
        while *left > 0 {
            let job = tokio::select! {
                job = jobs.next() => job,
                () = self.stop() => return End::Done,
            };
            let job = match job {
                Some(Ok(job)) => job,
                Some(Err(error)) => return End::Broken(error),
                None => {
                    let reason = "the server ended the job stream";
                    return End::Broken(Error::new(ErrorKind::Unavailable, reason));
                }
            };
            tokio::select! {
                slot = self.slot() => {
                    *left -= 1;
                    self.work_on(job, slot);
                }
                () = self.stop() => {
                    waiting.push(job);
                    return End::Done;
                }
            }
        }
        End::Done
    }

    /// Closes a stream. Jobs that were pushed and that nobody works on here are activated all the same: without this
    /// they would wait for their deadline.
    async fn give_back(&self, mut jobs: JobStream, mut waiting: Vec<ActivatedJob>) {
        let arrived = async {
            while let Some(Ok(job)) = jobs.next().await {
                waiting.push(job);
            }
        };
        // It is over when the time is: as long as the stream is open more may come.
        let _ = tokio::time::timeout(WORKER_QUIET, arrived).await;
        drop(jobs);
        let client = &self.worker.client;
        futures::stream::iter(waiting)
            .for_each_concurrent(GIVEN_BACK_AT_ONCE, |job| async move {
                // One that cannot be given back waits for its deadline.
                let _ = JobOutcome::give_back(&job).send(client, &job).await;
            })
            .await;
    }

    async fn pause_after(&self, error: &Error, backoff: &mut Backoff) {
        (self.worker.observer)(WorkerEvent::SourceFailed(error));
        tokio::time::sleep(pause(error, backoff)).await;
    }

    /// Waits for a free slot.
    async fn slot(&self) -> OwnedSemaphorePermit {
        match Arc::clone(&self.slots).acquire_owned().await {
            Ok(slot) => slot,
            // Nobody closes the semaphore.
            Err(_) => std::future::pending().await,
        }
    }

    /// Runs the handler in a task of its own and sends its decision; then the slot is free.
    fn work_on(&self, job: ActivatedJob, slot: OwnedSemaphorePermit) {
        let handler = Arc::clone(&self.handler);
        let client = self.worker.client.clone();
        let observer = Arc::clone(&self.worker.observer);
        let failures = Arc::clone(&self.failures);
        let (patience, stopped) = (self.worker.job_timeout, self.stopped.clone());
        tokio::spawn(async move {
            observer(WorkerEvent::Activated(&job));
            let work = async { handler(job.clone()).await };
            let outcome = AssertUnwindSafe(work)
                .catch_unwind()
                .await
                .unwrap_or_else(|_| JobOutcome::fail("the job handler panicked"));
            let outcome = settled(outcome, &job, &failures);
            match answer::send(&client, &job, &outcome, patience, stopped).await {
                Ok(()) => observer(WorkerEvent::Answered(&job, &outcome)),
                Err(error) => observer(WorkerEvent::AnswerRefused(&job, &outcome, &error)),
            }
            drop(slot);
        });
    }
}

/// The pause before the next poll or stream. Only an administrator can fix a denial, so an early retry is useless.
fn pause(error: &Error, backoff: &mut Backoff) -> Duration {
    match error.code() {
        Some(Code::PermissionDenied | Code::Unauthenticated) => WORKER_PAUSE_MAX,
        _ => backoff.next_pause(),
    }
}

/// The outcome with its pause, when it leaves that to the worker.
fn settled(outcome: JobOutcome, job: &ActivatedJob, failures: &Failures) -> JobOutcome {
    match outcome {
        JobOutcome::Fail { message, retries, backoff, variables } => {
            let is_last = retries.unwrap_or(job.retries - 1) <= 0;
            let backoff = match backoff {
                JobOutcome::GROWING if is_last => Duration::ZERO,
                JobOutcome::GROWING => failures.pause(job.key),
                own => own,
            };
            if is_last {
                failures.forget(job.key);
            }
            JobOutcome::Fail { message, retries, backoff, variables }
        }
        other => {
            failures.forget(job.key);
            other
        }
    }
}

#[cfg(test)]
mod tests {
    use tonic::Status;

    use super::*;

    #[test]
    fn a_denied_worker_takes_the_longest_pause_at_once() {
        let first = |status: Status| {
            pause(&status.into(), &mut Backoff::new(WORKER_PAUSE_MIN, WORKER_PAUSE_MAX))
        };
        assert_eq!(first(Status::permission_denied("no")), WORKER_PAUSE_MAX);
        assert_eq!(first(Status::unauthenticated("no")), WORKER_PAUSE_MAX);
        assert!(first(Status::unavailable("no leader")) <= WORKER_PAUSE_MIN);
    }
}
