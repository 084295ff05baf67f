//! What can be searched for: every entity with its fields, declared once.
//!
//! A field is the name in requests and answers, what it holds, and the SQL that says it. Cursors name fields by
//! their number: a new field goes to the end of its list.

mod batch_operation;
mod decision_definition;
mod decision_instance;
mod decision_requirements;
mod element_instance;
mod incident;
mod job;
mod message_correlation;
mod message_subscription;
mod process_definition;
mod process_instance;
mod resource;
pub(crate) mod state;
mod user_task;
mod variable;

use skep_search::{Field, FieldKind};

use crate::question::Values;

pub use batch_operation::{BATCH_ITEMS, BATCH_OPERATIONS};
pub use decision_definition::DECISION_DEFINITIONS;
pub use decision_instance::DECISION_INSTANCES;
pub use decision_requirements::DECISION_REQUIREMENTS;
pub use element_instance::ELEMENT_INSTANCES;
pub use incident::{INCIDENTS, OF_ELEMENT_INSTANCE, OF_PROCESS_INSTANCE};
pub use job::JOBS;
pub use message_correlation::MESSAGE_CORRELATIONS;
pub use message_subscription::MESSAGE_SUBSCRIPTIONS;
pub use process_definition::PROCESS_DEFINITIONS;
pub use process_instance::PROCESS_INSTANCES;
pub use resource::RESOURCES;
pub use user_task::USER_TASKS;
pub use variable::{EFFECTIVE_FOR_TASK, TASK_VARIABLES, VARIABLES, VISIBLE_TO_TASK};

/// Every entity.
pub const ALL: &[&Entity] = &[
    &PROCESS_DEFINITIONS,
    &PROCESS_INSTANCES,
    &ELEMENT_INSTANCES,
    &VARIABLES,
    &INCIDENTS,
    &JOBS,
    &USER_TASKS,
    &TASK_VARIABLES,
    &DECISION_DEFINITIONS,
    &DECISION_REQUIREMENTS,
    &DECISION_INSTANCES,
    &MESSAGE_SUBSCRIPTIONS,
    &MESSAGE_CORRELATIONS,
    &RESOURCES,
    &BATCH_OPERATIONS,
    &BATCH_ITEMS,
];

/// Number of the field that has alternatives in it; no database is asked about it.
pub const ALTERNATIVES: i32 = i32::MIN;

/// Something that can be searched for.
#[derive(Debug)]
pub struct Entity {
    /// Its name in paths.
    pub name: &'static str,
    /// What people call one of them.
    pub one: &'static str,
    /// Where its rows are; `FROM` of every query.
    pub(crate) from: &'static str,
    /// The first one is its key.
    pub(crate) columns: &'static [Column],
    /// Fields with keys that were made by the partition which has the row.
    pub of_its_partition: &'static [&'static str],
    /// Every partition has all of them; the first one is asked.
    pub is_everywhere: bool,
    /// Whether a filter may have alternatives.
    pub has_alternatives: bool,
}

impl Entity {
    /// What is only counted: nobody lists it.
    pub(crate) const fn counted(from: &'static str, columns: &'static [Column]) -> Self {
        Self {
            name: "",
            one: "",
            from,
            columns,
            of_its_partition: &[],
            is_everywhere: false,
            has_alternatives: false,
        }
    }

    /// The entity with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        ALL.iter().copied().find(|entity| entity.name == name)
    }

    /// What requests may name.
    #[must_use]
    pub fn fields(&self) -> Vec<Field> {
        let numbered = self.columns.iter().zip(0..);
        let fields = numbered.map(|(column, number)| Field {
            name: column.name,
            number,
            kind: column.kind,
            sorts: column.sorts,
            filters: column.filters,
        });
        let alternatives = Field::new("$or", ALTERNATIVES, FieldKind::Or).only_filters();
        fields.chain(self.has_alternatives.then_some(alternatives)).collect()
    }

    /// How many of the first fields together are different for each row.
    #[must_use]
    pub fn keys(&self) -> usize {
        1 + self.columns.iter().skip(1).take_while(|column| column.is_also_key).count()
    }

    pub(crate) fn column(&self, number: i32) -> Option<&'static Column> {
        self.columns.get(usize::try_from(number).ok()?)
    }
}

/// A field of an entity.
#[derive(Debug)]
pub(crate) struct Column {
    pub(crate) name: &'static str,
    pub(crate) kind: FieldKind,
    pub(crate) sql: &'static str,
    pub(crate) sorts: bool,
    pub(crate) filters: bool,
    pub(crate) shown: Shown,
    /// The database has a JSON array, and a condition holds when it holds for one of its texts.
    pub(crate) is_list: bool,
    /// It is no field but a relation to something with a key, for which `$` stands.
    pub(crate) is_relation: bool,
    /// Rows are different only together with this field, too.
    pub(crate) is_also_key: bool,
    /// Only the answer about one row has it.
    pub(crate) is_detail: bool,
    /// Rows of another table have it. All conditions on that table have to hold for the same row.
    pub(crate) beside: Option<&'static Related>,
    /// What holds for every row of the entity that fulfils the condition for one of these: it leads to an index.
    pub(crate) implies: Option<(&'static [&'static str], &'static str)>,
    /// Rows can be read in the order of it.
    pub(crate) is_walked: bool,
    /// An indexed condition that holds for all rows with one of some values; `$` is a query for those.
    pub(crate) led: Option<&'static str>,
    /// How many rows have one of its values.
    pub(crate) selectivity: Selectivity,
    /// It is NULL exactly for open rows, which have an index.
    pub(crate) is_end: bool,
}

/// How many rows a condition leaves, the fewest first. SQLite has no statistics and takes all indexes for equally good, so
/// this decides which ones it may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Selectivity {
    /// Those of one key or instance, however long the history is.
    Lookup,
    /// Those that are open, have a variable with a value, or are in a batch operation.
    Subset,
    /// Those of one element of a model: a share of the history.
    Element,
    /// Unknown.
    Any,
}

/// Rows of another table that belong to a row, as conditions in which `$` stands for the conditions on them.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Related {
    /// Finds those rows first, and by them the rows of the entity.
    pub(crate) collect: &'static str,
    /// Tests one row of the entity.
    pub(crate) probe: &'static str,
    /// For tables that grow with the history: the rows that `collect` would read.
    pub(crate) estimate: Option<&'static str>,
}

/// For [`Column::led`]: the process instances of the element instances `$`. A process is its own element.
macro_rules! instances_of_elements {
    () => {
        "(SELECT coalesce((SELECT instance FROM element_instance WHERE key = k.value), k.value) FROM ($) k)"
    };
}
use instances_of_elements;

/// For [`Column::led`]: the process instances with the business ids `$`.
macro_rules! instances_of_business_ids {
    () => {
        "(SELECT key FROM process_instance WHERE business_id IN ($) AND business_id != '')"
    };
}
use instances_of_business_ids;

/// How a field stands in answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shown {
    /// Not at all.
    No,
    /// There is always a value; a key that is missing is -1.
    Always,
    /// As null when there is none.
    OrNull,
    /// As the JSON that the database has, or as this when there is none.
    Json(&'static str),
    /// As a text that may be cut; a field `isTruncated` follows and says so.
    Value,
}

impl Column {
    pub(crate) fn is_shown(&self, values: Values) -> bool {
        self.shown != Shown::No && (!self.is_detail || values == Values::Alone)
    }

    const fn new(name: &'static str, kind: FieldKind, sql: &'static str) -> Self {
        let sorts = !matches!(kind, FieldKind::Prose);
        Self {
            name,
            kind,
            sql,
            sorts,
            filters: true,
            shown: Shown::Always,
            is_list: false,
            is_relation: false,
            is_also_key: false,
            is_detail: false,
            beside: None,
            implies: None,
            is_walked: false,
            led: None,
            selectivity: Selectivity::Any,
            is_end: false,
        }
    }

    const fn or_null(self) -> Self {
        Self { shown: Shown::OrNull, ..self }
    }

    const fn json(self, missing: &'static str) -> Self {
        Self { shown: Shown::Json(missing), ..self }
    }

    const fn list(self) -> Self {
        Self { is_list: true, ..self }
    }

    const fn hidden(self) -> Self {
        Self { shown: Shown::No, ..self }
    }

    const fn only_filters(self) -> Self {
        Self { sorts: false, ..self }
    }

    const fn only_sorts(self) -> Self {
        Self { filters: false, ..self }
    }

    const fn also_key(self) -> Self {
        Self { is_also_key: true, ..self }
    }

    const fn detail(self) -> Self {
        Self { is_detail: true, ..self }
    }

    const fn beside(self, related: &'static Related) -> Self {
        Self { beside: Some(related), sorts: false, shown: Shown::No, ..self }
    }

    const fn implies(self, choices: &'static [&'static str], sql: &'static str) -> Self {
        Self { implies: Some((choices, sql)), ..self }
    }

    const fn walked(self) -> Self {
        Self { is_walked: true, ..self }
    }

    const fn led(self, sql: &'static str) -> Self {
        Self { led: Some(sql), ..self.lookup() }
    }

    const fn lookup(self) -> Self {
        Self { selectivity: Selectivity::Lookup, ..self }
    }

    const fn subset(self) -> Self {
        Self { selectivity: Selectivity::Subset, ..self }
    }

    const fn end(self) -> Self {
        Self { is_end: true, ..self.or_null() }
    }

    const fn only_shown(self) -> Self {
        Self { sorts: false, filters: false, ..self }
    }
}

pub(crate) const fn key(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Key, sql)
}

/// The key of a batch operation or of its item.
const fn opaque_key(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::OpaqueKey, sql)
}

/// The id of an element in a table that has an index of them.
const fn element_id(sql: &'static str) -> Column {
    Column { selectivity: Selectivity::Element, ..text("elementId", sql) }
}

pub(crate) const fn text(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Text, sql)
}

const fn time(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Time, sql)
}

pub(crate) const fn integer(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Integer, sql)
}

const fn boolean(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Boolean, sql)
}

/// The database has the number of the name.
const fn choice(name: &'static str, sql: &'static str, names: &'static [&'static str]) -> Column {
    Column::new(name, FieldKind::Choice(names), sql)
}

/// Several texts; the database has them as a JSON array.
const fn texts(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::All, sql).only_filters().list().json("[]")
}

/// Variables of the process instance or scope whose key the SQL says.
const fn variables(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Variables, sql).only_filters().hidden()
}

/// One end of a time: `$` is the time that a request names.
pub(crate) const fn bound(name: &'static str, sql: &'static str) -> Column {
    Column { is_relation: true, ..time(name, sql).only_filters().hidden() }
}

/// What requests do not name, but paths: `$` is the key in them.
pub(crate) const fn relation(name: &'static str, sql: &'static str) -> Column {
    Column { is_relation: true, ..key(name, sql).only_shown().hidden().lookup() }
}

/// There is one tenant.
pub(crate) const fn tenant() -> Column {
    text("tenantId", "'<default>'")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_of_fields_and_entities_are_unique() {
        let entities: BTreeSet<_> = ALL.iter().map(|entity| entity.name).collect();
        assert_eq!(entities.len(), ALL.len());
        for entity in ALL {
            let names: BTreeSet<_> = entity.columns.iter().map(|column| column.name).collect();
            assert_eq!(names.len(), entity.columns.len(), "{}", entity.name);
        }
    }
}
