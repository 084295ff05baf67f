//! Searches of entities, page by page.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use skep_client::Client;
use skep_client::search_proto::{MissingPartition, SearchRequest};
use skep_rest_model::Key;
use skep_rest_model::search::{ElementInstance, SearchResult, WaitState};
use skep_terminal::http::typed;

use crate::failure::Failure;
use crate::limits::SEARCH_PAGE_MAX;
use crate::output::note;

/// Most active elements that are read for their IDs: further ones are usually instances of the same few elements.
const ELEMENTS_MAX: usize = 10_000;

/// Why a result may lack rows, although all partitions have responded.
#[derive(Default, serde::Deserialize)]
#[serde(default)]
struct Warnings {
    warnings: Vec<String>,
}

/// The result of a search.
#[derive(Debug, Default)]
pub(crate) struct Found {
    pub(crate) items: Vec<Value>,
    /// The number of matches, up to the server's count limit.
    pub(crate) total: usize,
    /// Whether the count reached that limit.
    pub(crate) has_more: bool,
    /// The partitions that did not respond.
    pub(crate) missing: Vec<MissingPartition>,
}

/// Searches the current state with a filter of the REST API, and returns at most `max` items. The result is partial
/// while a partition is unavailable.
pub(crate) async fn search(
    client: &Client,
    entity: &str,
    filter: &Value,
    sort: &str,
    max: usize,
) -> Result<Found, Failure> {
    pages(client, entity, filter, json!([{ "field": sort }]), max, false).await
}

/// Like [`search`], in the history, which includes ended entities.
pub(crate) async fn search_history(
    client: &Client,
    entity: &str,
    filter: &Value,
    sort: Value,
    max: usize,
) -> Result<Found, Failure> {
    pages(client, entity, filter, sort, max, true).await
}

async fn pages(
    client: &Client,
    entity: &str,
    filter: &Value,
    sort: Value,
    max: usize,
    history: bool,
) -> Result<Found, Failure> {
    let mut found = Found::default();
    let mut after = None::<String>;
    // A response has a size limit, so a page may have fewer items than requested.
    loop {
        let query = json!({
            "filter": filter,
            "sort": sort,
            "page": {"limit": (max - found.items.len()).min(SEARCH_PAGE_MAX), "after": after},
        });
        let (entity, query) = (entity.to_owned(), query.to_string());
        let request = SearchRequest { entity, query, partial: true, history };
        let page = client.search(request).await?;
        let result: SearchResult = serde_json::from_str(&page.answer).map_err(|error| {
            Failure::Local(format!("the response is no search result: {error}"))
        })?;
        let before = found.items.len();
        if before == 0 {
            let Warnings { warnings } = serde_json::from_str(&page.answer).unwrap_or_default();
            warnings.iter().for_each(|it| note!("warning: {it}"));
        }
        found.items.extend(result.items);
        found.total = usize::try_from(result.page.total_items).unwrap_or_default();
        found.has_more = result.page.has_more_total_items;
        found.missing = page.missing;
        let is_all = found.items.len() >= max || !found.is_truncated();
        if is_all {
            return Ok(found);
        }
        if found.items.len() == before {
            // The last page gives the exact total, also beyond the server's count limit.
            return Ok(Found { total: before, has_more: false, ..found });
        }
        after = result.page.end_cursor;
    }
}

/// IDs of the active elements of an instance, including joins with waiting tokens. Only Skep supports this query.
pub(crate) async fn active_elements(client: &Client, key: i64) -> Result<Vec<String>, Failure> {
    let filter = json!({"processInstanceKey": key.to_string(), "state": "ACTIVE"});
    let found =
        search(client, "element-instances", &filter, "elementInstanceKey", ELEMENTS_MAX).await?;
    let elements = found.rows::<ElementInstance>()?.into_iter().filter(|it| it.r#type != "PROCESS");
    let joins = search_joins(client, Key(key), ELEMENTS_MAX).await.rows::<WaitState>()?;
    let ids = elements.map(|it| it.element_id).chain(joins.into_iter().map(|it| it.element_id));
    Ok(ids.map(String::from).collect())
}

/// The wait states of the joins at which tokens of an instance wait; empty if the partition does not respond.
pub(crate) async fn search_joins(client: &Client, instance_key: Key, max: usize) -> Found {
    let gateways = json!({"$in": ["PARALLEL_GATEWAY", "INCLUSIVE_GATEWAY"]});
    let filter = json!({"processInstanceKey": instance_key, "elementType": gateways});
    let found = search(client, "wait-states", &filter, "elementInstanceKey", max).await;
    Found { missing: Vec::new(), ..found.unwrap_or_default() }
}

/// An element's ID, with its name if that differs.
pub(crate) fn named(id: &str, name: &str) -> String {
    if name.is_empty() || name == id { id.to_owned() } else { format!("{id} ({name})") }
}

/// Parses `--max`, which is limited to one page.
pub(crate) fn parse_max(text: &str) -> Result<usize, String> {
    let number = text.parse().ok().filter(|number| (1..=SEARCH_PAGE_MAX).contains(number));
    number.ok_or_else(|| format!("expected a number from 1 to {SEARCH_PAGE_MAX}"))
}

impl Found {
    /// The items in their typed form.
    pub(crate) fn rows<T: DeserializeOwned>(&self) -> Result<Vec<T>, Failure> {
        self.items.iter().map(typed).collect()
    }

    /// Adds the missing partitions of a search that this one's filter depends on.
    pub(crate) fn also_missing(mut self, missing: Vec<MissingPartition>) -> Self {
        for one in missing {
            if self.missing.iter().all(|known| known.partition_id != one.partition_id) {
                self.missing.push(one);
            }
        }
        self
    }

    /// Whether more rows match than were fetched.
    pub(crate) fn is_truncated(&self) -> bool {
        self.total > self.items.len() || self.has_more
    }

    /// The number of matches, or its lower bound.
    pub(crate) fn total_text(&self) -> String {
        format!("{}{}", if self.has_more { "more than " } else { "" }, self.total)
    }

    /// The footer of a truncated list.
    pub(crate) fn rest(&self) -> Option<String> {
        self.is_truncated().then(|| {
            let (shown, total) = (self.items.len(), self.total_text());
            let raise = if shown < SEARCH_PAGE_MAX { "raise --max or " } else { "" };
            format!("\nshowing {shown} of {total}; {raise}add filters")
        })
    }

    /// Reports the partitions that did not respond, and fails if there are any.
    pub(crate) fn fail_if_missing(&self, what: &str) -> Result<(), Failure> {
        for MissingPartition { partition_id, reason } in &self.missing {
            note!("the {what} of partition {partition_id} are missing: {reason}");
        }
        match self.missing.len() {
            0 => Ok(()),
            count => Err(Failure::Unreachable(format!("{count} partition(s) did not respond"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_missing_is_a_failure() {
        assert!(Found::default().fail_if_missing("incidents").is_ok());
        let missing = vec![MissingPartition { partition_id: 2, reason: "nobody leads it".into() }];
        let found = Found { missing, ..Found::default() };
        assert_eq!(
            found.fail_if_missing("incidents").map_err(|failure| failure.exit_code()),
            Err(7)
        );
    }

    #[test]
    fn what_is_not_listed_is_counted() {
        assert_eq!(Found::default().rest(), None);
        let found = Found { total: 7, has_more: true, ..Found::default() };
        assert!(found.rest().is_some_and(|rest| rest.contains("0 of more than 7")));
    }
}
