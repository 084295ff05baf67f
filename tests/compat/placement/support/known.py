"""The list of known differences, which may only shrink."""

import re
import tomllib
from dataclasses import dataclass
from pathlib import Path

from support.comparison import Difference

KINDS = ("defect", "inherent")


@dataclass(frozen=True)
class Finding:
    step: str
    operation: str
    difference: Difference

    def line(self, scenario: str) -> str:
        where, it = f"{scenario}/{self.step}" if self.step else scenario, self.difference
        return f"{where} | {self.operation} | {it.path} | {it.reference} -> {it.subject}"


@dataclass(frozen=True)
class Entry:
    kind: str
    description: str
    # Lines of findings, without the numbers of tokens. `*` stands for any text within a column.
    patterns: list[str]
    # The page that documents an inherent difference.
    documentation: str = ""


def matches(pattern: str, line: str) -> bool:
    expression = "(?:(?! \\| ).)*".join(map(re.escape, pattern.split("*")))
    return re.fullmatch(expression, re.sub(r"<key \d+>", "<key>", line)) is not None


class KnownDifferences:
    def __init__(self, text: str, root: Path) -> None:
        self.entries = [Entry(**it) for it in tomllib.loads(text).get("difference", [])]
        self.used: set[str] = set()
        for entry in self.entries:
            if entry.kind not in KINDS or not entry.patterns:
                raise ValueError(f"{entry.description}: needs patterns, and a kind of {KINDS}")
            if entry.kind == "inherent" and not (root / entry.documentation).is_file():
                raise ValueError(f"{entry.description}: needs the page that documents it")

    def explains(self, line: str) -> bool:
        found = {it for entry in self.entries for it in entry.patterns if matches(it, line)}
        self.used |= found
        return bool(found)

    def stale(self, scenarios: list[str], is_whole_run: bool) -> list[str]:
        """The patterns that nothing has matched, although their scenario has run."""
        unused = [it for entry in self.entries for it in entry.patterns if it not in self.used]
        return [it for it in unused if is_whole_run or re.split(r"/| \| ", it)[0] in scenarios]
