//! The backtracking matcher. It does not recurse, and counts its work, so that no pattern
//! can hold a partition. `fancy-regex` reports no such count, and has other rules for loops and anchors than Java.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::anchor;
use super::program::{Address, Instruction, Program, Register};
use super::syntax::{Anchor, BackReference, Class, Folding, Quantifier, contains};
use crate::limits::REGEX_STACK_MAX;

/// Instructions and characters that take about the time of a step.
const WORK_PER_STEP: u64 = 8;

/// The steps of setting up a search.
const SEARCH_STEPS: u64 = 3;

/// The work of looking up and storing a failed position.
const MEMOIZATION_WORK: u64 = 8;

/// The value of a register that was never written.
const UNSET: usize = usize::MAX;

/// Start and end of the whole match and of each group.
pub(super) type Groups = Vec<Option<(usize, usize)>>;

/// The search exceeds its steps or [`REGEX_STACK_MAX`].
#[derive(Debug)]
pub(super) struct TooExpensive;

/// Where to continue after a failure.
#[derive(Clone, Copy)]
struct Choice {
    address: Address,
    position: usize,
    retreat: Retreat,
    undo_length: usize,
}

/// How a choice is tried again, each time a character earlier.
#[derive(Clone, Copy)]
enum Retreat {
    Times(usize),
    DownTo { floor: usize, memo: Option<usize> },
}

/// The last run of characters that a repetition has scanned. Without it, a leading `.*` would take quadratic time.
#[derive(Clone)]
struct Run {
    positions: RangeInclusive<usize>,
    /// What follows the repetition has failed at all later positions of the run.
    last_candidate: usize,
}

/// One search in one text.
pub(super) struct Search<'a> {
    program: &'a Program,
    text: &'a str,
    previous_match: usize,
    address: Address,
    position: usize,
    registers: Vec<usize>,
    /// Registers with their earlier values.
    undo: Vec<(Register, usize)>,
    choices: Vec<Choice>,
    /// The positions at which an iteration of a memoized loop was tried.
    tried: BTreeSet<(Address, usize)>,
    memos: Vec<Option<Run>>,
    work: u64,
    work_max: u64,
}

impl<'a> Search<'a> {
    pub(super) fn new(
        program: &'a Program,
        text: &'a str,
        previous_match: usize,
        steps_max: u64,
    ) -> Self {
        Self {
            program,
            text,
            previous_match,
            address: 0,
            position: 0,
            registers: vec![UNSET; program.registers],
            undo: Vec::new(),
            choices: Vec::new(),
            tried: BTreeSet::new(),
            memos: vec![None; program.memos],
            work: (program.registers + program.memos) as u64,
            work_max: steps_max * WORK_PER_STEP,
        }
    }

    /// The steps of the evaluation that it has taken.
    pub(super) fn steps(&self) -> u64 {
        SEARCH_STEPS + self.work / WORK_PER_STEP
    }

    /// The first match that starts at `from` or later.
    pub(super) fn find(&mut self, from: usize) -> Result<Option<Groups>, TooExpensive> {
        for start in (from..=self.text.len()).filter(|it| self.text.is_char_boundary(*it)) {
            if !self.may_start_at(start) {
                self.work += 1;
                if self.work > self.work_max {
                    return Err(TooExpensive);
                }
                continue;
            }
            if self.matches_at(start)? {
                let groups = (1..=self.program.groups).map(|group| self.group(group));
                return Ok(Some(
                    [Some((start, self.position))].into_iter().chain(groups).collect(),
                ));
            }
            if let Some(Instruction::Anchor(Anchor::TextStart)) = self.program.instructions.first()
            {
                break;
            }
        }
        Ok(None)
    }

    /// False if the first instruction needs another character than the one at this position.
    #[inline]
    fn may_start_at(&self, start: usize) -> bool {
        let Some(Instruction::Characters { class, min: 1.., .. }) =
            self.program.instructions.first()
        else {
            return true;
        };
        self.text
            .get(start..)
            .and_then(|rest| rest.chars().next())
            .is_some_and(|it| contains(class, it))
    }

    fn matches_at(&mut self, start: usize) -> Result<bool, TooExpensive> {
        (self.address, self.position) = (0, start);
        while let Some(instruction) = self.program.instructions.get(self.address) {
            self.work += 1;
            let stack = self.choices.len() + self.undo.len() + self.tried.len();
            if self.work > self.work_max || stack > REGEX_STACK_MAX {
                return Err(TooExpensive);
            }
            if matches!(instruction, Instruction::Match) {
                return Ok(true);
            }
            self.address += 1;
            if !self.execute(instruction) && !self.backtrack() {
                break;
            }
        }
        Ok(false)
    }

    /// Returns whether the instruction succeeds.
    fn execute(&mut self, instruction: &Instruction) -> bool {
        match *instruction {
            Instruction::Characters { ref class, min, max, memo } => {
                return self.characters(class, min, max, memo);
            }
            Instruction::Anchor(anchor) => {
                let positions = (self.position, self.previous_match);
                return anchor::holds(anchor, self.text, positions, &mut self.work);
            }
            Instruction::BackReference(reference) => return self.back_reference(reference),
            Instruction::Back { min, max } => return self.back(min, max),
            Instruction::At(register) => return self.position == self.get(register),
            Instruction::Fail | Instruction::Match => return false,
            Instruction::Fork(address) => self.fork(address),
            Instruction::Jump(address) => self.address = address,
            Instruction::Save(register) => self.set(register, self.position),
            Instruction::Capture { group, start } => {
                self.set(2 * group, self.get(start));
                self.set(2 * group + 1, self.position);
            }
            Instruction::ResetLoop(count) => self.set(count, 0),
            Instruction::Loop { count, quantifier, exit, is_memoized } => {
                self.decide_loop(count, quantifier, exit, is_memoized);
            }
            Instruction::Iterate(count) => {
                self.set(count, self.get(count) + 1);
                self.set(count + 1, self.position);
            }
            Instruction::Mark(mark) => {
                self.set(mark, self.choices.len());
                self.set(mark + 1, self.position);
            }
            Instruction::Cut(mark) => self.choices.truncate(self.get(mark)),
            Instruction::Rewind(register) => self.position = self.get(register),
        }
        true
    }

    fn get(&self, register: Register) -> usize {
        self.registers.get(register).copied().unwrap_or(UNSET)
    }

    fn set(&mut self, register: Register, value: usize) {
        if let Some(slot) = self.registers.get_mut(register) {
            self.undo.push((register, std::mem::replace(slot, value)));
        }
    }

    fn group(&self, group: usize) -> Option<(usize, usize)> {
        let (start, end) = (self.get(2 * group), self.get(2 * group + 1));
        (group <= self.program.groups && start != UNSET).then_some((start, end))
    }

    fn fork(&mut self, address: Address) {
        let (position, undo_length) = (self.position, self.undo.len());
        self.choices.push(Choice { address, position, retreat: Retreat::Times(0), undo_length });
    }

    /// Resumes the last choice. Returns false if there is none.
    fn backtrack(&mut self) -> bool {
        let choice = self.choices.pop();
        for (register, value) in self.undo.drain(choice.map_or(0, |it| it.undo_length)..).rev() {
            if let Some(slot) = self.registers.get_mut(register) {
                *slot = value;
            }
        }
        let Some(choice) = choice else { return false };
        (self.address, self.position) = (choice.address, choice.position);
        if let Retreat::DownTo { memo: Some(memo), .. } = choice.retreat
            && let Some(Some(run)) = self.memos.get_mut(memo)
        {
            run.last_candidate = choice.position;
        }
        self.allow(choice.retreat);
        true
    }

    /// Lets the next instruction be tried a character earlier.
    fn allow(&mut self, retreat: Retreat) {
        let retreat = match retreat {
            Retreat::Times(count) if count > 0 && self.position > 0 => Retreat::Times(count - 1),
            Retreat::DownTo { floor, .. } if self.position > floor => retreat,
            _ => return,
        };
        let (address, undo_length) = (self.address, self.undo.len());
        let position = self.text.floor_char_boundary(self.position - 1);
        self.choices.push(Choice { address, position, retreat, undo_length });
    }

    fn characters(&mut self, class: &Class, min: usize, max: usize, memo: Option<usize>) -> bool {
        if self.advance(class, min, None) < min {
            return false;
        }
        let floor = self.position;
        let known = memo.and_then(|it| self.memos.get_mut(it)?.take());
        self.advance(class, max - min, known.as_ref());
        if let Some(slot) = memo.and_then(|it| self.memos.get_mut(it)) {
            let run = match known.filter(|it| it.positions.contains(&self.position)) {
                Some(run) => Run {
                    positions: floor.min(*run.positions.start())..=*run.positions.end(),
                    ..run
                },
                None => Run { positions: floor..=self.position, last_candidate: self.position },
            };
            self.position = run.last_candidate;
            *slot = Some(run);
        }
        self.allow(Retreat::DownTo { floor, memo });
        self.position >= floor
    }

    /// Consumes up to `max` characters of a class, or up to a known run, and returns their number.
    fn advance(&mut self, class: &Class, max: usize, known: Option<&Run>) -> usize {
        let mut count = 0;
        for character in self.text.get(self.position..).unwrap_or("").chars().take(max) {
            if !contains(class, character)
                || known.is_some_and(|it| it.positions.contains(&self.position))
            {
                break;
            }
            self.position += character.len_utf8();
            count += 1;
        }
        self.work += count as u64;
        count
    }

    fn back(&mut self, min: usize, max: usize) -> bool {
        self.work += min.min(self.position) as u64;
        if let Some(skipped) = min.checked_sub(1) {
            let before = self.text.get(..self.position).unwrap_or("");
            let Some((position, _)) = before.char_indices().nth_back(skipped) else { return false };
            self.position = position;
        }
        self.allow(Retreat::Times(max - min));
        true
    }

    fn decide_loop(&mut self, count: Register, it: Quantifier, exit: Address, is_memoized: bool) {
        let iterations = self.get(count);
        let was_empty = iterations > 0 && self.get(count + 1) == self.position;
        if was_empty || it.max.is_some_and(|max| iterations >= max as usize) {
            self.address = exit;
        } else if iterations < it.min as usize {
            // The next iteration is mandatory.
        } else if !it.is_greedy {
            self.fork(self.address);
            self.address = exit;
        } else if is_memoized && self.was_tried() {
            self.address = exit;
        } else {
            self.fork(exit);
        }
    }

    fn was_tried(&mut self) -> bool {
        self.work += MEMOIZATION_WORK;
        !self.tried.insert((self.address, self.position))
    }

    fn back_reference(&mut self, reference: BackReference) -> bool {
        let Some((start, end)) = self.group(reference.group) else {
            return reference.is_unset_empty;
        };
        let mut rest = self.text.get(self.position..).unwrap_or("").chars();
        self.text.get(start..end).unwrap_or("").chars().all(|expected| {
            self.work += 1;
            let found = rest.next().inspect(|it| self.position += it.len_utf8());
            found.is_some_and(|found| match reference.folding {
                Folding::None => found == expected,
                Folding::Ascii => found.eq_ignore_ascii_case(&expected),
                Folding::Unicode => {
                    found.to_lowercase().eq(expected.to_lowercase())
                        || found.to_uppercase().eq(expected.to_uppercase())
                }
            })
        })
    }
}
