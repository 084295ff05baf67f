//! Started and ended root process instances per minute.

use std::collections::BTreeMap;

use serde_json::json;
use skep_env::rfc3339;
use skep_rest_model::console::{Rates, RatesMinute};

use crate::error::Result;
use crate::json::{Json, time};
use crate::limits::RATES_MINUTES;
use crate::service::Scope;
use crate::service::query::statistics::Aggregation;
use crate::service::query::statistics::reports::RATES;

const MINUTE_MS: i64 = 60_000;

/// The most recent minutes, including the current one.
pub(super) async fn rates(scope: Scope) -> Result<Json> {
    let last = scope.gateway().node().now_ms().div_euclid(MINUTE_MS);
    let first = last - RATES_MINUTES + 1;
    let [start, end] = [first, last].map(|minute| rfc3339(minute * MINUTE_MS));
    let body = json!({"filter": {"startTime": start, "endTime": end}});
    let groups = scope.aggregate(&Aggregation::read(&RATES, &body)?).await?;
    let counted: BTreeMap<i64, (i64, i64)> =
        groups.iter().map(|it| (it.number(0), (it.number(1), it.number(2)))).collect();
    let minutes = (first..=last).map(|minute| {
        let at = minute * MINUTE_MS;
        let (started, ended) = counted.get(&at).copied().unwrap_or_default();
        RatesMinute { at: time(at), started, ended }
    });
    Ok(Json::of(&Rates { minutes: minutes.collect() }))
}
