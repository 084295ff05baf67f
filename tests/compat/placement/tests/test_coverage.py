import unittest

from support.coverage import EXCLUDED, Coverage

PATHS = ("/v2/a/{aKey}", "/v2/a/new", "/v2/topology")


class Covering(unittest.TestCase):
    def setUp(self) -> None:
        self.coverage = Coverage({"paths": {path: {"get": {}} for path in PATHS}})

    def problems(self, operation: str) -> list[str]:
        return [it for it in self.coverage.problems() if it.startswith(f"{operation}: ")]

    def test_a_literal_segment_precedes_a_parameter(self) -> None:
        self.assertEqual("GET /v2/a/new", self.coverage.operation("GET", "/v2/a/new"))
        self.assertEqual("GET /v2/a/{aKey}", self.coverage.operation("GET", "/v2/a/1"))
        self.assertRaises(AssertionError, self.coverage.operation, "PUT", "/v2/a/1")

    def test_an_operation_or_rpc_needs_a_successful_call(self) -> None:
        for operation in ("GET /v2/a/new", "CompleteJob"):
            self.assertTrue(self.problems(operation))
            self.coverage.succeeded.add(operation)
            self.assertEqual([], self.problems(operation))

    def test_an_exclusion_has_to_be_needed(self) -> None:
        self.assertIn("GET /v1/topology", EXCLUDED["it describes the partitions"])
        self.assertTrue(self.problems("GET /v1/topology"))
        self.assertEqual([], self.problems("GET /v2/topology"))
        self.coverage.succeeded.add("GET /v2/topology")
        self.assertTrue(self.problems("GET /v2/topology"))
