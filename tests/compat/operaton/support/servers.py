"""Builds, starts and stops Operaton and Skep on loopback."""

import hashlib
import os
import re
import secrets
import subprocess
import threading
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future
from contextlib import contextmanager
from pathlib import Path

from .operaton import Operaton
from .skep import Skep

SUITE = Path(__file__).resolve().parents[1]
# Longest start, on a busy machine.
START_SECONDS = 600
# A test is too short to repay the optimizing compiler, a concurrent collector or verification.
JVM_FLAGS = [
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:-BytecodeVerificationRemote",
    "-XX:-UsePerfData",
    "-Xmn128m",
]
# The database is on the heap. Operaton's dates have the JVM's offset, which is rarely zero.
OPERATON_FLAGS = [*JVM_FLAGS, "-Xms512m", "-Xmx4g", "-Duser.timezone=Europe/Berlin"]


def build_operaton(folder: Path) -> str:
    """Builds it in `folder` unless that is up to date, and returns the class path."""
    sources = [SUITE / "pom.xml", *SUITE.glob("src/**/*.java"), *SUITE.glob("resources/*")]
    digest = hashlib.sha256(b"".join(it.read_bytes() for it in sorted(sources))).hexdigest()
    # A folder of its own, so that no library of an earlier version is on the class path.
    target = folder.resolve() / f"build-{digest[:12]}"
    if not (target / "complete").exists():
        maven = ["mvn", "-q", "-B", "-f", str(SUITE / "pom.xml"), f"-Dcompat.directory={target}"]
        subprocess.run(
            [*maven, "compile", "dependency:copy", "dependency:copy-dependencies"],
            env={"MAVEN_OPTS": " ".join(JVM_FLAGS), **os.environ},
            stdin=subprocess.DEVNULL,
            check=True,
        )
        (target / "complete").touch()
    return f"{target}/classes{os.pathsep}{target}/dependency/*"


@contextmanager
def run_operaton(folder: Path) -> Iterator[Operaton]:
    """An empty Operaton. Its build and its log are in `folder`."""
    java = ["java", *OPERATON_FLAGS, "-cp", build_operaton(folder), "skep.compat.OperatonServer"]
    with _run(java, folder / "operaton.log", r"Operaton is ready at (\S+)\n", {}) as ready:
        yield Operaton(ready[1])


@contextmanager
def run_skep(binary: Path, log: Path, tenants: Sequence[str] = ()) -> Iterator[Skep]:
    """An empty Skep with one partition and virtual time. With tenants, it requires a login."""
    command = [str(binary), "serve", "--in-memory", "--virtual-time"]
    command += ["--rest-port=0", "--grpc-port=0", "--management-port=0"]
    password = secrets.token_hex() if tenants else None
    if password:
        command += ["--auth=basic", "--multi-tenancy"]
    env = {"SKEP_ADMIN_PASSWORD": password} if password else {}
    banner = r"(?s)\n  REST +(http://[\d.:]+).*\n  management +(\S+)/health"
    with _run(command, log, banner, env) as ready:
        skep = Skep(ready[1], ready[2].removesuffix("/actuator"), password)
        for tenant in tenants:
            skep.create_tenant(tenant)
        yield skep


def inherited_environment() -> dict[str, str]:
    """Without the caller's settings, which could point a child at another server."""
    settings = ("SKEP_", "ZEEBE_", "CAMUNDA_", "OPERATON_", "SPRING_", "SERVER_")
    return {k: v for k, v in os.environ.items() if not k.startswith(settings)}


@contextmanager
def _run(
    command: Sequence[str], log: Path, banner: str, env: Mapping[str, str]
) -> Iterator[re.Match[str]]:
    """Runs a server until the block ends, which starts when the output matches `banner`."""
    log.parent.mkdir(parents=True, exist_ok=True)
    ready: Future[re.Match[str]] = Future()
    process = subprocess.Popen(
        command,
        env={**inherited_environment(), **env},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        errors="replace",
    )

    def copy_output() -> None:
        start = ""
        with log.open("w", encoding="utf-8", buffering=1) as file:
            for line in process.stdout or ():
                file.write(line)
                if not ready.done() and (match := re.search(banner, start := start + line)):
                    ready.set_result(match)
        if not ready.done():
            ready.set_exception(RuntimeError(f"{command[0]} has exited:\n{start[-3000:]}"))

    reader = threading.Thread(target=copy_output, daemon=True)
    reader.start()
    with process:
        try:
            yield ready.result(START_SECONDS)
        finally:
            process.kill()
            reader.join()
