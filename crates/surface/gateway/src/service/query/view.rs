//! Searches and lookups in the view, which has both active and ended entities.

use bytes::Bytes;
use serde_json::Value as Json;
use skep_protocol::access::Ids;
use skep_protocol::{Key, PartitionId, permission};
use skep_search::{Condition, Search, Value};
use skep_view::entity::{DECISION_INSTANCES, TASK_SNAPSHOT, TASK_VARIABLES, USER_TASKS, VARIABLES};
use skep_view::{Entity, FileQuery, SearchQuery, Values, ViewQuery};

use super::merge::{Chunk, Page, candidates, gather, scan};
use super::request::Query;
use super::{DELETED_WITH_HISTORY, by_key, not_found, one_of, parse_row};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::service::access::reads::forbidden;
use crate::service::command::FIRST_PARTITION;
use crate::service::{Scope, caveats, validate};

/// A parsed search of one entity in the view.
pub(crate) struct ViewSearch {
    entity: &'static Entity,
    query: Query,
    values: Values,
}

/// A row, and the log position of the view that returned it.
pub(crate) struct Snapshot {
    pub(crate) json: String,
    pub(crate) partition: PartitionId,
    pub(crate) position: u64,
}

impl ViewSearch {
    /// Parses a request body.
    pub(crate) fn read(entity: &'static Entity, body: &Json, values: Values) -> Result<Self> {
        let query = Query::read(body, &entity.fields(), entity.keys())?;
        Ok(Self { entity, query, values })
    }

    /// Adds the condition that a field or relation matches `key`.
    pub(crate) fn with_key(mut self, name: &str, key: i64) -> Self {
        self.query.conditions.extend(key_condition(self.entity, name, key));
        self
    }

    /// A search for the rows that have one of `keys` in a field.
    pub(super) fn of_keys(
        entity: &'static Entity,
        name: &str,
        keys: impl IntoIterator<Item = Key>,
    ) -> Result<Self> {
        let mut search = Self::read(entity, &Json::Null, Values::Cut)?;
        let unknown = || GatewayError::internal(format!("unknown field '{name}'"));
        let condition = key_condition(entity, name, 0).ok_or_else(unknown)?;
        let operands = keys.into_iter().map(|key| Value::from(key.cast_signed())).collect();
        search.query.conditions.push(Condition { operands, ..condition });
        Ok(search)
    }

    /// A search with this filter.
    pub(crate) fn of_filter(entity: &'static Entity, filter: &Json) -> Result<Self> {
        Self::read(entity, &serde_json::json!({"filter": filter}), Values::Cut)
    }

    /// Whether it has a condition on a field.
    pub(crate) fn filters_by(&self, name: &str) -> bool {
        let field = key_condition(self.entity, name, 0).map(|it| it.field);
        self.query.conditions.iter().any(|it| Some(it.field) == field)
    }

    /// Adds the conditions of another search.
    pub(crate) fn and(mut self, other: Self) -> Self {
        self.query.conditions.extend(other.query.conditions);
        self
    }

    fn request(&self, search: Search) -> SearchQuery {
        SearchQuery { entity: self.entity.name.to_owned(), search, values: self.values.into() }
    }
}

/// The condition that a field or relation matches `key`.
pub(super) fn key_condition(entity: &Entity, name: &str, key: i64) -> Option<Condition> {
    let field = entity.fields().iter().find(|field| field.name == name)?.number;
    Some(one_of(field, vec![Value::from(key)]))
}

impl Scope {
    /// The partitions whose views can hold matches.
    pub(super) fn view_partitions(
        &self,
        entity: &Entity,
        query: &Query,
    ) -> Result<Vec<PartitionId>> {
        let partitions = self.gateway().partitions()?;
        if entity.is_everywhere {
            return Ok(vec![FIRST_PARTITION]);
        }
        // -1 matches rows without such a key, which any partition may have.
        let is_local = |it: &Condition| {
            entity.is_partition_local(it.field) && !it.operands.contains(&Value::from(-1))
        };
        Ok(candidates(partitions, &query.conditions, is_local))
    }

    /// One page of matches. Partitions that fail are listed in [`Page::missing`].
    pub(crate) async fn search_view(&self, search: &ViewSearch) -> Result<Page> {
        let partitions = self.view_partitions(search.entity, &search.query)?;
        let fetch = |partition, next| self.view_chunk(partition, search.request(next));
        let page = Page::merged(&search.query, partitions, fetch).await?;
        if page.rows.is_empty() {
            caveats::check_confirmed()?;
        }
        Ok(page)
    }

    /// The JSON of all matches, without paging: for entities with few rows.
    pub(super) async fn all_in_view(
        &self,
        entity: &'static Entity,
        conditions: Vec<Condition>,
    ) -> Result<Vec<String>> {
        let mut search = ViewSearch::read(entity, &Json::Null, Values::Cut)?;
        search.query.conditions = conditions;
        let search = &search;
        let chunks = gather(self.view_partitions(entity, &search.query)?, |partition| {
            let first = Search { order: search.query.order.clone(), ..search.query.filter() };
            let fetch = move |next| self.view_chunk(partition, search.request(next));
            scan(first, fetch)
        })
        .await?;
        Ok(chunks.into_iter().flat_map(|chunk| chunk.rows).map(|row| row.json).collect())
    }

    /// The JSON of the named variables in the root scopes of these instances. Long values are truncated.
    pub(crate) async fn root_variables(
        &self,
        instances: &[&Json],
        names: &[String],
    ) -> Result<Vec<String>> {
        let filter = serde_json::json!({"scopeKey": {"$in": instances}, "name": {"$in": names}});
        self.all_matching(&VARIABLES, &filter).await
    }

    /// Like [`Scope::all_in_view`], with a filter of the REST API.
    pub(super) async fn all_matching(
        &self,
        entity: &'static Entity,
        filter: &Json,
    ) -> Result<Vec<String>> {
        self.all_in_view(entity, ViewSearch::of_filter(entity, filter)?.query.conditions).await
    }

    /// The keys of all matches; an error if there are more than `max`.
    pub(super) async fn keys_in_view(&self, search: &ViewSearch, max: usize) -> Result<Vec<Key>> {
        let keys = self.some_keys_in_view(search, max + 1).await?;
        if keys.len() > max {
            return Err(GatewayError::invalid(format!(
                "Expected a filter that matches at most {max} {}, but it matches more: narrow it, for example by \
                 startDate, and send several requests",
                search.entity.name
            )));
        }
        Ok(keys)
    }

    /// The keys of up to `limit` matches of each partition.
    pub(super) async fn some_keys_in_view(
        &self,
        search: &ViewSearch,
        limit: usize,
    ) -> Result<Vec<Key>> {
        let (query, partitions) = self.keys_query(search, limit)?;
        let query = ViewQuery::Keys(query);
        let parts =
            gather(partitions, |partition| self.read_view(partition, query.clone())).await?;
        Ok(parts.into_iter().flat_map(|part| part.keys).collect())
    }

    /// The query for up to `limit` keys, and the partitions that can have matches.
    pub(super) fn keys_query(
        &self,
        search: &ViewSearch,
        limit: usize,
    ) -> Result<(SearchQuery, Vec<PartitionId>)> {
        let limit = u32::try_from(limit).unwrap_or(u32::MAX);
        let query = search.request(Search { limit, ..search.query.filter() });
        Ok((query, self.view_partitions(search.entity, &search.query)?))
    }

    async fn view_chunk(&self, partition: PartitionId, request: SearchQuery) -> Result<Chunk> {
        let result = self.read_view(partition, ViewQuery::Search(request)).await?;
        Ok(Chunk { rows: result.rows, total: result.total, truncated: result.is_cut })
    }

    /// The JSON of the row with this key.
    pub(crate) async fn get(&self, entity: &Entity, key: i64) -> Result<String> {
        let (partition, _) = self.gateway().locate(key)?;
        Ok(self.lookup(partition, entity, Value::from(key), &key.to_string()).await?.json)
    }

    /// The row with this key. Later reads of its partition are at least as recent.
    pub(crate) async fn snapshot(&self, entity: &Entity, key: i64) -> Result<Snapshot> {
        let (partition, _) = self.gateway().locate(key)?;
        let snapshot = self.lookup(partition, entity, Value::from(key), &key.to_string()).await?;
        self.gateway().acknowledge(partition, snapshot.position);
        Ok(snapshot)
    }

    /// The JSON of a decision instance, whose key is `EVALUATION_KEY-NUMBER`.
    pub(crate) async fn decision_instance(&self, key: &str) -> Result<String> {
        let parts = key.split_once('-');
        let evaluation = parts.filter(|(_, number)| number.parse::<u32>().is_ok());
        let evaluation = evaluation.and_then(|(evaluation, _)| evaluation.parse().ok());
        let evaluation = evaluation.ok_or_else(|| {
            validate::mismatch("the key of a decision instance, as in 2251799813685249-1", key)
        })?;
        let (partition, _) = self.gateway().locate(evaluation)?;
        let found = self.lookup(partition, &DECISION_INSTANCES, Value::from(key), key).await;
        Ok(found?.json)
    }

    /// The entity with the variables of this task: its snapshot, if it has one. Fails unless the caller may read the task or
    /// its instance.
    pub(crate) async fn task_variables(&self, key: i64) -> Result<&'static Entity> {
        let task = match self.snapshot(&USER_TASKS, key).await {
            Err(error) if error.kind == ErrorKind::Forbidden => {
                let processes = self.ids(permission!(ProcessDefinition: ReadProcessInstance));
                let scope = self.with_permission(USER_TASKS.access.permission(), processes);
                scope.snapshot(&USER_TASKS, key).await
            }
            found => found,
        }?;
        let task: Json = parse_row(&task.json)?;
        Ok(if task["hasVariableSnapshot"] == true { &TASK_SNAPSHOT } else { &TASK_VARIABLES })
    }

    /// Fails if the row with this key is in the caller's tenants, but the caller lacks the permission.
    pub(super) async fn check_permission(&self, entity: &Entity, key: i64) -> Result<()> {
        if self.restriction(entity.access).is_none() {
            return Ok(());
        }
        match self.get(entity, key).await {
            Err(error) if error.kind != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// The row whose first field equals `value`. A row of another tenant is not found; one of the caller's tenants without
    /// the permission is forbidden.
    async fn lookup(
        &self,
        partition: PartitionId,
        entity: &Entity,
        value: Value,
        key: &str,
    ) -> Result<Snapshot> {
        if let Some(row) = self.find(partition, entity, value.clone()).await? {
            return Ok(row);
        }
        let permission = self.granting(entity.access.permission());
        if self.ids(permission) != Ids::All
            && self
                .with_permission(permission, Ids::All)
                .find(partition, entity, value)
                .await?
                .is_some()
        {
            return Err(forbidden(permission));
        }
        Err(not_found(entity.one, key, DELETED_WITH_HISTORY))
    }

    async fn find(
        &self,
        partition: PartitionId,
        entity: &Entity,
        value: Value,
    ) -> Result<Option<Snapshot>> {
        let (entity, search) = (entity.name.to_owned(), by_key(0, value));
        let query = SearchQuery { entity, search, values: Values::Alone.into() };
        let result = self.read_view(partition, ViewQuery::Search(query)).await?;
        let row = result.rows.into_iter().next();
        Ok(row.map(|row| Snapshot { json: row.json, partition, position: result.position }))
    }

    /// The XML of a definition.
    pub(crate) async fn definition_file(&self, entity: &Entity, key: i64) -> Result<Bytes> {
        let (partition, key) = self.gateway().locate(key)?;
        let query = FileQuery { entity: entity.name.to_owned(), key };
        let file = self.read_view(partition, ViewQuery::File(query)).await?.file;
        if file.is_none() {
            self.check_permission(entity, key.cast_signed()).await?;
        }
        file.ok_or_else(|| {
            let reason = format!("Expected {} with key '{key}', but there is none", entity.one);
            GatewayError::not_found(reason)
        })
    }
}
