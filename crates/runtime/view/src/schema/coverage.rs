//! Coverage: which part of a partition's history a database lacks. Replicas compare it to decide which one copies from which,
//! and when one may leave the cluster.

use rusqlite::Connection;

skep_protocol::messages! {
    /// The history that a view lacks. The default lacks nothing.
    #[derive(Eq)]
    pub struct Coverage {
        /// Ranges of the log that it never saw: ascending, and not adjacent.
        pub gaps: Vec<Gap> = 1,
        /// Instances that ended up to this time were deleted to free space; epoch milliseconds.
        pub evicted_ms: Option<i64> = 2,
    }

    /// A range of positions.
    #[derive(Copy, Eq)]
    pub struct Gap {
        /// The position before the range.
        pub after: u64 = 1,
        /// Its last position.
        pub last: u64 = 2,
    }

    /// A view's description of its database, for other replicas and the coordinator.
    #[derive(Eq)]
    pub struct Inventory {
        /// The history that it lacks.
        pub coverage: Coverage = 1,
        /// Its size on disk.
        pub bytes: u64 = 2,
        /// It has detected a gap, and does not follow the log yet.
        pub is_rebuilding: bool = 3,
        /// It knows a replica that has more history.
        pub is_outdone: bool = 4,
        /// Every other replica has confirmed that it cannot fill the gaps. Earlier releases never say so.
        pub are_gaps_confirmed: bool = 5,
        /// Its disk has no room for the database of a replica that has more.
        pub needs_space: bool = 6,
        /// How far it is on disk. Releases without delta transfers do not report it.
        pub durable: Option<Durable> = 7,
    }

    /// The part of the log that a database has on disk.
    #[derive(Copy, Eq)]
    pub struct Durable {
        /// The first entry that it still needs.
        pub next_entry: u64 = 1,
        /// The position before that entry.
        pub position: u64 = 2,
    }
}

impl Gap {
    /// The gap that a merge leaves when the first steps of some instances are in neither database, or when the change
    /// logs do not tell what was deleted during the gaps.
    pub const UNVERIFIED: Self = Self { after: 0, last: 1 };
}

impl Coverage {
    /// Whether it lacks nothing.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.gaps.is_empty() && self.evicted_ms.is_none()
    }

    /// Whether it has all the history that `other` has.
    #[must_use]
    pub fn includes(&self, other: &Self) -> bool {
        let lacks_too =
            |gap: &Gap| other.gaps.iter().any(|it| it.after <= gap.after && gap.last <= it.last);
        self.gaps.iter().all(lacks_too) && self.evicted_ms <= other.evicted_ms
    }

    /// The ranges that both lack.
    pub(crate) fn shared_gaps(&self, other: &Self) -> Vec<Gap> {
        let pairs = self.gaps.iter().flat_map(|own| other.gaps.iter().map(move |it| (own, it)));
        let shared =
            pairs.map(|(a, b)| Gap { after: a.after.max(b.after), last: a.last.min(b.last) });
        shared.filter(|gap| gap.after < gap.last).collect()
    }

    /// Whether it has some history that `other` lacks because of a gap.
    pub(crate) fn fills_gap_of(&self, other: &Self) -> bool {
        // Another merge would leave the same doubt.
        let may_fill = other.gaps != [Gap::UNVERIFIED] || self.gaps.is_empty();
        may_fill && other.shared_gaps(self) != other.gaps
    }

    /// Appends a gap, and merges it with those that it touches. No other gap may follow it.
    pub(crate) fn with_gap(mut self, mut gap: Gap) -> Self {
        while let Some(before) = self.gaps.pop_if(|it| it.last >= gap.after) {
            gap = Gap { after: gap.after.min(before.after), last: gap.last.max(before.last) };
        }
        self.gaps.push(gap);
        self
    }

    pub(crate) fn load(connection: &Connection) -> rusqlite::Result<Self> {
        let mut gaps = connection.prepare_cached("SELECT after, last FROM gap ORDER BY after")?;
        let gaps = gaps.query_map([], |row| Ok(Gap { after: row.get(0)?, last: row.get(1)? }))?;
        let mut evicted = connection.prepare_cached("SELECT evicted FROM place")?;
        let evicted_ms = evicted.query_row([], |row| row.get(0))?;
        Ok(Self { gaps: gaps.collect::<Result<_, _>>()?, evicted_ms })
    }

    pub(crate) fn store_gaps(&self, connection: &Connection) -> rusqlite::Result<()> {
        connection.execute("DELETE FROM gap", [])?;
        for gap in &self.gaps {
            connection.execute("INSERT INTO gap VALUES (?, ?)", (gap.after, gap.last))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lacking(gaps: &[(u64, u64)]) -> Coverage {
        gaps.iter().fold(Coverage::default(), |it, &(after, last)| it.with_gap(Gap { after, last }))
    }

    #[test]
    fn inclusion_is_a_partial_order() {
        assert_eq!(lacking(&[(0, 5), (5, 9)]), lacking(&[(0, 9)]));
        assert!(lacking(&[(2, 4), (6, 9)]).includes(&lacking(&[(0, 9)])));
        assert!(!lacking(&[(0, 9)]).includes(&lacking(&[(2, 4)])));
        let (early, late) = (lacking(&[(0, 5)]), lacking(&[(7, 9)]));
        assert!(!early.includes(&late) && !late.includes(&early));
        assert!(early.fills_gap_of(&late) && late.fills_gap_of(&early));
        assert_eq!(
            lacking(&[(4, 8)]).shared_gaps(&lacking(&[(0, 5), (7, 9)])),
            lacking(&[(4, 5), (7, 8)]).gaps
        );
        assert!(!lacking(&[(0, 9)]).fills_gap_of(&late) && !late.fills_gap_of(&lacking(&[(0, 1)])));
        let evicted = Coverage { evicted_ms: Some(3), ..Coverage::default() };
        assert!(lacking(&[]).includes(&evicted) && !evicted.includes(&lacking(&[])));
    }
}
