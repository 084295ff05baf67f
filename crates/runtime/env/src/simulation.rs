//! Hooks for the deterministic simulator: knobs that it overrides, probes that it observes, failpoints that it triggers.
//!
//! A simulation runs on one thread, so the hooks are thread-local. Without a simulator a hook
//! costs one thread-local read.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

/// The simulator's side of the hooks.
pub trait Simulator {
    /// The value of a tuning constant in this run; `None` keeps the production value.
    fn knob(&self, name: &'static str) -> Option<u64>;

    /// The running node has reached a named point. The point defines `subject` and `value`.
    fn probe(&self, name: &'static str, subject: u32, value: u64);

    /// Whether the operation that the running node has reached fails.
    fn fails(&self, _failpoint: &'static str) -> bool {
        false
    }
}

thread_local! {
    static SIMULATOR: RefCell<Option<Rc<dyn Simulator>>> = const { RefCell::new(None) };
}

/// Installs or removes the simulator of this thread.
pub fn install(simulator: Option<Rc<dyn Simulator>>) {
    SIMULATOR.set(simulator);
}

#[inline]
fn current() -> Option<Rc<dyn Simulator>> {
    SIMULATOR.try_with(|simulator| simulator.borrow().clone()).ok().flatten()
}

/// Whether this thread runs a simulation.
#[must_use]
pub fn is_active() -> bool {
    current().is_some()
}

/// Reports a named point to the simulator, which may crash the node there.
#[inline]
pub fn probe(name: &'static str, subject: u32, value: u64) {
    if let Some(simulator) = current() {
        simulator.probe(name, subject, value);
    }
}

/// Whether the simulator fails this operation. For IO that cannot go through [`crate::Disk`].
#[inline]
#[must_use]
pub fn fails(failpoint: &'static str) -> bool {
    current().is_some_and(|simulator| simulator.fails(failpoint))
}

/// A type that tuning constants have.
pub trait Knob {
    /// Converts the simulator's number; durations are in milliseconds.
    fn from_number(number: u64) -> Self;
}

impl Knob for u64 {
    fn from_number(number: u64) -> Self {
        number
    }
}

impl Knob for usize {
    fn from_number(number: u64) -> Self {
        Self::try_from(number).unwrap_or(Self::MAX)
    }
}

impl Knob for Duration {
    fn from_number(number: u64) -> Self {
        Self::from_millis(number)
    }
}

/// The function behind [`knob!`](crate::knob).
#[inline]
pub fn knob<T: Knob>(name: &'static str, production: T) -> T {
    current().and_then(|simulator| simulator.knob(name)).map_or(production, T::from_number)
}

/// Reads a tuning constant that the simulator randomises per seed, by the constant's name.
#[macro_export]
macro_rules! knob {
    ($module:ident :: $name:ident) => {
        $crate::simulation::knob(stringify!($name), $module::$name)
    };
    ($name:ident) => {
        $crate::simulation::knob(stringify!($name), $name)
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(1);
    const BATCH: usize = 8;

    #[derive(Default)]
    struct Recording(RefCell<Vec<&'static str>>);

    impl Simulator for Recording {
        fn knob(&self, name: &'static str) -> Option<u64> {
            (name == "TIMEOUT").then_some(5)
        }

        fn probe(&self, name: &'static str, _: u32, _: u64) {
            self.0.borrow_mut().push(name);
        }
    }

    #[test]
    fn hooks_apply_only_while_a_simulator_is_installed() {
        let simulator = Rc::new(Recording::default());
        install(Some(simulator.clone()));
        assert_eq!((knob!(TIMEOUT), knob!(BATCH)), (Duration::from_millis(5), BATCH));
        probe("during", 0, 0);
        install(None);
        assert_eq!(knob!(TIMEOUT), TIMEOUT);
        probe("after", 0, 0);
        assert_eq!(*simulator.0.borrow(), ["during"]);
    }
}
