//! Erases the documents of deleted instances.
//!
//! A document belongs to the instance that its metadata names, and to every instance whose variables refer to it. It is
//! deleted with the last of them, unless a cluster variable refers to it. Only a deletion that a view has seen counts: an
//! instance that is merely not found may be about to be imported. Every replica does this, so none depends on another.

use std::io;
use std::sync::{Arc, Weak};

use skep_documents::{Documents, Error, Header};
use skep_engine::read::{ClusterVariableField, Condition, Search, StateQuery, StateResult, Test};
use skep_protocol::PartitionId;
use skep_view::{DocumentQuery, View, ViewQuery, ViewRequest};

use super::{Obstacle, Pass};
use crate::limits::{DOCUMENT_QUERY_TIMEOUT, DOCUMENTS_ERASED_AT_ONCE};
use crate::node::RunningNode;

fn text(error: impl std::fmt::Display) -> Obstacle {
    error.to_string()
}

/// Calls the store on a blocking thread. The second argument is dead once the future is dropped.
async fn call<T: Send + 'static>(
    store: &Documents,
    work: impl FnOnce(&Documents, Weak<()>) -> Result<T, Error> + Send + 'static,
) -> Result<T, Obstacle> {
    let (store, alive) = (store.clone(), Arc::new(()));
    let wanted = Arc::downgrade(&alive);
    tokio::task::spawn_blocking(move || work(&store, wanted)).await.map_err(text)?.map_err(text)
}

impl Pass {
    /// Returns whether there were deleted instances.
    pub(super) async fn erase_documents(
        &self,
        view: &View,
        replicas: &[(PartitionId, u64)],
    ) -> Result<bool, Obstacle> {
        let mut deleted = Vec::new();
        for (id, _) in replicas {
            deleted.extend(view.deleted_instances(*id).await.map_err(text)?.map(|it| (*id, it)));
        }
        if let Some(store) = self.documents.as_ref().filter(|_| !deleted.is_empty()) {
            let deleted = deleted.clone();
            let named = call(store, move |store, wanted| {
                let is_deleted = |key: i64| {
                    let (key, partition) = (
                        key.cast_unsigned(),
                        skep_protocol::key::partition_of(key.cast_unsigned()),
                    );
                    let instances = deleted.iter().find(|(id, _)| *id == partition);
                    instances
                        .map_or(Ok(false), |(_, it)| it.contains(key).map_err(io::Error::other))
                };
                Ok(store.of_instances(is_deleted, || wanted.strong_count() == 0)?)
            });
            self.delete_unused(store, named.await?).await?;
        }
        for (_, instances) in &deleted {
            loop {
                let (keys, mut references) = instances.first().await.map_err(text)?;
                if keys.is_empty() {
                    break;
                }
                if let Some(store) = &self.documents {
                    references.sort_by(|a, b| {
                        (&a.id, &a.hash, &a.tenant).cmp(&(&b.id, &b.hash, &b.tenant))
                    });
                    references.dedup();
                    let now_ms = self.node()?.clock.clock().now_ms();
                    let headers = call(store, move |store, wanted| {
                        let references =
                            references.iter().take_while(|_| wanted.strong_count() > 0);
                        references
                            .filter_map(|it| {
                                store.referenced(&it.id, &it.hash, &it.tenant, now_ms).transpose()
                            })
                            .collect()
                    });
                    self.delete_unused(store, headers.await?).await?;
                }
                instances.forget(keys).await.map_err(text)?;
            }
        }
        Ok(!deleted.is_empty())
    }

    /// Deletes those of some documents that nothing keeps.
    async fn delete_unused(
        &self,
        store: &Documents,
        mut headers: Vec<Header>,
    ) -> Result<(), Obstacle> {
        headers.retain(|it| !it.metadata.is_kept());
        for some in headers.chunks(DOCUMENTS_ERASED_AT_ONCE) {
            let (node, mut unused) = (RunningNode(self.node()?), some.to_vec());
            for partition in 1..=node.partitions() {
                retain_unreferenced(&node, partition, &mut unused).await?;
            }
            retain_outside_cluster_variables(&node, &mut unused).await?;
            drop(node);
            let deleted = call(store, move |store, _| {
                let mut count = 0;
                for header in &unused {
                    match store.delete_found(header) {
                        // Another replica was first.
                        Err(Error::NotFound(_)) => {}
                        deleted => count += deleted.map(|()| 1)?,
                    }
                }
                Ok(count)
            });
            metrics::counter!("skep_erasure_documents_total").increment(deleted.await?);
        }
        Ok(())
    }
}

/// Keeps those of some documents that belong to no instance of a partition.
async fn retain_unreferenced(
    node: &RunningNode,
    partition: PartitionId,
    headers: &mut Vec<Header>,
) -> Result<(), Obstacle> {
    let instance =
        |it: &Header| it.metadata.process_instance_key.and_then(|key| u64::try_from(key).ok());
    let ids = headers.iter().map(|it| it.id.clone()).collect();
    let query = DocumentQuery { ids, instances: headers.iter().filter_map(instance).collect() };
    let request = ViewRequest { position: 0, question: Some(ViewQuery::Documents(query)) };
    let failed =
        |reason: String| format!("cannot ask partition {partition} for references: {reason}");
    let found = node
        .search(partition, request, DOCUMENT_QUERY_TIMEOUT)
        .await
        .map_err(text)
        .map_err(failed)?;
    match found.problem {
        Some(problem) => return Err(failed(problem.reason)),
        None if found.is_stale => return Err(failed("it has no leader".to_owned())),
        None => {}
    }
    headers.retain(|header| {
        let is_referenced = found.references.iter().any(|it| {
            it.id == header.id
                && (it.hash.is_empty() || it.hash == header.content_hash)
                && (header.tenants.is_empty() || header.tenants.contains(&it.tenant))
        });
        !is_referenced && instance(header).is_none_or(|it| !found.keys.contains(&it))
    });
    Ok(())
}

/// Keeps those of some documents whose hash is in no cluster variable.
async fn retain_outside_cluster_variables(
    node: &RunningNode,
    headers: &mut Vec<Header>,
) -> Result<(), Obstacle> {
    let failed =
        |reason: String| format!("cannot search the cluster variables for references: {reason}");
    while !headers.is_empty() {
        let condition = Condition {
            field: ClusterVariableField::Value.into(),
            test: Test::Phrase.into(),
            operands: headers.iter().map(|it| it.content_hash.as_str().into()).collect(),
            ..Condition::default()
        };
        let query = StateQuery::ClusterVariables(Search {
            conditions: vec![condition],
            limit: 1,
            ..Search::default()
        });
        let found =
            node.read(1, query, DOCUMENT_QUERY_TIMEOUT).await.map_err(text).map_err(failed)?;
        let StateResult::ClusterVariables(page) = found else {
            return Err(failed("an unexpected response".to_owned()));
        };
        let Some(value) = page.rows.first().map(|it| it.json.to_lowercase()) else { break };
        if headers.extract_if(.., |it| value.contains(&it.content_hash)).count() == 0 {
            return Err(failed("a match has none of them".to_owned()));
        }
    }
    Ok(())
}
