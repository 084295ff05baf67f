//! Metrics as Prometheus text.

use axum::response::{IntoResponse, Response};
use http::header;
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use skep_broker_api::metrics::BUCKETS;

use super::Management;
use crate::service::metrics::SECONDS_BUCKETS;

/// Renders what the recorder holds.
#[derive(Clone)]
pub struct MetricsHandle {
    handle: PrometheusHandle,
}

impl MetricsHandle {
    /// Folds samples into their buckets, so that they do not pile up while nobody scrapes. To be
    /// called about every second.
    pub fn upkeep(&self) {
        self.handle.run_upkeep();
    }

    /// The metrics as text.
    #[must_use]
    pub fn render(&self) -> String {
        self.handle.render()
    }

    fn builder() -> PrometheusBuilder {
        // Whatever has no bounds of its own still is a histogram, and no summary that nobody can add up.
        let seconds = (Matcher::Suffix("_seconds".to_owned()), SECONDS_BUCKETS);
        let others =
            BUCKETS.iter().map(|(name, bounds)| (Matcher::Full((*name).to_owned()), *bounds));
        let bounds = std::iter::once(seconds).chain(others);
        let builder = PrometheusBuilder::new().set_buckets(SECONDS_BUCKETS);
        let builder = bounds.fold(builder, |builder, (names, bounds)| {
            builder.and_then(|builder| builder.set_buckets_for_metric(names, bounds))
        });
        builder.unwrap_or_else(|_| PrometheusBuilder::new())
    }

    /// A handle on a recorder that nothing records to.
    #[cfg(test)]
    pub(crate) fn detached() -> Self {
        Self { handle: Self::builder().build_recorder().handle() }
    }
}

/// Makes the process record its metrics, once; to be called before anything is measured.
///
/// # Errors
/// When the process has a recorder already.
pub fn install_metrics() -> Result<MetricsHandle, String> {
    let recorder = MetricsHandle::builder().build_recorder();
    let handle = recorder.handle();
    metrics::set_global_recorder(recorder)
        .map_err(|error| format!("the metrics recorder cannot be installed: {error}"))?;
    Ok(MetricsHandle { handle })
}

pub(super) async fn render(management: Management) -> Response {
    // Half a megabyte of text takes some ten milliseconds, for which no request on this thread should wait.
    let Ok(text) = tokio::task::spawn_blocking(move || management.inner.metrics.render()).await
    else {
        return http::StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], text).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_histogram_has_buckets() {
        let recorder = MetricsHandle::builder().build_recorder();
        let handle = recorder.handle();
        metrics::with_local_recorder(&recorder, || {
            for name in ["skep_round_commands", "skep_append_bytes", "skep_commit_seconds", "new"] {
                metrics::histogram!(name).record(2.0);
            }
        });
        let text = handle.render();
        for bucket in [
            "skep_round_commands_bucket{le=\"2\"} 1",
            "skep_round_commands_bucket{le=\"1\"} 0",
            "skep_append_bytes_bucket{le=\"256\"} 1",
            "skep_commit_seconds_bucket{le=\"2.5\"} 1",
            "new_bucket{le=\"2.5\"} 1",
        ] {
            assert!(text.contains(bucket), "{bucket} is not in\n{text}");
        }
    }
}
