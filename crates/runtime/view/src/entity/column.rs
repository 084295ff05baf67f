//! The fields of an entity, and the builders that declare them.

use skep_search::FieldKind;

use super::Values;

/// A field of an entity: its name in requests and responses, its SQL, and hints for the query planner.
#[derive(Debug)]
pub(crate) struct Column {
    pub(crate) name: &'static str,
    pub(crate) kind: FieldKind,
    pub(crate) sql: &'static str,
    /// Replaces `sql` in a restricted query; `$` is the condition that a batch item is in the caller's tenants.
    pub(crate) restricted: Option<&'static str>,
    pub(crate) sorts: bool,
    pub(crate) filters: bool,
    pub(crate) shown: Shown,
    /// The value is a JSON array. A condition matches if it matches any of its strings.
    pub(crate) is_list: bool,
    /// `sql` is a whole condition, in which `$` stands for the operand.
    pub(crate) is_relation: bool,
    /// It is part of the entity's unique key.
    pub(crate) is_also_key: bool,
    /// Only the response for a single row includes it.
    pub(crate) is_detail: bool,
    /// It belongs to rows of another table. All conditions on that table must match the same row.
    pub(crate) related: Option<&'static Related>,
    /// Some values, and an indexed condition that holds for all rows that have one of them.
    pub(crate) implies: Option<(&'static [&'static str], &'static str)>,
    /// An index returns the rows in the order of this field.
    pub(crate) is_ordered: bool,
    /// An indexed condition that holds for all rows with one of some values; `$` is a query for those values.
    pub(crate) via: Option<&'static str>,
    /// Like `via`, but it holds only for open rows.
    pub(crate) open_index: Option<&'static str>,
    /// How many rows match one value.
    pub(crate) selectivity: Selectivity,
    /// It is NULL exactly for open rows, which have an index.
    pub(crate) is_end: bool,
}

/// How many rows match a condition, the most selective first. SQLite has no statistics and rates all indexes alike, so this
/// decides which ones it may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Selectivity {
    /// The rows of one key or instance, independent of the size of the history.
    Lookup,
    /// The rows that are open, have a variable with some value, or are in a batch operation.
    Subset,
    /// The rows of one model element: a fraction of the history.
    Element,
    /// Unknown.
    Any,
}

/// Semi-joins with another table. `$` stands for the conditions on its rows.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Related {
    /// Selects the related rows first, and from them the rows of the entity.
    pub(crate) collect: &'static str,
    /// Tests one row of the entity.
    pub(crate) probe: &'static str,
    /// For tables that grow with the history: the rows that `collect` would read.
    pub(crate) estimate: Option<&'static str>,
}

/// How a field appears in responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shown {
    /// It is omitted.
    No,
    /// It is never null; a missing key is -1.
    Always,
    /// A missing value is null.
    OrNull,
    /// The stored JSON, or this default.
    Json(&'static str),
    /// The stored JSON of FEEL warnings; the field is omitted if there are none.
    Warnings,
    /// A string that may be truncated, followed by the field `isTruncated`.
    Value,
}

impl Column {
    pub(crate) fn is_shown(&self, values: Values) -> bool {
        self.shown != Shown::No && (!self.is_detail || values == Values::Alone)
    }

    /// Its sort expression. Enumerations sort by name, not by number.
    pub(crate) fn sort_sql(&self) -> String {
        let FieldKind::Choice(names) = self.kind else { return self.sql.to_owned() };
        let cases =
            names.iter().enumerate().map(|(number, name)| format!("WHEN {number} THEN '{name}'"));
        format!("CASE {} {} END", self.sql, cases.collect::<Vec<_>>().join(" "))
    }

    pub(super) const fn new(name: &'static str, kind: FieldKind, sql: &'static str) -> Self {
        let sorts = !matches!(kind, FieldKind::Prose);
        Self {
            name,
            kind,
            sql,
            restricted: None,
            sorts,
            filters: true,
            shown: Shown::Always,
            is_list: false,
            is_relation: false,
            is_also_key: false,
            is_detail: false,
            related: None,
            implies: None,
            is_ordered: false,
            via: None,
            open_index: None,
            selectivity: Selectivity::Any,
            is_end: false,
        }
    }

    pub(super) const fn or_null(self) -> Self {
        Self { shown: Shown::OrNull, ..self }
    }

    pub(super) const fn json(self, missing: &'static str) -> Self {
        Self { shown: Shown::Json(missing), ..self }
    }

    pub(super) const fn list(self) -> Self {
        Self { is_list: true, ..self }
    }

    pub(super) const fn hidden(self) -> Self {
        Self { shown: Shown::No, ..self }
    }

    pub(super) const fn only_filters(self) -> Self {
        Self { sorts: false, ..self }
    }

    pub(super) const fn only_sorts(self) -> Self {
        Self { filters: false, ..self }
    }

    pub(super) const fn also_key(self) -> Self {
        Self { is_also_key: true, ..self }
    }

    pub(super) const fn detail(self) -> Self {
        Self { is_detail: true, ..self }
    }

    pub(super) const fn related(self, related: &'static Related) -> Self {
        Self { related: Some(related), sorts: false, shown: Shown::No, ..self }
    }

    pub(super) const fn implies(self, choices: &'static [&'static str], sql: &'static str) -> Self {
        Self { implies: Some((choices, sql)), ..self }
    }

    pub(super) const fn restricted(self, sql: &'static str) -> Self {
        Self { restricted: Some(sql), ..self }
    }

    pub(super) const fn ordered(self) -> Self {
        Self { is_ordered: true, ..self }
    }

    pub(super) const fn via(self, sql: &'static str) -> Self {
        Self { via: Some(sql), ..self.lookup() }
    }

    pub(super) const fn open_index(self, sql: &'static str) -> Self {
        Self { open_index: Some(sql), ..self }
    }

    pub(super) const fn lookup(self) -> Self {
        Self { selectivity: Selectivity::Lookup, ..self }
    }

    pub(super) const fn subset(self) -> Self {
        Self { selectivity: Selectivity::Subset, ..self }
    }

    pub(super) const fn end(self) -> Self {
        Self { is_end: true, ..self.or_null() }
    }

    pub(super) const fn only_shown(self) -> Self {
        Self { sorts: false, filters: false, ..self }
    }
}

pub(crate) const fn key(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Key, sql)
}

/// The key of a batch operation or of its item.
pub(super) const fn opaque_key(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::OpaqueKey, sql)
}

/// An element id, in a table that has an index on it.
pub(super) const fn element_id(sql: &'static str) -> Column {
    Column { selectivity: Selectivity::Element, ..text("elementId", sql) }
}

pub(crate) const fn text(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Text, sql)
}

pub(super) const fn time(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Time, sql)
}

pub(crate) const fn integer(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Integer, sql)
}

pub(super) const fn boolean(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Boolean, sql)
}

/// An enumeration, stored as the index of its name.
pub(super) const fn choice(
    name: &'static str,
    sql: &'static str,
    names: &'static [&'static str],
) -> Column {
    Column::new(name, FieldKind::Choice(names), sql)
}

/// A list of strings, stored as a JSON array.
pub(super) const fn texts(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::All, sql).only_filters().list().json("[]")
}

/// A filter that matches any name in a JSON array of candidates.
pub(super) const fn candidate(name: &'static str, sql: &'static str) -> Column {
    text(name, sql).list().hidden().only_filters()
}

/// The key of the root process instance.
pub(super) const fn root(sql: &'static str) -> Column {
    key("rootProcessInstanceKey", sql).or_null().only_shown()
}

/// A filter on the variables of the process instance or scope whose key the SQL yields.
pub(super) const fn variables(name: &'static str, sql: &'static str) -> Column {
    Column::new(name, FieldKind::Variables, sql).only_filters().hidden()
}

/// A filter with a list of strings, each of which must satisfy the condition as `$`.
pub(super) const fn all_match(name: &'static str, sql: &'static str) -> Column {
    Column { is_relation: true, ..texts(name, sql).hidden() }
}

/// One bound of a time range; `$` is the time in the request.
pub(crate) const fn bound(name: &'static str, sql: &'static str) -> Column {
    Column { is_relation: true, ..time(name, sql).only_filters().hidden() }
}

/// A condition that comes from the request path instead of the filter; `$` is the key in the path.
pub(crate) const fn relation(name: &'static str, sql: &'static str) -> Column {
    Column { is_relation: true, ..key(name, sql).only_shown().hidden().lookup() }
}

/// The tenant of a row, as `tenant_of!` yields it.
pub(crate) const fn tenant(sql: &'static str) -> Column {
    text("tenantId", sql)
}

/// The FEEL warnings of a row.
pub(super) const fn warnings(sql: &'static str) -> Column {
    Column { shown: Shown::Warnings, ..text("warnings", sql).only_shown() }
}
