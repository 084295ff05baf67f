//! The jobs of a converted file.

use std::path::{Path, PathBuf};

use serde::Serialize;
use skep_xml::{ZEEBE, nearest_id, shorten};

use crate::xml;

/// A task or a listener that needs a job worker.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Worker {
    /// The type of its jobs.
    pub job_type: String,
    /// The converted file.
    pub file: PathBuf,
    /// The line in that file, from 1.
    pub line: usize,
    /// The element.
    pub element_id: String,
    /// What did its work in Camunda 7, such as "class com.example.Pay".
    pub replaces: String,
}

pub(crate) fn of(file: &Path, text: &str) -> Vec<Worker> {
    let Some(document) = xml::read(text) else { return Vec::new() };
    let (mut workers, mut line, mut at) = (Vec::new(), 1, 0);
    for node in document.descendants().filter(|it| it.tag_name().namespace() == Some(ZEEBE)) {
        let (role, holder) = match (xml::name(node), node.attribute("eventType"), node.parent()) {
            ("taskDefinition", _, Some(list)) => (String::new(), list),
            ("executionListener" | "taskListener", Some(event), _) => {
                (format!("{event} listener: "), node)
            }
            _ => continue,
        };
        let headers = holder.children().filter(|it| it.has_tag_name((ZEEBE, "taskHeaders")));
        let code = headers.flat_map(|it| it.children()).find_map(|header| {
            match (header.attribute("key")?, header.attribute("value")?) {
                ("script", _) => Some("the script in its header".to_owned()),
                (key @ ("class" | "delegateExpression" | "expression" | "resource"), value) => {
                    Some(format!("{key} {}", shorten(value)))
                }
                _ => None,
            }
        });
        line += text[at..node.range().start].matches('\n').count();
        at = node.range().start;
        workers.push(Worker {
            job_type: node.attribute("type").unwrap_or_default().to_owned(),
            file: file.to_owned(),
            line,
            element_id: nearest_id(node).to_owned(),
            replaces: role + code.as_deref().unwrap_or("external task"),
        });
    }
    workers
}
