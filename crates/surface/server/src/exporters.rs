//! Builds a broker's exporters, and applies pause, resume, skip and reset to them.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use skep_broker_api::ExportingState;
use skep_exporter::{Built, Records, Wish};
use skep_feed::Reader;
use skep_gateway::management::{PullRecords, Pulled};
use skep_node::{ExporterControl, RunningNode};
use skep_protocol::PartitionId;
use tokio::runtime::Handle;

use skep_config::ExporterSettings;
use skep_terminal::failure::Failure;

/// The configured exporters.
#[derive(Debug, Default)]
pub(crate) struct Exporters(Vec<Built>);

impl Exporters {
    /// Builds them on the current runtime.
    pub(crate) fn build(settings: &[ExporterSettings]) -> Result<Self, Failure> {
        let built = settings.iter().map(|settings| settings.build(&Handle::current()));
        built.collect::<Result<_, _>>().map(Self).map_err(|error| Failure::Usage(error.to_string()))
    }

    /// Their log readers, for the broker.
    pub(crate) fn readers(&self) -> impl Iterator<Item = Arc<dyn Reader>> {
        self.0.iter().map(|exporter| exporter.reader.clone())
    }

    /// The pull exporters.
    pub(crate) fn records(&self) -> Pull {
        let named = |exporter: &Built| Some((exporter.name.clone(), exporter.records.clone()?));
        Pull(self.0.iter().filter_map(named).collect())
    }

    /// Applies the operators' commands for as long as the node runs.
    pub(crate) async fn follow(self, node: RunningNode) {
        let mut known = None;
        while !self.0.is_empty() {
            let control = node.exporter_control(known.as_ref()).await;
            for exporter in &self.0 {
                exporter.control.want(wish(&control, &exporter.name));
            }
            known = Some(control);
        }
    }
}

/// Exporters of the kind `pull`, by name.
pub(crate) struct Pull(Vec<(String, Records)>);

#[async_trait]
impl PullRecords for Pull {
    async fn after(
        &self,
        exporter: Option<&str>,
        partition: PartitionId,
        (acknowledged, read): (u64, u64),
        log_end: u64,
        wait: Duration,
    ) -> Pulled {
        let mut wanted = self.0.iter().filter(|(name, _)| exporter.is_none_or(|it| it == name));
        let (Some((_, records)), None) = (wanted.next(), wanted.next()) else {
            let names: Vec<_> = self.0.iter().map(|(name, _)| name.as_str()).collect();
            return Pulled::NoExporter(if names.is_empty() {
                "No exporter of this broker has the type pull; docs/operating/exporters.md says how to add one"
                    .to_owned()
            } else {
                format!("Expected exporter= with one of these: {}", names.join(", "))
            });
        };
        let Some(end) = records.export_position(partition, log_end) else {
            return Pulled::LedElsewhere;
        };
        if read > end {
            return Pulled::BeyondEnd(end);
        }
        let lines =
            records.after(partition, skep_exporter::Cursor { acknowledged, read }, wait).await;
        lines.map_or(Pulled::LedElsewhere, Pulled::Lines)
    }
}

/// The desired state of one exporter.
fn wish(control: &ExporterControl, name: &str) -> Wish {
    let ExporterControl { exporting, is_paused } = control;
    let own = exporting.exporters.get(name).cloned().unwrap_or_default();
    Wish {
        disabled: own.disabled,
        paused: own.paused || *is_paused || exporting.state == ExportingState::Paused,
        paused_until_ms: own.paused_until_ms,
        keeps_log: exporting.state == ExportingState::SoftPaused,
        skip_to: own.skip_to,
        resets: own.resets,
    }
}

#[cfg(test)]
mod tests {
    use skep_broker_api::{DesiredExporterState, Exporting};

    use super::*;

    #[test]
    fn an_exporter_stands_still_when_anybody_wants_that() {
        let control = |state, is_paused| {
            let own = DesiredExporterState { resets: 2, ..DesiredExporterState::default() };
            let exporters = [("audit".to_owned(), own)].into();
            ExporterControl { exporting: Exporting { state, exporters }, is_paused }
        };
        let wish = |state, is_paused| wish(&control(state, is_paused), "audit");
        let goes = wish(ExportingState::Exporting, false);
        assert_eq!(goes, Wish { resets: 2, ..Wish::default() });
        assert!(wish(ExportingState::Exporting, true).paused);
        assert!(wish(ExportingState::Paused, false).paused);
        let soft = wish(ExportingState::SoftPaused, false);
        assert!(soft.keeps_log && !soft.paused);
    }
}
