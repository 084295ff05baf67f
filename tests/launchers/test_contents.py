"""The metadata and licences of each package, and the examples in the manual."""

import re
import shutil
import sys

import pytest
from project import ROOT, package


@pytest.mark.parametrize(
    ("project", "ending", "archive", "manifest"),
    [
        ("python", ".whl", "zip", "METADATA"),
        ("node", ".tgz", "gztar", "package.json"),
        ("java", ".jar", "zip", "MANIFEST.MF"),
    ],
    indirect=["project"],
)
def test_has_the_commit_and_licences(project, ending, archive, manifest, tmp_path):
    shutil.unpack_archive(package(ending), tmp_path, archive)
    files = {path.name: path for path in tmp_path.rglob("*")}
    commit = re.search(r"skep \S+ \((\w+)\)", project.run(*project.skep, "--version"))[1]
    metadata = files[manifest].read_text()
    assert commit in metadata and "0.0.0" not in metadata
    assert "Apache License" in files["LICENSE"].read_text()
    assert "\ntokio " in files["NOTICES.txt"].read_text()


@pytest.mark.skipif(sys.platform != "linux", reason="manylinux is for Linux")
def test_python_tag_agrees_with_auditwheel(python):
    report = python.run(sys.executable, "-m", "auditwheel", "show", package(".whl"))
    assert re.search(r'tag:\s+"(\w+)"', report)[1] == package(".whl").stem.split("-")[-1]


def test_the_manual_shows_the_examples():
    examples = ROOT / "examples/testing"
    patterns = ["*/*.py", "*/*.mjs", "*/src/**/*.java"]
    sources = "".join(path.read_text() for it in patterns for path in examples.glob(it))
    manual = (ROOT / "docs/testing.md").read_text()
    blocks = re.findall(r"```(?:python|js|java)\n(.*?)```", manual, re.DOTALL)
    assert blocks and [block for block in blocks if block not in sources] == []
