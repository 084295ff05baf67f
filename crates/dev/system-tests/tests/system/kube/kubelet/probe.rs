//! HTTP probes, with their periods and thresholds.

use crate::kube::Outcome;
use crate::kube::api::{items, text};
use serde_json::Value;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

pub(super) struct Probe {
    spec: Value,
    url: String,
    due: Instant,
    failures: u64,
}

impl Probe {
    /// The container's probe of this kind, such as `startupProbe`, if it has one.
    pub(super) fn of(container: &Value, kind: &str, ip: Ipv4Addr) -> Outcome<Option<Self>> {
        let Some(spec) = container.get(kind) else { return Ok(None) };
        let get = spec.get("httpGet").ok_or("the stand-in kubelet has only HTTP probes")?;
        let named = items(&container["ports"]).iter().find(|port| port["name"] == get["port"]);
        let port = named.map_or(&get["port"], |port| &port["containerPort"]);
        let port = port.as_u64().ok_or_else(|| format!("the container has no port {port}"))?;
        let url = format!("{}://{ip}:{port}{}", text(&get["scheme"]), text(&get["path"]));
        let due = Instant::now() + seconds(&spec["initialDelaySeconds"]);
        Ok(Some(Self { spec: spec.clone(), url, due, failures: 0 }))
    }

    /// Runs it if it is due. Returns `true` for a success, and `false` from the failure threshold on.
    pub(super) async fn check(&mut self, http: &reqwest::Client) -> Option<bool> {
        if Instant::now() < self.due {
            return None;
        }
        self.due = Instant::now() + seconds(&self.spec["periodSeconds"]);
        let request = http.get(&self.url).timeout(seconds(&self.spec["timeoutSeconds"]));
        let response = request.header("connection", "close").send().await;
        if response.is_ok_and(|it| it.status().as_u16() < 400) {
            self.failures = 0;
            return Some(true);
        }
        self.failures += 1;
        (Some(self.failures) >= self.spec["failureThreshold"].as_u64()).then_some(false)
    }
}

pub(super) fn seconds(value: &Value) -> Duration {
    Duration::from_secs(value.as_u64().unwrap_or(0))
}
