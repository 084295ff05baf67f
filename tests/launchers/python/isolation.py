"""200 tests in the order of SEED. Each leaves behind what would fail another."""

import os
import random
from datetime import UTC, datetime, timedelta

import pytest
from camunda_orchestration_sdk import (
    CamundaClient,
    JobActivationRequest,
    ProcessCreationById,
    TenantCreateRequest,
)
from skep_bpmn import Skep

PAST = datetime(2020, 1, 1, tzinfo=UTC)
TWO_DAYS = timedelta(days=2)


@pytest.fixture(scope="session")
def skep_server():
    flags = ["--auth=basic", "--multi-tenancy=true"]
    with Skep(flags, {"SKEP_ADMIN_PASSWORD": "only for tests"}) as server:
        yield server


@pytest.fixture(scope="session")
def client(skep_server):
    with CamundaClient(configuration=skep_server.client_config) as client:
        yield client


def start(client, process="reminder", tenant="<default>"):
    client.deploy_resources_from_files([f"../{process}.bpmn"], tenant_id=tenant)
    request = ProcessCreationById(process_definition_id=process, tenant_id=tenant)
    return client.create_process_instance(data=request)


def mocked_job(skep, client, number):
    skep.mock_job("remind").then_complete({"number": number})
    instance = start(client)
    skep.advance_clock(TWO_DAYS)
    skep.assert_that(instance).has_variables({"number": number})


def failing_job_in_a_tenant(skep, client, number):
    client.create_tenant(data=TenantCreateRequest(tenant_id="red", name="Red"))
    client.assign_user_to_tenant("red", "admin")
    skep.mock_job("remind").then_fail()
    instance = start(client, tenant="red")
    skep.advance_clock(TWO_DAYS)
    skep.assert_that(instance).has_incident()


def pinned_clock_and_no_mock(skep, client, number):
    skep.pin_clock(PAST)
    start(client)
    skep.advance_clock(TWO_DAYS, jump=True)
    assert skep.now() == PAST + TWO_DAYS
    request = JobActivationRequest(type_="remind", timeout=60_000, max_jobs_to_activate=10)
    assert len(client.activate_jobs(data=request).jobs) == 1


def mocked_process(skep, client, number):
    skep.mock_process("payout").then_throw("DECLINED")
    instance = start(client, "refund")
    [task] = client.search_user_tasks().items
    client.complete_user_task(task.user_task_key)
    skep.assert_that(instance).has_completed_elements("declined")


SCENARIOS = [mocked_job, failing_job_in_a_tenant, pinned_clock_and_no_mock, mocked_process]


@pytest.mark.parametrize("number", random.Random(os.environ["SEED"]).sample(range(200), 200))
def test_sees_nothing_of_the_others(skep, client, number):
    assert client.search_process_definitions().items == []
    assert abs(skep.now() - datetime.now(UTC)) < timedelta(hours=1)
    SCENARIOS[number % len(SCENARIOS)](skep, client, number)
