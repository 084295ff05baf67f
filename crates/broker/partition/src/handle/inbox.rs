//! A partition's inbox: queues of requests, commands and control messages, with one wake-up signal.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use skep_protocol::Command;
use tokio::sync::Notify;

use crate::handle::control::ControlMessage;
use crate::jobs::ResultSender;
use crate::limits;

/// A client's command, with its reply channel.
pub struct ClientRequest {
    pub(crate) command: Command,
    pub(crate) reply: ResultSender,
    /// Its size, as charged to the limiter.
    pub(crate) bytes: usize,
    /// When it was accepted, monotonic microseconds.
    pub(crate) accepted_us: u64,
}

#[derive(Default)]
struct Queues {
    requests: VecDeque<Box<ClientRequest>>,
    commands: VecDeque<Command>,
    controls: VecDeque<ControlMessage>,
    closed: bool,
    /// Fewer requests and commands than this do not wake the partition.
    wake_threshold: usize,
}

impl Queues {
    fn len(&self) -> usize {
        self.requests.len() + self.commands.len()
    }
}

/// The inbox of one partition.
pub struct Inbox {
    queues: Mutex<Queues>,
    /// Wakes the partition. A notification without a waiter is not lost.
    pub wake: Arc<Notify>,
}

impl Inbox {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self { queues: Mutex::default(), wake: Arc::default() })
    }

    /// Enqueues a request that the limiter has accepted. Returns it if the inbox is closed.
    pub(crate) fn request(&self, request: Box<ClientRequest>) -> Result<(), Box<ClientRequest>> {
        let mut queues = self.queues.lock();
        if queues.closed {
            return Err(request);
        }
        queues.requests.push_back(request);
        self.wake_if_due(queues);
        Ok(())
    }

    /// Enqueues an internal command, from this node or another partition. A full inbox drops it.
    pub fn command(&self, command: Command) {
        self.try_command(command);
    }

    /// The same, and returns whether it was enqueued.
    pub(crate) fn try_command(&self, command: Command) -> bool {
        let mut queues = self.queues.lock();
        if queues.closed {
            return false;
        }
        if queues.commands.len() >= limits::INTERNAL_COMMANDS_MAX {
            metrics::counter!(crate::metrics::COMMANDS_DROPPED).increment(1);
            return false;
        }
        queues.commands.push_back(command);
        self.wake_if_due(queues);
        true
    }

    fn wake_if_due(&self, queues: MutexGuard<'_, Queues>) {
        let is_due = queues.len() >= queues.wake_threshold;
        drop(queues);
        if is_due {
            self.wake.notify_one();
        }
    }

    /// Sets how many requests and commands must wait before another one wakes the partition.
    pub(crate) fn set_wake_threshold(&self, count: usize) {
        self.queues.lock().wake_threshold = count;
    }

    /// Sends a control message. A closed inbox drops it.
    pub fn control(&self, control: ControlMessage) {
        self.control_later(control);
        self.wake.notify_one();
    }

    /// Like [`Self::control`], without waking the partition. It polls at least every
    /// [`crate::limits::DUE_SLEEP_MAX_MS`].
    pub fn control_later(&self, control: ControlMessage) {
        let mut queues = self.queues.lock();
        if !queues.closed {
            queues.controls.push_back(control);
        }
    }

    pub(crate) fn take_control(&self) -> Option<ControlMessage> {
        self.queues.lock().controls.pop_front()
    }

    /// Dequeues up to `max` requests and up to `max` internal commands.
    pub(crate) fn take(
        &self,
        max: usize,
        requests: &mut VecDeque<Box<ClientRequest>>,
        commands: &mut VecDeque<Command>,
    ) {
        let mut queues = self.queues.lock();
        let count = queues.requests.len().min(max);
        requests.extend(queues.requests.drain(..count));
        let count = queues.commands.len().min(max);
        commands.extend(queues.commands.drain(..count));
    }

    pub(crate) fn take_requests(&self) -> VecDeque<Box<ClientRequest>> {
        std::mem::take(&mut self.queues.lock().requests)
    }

    /// Whether no request or command is queued. Control messages do not count.
    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The number of queued requests and commands.
    pub(crate) fn len(&self) -> usize {
        self.queues.lock().len()
    }

    pub(crate) fn has_controls(&self) -> bool {
        !self.queues.lock().controls.is_empty()
    }

    /// The number of queued requests.
    pub(crate) fn requests(&self) -> usize {
        self.queues.lock().requests.len()
    }

    /// Closes the inbox, and returns the queued requests.
    pub fn close(&self) -> VecDeque<Box<ClientRequest>> {
        let mut queues = self.queues.lock();
        queues.closed = true;
        queues.commands.clear();
        queues.controls.clear();
        std::mem::take(&mut queues.requests)
    }
}
