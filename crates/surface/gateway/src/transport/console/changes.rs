//! The change feed as server-sent events, which make open console pages refresh.

use skep_rest_model::console::{Change, Watched};
use std::collections::BTreeSet;
use std::convert::Infallible;

use axum::Extension;
use axum::body::Body;
use axum::response::{IntoResponse, Response};
use futures::stream;
use http::{HeaderName, header};
use skep_protocol::Key;

use crate::json::Json;
use crate::limits::KEYS_WATCHED_MAX;
use crate::service::query::changes::{ChangeFeed, Event, Subscription};
use crate::service::{Call, Operation, Scope};
use crate::transport::http::{Problem, Query};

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
    let positions = change.positions.iter();
    let positions: Vec<_> = positions.map(|(partition, it)| format!("{partition}@{it}")).collect();
    let json = Json::of(&Change {
        instances: change.instances.iter().map(|key| (*key).into()).collect(),
        definitions: change.definitions.iter().map(|key| (*key).into()).collect(),
        much: change.overflowed,
        position: positions.join(","),
    });
    format!("event: change\ndata: {}\n\n", json.into_string())
}
