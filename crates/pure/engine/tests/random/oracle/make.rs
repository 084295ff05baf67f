//! Random blocks. What interrupts others or chooses follows directly behind a job: so nothing else moves then, and no order
//! of steps within one command matters.

use skep_random::Chance;

use super::blocks::*;

const ERRORS: &[&str] = &["E1", "E2"];
const ESCALATIONS: &[&str] = &["L1", "L2"];
const DEPTH_MAX: usize = 4;

/// A process with the id `main`.
pub(super) fn process(seed: u64) -> Scope {
    let mut chance = Chance::new(seed);
    let budget = 4 + chance.below(26);
    Maker { chance, next: 0, budget }.scope(0)
}

struct Maker {
    chance: Chance,
    next: usize,
    /// Blocks that may still be added, about.
    budget: usize,
}

/// Where a chain is.
#[derive(Clone, Copy)]
struct Place {
    depth: usize,
    /// Several tokens may be on the way at once: two forks would share their joins.
    crowded: bool,
    /// It is run again: paths of several rounds meet.
    repeated: bool,
    /// Others run beside it in the same loop. They can come back to each join, so that an inclusive one waits for them.
    beside: bool,
}

impl Place {
    /// A scope of its own.
    fn inside(depth: usize) -> Self {
        Self { depth, crowded: false, repeated: false, beside: false }
    }
}

impl Maker {
    fn id(&mut self, kind: &str) -> String {
        self.next += 1;
        format!("{kind}{}", self.next)
    }

    fn scope(&mut self, depth: usize) -> Scope {
        let start = self.id("start");
        let path = self.chain(Place::inside(depth), true);
        Scope { start, path, events: self.event_scopes(depth) }
    }

    fn event_scopes(&mut self, depth: usize) -> Vec<EventScope> {
        let mut events = Vec::new();
        let mut taken = Vec::new();
        while self.budget > 0 && self.chance.percent(20) {
            let trigger = self.trigger(true, &mut taken);
            let interrupting = matches!(trigger, Trigger::Error(_)) || self.chance.percent(50);
            events.push(EventScope {
                id: self.id("event_sub"),
                start: self.id("event_start"),
                trigger,
                interrupting,
                path: self.chain(Place::inside(depth + 1), true),
            });
        }
        events
    }

    /// Blocks in a row that end, or do not.
    fn chain(&mut self, place: Place, ends: bool) -> Chain {
        let mut blocks = Vec::new();
        for _ in 0..self.chance.below(if place.depth == 0 { 6 } else { 4 }) {
            if self.budget == 0 {
                break;
            }
            self.budget -= 1;
            self.block(place, &mut blocks);
        }
        let end = ends.then(|| self.end(&mut blocks));
        Chain { blocks, end }
    }

    fn end(&mut self, blocks: &mut Vec<Block>) -> End {
        let thrown = match self.chance.below(12) {
            0 => Thrown::Error(self.chance.pick(ERRORS)),
            1 => Thrown::Escalation(self.chance.pick(ESCALATIONS)),
            2 => Thrown::Compensation,
            3 => Thrown::Terminate,
            _ => Thrown::Nothing,
        };
        if !matches!(thrown, Thrown::Nothing) {
            self.pause(blocks);
        }
        End { id: self.id("end"), thrown }
    }

    fn pause(&mut self, blocks: &mut Vec<Block>) {
        let id = self.id("decide");
        blocks.push(Block::Activity(Activity::job(id)));
    }

    fn block(&mut self, place: Place, blocks: &mut Vec<Block>) {
        let inside = Place { depth: place.depth + 1, ..place };
        let beside = Place { beside: place.repeated, ..inside };
        let nests = place.depth < DEPTH_MAX;
        let block = match self.chance.below(if nests { 22 } else { 7 }) {
            5 => {
                let (id, trigger) = (self.id("catch"), self.event());
                Block::Catch { id, trigger }
            }
            6 => Block::Link { away: self.id("away"), there: self.id("there") },
            7..9 => {
                self.pause(blocks);
                let thrown = match self.chance.below(3) {
                    0 => Thrown::Escalation(self.chance.pick(ESCALATIONS)),
                    _ => Thrown::Compensation,
                };
                Block::Throw { id: self.id("throw"), thrown }
            }
            9 | 10 => {
                self.pause(blocks);
                let branches = self.branches(inside, 30);
                Block::Exclusive { split: self.id("split"), branches, merge: self.id("merge") }
            }
            11 => {
                let chains = self.branches(inside, 30).into_iter();
                let events = chains.map(|chain| (self.id("event"), self.event(), chain)).collect();
                Block::First { gateway: self.id("events"), events, merge: self.id("merge") }
            }
            12..14 if !place.crowded => {
                let branches = self.branches(beside, 10);
                Block::Parallel { fork: self.id("fork"), branches, join: self.id("join") }
            }
            14..16 if !place.crowded && !place.beside => {
                self.pause(blocks);
                let branches = self.branches(beside, 20);
                Block::Inclusive { fork: self.id("choose"), branches, join: self.id("gather") }
            }
            16 => {
                let mut body = self.chain(Place { repeated: true, ..inside }, false);
                self.pause(&mut body.blocks);
                Block::Repeat { head: self.id("head"), body, split: self.id("again") }
            }
            _ => Block::Activity(self.activity(place)),
        };
        blocks.push(block);
    }

    /// Two or three; the first leads on, others may end.
    fn branches(&mut self, place: Place, ending_percent: usize) -> Vec<Chain> {
        let count = 2 + self.chance.below(2);
        (0..count)
            .map(|at| {
                let ends = at > 0 && self.chance.percent(ending_percent);
                let crowded = place.crowded || (ends && place.repeated);
                self.chain(Place { crowded, ..place }, ends)
            })
            .collect()
    }

    fn activity(&mut self, place: Place) -> Activity {
        let nests = place.depth < DEPTH_MAX && self.budget > 1;
        let kind = match self.chance.below(if nests { 12 } else { 6 }) {
            0 => Kind::Task,
            1 => Kind::User,
            2..6 => Kind::Job,
            6 | 7 => {
                let id = self.id("called");
                Kind::Call(id, self.scope(place.depth + 1))
            }
            _ => Kind::Sub(self.scope(place.depth + 1)),
        };
        let id = self.id(match kind {
            Kind::Task => "task",
            Kind::Job => "job",
            Kind::User => "user",
            Kind::Sub(_) => "sub",
            Kind::Call(..) => "call",
        });
        let mut activity = Activity { kind, ..Activity::job(id) };
        if self.chance.percent(15) {
            activity.many = Some(self.many(&mut activity.kind));
        }
        if !matches!(activity.kind, Kind::Task) {
            self.boundaries(place, &mut activity);
        }
        if self.chance.percent(20) {
            activity.undo = Some(Undo {
                boundary: self.id("undo"),
                handler: self.id("handler"),
                is_job: self.chance.percent(60),
            });
        }
        activity
    }

    fn many(&mut self, kind: &mut Kind) -> Many {
        let mut many = Many {
            items: self.chance.pick(&[0, 1, 2, 3, 3]),
            sequential: self.chance.percent(40),
            enough: None,
        };
        if self.chance.percent(40) && !matches!(kind, Kind::Task) {
            many.enough = Some(1 + u32::from(self.chance.percent(50)));
            // None may be done before all have begun.
            if let Kind::Sub(scope) | Kind::Call(_, scope) = kind {
                let id = self.id("first");
                scope.path.blocks.insert(0, Block::Activity(Activity::job(id)));
            }
        }
        many
    }

    fn boundaries(&mut self, place: Place, activity: &mut Activity) {
        let has_inside = matches!(activity.kind, Kind::Sub(_) | Kind::Call(..));
        let mut taken = Vec::new();
        while self.budget > 0 && self.chance.percent(30) {
            let trigger = self.trigger(has_inside, &mut taken);
            let interrupting = matches!(trigger, Trigger::Error(_)) || self.chance.percent(50);
            let inside =
                Place { depth: place.depth + 1, crowded: place.crowded || !interrupting, ..place };
            let ends = !interrupting || self.chance.percent(20);
            let path = self.chain(inside, ends);
            if path.end.is_none() && activity.merge.is_none() {
                activity.merge = Some(self.id("merge"));
            }
            let id = self.id("boundary");
            activity.boundaries.push(Boundary { id, trigger, interrupting, path });
        }
    }

    /// What comes from outside.
    fn event(&mut self) -> Trigger {
        match self.chance.below(3) {
            0 => Trigger::Message,
            1 => Trigger::Signal,
            // No two events are due at once because of their durations.
            _ => Trigger::Timer(60_000 + self.next as i64 * 1_013),
        }
    }

    /// For an event of its own path: what comes from outside, or what is thrown inside. One code is caught once.
    fn trigger(&mut self, catches_escalations: bool, taken: &mut Vec<Trigger>) -> Trigger {
        let trigger = match self.chance.below(if catches_escalations { 7 } else { 5 }) {
            3 | 4 => Trigger::Error(self.chance.pick(&[None, Some("E1"), Some("E2")])),
            5 | 6 => Trigger::Escalation(self.chance.pick(&[None, Some("L1"), Some("L2")])),
            _ => return self.event(),
        };
        if taken.contains(&trigger) {
            return self.event();
        }
        taken.push(trigger);
        trigger
    }
}
