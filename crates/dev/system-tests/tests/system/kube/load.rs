//! A client that creates process instances through the Service, and a ledger of those acknowledged.

use crate::kube::Outcome;
use crate::kube::api::{items, text};
use crate::kube::cluster::wait_for;
use crate::kube::release::Release;
use futures::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;

/// Pause between two creations.
const PAUSE: Duration = Duration::from_millis(100);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// Acknowledgements that show that the cluster serves: several for each partition.
const PROGRESS: usize = 25;

/// Instances that exist before a restart, scaling or a restore, and how many are created at a time.
const BACKLOG: usize = 10_000;
const BACKLOG_CONCURRENCY: usize = 32;

#[derive(Default)]
struct Ledger {
    keys: BTreeSet<String>,
    failures: Vec<String>,
}

/// Runs until it is dropped.
pub(crate) struct Load {
    ledger: Arc<Mutex<Ledger>>,
    task: JoinHandle<()>,
}

impl Load {
    pub(crate) fn start(release: &Release) -> Outcome<Self> {
        release.skep(&["deploy", "models/order/checkout.bpmn"])?;
        let (kubelet, service) = (release.cluster.kubelet.clone(), release.service());
        let (scheme, authorization) = (release.scheme(), release.admin()?);
        let ledger = Arc::new(Mutex::new(Ledger::default()));
        let shared = ledger.clone();
        let task = release.cluster.runtime.spawn(async move {
            for round in 0..usize::MAX {
                tokio::time::sleep(PAUSE).await;
                let gateways = kubelet.dns.resolve(&service);
                let outcome = match gateways.get(round % gateways.len().max(1)) {
                    Some(ip) => {
                        let url = format!("{scheme}://{ip}:8080/v2/process-instances");
                        create(kubelet.http.post(url).header("authorization", &authorization)).await
                    }
                    None => Err("no gateway is ready".into()),
                };
                let mut ledger = shared.lock();
                match outcome {
                    Ok(key) => ledger.keys.extend([key]),
                    Err(error) => ledger.failures.push(error.to_string()),
                }
            }
        });
        let this = Self { ledger, task };
        this.wait_for_progress()?;
        Ok(this)
    }

    /// The same, with [`BACKLOG`] more instances.
    pub(crate) fn start_with_backlog(release: &Release) -> Outcome<Self> {
        let this = Self::start(release)?;
        let kubelet = &release.cluster.kubelet;
        let ip = kubelet.dns.resolve(&release.service()).pop().ok_or("no gateway is ready")?;
        let url = format!("{}://{ip}:8080/v2/process-instances", release.scheme());
        let authorization = release.admin()?;
        let request = |_| create(kubelet.http.post(&url).header("authorization", &authorization));
        let created = stream::iter(0..BACKLOG).map(request).buffer_unordered(BACKLOG_CONCURRENCY);
        let keys: Vec<_> = release.cluster.runtime.block_on(created.try_collect())?;
        this.ledger.lock().keys.extend(keys);
        Ok(this)
    }

    pub(crate) fn keys(&self) -> BTreeSet<String> {
        self.ledger.lock().keys.clone()
    }

    fn wait_for_progress(&self) -> Outcome {
        let goal = self.ledger.lock().keys.len() + PROGRESS;
        wait_for("new instances", || Ok(self.ledger.lock().keys.len() >= goal))
            .map_err(|error| format!("{error}: {:?}", self.ledger.lock().failures.last()).into())
    }

    /// Checks that the cluster serves and has every acknowledged instance, and prints the failures since the last check.
    pub(crate) fn check(&self, release: &Release, step: &str) -> Outcome {
        self.wait_for_progress()?;
        let keys = self.keys();
        check_exist(release, &keys)?;
        let failures = std::mem::take(&mut self.ledger.lock().failures);
        let first = failures.first().map(|it| format!(", first: {it}")).unwrap_or_default();
        let (found, failed) = (keys.len(), failures.len());
        println!(
            "  {step}: all {found} acknowledged instances exist; {failed} requests failed{first}"
        );
        Ok(())
    }
}

impl Drop for Load {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn create(request: reqwest::RequestBuilder) -> Outcome<String> {
    let variables = json!({"orderId": "A-1", "amount": 30, "currency": "EUR"});
    let body = json!({"processDefinitionId": "checkout", "variables": variables});
    let request = request.header("content-type", "application/json").body(body.to_string());
    let response = request.timeout(REQUEST_TIMEOUT).send().await?.text().await?;
    let created: Value = serde_json::from_str(&response)?;
    Ok(created["processInstanceKey"].as_str().ok_or(response)?.to_owned())
}

/// Fails unless a search finds all of these instances.
pub(crate) fn check_exist(release: &Release, keys: &BTreeSet<String>) -> Outcome {
    let mut missing = keys.clone();
    let mut query = json!({"page": {"limit": 1000}});
    while !missing.is_empty() {
        let page = release.json((8080, "/v2/process-instances/search"), Some(&query))?;
        if items(&page["items"]).is_empty() {
            return Err(format!("acknowledged instances are missing: {missing:?}").into());
        }
        for instance in items(&page["items"]) {
            missing.remove(text(&instance["processInstanceKey"]));
        }
        query["page"]["after"] = page["page"]["endCursor"].clone();
    }
    Ok(())
}
