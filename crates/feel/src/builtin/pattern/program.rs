//! Compiles a pattern to the instructions of the backtracking matcher. Its size is linear in that of the pattern.
//!
//! Registers 0 and 1 hold the bounds of the match, and the next pairs those of the groups. The others belong to groups
//! in progress, loops, atomic groups and look-arounds.

use super::syntax::{Anchor, BackReference, Class, Node, Pattern, Quantifier};

/// The index of an instruction.
pub(super) type Address = usize;
pub(super) type Register = usize;

#[derive(Debug)]
pub(super) enum Instruction {
    /// As many characters of a class as possible, between two counts. It gives them back one by one.
    Characters {
        class: Class,
        min: usize,
        max: usize,
    },
    Anchor(Anchor),
    BackReference(BackReference),
    /// Continues, and tries this address if that fails.
    Fork(Address),
    Jump(Address),
    /// Stores the position.
    Save(Register),
    /// Sets a group to the text from a stored position to here.
    Capture {
        group: usize,
        start: Register,
    },
    /// Sets the count of a loop to 0. The next register has the position at which its last iteration began.
    ResetLoop(Register),
    /// Decides between the next iteration, which follows, and the exit.
    Loop {
        count: Register,
        quantifier: Quantifier,
        exit: Address,
        /// What follows depends on the position alone, so an iteration that has failed there is not tried again.
        is_memoized: bool,
    },
    Iterate(Register),
    /// Stores the number of open choices, and in the next register the position.
    Mark(Register),
    /// Discards the choices since a mark.
    Cut(Register),
    /// Returns to a stored position.
    Rewind(Register),
    /// Moves back by as few characters as possible, between two counts.
    Back {
        min: usize,
        max: usize,
    },
    /// Fails unless the position is the stored one.
    At(Register),
    Fail,
    Match,
}

#[derive(Debug)]
pub(super) struct Program {
    pub(super) instructions: Vec<Instruction>,
    pub(super) groups: usize,
    pub(super) registers: usize,
}

impl Program {
    pub(super) fn of(pattern: &Pattern) -> Program {
        let (groups, root) = (pattern.groups, &pattern.root);
        let mut program = Program { instructions: Vec::new(), groups, registers: 2 * (groups + 1) };
        program.compile(root, !root.any(&|node| matches!(node, Node::BackReference(_))));
        program.push(Instruction::Match);
        program
    }

    fn push(&mut self, instruction: Instruction) -> Address {
        self.instructions.push(instruction);
        self.instructions.len() - 1
    }

    fn allocate(&mut self, count: usize) -> Register {
        self.registers += count;
        self.registers - count
    }

    /// Points an earlier instruction at the next one.
    fn patch(&mut self, address: Address) {
        let next = self.instructions.len();
        if let Some(
            Instruction::Fork(target)
            | Instruction::Jump(target)
            | Instruction::Loop { exit: target, .. },
        ) = self.instructions.get_mut(address)
        {
            *target = next;
        }
    }

    /// `is_stateless`: no register affects what follows the node.
    fn compile(&mut self, node: &Node, is_stateless: bool) {
        let last = match node {
            Node::Class(class) => Instruction::Characters { class: class.clone(), min: 1, max: 1 },
            Node::Anchor(anchor) => Instruction::Anchor(*anchor),
            Node::BackReference(reference) => Instruction::BackReference(*reference),
            Node::Group(group, body) => {
                let start = self.allocate(1);
                self.push(Instruction::Save(start));
                self.compile(body, is_stateless);
                Instruction::Capture { group: *group, start }
            }
            Node::Atomic(body) => {
                let mark = self.allocate(2);
                self.push(Instruction::Mark(mark));
                self.compile(body, false);
                Instruction::Cut(mark)
            }
            Node::Sequence(nodes) => {
                return nodes.iter().for_each(|node| self.compile(node, is_stateless));
            }
            Node::Alternatives(nodes) => return self.alternatives(nodes, is_stateless),
            Node::Repeat(quantifier, body) => return self.repeat(*quantifier, body, is_stateless),
            Node::LookAround { is_behind, is_negated, node } => {
                return self.look_around(*is_behind, *is_negated, node);
            }
        };
        self.push(last);
    }

    fn alternatives(&mut self, nodes: &[Node], is_stateless: bool) {
        let Some((last, others)) = nodes.split_last() else { return };
        let mut jumps = Vec::new();
        for node in others {
            let fork = self.push(Instruction::Fork(0));
            self.compile(node, is_stateless);
            jumps.push(self.push(Instruction::Jump(0)));
            self.patch(fork);
        }
        self.compile(last, is_stateless);
        jumps.into_iter().for_each(|jump| self.patch(jump));
    }

    fn repeat(&mut self, quantifier: Quantifier, body: &Node, is_stateless: bool) {
        if let (Node::Class(class), true) = (body, quantifier.is_greedy) {
            let min = quantifier.min as usize;
            let max = quantifier.max.map_or(usize::MAX, |it| it as usize);
            self.push(Instruction::Characters { class: class.clone(), min, max });
            return;
        }
        let count = self.allocate(2);
        let is_memoized = is_stateless && quantifier.is_greedy && quantifier.max.is_none();
        self.push(Instruction::ResetLoop(count));
        let head = self.push(Instruction::Loop { count, quantifier, exit: 0, is_memoized });
        self.push(Instruction::Iterate(count));
        self.compile(body, is_stateless && quantifier.max == Some(1));
        self.push(Instruction::Jump(head));
        self.patch(head);
    }

    fn look_around(&mut self, is_behind: bool, is_negated: bool, body: &Node) {
        let mark = self.allocate(2);
        self.push(Instruction::Mark(mark));
        let fork = is_negated.then(|| self.push(Instruction::Fork(0)));
        if is_behind {
            let (min, max) = body.lengths();
            self.push(Instruction::Back { min, max });
        }
        self.compile(body, false);
        self.push(if is_behind {
            Instruction::At(mark + 1)
        } else {
            Instruction::Rewind(mark + 1)
        });
        self.push(Instruction::Cut(mark));
        if let Some(fork) = fork {
            self.push(Instruction::Fail);
            self.patch(fork);
        }
    }
}
