"""Differential tests of Skep against Operaton. See ../README.md."""

import argparse
import os
import shutil
import signal
import sys
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from checks import expressions, fixed_models, imports, moves, random_models
from checks.random_models import PLANTS, Experiment
from models.known_differences import DIFFERENCES
from models.wait_states import SCENARIOS
from support.engine import Engine
from support.operaton import Operaton
from support.servers import SUITE, run_operaton, run_skep
from support.skep import Skep

# It returns a summary, or raises an exception.
Check = Callable[[], str]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--seed", type=int, default=1, help="seed of the first random model")
    add("--models", type=int, default=100, help="number of random models")
    add("--moves", type=int, default=20, help="number of random models that are moved")
    add("--instances", type=int, default=250, help="instances of the wait state models")
    add("--imported", type=int, default=50, help="instances that are imported and run to their end")
    add("--sample", type=int, default=250, help="most of these that Operaton runs to their end")
    add("--only", default="", help="run the checks whose name has this text")
    add("--replay", type=Path, metavar="FOLDER", help="run only this saved model")
    add("--output", type=Path, default=SUITE.parents[2] / "target/compat/operaton")
    add("--serve", action="store_true", help="only start Operaton, until interrupted")
    add("--operaton", metavar="URL", help="use an Operaton of --serve, and delete its data")
    options = parser.parse_args()
    if not options.serve and "SKEP_BINARY" not in os.environ:
        parser.error("set SKEP_BINARY to the path of skep")
    if options.replay and not (options.replay / "plan.json").is_file():
        parser.error(f"{options.replay} has no plan.json: name a folder that a failure saved")
    if min(options.imported, options.sample) < len(SCENARIOS):
        parser.error(f"--imported and --sample must be at least {len(SCENARIOS)}, one per scenario")
    return options


def checks(
    options: argparse.Namespace, binary: Path, operaton: Operaton, skep: Skep
) -> Iterator[tuple[str, Check]]:
    engines: list[Engine] = [operaton, skep]
    output = options.output

    def random_model(seed: int) -> str:
        folder = output / "failures" / f"seed-{seed}"
        shutil.rmtree(folder, ignore_errors=True)
        return random_models.check(Experiment.generate(seed), engines, folder)

    if options.replay:
        saved = Experiment.load(options.replay)
        yield "replay", partial(random_models.check, saved, engines, options.replay)
        return
    for known in DIFFERENCES:
        name = f"known difference: {known.build.__name__.replace('_', ' ')}"
        yield name, partial(fixed_models.check_difference, known, engines)
    yield "expressions", partial(expressions.check, operaton, skep, options.seed)
    for name in PLANTS:
        folder = output / "planted"
        yield f"planted: {name}", partial(random_models.check_plant, name, engines, folder)
    for seed in range(options.seed, options.seed + options.models):
        yield f"random: seed {seed}", partial(random_model, seed)
    for seed in range(options.seed, options.seed + options.moves):
        mover = imports.Bench(operaton, binary.resolve(), output.resolve() / "moves" / str(seed))
        yield f"move: seed {seed}", partial(moves.check, mover, skep, seed)
    # Last, because Operaton takes long to delete many instances.
    count = options.instances
    yield "wait states", partial(fixed_models.check_population, operaton, binary, count, output)
    bench = imports.Bench(operaton, binary.resolve(), output.resolve() / "import")
    yield "import: cut-over", partial(imports.check_cut_over, bench)
    yield "import: interrupted", partial(imports.check_interruption, bench)
    sizes = options.imported, options.sample
    yield "import: population", partial(imports.check_population, bench, *sizes)


def attempt(name: str, check: Check) -> bool:
    start = time.monotonic()
    try:
        summary = check()
    except Exception as error:  # noqa: BLE001
        is_explained = isinstance(error, AssertionError) and error.args
        print(f"FAIL {name}\n{error if is_explained else traceback.format_exc()}", flush=True)
        return False
    print(f"ok   {name}: {summary} ({time.monotonic() - start:.1f} s)", flush=True)
    return True


def main() -> int:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with ExitStack() as servers:
        if options.operaton:
            operaton = Operaton(options.operaton)
        else:
            operaton = servers.enter_context(run_operaton(options.output))
        if options.serve:
            print(operaton.rest.url, flush=True)
            signal.pause()
        binary = Path(os.environ["SKEP_BINARY"])
        skep = servers.enter_context(run_skep(binary, options.output / "skep.log"))
        selected = (it for it in checks(options, binary, operaton, skep) if options.only in it[0])
        results = [attempt(name, check) for name, check in selected]
    if not results:
        print(f"No check has `{options.only}` in its name.")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
