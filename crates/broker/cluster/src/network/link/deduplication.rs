//! Deduplicates received frames with a sliding window.
//!
//! TCP does not duplicate frames, but a retrying proxy, an injected fault or the simulated network may. A request that
//! is served twice could be rejected once and accepted once, and its caller would see only one outcome.

use parking_lot::Mutex;

use crate::limits::SEEN_NUMBERS;
use crate::network::frame::{Frame, RemoteResponse};

/// The request and delivery ids that a link has received.
#[derive(Default)]
pub(crate) struct ReceivedIds {
    requests: DeduplicationWindow,
    deliveries: DeduplicationWindow,
}

impl ReceivedIds {
    /// Whether a frame is a duplicate that would do harm: a client or management request, or a delivery of jobs, whose
    /// second copy would be yielded although a worker has the first. Raft messages, internal commands and the other
    /// frames tolerate duplicates.
    pub(crate) fn is_repeated(&self, frame: &Frame) -> bool {
        match frame {
            Frame::Submit { request, .. } | Frame::Manage { request, .. } => {
                !self.requests.is_first(*request)
            }
            Frame::StreamJobs { jobs, .. } => !self.deliveries.is_first(jobs.delivery),
            Frame::Answer { answer, .. } => match &**answer {
                Ok(RemoteResponse::Jobs(jobs)) => !self.deliveries.is_first(jobs.delivery),
                _ => false,
            },
            _ => false,
        }
    }
}

const WORD_BITS: u64 = u64::BITS as u64;

const WORDS: usize = (SEEN_NUMBERS / WORD_BITS) as usize;

/// A sliding window over sequential ids that may arrive out of order.
#[derive(Default)]
struct DeduplicationWindow(Mutex<State>);

struct State {
    highest: u64,
    /// A bitmap of the most recent ids, indexed by id modulo its size.
    window: Box<[u64; WORDS]>,
}

impl Default for State {
    fn default() -> Self {
        Self { highest: 0, window: Box::new([0; WORDS]) }
    }
}

impl DeduplicationWindow {
    /// Records an id, and returns whether it is new. An id before the window counts as a duplicate: its frame is then
    /// lost, which senders have to tolerate anyway.
    fn is_first(&self, number: u64) -> bool {
        let mut state = self.0.lock();
        if number > state.highest {
            state.advance(number);
        } else if state.highest - number >= SEEN_NUMBERS {
            return false;
        }
        let (word, bit) = place(number);
        let first = state.window[word] & bit == 0;
        state.window[word] |= bit;
        first
    }
}

impl State {
    /// Slides the window forward to this id.
    fn advance(&mut self, number: u64) {
        if number - self.highest >= SEEN_NUMBERS {
            self.window.fill(0);
        } else {
            for skipped in self.highest + 1..=number {
                let (word, bit) = place(skipped);
                self.window[word] &= !bit;
            }
        }
        self.highest = number;
    }
}

fn place(number: u64) -> (usize, u64) {
    let at = number % SEEN_NUMBERS;
    ((at / WORD_BITS) as usize, 1 << (at % WORD_BITS))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::network::frame::RemoteJobs;

    #[test]
    fn a_request_is_served_once_and_so_are_jobs() {
        let received = ReceivedIds::default();
        let manage = |request| Frame::Manage { request, document: Bytes::new() };
        assert!(!received.is_repeated(&manage(1)));
        assert!(!received.is_repeated(&manage(2)));
        assert!(received.is_repeated(&manage(1)));
        let jobs = RemoteJobs { delivery: 1, ..RemoteJobs::default() };
        let answer = Box::new(Ok(RemoteResponse::Jobs(jobs.clone())));
        let answer = Frame::Answer { request: 1, answer };
        assert!(!received.is_repeated(&answer), "deliveries have numbers of their own");
        assert!(received.is_repeated(&answer));
        assert!(received.is_repeated(&Frame::StreamJobs { stream: 3, jobs }));
        let append = Frame::RaftRequest { request: 1, partition: 1, bytes: Bytes::new() };
        assert!(!received.is_repeated(&append) && !received.is_repeated(&append));
    }

    #[test]
    fn a_number_is_new_once_in_whatever_order_it_comes() {
        let seen = DeduplicationWindow::default();
        for number in [1, 2, 5, 3, 4, 70, 6] {
            assert!(seen.is_first(number), "{number}");
        }
        for number in 1..=6 {
            assert!(!seen.is_first(number), "{number}");
        }
        assert!(seen.is_first(69));
        assert!(!seen.is_first(70));
    }

    #[test]
    fn the_window_moves_on_and_what_is_behind_it_counts_as_seen() {
        let seen = DeduplicationWindow::default();
        for number in 1..=3 * SEEN_NUMBERS {
            assert!(seen.is_first(number) && !seen.is_first(number), "{number}");
        }
        assert!(!seen.is_first(2 * SEEN_NUMBERS), "just behind the window");
        let far = 9 * SEEN_NUMBERS + 7;
        assert!(seen.is_first(far));
        assert!(seen.is_first(far - SEEN_NUMBERS + 1), "a jump forgets what was at its place");
        assert!(!seen.is_first(far - SEEN_NUMBERS));
    }
}
