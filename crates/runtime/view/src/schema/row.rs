//! Partial rows, and the multi-row upserts that write them.

use std::ops::Deref;

use compact_str::CompactString;
use rusqlite::types::{Assign, FromSql, FromSqlResult, ValueRef};
use rusqlite::{CachedStatement, Connection, ToSql, Transaction};

use crate::limits::ROWS_PER_STATEMENT;

/// An id, a job type or a worker name. Most are short enough to need no allocation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Id(CompactString);

impl Id {
    pub(crate) fn new(text: &str) -> Self {
        Self(CompactString::new(text))
    }
}

impl Deref for Id {
    type Target = str;

    fn deref(&self) -> &str {
        self.0.as_str()
    }
}

impl ToSql for Id {
    fn to_sql(&self, target: Assign<'_>) -> rusqlite::Result<()> {
        self.0.as_str().to_sql(target)
    }
}

impl FromSql for Id {
    fn column_result(value: ValueRef<'_>) -> FromSqlResult<Self> {
        value.as_str().map(Self::new)
    }
}

/// The type of a column.
pub(crate) trait Stored {
    const IS_TEXT: bool;

    fn value(&self) -> ValueRef<'_>;
}

macro_rules! stored {
    ($is_text:literal, $it:ident => $value:expr, for $($type:ty),*) => {$(
        impl Stored for $type {
            const IS_TEXT: bool = $is_text;

            #[inline]
            fn value(&self) -> ValueRef<'_> {
                let $it = self;
                $value
            }
        }
    )*};
}

stored!(false, it => ValueRef::Integer(i64::from(*it)), for bool, u8, i32, u32);
stored!(false, it => ValueRef::Integer(*it as i64), for u64, usize);
stored!(false, it => ValueRef::Integer(*it), for i64);
stored!(false, it => ValueRef::Blob(it), for Vec<u8>);
stored!(true, it => ValueRef::Text(it.as_bytes()), for String, Id);

/// A mask with a bit for each flag, the first in the lowest.
pub(crate) const fn mask(flags: &[bool]) -> u64 {
    match flags {
        [] => 0,
        [first, rest @ ..] => *first as u64 | mask(rest) << 1,
    }
}

/// A partial row. A column that is `None` keeps its stored value.
pub(crate) trait Row: Default {
    /// Its table.
    const TABLE: &'static str;
    /// Its columns after the key.
    const COLUMNS: &'static [&'static str];
    /// The columns that no migration creates, each with its SQL type.
    const ADDED: &'static [(&'static str, &'static str)];
    /// The [`mask`] of its text columns.
    const TEXTS: u64;

    /// The values of the columns after the key.
    fn values(&self) -> impl AsRef<[ValueRef<'_>]>;

    /// The row with these values in the columns after the key.
    fn read(values: &[ValueRef<'_>]) -> rusqlite::Result<Self>;

    /// Binds the columns after the key.
    fn bind(&self, parameters: &mut Parameters<'_>) -> rusqlite::Result<()>;

    /// Creates the [`Self::ADDED`] columns that the table lacks.
    fn add_columns(connection: &Connection) -> rusqlite::Result<()> {
        for (column, sql_type) in Self::ADDED {
            let (table, query) = (Self::TABLE, "SELECT 1 FROM pragma_table_info(?) WHERE name = ?");
            if !connection.prepare(query)?.exists([table, column])? {
                connection
                    .execute_batch(&format!("ALTER TABLE {table} ADD {column} {sql_type}"))?;
            }
        }
        Ok(())
    }

    /// The upsert statement.
    fn upsert() -> String {
        let (table, columns) = (Self::TABLE, Self::COLUMNS);
        let added =
            columns.iter().map(|it| format!("{it} = coalesce(excluded.{it}, {table}.{it})"));
        format!(
            // `OR FAIL` avoids the statement journal, except for rowid tables. An error rolls the whole transaction back.
            "INSERT OR FAIL INTO {table} (key, {}) VALUES $rows ON CONFLICT (key) DO UPDATE SET {}",
            columns.join(", "),
            added.collect::<Vec<_>>().join(", ")
        )
    }
}

/// Binds the parameters of a statement in order.
pub(crate) struct Parameters<'a> {
    statement: CachedStatement<'a>,
    bound: usize,
    /// The values that are still bound from the last execution.
    values: Vec<Bound>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bound {
    Null,
    Integer(i128),
    Other,
}

/// A value that [`Parameters`] can compare with the one that is still bound.
pub(crate) trait Parameter: ToSql {
    fn bound(&self) -> Bound {
        Bound::Other
    }
}

macro_rules! integer_parameters {
    ($($type:ty),*) => {$(
        impl Parameter for $type {
            #[inline]
            fn bound(&self) -> Bound {
                Bound::Integer(*self as i128)
            }
        }
    )*};
}

integer_parameters!(bool, u8, i32, u32, i64, u64, usize);

impl Parameter for str {}
impl Parameter for String {}
impl Parameter for Id {}
impl Parameter for Vec<u8> {}
impl Parameter for ValueRef<'_> {}

impl<T: Parameter + ?Sized> Parameter for &T {
    fn bound(&self) -> Bound {
        (**self).bound()
    }
}

impl<T: Parameter> Parameter for Option<T> {
    fn bound(&self) -> Bound {
        self.as_ref().map_or(Bound::Null, T::bound)
    }
}

impl Parameters<'_> {
    /// Binds the next parameter, unless it already has this value.
    pub(crate) fn bind(&mut self, value: &impl Parameter) -> rusqlite::Result<()> {
        let next = value.bound();
        let before = self.values.get_mut(self.bound).map(|it| std::mem::replace(it, next));
        self.bound += 1;
        if next != Bound::Other && before == Some(next) {
            return Ok(());
        }
        self.statement.raw_bind_parameter(self.bound, value)
    }
}

/// Writes rows with multi-row statements, because executing a statement costs more than a row. `sql` has `$rows` in place of
/// the values.
pub(crate) fn write<R>(
    transaction: &Transaction<'_>,
    sql: &str,
    columns: usize,
    mut rows: impl ExactSizeIterator<Item = R>,
    mut bind: impl FnMut(&mut Parameters<'_>, R) -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    for at_once in [ROWS_PER_STATEMENT, 1] {
        if rows.len() < at_once {
            continue;
        }
        let row = format!("({})", vec!["?"; columns].join(", "));
        let statement = sql.replace("$rows", &vec![row; at_once].join(", "));
        let statement = transaction.prepare_cached(&statement)?;
        // The cache clears the parameters of its statements.
        let values = vec![Bound::Null; at_once * columns];
        let mut parameters = Parameters { statement, bound: 0, values };
        while rows.len() >= at_once {
            parameters.bound = 0;
            for row in rows.by_ref().take(at_once) {
                bind(&mut parameters, row)?;
            }
            parameters.statement.raw_execute()?;
        }
    }
    Ok(())
}

/// Declares the [`Row`] of a table: its columns after the key, with their types.
///
/// `column: Type = expression` gives the column's value in a record, as `Type` or `Option<Type>`. The method `copy` sets all
/// such columns. The others depend on the event, and the fold sets them.
///
/// `#[added = "TEXT"] column: Type` adds a column to existing databases without a schema version. Earlier releases ignore
/// it, so it is null in the rows that they write. It goes to the end of the list, because blocks identify columns by position.
macro_rules! row {
    (
        $name:ident in $table:literal, from $record:ident: $source:ty;
        $($(#[added = $sql_type:literal])? $column:ident: $type:ty $(= $value:expr)?,)*
    ) => {
        #[derive(Clone, Debug, Default)]
        pub(crate) struct $name { $(pub(crate) $column: Option<$type>,)* }

        impl $name {
            pub(crate) fn copy(&mut self, $record: &$source) -> &mut Self {
                $($(self.$column = Option::from($value);)?)*
                self
            }
        }

        impl $crate::schema::row::Row for $name {
            const TABLE: &'static str = $table;
            const COLUMNS: &'static [&'static str] = &[$(stringify!($column),)*];
            const ADDED: &'static [(&'static str, &'static str)] = &[$($((stringify!($column), $sql_type),)?)*];
            const TEXTS: u64 = $crate::schema::row::mask(&[$(<$type as $crate::schema::row::Stored>::IS_TEXT,)*]);

            fn values(&self) -> impl AsRef<[rusqlite::types::ValueRef<'_>]> {
                [$(self.$column.as_ref().map_or(rusqlite::types::ValueRef::Null, $crate::schema::row::Stored::value),)*]
            }

            fn read(values: &[rusqlite::types::ValueRef<'_>]) -> rusqlite::Result<Self> {
                let [$($column,)*] = values else { return Err(rusqlite::Error::InvalidQuery) };
                Ok(Self { $($column: rusqlite::types::FromSql::column_result(*$column)?,)* })
            }

            fn bind(&self, parameters: &mut $crate::schema::row::Parameters<'_>) -> rusqlite::Result<()> {
                $(parameters.bind(&self.$column)?;)*
                Ok(())
            }
        }
    };
}
pub(crate) use row;

#[cfg(test)]
mod tests {
    use super::*;

    row! {
        Note in "note", from text: str;
        length: usize = text.len(),
        #[added = "TEXT"] content: String = text.to_owned(),
    }

    #[test]
    fn an_added_column_is_created_once_and_is_null_in_older_rows() {
        let mut connection = Connection::open_in_memory().unwrap();
        let older =
            "CREATE TABLE note (key INTEGER PRIMARY KEY, length); INSERT INTO note VALUES (1, 7)";
        connection.execute_batch(older).unwrap();
        Note::add_columns(&connection).unwrap();
        let transaction = connection.transaction().unwrap();
        write(&transaction, &Note::upsert(), 3, [2].into_iter(), |parameters, key| {
            parameters.bind(&key)?;
            Note::default().copy("new").bind(parameters)
        })
        .unwrap();
        Note::add_columns(&transaction).unwrap();
        let all = "SELECT group_concat(length || ' ' || quote(content)) FROM note";
        let rows: String = transaction.query_row(all, [], |row| row.get(0)).unwrap();
        assert_eq!(rows, "7 NULL,3 'new'");
    }
}
