//! Background load during a measurement: the light write load, and a concurrent reader.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use skep_system_tests::http::Http;

use super::fill::CREATE;
use super::limits::REQUEST_TIMEOUT;
use super::oracle::Oracle;
use super::request::Request;
use super::server::Server;

/// The light load creates up to 100 instances a second: a hundredth of what a server can do.
const LOAD_INTERVAL: Duration = Duration::from_millis(10);

/// The reader sends up to 20 requests a second, so that no stall of a second escapes it.
const READ_INTERVAL: Duration = Duration::from_millis(50);

/// The creation of an instance of the light load. Its variables have names that no search looks for.
pub(super) const HEARTBEAT: &str =
    r#"{"processDefinitionId":"heartbeat","variables":{"source":"bench","status":{"up":true}}}"#;

/// The outcome of repeated requests.
#[derive(Default)]
pub(super) struct Tally {
    pub(super) succeeded: u64,
    pub(super) failed: u64,
    pub(super) slowest: Duration,
    first_error: Option<String>,
}

impl Tally {
    pub(super) fn describe(&self, what: &str) -> String {
        let Self { succeeded, failed, slowest, first_error } = self;
        let first = first_error.as_ref().map(|it| format!(" (first: {it})")).unwrap_or_default();
        let (all, ms) = (succeeded + failed, slowest.as_millis());
        format!("{failed} of {all} {what} failed{first}, slowest {ms} ms")
    }
}

/// Stops the other thread also if the measurement panics.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Runs `measure`, while another thread repeats `request` at most once in `interval`, and at least once.
pub(super) fn beside<T>(
    server: &Server,
    interval: Duration,
    mut request: impl FnMut(&Http) -> Result<Duration, String> + Send,
    measure: impl FnOnce() -> Result<T, String>,
) -> Result<(T, Tally), String> {
    let (rest, is_over) = (Http::to(server.ports.rest, REQUEST_TIMEOUT), AtomicBool::new(false));
    let repeat = || {
        let mut tally = Tally::default();
        loop {
            let started = Instant::now();
            match request(&rest) {
                Ok(time) => {
                    tally.succeeded += 1;
                    tally.slowest = tally.slowest.max(time);
                }
                Err(error) => {
                    tally.failed += 1;
                    tally.first_error.get_or_insert(error);
                }
            }
            if is_over.load(Ordering::Relaxed) {
                return tally;
            }
            std::thread::sleep(interval.saturating_sub(started.elapsed()));
        }
    };
    std::thread::scope(|scope| {
        let (thread, stop) = (scope.spawn(repeat), Stop(&is_over));
        let result = measure();
        drop(stop);
        let tally = thread.join().map_err(|_| "a background thread has panicked")?;
        Ok((result?, tally))
    })
}

/// Runs `measure` under the light load.
pub(super) fn with_load<T>(
    server: &Server,
    measure: impl FnOnce() -> Result<T, String>,
) -> Result<(T, Tally), String> {
    let create = |rest: &Http| {
        let started = Instant::now();
        rest.succeed("POST", CREATE, HEARTBEAT).map(|_| started.elapsed())
    };
    beside(server, LOAD_INTERVAL, create, measure)
}

/// Runs `measure` under the light load, of which no request may fail. Returns the instances of the load too.
pub(super) fn under_load<T>(
    server: &Server,
    measure: impl FnOnce() -> Result<T, String>,
) -> Result<(T, u64), String> {
    let (result, load) = with_load(server, measure)?;
    if load.failed > 0 {
        return Err(load.describe("creations of the light load"));
    }
    Ok((result, load.succeeded))
}

/// Runs `measure` while these requests are sent in turn, and their results are checked.
pub(super) fn with_reader<T>(
    server: &Server,
    oracle: &Oracle,
    requests: &[Request],
    measure: impl FnOnce() -> Result<T, String>,
) -> Result<(T, Tally), String> {
    let mut turns = requests.iter().cycle();
    let read = |rest: &Http| {
        let request = turns.next().ok_or("there is nothing to read")?;
        request.verify(rest, oracle).map_err(|error| format!("{}: {error}", request.name))
    };
    beside(server, READ_INTERVAL, read, measure)
}
