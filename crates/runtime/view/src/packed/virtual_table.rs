//! Presents the packed rows of a table to SQLite as a read-only virtual table.
//!
//! A row's key is its `rowid`. As an ordinary column it would get a second collation in a view, which hides its order from
//! the planner. SQLite checks every constraint again, so a scan may return more rows than match.
#![allow(unsafe_code, reason = "rusqlite's traits for virtual tables are unsafe")]

use std::borrow::Cow;
use std::cell::RefCell;
use std::ffi::{CStr, CString, c_int};
use std::rc::{Rc, Weak};

use rusqlite::types::ValueRef;
use rusqlite::vtab::IndexConstraintOp::*;
use rusqlite::vtab::{
    Context, Filters, IndexConstraint, IndexInfo, Module, VTab, VTabConnection, VTabCursor,
};
use rusqlite::{Connection, Error, ffi};

use super::block::PackedRow;
use super::scan::{Group, GroupOrder, Reader, Scan, Selection};
use super::{ELEMENT_ID, INSTANCE, Table};

/// The bits of a plan. The first five are constraints, whose arguments are passed in this order.
const BY_KEY: c_int = 1;
const BY_INSTANCE: c_int = 1 << 1;
const BY_ELEMENT_ID: c_int = 1 << 2;
const FROM_KEY: c_int = 1 << 3;
const TO_KEY: c_int = 1 << 4;
const DESCENDING: c_int = 1 << 5;
/// No packed row matches.
const EMPTY: c_int = 1 << 6;
/// The rows are ordered by this column before their key.
const INSTANCE_ORDER: c_int = 1 << 7;
const ELEMENT_ID_ORDER: c_int = 1 << 8;
const GROUPS_DESCENDING: c_int = 1 << 9;

const CONSTRAINTS: [c_int; 5] = [BY_KEY, BY_INSTANCE, BY_ELEMENT_ID, FROM_KEY, TO_KEY];

/// The plans, best first: the bits that one needs, the further ones that it uses, and its estimated rows.
const PLANS: [(c_int, c_int, i32); 6] = [
    (EMPTY, 0, 1),
    (BY_KEY, 0, 1),
    (BY_INSTANCE, FROM_KEY | TO_KEY, 10),
    (FROM_KEY | TO_KEY, 0, 100),
    (BY_ELEMENT_ID, FROM_KEY | TO_KEY, 10_000),
    (0, FROM_KEY | TO_KEY, 1_000_000),
];

pub(super) fn register(connection: &Connection, table: &'static Table) -> rusqlite::Result<()> {
    const MODULE: Module<VirtualTable> = Module::eponymous_only_module();
    connection.create_module(table.name, &MODULE, Some(table))
}

#[repr(C)]
struct VirtualTable {
    base: ffi::sqlite3_vtab,
    table: &'static Table,
    /// The connection that owns this table.
    connection: Rc<Connection>,
    /// Shared by the open cursors, which see one state of the database. SQLite opens the next cursor of a correlated
    /// subquery before it closes the last one, so the cache lasts for the statement.
    reader: RefCell<Weak<Reader>>,
}

// SAFETY: it, its `Rc`s and its cursors are only used in calls of the connection, so they move between threads together
// with it.
unsafe impl Send for VirtualTable {}

impl VirtualTable {
    /// The bit of a constraint that a scan can use.
    fn bit(&self, constraint: &IndexConstraint<'_>) -> Option<c_int> {
        let is_indexed = self.table.index.is_some();
        match (usize::try_from(constraint.column()).ok(), constraint.operator()) {
            _ if !constraint.is_usable() => None,
            (None, SQLITE_INDEX_CONSTRAINT_EQ) => Some(BY_KEY),
            (None, SQLITE_INDEX_CONSTRAINT_GT | SQLITE_INDEX_CONSTRAINT_GE) => Some(FROM_KEY),
            (None, SQLITE_INDEX_CONSTRAINT_LT | SQLITE_INDEX_CONSTRAINT_LE) => Some(TO_KEY),
            (Some(INSTANCE), SQLITE_INDEX_CONSTRAINT_EQ) if is_indexed => Some(BY_INSTANCE),
            (Some(ELEMENT_ID), SQLITE_INDEX_CONSTRAINT_EQ) if is_indexed => Some(BY_ELEMENT_ID),
            (Some(column), SQLITE_INDEX_CONSTRAINT_ISNULL) => {
                (self.table.columns.get(column) == Some(&"ended")).then_some(EMPTY)
            }
            _ => None,
        }
    }
}

/// The bits of the order that a query wants, if a scan can provide it.
fn order(info: &IndexInfo, can_group: bool) -> Option<c_int> {
    let mut bits = 0;
    for term in info.order_bys() {
        let descending = |bit| if term.is_order_by_desc() { bit } else { 0 };
        bits = match usize::try_from(term.column()) {
            // The key is unique, so later terms have no effect.
            Err(_) => return Some(bits | descending(DESCENDING)),
            _ if bits != 0 || !can_group => return None,
            Ok(INSTANCE) => INSTANCE_ORDER | descending(GROUPS_DESCENDING),
            Ok(ELEMENT_ID) => ELEMENT_ID_ORDER | descending(GROUPS_DESCENDING),
            Ok(_) => return None,
        };
    }
    (bits != 0).then_some(bits)
}

// SAFETY: the struct is `repr(C)`, and begins with `sqlite3_vtab`.
unsafe impl VTab for VirtualTable {
    type Aux = &'static Table;
    type Cursor<'a> = Cursor;

    fn connect(
        owner: &mut VTabConnection,
        table: Option<&Self::Aux>,
        _module: &str,
        _database: &str,
        _name: &str,
        _arguments: &[&str],
    ) -> rusqlite::Result<(Cow<'static, CStr>, Self)> {
        let table = *table.ok_or_else(|| Error::ModuleError("it has no table".to_owned()))?;
        // SAFETY: SQLite disconnects a virtual table, which finalizes its statements, before it closes the connection.
        // This wrapper does not close the handle.
        let connection = Rc::new(unsafe { Connection::from_handle(owner.handle()) }?);
        let columns = table.columns.iter().zip(0..).map(|(name, index)| {
            let is_text = table.layout.texts >> index & 1 == 1;
            format!("{name} {}", if is_text { "TEXT" } else { "INTEGER" })
        });
        let sql = format!("CREATE TABLE x ({})", columns.collect::<Vec<_>>().join(", "));
        let base = ffi::sqlite3_vtab::default();
        Ok((
            CString::new(sql)?.into(),
            Self { base, table, connection, reader: RefCell::default() },
        ))
    }

    fn best_index(&self, info: &mut IndexInfo) -> rusqlite::Result<bool> {
        let bits: Vec<_> = info.constraints().map(|it| self.bit(&it)).collect();
        let usable = bits.iter().flatten().fold(0, |all, bit| all | bit);
        let best = PLANS.into_iter().find(|(needed, ..)| usable & needed == *needed);
        let (needed, further, rows) = best.unwrap_or_default();
        let mut plan = usable & (needed | further);
        let used = CONSTRAINTS.into_iter().filter(|bit| plan & bit != 0);
        for (index, argument) in
            used.filter_map(|bit| bits.iter().position(|it| *it == Some(bit))).zip(1..)
        {
            info.constraint_usage(index).set_argv_index(argument);
        }
        if let Some(order) = order(info, needed == 0 && self.table.index.is_some()) {
            plan |= order;
            info.set_order_by_consumed(true);
        }
        info.set_idx_num(plan);
        info.set_estimated_rows(rows.into());
        info.set_estimated_cost(rows.into());
        Ok(true)
    }

    fn open(&self) -> rusqlite::Result<Cursor> {
        let new = || Rc::new(Reader::new(self.connection.clone(), self.table));
        let reader = self.reader.borrow().upgrade().unwrap_or_else(new);
        self.reader.replace(Rc::downgrade(&reader));
        Ok(Cursor { base: ffi::sqlite3_vtab_cursor::default(), reader, scan: Scan::default() })
    }
}

#[repr(C)]
struct Cursor {
    base: ffi::sqlite3_vtab_cursor,
    reader: Rc<Reader>,
    scan: Scan,
}

impl Cursor {
    fn row(&self) -> rusqlite::Result<PackedRow<'_>> {
        self.scan.row().ok_or_else(|| Error::ModuleError("the cursor is at its end".to_owned()))
    }
}

// SAFETY: the struct is `repr(C)`, and begins with `sqlite3_vtab_cursor`.
unsafe impl VTabCursor for Cursor {
    fn filter(
        &mut self,
        plan: c_int,
        _: Option<&CStr>,
        values: &Filters<'_>,
    ) -> rusqlite::Result<()> {
        let (mut group, mut low, mut high) = (None, i64::MIN, i64::MAX);
        let mut is_empty = plan & EMPTY != 0;
        for pair in CONSTRAINTS.into_iter().filter(|bit| plan & bit != 0).zip(values.iter()) {
            match pair {
                (_, ValueRef::Null) => is_empty = true,
                (BY_KEY, ValueRef::Integer(key)) => (low, high) = (key, key),
                (BY_INSTANCE, ValueRef::Integer(key)) => group = Some(Group::Instance(key)),
                (BY_ELEMENT_ID, ValueRef::Text(id)) => {
                    group = str::from_utf8(id).ok().map(|id| Group::ElementId(id.to_owned()));
                }
                (FROM_KEY, ValueRef::Integer(key)) => low = key,
                (TO_KEY, ValueRef::Integer(key)) => high = key,
                // SQLite converts a value of another type when it compares.
                _ => {}
            }
        }
        self.scan = Scan::default();
        if !is_empty {
            let order = (plan & (INSTANCE_ORDER | ELEMENT_ID_ORDER) != 0).then_some(GroupOrder {
                is_by_instance: plan & INSTANCE_ORDER != 0,
                is_descending: plan & GROUPS_DESCENDING != 0,
            });
            let (bounds, is_descending) = ((low, high), plan & DESCENDING != 0);
            self.scan = Scan::new(&self.reader, Selection { bounds, is_descending, group, order })?;
        }
        Ok(())
    }

    fn next(&mut self) -> rusqlite::Result<()> {
        self.scan.advance(&self.reader)
    }

    fn eof(&self) -> bool {
        self.scan.row().is_none()
    }

    fn column(&self, context: &mut Context, column: c_int) -> rusqlite::Result<()> {
        let value = self.row()?.value(column.cast_unsigned() as usize);
        context.set_result(value)
    }

    fn rowid(&self) -> rusqlite::Result<i64> {
        self.row().map(PackedRow::key)
    }
}
