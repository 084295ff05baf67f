//! How the work of every read grows with the history, in steps of SQLite's virtual machine.
//!
//! Each request is measured three times: with N ended and N open instances, with 10 N ended ones, and with 10 N of both.

mod history;
mod requests;
mod routes;

use super::engine::Engine;
use super::*;
use crate::transport::console::Console;

/// Instances of each kind in the small history.
const N: usize = 20;

/// Steps by which a constant query may differ. A scan of 9 N rows takes five times as many.
const NOISE: u64 = 100;

/// The same for a lookup of a variable's value, which visits up to 15 runs of terms on each of three levels. A scan of the
/// variables takes several times as many.
const NOISE_OF_TERMS: u64 = 10_000;

/// What the work of a request may grow with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Growth {
    Constant,
    /// The number of runs of terms.
    Terms,
    /// Open instances, linearly; not ended ones.
    Open,
    /// All instances, linearly.
    History,
}

impl Growth {
    fn allows(self, [small, more_ended, large]: [u64; 3]) -> bool {
        let is_linear = large <= 11 * small + NOISE;
        match self {
            Self::Constant => more_ended.max(large) <= small + NOISE,
            Self::Terms => more_ended.max(large) <= small + NOISE_OF_TERMS,
            Self::Open => more_ended <= small + NOISE && is_linear,
            Self::History => is_linear,
        }
    }
}

/// A request that is measured.
#[derive(Debug)]
pub(super) struct Read {
    /// The method and the path as the router has it.
    pub(super) route: String,
    pub(super) uri: String,
    pub(super) body: Value,
    growth: Growth,
    /// It is about something that exists, so an empty list would measure nothing.
    finds: bool,
}

/// A small history of the processes `p` and `q` with rows in every table, and the requests that read it.
pub(super) async fn every_read() -> (Engine, Vec<Read>) {
    let (engine, mut history) = history::start().await;
    history.add_ended(&engine, 1).await;
    let subject = history.add_subject(&engine).await;
    history.add_open(&engine, 1).await;
    let reads = requests::all(&engine, &subject).await;
    (engine, reads)
}

/// The API and the console.
fn routers(engine: &Engine) -> [Router; 2] {
    let console = conforming(crate::transport::console::router(
        engine.gateway.clone(),
        Console::default(),
        layered_router(engine.gateway.clone()),
    ));
    [engine.router.clone(), console]
}

async fn respond(
    router: &Router,
    method: &str,
    uri: &str,
    body: &Value,
) -> http::Response<axum::body::Body> {
    let request =
        Request::builder().method(method).uri(uri).header("content-type", "application/json");
    let body = if body.is_null() { String::new() } else { body.to_string() };
    router.clone().oneshot(request.body(axum::body::Body::from(body)).unwrap()).await.unwrap()
}

async fn measure(engine: &Engine, reads: &[Read]) -> Vec<u64> {
    let mut steps = Vec::new();
    for read in reads {
        // New routers, because the console caches counts.
        let routers = routers(engine);
        let router = &routers[usize::from(read.uri.starts_with("/console"))];
        let before = engine.view.query_steps();
        let response =
            respond(router, read.route.split(' ').next().unwrap(), &read.uri, &read.body).await;
        let status = response.status();
        let answer = response.into_body().collect().await.unwrap().to_bytes();
        steps.push(engine.view.query_steps() - before);
        assert!(status.is_success(), "{read:?}: {answer:?}");
        let answer: Value = serde_json::from_slice(&answer).unwrap_or_default();
        // Connectors come from the model; what is measured is the lookup of its definition.
        let finds = read.finds && !read.route.ends_with("/connectors");
        assert!(!finds || answer["items"] != json!([]), "{read:?} finds nothing");
    }
    steps
}

#[tokio::test]
async fn no_read_grows_faster_than_it_may() {
    let (engine, mut history) = history::start().await;
    history.add_ended(&engine, N).await;
    let subject = history.add_subject(&engine).await;
    history.add_open(&engine, N).await;
    let reads = requests::all(&engine, &subject).await;
    history.add_imported(&engine, N).await;
    routes::assert_all_are_read(&engine, &reads).await;

    let small = measure(&engine, &reads).await;
    history.add_ended(&engine, 9 * N).await;
    history.add_imported(&engine, 9 * N).await;
    let more_ended = measure(&engine, &reads).await;
    history.add_open(&engine, 9 * N).await;
    let large = measure(&engine, &reads).await;

    let steps = (0..reads.len()).map(|index| [small[index], more_ended[index], large[index]]);
    let measured: Vec<_> = reads.iter().zip(steps).collect();
    let grows = |(_, steps): &(_, [u64; 3])| !Growth::Constant.allows(*steps);
    assert!(measured.iter().any(grows), "no steps were counted");
    let too_much = measured.iter().filter(|(read, steps)| !read.growth.allows(*steps));
    let too_much: Vec<String> = too_much
        .map(|(read, steps)| {
            format!("{} {}: {steps:?}, not {:?}", read.route, read.body, read.growth)
        })
        .collect();
    assert!(too_much.is_empty(), "of {} reads:\n{}", reads.len(), too_much.join("\n"));
    engine.broker.shutdown().await;
}
