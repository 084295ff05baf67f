//! The analytics of a process definition: request and response. The route is Skep's own.

use skep_env::rfc3339;
use skep_rest_model::analytics::{
    AnalyticsBucket, Durations, ElementMetrics, EventCounts, ProcessAnalytics, ProcessMetrics,
    Range,
};
use skep_view::analytics::{Analytics, AnalyticsQuery, Counts, Histogram};
use skep_view::limits::{ANALYTICS_BUCKETS_MAX, ANALYTICS_RANGE_MAX_MS};

use super::statistics::{round_step, step};
use crate::error::{GatewayError, Result};
use crate::json::{self, Json};
use crate::limits::SERIES_STEPS_WANTED;
use crate::service::Scope;
use crate::service::validate::excerpt;
use crate::transport::http::{PathKey, Query};

const MINUTE_MS: i64 = 60_000;
const DAY_MS: i64 = 24 * 60 * MINUTE_MS;

fn query(range: Range, definition: i64) -> Result<AnalyticsQuery> {
    let (from_ms, to_ms) = (time("from", range.from.as_deref())?, time("to", range.to.as_deref())?);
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
    let step_ms = match &range.resolution {
        Some(resolution) => step(&resolution.as_str().into())?,
        None if range_ms > SERIES_STEPS_WANTED * DAY_MS => {
            round_up(range_ms / SERIES_STEPS_WANTED, DAY_MS)
        }
        None => round_step(range_ms),
    };
    if step_ms % MINUTE_MS != 0 {
        return Err(GatewayError::invalid(format!(
            "Expected a resolution of whole minutes, like PT5M, but found '{}'",
            excerpt(&range.resolution.unwrap_or_default())
        )));
    }
    let query = AnalyticsQuery { definition: definition.cast_unsigned(), from_ms, to_ms, step_ms };
    if query.bucket_count() > ANALYTICS_BUCKETS_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {ANALYTICS_BUCKETS_MAX} buckets, but the range has {}: use a larger resolution or a \
             shorter range",
            query.bucket_count()
        )));
    }
    Ok(query)
}

fn round_up(ms: i64, unit_ms: i64) -> i64 {
    (ms + unit_ms - 1) / unit_ms * unit_ms
}

/// A parameter in epoch milliseconds.
fn time(name: &str, text: Option<&str>) -> Result<i64> {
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
    scope: Scope,
    PathKey(key): PathKey,
    Query(range): Query<Range>,
) -> Result<Json> {
    let query = query(range, key)?;
    Ok(Json::of(&response(&query, &scope.analytics(query).await?)))
}

fn response(query: &AnalyticsQuery, analytics: &Analytics) -> ProcessAnalytics {
    let series = query.buckets().zip(&analytics.series).map(|((start, _), bucket)| {
        AnalyticsBucket { time: json::time(start), counts: counts(*bucket) }
    });
    let elements = analytics.elements.iter().map(|(id, metrics)| ElementMetrics {
        element_id: id.clone(),
        counts: counts(metrics.counts),
        duration: durations(&metrics.durations),
    });
    ProcessAnalytics {
        process_definition_key: query.definition.into(),
        from: json::time(query.from_ms),
        to: json::time(query.to_ms),
        resolution_ms: query.step_ms,
        history_since: analytics.history_since_ms.map(json::time),
        history_complete: !analytics.is_incomplete,
        total: ProcessMetrics {
            counts: counts(analytics.process.counts),
            duration: durations(&analytics.process.durations),
        },
        series: series.collect(),
        elements: elements.collect(),
    }
}

fn counts(Counts { started, completed, canceled, incidents }: Counts) -> EventCounts {
    EventCounts { started, completed, canceled, incidents }
}

fn durations(histogram: &Histogram) -> Option<Durations> {
    Some(Durations {
        count: histogram.count(),
        total_ms: histogram.sum_ms(),
        mean_ms: histogram.sum_ms().checked_div(histogram.count())?,
        min_ms: histogram.percentile_ms(0)?,
        p50_ms: histogram.percentile_ms(50)?,
        p75_ms: histogram.percentile_ms(75)?,
        p90_ms: histogram.percentile_ms(90)?,
        p95_ms: histogram.percentile_ms(95)?,
        p99_ms: histogram.percentile_ms(99)?,
        max_ms: histogram.percentile_ms(100)?,
    })
}
