import base64
import unittest

from support.keys import MISSING_KEY, compose, counter_of, partition_of, partition_of_hash
from support.masking import Tokens, decode_cursor

A, B = compose(1, 1), compose(1, 2)
X, Y = compose(2, 7), compose(3, 7)


class Keys(unittest.TestCase):
    def test_the_first_key_is_zeebes(self) -> None:
        self.assertEqual("2251799813685249", A)
        self.assertEqual((3, 7), (partition_of(Y), counter_of(Y)))

    def test_the_hash_is_javas(self) -> None:
        # Their `hashCode` is 99162322, and the least 32-bit integer.
        self.assertEqual(99162322 % 3 + 1, partition_of_hash("hello"))
        self.assertEqual(2**31 % 3 + 1, partition_of_hash("polygenelubricants"))


class Masking(unittest.TestCase):
    def setUp(self) -> None:
        self.tokens = Tokens(3)
        self.assertTrue(self.tokens.pair(A, X))

    def test_a_pair_shares_its_token(self) -> None:
        self.assertEqual("job '<key 1>', <key>-1", self.tokens.reference.mask(f"job '{A}', {B}-1"))
        self.assertEqual("<key 1> <key>", self.tokens.subject.mask(f"{X} {A}"))

    def test_a_key_has_one_counterpart(self) -> None:
        paired = map(self.tokens.pair, (A, A, B), (X, Y, X), strict=True)
        self.assertEqual([True, False, False], list(paired))

    def test_other_numbers_are_not_masked(self) -> None:
        text = f"2000000000000 {2**62} a{A} {A}f"
        self.assertEqual(text, self.tokens.reference.mask(text))

    def test_translation_replaces_each_value_once(self) -> None:
        self.tokens.pair(B, A)
        self.tokens.pair("lease", f"lease-{B}")
        self.tokens.cursors = {"Cg==": "Eg=="}
        self.assertEqual(
            f'/{A}/{X} "lease-{B}" release "Eg=="',
            self.tokens.translate(f'/{B}/{A} "lease" release "Cg=="'),
        )

    def test_an_unknown_key_names_nothing_on_another_partition(self) -> None:
        translated = self.tokens.translate(MISSING_KEY)
        self.assertEqual(3, partition_of(translated))
        self.assertGreaterEqual(counter_of(translated), counter_of(MISSING_KEY))
        self.assertEqual(translated, self.tokens.translate(MISSING_KEY))

    def test_a_cursor_is_decoded(self) -> None:
        # Field 5 descending and field 0 ascending; the text "a" and the number 300.
        cursor = bytes.fromhex("0a0408051001 0a00 1203120161 120308ac02")
        self.assertEqual(
            {"order": [[5, True], [0, False]], "values": ["a", 300]},
            decode_cursor(base64.b64encode(cursor).decode()),
        )

    def test_a_cursor_of_another_format_is_an_error(self) -> None:
        for cursor in ("not base64", "CgA="):
            self.assertRaises(ValueError, decode_cursor, cursor)
