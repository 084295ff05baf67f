//! What every search has: conditions that rows fulfil, the order that they come in, and where a page begins.

use std::cmp::Ordering;

use super::value::{Cell, Value, is_like};

skep_protocol::messages! {
    /// A search in one table.
    pub struct Search {
        /// What every row fulfils.
        pub conditions: Vec<Condition> = 1,
        /// The order of the rows; the last field in it is different for each row.
        pub order: Vec<Order> = 2,
        /// Only rows behind this place: a value for each field of the order. Empty: from the first row on.
        pub after: Vec<Value> = 3,
        /// Rows that are wanted; an answer may have fewer and says that there are more.
        pub limit: u32 = 4,
        /// Up to how many rows that fulfil the conditions are counted, before and behind the page; 0: none.
        pub count_max: u64 = 5,
        /// When there are any of these: every row fulfils one of them, too.
        pub any: Vec<Alternative> = 6,
    }

    /// Conditions that hold together.
    pub struct Alternative {
        /// All of them.
        pub conditions: Vec<Condition> = 1,
    }

    /// What a field has to be.
    pub struct Condition {
        /// Number of the field.
        pub field: i32 = 1,
        /// How it is compared.
        pub test: i32 = 2 [enum = Test],
        /// With what: one value, or several for [`Test::In`] and [`Test::NotIn`].
        pub operands: Vec<Value> = 3,
        /// The variable whose value, as JSON, is meant; empty when the field itself is.
        pub variable: String = 4,
        /// The comparison of [`Test::Json`].
        pub json_test: i32 = 5 [enum = Test],
    }
}

/// Ways to compare.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub enum Test {
    /// One of these.
    In = 0,
    /// None of these.
    NotIn = 1,
    /// Anything.
    Exists = 2,
    /// Nothing.
    Missing = 3,
    /// More than this.
    Above = 4,
    /// This or more.
    AtLeast = 5,
    /// Less than this.
    Below = 6,
    /// This or less.
    AtMost = 7,
    /// A text like this pattern.
    Like = 8,
    /// A text that has one of these in it, in whatever letters.
    Phrase = 9,
    /// A text that has none of these in it.
    NoPhrase = 10,
    /// A text that is like this pattern or has such a word in it, in whatever letters.
    LikeWord = 11,
    /// A variable, or a path into one, is read as JSON and compared by `json_test` with sorted operands. It is a test of its
    /// own so that earlier releases reject it instead of comparing text.
    Json = 12,
}

impl Test {
    /// Whether it holds where [`Self::positive`] does not.
    #[must_use]
    pub fn is_negated(self) -> bool {
        self != self.positive()
    }

    /// The test that it negates, or itself.
    #[must_use]
    pub fn positive(self) -> Self {
        match self {
            Self::NotIn => Self::In,
            Self::Missing => Self::Exists,
            test => test,
        }
    }

    /// Whether it is one of `>`, `>=`, `<` and `<=`.
    #[must_use]
    pub fn is_ordering(self) -> bool {
        matches!(self, Self::Above | Self::AtLeast | Self::Below | Self::AtMost)
    }

    /// Whether it holds for a value that compares so with its operand; false for tests that do not compare.
    pub(crate) fn accepts(self, ordering: Ordering) -> bool {
        match self {
            Self::In => ordering.is_eq(),
            Self::Above => ordering.is_gt(),
            Self::AtLeast => ordering.is_ge(),
            Self::Below => ordering.is_lt(),
            Self::AtMost => ordering.is_le(),
            _ => false,
        }
    }
}

skep_protocol::messages! {
    /// A field that rows are ordered by.
    #[derive(Copy, Eq)]
    pub struct Order {
        /// Number of the field.
        pub field: i32 = 1,
        /// The greatest first.
        pub descending: bool = 2,
    }
}

/// Something with fields that can be compared.
pub trait Row {
    /// What a field holds.
    fn cell(&self, field: i32) -> Cell<'_>;
}

impl Search {
    /// The conditions, those of alternatives among them.
    fn all_conditions(&self) -> impl Iterator<Item = &Condition> {
        self.conditions.iter().chain(self.any.iter().flat_map(|group| &group.conditions))
    }

    /// The fields that it is about.
    pub fn fields(&self) -> impl Iterator<Item = i32> {
        let fields = self.all_conditions().map(|condition| condition.field);
        fields.chain(self.order.iter().map(|order| order.field))
    }

    /// Whether this version knows everything in it; `F` are the fields of the table.
    pub fn is_known<F: TryFrom<i32>>(&self) -> bool {
        self.fields().all(|field| F::try_from(field).is_ok())
            && self.all_conditions().all(Condition::is_known)
    }

    /// Whether a row fulfils the conditions, none of which is about a variable.
    pub fn matches(&self, row: &impl Row) -> bool {
        self.is_met(|condition| condition.holds(row.cell(condition.field)))
    }

    /// Whether the conditions are fulfilled, when `holds` says that of each.
    pub fn is_met(&self, mut holds: impl FnMut(&Condition) -> bool) -> bool {
        self.conditions.iter().all(&mut holds)
            && (self.any.is_empty()
                || self.any.iter().any(|group| group.conditions.iter().all(&mut holds)))
    }

    /// Whether a row is behind the place where the page begins.
    pub fn is_behind(&self, row: &impl Row) -> bool {
        let place = self.order.iter().zip(&self.after);
        let compared =
            place.map(|(order, value)| directed(*order, row.cell(order.field), value.cell()));
        self.after.is_empty() || first_difference(compared) == Ordering::Greater
    }
}

impl Condition {
    /// Whether this version knows its test.
    #[must_use]
    pub fn is_known(&self) -> bool {
        Test::try_from(self.test).is_ok() && Test::try_from(self.json_test).is_ok()
    }

    /// Whether a field that holds this fulfils the condition.
    #[must_use]
    pub fn holds(&self, cell: Cell<'_>) -> bool {
        self.holds_as(self.test(), cell)
    }

    pub(crate) fn holds_as(&self, test: Test, cell: Cell<'_>) -> bool {
        let is_one = || {
            self.operands.iter().map(Value::cell).any(|operand| match (cell, operand) {
                (Cell::Texts(texts), Cell::Text(operand)) => texts.iter().any(|it| it == operand),
                _ => operand == cell,
            })
        };
        match test {
            // See `is_match`.
            Test::Json => false,
            Test::In => is_one(),
            Test::NotIn => !is_one(),
            Test::Exists => cell != Cell::Missing,
            Test::Missing => cell == Cell::Missing,
            Test::Above | Test::AtLeast | Test::Below | Test::AtMost => {
                let operand = self.operands.first().map_or(Cell::Missing, Value::cell);
                cell != Cell::Missing && test.accepts(cell.cmp(&operand))
            }
            Test::Like => match cell {
                // Keys are strings to clients.
                Cell::Number(key) => self.holds_as(test, Cell::Text(&key.to_string())),
                _ => self.texts(cell).any(|(text, pattern)| is_like(text, pattern)),
            },
            Test::Phrase => self.has_phrase(cell),
            Test::NoPhrase => !self.has_phrase(cell),
            Test::LikeWord => self.texts(cell).any(|(text, pattern)| {
                let (text, pattern) = (text.to_lowercase(), pattern.to_lowercase());
                let mut words =
                    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
                is_like(&text, &pattern) || words.any(|word| is_like(word, &pattern))
            }),
        }
    }

    fn has_phrase(&self, cell: Cell<'_>) -> bool {
        self.texts(cell).any(|(text, phrase)| text.to_lowercase().contains(&phrase.to_lowercase()))
    }

    /// The text of a field with each of the operands.
    fn texts<'a>(&'a self, cell: Cell<'a>) -> impl Iterator<Item = (&'a str, &'a str)> {
        let operands = self.operands.iter().flat_map(|operand| operand.cell().each_text());
        operands.flat_map(move |operand| cell.each_text().map(move |text| (text, operand)))
    }

    /// How many bytes are compared to find out: texts with patterns take long.
    pub fn bytes_compared(&self, cell: Cell<'_>) -> usize {
        match self.test() {
            Test::Like | Test::Phrase | Test::NoPhrase | Test::LikeWord => self
                .texts(cell)
                .map(|(text, operand)| text.len().saturating_mul(operand.len()))
                .sum(),
            Test::In | Test::NotIn => self.operands.len().saturating_sub(1) * size_of::<i64>(),
            _ => 0,
        }
    }
}

/// How two rows come.
pub fn compare(order: &[Order], one: &impl Row, other: &impl Row) -> Ordering {
    let compared =
        order.iter().map(|order| directed(*order, one.cell(order.field), other.cell(order.field)));
    first_difference(compared)
}

fn directed(order: Order, one: Cell<'_>, other: Cell<'_>) -> Ordering {
    if order.descending { other.cmp(&one) } else { one.cmp(&other) }
}

fn first_difference(mut compared: impl Iterator<Item = Ordering>) -> Ordering {
    compared.find(|ordering| ordering.is_ne()).unwrap_or(Ordering::Equal)
}
