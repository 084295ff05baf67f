//! Zone maps: summaries of ranges of rows, which let a search skip or count them without an index entry for each (ADR 78).
//!
//! A *zone* is a range of keys. The rows of one definition and state in it are a leaf, whose [`summary`] has their number, the
//! bounds of some fields and the elements that occur. Two [`Tree`]s merge the leaves: one by key, which also orders the start
//! dates, and one by end date. Counts are exact, and bounds may be too wide.
//!
//! [`changes`] collects what a transaction does to the rows of each [`source`], and [`store`] applies that before the commit.

pub(crate) mod backfill;
pub(crate) mod changes;
pub(crate) mod source;
mod store;
pub(crate) mod summary;
mod tally;

use rusqlite::{Connection, OptionalExtension, Row};

use self::source::Source;
use self::summary::Summary;
use crate::limits::{ZONE_FAN_OUT_BITS, ZONE_KEY_BITS, ZONE_TIME_BITS};

/// The order in which a tree merges the leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tree {
    Key,
    /// It has only the rows that have ended, and splits a zone by periods of about a minute.
    End,
}

/// The levels of both trees are numbered together, each from its roots to its leaves.
const KEY_ROOT: i64 = 0;
const KEY_LEAF: i64 = 2;
const END_ROOT: i64 = 3;
const END_LEAF: i64 = 6;

/// The rows that share a definition and a state, and are all open or all ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Group {
    /// The definition and the state; `None` if either is NULL.
    pub(crate) values: Option<(i64, i64)>,
    pub(crate) is_open: bool,
}

impl Group {
    /// The columns `definition` and `state` of the table `zone`.
    fn stored(self) -> (i64, i64) {
        let (definition, state) = self.values.unwrap_or((-1, 0));
        (definition, state << 1 | i64::from(self.is_open))
    }

    fn read(definition: i64, state: i64) -> Self {
        let values = (definition != -1).then_some((definition, state >> 1));
        Self { values, is_open: state & 1 == 1 }
    }
}

/// The rows of a group in one zone that have ended in one period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Leaf {
    zone: i64,
    period: Option<i64>,
    group: Group,
}

impl Leaf {
    fn of(key: i64, definition: Option<i64>, state: Option<i64>, ended: Option<i64>) -> Self {
        let group = Group { values: definition.zip(state), is_open: ended.is_none() };
        Self { zone: key >> ZONE_KEY_BITS, period: ended.map(|ms| ms >> ZONE_TIME_BITS), group }
    }

    /// Its nodes in the trees.
    fn nodes(self) -> impl Iterator<Item = NodeId> {
        let Self { zone: id, period, group } = self;
        let by_key = NodeId { level: KEY_LEAF, parent: id >> ZONE_FAN_OUT_BITS, group, id };
        period
            .map(|parent| NodeId { level: END_LEAF, parent, group, id })
            .into_iter()
            .chain([by_key])
    }
}

/// The place of a node in its tree. A parent sorts before its children.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct NodeId {
    level: i64,
    /// The `id` of its parent; 0 for a root.
    parent: i64,
    pub(crate) group: Group,
    /// The leading bits of the keys or end dates in it. For a leaf, its zone.
    pub(crate) id: i64,
}

impl NodeId {
    pub(crate) fn is_leaf(self) -> bool {
        [KEY_LEAF, END_LEAF].contains(&self.level)
    }

    fn parent(self) -> Option<Self> {
        let is_root = |level| [KEY_ROOT, END_ROOT].contains(&level);
        let (level, id) = (self.level - 1, self.parent);
        let parent = if is_root(level) { 0 } else { id >> ZONE_FAN_OUT_BITS };
        (!is_root(self.level)).then_some(Self { level, parent, id, ..self })
    }

    /// The parameters of [`Source::leaf_condition`].
    pub(crate) fn leaf_parameters(self) -> [Option<i64>; 4] {
        let (definition, state) = self.group.values.unzip();
        let period = (self.level == END_LEAF).then_some(self.parent);
        [definition, state, Some(self.group.is_open.into()), period]
    }
}

/// A node of a tree.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) summary: Summary,
}

impl Node {
    fn read(row: &Row<'_>, source: &Source) -> rusqlite::Result<Self> {
        let group = Group::read(row.get(2)?, row.get(3)?);
        let id = NodeId { level: row.get(0)?, parent: row.get(1)?, group, id: row.get(4)? };
        Ok(Self { id, summary: Summary::decode(row.get_ref(5)?.as_blob()?, source.bounds())? })
    }
}

const NODES: &str =
    "SELECT level, parent, definition, state, id, summary FROM zone WHERE source = ?";

/// The roots that cover every row of a source once; `None` if there are more than `max`.
pub(crate) fn roots(
    connection: &Connection,
    source: &Source,
    tree: Tree,
    max: usize,
) -> rusqlite::Result<Option<Vec<Node>>> {
    let ended = if tree == Tree::End { END_ROOT } else { KEY_ROOT };
    let sql =
        format!("{NODES} AND level IN ({KEY_ROOT}, ?2) AND level = iif(state & 1, {KEY_ROOT}, ?2)");
    let mut select = connection.prepare_cached(&sql)?;
    let roots = select.query_map((source.number, ended), |row| Node::read(row, source))?;
    let roots = roots.take(max.saturating_add(1)).collect::<rusqlite::Result<Vec<_>>>()?;
    Ok((roots.len() <= max).then_some(roots))
}

/// The children of a node that is no leaf.
pub(crate) fn children(
    connection: &Connection,
    source: &Source,
    node: NodeId,
) -> rusqlite::Result<Vec<Node>> {
    let sql = [NODES, " AND level = ? AND parent = ? AND definition = ? AND state = ?"].concat();
    let (definition, state) = node.group.stored();
    let parameters = (source.number, node.level + 1, node.id, definition, state);
    connection.prepare_cached(&sql)?.query_map(parameters, |row| Node::read(row, source))?.collect()
}

/// The number of an element id; `None` if no row has had it.
pub(crate) fn element_number(connection: &Connection, id: &str) -> rusqlite::Result<Option<u32>> {
    let mut select = connection.prepare_cached("SELECT number FROM zone_element WHERE id = ?")?;
    select.query_row([id], |row| row.get(0)).optional()
}

/// The element id that has a number.
pub(crate) fn element_id(connection: &Connection, number: u32) -> rusqlite::Result<String> {
    let mut select = connection.prepare_cached("SELECT id FROM zone_element WHERE number = ?")?;
    select.query_row([number], |row| row.get(0))
}

/// The number of an element id, which it gets if it has none.
fn number_element(connection: &Connection, id: &str) -> rusqlite::Result<u32> {
    let insert = || {
        let sql = "INSERT INTO zone_element (id) VALUES (?) RETURNING number";
        connection.prepare_cached(sql)?.query_row([id], |row| row.get(0))
    };
    element_number(connection, id)?.map_or_else(insert, Ok)
}

#[cfg(test)]
pub(crate) mod tests;
