//! The life of one pod: start, probes, restarts, status, and graceful or forced deletion.

use super::Kubelet;
use super::container::Container;
use super::probe::{Probe, seconds};
use crate::kube::Outcome;
use crate::kube::api::text;
use serde_json::{Value, json};
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::sleep;

/// Pause between two checks of a container.
const TICK: Duration = Duration::from_millis(50);

/// Pause before a container starts again. The real kubelet begins with ten seconds.
const RESTART_PAUSE: Duration = Duration::from_secs(2);

/// Runs a pod until it has ended, and then completes its deletion.
pub(super) async fn run(kubelet: Arc<Kubelet>, updates: watch::Receiver<Value>) {
    let pod = updates.borrow().clone();
    let (namespace, name) = (text(&pod["metadata"]["namespace"]), text(&pod["metadata"]["name"]));
    let path = format!("/api/v1/namespaces/{namespace}/pods/{name}");
    let name = kubelet.names.lock().entry(path.clone()).or_default().clone();
    let _name = name.lock().await;
    let ip = Ipv4Addr::UNSPECIFIED;
    let mut worker = Worker { kubelet, updates, pod, path, ip, restarts: 0 };
    if let Err(error) = worker.run().await {
        worker.fault(&error.to_string());
    }
    while !worker.is_deleted() {
        sleep(TICK).await;
    }
    let uid = &worker.pod["metadata"]["uid"];
    let options = json!({"gracePeriodSeconds": 0, "preconditions": {"uid": uid}});
    // It fails if the pod is gone already.
    let _ = worker.kubelet.api.send("DELETE", &worker.path, &options).await;
}

struct Worker {
    kubelet: Arc<Kubelet>,
    updates: watch::Receiver<Value>,
    pod: Value,
    path: String,
    ip: Ipv4Addr,
    restarts: u32,
}

impl Worker {
    async fn run(&mut self) -> Outcome {
        let (namespace, ip) = self.kubelet.network.attach()?;
        self.ip = ip;
        self.pod["status"]["podIP"] = json!(ip);
        while !self.is_deleted() {
            match Container::start(&self.kubelet, &self.pod, &namespace).await {
                Ok(container) => {
                    let code = self.supervise(container).await?;
                    let state = json!({"terminated": {"exitCode": code}});
                    if self.is_deleted() || self.pod["spec"]["restartPolicy"] == "Never" {
                        let phase = if code == 0 { "Succeeded" } else { "Failed" };
                        self.report(phase, state, false).await;
                        return Ok(());
                    }
                    self.fault(&format!("exited with {code}"));
                    self.report("Running", state, false).await;
                    self.restarts += 1;
                }
                Err(error) => {
                    let reason = "CreateContainerConfigError";
                    let state =
                        json!({"waiting": {"reason": reason, "message": error.to_string()}});
                    println!("  {} cannot start: {error}", self.path);
                    self.report("Pending", state, false).await;
                }
            }
            sleep(RESTART_PAUSE).await;
        }
        self.report("Failed", json!({"terminated": {"exitCode": 137}}), false).await;
        Ok(())
    }

    /// Probes a container until it ends, and returns its exit code.
    async fn supervise(&self, mut container: Container) -> Outcome<i32> {
        let probe = |kind| Probe::of(&self.pod["spec"]["containers"][0], kind, self.ip);
        let (mut startup, mut liveness) = (probe("startupProbe")?, probe("livenessProbe")?);
        let mut readiness = probe("readinessProbe")?;
        let running = json!({"running": {"startedAt": now()}});
        let mut is_ready = startup.is_none() && readiness.is_none();
        self.report("Running", running.clone(), is_ready).await;
        while !self.is_deleted() {
            if let Some(code) = container.exit_code()? {
                return Ok(code);
            }
            let is_alive = self.check(startup.as_mut().or(liveness.as_mut())).await;
            match is_alive {
                Some(true) => startup = None,
                Some(false) => {
                    self.fault("failed its startup or liveness probe");
                    break;
                }
                None => {}
            }
            if startup.is_none() {
                let result = self.check(readiness.as_mut()).await;
                let result = result.unwrap_or(is_ready || readiness.is_none());
                if std::mem::replace(&mut is_ready, result) != result {
                    self.report("Running", running.clone(), is_ready).await;
                }
            }
            sleep(TICK).await;
        }
        self.terminate(container).await
    }

    async fn check(&self, probe: Option<&mut Probe>) -> Option<bool> {
        probe?.check(&self.kubelet.http).await
    }

    /// The preStop sleep, SIGTERM, and SIGKILL at the end of the grace period.
    async fn terminate(&self, mut container: Container) -> Outcome<i32> {
        let began = Instant::now();
        let hook = &self.pod["spec"]["containers"][0]["lifecycle"]["preStop"];
        let mut term_after = Some(seconds(&hook["sleep"]["seconds"]));
        loop {
            if let Some(code) = container.exit_code()? {
                if code != 0 && !self.grace().is_zero() {
                    self.fault(&format!("did not shut down gracefully: exit code {code}"));
                }
                return Ok(code);
            }
            if began.elapsed() >= self.grace() {
                container.signal("KILL");
            } else if term_after.take_if(|after| began.elapsed() >= *after).is_some() {
                container.signal("TERM");
            }
            sleep(TICK).await;
        }
    }

    /// Zero after a forced deletion.
    fn grace(&self) -> Duration {
        if self.updates.has_changed().is_err() {
            return Duration::ZERO;
        }
        let pod = self.updates.borrow();
        let given = pod["metadata"].get("deletionGracePeriodSeconds");
        seconds(given.unwrap_or(&pod["spec"]["terminationGracePeriodSeconds"]))
    }

    fn is_deleted(&self) -> bool {
        self.updates.has_changed().is_err()
            || self.updates.borrow()["metadata"]["deletionTimestamp"].is_string()
    }

    async fn report(&self, phase: &str, state: Value, is_ready: bool) {
        let container = &self.pod["spec"]["containers"][0];
        let status = if is_ready { "True" } else { "False" };
        let condition = |kind| json!({"type": kind, "status": status, "lastTransitionTime": now()});
        let status = json!({
            "phase": phase,
            "podIP": self.ip,
            "podIPs": [{"ip": self.ip}],
            "conditions": [condition("ContainersReady"), condition("Ready")],
            "containerStatuses": [{
                "name": container["name"], "image": container["image"], "imageID": "",
                "ready": is_ready, "restartCount": self.restarts, "state": state,
            }],
        });
        // The UID keeps the patch off a successor with the same name.
        let patch = json!({"metadata": {"uid": self.pod["metadata"]["uid"]}, "status": status});
        let outcome =
            self.kubelet.api.send("PATCH", &format!("{}/status", self.path), &patch).await;
        if let Err(error) = outcome
            && !self.is_deleted()
        {
            println!("  cannot report the status of {}: {error}", self.path);
        }
    }

    fn fault(&self, message: &str) {
        let line = format!("{} {message}", self.path);
        println!("  {line}");
        self.kubelet.faults.lock().push(line);
    }
}

fn now() -> String {
    jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}
