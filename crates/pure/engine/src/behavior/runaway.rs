//! Runaway models: endless loops and unbounded growth end in an incident, and nothing grows below an element that
//! is being terminated (ADR 25).

use skep_bpmn::model::{Element, ElementKind, EventDefinition};
use skep_protocol::{ErrorType, NO_KEY};

use crate::context::Context;
use crate::limits::{
    CALLERS_CHECKED_MAX, CHANGING_LOOP_FACTOR, SIGNAL_CHAIN_HOPS, TOKENS_COUNTED_FROM,
};
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::state::step::{Queued, Step};
use crate::state::{Count, ElementInstance};

impl Context<'_> {
    /// The problem of a path that has gone too far without waiting.
    pub(crate) fn endless_loop(&self) -> Option<Problem> {
        let idle_max = self.limits.loop_steps;
        let changing_max = idle_max.saturating_mul(CHANGING_LOOP_FACTOR);
        let what = if self.path.idle > idle_max {
            format!("ran {idle_max} steps without reaching a wait state or changing a variable")
        } else if self.path.elements > changing_max {
            format!("ran {changing_max} steps without reaching a wait state")
        } else {
            return None;
        };
        let message = format!(
            "The instance {what}. If the loop is intended, resolve this incident to continue, or raise \
             --max-loop-steps; otherwise cancel the instance and add a wait state."
        );
        Some(Problem::new(ErrorType::Unknown, message))
    }

    /// Whether an element may begin in a scope. If not, `step` is dropped because the scope is about to be
    /// terminated, or parked behind an incident of the root process instance.
    pub(crate) fn admits(
        &mut self,
        scope: &Current,
        element: &Element,
        step: impl FnOnce() -> Step,
    ) -> bool {
        let is_call = matches!(element.kind, ElementKind::CallActivity(_));
        let Some(fan_out) = self.fan_out(scope, if is_call { CALLERS_CHECKED_MAX } else { 0 })
        else {
            return false;
        };
        let excess = self
            .excess_signals(scope, element)
            .or_else(|| self.excess_tokens(scope, element, fan_out));
        let Some(message) = excess else { return true };
        let root = self.state.root_of(&scope.instance.record);
        self.stop_at(root, Problem::new(ErrorType::Unknown, message));
        self.parked.entry(root).or_default().push(Queued { step: step(), path: self.path });
        false
    }

    /// The product of the token counts of a scope and of those around it, through so many callers. `None` when one
    /// of them, or the root, no longer runs.
    fn fan_out(&mut self, scope: &Current, mut callers: u32) -> Option<u32> {
        let look = |it: &ElementInstance| {
            let tokens = it.children_active.saturating_add(it.flow_tokens()).max(1);
            it.runs().then_some((
                tokens,
                it.record.flow_scope_key,
                it.record.parent_element_instance_key,
            ))
        };
        let (mut product, mut is_caller) = (1u32, false);
        let mut level = look(&scope.instance)?;
        loop {
            product = product.saturating_mul(level.0);
            let outer = match level {
                (_, NO_KEY, NO_KEY) => return Some(product),
                (_, NO_KEY, _) if callers == 0 => self.state.root_of(&scope.instance.record),
                (_, NO_KEY, caller) => {
                    callers -= 1;
                    caller
                }
                (_, around, _) => around,
            };
            is_caller |= level.1 == NO_KEY;
            level = match self.callers.get(&outer).filter(|_| is_caller) {
                Some(known) => *known,
                None => {
                    let read = self.state.element_instances.read(&outer, look)??;
                    self.callers.extend(is_caller.then_some((outer, read)));
                    read
                }
            };
        }
    }

    fn excess_tokens(&self, scope: &Current, element: &Element, fan_out: u32) -> Option<String> {
        let only_ends = matches!(
            element.kind,
            ElementKind::EndEvent(EventDefinition::None | EventDefinition::Terminate)
        );
        let max = self.limits.instance_tokens;
        let is_deep_call = || {
            let depth = self
                .state
                .element_instances
                .read(&scope.instance.record.process_instance_key, |it| it.record.call_depth);
            depth > Some(CALLERS_CHECKED_MAX)
        };
        let may_be_large = fan_out >= TOKENS_COUNTED_FROM.min(max)
            || matches!(element.kind, ElementKind::CallActivity(_)) && is_deep_call();
        if only_ends || !may_be_large {
            return None;
        }
        let tokens = self.state.count(Count::Tokens(self.state.root_of(&scope.instance.record)));
        (tokens > max as usize).then(|| format!(
                "The instance and the processes that it calls have more than {max} tokens; it was stopped before \
                 '{}' of process '{}'. Cancel it and look for a recursion or a forking loop. If the size is \
                 intended, raise --max-instance-tokens and resolve this incident.",
element.id, scope.definition.process.id))
    }

    fn excess_signals(&self, scope: &Current, element: &Element) -> Option<String> {
        if !throws_signal(element) || self.path.hops < SIGNAL_CHAIN_HOPS {
            return None;
        }
        let (lane, max) = (self.state.lane_of(scope.key)?, self.limits.signal_backlog);
        let backlog = self.state.chained_steps(&lane) + self.state.count(Count::Distributions);
        (backlog > max as usize).then(|| format!(
                "Signals that trigger further signals have queued more than {max} steps for process '{}'; the \
                 instance was stopped before '{}'. Cancel it and look for a signal loop. If this is intended, \
                 raise --max-signal-backlog and resolve this incident.",
lane.name(), element.id))
    }

    /// Stops instances that multiply by starting each other with signals, whether or not they wait in between.
    pub(crate) fn check_signal_starts(&mut self, thrower: &Current, name: &str) -> Outcome {
        let root = self.state.root_of(&thrower.instance.record);
        let definition = self.current(root)?.definition;
        let process = &definition.process;
        let starts_by_signal = process.root().children.iter().any(|index| {
            let kind = &process.element(*index).kind;
            matches!(kind, ElementKind::StartEvent(_))
                && matches!(kind.event(), Some(EventDefinition::Signal(_)))
        });
        let max = self.limits.signal_backlog;
        if !starts_by_signal || self.state.count(Count::Instances(definition.key)) < max as usize {
            return Ok(());
        }
        let may_throw =
            |it: &Element| throws_signal(it) || matches!(it.kind, ElementKind::CallActivity(_));
        let mut started = self
            .state
            .signal_start_events(&definition.name(name))
            .into_iter()
            .filter_map(|it| self.definition(it.process_definition_key));
        if !started.any(|started| started.process.elements.iter().any(may_throw)) {
            return Ok(());
        }
        let message = format!(
            "Process '{}' is started by a signal and has {max} or more active instances; its signal '{name}' would \
             start further ones. Cancel the instances and look for a signal loop. If this is intended, raise \
             --max-signal-backlog and resolve this incident.",
            process.id
        );
        Err(Problem::new(ErrorType::Unknown, message))
    }
}

fn throws_signal(element: &Element) -> bool {
    matches!(
        element.kind,
        ElementKind::IntermediateThrowEvent(EventDefinition::Signal(_))
            | ElementKind::EndEvent(EventDefinition::Signal(_))
    )
}
