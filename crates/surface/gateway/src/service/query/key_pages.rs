//! Keyset pagination over the keys of all matches of a search, on all partitions at once.

use skep_protocol::{Key, NO_KEY, PartitionId};
use skep_search::{Condition, Test};
use skep_view::{SearchQuery, ViewQuery};

use super::ViewSearch;
use super::merge::gather;
use crate::error::{GatewayError, Result};
use crate::limits::SELECTION_PAGE_KEYS;
use crate::service::Scope;

/// A search, and the last key that it has returned from each partition that may have more.
pub(super) struct KeyPages {
    query: SearchQuery,
    cursors: Vec<(PartitionId, Key)>,
}

impl KeyPages {
    pub(super) fn new(scope: &Scope, search: &ViewSearch) -> Result<Self> {
        let (query, partitions) = scope.keys_query(search, SELECTION_PAGE_KEYS)?;
        Ok(Self { query, cursors: partitions.into_iter().map(|it| (it, NO_KEY)).collect() })
    }

    /// The next page of each partition, and the rest if there may be any.
    pub(super) async fn next(&self, scope: &Scope) -> Result<(Vec<Vec<Key>>, Option<Self>)> {
        let partitions = self.cursors.iter().map(|(partition, _)| *partition).collect();
        let pages = gather(partitions, |partition| self.page(scope, partition)).await?;
        let cursor = |((partition, _), page): (&(PartitionId, Key), &Vec<Key>)| {
            page.last()
                .filter(|_| page.len() >= SELECTION_PAGE_KEYS)
                .map(|last| (*partition, *last))
        };
        let cursors = Vec::from_iter(self.cursors.iter().zip(&pages).filter_map(cursor));
        let rest = (!cursors.is_empty()).then(|| Self { query: self.query.clone(), cursors });
        Ok((pages, rest))
    }

    async fn page(&self, scope: &Scope, partition: PartitionId) -> Result<Vec<Key>> {
        let after = self.cursors.iter().find(|it| it.0 == partition).map_or(NO_KEY, |it| it.1);
        let mut query = self.query.clone();
        if after != NO_KEY {
            let (test, operands) = (Test::Above as i32, vec![after.cast_signed().into()]);
            query.search.conditions.push(Condition { test, operands, ..Condition::default() });
        }
        let keys = scope.read_view(partition, ViewQuery::Keys(query)).await?.keys;
        // In any other order the next page would skip matches.
        if !std::iter::once(&after).chain(&keys).is_sorted_by(|one, next| one < next) {
            return Err(GatewayError::unexpected_response("a page of keys"));
        }
        Ok(keys)
    }
}
