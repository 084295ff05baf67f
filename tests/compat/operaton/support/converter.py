"""Converts a model of Operaton with `skep convert`."""

import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

from .servers import inherited_environment

SUBSCRIPTION = (
    '<extensionElements><z:subscription xmlns:z="http://camunda.org/schema/zeebe/1.0"'
    ' correlationKey="=key"/></extensionElements>'
)


def convert(xml: str) -> tuple[str, list[dict[str, str]]]:
    """The converted model, and the errors that are left to a person."""
    with tempfile.TemporaryDirectory() as name:
        source, target = Path(name, "model.bpmn"), Path(name, "converted")
        source.write_text(xml)
        command = [os.environ["SKEP_BINARY"], "--output=json", "convert", str(source), str(target)]
        environment = inherited_environment()
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode in (0, 1), done.stderr
        findings = json.loads(done.stdout)["findings"]
        errors = [it for it in findings if it["severity"] == "error"]
        return (target / source.name).read_text(), errors


def convert_and_correlate(xml: str) -> str:
    """Only the correlation keys may be left. Each message gets the variable `key`."""
    converted, errors = convert(xml)
    others = [it["message"] for it in errors if "correlationKey" not in it["message"]]
    assert not others, f"the converter has left: {others}"
    return re.sub(r"(<message [^>]*?) ?/>", rf"\1>{SUBSCRIPTION}</message>", converted)
