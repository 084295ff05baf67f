//! The load loops: they start instances in a closed or open loop, and complete pushed or polled jobs, all on one
//! thread.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};

use tokio::sync::{Notify, Semaphore};
use tokio::task::spawn_local;

use super::refusal::Refusal;
use super::target::Target;
use super::tracker::{Progress, Tracker};
use super::wire::Job;
use super::workload::{Start, Workload};
use crate::limits::{BACKLOG_POLL_INTERVAL, OPEN_IN_FLIGHT_MAX, POLLERS, REFUSED_PAUSE};

/// When instances are started.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Pace {
    /// Closed loop: when another one completes, so that the number in flight is constant.
    Closed {
        /// Concurrent instances.
        in_flight: usize,
    },
    /// Open loop: at a fixed rate, regardless of the cluster's responses.
    Open {
        /// Instances per second.
        rate: f64,
    },
}

/// A run in progress.
pub(crate) struct Load {
    target: Target,
    options: LoadOptions,
    /// Instances that may still be started, when their number is given.
    instances_left: Cell<Option<u64>>,
    tracker: RefCell<Tracker>,
    /// A permit is an instance that may be in flight.
    slots: Semaphore,
    in_flight_max: usize,
    /// Notified when the last of a limited number of instances is complete.
    done: Notify,
    is_stopped: Cell<bool>,
    sequence: Cell<i64>,
    origin: Instant,
}

/// The parameters of the load.
#[derive(Clone, Copy)]
pub(crate) struct LoadOptions {
    pub workload: Workload,
    pub pace: Pace,
    pub is_pushed: bool,
    pub work_time: Duration,
    pub instances: Option<u64>,
    /// Sequence number of the first instance. It differs between runs, so that their messages do not correlate with
    /// each other.
    pub first_sequence: i64,
}

impl Load {
    pub(crate) fn new(target: Target, options: &LoadOptions) -> Rc<Self> {
        let in_flight_max = match options.pace {
            Pace::Closed { in_flight } => in_flight,
            Pace::Open { .. } => OPEN_IN_FLIGHT_MAX,
        };
        Rc::new(Self {
            target,
            options: *options,
            instances_left: Cell::new(options.instances),
            tracker: RefCell::new(Tracker::new(options.workload.jobs_per_instance())),
            slots: Semaphore::new(in_flight_max),
            in_flight_max,
            done: Notify::new(),
            is_stopped: Cell::new(false),
            sequence: Cell::new(options.first_sequence),
            origin: Instant::now(),
        })
    }

    /// Starts all loops. Must be called inside a `LocalSet`.
    pub(crate) fn begin(self: &Rc<Self>) {
        if self.options.workload.jobs_per_instance() > 0 {
            self.begin_work();
        }
        match self.options.pace {
            Pace::Closed { in_flight } => {
                for _ in 0..in_flight {
                    spawn_local(Rc::clone(self).closed_loop());
                }
            }
            Pace::Open { rate } => drop(spawn_local(Rc::clone(self).open_loop(rate))),
        }
    }

    fn begin_work(self: &Rc<Self>) {
        if self.options.is_pushed {
            spawn_local(Rc::clone(self).take_pushed_jobs());
            spawn_local(Rc::clone(self).poll_for_jobs(false));
        } else {
            for _ in 0..POLLERS {
                spawn_local(Rc::clone(self).poll_for_jobs(true));
            }
        }
    }

    /// Stops starting instances; jobs are still completed.
    pub(crate) fn stop(&self) {
        self.is_stopped.set(true);
    }

    /// Whether every instance that may be started was started and is complete.
    pub(crate) fn is_done(&self) -> bool {
        self.instances_left.get() == Some(0) && self.is_idle()
    }

    /// Whether nothing is in flight.
    pub(crate) fn is_idle(&self) -> bool {
        self.in_flight() == 0
    }

    /// Instances that were requested and are not complete.
    pub(crate) fn in_flight(&self) -> usize {
        self.in_flight_max - self.slots.available_permits().min(self.in_flight_max)
    }

    /// Waits until every instance that may be started is complete; for ever when their number is
    /// not limited.
    pub(crate) async fn done(&self) {
        self.done.notified().await;
    }

    /// The state of all instances and what was measured.
    pub(crate) fn tracker(&self) -> std::cell::RefMut<'_, Tracker> {
        self.tracker.borrow_mut()
    }

    /// Why the cluster cannot be reached any more, if so.
    pub(crate) fn broken(&self) -> Option<String> {
        self.target.broken()
    }

    /// Microseconds since the load was created.
    pub(crate) fn now_us(&self) -> u64 {
        self.origin.elapsed().as_micros() as u64
    }

    async fn closed_loop(self: Rc<Self>) {
        while let Some(()) = self.take_slot().await {
            self.start_one(self.now_us()).await;
        }
    }

    async fn open_loop(self: Rc<Self>, rate: f64) {
        let period_us = 1_000_000.0 / rate;
        let mut count: u64 = 0;
        loop {
            let intended_us = (count as f64 * period_us) as u64;
            let due = self.origin + Duration::from_micros(intended_us);
            if due > Instant::now() {
                // Timers have a resolution of one millisecond, so the starts within it form a burst.
                tokio::time::sleep_until(due.into()).await;
            }
            let Some(()) = self.take_slot().await else { return };
            count += 1;
            let load = Rc::clone(&self);
            spawn_local(async move { load.start_one(intended_us).await });
        }
    }

    /// Waits for a free slot; `None` once no further instance is to be started.
    async fn take_slot(&self) -> Option<()> {
        let slot = self.slots.acquire().await.ok()?;
        if self.is_stopped.get() {
            return None;
        }
        match self.instances_left.get() {
            Some(0) => return None,
            Some(left) => self.instances_left.set(Some(left - 1)),
            None => {}
        }
        slot.forget();
        Some(())
    }

    async fn start_one(&self, intended_us: u64) {
        let sequence = self.sequence.get() + 1;
        self.sequence.set(sequence);
        match self.target.start(sequence).await {
            Ok(instance) => {
                let is_end = self.options.workload.start() == Start::CreateWithResult;
                let now_us = self.now_us();
                let mut tracker = self.tracker.borrow_mut();
                self.proceed(&tracker.started(instance, intended_us, now_us, is_end));
            }
            Err(refusal) => {
                self.tracker.borrow_mut().measured.refused("start", &refusal);
                // A closed loop retries a rejected start; an open loop does not.
                if matches!(self.options.pace, Pace::Closed { .. }) {
                    if let Some(left) = self.instances_left.get() {
                        self.instances_left.set(Some(left + 1));
                    }
                    tokio::time::sleep(REFUSED_PAUSE).await;
                }
                self.proceed(&Progress::Complete);
            }
        }
    }

    fn proceed(&self, progress: &Progress) {
        if *progress == Progress::Complete {
            self.slots.add_permits(1);
            if self.is_done() {
                self.done.notify_one();
            }
        }
    }

    async fn take_pushed_jobs(self: Rc<Self>) {
        loop {
            let outcome = self.take_from_one_stream().await;
            if let Err(refusal) = outcome {
                self.tracker.borrow_mut().measured.refused("stream", &refusal);
            }
            if self.is_stopped.get() && self.is_idle() {
                return;
            }
            tokio::time::sleep(REFUSED_PAUSE).await;
        }
    }

    async fn take_from_one_stream(self: &Rc<Self>) -> Result<(), Refusal> {
        if let Some(mut stream) = self.target.stream().await? {
            while let Some(message) = stream.next().await? {
                self.work_on(self.target.job(&message));
            }
        }
        Ok(())
    }

    /// Polls forever: with long polling if it is the only source of jobs, and periodically beside a stream.
    async fn poll_for_jobs(self: Rc<Self>, is_only_source: bool) {
        loop {
            match self.target.activate(is_only_source).await {
                Ok(jobs) => {
                    let is_empty = jobs.is_empty();
                    for job in jobs {
                        self.work_on(job);
                    }
                    if is_empty && !is_only_source {
                        tokio::time::sleep(BACKLOG_POLL_INTERVAL).await;
                    }
                }
                Err(refusal) => {
                    self.tracker.borrow_mut().measured.refused("poll", &refusal);
                    tokio::time::sleep(REFUSED_PAUSE).await;
                }
            }
        }
    }

    fn work_on(self: &Rc<Self>, job: Job) {
        self.tracker.borrow_mut().arrived(job.instance, self.now_us());
        let load = Rc::clone(self);
        spawn_local(async move {
            if !load.options.work_time.is_zero() {
                tokio::time::sleep(load.options.work_time).await;
            }
            load.complete(job).await;
        });
    }

    async fn complete(&self, job: Job) {
        if let Some(number) = job.reply
            && !self.send("publish", || self.target.reply(job.instance, number)).await
        {
            return;
        }
        if self.send("complete", || self.target.complete(job.key)).await {
            let now_us = self.now_us();
            let mut tracker = self.tracker.borrow_mut();
            self.proceed(&tracker.job_completed(job.instance, now_us));
        }
    }

    /// Sends a worker's request, again after backpressure. False if it fails otherwise.
    async fn send<F>(&self, name: &str, request: impl Fn() -> F) -> bool
    where
        F: Future<Output = Result<(), Refusal>>,
    {
        loop {
            let Err(refusal) = request().await else { return true };
            self.tracker.borrow_mut().measured.refused(name, &refusal);
            if !refusal.is_backpressure {
                return false;
            }
            tokio::time::sleep(REFUSED_PAUSE).await;
        }
    }
}
