//! The preparation and the measured operation of each size.

use std::time::{Duration, Instant};

use futures::{StreamExt, TryStreamExt, stream};
use serde_json::json;
use skep_client::proto::{
    BroadcastSignalRequest, CancelProcessInstanceRequest, CreateProcessInstanceRequest,
    PublishMessageRequest, SetVariablesRequest,
};
use skep_client::{Client, Error, ErrorKind};
use skep_env::{Clock, SystemClock};
use skep_terminal::failure::Failure;

use super::Size;
use super::neighbour::{Latencies, Neighbour};

/// Timeout of each operation.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Concurrent requests during the preparation.
const IN_FLIGHT: usize = 256;

/// Instances whose result is awaited: the last one on each of up to this many partitions.
const AWAITED: u32 = 16;

/// Poll interval while an operation runs.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Longest text in a request of at most 4 MB.
const TEXT_BYTES: usize = 3_900_000;

pub(super) async fn run(
    client: &Client,
    size: Size,
    items: u32,
) -> Result<(Duration, Latencies), Failure> {
    match size {
        Size::MultiInstance => {
            let variables = json!({ "items": items });
            let many = CreateProcessInstanceRequest::latest("bench_many").with_variables(variables);
            let many = many.awaiting_result(TIMEOUT, vec!["items".to_owned()]);
            measure(client, async {
                client.create_process_instance_with_result(many).await.map(drop)
            })
            .await
        }
        Size::Cancel => cancel(client, items).await,
        Size::Signal => signal(client, items).await,
        Size::Timers => timers(client, items).await,
        Size::Messages => messages(client, items).await,
        Size::Variables => {
            let variables = json!({ "text": "x".repeat(TEXT_BYTES) }).to_string();
            measure(client, async {
                for _ in 0..items {
                    let one = CreateProcessInstanceRequest::latest("bench_document")
                        .with_variables(&variables)
                        .awaiting_result(TIMEOUT, vec!["length".to_owned()]);
                    client.create_process_instance_with_result(one).await?;
                }
                Ok(())
            })
            .await
        }
    }
}

/// Measures the duration of an operation, and the latency of a concurrent client.
async fn measure(
    client: &Client,
    work: impl Future<Output = Result<(), Error>>,
) -> Result<(Duration, Latencies), Failure> {
    let neighbour = Neighbour::start(client);
    let begun = Instant::now();
    work.await?;
    let took = begun.elapsed();
    Ok((took, neighbour.stop().await?))
}

/// Sends `count` requests with bounded concurrency.
async fn all<F, T>(count: u32, request: impl Fn(u32) -> F) -> Result<(), Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let requests = stream::iter(0..count).map(|number| {
        let request = request(number);
        async move { request.await.map(drop) }
    });
    requests.buffer_unordered(IN_FLIGHT).try_collect::<()>().await
}

async fn cancel(client: &Client, items: u32) -> Result<(Duration, Latencies), Failure> {
    let full = format!("full-{}", now_ms());
    let variables = json!({ "signal": full });
    let watcher = CreateProcessInstanceRequest::latest("bench_signal").with_variables(variables);
    let watcher = client.create_process_instance(watcher).await?.process_instance_key;
    let variables = json!({ "items": items, "full": full });
    let tree = CreateProcessInstanceRequest::latest("bench_tree").with_variables(variables);
    let tree = client.create_process_instance(tree).await?.process_instance_key;
    // The last branch broadcasts a signal when it is active.
    until_gone(client, watcher).await?;
    measure(client, async {
        client.cancel_process_instance(CancelProcessInstanceRequest::new(tree)).await?;
        until_gone(client, tree).await
    })
    .await
}

async fn until_gone(client: &Client, process_instance_key: i64) -> Result<(), Error> {
    let begun = Instant::now();
    loop {
        let probe = SetVariablesRequest::new(process_instance_key, json!({ "looked": true }));
        match client.set_variables(probe.locally()).await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            Err(error) if begun.elapsed() > TIMEOUT => return Err(error),
            _ => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Creates waiting instances, and returns the tasks that await the results of the last ones.
async fn waiting(
    client: &Client,
    process_id: &str,
    variables: &str,
    items: u32,
) -> Result<Vec<tokio::task::JoinHandle<Result<(), Error>>>, Error> {
    let create = || CreateProcessInstanceRequest::latest(process_id).with_variables(variables);
    all(items.saturating_sub(AWAITED), |_| client.create_process_instance(create())).await?;
    let awaited = (0..AWAITED).map(|_| {
        let (client, last) = (client.clone(), create().awaiting_result(TIMEOUT, Vec::new()));
        tokio::spawn(
            async move { client.create_process_instance_with_result(last).await.map(drop) },
        )
    });
    Ok(awaited.collect())
}

async fn ends(awaited: Vec<tokio::task::JoinHandle<Result<(), Error>>>) -> Result<(), Error> {
    for one in awaited {
        if let Ok(ended) = one.await {
            ended?;
        }
    }
    Ok(())
}

async fn signal(client: &Client, items: u32) -> Result<(Duration, Latencies), Failure> {
    let name = format!("go-{}", now_ms());
    let awaited =
        waiting(client, "bench_signal", &json!({ "signal": name }).to_string(), items).await?;
    // The awaited instances must subscribe before the signal is broadcast.
    tokio::time::sleep(Duration::from_secs(1)).await;
    measure(client, async {
        client.broadcast_signal(BroadcastSignalRequest::new(name)).await?;
        ends(awaited).await
    })
    .await
}

async fn timers(client: &Client, items: u32) -> Result<(Duration, Latencies), Failure> {
    let due_ms = now_ms() + preparation(client, items).await?;
    let due = skep_env::rfc3339(due_ms);
    let awaited = waiting(client, "bench_timer", &json!({ "due": due }).to_string(), items).await?;
    sleep_until(due_ms).await;
    measure(client, ends(awaited)).await
}

async fn messages(client: &Client, items: u32) -> Result<(Duration, Latencies), Failure> {
    let due_ms = now_ms() + preparation(client, items).await?;
    let id = format!("message-{due_ms}");
    let message = |number: u32| {
        let left_ms = u64::try_from(due_ms - now_ms()).unwrap_or(0);
        PublishMessageRequest::new("bench-nobody", number.to_string())
            .with_time_to_live(Duration::from_millis(left_ms))
            .with_message_id(&id)
    };
    all(items, |number| client.publish_message(message(number))).await?;
    sleep_until(due_ms).await;
    // A duplicate is accepted once the original has expired.
    measure(client, async {
        for number in [0, items / 2, items.saturating_sub(1)] {
            while let Err(error) = client.publish_message(message(number)).await {
                if error.kind() != ErrorKind::Conflict {
                    return Err(error);
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    })
    .await
}

/// Estimates the preparation time from a sample, with a wide margin, in milliseconds.
async fn preparation(client: &Client, items: u32) -> Result<i64, Error> {
    let sample = items.clamp(1, 2_000);
    let begun = Instant::now();
    let create = || CreateProcessInstanceRequest::latest("bench_neighbour");
    all(sample, |_| client.create_process_instance(create())).await?;
    let each_us = begun.elapsed().as_micros() / u128::from(sample);
    let all_ms = each_us * u128::from(items) * 2 / 1_000;
    Ok(i64::try_from(all_ms).unwrap_or(i64::MAX / 2) + 5_000)
}

async fn sleep_until(due_ms: i64) {
    let left_ms = u64::try_from(due_ms - now_ms()).unwrap_or(0);
    tokio::time::sleep(Duration::from_millis(left_ms)).await;
}

fn now_ms() -> i64 {
    SystemClock.now_ms()
}
