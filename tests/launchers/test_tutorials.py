"""Runs both tutorials from their Markdown, in a folder that has nothing but one package.

A `text` block is the abridged output of the `sh` block before it. A key on the page is a
placeholder: its first match binds it to an actual key, which later commands then use.
"""

import os
import re
import shutil
import signal

import pytest
from project import ROOT, Project, package, read_until

# The row of the tutorial's installation table, and the ending of the package's file.
PACKAGES = {"python": ("wheel", ".whl"), "node": ("npm", ".tgz"), "java": ("jar", ".jar")}
# The labels of the startup banner, in its order, and the variables of the CLI.
ADDRESSES = {"gRPC": "SKEP_ADDRESS", "REST": "SKEP_REST_ADDRESS", "management": "SKEP_MANAGEMENT"}
FREE_PORTS = {f"SKEP_{label.upper()}_PORT": "0" for label in ADDRESSES}

BLOCK = re.compile(r"^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", re.MULTILINE | re.DOTALL)
KEY = re.compile(r"\b\d{16,}\b")
WARNING = re.compile(r"^\s*error|(?<!\b0 )\bwarn(ings?)?\b", re.MULTILINE | re.IGNORECASE)


class EmptyFolder(Project):
    """No file of the repository, no Rust on PATH, and a space in the path."""

    def __init__(self, scratch):
        self.folder = scratch / "my folder"
        self.folder.mkdir()
        path = [it for it in os.get_exec_path() if not shutil.which("cargo", path=it)]
        self.env = os.environ | {"PATH": os.pathsep.join(path)}


@pytest.fixture(scope="module", params=PACKAGES)
def folder(request, tmp_path_factory):
    row, ending = PACKAGES[request.param]
    folder = EmptyFolder(tmp_path_factory.mktemp("tutorial"))
    shutil.copy(package(ending), folder.folder)
    [install] = re.findall(rf"^\| {row} \| `(.*)` \|$", read("tutorial"), re.MULTILINE)
    folder.run("sh", "-ec", install)
    return folder


@pytest.mark.parametrize("page", ["tutorial", "tutorial-expenses"])
def test_follows(folder, page):
    (setup, _), *blocks = BLOCK.findall(read(page))
    export, serve = setup.splitlines()
    found = folder.run("sh", "-ec", f"{export}\ncommand -v skep")
    assert folder.folder.joinpath("tools/bin/skep").samefile(found.strip())

    with folder.start("sh", "-ec", f"{export}\nexec {serve}", env=FREE_PORTS) as server:
        ports = {label: read_port(server, label) for label in ADDRESSES}
        env = {name: f"127.0.0.1:{ports[label]}" for label, name in ADDRESSES.items()}
        env["no_proxy"] = "localhost"
        keys = {}
        for commands, shown in blocks:
            script = KEY.sub(lambda key: keys[key[0]], commands)
            script = script.replace("localhost:8080", f"localhost:{ports['REST']}")
            script = script.replace("localhost:9600", f"localhost:{ports['management']}")
            output = folder.run("sh", "-ec", f"{export}\n{script}", env=env)
            assert not WARNING.search(output), output
            compare(shown, output, keys)

        server.send_signal(signal.SIGINT)
        log, _ = server.communicate()
        assert server.returncode == 0 and " ERROR " not in log, log


def test_wrong_output_is_noticed():
    shown, keys = f"job {'1' * 16}   completed", {}
    compare(shown, f"first\njob {'2' * 16} completed", keys)
    for output in [f"job {'2' * 16} failed", f"job {'3' * 16} completed", ""]:
        with pytest.raises(AssertionError):
            compare(shown, output, keys)


def read(page):
    return (ROOT / f"docs/{page}.md").read_text()


def read_port(server, label):
    return re.search(r"127\.0\.0\.1:(\d+)", read_until(server.stdout, f"  {label}  "))[1]


def compare(shown, output, keys):
    """The output has the shown lines in their order, apart from spacing. Adds to `keys`."""
    actual = iter(output.splitlines())
    for line in filter(None, shown.splitlines()):
        words = KEY.sub("KEY", line).split()
        match = next((it for it in actual if KEY.sub("KEY", it).split() == words), None)
        assert match, f"the page shows\n{line}\nbut the output is\n{output}"
        for placeholder, key in zip(KEY.findall(line), KEY.findall(match), strict=True):
            assert keys.setdefault(placeholder, key) == key, f"wrong key in\n{match}"
