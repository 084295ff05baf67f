//! Walks the zone maps for a search: it counts whole nodes, and reads only the leaves that may have rows of the page.

mod derived;
mod judge;
pub(super) mod knowledge;

use std::collections::BTreeMap;

use self::judge::{Judge, Matches};
use super::Context;
use super::filter::has_hidden_rows;
use super::page::{Page, Rank};
use super::range::{RangeReader, Rows};
use super::scan::Range;
use crate::error::ViewError;
use crate::limits::{NODE_COST_KEYS, SEARCH_COST_KEYS};
use crate::zone::source::Source;
use crate::zone::{self, Node, Tree};

/// A node that may have matches.
type Candidate = (Node, Matches);

/// The zones of one search, in one read transaction.
pub(super) struct Zones<'a> {
    context: Context<'a>,
    pub(super) source: &'static Source,
    /// The number of rows that it has.
    pub(super) rows: u64,
    judge: Judge<'a>,
    /// The work that is left before the search becomes a scan, in keys.
    budget: u64,
    /// The roots of the tree that suits the filter, until they are used.
    roots: Option<(Tree, Vec<Node>)>,
}

impl<'a> Zones<'a> {
    /// `None` if the source has more roots than `roots_max`.
    pub(super) fn new(
        context: Context<'a>,
        source: &'static Source,
        roots_max: usize,
    ) -> Result<Option<Self>, ViewError> {
        let judge = Judge::new(context, source)?;
        let tree = judge.tree(false);
        let Some(roots) = zone::roots(context.connection, source, tree, roots_max)? else {
            return Ok(None);
        };
        let rows = roots.iter().map(|it| it.summary.count.cast_unsigned()).sum();
        let (budget, roots) = (skep_env::knob!(SEARCH_COST_KEYS), Some((tree, roots)));
        Ok(Some(Self { context, source, rows, judge, budget, roots }))
    }

    /// False if that exceeds the budget.
    pub(super) fn spend(&mut self, cost: u64) -> bool {
        self.budget = self.budget.saturating_sub(cost);
        self.budget > 0
    }

    fn roots(&mut self, is_sorted: bool) -> Result<Vec<Candidate>, ViewError> {
        let tree = self.judge.tree(is_sorted);
        let roots = match self.roots.take_if(|(known, _)| *known == tree) {
            Some((_, roots)) => Some(roots),
            None => zone::roots(self.context.connection, self.source, tree, usize::MAX)?,
        };
        self.candidates(roots.unwrap_or_default())
    }

    fn children(&mut self, node: &Node) -> Result<Vec<Candidate>, ViewError> {
        let children = zone::children(self.context.connection, self.source, node.id)?;
        self.spend(children.len() as u64 * NODE_COST_KEYS);
        self.candidates(children)
    }

    fn candidates(&mut self, nodes: Vec<Node>) -> Result<Vec<Candidate>, ViewError> {
        let mut candidates = Vec::new();
        for node in nodes {
            let matches = self.judge.matches(&node)?;
            candidates.extend((matches != Matches::None).then_some((node, matches)));
        }
        Ok(candidates)
    }

    fn leaf_reader(&self) -> Result<RangeReader<'a>, ViewError> {
        RangeReader::of_ranks(self.context, Rows::InLeaf(self.source), self.source.identity)
    }

    /// The number of matches, up to the search's maximum; `None` beyond the budget.
    pub(super) fn count(&mut self) -> Result<Option<u64>, ViewError> {
        let Context { connection, entity, search, .. } = self.context;
        if search.count_max == 0 {
            return Ok(Some(0));
        }
        // Summaries include the rows that wait for the sweep.
        let is_exact = entity.owner.is_none() || !has_hidden_rows(connection)?;
        let (mut next, mut pending, mut total) = (self.roots(false)?, Vec::new(), 0);
        let mut reader = self.leaf_reader()?;
        loop {
            for (node, matches) in next.drain(..) {
                match matches.count(&node).filter(|_| is_exact) {
                    Some(count) => total += count,
                    None => pending.push(node),
                }
            }
            let Some(node) = pending.pop().filter(|_| total < search.count_max) else {
                return Ok(Some(total.min(search.count_max)));
            };
            if !node.id.is_leaf() {
                next = self.children(&node)?;
            } else if self.spend(reader.cost(node.summary.keys())) {
                reader.read_leaf(&node, |_| {
                    total += 1;
                    Ok(())
                })?;
            } else {
                return Ok(None);
            }
        }
    }

    /// Reads the leaves in the order of their best possible row, until none can improve the page. False beyond the budget.
    pub(super) fn fill(&mut self, page: &mut Page) -> Result<bool, ViewError> {
        if self.context.search.limit == 0 {
            return Ok(true);
        }
        let (mut next, mut queue) = (self.roots(true)?, BTreeMap::new());
        let mut reader = self.leaf_reader()?;
        loop {
            for (node, _) in next.drain(..) {
                let [best, worst] = self.judge.ranks(&node)?;
                if page.follows_cursor(&worst) {
                    queue.insert((best, node.id), node);
                }
            }
            let Some((_, node)) =
                queue.pop_first().filter(|((best, _), _)| page.has_room_for(best))
            else {
                return Ok(true);
            };
            if !node.id.is_leaf() {
                next = self.children(&node)?;
            } else if self.spend(reader.cost(node.summary.keys())) {
                reader.read_leaf(&node, |row| page.offer(row))?;
            } else {
                return Ok(false);
            }
        }
    }

    /// The nodes whose rows all match, and the leaves of which some may; `None` beyond the budget.
    pub(super) fn split(&mut self) -> Result<Option<[Vec<Node>; 2]>, ViewError> {
        let (mut pending, mut whole, mut partial) = (self.roots(false)?, Vec::new(), Vec::new());
        while let Some((node, matches)) = pending.pop() {
            match matches {
                Matches::All => whole.push(node),
                _ if node.id.is_leaf() => partial.push(node),
                _ if self.budget == 0 => return Ok(None),
                _ => pending.extend(self.children(&node)?),
            }
        }
        Ok(Some([whole, partial]))
    }

    /// For a scan: in each zone the range of keys that may have matches, the best one last.
    pub(super) fn ranges(mut self) -> Result<Vec<Range>, ViewError> {
        let (mut pending, mut zones) = (self.roots(false)?, BTreeMap::new());
        while let Some((node, _)) = pending.pop() {
            if !node.id.is_leaf() {
                pending.extend(self.children(&node)?);
                continue;
            }
            let ([best, _], (first, last)) = (self.judge.ranks(&node)?, node.summary.keys());
            let (rank, keys): &mut (Rank, _) =
                zones.entry(node.id.id).or_insert_with(|| (best.clone(), (first, last)));
            *keys = (first.min(keys.0), last.max(keys.1));
            if best < *rank {
                *rank = best;
            }
        }
        let mut ranges: Vec<Range> = zones.into_values().collect();
        ranges.sort_unstable_by(|one, other| other.cmp(one));
        Ok(ranges)
    }
}

#[cfg(test)]
mod tests;
