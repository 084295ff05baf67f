//! Counts each process instance once for every element that it has visited, in the leaf of the instance.
//!
//! The *tally* of an instance counts its element instances by element and state. A leaf has the sum of the signs of its
//! tallies. The tallies of running instances are cached, so that a step does not read all earlier ones.

use std::collections::BTreeMap;

use rusqlite::{Connection, OptionalExtension};
use skep_protocol::ElementType;

use super::changes::Change;
use super::source::INSTANCES;
use super::summary::{Counters, Label, Visit};
use super::{Leaf, number_element};
use crate::entity::state::ElementState;
use crate::limits::ZONE_KEY_BITS;

/// The changes of process and element instances in one transaction, each with the key of its process instance.
#[derive(Default)]
pub(super) struct Changes {
    events: Vec<(i64, Event)>,
    /// The highest key of an element instance before the transaction, if that is known.
    pub(super) last_element: Option<i64>,
}

#[derive(Clone, Copy)]
enum Event {
    Instance { leaf: Leaf, is_added: bool },
    Element { number: u32, visits: &'static [Visit], sign: i8 },
}

/// What an element instance with this state and type counts as.
fn visits((state, kind): (Option<i64>, Option<i64>)) -> &'static [Visit] {
    let is = |wanted: ElementState| state == Some(wanted.number().into());
    match kind == Some(ElementType::MultiInstanceBody as i64) {
        true if is(ElementState::Active) => &[Visit::Any, Visit::Open],
        false if is(ElementState::Active) => &[Visit::Any, Visit::Open, Visit::Active],
        false if is(ElementState::Completed) => &[Visit::Any, Visit::Completed],
        false if is(ElementState::Terminated) => &[Visit::Any, Visit::Canceled],
        _ => &[Visit::Any],
    }
}

fn count(tally: &mut Counters, number: u32, visits: &[Visit], sign: i64) {
    visits.iter().for_each(|visit| tally.add(Label::of_element(number, *visit), sign));
}

/// What a transaction has done to one instance.
#[derive(Default)]
struct Instance {
    /// Its leaf before and after; `None` while it has no row.
    leaves: [Option<Leaf>; 2],
    /// The change of its tally.
    delta: Counters,
}

impl Instance {
    fn read(
        &mut self,
        connection: &Connection,
        events: &[(i64, Event)],
        numbers: &[u32],
    ) -> rusqlite::Result<()> {
        self.delta.clear();
        let mut leaves = None;
        for (_, event) in events {
            match *event {
                Event::Element { number, visits, sign } => {
                    count(&mut self.delta, numbers[number as usize], visits, sign.into());
                }
                Event::Instance { leaf, is_added } => {
                    let [_, after] = leaves.get_or_insert([(!is_added).then_some(leaf), None]);
                    *after = is_added.then_some(leaf);
                }
            }
        }
        let stored = || stored_leaf(connection, events[0].0).map(|it| [it; 2]);
        self.leaves = leaves.map_or_else(stored, Ok)?;
        Ok(())
    }

    /// Moves it between the leaves, given its tally after the transaction.
    fn write(
        &self,
        connection: &Connection,
        key: i64,
        tally: &Counters,
        leaves: &mut BTreeMap<Leaf, Change>,
    ) -> rusqlite::Result<()> {
        let mut add = |leaf: Leaf, tally: &Counters, sign: i64| {
            let change = leaves.entry(leaf).or_insert_with(|| Change::new(&INSTANCES));
            tally.iter().for_each(|(label, _)| change.summary.counters.add(label, sign));
        };
        let [before, after] = self.leaves;
        if let Some(leaf) = before {
            let mut earlier = tally.clone();
            earlier.add_all(&self.delta, -1);
            add(leaf, &earlier, -1);
        }
        after.into_iter().for_each(|leaf| add(leaf, tally, 1));
        if after.is_some_and(|it| it.group.is_open) {
            let mut bytes = Vec::new();
            tally.encode(&mut bytes);
            connection
                .prepare_cached("REPLACE INTO zone_tally VALUES (?, ?)")?
                .execute((key, bytes))?;
        } else if before.is_some_and(|it| it.group.is_open) {
            connection
                .prepare_cached("DELETE FROM zone_tally WHERE instance = ?")?
                .execute([key])?;
        }
        Ok(())
    }
}

impl Changes {
    #[inline]
    pub(super) fn add_instance(&mut self, key: i64, leaf: Leaf, sign: i64) {
        self.events.push((key, Event::Instance { leaf, is_added: sign > 0 }));
    }

    /// `row` has the state and the type of the element instance.
    #[inline]
    pub(super) fn add_element(
        &mut self,
        instance: i64,
        number: u32,
        row: (Option<i64>, Option<i64>),
        sign: i64,
    ) {
        self.events
            .push((instance, Event::Element { number, visits: visits(row), sign: sign as i8 }));
    }

    /// Adds the changes of the tallies to those of the leaves. `numbers` translates the transaction's element numbers.
    pub(super) fn apply(
        mut self,
        connection: &Connection,
        numbers: &[u32],
        first_zone: i64,
        leaves: &mut BTreeMap<Leaf, Change>,
    ) -> rusqlite::Result<()> {
        self.events.retain(|(key, _)| key >> ZONE_KEY_BITS >= first_zone);
        self.events.sort_by_key(|(key, _)| *key);
        let (mut instance, mut uncached) = (Instance::default(), BTreeMap::new());
        for events in self.events.chunk_by(|one, next| one.0 == next.0) {
            let key = events[0].0;
            instance.read(connection, events, numbers)?;
            match instance.leaves {
                [None, None] => {}
                // An element has a higher key than its instance.
                [None, _] if self.last_element.is_some_and(|last| key > last) => {
                    instance.write(connection, key, &instance.delta, leaves)?;
                }
                [before, _] => match cached(connection, key, before)? {
                    Some(mut tally) => {
                        tally.add_all(&instance.delta, 1);
                        instance.write(connection, key, &tally, leaves)?;
                    }
                    None => _ = uncached.insert(key, std::mem::take(&mut instance)),
                },
            }
        }
        let mut tallies = read_tallies(connection, uncached.keys().copied())?;
        uncached.into_iter().try_for_each(|(key, instance)| {
            instance.write(connection, key, &tallies.remove(&key).unwrap_or_default(), leaves)
        })
    }
}

fn stored_leaf(connection: &Connection, key: i64) -> rusqlite::Result<Option<Leaf>> {
    connection
        .prepare_cached("SELECT definition, state, ended FROM process_instance WHERE key = ?")?
        .query_row([key], |row| Ok(Leaf::of(key, row.get(0)?, row.get(1)?, row.get(2)?)))
        .optional()
}

/// The tally before the transaction, if the instance was running then.
fn cached(
    connection: &Connection,
    key: i64,
    leaf: Option<Leaf>,
) -> rusqlite::Result<Option<Counters>> {
    if !leaf.is_some_and(|it| it.group.is_open) {
        return Ok(None);
    }
    let mut select =
        connection.prepare_cached("SELECT counts FROM zone_tally WHERE instance = ?")?;
    select.query_row([key], |row| Counters::decode(row.get_ref(0)?.as_blob()?)).optional()
}

/// Counts the stored elements of some instances. One statement decodes a block once for all of them.
fn read_tallies(
    connection: &Connection,
    keys: impl ExactSizeIterator<Item = i64>,
) -> rusqlite::Result<BTreeMap<i64, Counters>> {
    let mut tallies: BTreeMap<i64, Counters> = BTreeMap::new();
    if keys.len() == 0 {
        return Ok(tallies);
    }
    let mut select = connection.prepare_cached(
        "SELECT instance, element_id, state, kind FROM all_element WHERE instance IN (SELECT value FROM json_each(?))",
    )?;
    let mut rows = select.query([keys.collect::<serde_json::Value>().to_string()])?;
    let mut numbers: BTreeMap<String, u32> = BTreeMap::new();
    while let Some(row) = rows.next()? {
        let Some(id) = row.get_ref(1)?.as_str_or_null()? else { continue };
        let number = match numbers.get(id) {
            Some(number) => *number,
            None => *numbers.entry(id.to_owned()).or_insert(number_element(connection, id)?),
        };
        count(
            tallies.entry(row.get(0)?).or_default(),
            number,
            visits((row.get(2)?, row.get(3)?)),
            1,
        );
    }
    Ok(tallies)
}
