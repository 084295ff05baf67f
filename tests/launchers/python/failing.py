"""Each test has an instance whose incident has the test's name."""

from datetime import timedelta

import pytest
from camunda_orchestration_sdk import CamundaClient, ProcessCreationById


@pytest.fixture(autouse=True)
def blocked(skep, request):
    skep.mock_job("remind").then_fail(f"<{request.node.name}>")
    with CamundaClient(configuration=skep.client_config) as client:
        client.deploy_resources_from_files(["reminder.bpmn"])
        client.create_process_instance(data=ProcessCreationById(process_definition_id="reminder"))
    skep.advance_clock(timedelta(days=2))


@pytest.fixture
def bad_setup():
    raise RuntimeError


@pytest.fixture
def bad_teardown():
    yield
    raise RuntimeError


def test_plain():
    raise RuntimeError


def test_kit(skep):
    skep.assert_that("reminder", timeout=timedelta(0)).is_completed()


def test_setup(bad_setup):
    pass


def test_teardown(bad_teardown):
    pass


def test_twice(bad_teardown):
    raise RuntimeError


def test_passing():
    pass


@pytest.mark.xfail
def test_expected():
    raise RuntimeError
