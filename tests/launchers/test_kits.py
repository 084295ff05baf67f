"""Reports, coverage and isolation of the Python and Node test kits, and the manual's first steps."""

import os
import re
import shlex
import shutil
import sys

import pytest
from project import ROOT, Project, package

# How often the 200 tests run, each time in another order.
ISOLATION_RUNS = int(os.getenv("ISOLATION_RUNS", "1"))

NODE_RUNNERS = {
    "node:test": (None, ["node", "--test"]),
    "jest": ("jest@30.5.2", ["npx", "--no", "--", "jest", "--testRegex"]),
    "vitest": ("vitest@5.1.2", ["npx", "--no", "--", "vitest", "run", "--globals"]),
}


@pytest.mark.parametrize("options", [["--tb=line"], ["-n2", "--show-capture=no"]], ids=str)
def test_python_reports_each_failed_test_once(python, options):
    output = python.run(*python.test, "-rN", *options, "failing.py", status=1)
    assert "3 failed, 2 passed, 1 xfailed, 3 errors" in output
    reports = [it.split("\n___")[0] for it in output.split(" Skep report ")[1:]]
    names = [re.search(r"<test_(\w+)>", it)[1] for it in reports]
    assert sorted(names) == ["plain", "setup", "teardown", "twice"]
    # The assertion's own message has the instance.
    assert "<test_kit>" in output
    assert "<test_passing>" not in output and "<test_expected>" not in output


@pytest.mark.parametrize(
    ("runner", "hook"),
    [
        ("node:test", "context"),
        ("node:test", "bare"),
        ("vitest", "context"),
        ("vitest", "bare"),
        ("jest", "bare"),
    ],
)
def test_node_reports_each_failed_test_once(node, runner, hook):
    dependency, command = NODE_RUNNERS[runner]
    if dependency and not (node.folder / "node_modules" / runner).exists():
        node.run("npm", "install", "--ignore-scripts", "--no-audit", dependency)
    output = node.run(*command, "failing.spec.cjs", env={"HOOK": hook}, status=1)
    assert re.findall(r'Skep report of "(\w+)"', output) == ["plain"]
    # The assertion's own message has the instance.
    assert output.count("<plain>") == 1 and "<kit>" in output
    assert "<passing>" not in output


@pytest.mark.parametrize("options", [[], ["-n2"]], ids=str)
def test_python_sums_up_the_coverage(python, options):
    command = [*python.test, "--skep-coverage", *options, "test_refund.py"]
    assert "refund: 6 of 6 elements, 4 of 4 flows" in python.run(*command)
    assert "missed elements: declined, on-declined" in python.run(*command, "-k", "pays_out")
    assert list(python.temporary.glob("skep*")) == []


def test_node_sums_up_the_coverage(node):
    files = ["refund.test.mjs", "reminder.test.mjs"]
    node.run("node", "--test", *files, env={"SKEP_COVERAGE_DIR": "-my coverage"})
    assert node.run("npx", "--no", "skep", "test", "coverage", "./-my coverage").splitlines() == [
        "refund: 6 of 6 elements, 4 of 4 flows",
        "reminder: 4 of 4 elements, 3 of 3 flows",
    ]


@pytest.mark.parametrize("seed", range(ISOLATION_RUNS))
def test_python_isolates_200_tests_in_random_order(python, seed):
    assert "200 passed" in python.run(*python.test, "-n2", "isolation.py", env={"SEED": str(seed)})


@pytest.mark.parametrize("seed", range(ISOLATION_RUNS))
def test_node_isolates_200_tests_in_random_order(node, seed):
    options = ["--test-concurrency=2", "--test-randomize", f"--test-random-seed={seed}"]
    assert "pass 200" in node.run("node", "--test", *options, "isolation.mjs", "isolation-twin.mjs")


def blocks_of(heading):
    """The first code block of each language in a section of docs/testing.md."""
    section = (ROOT / "docs/testing.md").read_text().split(f"\n## {heading}\n")[1]
    blocks = re.findall(r"```(\w+)\n(.*?)```", section.split("\n## ")[0], re.DOTALL)
    return dict(reversed(blocks))


@pytest.mark.parametrize(
    ("heading", "language", "file", "ending", "summary"),
    [
        pytest.param("Python", "python", "test_reminder.py", ".whl", "1 passed", id="python"),
        pytest.param("Node", "js", "reminder.test.mjs", ".tgz", "pass 1", id="node"),
    ],
)
def test_the_manual_works_in_an_empty_folder(tmp_path, heading, language, file, ending, summary):
    project = Project(tmp_path, "empty")
    project.folder = tmp_path / "empty folder"
    project.folder.mkdir()
    blocks = blocks_of(heading)
    shutil.copy(package(ending), project.folder)
    (project.folder / "reminder.bpmn").write_text(blocks_of("The model")["xml"])
    (project.folder / file).write_text(blocks[language])
    script = blocks["sh"].replace("python3", shlex.quote(sys.executable))
    assert summary in project.run("sh", "-ec", script)
