//! Static analyses that keep the search small: loops, the cone of influence of the joins, and live variables.

use super::{Kind, Net, Node, NodeId};
use crate::deadlock::data::Write;
use crate::model::ElementIndex;

impl Net<'_> {
    /// `None` if the budget is spent.
    pub(super) fn prepare(&mut self) -> Option<()> {
        let back_edges = self.rank();
        let has_loops = !back_edges.is_empty();
        self.close_loops(back_edges)?;
        self.slice(has_loops);
        self.find_live_subjects()
    }

    fn predecessors(&self) -> Vec<Vec<NodeId>> {
        let mut all = vec![Vec::new(); self.nodes.len()];
        for (id, node) in self.nodes.iter().enumerate() {
            node.successors().for_each(|next| all[next].push(id));
        }
        all
    }

    /// Marks the nodes that `from` names and those before them, but does not enter what `avoids` names.
    fn flood_back(
        &self,
        predecessors: &[Vec<NodeId>],
        from: impl Fn(NodeId, &Node) -> bool,
        avoids: impl Fn(&Node) -> bool,
    ) -> Vec<bool> {
        let mut marks = vec![false; self.nodes.len()];
        let mut open: Vec<NodeId> =
            (0..marks.len()).filter(|id| from(*id, &self.nodes[*id])).collect();
        self.graph.budget.spend(marks.len() / 4);
        while let Some(id) = open.pop() {
            self.graph.budget.spend(1);
            if !std::mem::replace(&mut marks[id], true) {
                open.extend(predecessors[id].iter().filter(|it| !avoids(&self.nodes[**it])));
            }
        }
        marks
    }

    /// Ranks the nodes by a depth-first search, and returns its back edges.
    fn rank(&mut self) -> Vec<(NodeId, NodeId)> {
        let mut seen = vec![false; self.nodes.len()];
        let (mut rank, mut back_edges) = (self.nodes.len(), Vec::new());
        let mut path = vec![(None, self.starts.clone())];
        while let Some((current, successors)) = path.last_mut() {
            let current: Option<NodeId> = *current;
            match successors.pop() {
                Some(next) if !seen[next] => {
                    seen[next] = true;
                    path.push((Some(next), self.nodes[next].successors().collect()));
                }
                Some(next) if self.nodes[next].rank == usize::MAX => {
                    back_edges.extend(current.map(|it| (it, next)));
                }
                Some(_) => {}
                None => {
                    if let Some(id) = current {
                        rank -= 1;
                        self.nodes[id].rank = rank;
                    }
                    path.pop();
                }
            }
        }
        back_edges
    }

    /// Puts a node on each back edge.
    fn close_loops(&mut self, back_edges: Vec<(NodeId, NodeId)>) -> Option<()> {
        let predecessors = self.predecessors();
        let mut loops = Vec::new();
        for (tail, head) in back_edges {
            if self.graph.budget.is_spent() {
                return None;
            }
            loops.push((tail, head, self.loop_variables(&predecessors, tail, head)));
        }
        for (tail, head, writes) in loops {
            // No token moves from an arrival to its join.
            let mut closing = tail;
            if !matches!(self.nodes[tail].kind, Kind::Arrival(_)) {
                closing = self.add(Kind::Repeat, self.nodes[head].element, vec![vec![head]]);
                self.nodes[closing].rank = self.nodes[tail].rank;
                self.graph.budget.spend(self.nodes[tail].successors().count());
                if self.graph.budget.is_spent() {
                    return None;
                }
                let successors = self.nodes[tail].alternatives.iter_mut().flatten();
                successors.filter(|it| **it == head).for_each(|it| *it = closing);
            }
            self.nodes[closing].loop_head = Some(head);
            self.nodes[closing].writes = writes;
        }
        Some(())
    }

    /// A loop is meant to end, so the variables of the last gateway that leaves it change in each round.
    fn loop_variables(
        &self,
        predecessors: &[Vec<NodeId>],
        tail: NodeId,
        head: NodeId,
    ) -> Vec<Write> {
        let Some(data) = self.data else { return Vec::new() };
        let mut body = self.flood_back(
            predecessors,
            |id, _| id == tail,
            |it| it.rank <= self.nodes[head].rank,
        );
        body[head] = true;
        let is_outside = |id: &NodeId| !body[*id] && self.nodes[*id].kind != Kind::Incident;
        let leaves = |next: &Vec<NodeId>| !next.is_empty() && next.iter().all(is_outside);
        let tests = self
            .nodes
            .iter()
            .zip(&body)
            .filter(|(it, is_in)| **is_in && matches!(it.kind, Kind::Test(_)));
        let exits = tests.map(|(it, _)| it).filter(|it| it.alternatives.iter().any(leaves));
        let subjects =
            exits.max_by_key(|it| it.rank).into_iter().flat_map(|it| data.reads(it.element));
        subjects.filter(|it| !data.subjects[*it].is_private).map(|it| (it, None)).collect()
    }

    /// Replaces each path that cannot influence a deadlock with one node.
    fn slice(&mut self, has_loops: bool) {
        let predecessors = self.predecessors();
        let before =
            |from: &dyn Fn(NodeId, &Node) -> bool| self.flood_back(&predecessors, from, |_| false);
        // Inclusive joins can only wait for each other on a cycle.
        let may_deadlock =
            |it: &Node| it.kind == Kind::Join && (has_loops || !self.is_inclusive(it.element));
        let joins: Vec<ElementIndex> =
            self.nodes.iter().filter(|it| may_deadlock(it)).map(|it| it.element).collect();
        let leads_to_join = before(&|_, it| may_deadlock(it));
        let has_join_in_or_after = |scope: ElementIndex| {
            let next = joins.get(joins.partition_point(|it| *it < scope));
            next.is_some_and(|it| self.graph.contains(scope, *it))
                || self.exits.get(&scope).is_some_and(|it| leads_to_join[*it])
        };
        let is_relevant = before(&|id, it| {
            leads_to_join[id]
                || !it.writes.is_empty()
                || it.reset.is_some_and(|it| has_join_in_or_after(it.scope))
        });
        let waits = before(&|_, it| it.kind == Kind::Wait);
        let ends = before(&|_, it| {
            it.alternatives.is_empty() || it.alternatives.iter().any(Vec::is_empty)
        });
        for (id, node) in self.nodes.iter_mut().enumerate() {
            node.is_relevant = is_relevant[id];
            if node.is_relevant || matches!(node.kind, Kind::Exit | Kind::Event(_) | Kind::Incident)
            {
                continue;
            }
            node.kind = match (ends[id], waits[id]) {
                (false, _) => Kind::Endless,
                (true, true) => Kind::Wait,
                (true, false) => Kind::Instant,
            };
            node.alternatives = vec![Vec::new()];
            node.reads.clear();
            (node.reset, node.escalates, node.loop_head) = (None, false, None);
        }
        if joins.is_empty() {
            self.starts.clear();
        }
    }

    fn find_live_subjects(&mut self) -> Option<()> {
        let Some(data) = self.data else { return Some(()) };
        let predecessors = self.predecessors();
        for (id, subject) in data.subjects.iter().enumerate() {
            let needs = |_, it: &Node| {
                let Kind::Test(flow) = it.kind else { return false };
                self.graph.budget.spend(1 + subject.related.len());
                !self.graph.budget.is_spent()
                    && subject.related.iter().chain([&id]).any(|it| data.is_tested_by(*it, flow))
            };
            let avoids = |it: &Node| subject.is_private && it.loop_head.is_some();
            let is_live = self.flood_back(&predecessors, needs, avoids);
            self.is_live.push(is_live);
            if self.graph.budget.is_spent() {
                return None;
            }
        }
        Some(())
    }
}
