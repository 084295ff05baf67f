//! Exporter control: the desired state on this node, and the status from all brokers.

mod dead_letters;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use skep_broker_api::{
    BrokerError, DesiredExporterState, ExporterChange, Exporting, ExportingState, ManageRequest,
    ManageResult, Refusal, exporter_state_json, read_json,
};
use skep_data_folder::DataFolder;
use skep_env::{blocking, replace_file, watch};

use crate::absent_exporters::AbsentExporters;
use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, call_all};

/// The file with a standalone broker's desired exporter state, in its data folder.
const FILE_NAME: &str = "exporting.json";

/// Timeout of a status request to another broker.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);

/// The exporter state that is not in the cluster configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LocalExporting {
    /// The exporters of this node are paused.
    pub(super) is_paused: bool,
    /// The desired state on a standalone broker.
    standalone: Exporting,
}

/// The desired state of this node's exporters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExporterControl {
    /// The cluster-wide part.
    pub exporting: Exporting,
    /// Whether exporting is paused on this broker, or the cluster is in recovery mode.
    pub is_paused: bool,
}

impl RunningNode {
    /// Waits until the desired state of this node's exporters differs from `known`, and returns it.
    pub async fn exporter_control(&self, known: Option<&ExporterControl>) -> ExporterControl {
        let mut here = self.0.exporting.subscribe();
        let mut configs = self.0.known().subscribe();
        loop {
            let LocalExporting { is_paused, standalone } = here.borrow_and_update().clone();
            let config = configs.borrow_and_update().clone();
            if let Some(config) = config {
                let exporting =
                    if self.0.cluster.is_some() { config.exporting() } else { standalone };
                let is_paused = is_paused || config.recovery.is_recovering();
                let control = ExporterControl { exporting, is_paused };
                if known != Some(&control) {
                    return control;
                }
            }
            tokio::select! {
                _ = here.changed() => {}
                _ = configs.changed() => {}
            }
        }
    }
}

/// The desired exporter state that a standalone broker has stored.
pub(super) fn stored(data: &DataFolder) -> Result<Exporting, BrokerError> {
    let stored = read_json(&*data.disk, &data.folder.join(FILE_NAME));
    stored.map(Option::unwrap_or_default).map_err(|error| {
        BrokerError::internal(format!("cannot read the stored exporting state: {error}"))
    })
}

impl NodeState {
    /// Sets a standalone broker's desired exporter state, as it was stored.
    pub(super) fn load_exporting(&self, standalone: Exporting) {
        self.exporting.send_modify(|here| here.standalone = standalone);
    }

    /// Changes a standalone broker's desired exporter state, durably.
    fn update_standalone_exporting(
        &self,
        change: impl FnOnce(&mut Exporting),
    ) -> Result<Exporting, Refusal> {
        let parts = self.parts()?;
        let data = &parts.data;
        let mut desired = self.standalone_exporting();
        change(&mut desired);
        let failed = |error: &dyn std::fmt::Display| {
            Refusal::unavailable(format!("cannot store the exporting state: {error}"))
        };
        let bytes = serde_json::to_vec(&desired).map_err(|error| failed(&error))?;
        blocking(|| replace_file(&*data.disk, &data.folder, FILE_NAME, &bytes))
            .map_err(|error| failed(&error))?;
        self.exporting.send_modify(|here| here.standalone = desired.clone());
        Ok(desired)
    }

    /// A standalone broker's desired exporter state.
    pub(super) fn standalone_exporting(&self) -> Exporting {
        self.exporting.borrow().standalone.clone()
    }

    /// The source of the readers for the exporters that this broker lacks.
    pub(super) fn absent_exporters(&self) -> AbsentExporters {
        let (configs, here) = (self.known().subscribe(), self.exporting.subscribe());
        let (desired, is_standalone) = (configs.clone(), self.cluster.is_none());
        let is_disabled = move |name: &str| {
            let is_among = |it: &BTreeMap<String, DesiredExporterState>| {
                it.get(name).is_some_and(|it| it.disabled)
            };
            if is_standalone {
                return is_among(&here.borrow().standalone.exporters);
            }
            desired.borrow().as_ref().is_some_and(|it| is_among(&it.exporters))
        };
        AbsentExporters::new(configs, Arc::new(is_disabled))
    }

    /// The exporting state in effect on this broker; `None` until it knows its cluster's configuration.
    pub(super) fn exporting_here(&self) -> Option<ExportingState> {
        if self.exporting.borrow().is_paused || self.registry.is_recovering() {
            return Some(ExportingState::Paused);
        }
        match &self.cluster {
            Some(cluster) => cluster.config().map(|config| config.exporting),
            None => Some(self.exporting.borrow().standalone.state),
        }
    }

    /// Handles a management request on a standalone broker.
    pub(super) fn manage_standalone(&self, request: ManageRequest) -> ManageResult {
        match request {
            ManageRequest::Exporting { state } => {
                let desired = self.update_standalone_exporting(|desired| {
                    desired.state = state.unwrap_or(desired.state)
                })?;
                Ok(json!({ "state": desired.state }))
            }
            ManageRequest::Exporter { name, change } => {
                let desired = self.update_standalone_exporting(|desired| {
                    let state = desired.exporters.entry(name.clone()).or_default();
                    *state = state.after(&change);
                })?;
                Ok(exporter_state_json(desired.exporters.get(&name)))
            }
            _ => Err(Refusal::unsupported(
                "a standalone broker does not support cluster changes; start it as a broker of a \
                 cluster (--peers, --cluster-bind)",
            )),
        }
    }

    /// The status reports of this node's exporters.
    pub(super) fn exporters_here(&self) -> Vec<Value> {
        let Ok(parts) = self.parts() else { return Vec::new() };
        let reports = parts.readers().into_iter().filter_map(|reader| reader.report());
        reports.filter_map(|text| serde_json::from_str(&text).ok()).collect()
    }

    /// Whether an exporter of this node is running on any partition.
    pub(super) fn is_exporting(&self) -> bool {
        let exporters = self.exporters_here();
        let mut partitions =
            exporters.iter().filter_map(|it| it["partitions"].as_array()).flatten();
        partitions.any(|partition| partition["phase"] == "EXPORTING")
    }

    /// The status of each exporter on all brokers, by name. A broker that does not respond is left out: its partitions
    /// soon have other leaders.
    pub(super) async fn exporters(&self) -> BTreeMap<String, Value> {
        let mut reports = vec![(self.layout.node_id, self.exporters_here())];
        let mut desired = self.exporting.borrow().standalone.exporters.clone();
        if let Some(config) = self.config() {
            desired.clone_from(&config.exporters);
        }
        let others =
            call_all(self.cluster.as_deref(), &NodeRequest::Exporters, RESPONSE_TIMEOUT).await;
        reports.extend(others.into_iter().map(|(node, report)| (Some(node), report)));
        merge(reports, &desired)
    }

    /// Changes the desired state of one exporter.
    pub(super) async fn change_exporter(
        self: &Arc<Self>,
        name: &str,
        change: ExporterChange,
    ) -> ManageResult {
        let exporters = self.exporters().await;
        let Some(exporter) = exporters.get(name) else {
            return Err(unknown_exporter(name, &exporters));
        };
        let change = match change {
            ExporterChange::Skip { to } if to.is_empty() => {
                let to = failing_positions(exporter);
                if to.is_empty() {
                    return Err(Refusal::conflict(format!(
                        "exporter {name} is not failing on any record; specify the position to \
                         skip to"
                    )));
                }
                ExporterChange::Skip { to }
            }
            change => change,
        };
        self.manage(ManageRequest::Exporter { name: name.to_owned(), change }).await
    }
}

fn unknown_exporter(name: &str, exporters: &BTreeMap<String, Value>) -> Refusal {
    let known = exporters.keys().cloned().collect::<Vec<_>>().join(", ");
    let known = if known.is_empty() { "none".to_owned() } else { known };
    Refusal::not_found(format!("there is no exporter '{name}'; the brokers have: {known}"))
}

/// The position of the record that an exporter is retrying, by partition.
fn failing_positions(exporter: &Value) -> BTreeMap<u32, u64> {
    let partitions = exporter["partitions"].as_array().into_iter().flatten();
    let failing = partitions.filter(|partition| partition["phase"] == "RETRYING");
    let place = |partition: &Value| {
        let id = u32::try_from(partition["partitionId"].as_u64()?).ok()?;
        Some((id, partition["sendingPosition"].as_u64().filter(|position| *position > 0)?))
    };
    failing.filter_map(place).collect()
}

/// Merges the brokers' reports into one entry for each exporter, with all its partitions.
fn merge(
    reports: Vec<(Option<u32>, Vec<Value>)>,
    desired: &BTreeMap<String, DesiredExporterState>,
) -> BTreeMap<String, Value> {
    let mut exporters: BTreeMap<String, Value> = BTreeMap::new();
    for (node, reports) in reports {
        for mut exporter in reports {
            let Some(name) = exporter["exporterId"].as_str().map(str::to_owned) else { continue };
            let partitions = exporter["partitions"].take();
            let shown = exporters.entry(name.clone()).or_insert_with(|| {
                let mut shown = exporter_state_json(desired.get(&name));
                shown["exporterId"] = json!(name);
                shown["partitions"] = json!([]);
                shown
            });
            let known = shown["partitions"].as_array_mut();
            let (Some(known), Value::Array(partitions)) = (known, partitions) else { continue };
            known.extend(partitions.into_iter().map(|mut partition| {
                partition["nodeId"] = json!(node);
                partition
            }));
            known.sort_by_key(|partition| partition["partitionId"].as_u64());
        }
    }
    exporters
}

pub(super) type Exporters = watch::Sender<LocalExporting>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_of_all_brokers_stand_under_one_name() {
        let of = |partition: u32, phase: &str| {
            json!({"exporterId": "audit", "partitions": [
                {"partitionId": partition, "phase": phase, "sendingPosition": 7},
            ]})
        };
        let reports = vec![
            (Some(0), vec![of(2, "RETRYING")]),
            (Some(1), vec![of(1, "EXPORTING")]),
            (None, vec![]),
        ];
        let state = DesiredExporterState { disabled: true, ..DesiredExporterState::default() };
        let merged = merge(reports, &[("audit".to_owned(), state)].into());
        let audit = &merged["audit"];
        assert_eq!((&audit["status"], &audit["exporterId"]), (&json!("DISABLED"), &json!("audit")));
        let places: Vec<_> = audit["partitions"]
            .as_array()
            .expect("partitions")
            .iter()
            .map(|partition| (partition["partitionId"].clone(), partition["nodeId"].clone()))
            .collect();
        assert_eq!(places, [(json!(1), json!(1)), (json!(2), json!(0))]);
        assert_eq!(failing_positions(audit), [(2, 7)].into());
    }
}
