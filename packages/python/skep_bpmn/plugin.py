"""The pytest fixtures, the report of a failed test, and the coverage summary."""

import os
import re
import tempfile
from collections.abc import Callable, Generator, Iterator
from dataclasses import dataclass

import pytest

from .commands import Commands, SkepError
from .server import COVERAGE_VARIABLE, Skep


@dataclass
class _Test:
    """The state of a test that uses the `skep` fixture."""

    server: Skep
    is_reset: bool = False
    is_reported: bool = False
    report: str | None = None

    def read_report(self) -> None:
        if self.report is None and not self.is_reset:
            try:
                self.report = self.server.report()
            except SkepError as error:
                self.report = str(error)


_TEST = pytest.StashKey[_Test]()
_COVERAGE_FOLDER = pytest.StashKey[str]()


@pytest.fixture(scope="session")
def skep_server() -> Iterator[Skep]:
    """The server of this pytest process. Override it to pass flags."""
    with Skep() as server:
        yield server


@pytest.fixture
def skep(
    skep_server: Skep, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest
) -> Iterator[Skep]:
    """A Skep server whose data, mocks and clock are reset after the test."""
    # httpx and grpcio would send loopback requests to a configured proxy too.
    exempt = os.getenv("no_proxy") or os.getenv("NO_PROXY")
    if exempt != "*":
        monkeypatch.setenv("no_proxy", f"{exempt},127.0.0.1" if exempt else "127.0.0.1")
    test = request.node.stash[_TEST] = _Test(skep_server)
    yield skep_server
    test.is_reset = True
    skep_server.reset()


@pytest.hookimpl(tryfirst=True)
def pytest_fixture_setup(request: pytest.FixtureRequest) -> None:
    """Watch the teardown of later fixtures: no hook runs between its failure and the reset."""
    test = request.node.stash.get(_TEST, None)
    if test is None:
        return
    add_finalizer = request.addfinalizer

    def add_watched(finalizer: Callable[[], object]) -> None:
        def watched() -> None:
            __tracebackhide__ = True
            try:
                finalizer()
            except Exception, pytest.fail.Exception:
                test.read_report()
                raise

        add_finalizer(watched)

    request.addfinalizer = add_watched  # type: ignore[method-assign]


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    result = yield
    test = item.stash.get(_TEST, None)
    if test and result.failed and not test.is_reported:
        test.read_report()
        test.is_reported = True
        # A failed assertion of the kit has printed some instances already.
        message = str(call.excinfo.value) if call.excinfo else ""
        instances = re.split(r"\n\n(?=process instance \d)", test.report or "")
        if text := "\n\n".join(it for it in instances if it not in message):
            # Unlike captured output, a section of the failure survives --show-capture=no.
            if add_section := getattr(result.longrepr, "addsection", None):
                add_section("Skep report", text)
            else:
                result.sections.append(("Skep report", text))
    return result


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("skep").addoption(
        "--skep-coverage",
        action="store_true",
        help="report the BPMN elements and sequence flows that the tests have passed",
    )


def pytest_configure(config: pytest.Config) -> None:
    # The workers of pytest-xdist inherit the variable.
    if config.getoption("--skep-coverage") and not hasattr(config, "workerinput"):
        folder, patch = tempfile.TemporaryDirectory(prefix="skep-coverage-"), pytest.MonkeyPatch()
        config.add_cleanup(folder.cleanup)
        config.add_cleanup(patch.undo)
        patch.setenv(COVERAGE_VARIABLE, folder.name)
        config.stash[_COVERAGE_FOLDER] = folder.name


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    if folder := config.stash.get(_COVERAGE_FOLDER, None):
        terminalreporter.section("Skep coverage")
        if os.listdir(folder):
            output = Commands({}).run(["coverage", "--", folder])
            terminalreporter.line(output.stdout or output.stderr)
        else:
            terminalreporter.line("no test has used Skep")
