//! Connections and what is under way on them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

use bytes::Bytes;
use skep_env::SeededRandom;
use tokio::time::Instant;

use super::UNACKNOWLEDGED_MAX;
use super::endpoint::Listening;
use super::link::{Cut, Link, LinkState};
use super::pipe::{Broken, Pipe};
use crate::life::{Crash, Life};
use crate::seeds::Seeds;
use crate::trace::{Kind, Trace};

/// A direction of a connection: from who dialed, or back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Direction {
    There,
    Back,
}

/// One end of a connection, identified by the direction in which it sends.
#[derive(Clone, Copy)]
pub(super) struct Side {
    pub(super) connection: u64,
    pub(super) direction: Direction,
}

impl Side {
    fn both(connection: u64) -> [Self; 2] {
        [Direction::There, Direction::Back].map(|direction| Self { connection, direction })
    }

    /// The other end.
    pub(super) fn peer(self) -> Self {
        Self::both(self.connection)[1 - self.index()]
    }

    /// Its index in the arrays of a connection.
    fn index(self) -> usize {
        self.direction as usize
    }

    /// The numbers of an event in the trace.
    fn event(self, third: u64, fourth: u64) -> [u64; 4] {
        [self.connection, self.direction as u64, third, fourth]
    }

    /// The same for a frame: its length and its checksum.
    pub(super) fn frame_event(self, frame: &Bytes) -> [u64; 4] {
        self.event(frame.len() as u64, crc32c::crc32c(frame).into())
    }
}

/// A connection. What belongs to the end that dialed is at 0, to the other end at 1; the pipe in
/// which the end that dialed sends is at 0 too.
struct Wired {
    hosts: [u32; 2],
    lives: [u32; 2],
    closed: [bool; 2],
    pipes: [Pipe; 2],
}

/// What will happen on a connection.
pub(super) enum Plan {
    /// A frame arrives.
    Arrive(Bytes),
    /// The news that the sending end was closed arrives.
    Close(Broken),
    /// The sending end learns that nobody is there.
    Bounce,
    /// The sending end gives up, if what it sent at this time is not acknowledged.
    Expire(Instant),
}

/// What becomes of an attempt to connect.
pub(super) enum Dial {
    Taken(u64, Arc<Listening>),
    Refused,
    Silence,
}

/// Everything about the network, behind its lock.
pub(super) struct Wire {
    random: SeededRandom,
    trace: Arc<Trace>,
    pub(super) default: Link,
    links: BTreeMap<(u32, u32), LinkState>,
    pub(super) hosts: BTreeMap<String, u32>,
    pub(super) lives: BTreeMap<u32, Arc<Life>>,
    /// Machines without power: they do not even refuse.
    dark: BTreeSet<u32>,
    pub(super) listeners: BTreeMap<String, Arc<Listening>>,
    connections: BTreeMap<u64, Wired>,
    next_connection: u64,
    agenda: BTreeMap<(Instant, u64), (Side, Plan)>,
    next_plan: u64,
}

impl Wire {
    pub(super) fn new(seeds: Seeds, trace: Arc<Trace>) -> Self {
        Self {
            random: SeededRandom::new(seeds.value()),
            trace,
            default: Link::default(),
            links: BTreeMap::new(),
            hosts: BTreeMap::new(),
            lives: BTreeMap::new(),
            dark: BTreeSet::new(),
            listeners: BTreeMap::new(),
            connections: BTreeMap::new(),
            next_connection: 1,
            agenda: BTreeMap::new(),
            next_plan: 0,
        }
    }

    pub(super) fn link(&mut self, from: u32, to: u32) -> &mut LinkState {
        self.links.entry((from, to)).or_default()
    }

    fn quality(&self, from: u32, to: u32) -> &Link {
        let own = self.links.get(&(from, to)).and_then(|link| link.quality.as_ref());
        own.unwrap_or(&self.default)
    }

    fn cut(&self, from: u32, to: u32) -> Option<(Cut, Instant)> {
        self.links.get(&(from, to)).and_then(|link| link.cut)
    }

    pub(super) fn latency(&self, from: u32, to: u32) -> Option<Duration> {
        if self.cut(from, to).is_some() {
            return None;
        }
        Some(self.quality(from, to).latency(&self.random))
    }

    /// When the next thing happens.
    pub(super) fn next(&self) -> Option<Instant> {
        self.agenda.keys().next().map(|(at, _)| *at)
    }

    fn plan(&mut self, at: Instant, side: Side, plan: Plan) {
        self.agenda.insert((at, self.next_plan), (side, plan));
        self.next_plan += 1;
    }

    /// The pipe in which an end sends; `None` once both ends are closed.
    pub(super) fn pipe(&mut self, side: Side) -> Option<&mut Pipe> {
        Some(&mut self.connections.get_mut(&side.connection)?.pipes[side.index()])
    }

    /// The host of an end, and that of its peer.
    fn route(&self, side: Side) -> Option<(u32, u32)> {
        let hosts = self.connections.get(&side.connection)?.hosts;
        Some((hosts[side.index()], hosts[side.peer().index()]))
    }

    /// Both ends of every connection.
    fn sides(&self) -> impl Iterator<Item = Side> {
        self.connections.keys().flat_map(|connection| Side::both(*connection))
    }

    pub(super) fn dial(&mut self, from: u32, to: u32, address: &str) -> Dial {
        if self.dark.contains(&to) || self.cut(from, to).is_some() || self.cut(to, from).is_some() {
            return Dial::Silence;
        }
        let (Some(listening), Some(life)) = (self.listeners.get(address), self.lives.get(&from))
        else {
            return Dial::Refused;
        };
        let connection = self.next_connection;
        self.next_connection += 1;
        let wired = Wired {
            hosts: [from, to],
            lives: [life.number, listening.life],
            closed: [false; 2],
            pipes: Default::default(),
        };
        self.connections.insert(connection, wired);
        Dial::Taken(connection, listening.clone())
    }

    /// Sends a frame, which the link may hold, lose, delay or repeat.
    pub(super) fn send(&mut self, side: Side, frame: Bytes) {
        let Some((from, to)) = self.route(side) else { return };
        let (now, cut) = (Instant::now(), self.cut(from, to));
        if cut.is_some() || self.cut(to, from).is_some() || self.dark.contains(&to) {
            self.plan(now + UNACKNOWLEDGED_MAX, side, Plan::Expire(now));
        }
        let Some(pipe) = self.pipe(side) else { return };
        pipe.under_way += frame.len();
        match cut {
            Some((Cut::Hold, _)) => pipe.held.push_back(frame),
            Some((Cut::Lose, _)) => self.trace.add(Kind::Lose, side.event(0, 0)),
            None => self.convey(now, side, frame),
        }
    }

    /// Puts a frame on its way.
    fn convey(&mut self, now: Instant, side: Side, frame: Bytes) {
        let Some((from, to)) = self.route(side) else { return };
        let quality = self.quality(from, to);
        let fate = quality.fate(&self.random);
        let bytes_per_s = quality.bytes_per_s;
        if fate.lost {
            return self.trace.add(Kind::Lose, side.event(1, 0));
        }
        let Some(pipe) = self.pipe(side) else { return };
        let at = pipe.occupy(now, frame.len(), bytes_per_s) + fate.latency;
        let at = if fate.overtaken { at + fate.latency * 3 } else { pipe.in_order(at) };
        if fate.repeated {
            pipe.under_way += frame.len();
            self.plan(at + fate.latency, side, Plan::Arrive(frame.clone()));
        }
        self.plan(at, side, Plan::Arrive(frame));
    }

    /// Closes an end, and notifies its peer.
    pub(super) fn close(&mut self, side: Side, why: Broken) -> Vec<Waker> {
        let mut wakers = Vec::new();
        if self.is_closed(side) {
            return wakers;
        }
        self.break_at(side, Broken::Local, &mut wakers);
        self.mark_closed(side);
        let is_cut = self.route(side).is_some_and(|(from, to)| self.cut(from, to).is_some());
        match self.pipe(side) {
            Some(pipe) if is_cut => pipe.held_close = Some(why),
            _ => self.say_closed(side, why),
        }
        wakers
    }

    fn is_closed(&self, side: Side) -> bool {
        self.connections.get(&side.connection).is_none_or(|wired| wired.closed[side.index()])
    }

    /// A connection is forgotten when its second end is closed.
    fn mark_closed(&mut self, side: Side) {
        if self.is_closed(side.peer()) {
            self.connections.remove(&side.connection);
        } else if let Some(wired) = self.connections.get_mut(&side.connection) {
            wired.closed[side.index()] = true;
        }
    }

    fn say_closed(&mut self, side: Side, why: Broken) {
        let Some((from, to)) = self.route(side) else { return };
        let latency = self.quality(from, to).latency(&self.random);
        let Some(pipe) = self.pipe(side) else { return };
        let at = pipe.in_order(Instant::now() + latency);
        self.plan(at, side, Plan::Close(why));
    }

    /// Carries out what is due; returns who has to be woken.
    pub(super) fn carry_out(&mut self, now: Instant) -> Vec<Waker> {
        let mut wakers = Vec::new();
        while let Some(entry) = self.agenda.first_entry().filter(|entry| entry.key().0 <= now) {
            let (side, plan) = entry.remove();
            match plan {
                Plan::Arrive(frame) => self.arrive(now, side, frame, &mut wakers),
                Plan::Close(why) => self.break_at(side.peer(), why, &mut wakers),
                Plan::Bounce => self.break_at(side, Broken::Reset, &mut wakers),
                Plan::Expire(since) => self.expire(side, since, &mut wakers),
            }
        }
        wakers
    }

    /// This end can neither send nor receive any more.
    fn break_at(&mut self, side: Side, why: Broken, wakers: &mut Vec<Waker>) {
        if let Some(wired) = self.connections.get_mut(&side.connection) {
            wired.pipes[side.index()].break_sending(why, wakers);
            wired.pipes[side.peer().index()].break_receiving(why, wakers);
        }
    }

    fn arrive(&mut self, now: Instant, side: Side, frame: Bytes, wakers: &mut Vec<Waker>) {
        let Some((from, to)) = self.route(side) else { return };
        self.trace.add(Kind::Arrive, side.frame_event(&frame));
        if !self.is_closed(side.peer())
            && let Some(pipe) = self.pipe(side)
        {
            pipe.arrive(frame, wakers);
        } else if !self.dark.contains(&to)
            && let Some(latency) = self.latency(to, from)
        {
            self.plan(now + latency, side, Plan::Bounce);
        }
    }

    fn expire(&mut self, side: Side, since: Instant, wakers: &mut Vec<Waker>) {
        let Some((from, to)) = self.route(side) else { return };
        let stuck = |cut: Option<(Cut, Instant)>| cut.is_some_and(|(_, begun)| begun <= since);
        if stuck(self.cut(from, to)) || stuck(self.cut(to, from)) || self.dark.contains(&to) {
            self.trace.add(Kind::Break, side.event(0, 0));
            self.break_at(side, Broken::TimedOut, wakers);
        }
    }

    pub(super) fn heal(&mut self, from: u32, to: u32) {
        if let Some(link) = self.links.get_mut(&(from, to)) {
            link.cut = None;
        }
        let now = Instant::now();
        let senders = self.sides().filter(|side| self.route(*side) == Some((from, to)));
        for side in senders.collect::<Vec<_>>() {
            let Some(pipe) = self.pipe(side) else { continue };
            let (held, close) = (std::mem::take(&mut pipe.held), pipe.held_close.take());
            for frame in held {
                self.convey(now, side, frame);
            }
            if let Some(why) = close {
                self.say_closed(side, why);
            }
        }
    }

    pub(super) fn heal_all(&mut self) {
        let links: Vec<_> = self.links.keys().copied().collect();
        for (from, to) in links {
            self.heal(from, to);
        }
        self.links.clear();
    }

    /// Breaks all connections between two hosts.
    pub(super) fn reset(&mut self, one: u32, other: u32) -> Vec<Waker> {
        let mut wakers = Vec::new();
        let is_between = |wired: &Wired| [[one, other], [other, one]].contains(&wired.hosts);
        let between = self.connections.iter().filter(|(_, wired)| is_between(wired));
        for connection in between.map(|(number, _)| *number).collect::<Vec<_>>() {
            self.trace.add(Kind::Break, [connection, 0, 1, 0]);
            for side in Side::both(connection) {
                self.break_at(side, Broken::Reset, &mut wakers);
            }
        }
        wakers
    }

    /// A host has power again, or for the first time.
    pub(super) fn begin(&mut self, host: u32, life: Arc<Life>) {
        self.dark.remove(&host);
        self.lives.insert(host, life);
    }

    pub(super) fn end(&mut self, life: &Life) -> Vec<Waker> {
        let mut wakers = Vec::new();
        let is_it = |host: u32, number: u32| host == life.node && number == life.number;
        self.listeners.retain(|_, listening| !is_it(listening.host, listening.life));
        self.lives.retain(|host, known| !is_it(*host, known.number));
        let silent = life.crash() == Some(Crash::PowerLoss);
        if silent {
            self.dark.insert(life.node);
        }
        let own = self.sides().filter(|side| {
            let wired = &self.connections[&side.connection];
            is_it(wired.hosts[side.index()], wired.lives[side.index()])
        });
        for side in own.collect::<Vec<_>>() {
            if silent {
                self.mark_closed(side);
            } else {
                wakers.extend(self.close(side, Broken::Reset));
            }
        }
        wakers
    }
}
