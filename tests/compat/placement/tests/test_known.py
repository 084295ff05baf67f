import unittest
from pathlib import Path

from support.known import KnownDifferences

FILE = """
[[difference]]
kind = "defect"
description = "The state is wrong."
patterns = ['order/late | GET /a | state | "A <key>" -> *', '* | GET /b | count | 1 -> 2']
"""

HERE = Path(__file__).parent


class Known(unittest.TestCase):
    def setUp(self) -> None:
        self.known = KnownDifferences(FILE, HERE)

    def test_a_pattern_matches_whole_columns(self) -> None:
        self.assertTrue(self.known.explains('order/late | GET /a | state | "A <key 3>" -> "B"'))
        for line in (
            'order/early | GET /a | state | "A <key 3>" -> "B"',
            "order | GET /b | count | 1 -> 20",
            "order | GET /c | GET /b | count | 1 -> 2",
        ):
            self.assertFalse(self.known.explains(line), line)

    def test_an_unmatched_pattern_is_stale_once_its_scenario_has_run(self) -> None:
        first, second = self.known.entries[0].patterns
        self.assertEqual([], self.known.stale(["other"], False))
        self.assertEqual([first], self.known.stale(["order"], False))
        self.assertEqual([first, second], self.known.stale(["order"], True))
        self.known.explains("order | GET /b | count | 1 -> 2")
        self.assertEqual([first], self.known.stale(["order"], True))

    def test_an_entry_needs_a_kind_and_if_inherent_a_page(self) -> None:
        for kind in ("inherent", "harmless"):
            self.assertRaises(ValueError, KnownDifferences, FILE.replace("defect", kind), HERE)
