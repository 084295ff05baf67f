//! Applies the changes of a transaction to the nodes of both trees.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use rusqlite::{CachedStatement, Connection, OptionalExtension, params_from_iter};

use super::changes::{Change, Changes};
use super::source::{self, INSTANCES, SOURCES, Source};
use super::summary::{Bound, Counters, Label, Summary};
use super::{NodeId, backfill, children, number_element};

pub(super) fn apply(connection: &Connection, changes: Changes) -> rusqlite::Result<()> {
    let Changes { mut leaves, elements, tally } = changes;
    if leaves.iter().all(BTreeMap::is_empty) {
        return Ok(());
    }
    let Some(first_zones) = backfill::first_zones(connection)? else { return Ok(()) };
    let mut numbers = vec![0; elements.len()];
    for (id, local) in elements {
        numbers[local as usize] = number_element(connection, &String::from_utf8_lossy(&id))?;
    }
    for (leaves, first_zone) in leaves.iter_mut().zip(&first_zones) {
        leaves.retain(|leaf, _| leaf.zone >= *first_zone);
        for Change { summary, .. } in leaves.values_mut() {
            summary.counters = renumbered(&summary.counters, &numbers);
        }
    }
    let instances = INSTANCES.number;
    tally.apply(connection, &numbers, first_zones[instances], &mut leaves[instances])?;
    let mut writer = NodeWriter::new(connection)?;
    for (source, leaves) in SOURCES.into_iter().zip(leaves) {
        let mut nodes = BTreeMap::new();
        for (leaf, change) in &leaves {
            leaf.nodes().for_each(|node| merge(&mut nodes, node, Cow::Borrowed(change)));
        }
        // Children first.
        while let Some((node, change)) = nodes.pop_last() {
            if !writer.write(source, node, &change)? {
                tracing::error!(
                    entity = source.entity.name,
                    "the view's zone maps disagree with its rows, and are built again; please report this"
                );
                debug_assert!(false, "{node:?} of {} has too few rows", source.entity.name);
                return backfill::restart(connection);
            }
            if let Some(parent) = node.parent() {
                merge(&mut nodes, parent, change);
            }
        }
    }
    Ok(())
}

/// The counters with the element numbers of the database.
fn renumbered(counters: &Counters, numbers: &[u32]) -> Counters {
    let mut result = Counters::default();
    for (label, count) in counters.iter() {
        let stored =
            label.element().map(|(it, visit)| Label::of_element(numbers[it as usize], visit));
        result.add(stored.unwrap_or(label), count);
    }
    result
}

fn merge<'a>(nodes: &mut BTreeMap<NodeId, Cow<'a, Change>>, node: NodeId, change: Cow<'a, Change>) {
    match nodes.entry(node) {
        Entry::Vacant(entry) => _ = entry.insert(change),
        Entry::Occupied(entry) => {
            let known = entry.into_mut().to_mut();
            known.summary.merge(&change.summary);
            known.erased.merge(&change.erased);
        }
    }
}

const NODE: &str = "zone WHERE source = ? AND level = ? AND parent = ? AND definition = ? AND state = ? AND id = ?";

/// The statements and the buffer that all nodes of a transaction share.
struct NodeWriter<'a> {
    connection: &'a Connection,
    select: CachedStatement<'a>,
    upsert: CachedStatement<'a>,
    bytes: Vec<u8>,
}

impl<'a> NodeWriter<'a> {
    fn new(connection: &'a Connection) -> rusqlite::Result<Self> {
        let select = connection.prepare_cached(&["SELECT summary FROM ", NODE].concat())?;
        let upsert = connection.prepare_cached("REPLACE INTO zone VALUES (?, ?, ?, ?, ?, ?, ?)")?;
        Ok(Self { connection, select, upsert, bytes: Vec::new() })
    }

    /// Changes one node. False if that removes more than it has.
    fn write(&mut self, source: &Source, node: NodeId, change: &Change) -> rusqlite::Result<bool> {
        let Self { connection, select, upsert, bytes } = self;
        let (definition, state) = node.group.stored();
        let key = (source.number, node.level, node.parent, definition, state, node.id);
        let stored = select
            .query_row(key, |row| Summary::decode(row.get_ref(0)?.as_blob()?, source.bounds()));
        let mut summary = stored.optional()?.unwrap_or_else(|| Summary::new(source.bounds()));
        summary.merge(&change.summary);
        let is_impossible = |(_, count): (Label, i64)| count < 0 || summary.count == 0;
        if summary.count < 0 || summary.counters.iter().any(is_impossible) {
            return Ok(false);
        }
        if summary.count == 0 {
            connection.prepare_cached(&["DELETE FROM ", NODE].concat())?.execute(key)?;
            return Ok(true);
        }
        if let Some((least, greatest)) = &change.erased.range
            && let Some(index) = source.erased_bound()
            && summary.bounds[index]
                .range
                .as_ref()
                .is_some_and(|it| *least <= it.0 || *greatest >= it.1)
        {
            summary.bounds[index] = tight_bound(connection, source, node, summary.keys(), index)?;
        }
        bytes.clear();
        summary.encode(bytes);
        upsert.execute((key.0, key.1, key.2, key.3, key.4, key.5, &*bytes))?;
        Ok(true)
    }
}

/// A bound of a node as its rows or its children give it.
fn tight_bound(
    connection: &Connection,
    source: &Source,
    node: NodeId,
    (first, last): (i64, i64),
    index: usize,
) -> rusqlite::Result<Bound> {
    let mut bound = Bound::default();
    if !node.is_leaf() {
        let children = children(connection, source, node)?;
        children.iter().for_each(|child| bound.merge(&child.summary.bounds[index]));
        return Ok(bound);
    }
    let Source { rows, alias, key, .. } = source;
    let (value, is_in_leaf) = (&source.facts()[source::KEY + index], source.leaf_condition(3));
    let sql = format!(
        "SELECT {value} FROM {rows} {alias} WHERE {key} BETWEEN ?1 AND ?2 AND {is_in_leaf}"
    );
    let parameters = [Some(first), Some(last)].into_iter().chain(node.leaf_parameters());
    let mut select = connection.prepare_cached(&sql)?;
    let mut rows = select.query(params_from_iter(parameters))?;
    while let Some(row) = rows.next()? {
        bound.include(row.get_ref(0)?);
    }
    Ok(bound)
}
