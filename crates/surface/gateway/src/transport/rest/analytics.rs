//! The analytics of a process definition: request, response and its schema. The route is Skep's own.

use schemars::JsonSchema;
use serde::Deserialize;
use skep_env::rfc3339;
use skep_view::analytics::{Analytics, AnalyticsQuery, Counts, Histogram, Metrics};
use skep_view::limits::{ANALYTICS_BUCKETS_MAX, ANALYTICS_RANGE_MAX_MS};

use super::statistics::{round_step, step};
use crate::error::GatewayError;
use crate::json::Json;
use crate::limits::SERIES_STEPS_WANTED;
use crate::service::validate::excerpt;
use crate::service::{Call, Operation};
use crate::transport::http::openapi::Schema::{
    self, Boolean, Described, Extended, Integer, Key, List, Named, Nullable, Object, Text, Time,
};
use crate::transport::http::{PathKey, Query};

const MINUTE_MS: i64 = 60_000;
const DAY_MS: i64 = 24 * 60 * MINUTE_MS;

/// The percentiles of a response, by field.
const PERCENTILES: [(&str, u8); 7] = [
    ("minMs", 0),
    ("p50Ms", 50),
    ("p75Ms", 75),
    ("p90Ms", 90),
    ("p95Ms", 95),
    ("p99Ms", 99),
    ("maxMs", 100),
];

#[rustfmt::skip]
const COUNTS: Schema = Object(&[
    ("started", Integer), ("completed", Integer), ("canceled", Integer),
    ("incidents", Described("Incidents that were raised, whether or not they are resolved.", &Integer)),
]);

#[rustfmt::skip]
const DURATIONS: Schema = Named("Durations", &Described(
    "Percentiles are nearest-rank. They, the minimum and the maximum are within 0.8 % of the exact value.",
    &Object(&[
        ("count", Integer), ("totalMs", Integer), ("meanMs", Integer), ("minMs", Integer), ("p50Ms", Integer),
        ("p75Ms", Integer), ("p90Ms", Integer), ("p95Ms", Integer), ("p99Ms", Integer), ("maxMs", Integer),
    ]),
));

#[rustfmt::skip]
pub(super) const RESPONSE: Schema = Named("ProcessAnalytics", &Object(&[
    ("processDefinitionKey", Key), ("from", Time), ("to", Time), ("resolutionMs", Integer),
    ("historySince", Described("Instances that ended before this time may be missing.", &Nullable(&Time))),
    ("historyComplete", Described("False if a view has missed part of the log or evicted instances.", &Boolean)),
    ("total", Extended(&COUNTS, &[
        ("duration", Described("Of the instances that completed in the range.", &Nullable(&DURATIONS))),
    ])),
    ("series", Described("Every bucket of the range, the earliest first.", &List(&Extended(&COUNTS, &[("time", Time)])))),
    ("elements", Described("Every element with an event in the range, by id.", &List(&Extended(&COUNTS, &[
        ("elementId", Text),
        ("duration", Described("Of its instances that completed or were canceled in the range.", &Nullable(&DURATIONS))),
    ])))),
]));

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Range {
    /// The start of the range (RFC 3339), inclusive. It is rounded down to a minute.
    #[schemars(required)]
    from: Option<String>,
    /// The end of the range (RFC 3339), exclusive. It is rounded up to a minute. A range has at most 3660 days.
    #[schemars(required)]
    to: Option<String>,
    /// The bucket width, an ISO 8601 duration of whole minutes such as PT1H. A series has at most 1000 buckets; by default
    /// at most about 200.
    resolution: Option<String>,
}

impl Range {
    fn query(self, definition: i64) -> Result<AnalyticsQuery, GatewayError> {
        let (from_ms, to_ms) =
            (time("from", self.from.as_deref())?, time("to", self.to.as_deref())?);
        if from_ms >= to_ms {
            return Err(GatewayError::invalid(format!(
                "Expected 'from' to be before 'to', but found {} and {}",
                rfc3339(from_ms),
                rfc3339(to_ms)
            )));
        }
        let (from_ms, to_ms) = (from_ms - from_ms % MINUTE_MS, round_up(to_ms, MINUTE_MS));
        let range_ms = to_ms - from_ms;
        if range_ms > ANALYTICS_RANGE_MAX_MS {
            return Err(GatewayError::invalid(format!(
                "Expected a range of at most {} days, but it has {}: shorten it, or send several requests",
                ANALYTICS_RANGE_MAX_MS / DAY_MS,
                round_up(range_ms, DAY_MS) / DAY_MS
            )));
        }
        let step_ms = match &self.resolution {
            Some(resolution) => step(&resolution.as_str().into())?,
            None if range_ms > SERIES_STEPS_WANTED * DAY_MS => {
                round_up(range_ms / SERIES_STEPS_WANTED, DAY_MS)
            }
            None => round_step(range_ms),
        };
        if step_ms % MINUTE_MS != 0 {
            return Err(GatewayError::invalid(format!(
                "Expected a resolution of whole minutes, like PT5M, but found '{}'",
                excerpt(&self.resolution.unwrap_or_default())
            )));
        }
        let query =
            AnalyticsQuery { definition: definition.cast_unsigned(), from_ms, to_ms, step_ms };
        if query.bucket_count() > ANALYTICS_BUCKETS_MAX {
            return Err(GatewayError::invalid(format!(
                "Expected at most {ANALYTICS_BUCKETS_MAX} buckets, but the range has {}: use a larger resolution or a \
                 shorter range",
                query.bucket_count()
            )));
        }
        Ok(query)
    }
}

fn round_up(ms: i64, unit_ms: i64) -> i64 {
    (ms + unit_ms - 1) / unit_ms * unit_ms
}

/// A parameter in epoch milliseconds.
fn time(name: &str, text: Option<&str>) -> Result<i64, GatewayError> {
    let time = text.and_then(|text| text.parse::<jiff::Timestamp>().ok());
    time.map(jiff::Timestamp::as_millisecond).filter(|ms| *ms >= 0).ok_or_else(|| {
        let found = text.map_or("nothing".to_owned(), |text| format!("'{}'", excerpt(text)));
        GatewayError::invalid(format!(
            "Expected '{name}' to be a time from 1970 on, like 2026-01-31T12:00:00Z, but found {found}; write the + of an \
             offset as %2B"
        ))
    })
}

pub(super) async fn of_definition(
    call: Call,
    PathKey(key): PathKey,
    Query(range): Query<Range>,
) -> Result<Json, GatewayError> {
    call.run(Operation::ReadStatistics, async |scope| {
        let query = range.query(key)?;
        Ok(response(&query, &scope.analytics(query).await?))
    })
    .await
}

fn response(query: &AnalyticsQuery, analytics: &Analytics) -> Json {
    let mut json = Json::object();
    json.key("processDefinitionKey", query.definition);
    json.string("from", &rfc3339(query.from_ms));
    json.string("to", &rfc3339(query.to_ms));
    json.integer("resolutionMs", query.step_ms);
    json.string_or_null(
        "historySince",
        &analytics.history_since_ms.map(rfc3339).unwrap_or_default(),
    );
    json.boolean("historyComplete", !analytics.is_incomplete);
    json.raw("total", &with_metrics(Json::object(), &analytics.process));
    let series = query.buckets().zip(&analytics.series).map(|((start, _), counts)| {
        let mut bucket = Json::object();
        bucket.string("time", &rfc3339(start));
        with_counts(bucket, *counts).end()
    });
    json.list("series", series);
    let elements = analytics.elements.iter().map(|(id, metrics)| {
        let mut element = Json::object();
        element.string("elementId", id);
        with_metrics(element, metrics)
    });
    json.list("elements", elements);
    json
}

fn with_counts(mut json: Json, counts: Counts) -> Json {
    json.integer("started", counts.started);
    json.integer("completed", counts.completed);
    json.integer("canceled", counts.canceled);
    json.integer("incidents", counts.incidents);
    json
}

fn with_metrics(json: Json, metrics: &Metrics) -> String {
    let mut json = with_counts(json, metrics.counts);
    match durations(&metrics.durations) {
        Some(durations) => json.raw("duration", &durations),
        None => json.null("duration"),
    }
    json.end()
}

fn durations(histogram: &Histogram) -> Option<String> {
    let mut json = Json::object();
    json.integer("count", histogram.count());
    json.integer("totalMs", histogram.sum_ms());
    json.integer("meanMs", histogram.sum_ms().checked_div(histogram.count())?);
    for (name, percent) in PERCENTILES {
        json.integer(name, histogram.percentile_ms(percent)?);
    }
    Some(json.end())
}
