//! Health components for conditions that need an operator, but that neither a restart nor less traffic would cure.
//!
//! Each is present only while its condition holds, and leaves the status UP. `backup` is present once a backup has been
//! verified, or has failed that.

use skep_broker_api::{ClockOffset, Restorability};
use skep_rest_model::management::{self, HealthComponent};

use super::Management;
use super::health::Components;
use crate::json::saturate;

/// Adds those that apply.
pub(super) fn add_components(management: &Management, components: &mut Components) {
    let node = management.node();
    let offsets = node.clock_offsets();
    if let Some(skew) = ClockOffset::describe_skew(&offsets) {
        let offsets = offsets.iter().map(offset).collect();
        components.push(("clock".to_owned(), HealthComponent { offsets, ..warning(skew) }));
    }
    if let broken @ [_, ..] = node.broken_links().as_slice() {
        let reason = format!(
            "this node cannot reach the brokers {broken:?}, although others can; check the network between them"
        );
        components.push(("links".to_owned(), warning(reason)));
    }
    if let reasons @ [_, ..] = node.settings_warnings().as_slice() {
        components.push(("settings".to_owned(), warning(reasons.join(". "))));
    }
    components.extend(node.retention_warning().map(|it| ("retention".to_owned(), warning(it))));
    if let Some(Restorability { verified_ms, problem, rollback }) = node.restorability() {
        let mut reason = match verified_ms {
            Some(at_ms) => format!(
                "the newest time that is known to be restorable is {}",
                skep_env::rfc3339(at_ms)
            ),
            None => "no time is known to be restorable".to_owned(),
        };
        reason.extend(problem.map(|it| format!(": {it}")));
        components.push(("backup".to_owned(), warning(reason)));
        components.extend(rollback.map(|it| ("rollback".to_owned(), warning(it))));
    }
    if management.gateway().is_recovering() {
        let reason = "the cluster is in recovery mode; restore with POST /v2/restore, or leave the mode with PATCH \
                      /v2/mode?mode=PROCESSING";
        // It pauses everything, and no resume on this port would end that.
        return components.push(("recovery".to_owned(), warning(reason.to_owned())));
    }
    let replicas = node.replicas();
    for (name, resume, is_paused) in [
        ("processing", "resumeProcessing", replicas.iter().any(|it| it.processing_paused)),
        ("exporting", "resumeExporting", replicas.iter().any(|it| it.exporting_paused)),
    ] {
        if is_paused {
            let reason = format!(
                "{name} is paused on this broker; resume it with POST /actuator/partitions/{resume}"
            );
            components.push((name.to_owned(), warning(reason)));
        }
    }
}

fn warning(reason: String) -> HealthComponent {
    HealthComponent { status: "UP".to_owned(), reason: Some(reason), offsets: Vec::new() }
}

fn offset(offset: &ClockOffset) -> management::ClockOffset {
    management::ClockOffset {
        node_id: offset.node_id.into(),
        offset_ms: offset.offset_ms,
        uncertainty_ms: saturate(offset.uncertainty_ms),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::testing::FakeBroker;
    use crate::transport::management::tests::{Fixture, call, fixture};

    #[tokio::test]
    async fn clock_skew_is_reported_and_fails_no_probe() {
        let Fixture { broker, management, router, .. } = fixture(FakeBroker::echo(1));
        management.set_started();
        for (uncertainty_ms, is_skewed) in [(3, true), (4_000, false)] {
            let offset = ClockOffset { node_id: 2, offset_ms: -4_000, uncertainty_ms };
            *broker.clock_offsets.lock() = vec![offset];
            let (status, body) = call(&router, "GET", "/health", "").await;
            assert_eq!(status, 200);
            assert_eq!(body.contains("broker 2 is 4000 ms behind"), is_skewed, "{body}");
            let offsets = json!([{"nodeId": 2, "offsetMs": -4_000, "uncertaintyMs": 3}]);
            let body: Value = serde_json::from_str(&body).unwrap();
            assert_eq!(body["components"]["clock"]["offsets"] == offsets, is_skewed);
            for probe in ["/ready", "/actuator/health/liveness"] {
                assert_eq!(call(&router, "GET", probe, "").await.0, 200);
            }
        }
    }
}
