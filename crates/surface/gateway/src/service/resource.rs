//! The path that resources share: job limits, cluster variables and global task listeners.
//!
//! Partition 1 takes the commands on a resource and distributes them, and only the engine's state has it. The engine
//! authorizes both commands and queries. So a resource needs no code in this layer: its routes, validation and
//! responses are one file in `transport/rest`.

use std::time::Duration;

use futures::future::join_all;
use serde_json::{Value, json};
use skep_broker_api::read::{StateQuery, StateResult};
use skep_protocol::Payload;
use skep_protocol::access::{Ids, Permission};

use super::Scope;
use super::command::FIRST_PARTITION;
use super::query::state::StateEntity;
use crate::error::{GatewayError, Result};

/// The record of a resource. [`resource!`] implements it.
pub(crate) trait Resource: Sized {
    type Intent;

    fn command(self, intent: Self::Intent) -> Payload;

    fn of_event(event: Payload) -> Option<Self>;
}

/// Implements [`Resource`] from its variant of [`Payload`], as in `resource!(JobLimit(JobLimitIntent, JobLimitRecord))`.
macro_rules! resource {
    ($variant:ident($intent:ty, $record:ty)) => {
        impl $crate::service::resource::Resource for $record {
            type Intent = $intent;

            fn command(self, intent: $intent) -> skep_protocol::Payload {
                skep_protocol::Payload::$variant(intent, self)
            }

            fn of_event(event: skep_protocol::Payload) -> Option<Self> {
                let skep_protocol::Payload::$variant(_, record) = event else { return None };
                Some(record)
            }
        }
    };
}
pub(crate) use resource;

impl Scope {
    /// Creates, changes or deletes a resource, and returns it as stored.
    pub(crate) async fn change<R: Resource>(&self, intent: R::Intent, record: R) -> Result<R> {
        let command = record.command(intent);
        let name = command.intent_name();
        let event = self.execute(FIRST_PARTITION, 0, command).await?;
        R::of_event(event.payload).ok_or_else(|| GatewayError::unexpected_response(name))
    }

    /// Like [`Scope::change`], with a scope to read the result: a caller who may make a change needs no `read` for that.
    pub(crate) async fn change_and_read<R: Resource>(
        &self,
        intent: R::Intent,
        record: R,
        read: Permission,
    ) -> Result<(R, Self)> {
        Ok((self.change(intent, record).await?, self.with_permission(read, Ids::All)))
    }

    /// The JSON of the first row that matches a filter, among those that the caller may read.
    pub(crate) async fn find_in_state<E: StateEntity>(
        &self,
        filter: Value,
    ) -> Result<Option<String>> {
        let found = self.search_state::<E>(&json!({"filter": filter})).await?.complete()?;
        Ok(found.items().next().map(str::to_owned))
    }

    /// The result of a query on every partition, from partition 1 on.
    pub(crate) async fn read_all_partitions(
        &self,
        query: StateQuery,
        timeout: Duration,
    ) -> Result<Vec<Result<StateResult>>> {
        let partitions = FIRST_PARTITION..=self.gateway().partitions()?;
        let reads: Vec<_> =
            partitions.map(|it| self.read_state(it, query.clone(), timeout)).collect();
        Ok(join_all(reads).await)
    }
}
