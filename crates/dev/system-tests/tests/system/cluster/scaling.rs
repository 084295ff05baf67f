//! Scaling under load, while leaders are killed in the middle of each change.

use crate::cluster::scenario::Stage;
use crate::cluster::settings::Mode;
use crate::cluster::work;
use serde_json::{Value, json};
use skep_client::search_proto::SearchRequest;
use skep_system_tests::poll;

/// The changes, in order: a broker joins, every partition gains and loses a replica, the broker leaves.
const CHANGES: [[&str; 2]; 4] = [
    ["--brokers", "4"],
    ["--replication-factor", "4"],
    ["--replication-factor", "3"],
    ["--brokers", "3"],
];

/// Longest pause before a kill, in milliseconds: a change takes longer.
const KILL_PAUSE_MS_MAX: u64 = 300;

/// Keys in one search: a page of results.
const KEYS_PER_SEARCH: usize = 100;

/// The scenario.
pub(crate) fn with_kills(stage: &mut Stage<'_>) -> Result<(), String> {
    let kills_max = if stage.settings.mode == Mode::Full { 4 } else { 1 };
    let mut kills = 0;
    stage.cluster.run(&["add"])?;
    for change in CHANGES {
        kills += change_with_kills(stage, change, kills_max)?;
    }
    stage.cluster.run(&["remove", "broker-3"])?;
    if kills == 0 {
        return Err("every change had ended before its first kill".to_owned());
    }
    stage.cluster.wait_until_it_serves(stage.settings.heal_max)?;
    let ended = stage.load.ledger.lock().finished_instances();
    for address in stage.cluster.nodes("broker", "grpc") {
        let found = stage.runtime.block_on(count_in_history(&address, &ended))?;
        if found != ended.len() {
            return Err(format!("{address} finds {found} of {} ended instances", ended.len()));
        }
    }
    println!(
        "  {kills} kills during changes; every broker finds all {} ended instances",
        ended.len()
    );
    Ok(())
}

/// Carries out one change. Returns the kills that fell into it.
fn change_with_kills(
    stage: &mut Stage<'_>,
    change: [&str; 2],
    kills_max: u32,
) -> Result<u32, String> {
    let (cluster, timeout) = (stage.cluster, stage.settings.heal_max);
    cluster.wait_until_it_serves(timeout)?;
    let id = cluster.run(&[&["scale", "--no-wait"], &change[..]].concat())?["changeId"].clone();
    // While the coordinator is being elected nobody knows.
    let outcome = || {
        let last = cluster.run(&["changes"]).ok()?["lastChange"].clone();
        (last["id"] == id).then(|| last["status"].clone())
    };
    let mut kills = 0;
    while kills < kills_max {
        stage.linger(KILL_PAUSE_MS_MAX);
        let leader = stage.some_leader()?;
        if outcome().is_some() {
            break;
        }
        cluster.run(&["restart", &leader, "--kill", "--wait", "0"])?;
        cluster.wait_until_led(timeout)?;
        kills += 1;
    }
    match poll::until(timeout, poll::PAUSE, || Ok(outcome()))? {
        Some(status) if status == "COMPLETED" => Ok(kills),
        _ => Err(format!("{change:?} has not completed: {:?}", cluster.run(&["changes"]))),
    }
}

/// How many of these instances a broker finds. It searches its own views.
async fn count_in_history(address: &str, keys: &[i64]) -> Result<usize, String> {
    let failed = |error: skep_client::Error| format!("{address} cannot be searched: {error}");
    let client = work::client(address);
    let mut found = 0;
    for keys in keys.chunks(KEYS_PER_SEARCH) {
        let keys: Vec<String> = keys.iter().map(i64::to_string).collect();
        let query = json!({
            "filter": { "processInstanceKey": { "$in": keys } },
            "page": { "limit": KEYS_PER_SEARCH },
        });
        let request = SearchRequest {
            entity: "process-instances".to_owned(),
            query: query.to_string(),
            history: true,
            ..SearchRequest::default()
        };
        let response = client.search(request).await.map_err(failed)?;
        let result: Value = serde_json::from_str(&response.answer).unwrap_or_default();
        found += result["items"].as_array().map_or(0, Vec::len);
    }
    Ok(found)
}
