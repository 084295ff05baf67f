//! Warnings about connectors: without a runtime, their elements wait for ever.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::{Value, json};
use skep_bpmn::Violation;
use skep_bpmn::connectors::usages;
use skep_client::Client;
use skep_rest_model::connectors::Connector;
use skep_terminal::http::typed;

use super::ModelFile;
use crate::search::search_history;

/// The connectors of a deployed process, each with its JSON; none if the server does not report them.
pub(crate) async fn of_definition(client: &Client, key: impl Serialize) -> Vec<(Connector, Value)> {
    let filter = json!({"processDefinitionKey": key});
    let found = search_history(client, "connectors", &filter, Value::Null, 1).await;
    let items = found.unwrap_or_default().items.into_iter();
    items.filter_map(|json| Some((typed(&json).ok()?, json))).collect()
}

/// Warns of invalid settings, and of each type that is not `served`, at its first element in a file.
pub(crate) fn warn(files: &mut [ModelFile], served: &BTreeSet<String>) {
    for file in files.iter_mut().filter(|it| it.trial.refusals.is_empty()) {
        let mut known = served.clone();
        for usage in &file.connectors {
            let advice = known.insert(usage.connector_type.clone()).then(|| usage.advice());
            let invalid = skep_connectors::check(usage).err();
            file.trial.warnings.extend(
                advice
                    .into_iter()
                    .chain(invalid)
                    .map(|reason| Violation { reason, ..usage.place.clone() }),
            );
        }
    }
}

/// Like [`warn`], after querying which connectors the server provides for the deployed `resources`.
pub(crate) async fn warn_unserved(client: &Client, files: &mut [ModelFile], resources: &[Value]) {
    let processes = resources.iter().filter(|it| it["kind"] == "process");
    let keys: BTreeMap<_, _> =
        processes.filter_map(|it| Some((it["id"].as_str()?, &it["key"]))).collect();
    // One process for each type is enough.
    let usages = files.iter().flat_map(|it| &it.connectors);
    let samples: BTreeMap<_, _> = usages
        .filter_map(|it| Some((it.connector_type.clone(), keys.get(&*it.process_id)?)))
        .collect();
    let mut served = BTreeSet::new();
    for (name, key) in samples {
        let connectors = of_definition(client, key).await;
        if connectors
            .iter()
            .any(|(it, _)| it.r#type == name && (it.is_served || it.is_misconfigured))
        {
            served.insert(name);
        }
    }
    warn(files, &served);
    for file in files {
        for usage in &file.connectors {
            // Only the server knows of a taken path or a missing secret.
            let is_valid = usage.inbound.is_some() && skep_connectors::check(usage).is_ok();
            let Some(key) = keys.get(&*usage.process_id).filter(|_| is_valid) else { continue };
            for (item, _) in of_definition(client, key).await {
                if item.element_id == usage.place.element_id && item.is_misconfigured {
                    let reason = item.advice;
                    file.trial.warnings.push(Violation { reason, ..usage.place.clone() });
                }
            }
        }
    }
}

pub(super) fn read(content: &[u8]) -> Vec<skep_bpmn::connectors::Usage> {
    usages(&skep_text::xml(content).unwrap_or_default())
}
