import base64
import unittest
from typing import Any

from google.protobuf.wrappers_pb2 import Int64Value

from support.comparison import Comparison, Difference
from support.keys import compose
from support.masking import Tokens

A, B, C, D = (compose(1, it) for it in range(1, 5))
X, Y, Z, W = compose(3, 1), compose(2, 1), compose(3, 2), compose(2, 2)


def rows(*cells: tuple[str, object]) -> dict[str, Any]:
    return {"items": [{"jobKey": key, "type": "work", "retries": it} for key, it in cells]}


def page(key: str, *cells: tuple[str, object]) -> dict[str, Any]:
    value = Int64Value(value=int(key)).SerializeToString()
    cursor = base64.b64encode(b"\x0a\x00\x12" + bytes([len(value)]) + value).decode()
    return rows(*cells) | {"page": {"endCursor": cursor}}


class Comparing(unittest.TestCase):
    def setUp(self) -> None:
        self.tokens = Tokens(3)

    def paths(self, reference: object, subject: object, *sort: str) -> list[str]:
        return [it.path for it in Comparison(self.tokens, sort).compare(reference, subject)]

    def test_a_wrong_reference_shows_in_a_later_response(self) -> None:
        self.assertEqual([], self.paths([A, B], [X, Y]))
        self.assertEqual(
            [Difference("detail", '"no job <key 1>"', '"no job <key 2>"')],
            Comparison(self.tokens).compare({"detail": f"no job {A}"}, {"detail": f"no job {Y}"}),
        )

    def test_two_keys_do_not_match_one(self) -> None:
        self.assertEqual(["[]"], self.paths([A, B], [X, X]))

    def test_types_nulls_and_absent_fields_differ(self) -> None:
        reference: object = {"a": None, "b": 1, "c": A, "d": [], "e": "<absent>"}
        subject = {"b": True, "c": int(X), "d": [None]}
        self.assertEqual(["a", "b", "c", "d[]", "e"], self.paths(reference, subject))

    def test_rows_in_key_order_are_paired_by_content(self) -> None:
        self.assertEqual([], self.paths(rows((A, 1), (B, 2)), rows((Y, 2), (X, 1))))
        self.assertEqual({A: X, B: Y}, self.tokens.counterparts)

    def test_known_keys_tell_equal_rows_apart(self) -> None:
        self.tokens.pair(A, X)
        self.assertEqual([], self.paths(rows((C, A), (D, B)), rows((W, Y), (Z, X))))
        self.assertEqual({A: X, B: Y, C: Z, D: W}, self.tokens.counterparts)

    def test_a_changed_row_names_its_field(self) -> None:
        found = self.paths(rows((A, 1), (B, 2)), rows((Y, 3), (X, 1)))
        self.assertEqual(["items[].retries"], found)

    def test_missing_and_repeated_rows_differ(self) -> None:
        self.assertEqual(["items[]"], self.paths(rows((A, 1), (B, 1)), rows((X, 1))))
        self.assertEqual(["items[]"], self.paths(rows((A, 1)), rows((X, 1), (X, 1))))

    def test_a_requested_order_is_significant(self) -> None:
        found = self.paths(rows((A, 1), (B, 2)), rows((Y, 2), (X, 1)), "retries")
        self.assertEqual(["items sorted by retries"], found)

    def test_ties_and_orders_by_key_are_not(self) -> None:
        reference, subject = rows((A, 1), (B, 2)), rows((Y, 2), (X, 1))
        self.assertEqual([], self.paths(reference, subject, "type"))
        self.assertEqual([], self.paths(reference, subject, "jobKey", "retries"))

    def test_an_order_by_a_field_that_rows_lack_is_exact(self) -> None:
        self.assertTrue(self.paths(rows((A, 1), (B, 2)), rows((Y, 2), (X, 1)), "hidden"))

    def test_other_lists_keep_their_order(self) -> None:
        self.assertTrue(self.paths(rows(("a", 1), ("b", 1)), rows(("b", 1), ("a", 1))))
        self.assertTrue(self.paths({"path": [[A, 1], [B, 2]]}, {"path": [[Y, 2], [X, 1]]}))

    def test_random_ids_are_paired(self) -> None:
        self.assertEqual([], self.paths({"jobLeaseToken": "a"}, {"jobLeaseToken": "x"}))
        found = self.paths({"jobLeaseToken": "b"}, {"jobLeaseToken": "x"})
        self.assertEqual(["jobLeaseToken"], found)

    def test_keys_in_cursors_are_masked(self) -> None:
        reference = page(B, (A, 1), (B, 2))
        self.assertEqual([], self.paths(reference, page(Y, (X, 1), (Y, 2))))
        self.assertEqual([], self.paths(reference, page(X, (Y, 2), (X, 1))))
        found = self.paths(reference, page(X, (X, 1), (Y, 2)))
        self.assertEqual(["page.endCursor.values[]"], found)
