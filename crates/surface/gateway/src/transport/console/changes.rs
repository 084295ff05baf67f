//! The change feed as server-sent events, which make open console pages refresh.

use std::collections::BTreeSet;
use std::convert::Infallible;

use axum::Extension;
use axum::body::Body;
use axum::response::{IntoResponse, Response};
use futures::stream;
use http::{HeaderName, header};
use schemars::JsonSchema;
use serde::Deserialize;
use skep_protocol::Key;

use crate::json::Json;
use crate::limits::KEYS_WATCHED_MAX;
use crate::service::query::changes::{ChangeFeed, Event, Subscription};
use crate::service::{Call, Operation, Scope};
use crate::transport::http::{Problem, Query};

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Watched {
    /// Comma-separated keys of process instances to watch.
    #[serde(default)]
    instances: String,
    /// Comma-separated keys of process definitions to watch.
    #[serde(default)]
    definitions: String,
}

fn keys(text: &str) -> Result<BTreeSet<Key>, Problem> {
    let wrong = |key: &str| {
        let key = crate::service::validate::excerpt(key);
        Problem::bad_request(format!("Expected comma-separated decimal keys, but found '{key}'"))
    };
    let keys = text.split(',').filter(|key| !key.is_empty());
    keys.map(|key| key.parse().map_err(|_| wrong(key))).collect()
}

pub(super) async fn changes(
    call: Call,
    Extension(feed): Extension<ChangeFeed>,
    Query(watched): Query<Watched>,
) -> Result<Response, Problem> {
    let (instances, definitions) = (keys(&watched.instances)?, keys(&watched.definitions)?);
    if instances.len() + definitions.len() > KEYS_WATCHED_MAX {
        return Err(Problem::bad_request(format!(
            "Expected at most {KEYS_WATCHED_MAX} keys; subscribe to fewer, or to none for all changes"
        )));
    }
    let subscribe = async |scope: Scope| scope.subscribe(&feed, instances, definitions);
    let subscription = call.run(Operation::WatchChanges, subscribe).await?;
    let events = stream::unfold(subscription, async |mut subscription: Subscription| {
        let event = subscription.next().await?;
        Some((Ok::<_, Infallible>(encode(event)), subscription))
    });
    let headers = [
        (header::CONTENT_TYPE, "text/event-stream"),
        (header::CACHE_CONTROL, "no-store"),
        // Otherwise nginx holds the events back until its buffer is full.
        (HeaderName::from_static("x-accel-buffering"), "no"),
    ];
    Ok((headers, Body::from_stream(events)).into_response())
}

fn encode(event: Event) -> String {
    // A heartbeat is a comment, which browsers ignore.
    let Event::Change(change) = event else { return ":\n\n".to_owned() };
    let texts = |keys: &BTreeSet<Key>| keys.iter().map(Key::to_string).collect::<Vec<_>>();
    let positions = change.positions.iter();
    let positions: Vec<_> = positions.map(|(partition, it)| format!("{partition}@{it}")).collect();
    let mut json = Json::object();
    json.strings("instances", &texts(&change.instances));
    json.strings("definitions", &texts(&change.definitions));
    json.boolean("much", change.overflowed);
    json.string("position", &positions.join(","));
    format!("event: change\ndata: {}\n\n", json.end())
}
