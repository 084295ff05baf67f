"""Random models for the move: with a timer start event, and with more compensation."""

from support.bpmn import Dialect
from support.engine import SCHEDULED

from .generator import Block, Context, Generator


class MovedGenerator(Generator):
    def __init__(self, seed: int, dialect: Dialect) -> None:
        super().__init__(seed, dialect)
        process = self.model.process(SCHEDULED)
        count = self.random.choice(["", "1", "2", "3", "4"])
        timer = self.random.choice([f"R{count}/PT2H7M"] * 3 + ["2030-01-07T11:07:00Z"])
        process.end(process.add("startEvent", "schedule", self.model.timer(timer)))

    def block(self, context: Context) -> Block:
        if context.depth > 1 and self.chance(0.15):
            return self.sub_process(context, self.saga)
        return super().block(context)

    def saga(self, context: Context) -> Block:
        """Compensates a completed sub-process, which may have a handler of its own."""

        def booking(inner: Context) -> Block:
            task = inner.scope.compensable(self.task(inner)[0])
            return task, task

        scope = context.scope
        trip, _ = self.sub_process(context, booking)
        if self.chance(0.5):
            scope.compensable(trip)
        throw = scope.compensate(self.id("compensate"))
        scope.chain(trip, self.user_task(context)[0], self.task(context)[0], throw)
        return trip, throw
