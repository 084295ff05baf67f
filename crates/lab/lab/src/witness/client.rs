//! The witness's client: publishes messages and completes the resulting jobs.

use std::cell::Cell;
use std::time::{Duration, Instant};

use futures::future::join_all;
use serde_json::{Value, json};
use skep_check::ledger::{Answer, Ledger};
use skep_client::proto::{
    ActivateJobsRequest, ActivatedJob, CompleteJobRequest, PublishMessageRequest,
};
use skep_client::{Client, ClientBuilder, ErrorKind};
use skep_protocol::key;

use super::Shared;
use crate::zbchaos::partition_of;

/// The message name and the job type in the model.
pub(crate) const NAME: &str = "skep-witness";

/// Pause between an acknowledgement and the next request, and so the resolution of measured waits.
const PAUSE: Duration = Duration::from_millis(50);

/// Pause before another gateway is tried.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// Job timeout: a job whose activation response was lost is offered again after this.
const JOB_TIMEOUT: Duration = Duration::from_secs(5);

/// Jobs of one poll.
const JOBS_MAX: i32 = 64;

/// Timeout for outstanding work after the experiment.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The gateways, one of which is used until it fails.
struct Clients {
    clients: Vec<Client>,
    at: Cell<usize>,
}

impl Clients {
    fn client(&self) -> Option<(usize, Client)> {
        let at = self.at.get();
        let client = self.clients.get(at % self.clients.len().max(1));
        client.map(|client| (at, client.clone()))
    }

    /// Switches to the next gateway, unless another task already has.
    fn fail_over(&self, from: usize) {
        if self.at.get() == from {
            self.at.set(from.wrapping_add(1));
        }
    }
}

/// Sends requests until stopped, then waits for the outstanding work.
pub(super) async fn run(shared: &Shared, clients: Vec<ClientBuilder>, partitions: u32) {
    let clients = clients.into_iter().filter_map(|client| client.connect_lazy().ok());
    let clients = Clients { clients: clients.collect(), at: Cell::new(0) };
    let all_sent = Cell::new(false);
    let sending = async {
        let partitions = (1..=partitions).map(|one| publish(shared, &clients, one, partitions));
        join_all(partitions).await;
        all_sent.set(true);
    };
    futures::join!(sending, work(shared, &clients, &all_sent));
}

/// A deadline that starts when a polled condition first holds.
#[derive(Default)]
struct Deadline(Option<Instant>);

impl Deadline {
    /// Whether the condition has held for longer than the timeout.
    fn is_past(&mut self, is_over: bool) -> bool {
        is_over && self.0.get_or_insert_with(Instant::now).elapsed() > TIMEOUT
    }
}

/// Publishes messages to one partition, one at a time.
async fn publish(shared: &Shared, clients: &Clients, partition: u32, partitions: u32) {
    let mut end = Deadline::default();
    // Start of the current wait for an acknowledgement.
    let mut since: Option<Instant> = None;
    while !end.is_past(shared.is_stopped()) {
        if shared.is_stopped() && since.is_none() {
            return;
        }
        if !shared.traffic.may_begin() {
            since = None;
            tokio::time::sleep(PAUSE).await;
            continue;
        }
        let number = shared.with(Ledger::ask);
        let began = *since.get_or_insert_with(Instant::now);
        let (answer, by) = send(shared, clients, number, partition, partitions).await;
        shared.with(|ledger| ledger.answered(number, answer, None));
        shared.waited(by.unwrap_or(partition), began.elapsed());
        if answer == Answer::Acknowledged {
            since = None;
        }
        tokio::time::sleep(if since.is_none() { PAUSE } else { RETRY_PAUSE }).await;
    }
}

/// Sends one request. Returns the partition that acknowledged it, which may be another one after scaling.
async fn send(
    shared: &Shared,
    clients: &Clients,
    number: u64,
    partition: u32,
    partitions: u32,
) -> (Answer, Option<u32>) {
    let Some((at, client)) = clients.client() else { return (Answer::Refused, None) };
    let request = PublishMessageRequest::new(NAME, correlation_key(number, partition, partitions))
        .with_variables(json!({ "wish": number, "of": shared.name }));
    match client.publish_message(request).await {
        Ok(message) => (Answer::Acknowledged, Some(partition_of(message.key))),
        Err(error) => {
            clients.fail_over(at);
            let refused = error.is_not_accepted();
            (if refused { Answer::Refused } else { Answer::InDoubt }, None)
        }
    }
}

/// A unique correlation key that routes to this partition.
fn correlation_key(number: u64, partition: u32, partitions: u32) -> String {
    let tries = (0..u64::from(partitions) * 8).map(|more| format!("{number}-{more}"));
    let mut right =
        tries.filter(|text| key::partition_of_correlation_key(text, partitions) == partition);
    right.next().unwrap_or_else(|| number.to_string())
}

/// Completes the requests' jobs until publishing has stopped and nothing is outstanding.
async fn work(shared: &Shared, clients: &Clients, all_sent: &Cell<bool>) {
    let mut end = Deadline::default();
    let mut in_doubt: Vec<PendingJob> = Vec::new();
    while !end.is_past(all_sent.get()) {
        let is_open = shared.with(|ledger| ledger.open() > 0);
        // Poll once more when nothing is outstanding: any job found then is a duplicate.
        let is_last = !is_open && all_sent.get();
        if !is_open && !is_last {
            tokio::time::sleep(PAUSE).await;
            continue;
        }
        let began = shared.with(Ledger::moment);
        let polled = poll(clients).await;
        let has_response = polled.is_some();
        let new: Vec<PendingJob> =
            polled.iter().flatten().map(|job| PendingJob::of(shared, job)).collect();
        if has_response && new.is_empty() && is_last {
            return;
        }
        for pending in &new {
            if let Some(number) = pending.request {
                shared
                    .with(|ledger| ledger.delivered(began, number, pending.instance, pending.job));
            }
        }
        let is_idle = new.is_empty();
        // A completion without a response may have succeeded. The job is then not offered again, so only a retry can
        // tell. Retry concurrently: on a busy machine, sequential retries fall behind new jobs.
        let pending: Vec<PendingJob> =
            std::mem::take(&mut in_doubt).into_iter().chain(new).collect();
        let done = join_all(pending.iter().map(|pending| complete(shared, clients, pending))).await;
        let left = pending.into_iter().zip(done).filter(|(_, done)| !done);
        in_doubt = left.map(|(pending, _)| pending).collect();
        if is_idle || !in_doubt.is_empty() {
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// A job that is to be completed.
struct PendingJob {
    job: i64,
    instance: i64,
    /// The number of its request; `None` for a job of an earlier witness.
    request: Option<u64>,
}

impl PendingJob {
    fn of(shared: &Shared, job: &ActivatedJob) -> Self {
        let variables: Value = serde_json::from_str(&job.variables).unwrap_or_default();
        let is_own = variables["of"] == shared.name.as_str();
        let request = is_own.then(|| variables["wish"].as_u64().unwrap_or(0));
        Self { job: job.key, instance: job.process_instance_key, request }
    }
}

/// Activates the available jobs, if a gateway responds.
async fn poll(clients: &Clients) -> Option<Vec<ActivatedJob>> {
    let (at, client) = clients.client()?;
    let request = ActivateJobsRequest::new(NAME, NAME, JOBS_MAX, JOB_TIMEOUT).without_wait();
    let polled = match client.activate_jobs(request).await {
        Ok(poll) => poll.collect().await,
        Err(error) => Err(error),
    };
    if polled.is_err() {
        clients.fail_over(at);
    }
    polled.ok()
}

/// Completes a job; `false` when the outcome is unknown.
async fn complete(shared: &Shared, clients: &Clients, pending: &PendingJob) -> bool {
    let Some((at, client)) = clients.client() else { return false };
    let is_own = pending.request.is_some();
    if is_own {
        shared.with(|ledger| ledger.completing(pending.job));
    }
    let answer = match client.complete_job(CompleteJobRequest::new(pending.job)).await {
        Ok(()) => Answer::Acknowledged,
        // An earlier call completed it, but its response was lost.
        Err(error) if error.kind() == ErrorKind::NotFound => Answer::NotFound,
        Err(_) => {
            clients.fail_over(at);
            Answer::InDoubt
        }
    };
    if is_own {
        shared.with(|ledger| ledger.completed(pending.job, answer));
    }
    answer != Answer::InDoubt
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_partition_has_keys() {
        for partitions in 1..=12 {
            for number in 0..50 {
                for partition in 1..=partitions {
                    let text = correlation_key(number, partition, partitions);
                    assert_eq!(key::partition_of_correlation_key(&text, partitions), partition);
                }
            }
        }
    }
}
