//! Elasticsearch and OpenSearch, with the indices that readers of Zeebe's exports know. Each record has an id of its own,
//! so that what is sent twice is there once.

mod bulk_response;
mod date;
mod settings;
mod template;

use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;
use skep_http::header::HeaderMap;
use skep_http::{Method, Response, StatusCode};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::http::{HttpClient, content_type, summary};
use super::{Exported, Refused, Sink, SinkError, Source, Target};
use crate::batch::Part;
use crate::filter::EXAMPLES;
use crate::limits::TEMPLATE_CHECK_MS;

pub(crate) use settings::Flavour;
use settings::Settings;

/// Writes to one cluster of a search engine. Each partition has a clone.
#[derive(Clone)]
pub(crate) struct Indexer {
    settings: Arc<Settings>,
    /// Templates and policy are there.
    is_ready: Arc<Mutex<bool>>,
    client: HttpClient,
    /// When its last bulk request got a 200.
    confirmed_at: Option<Instant>,
}

impl Target for Indexer {
    type Sink = Self;

    fn open(&self, _source: &Source) -> Self {
        self.clone()
    }
}

impl Sink for Indexer {
    fn encode(&mut self, record: &Exported<'_>, out: &mut Vec<u8>) {
        let Exported { position, timestamp_ms, value_type, partition, json, sequence } = *record;
        let index = self.settings.index(value_type, timestamp_ms);
        let action = serde_json::json!({ "index": {
            "_index": index, "_id": format!("{partition}-{position}"), "routing": partition.to_string(),
        }});
        let fields = json.strip_suffix('}').unwrap_or(json);
        // Writing to memory cannot fail.
        let _ = match sequence {
            Some(sequence) => writeln!(out, "{action}\n{fields},\"sequence\":{sequence}}}"),
            None => writeln!(out, "{action}\n{json}"),
        };
    }

    fn decode(encoded: &[u8]) -> &[u8] {
        encoded.split(|byte| *byte == b'\n').nth(1).unwrap_or_default()
    }

    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, SinkError> {
        self.make_ready().await?;
        let path = "/_bulk?filter_path=errors,items.*.status,items.*.error";
        let (headers, body) =
            (content_type("application/x-ndjson"), Bytes::copy_from_slice(part.bytes));
        let response = self.client.send(Method::POST, path, headers, body).await;
        self.confirmed_at =
            response.as_ref().is_ok_and(|it| it.status.is_success()).then(Instant::now);
        if response.is_err() {
            // The cluster may come back empty.
            *self.is_ready.lock().await = false;
        }
        bulk_response::classify(&response?)
    }

    fn retry_at(&self) -> Option<Instant> {
        self.client.retry_at
    }
}

impl Indexer {
    /// Puts policy and templates before the first record of any partition: an index that makes itself has the wrong fields.
    async fn make_ready(&mut self) -> Result<(), SinkError> {
        let (settings, readiness) = (self.settings.clone(), self.is_ready.clone());
        // Checked without the lock, so that a slow node does not block the other partitions.
        let was_ready = *readiness.lock().await;
        let is_recent = |at: Instant| at.elapsed() < Duration::from_millis(TEMPLATE_CHECK_MS);
        if was_ready
            && (self.confirmed_at.is_some_and(is_recent) || self.has_templates(&settings).await?)
        {
            return Ok(());
        }
        let mut is_ready = readiness.lock().await;
        if *is_ready && !was_ready {
            return Ok(());
        }
        *is_ready = false;
        if let Some(retention) = &settings.retention {
            let put = self.put_policy(&retention.path(), &retention.policy()).await;
            put.map_err(without_policies)?;
        }
        if settings.creates_templates {
            let path = format!("/_component_template/{}", settings.prefix);
            self.put(&path, &template::of_all(&settings)).await?;
            for payload in EXAMPLES.iter().filter(|it| settings.types.contains(&it.value_type())) {
                let name = settings.index_of_version(payload.value_type());
                let template = template::of_type(&settings, payload);
                self.put(&format!("/_index_template/{name}"), &template).await?;
            }
        }
        *is_ready = true;
        Ok(())
    }

    /// A cluster may have restarted without its templates while the exporter was idle.
    async fn has_templates(&mut self, settings: &Settings) -> Result<bool, SinkError> {
        if !settings.creates_templates {
            return Ok(true);
        }
        let path = format!("/_component_template/{}", settings.prefix);
        let known = self.get(&path).await?;
        if known.status.is_server_error() || known.status == StatusCode::TOO_MANY_REQUESTS {
            return Err(refused(&Method::GET, &path, &known));
        }
        Ok(known.status != StatusCode::NOT_FOUND)
    }

    /// OpenSearch wants to hear of the policy that is replaced.
    async fn put_policy(&mut self, path: &str, policy: &Value) -> Result<(), SinkError> {
        if self.settings.flavour == Flavour::Elasticsearch {
            return self.put(path, policy).await;
        }
        let known = self.get(path).await?;
        if known.status == StatusCode::NOT_FOUND {
            return self.put(path, policy).await;
        }
        if !known.status.is_success() {
            return Err(refused(&Method::GET, path, &known));
        }
        let known: Value = serde_json::from_slice(&known.body).unwrap_or_default();
        let (number, term) = (&known["_seq_no"], &known["_primary_term"]);
        self.put(&format!("{path}?if_seq_no={number}&if_primary_term={term}"), policy).await
    }

    async fn get(&mut self, path: &str) -> Result<Response, SinkError> {
        self.client.send(Method::GET, path, HeaderMap::new(), Bytes::new()).await
    }

    async fn put(&mut self, path: &str, body: &Value) -> Result<(), SinkError> {
        let headers = content_type("application/json");
        let response =
            self.client.send(Method::PUT, path, headers, body.to_string().into()).await?;
        if response.status.is_success() {
            return Ok(());
        }
        Err(refused(&Method::PUT, path, &response))
    }
}

/// A request without which nothing is indexed.
fn refused(method: &Method, path: &str, response: &Response) -> SinkError {
    SinkError::Unavailable(format!("{method} {path}: {}", summary(response)))
}

/// Engines without the part for policies do not know their address.
fn without_policies(error: SinkError) -> SinkError {
    match error {
        SinkError::Unavailable(reason) if reason.contains("no handler found") => {
            SinkError::Unavailable(format!(
                "retention.enabled requires ILM or ISM, which this cluster does not support: {reason}"
            ))
        }
        error => error,
    }
}

#[cfg(test)]
mod tests {
    use tokio::runtime::Handle;

    use super::*;
    use crate::arguments::{Argument, Arguments};
    use crate::batch::{Batch, BatchLimits};
    use crate::plan::Plan;
    use crate::testing::{Mock, Seen};

    fn indexer(flavour: Flavour, url: &str) -> Indexer {
        let mut arguments = Arguments::default();
        for (name, value) in [("url", url), ("retention.enabled", "true"), ("value-types", "JOB")] {
            let argument = Argument { place: name.to_owned(), value: value.to_owned() };
            arguments.add(name, argument);
        }
        let plan = Plan::take("es", "8.9.0", &mut arguments, "index.", Duration::ZERO).unwrap();
        Indexer::take(flavour, &mut arguments, &plan, Handle::current())
            .unwrap()
            .open(&Source { partition: 1, ..Source::default() })
    }

    async fn send(indexer: &mut Indexer) -> Result<Vec<Refused>, SinkError> {
        let mut batch = Batch::default();
        batch.push(1, 0, |out| out.extend_from_slice(b"{}\n{}\n"));
        batch.cut(BatchLimits { records: 1, bytes: 10 });
        indexer.send(batch.next(1).expect("a part")).await
    }

    fn lines(mock: &Mock) -> Vec<String> {
        mock.seen().into_iter().map(|seen| seen.line).collect()
    }

    #[tokio::test]
    async fn policy_and_templates_are_there_before_the_first_record() {
        let mock = Mock::start(|_| (200, r#"{"errors": false}"#));
        let mut indexer = indexer(Flavour::Elasticsearch, &mock.url);
        for _ in 0..2 {
            assert_eq!(send(&mut indexer).await, Ok(Vec::new()));
        }
        let bulk = "POST /_bulk?filter_path=errors,items.*.status,items.*.error";
        let expected = [
            "PUT /_ilm/policy/zeebe-record-retention-policy",
            "PUT /_component_template/zeebe-record",
            "PUT /_index_template/zeebe-record_job_8.9.0",
            "PUT /_index_template/zeebe-record_error_8.9.0",
            bulk,
            bulk,
        ];
        let writes = lines(&mock).into_iter().filter(|line| !line.starts_with("GET"));
        assert_eq!(writes.collect::<Vec<_>>(), expected);
        let component: Value = serde_json::from_str(&mock.seen()[1].body).expect("JSON");
        let policy = &component["template"]["settings"]["index"]["lifecycle"]["name"];
        assert_eq!(policy, "zeebe-record-retention-policy");
    }

    #[tokio::test]
    async fn opensearch_hears_of_the_policy_that_is_replaced() {
        let known = |seen: &Seen| match seen.line.starts_with("GET") {
            true => (200, r#"{"_seq_no": 7, "_primary_term": 2}"#),
            false => (200, r#"{"errors": false}"#),
        };
        for (mock, put) in [
            (Mock::start(known), "?if_seq_no=7&if_primary_term=2"),
            (
                Mock::start(|seen| {
                    (if seen.line.starts_with("GET") { 404 } else { 200 }, r#"{"errors": false}"#)
                }),
                "",
            ),
        ] {
            assert_eq!(send(&mut indexer(Flavour::OpenSearch, &mock.url)).await, Ok(Vec::new()));
            let path = "/_plugins/_ism/policies/zeebe-record-retention-policy";
            assert_eq!(lines(&mock)[..2], [format!("GET {path}"), format!("PUT {path}{put}")]);
        }
    }

    #[tokio::test]
    async fn templates_that_were_lost_meanwhile_are_made_again() {
        let mock = Mock::start(|seen| match seen.line.starts_with("GET /_component_template") {
            true => (404, "{}"),
            false => (200, r#"{"errors": false}"#),
        });
        let mut first = indexer(Flavour::Elasticsearch, &mock.url);
        assert_eq!(send(&mut first).await, Ok(Vec::new()));
        let before = lines(&mock).len();
        first.confirmed_at = Some(Instant::now() - Duration::from_millis(TEMPLATE_CHECK_MS));
        assert_eq!(send(&mut first).await, Ok(Vec::new()));
        let again = &lines(&mock)[before..];
        assert_eq!(again[0], "GET /_component_template/zeebe-record");
        assert_eq!(again[1..], lines(&mock)[..before]);
    }

    #[tokio::test]
    async fn nothing_is_indexed_without_templates() {
        let mock = Mock::start(|_| (403, "no"));
        let error = send(&mut indexer(Flavour::Elasticsearch, &mock.url)).await.unwrap_err();
        assert!(matches!(error, SinkError::Unavailable(reason) if reason.contains("403 no")));
        assert_eq!(lines(&mock).len(), 1);
    }
}
