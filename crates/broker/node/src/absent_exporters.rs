//! Log readers for the exporters that the cluster has recorded and this broker's settings lack (ADR 79).
//!
//! Such a reader acknowledges nothing, so the log is retained, copied and backed up as for a paused exporter.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::{Value, json};
use skep_broker_api::ClusterConfig;
use skep_env::watch;
use skep_feed::{EXPORTER_PREFIX, Feed, Reader, Readers, Reading, RunsOn};
use skep_protocol::PartitionId;
use tokio::time::timeout;

use crate::limits::ABSENT_EXPORTER_POLL;

/// Whether an operator has disabled the exporter with this name.
type IsDisabled = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// The readers of one broker, which all its replicas share.
pub(crate) struct AbsentExporters {
    configs: watch::Receiver<Option<Arc<ClusterConfig>>>,
    is_disabled: IsDisabled,
    readers: Mutex<Readers>,
}

impl AbsentExporters {
    pub(crate) fn new(
        configs: watch::Receiver<Option<Arc<ClusterConfig>>>,
        is_disabled: IsDisabled,
    ) -> Self {
        Self { configs, is_disabled, readers: Mutex::default() }
    }

    /// The configured readers, and one for each exporter that they have lacked at this or an earlier call.
    pub(crate) fn added_to(&self, configured: &Readers) -> Readers {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("no log is retained for an absent exporter") {
            return configured.clone();
        }
        let (config, mut absent) = (self.configs.borrow().clone(), self.readers.lock());
        for name in config.iter().flat_map(|it| &it.settings.exporters) {
            let reader = format!("{EXPORTER_PREFIX}{name}");
            if configured.iter().chain(&*absent).all(|it| it.name() != reader) {
                let (name, is_disabled) = (name.clone(), self.is_disabled.clone());
                absent.push(Arc::new(AbsentExporter {
                    exporter: name,
                    name: reader,
                    is_disabled,
                    reports: Arc::default(),
                }));
            }
        }
        configured.iter().chain(&*absent).cloned().collect()
    }
}

#[derive(Clone)]
struct AbsentExporter {
    exporter: String,
    /// Its name as a log reader.
    name: String,
    is_disabled: IsDisabled,
    /// The status of each partition that this broker leads.
    reports: Arc<Mutex<BTreeMap<PartitionId, Value>>>,
}

impl AbsentExporter {
    async fn run(self, mut feed: Box<dyn Feed>) {
        loop {
            let is_disabled = (self.is_disabled)(&self.exporter);
            let end = feed.committed();
            if is_disabled {
                feed.acknowledge(end);
            }
            self.reports.lock().insert(feed.partition(), report(&*feed, is_disabled));
            let has_ended = if is_disabled {
                // Reading tells the feed which entries hold only positions, whose acknowledgement it does not replicate.
                timeout(ABSENT_EXPORTER_POLL, feed.next(end)).await.is_ok_and(|it| it.is_none())
            } else {
                timeout(ABSENT_EXPORTER_POLL, feed.ended()).await.is_ok()
            };
            if has_ended {
                self.reports.lock().remove(&feed.partition());
                return;
            }
        }
    }
}

/// The fields of an exporter's status.
fn report(feed: &dyn Feed, is_disabled: bool) -> Value {
    let position = feed.acknowledged().position;
    json!({
        "partitionId": feed.partition(),
        "phase": if is_disabled { "DISABLED" } else { "PAUSED" },
        "position": feed.timelines().export_position(position),
        "sendingPosition": 0,
        "lagRecords": feed.committed().position.saturating_sub(position),
        "lagMs": 0,
        "logBytes": feed.retained_bytes(),
        "exported": 0,
        "skipped": 0,
        "deadLetters": 0,
        "deadLetterBytes": 0,
        "restores": [],
        "lastError": (!is_disabled).then_some("the exporter is missing from the settings of the partition's leader"),
        "lastErrorAt": null,
    })
}

impl Reader for AbsentExporter {
    fn name(&self) -> &str {
        &self.name
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Leaders
    }

    fn report(&self) -> Option<String> {
        let partitions: Value = self.reports.lock().values().cloned().collect();
        Some(json!({ "exporterId": self.exporter, "partitions": partitions }).to_string())
    }

    fn read(&self, feed: Box<dyn Feed>) -> Reading {
        Box::pin(self.clone().run(feed))
    }
}

impl fmt::Debug for AbsentExporter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("AbsentExporter").field(&self.exporter).finish()
    }
}
