"""Random models, on which Operaton and Skep must agree.

A block has one entry and one exit. Inside, it may be an unstructured graph. The generator avoids
the constructs of `known_differences.py`, and races whose outcome BPMN leaves open:

- An event that ends other paths follows a task, so that no other token moves at that time.
- No two timers of a model are due at the same time.
- A block that can run several times at once has its own scope, and no message, signal or condition.
"""

import random
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, replace
from xml.etree.ElementTree import Element

from support.bpmn import Definitions, Dialect, Expression, Scope, equals, literal, tag
from support.driver import FLAGS, START, TICK
from support.variables import timestamp

PROCESS = "main"
DEPTH = 3
# Each timer has its own number of seconds beyond a whole tick. The first three multiples of the
# numbers in this range are distinct, and less than a tick.
TIMER_SECONDS = range(1001, 1200)

# The entry and the exit.
Block = tuple[str, str]


@dataclass(frozen=True)
class Context:
    scope: Scope
    depth: int
    # The codes that an enclosing scope catches.
    errors: tuple[str, ...] = ()
    escalations: tuple[str, ...] = ()
    # The block can run several times at once.
    is_concurrent: bool = False
    # In this scope, a join waits for the block's token.
    is_forked: bool = False
    # That join, or a later one, is inclusive.
    is_inclusive: bool = False
    # In this scope, a sequence flow leads back to the block.
    is_in_loop: bool = False

    def inside(self, scope: Scope) -> Context:
        return replace(self, scope=scope, is_forked=False, is_inclusive=False, is_in_loop=False)


class Generator:
    """The same seed gives the same model in each dialect."""

    def __init__(self, seed: int, dialect: Dialect) -> None:
        self.random, self.model = random.Random(seed), Definitions(dialect)
        # The error codes that the job of an element may throw.
        self.errors: dict[str, tuple[str, ...]] = {}
        self.constructs: Counter[str] = Counter()
        self._ids, self._timer_seconds = 0, iter(TIMER_SECONDS)
        context = Context(self.model.process(PROCESS), DEPTH)
        self.fill(context, self.sequence)

    def block(self, context: Context) -> Block:
        choices: list[Callable[[Context], Block]] = [self.user_task, self.catch]
        choices += [self.task] * 3
        if context.errors or context.escalations:
            choices += [self.throw] * 3
        if context.depth > 0:
            if context.depth > 1:
                choices = []
            choices += [self.sequence, self.exclusive, self.parallel, self.inclusive, self.race]
            choices += [self.sub_process, self.multi_instance, self.terminate, self.compensation]
            choices += [self.loop, self.call, self.boundary, self.event_sub_process] * 2
            choices += [self.jumps, self.parallel_graph, self.inclusive_graph, self.multi_merge]
            choices += [self.boundary, self.past_timer]
        choice = self.random.choice(choices)
        self.constructs[choice.__name__] += 1
        return choice(replace(context, depth=context.depth - 1))

    def fill(self, context: Context, block: Callable[[Context], Block] | None = None) -> str:
        """Gives an empty scope a start event, a block and an end event."""
        entry, exit = (block or self.block)(context)
        if not block and (context.errors or context.escalations) and self.chance(0.7):
            self.constructs["throw"] += 1
            first, last = self.throw(context)
            context.scope.flow(last, entry)
            entry = first
        context.scope.flow(context.scope.start(), entry)
        context.scope.end(exit)
        return context.scope.id

    # Activities and events

    def task(self, context: Context) -> Block:
        task = context.scope.task(self.id("task"))
        if context.errors:
            self.errors[task] = context.errors
        return task, task

    def user_task(self, context: Context) -> Block:
        task = context.scope.user_task(self.id("user"))
        return task, task

    def sub_process(
        self, context: Context, block: Callable[[Context], Block] | None = None
    ) -> Block:
        id = self.fill(context.inside(context.scope.sub_process(self.id("sub"))), block)
        return id, id

    def call(self, context: Context) -> Block:
        process = self.fill(context.inside(self.model.process(self.id("process"))))
        # Operaton also returns variables with an error or an escalation.
        returns = not (context.errors or context.escalations or context.is_concurrent)
        call = context.scope.call(self.id("call"), process, returns and self.chance(0.7))
        return call, call

    def multi_instance(self, context: Context) -> Block:
        sequential = self.chance(0.5)
        inner = replace(context, is_concurrent=True)
        activity, _ = self.random.choice([self.task, self.sub_process, self.call])(inner)
        count, enough = self.random.choice([0, 1, 2, 2, 3]), self.random.choice([None, None, 1, 2])
        context.scope.multi_instance(activity, count, sequential, enough)
        return activity, activity

    def catch(self, context: Context) -> Block:
        kind = self.random.choice(self.triggers(context, "condition"))
        event = context.scope.catch(*self.event(kind))
        return event, event

    def past_timer(self, context: Context) -> Block:
        """A date that has passed by the time it is reached, or soon will."""
        date = START + self.random.randint(1, 12) * TICK + next(self._timer_seconds) * TICK / 3600
        task, _ = self.task(context)
        timer = context.scope.catch(self.id("date"), self.model.timer(timestamp(date)))
        context.scope.flow(task, timer)
        return task, timer

    def throw(self, context: Context) -> Block:
        # A token that leaves for an error end event lets the join fire, but not in Operaton.
        if context.is_inclusive and context.errors:
            return self.sub_process(context, self.throw)
        scope = context.scope
        code = self.random.choice(context.errors + context.escalations)
        task, _ = self.task(context)
        split, merge = self.gateway(context, "exclusive"), self.gateway(context, "exclusive")
        if code in context.errors:
            event = scope.add("endEvent", self.id("throw"), self.model.error(code))
        elif not context.is_forked and self.chance(0.3):
            event = scope.add("endEvent", self.id("throw"), self.model.escalation(code))
        else:
            definition = self.model.escalation(code)
            event = scope.add("intermediateThrowEvent", self.id("throw"), definition)
            scope.flow(event, merge)
        scope.flow(task, split)
        scope.flow(split, event, self.condition())
        scope.default_flow(split, merge)
        return task, merge

    def boundary(self, context: Context) -> Block:
        scope = context.scope
        kind = self.random.choice(self.triggers(context, "error", "escalation"))
        interrupts = kind == "error" or self.chance(0.5)
        event, definition = self.event(kind, repeats=not interrupts)
        hosts = [self.sub_process, self.call, self.multi_instance, self.task]
        choice = self.random.choice(hosts[:2] if kind == "escalation" else hosts)
        host, _ = choice(self.catching(context, kind, event))
        scope.boundary(event, host, definition, interrupts)
        if interrupts:
            entry, exit = self.block(context)
        else:
            entry, exit = self.overlapping(context)
        scope.flow(event, entry)
        if not interrupts or (not context.is_forked and self.chance(0.2)):
            scope.end(exit)
            return host, host
        merge = self.gateway(context, "exclusive")
        scope.flow(host, merge)
        scope.flow(exit, merge)
        return host, merge

    def event_sub_process(self, context: Context) -> Block:
        kind = self.random.choice(self.triggers(context, "error", "escalation"))
        interrupts = kind == "error" or self.chance(0.5)
        start, definition = self.event(kind, repeats=not interrupts)
        is_called = kind != "signal" and self.chance(0.3)
        id = self.id("process" if is_called else "sub")
        outer = self.model.process(id) if is_called else context.scope.sub_process(id)
        self.fill(self.catching(context, kind, start).inside(outer))
        handler = context.inside(outer.event_sub_process(start, definition, interrupts))
        entry, exit = self.block(handler if interrupts else self.concurrent(handler))
        handler.scope.flow(start, entry)
        handler.scope.end(exit)
        activity = context.scope.call(self.id("call"), id) if is_called else id
        return activity, activity

    def terminate(self, context: Context) -> Block:
        inner = context.inside(context.scope.sub_process(self.id("sub")))
        scope, split = inner.scope, self.gateway(inner, "parallel")
        entry, exit = self.block(inner)
        scope.chain(scope.start(), split, entry)
        scope.end(exit)
        end = scope.add("endEvent", self.id("terminate"), tag("terminateEventDefinition"))
        scope.chain(split, self.task(inner)[0], end)
        return scope.id, scope.id

    def compensation(self, context: Context) -> Block:
        def compensable(inner: Context) -> Block:
            task = inner.scope.compensable(self.task(inner)[0])
            return task, task

        def body(inner: Context) -> Block:
            first, _ = compensable(inner)
            entry, exit = self.loop(inner, compensable) if self.chance(0.5) else compensable(inner)
            throw = inner.scope.compensate(self.id("compensate"))
            inner.scope.flow(first, entry)
            inner.scope.flow(exit, throw)
            return first, throw

        return self.sub_process(context, body)

    # Structured flows

    def sequence(self, context: Context) -> Block:
        (entry, first), (second, exit) = self.block(context), self.block(context)
        context.scope.flow(first, second)
        return entry, exit

    def exclusive(self, context: Context) -> Block:
        return self.branches(context, "exclusive")

    def parallel(self, context: Context) -> Block:
        return self.branches(replace(context, is_forked=True), "parallel")

    def inclusive(self, context: Context) -> Block:
        if context.is_in_loop and context.is_forked:
            return self.sub_process(context, self.inclusive)
        return self.branches(replace(context, is_forked=True, is_inclusive=True), "inclusive")

    def branches(self, context: Context, kind: str) -> Block:
        split, join = self.gateway(context, kind), self.gateway(context, kind)
        for remaining in reversed(range(self.random.randint(2, 3))):
            entry, exit = self.block(context)
            if kind != "parallel" and remaining == 0:
                context.scope.default_flow(split, entry)
            else:
                context.scope.flow(split, entry, None if kind == "parallel" else self.condition())
            context.scope.flow(exit, join)
        return split, join

    def race(self, context: Context) -> Block:
        split, merge = self.gateway(context, "eventBased"), self.gateway(context, "exclusive")
        for _ in range(2):
            event = context.scope.catch(*self.event(self.random.choice(self.triggers(context))))
            entry, exit = self.block(context)
            context.scope.chain(split, event, entry)
            context.scope.flow(exit, merge)
        return split, merge

    def loop(self, context: Context, block: Callable[[Context], Block] | None = None) -> Block:
        scope, context = context.scope, replace(context, is_in_loop=True)
        merge, split = self.gateway(context, "exclusive"), self.gateway(context, "exclusive")
        entry, exit = (block or self.block)(context)
        done = scope.add("intermediateThrowEvent", self.id("done"))
        scope.flow(merge, entry)
        # The task sets the condition's variable.
        scope.chain(exit, self.task(context)[0], split)
        scope.flow(split, merge, self.condition())
        scope.default_flow(split, done)
        return merge, done

    # Unstructured flows

    def jumps(self, context: Context) -> Block:
        """A chain with jumps in both directions, some through link events. Loops may overlap."""
        scope, context = context.scope, replace(context, is_in_loop=True, depth=context.depth - 1)
        merges = [self.gateway(context, "exclusive") for _ in range(self.random.randint(4, 5))]
        for index, merge in enumerate(merges[:-1]):
            entry, exit = self.block(context)
            split = self.gateway(context, "exclusive")
            scope.flow(merge, entry)
            scope.chain(exit, self.task(context)[0], split)
            target = self.random.choice(merges[: index + 1] + merges[index + 2 :])
            if self.chance(0.25):
                name = self.id("link")
                catch = scope.catch(name, tag("linkEventDefinition", name=name))
                scope.flow(catch, target)
                definition = tag("linkEventDefinition", name=name)
                target = scope.add("intermediateThrowEvent", f"{name}_throw", definition)
            scope.flow(split, target, self.condition())
            scope.default_flow(split, merges[index + 1])
        return merges[0], merges[-1]

    def parallel_graph(self, context: Context) -> Block:
        return self.graph(context, "parallel")

    def inclusive_graph(self, context: Context) -> Block:
        if context.is_in_loop:
            return self.sub_process(context, self.inclusive_graph)
        return self.graph(replace(context, is_inclusive=True), "inclusive")

    def graph(self, context: Context, kind: str) -> Block:
        """An acyclic graph whose forks and joins do not nest. Only its first fork has conditions."""
        scope, context = context.scope, replace(context, is_forked=True, depth=context.depth - 1)
        first, last = self.gateway(context, kind), self.gateway(context, kind)
        sources, forks, used = self.random.randint(2, 3), list[str](), set[str]()
        for index in range(sources + self.random.randint(2, 3)):
            entry, exit = self.block(context)
            if index < sources:
                condition = self.condition() if index else literal(True)
                scope.flow(first, entry, condition if kind == "inclusive" else None)
            else:
                join = self.gateway(context, kind)
                for fork in self.random.sample(forks, 2):
                    scope.flow(fork, join)
                    used.add(fork)
                scope.flow(join, entry)
            forks.append(self.gateway(context, "parallel"))
            scope.flow(exit, forks[-1])
        for fork in forks:
            if fork not in used:
                scope.flow(fork, last)
        return first, last

    def multi_merge(self, context: Context) -> Block:
        """A task forks without a gateway, and each token runs the activity where the paths meet."""

        def body(inner: Context) -> Block:
            fork, _ = self.task(inner)
            shared, _ = self.overlapping(inner)
            for _ in range(2):
                entry, exit = self.block(inner)
                inner.scope.flow(fork, entry)
                inner.scope.flow(exit, shared)
            return fork, shared

        return self.sub_process(context, body)

    # Parts

    def overlapping(self, context: Context) -> Block:
        """An activity that several tokens can enter."""
        choice = self.random.choice([self.task, self.sub_process, self.call])
        return choice(self.concurrent(context))

    def concurrent(self, context: Context) -> Context:
        return replace(context, is_concurrent=True, depth=context.depth - 1)

    def catching(self, context: Context, kind: str, code: str) -> Context:
        if kind == "error":
            return replace(context, errors=(*context.errors, code))
        if kind == "escalation":
            return replace(context, escalations=(*context.escalations, code))
        return context

    def triggers(self, context: Context, *more: str) -> list[str]:
        kinds = ["timer", "timer", "message", "signal", *more]
        addressed = ("message", "signal", "condition")
        return [it for it in kinds if not (context.is_concurrent and it in addressed)]

    def event(self, kind: str, repeats: bool = False) -> tuple[str, Element]:
        """An id, which is also the code of an error or escalation, and an event definition."""
        id = self.id(kind)
        if kind != "timer":
            definition: Element = getattr(self.model, kind)(id)
            return id, definition
        minutes, seconds = divmod(next(self._timer_seconds), 60)
        duration = f"PT{self.random.randint(1, 3)}H{minutes}M{seconds}S"
        cycle = f"R{self.random.randint(1, 3)}/" if repeats and self.chance(0.7) else ""
        return id, self.model.timer(cycle + duration)

    def gateway(self, context: Context, kind: str) -> str:
        return context.scope.gateway(kind, self.id(kind))

    def condition(self) -> Expression:
        return equals(self.random.choice(FLAGS), self.chance(0.5))

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def id(self, prefix: str) -> str:
        self._ids += 1
        return f"{prefix}{self._ids}"
