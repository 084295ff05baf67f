//! The interpreter. What runs is a tree of frames; tokens that are not in a frame are on their way. A frame stands for an
//! element instance, or for a fork whose tokens are expected at its join.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use super::blocks::*;

pub(super) type Id = u32;

/// The blocks that are before a token.
#[derive(Clone)]
struct Way<'m> {
    blocks: &'m [Block],
    end: Option<&'m End>,
    behind: Behind<'m>,
}

/// What follows when a chain without an end is through.
#[derive(Clone)]
enum Behind<'m> {
    Nothing,
    Join(Id),
    /// Through a gateway, if there is one.
    Merge(Option<&'m str>, Rc<Way<'m>>),
    Repeat {
        head: &'m str,
        body: &'m Chain,
        split: &'m str,
        then: Rc<Way<'m>>,
    },
}

/// A path that is over.
const OVER: Way<'static> = Way { blocks: &[], end: None, behind: Behind::Nothing };

/// What completed and can be undone.
struct Done<'m> {
    undo: Option<&'m Undo>,
    inside: Vec<Self>,
}

struct Frame<'m> {
    /// The frame around it, 0 for the process.
    scope: Id,
    name: &'m str,
    /// How many of this name began in the scope before.
    number: u32,
    what: What<'m>,
    /// The activity whose boundary events wait here.
    host: Option<&'m Activity>,
    then: Way<'m>,
    begun_ms: i64,
    /// Timers that fired.
    fired: Vec<&'m str>,
    done: Vec<Done<'m>>,
    /// The event that waits until this has undone something.
    undoes: Option<Id>,
}

enum What<'m> {
    Job,
    User,
    Catch(Trigger),
    First(&'m [(String, Trigger, Chain)], &'m str),
    Scope {
        events: &'m [EventScope],
        interrupted: bool,
        is_event: bool,
    },
    Caller,
    Body {
        activity: &'m Activity,
        many: &'m Many,
        ended: u32,
    },
    /// Compensates; so many have not answered.
    Throwing(u32),
    /// An error that nobody catches.
    Stuck,
    /// No element: tokens that are expected, and that came.
    Fork {
        join: &'m str,
        all: Option<u32>,
        expected: u32,
        came: u32,
    },
}

/// Who catches what is thrown, or waits for what comes from outside.
#[derive(Clone, Copy)]
pub(super) enum Waits<'m> {
    Itself,
    Behind(&'m str, &'m Chain),
    AtBoundary(&'m Boundary),
    Inside(&'m EventScope),
}

/// An event that can happen.
pub(super) struct Open<'m> {
    frame: Id,
    waits: Waits<'m>,
    pub(super) event: &'m str,
    pub(super) trigger: Trigger,
    pub(super) due_ms: i64,
}

pub(super) struct Tokens<'m> {
    frames: BTreeMap<Id, Frame<'m>>,
    moving: VecDeque<(Id, Way<'m>)>,
    last: Id,
    begun: BTreeMap<(Id, &'m str), u32>,
    /// How often each element completed; the body of a multi-instance activity is another.
    pub(super) completed: BTreeMap<(String, bool), u32>,
    pub(super) choice: u32,
    pub(super) now_ms: i64,
}

impl<'m> Tokens<'m> {
    /// A process that has just begun.
    pub(super) fn new(process: &'m Scope, now_ms: i64) -> Self {
        let mut tokens = Self {
            frames: BTreeMap::new(),
            moving: VecDeque::new(),
            last: 0,
            begun: BTreeMap::new(),
            completed: BTreeMap::new(),
            choice: 0,
            now_ms,
        };
        tokens.scope(0, "main", process, OVER, None);
        tokens.settle();
        tokens
    }

    pub(super) fn is_over(&self) -> bool {
        self.frames.is_empty()
    }

    /// Element instances that run, by their places.
    pub(super) fn running(&self) -> Vec<String> {
        let elements = self.frames.iter().filter(|(_, it)| !matches!(it.what, What::Fork { .. }));
        let mut running: Vec<String> = elements.map(|(id, _)| self.place(*id)).collect();
        running.sort();
        running
    }

    pub(super) fn place(&self, id: Id) -> String {
        let Some(frame) = self.frames.get(&id) else { return String::new() };
        format!("{}/{}.{}", self.place(frame.scope), frame.name, frame.number)
    }

    /// Jobs and user tasks that wait, which of them are for people.
    pub(super) fn work(&self) -> Vec<(Id, bool)> {
        let waits = self.frames.iter().filter(|(_, it)| matches!(it.what, What::Job | What::User));
        waits.map(|(id, frame)| (*id, matches!(frame.what, What::User))).collect()
    }

    /// A worker or a person is done.
    pub(super) fn finish(&mut self, id: Id, choice: u32) {
        self.choice = choice;
        self.complete(id);
        self.settle();
    }

    /// A worker throws an error; `false` when nobody would catch it.
    pub(super) fn throw_from(&mut self, id: Id, code: &'static str) -> bool {
        let Some((frame, waits)) = self.catch(id, false, Thrown::Error(code)) else { return false };
        self.fire(frame, waits);
        self.settle();
        true
    }

    /// Something outside happens that an element waits for.
    pub(super) fn happen(&mut self, open: &Open<'m>) {
        if matches!(open.trigger, Trigger::Timer(_))
            && let Some(frame) = self.frames.get_mut(&open.frame)
        {
            frame.fired.push(open.event);
        }
        self.fire(open.frame, open.waits);
        self.settle();
    }

    /// All that can happen, in the order in which it began to wait.
    pub(super) fn open(&self) -> Vec<Open<'m>> {
        let mut all = Vec::new();
        for (id, frame) in &self.frames {
            let mut add = |event, trigger, waits| {
                let after_ms = if let Trigger::Timer(after_ms) = trigger { after_ms } else { 0 };
                let due_ms = frame.begun_ms + after_ms;
                let is_thrown = matches!(trigger, Trigger::Error(_) | Trigger::Escalation(_));
                if !is_thrown && !frame.fired.contains(&event) {
                    all.push(Open { frame: *id, waits, event, trigger, due_ms });
                }
            };
            match &frame.what {
                What::Catch(trigger) => add(frame.name, *trigger, Waits::Itself),
                What::First(events, _) => {
                    for (event, trigger, path) in *events {
                        add(event, *trigger, Waits::Behind(event, path));
                    }
                }
                What::Scope { events, interrupted: false, .. } => {
                    for event in *events {
                        add(&event.start, event.trigger, Waits::Inside(event));
                    }
                }
                _ => {}
            }
            for boundary in frame.host.map_or(&[][..], |host| &host.boundaries) {
                add(&boundary.id, boundary.trigger, Waits::AtBoundary(boundary));
            }
        }
        all
    }

    fn settle(&mut self) {
        while let Some((scope, way)) = self.moving.pop_front() {
            if self.frames.contains_key(&scope) {
                self.step(scope, way);
            }
        }
    }

    fn pass(&mut self, name: &str) {
        *self.completed.entry((name.to_owned(), false)).or_default() += 1;
    }

    fn frame(&mut self, scope: Id, name: &'m str, what: What<'m>, then: Way<'m>) -> Id {
        self.last += 1;
        let before = self.begun.entry((scope, name)).or_default();
        let number = *before;
        *before += 1;
        let frame = Frame {
            scope,
            name,
            number,
            what,
            host: None,
            then,
            begun_ms: self.now_ms,
            fired: Vec::new(),
            done: Vec::new(),
            undoes: None,
        };
        self.frames.insert(self.last, frame);
        self.last
    }

    /// A token enters a chain. From one that ends it never comes to what is behind.
    fn enter(&mut self, scope: Id, chain: &'m Chain, behind: Behind<'m>) {
        let end = chain.end.as_ref();
        let behind = if end.is_some() {
            self.lost(&behind);
            Behind::Nothing
        } else {
            behind
        };
        self.moving.push_back((scope, Way { blocks: &chain.blocks, end, behind }));
    }

    fn step(&mut self, scope: Id, way: Way<'m>) {
        let Some((block, rest)) = way.blocks.split_first() else {
            return match way.end {
                Some(end) => self.throw(scope, &end.id, end.thrown, OVER),
                None => self.go_behind(scope, way.behind),
            };
        };
        let then = Way { blocks: rest, ..way };
        match block {
            Block::Activity(activity) => self.activity(scope, activity, then),
            Block::Catch { id, trigger } => {
                self.frame(scope, id, What::Catch(*trigger), then);
            }
            Block::Throw { id, thrown } => self.throw(scope, id, *thrown, then),
            Block::Link { away, there } => {
                self.pass(away);
                self.pass(there);
                self.moving.push_back((scope, then));
            }
            Block::First { gateway, events, merge } => {
                self.frame(scope, gateway, What::First(events, merge), then);
            }
            Block::Exclusive { split, branches, merge } => {
                self.pass(split);
                let branch = &branches[self.choice as usize % branches.len()];
                self.enter(scope, branch, Behind::Merge(Some(merge), Rc::new(then)));
            }
            Block::Parallel { fork, branches, join } => {
                self.pass(fork);
                let branches: Vec<&Chain> = branches.iter().collect();
                self.fork(scope, join, &branches, true, then);
            }
            Block::Inclusive { fork, branches, join } => {
                self.pass(fork);
                let is_chosen = |at: usize| at > 0 && self.choice >> (at - 1) & 1 == 1;
                let chosen = branches.iter().enumerate().filter(|(at, _)| is_chosen(*at));
                let mut chosen: Vec<&Chain> = chosen.map(|(_, branch)| branch).collect();
                if chosen.is_empty() {
                    chosen.push(&branches[0]);
                }
                self.fork(scope, join, &chosen, false, then);
            }
            Block::Repeat { head, body, split } => {
                self.pass(head);
                let then = Rc::new(then);
                self.enter(scope, body, Behind::Repeat { head, body, split, then });
            }
        }
    }

    fn go_behind(&mut self, scope: Id, behind: Behind<'m>) {
        match behind {
            Behind::Nothing => self.path_ended(scope),
            Behind::Join(fork) => {
                if let Some(What::Fork { came, .. }) = self.what(fork) {
                    *came += 1;
                }
                self.one_less(fork);
            }
            Behind::Merge(gateway, then) => {
                if let Some(gateway) = gateway {
                    self.pass(gateway);
                }
                self.moving.push_back((scope, (*then).clone()));
            }
            Behind::Repeat { head, body, split, then } => {
                self.pass(split);
                if self.choice.is_multiple_of(3) {
                    self.pass(head);
                    self.enter(scope, body, Behind::Repeat { head, body, split, then });
                } else {
                    self.moving.push_back((scope, (*then).clone()));
                }
            }
        }
    }

    fn what(&mut self, id: Id) -> Option<&mut What<'m>> {
        self.frames.get_mut(&id).map(|frame| &mut frame.what)
    }

    fn fork(
        &mut self,
        scope: Id,
        join: &'m str,
        branches: &[&'m Chain],
        waits_for_all: bool,
        then: Way<'m>,
    ) {
        let expected = branches.iter().filter(|branch| branch.end.is_none()).count() as u32;
        let all = waits_for_all.then_some(expected);
        let what = What::Fork { join, all, expected, came: 0 };
        let fork = self.frame(scope, join, what, then);
        for branch in branches {
            let leads_on = branch.end.is_none();
            let behind = if leads_on { Behind::Join(fork) } else { Behind::Nothing };
            self.enter(scope, branch, behind);
        }
        self.look_at_join(fork);
    }

    /// A token that was expected at a join came, or never will.
    fn one_less(&mut self, fork: Id) {
        if let Some(What::Fork { expected, .. }) = self.what(fork) {
            *expected -= 1;
        }
        self.look_at_join(fork);
    }

    fn look_at_join(&mut self, fork: Id) {
        let Some(What::Fork { join, all, expected, came }) = self.what(fork) else { return };
        let (join, came, nobody_comes) = (*join, *came, *expected == 0);
        let is_through = came > 0 && all.map_or(nobody_comes, |all| came == all);
        if nobody_comes && came > 0 && !is_through {
            // Tokens wait for ever, and nobody waits for them.
            let then = self.frames.get(&fork).map(|frame| frame.then.behind.clone());
            self.lost(&then.unwrap_or(Behind::Nothing));
        } else if is_through || nobody_comes {
            let Some(frame) = self.frames.remove(&fork) else { return };
            if is_through {
                self.pass(join);
                self.moving.push_back((frame.scope, frame.then));
            } else {
                self.lost(&frame.then.behind);
            }
        }
    }

    /// No token will come to what is behind a chain.
    fn lost(&mut self, behind: &Behind<'m>) {
        match behind {
            Behind::Nothing => {}
            Behind::Join(fork) => self.one_less(*fork),
            Behind::Merge(_, then) | Behind::Repeat { then, .. } => self.lost(&then.behind),
        }
    }

    fn path_ended(&mut self, scope: Id) {
        let moves = self.moving.iter().any(|(other, _)| *other == scope);
        if !moves && !self.frames.values().any(|frame| frame.scope == scope) {
            self.complete(scope);
        }
    }

    fn activity(&mut self, scope: Id, activity: &'m Activity, then: Way<'m>) {
        let Some(many) = &activity.many else {
            return self.one(scope, activity, then, Some(activity));
        };
        let what = What::Body { activity, many, ended: 0 };
        let body = self.frame(scope, &activity.id, what, then);
        self.frames.get_mut(&body).unwrap().host = Some(activity);
        if many.items == 0 {
            return self.complete(body);
        }
        for _ in 0..if many.sequential { 1 } else { many.items } {
            self.one(body, activity, OVER, None);
        }
    }

    /// An activity, or one of its many instances.
    fn one(
        &mut self,
        scope: Id,
        activity: &'m Activity,
        then: Way<'m>,
        host: Option<&'m Activity>,
    ) {
        let what = match &activity.kind {
            Kind::Sub(inside) => {
                self.scope(scope, &activity.id, inside, then, host);
                return;
            }
            Kind::Call(..) => What::Caller,
            Kind::User => What::User,
            Kind::Task | Kind::Job => What::Job,
        };
        let id = self.frame(scope, &activity.id, what, then);
        self.frames.get_mut(&id).unwrap().host = host;
        match &activity.kind {
            Kind::Task => self.complete(id),
            Kind::Call(process, inside) => {
                self.scope(id, process, inside, OVER, None);
            }
            Kind::Job | Kind::User | Kind::Sub(_) => {}
        }
    }

    fn scope(
        &mut self,
        around: Id,
        name: &'m str,
        inside: &'m Scope,
        then: Way<'m>,
        host: Option<&'m Activity>,
    ) {
        let what = What::Scope { events: &inside.events, interrupted: false, is_event: false };
        let id = self.frame(around, name, what, then);
        self.frames.get_mut(&id).unwrap().host = host;
        self.pass(&inside.start);
        self.enter(id, &inside.path, Behind::Nothing);
    }

    /// An element instance completes; its token goes on.
    fn complete(&mut self, id: Id) {
        let Some(mut frame) = self.frames.remove(&id) else { return };
        let is_body = matches!(frame.what, What::Body { .. });
        *self.completed.entry((frame.name.to_owned(), is_body)).or_default() += 1;
        if let Some(thrower) = frame.undoes {
            self.undone(thrower);
        }
        let undo = frame.host.and_then(|host| host.undo.as_ref());
        let inside = std::mem::take(&mut frame.done);
        let Some(around) = self.frames.get_mut(&frame.scope) else { return };
        if matches!(around.what, What::Caller) {
            return self.complete(frame.scope);
        }
        if undo.is_some() || !inside.is_empty() {
            around.done.push(Done { undo, inside });
        }
        if matches!(around.what, What::Body { .. }) {
            return self.one_of_many_ended(frame.scope);
        }
        if let Some(merge) = frame.host.and_then(|host| host.merge.as_ref()) {
            self.pass(merge);
        }
        self.moving.push_back((frame.scope, frame.then));
    }

    fn one_of_many_ended(&mut self, body: Id) {
        let Some(What::Body { activity, many, ended }) = self.what(body) else { return };
        *ended += 1;
        let (activity, many, ended) = (*activity, *many, *ended);
        if many.enough.is_some_and(|enough| ended >= enough) {
            self.end_inside(body);
            self.complete(body);
        } else if ended == many.items {
            self.complete(body);
        } else if many.sequential {
            self.one(body, activity, OVER, None);
        }
    }

    fn end_inside(&mut self, scope: Id) {
        self.moving.retain(|(other, _)| *other != scope);
        let inside = self.frames.iter().filter(|(_, frame)| frame.scope == scope);
        let inside: Vec<Id> = inside.map(|(id, _)| *id).collect();
        for id in inside {
            self.end_inside(id);
            self.frames.remove(&id);
        }
    }

    fn throw(&mut self, scope: Id, name: &'m str, thrown: Thrown, then: Way<'m>) {
        match thrown {
            Thrown::Nothing => {}
            Thrown::Terminate => {
                self.pass(name);
                self.end_inside(scope);
                return self.complete(scope);
            }
            Thrown::Compensation => return self.compensate(scope, name, then),
            Thrown::Error(_) => {
                let id = self.frame(scope, name, What::Stuck, OVER);
                if let Some((frame, waits)) = self.catch(scope, true, thrown) {
                    self.frames.remove(&id);
                    self.fire(frame, waits);
                }
                return;
            }
            Thrown::Escalation(_) => {
                if let Some((frame, waits)) = self.catch(scope, true, thrown) {
                    self.fire(frame, waits);
                    let interrupting = match waits {
                        Waits::AtBoundary(boundary) => boundary.interrupting,
                        Waits::Inside(event) => event.interrupting,
                        Waits::Itself | Waits::Behind(..) => false,
                    };
                    if interrupting {
                        return;
                    }
                }
            }
        }
        self.pass(name);
        self.moving.push_back((scope, then));
    }

    /// From a frame outward. On each level an event for the code comes before one for all, then an event sub-process, for what
    /// comes from inside, before a boundary event.
    fn catch(&self, from: Id, from_inside: bool, thrown: Thrown) -> Option<(Id, Waits<'m>)> {
        let fits = |trigger: Trigger, exactly: bool| match (thrown, trigger) {
            (Thrown::Error(code), Trigger::Error(caught))
            | (Thrown::Escalation(code), Trigger::Escalation(caught)) => {
                if exactly {
                    caught == Some(code)
                } else {
                    caught.is_none()
                }
            }
            _ => false,
        };
        let (mut at, mut inside) = (from, from_inside);
        while let Some(frame) = self.frames.get(&at) {
            let boundaries = frame.host.map_or(&[][..], |host| &host.boundaries);
            for exactly in [true, false] {
                if let What::Scope { events, interrupted: false, .. } = &frame.what
                    && let Some(event) = events.iter().find(|event| fits(event.trigger, exactly))
                    && inside
                {
                    return Some((at, Waits::Inside(event)));
                }
                if let Some(boundary) = boundaries.iter().find(|it| fits(it.trigger, exactly)) {
                    return Some((at, Waits::AtBoundary(boundary)));
                }
            }
            (at, inside) = (frame.scope, true);
        }
        None
    }

    fn fire(&mut self, id: Id, waits: Waits<'m>) {
        let Some(frame) = self.frames.get_mut(&id) else { return };
        let (scope, then, host) = (frame.scope, frame.then.clone(), frame.host);
        match waits {
            Waits::Itself => self.complete(id),
            Waits::Behind(event, path) => {
                let What::First(_, merge) = frame.what else { return };
                let gateway = frame.name;
                self.frames.remove(&id);
                self.pass(gateway);
                self.pass(event);
                self.enter(scope, path, Behind::Merge(Some(merge), Rc::new(then)));
            }
            Waits::AtBoundary(boundary) => {
                self.pass(&boundary.id);
                let mut behind = Behind::Nothing;
                if boundary.interrupting {
                    self.end_inside(id);
                    self.frames.remove(&id);
                    let merge = host.and_then(|host| host.merge.as_deref());
                    behind = Behind::Merge(merge, Rc::new(then));
                }
                self.enter(scope, &boundary.path, behind);
            }
            Waits::Inside(event) => {
                if event.interrupting {
                    if let What::Scope { interrupted, .. } = &mut frame.what {
                        *interrupted = true;
                    }
                    self.end_inside(id);
                }
                let what = What::Scope { events: &[], interrupted: false, is_event: true };
                let inside = self.frame(id, &event.id, what, OVER);
                self.pass(&event.start);
                self.enter(inside, &event.path, Behind::Nothing);
            }
        }
    }

    /// Undoes what completed in a scope, and around it if that is an event sub-process; waits for all who do it.
    fn compensate(&mut self, scope: Id, name: &'m str, then: Way<'m>) {
        let thrower = self.frame(scope, name, What::Throwing(0), then);
        let mut handlers = Vec::new();
        let mut around = Some(scope);
        while let Some(id) = around.take()
            && let Some(frame) = self.frames.get_mut(&id)
        {
            if matches!(frame.what, What::Scope { is_event: true, .. }) {
                around = Some(frame.scope);
            }
            // Those of a scope that has ended are where the event is.
            let mut open: Vec<_> = frame.done.drain(..).map(|done| (id, done)).collect();
            while let Some((place, done)) = open.pop() {
                handlers.extend(done.undo.map(|undo| (place, undo)));
                open.extend(done.inside.into_iter().map(|done| (scope, done)));
            }
        }
        if handlers.is_empty() {
            return self.complete(thrower);
        }
        if let Some(What::Throwing(waits)) = self.what(thrower) {
            *waits = handlers.len() as u32;
        }
        for (place, undo) in handlers {
            let id = self.frame(place, &undo.handler, What::Job, OVER);
            self.frames.get_mut(&id).unwrap().undoes = Some(thrower);
            if !undo.is_job {
                self.complete(id);
            }
        }
    }

    fn undone(&mut self, thrower: Id) {
        let Some(What::Throwing(waits)) = self.what(thrower) else { return };
        *waits -= 1;
        if *waits == 0 {
            self.complete(thrower);
        }
    }
}
