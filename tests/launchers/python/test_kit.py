import os
from datetime import timedelta

import psutil
import pytest
from camunda_orchestration_sdk import (
    CamundaClient,
    JobActivationRequest,
    ProcessCreationById,
    TenantCreateRequest,
)
from skep_bpmn import Skep, SkepError

TWO_DAYS = timedelta(days=2)
AT_ONCE = timedelta(0)


@pytest.fixture
def client(skep):
    with CamundaClient(configuration=skep.client_config) as client:
        client.deploy_resources_from_files(["reminder.bpmn"])
        yield client


def start(client, process="reminder", **options):
    request = ProcessCreationById(process_definition_id=process, **options)
    return client.create_process_instance(data=request)


def mocks():
    return [it for it in psutil.Process().children() if it.name() == "skep"]


def test_finds_the_instance(skep, client):
    result = start(client)
    key = result.process_instance_key
    for instance in [result, result.to_dict(), key, int(key), "reminder"]:
        skep.assert_that(instance).has_active_elements("wait")
    with pytest.raises(AssertionError, match="'--help' has no process instance"):
        skep.assert_that("--help", timeout=AT_ONCE).is_completed()


def test_each_assertion_can_fail_and_prints_the_instance(skep, client):
    that = skep.assert_that(start(client), timeout=AT_ONCE)
    for assertion, message in [
        (that.is_completed, "should be completed"),
        (lambda: that.has_active_elements("wait", "-x"), "active element '-x'"),
        (lambda: that.has_completed_elements("start", "wait"), "completed element 'wait'"),
        (lambda: that.has_variables({"größe": 1}), "größe = 1"),
        (that.has_incident, "should have an incident"),
        (lambda: that.has_open_user_task("@file"), "open user task '@file'"),
    ]:
        with pytest.raises(AssertionError, match=f"(?s)^process instance .*{message}.*timer, due"):
            assertion()


def test_wrong_arguments_are_rejected(skep):
    for call in [
        lambda: skep.assert_that(None),
        lambda: skep.assert_that({"key": 1}),
        lambda: skep.assert_that("reminder", timeout=5),
        lambda: skep.assert_that("reminder").has_active_elements(),
        lambda: skep.assert_that("reminder").has_active_elements(["wait"]),
        lambda: skep.mock_job("remind").then_complete("@variables.json"),
    ]:
        with pytest.raises(TypeError):
            call()
    with pytest.raises(SkepError, match="needs a JSON object with a member"):
        skep.assert_that("reminder").has_variables({})
    with pytest.raises(SkepError, match="(?s)job '' did not start.*blank"):
        skep.mock_job("").then_complete()


def test_a_mock_replaces_the_earlier_one_and_text_stays_text(skep, client):
    skep.mock_job("remind").then_fail("--größe @file")
    first = start(client)
    skep.advance_clock(TWO_DAYS, jump=True)
    variables = {"-a": "@file 🐝", "large": "ü" * 200_000}
    skep.mock_job("remind").then_complete(variables)
    second = start(client)
    skep.advance_clock(TWO_DAYS)
    with pytest.raises(AssertionError, match="(?s)should have no incident.*--größe @file"):
        skep.assert_that(first, timeout=AT_ONCE).has_no_incident()
    skep.assert_that(second).has_variables(variables)
    assert len(mocks()) == 1
    skep.reset()
    assert mocks() == []


def test_a_dead_mock_fails_the_reset_after_the_purge(skep, client):
    # Larger than a request may be.
    skep.mock_job("remind").then_complete({"large": "x" * 5_000_000})
    [mock] = mocks()
    start(client)
    # Unlike advance_clock, this does not check the mocks.
    skep.pin_clock(skep.now() + TWO_DAYS)
    # It leaves the exit status to the kit.
    os.waitid(os.P_PID, mock.pid, os.WEXITED | os.WNOWAIT)
    with pytest.raises(SkepError, match=r"job 'remind' exited with status \d+:\nerror: "):
        skep.reset()
    assert client.search_process_definitions().items == []


@pytest.mark.parametrize("jump", [False, True])
def test_only_a_jump_does_not_wait_for_a_held_job(skep, client, capsys, jump):
    start(client)
    skep.advance_clock(TWO_DAYS)
    request = JobActivationRequest(type_="remind", timeout=60_000, max_jobs_to_activate=1)
    assert client.activate_jobs(data=request).jobs
    skep.advance_clock(timedelta(hours=1), jump=jump)
    assert ("skep: warning: job" in capsys.readouterr().err) != jump


def test_mocks_a_process_in_a_tenant_until_the_stop(monkeypatch):
    monkeypatch.setenv("no_proxy", "*")
    flags, env = (
        ["--auth=basic", "--multi-tenancy=true"],
        {"SKEP_ADMIN_PASSWORD": "-only for tests"},
    )
    with Skep(flags, env) as skep, CamundaClient(configuration=skep.client_config) as client:
        client.create_tenant(data=TenantCreateRequest(tenant_id="red", name="Red"))
        client.assign_user_to_tenant("red", "admin")
        skep.mock_process("payout", version_tag="-v1", tenant="red").then_fail()
        [stub] = client.search_process_definitions().items
        assert (stub.version_tag, stub.tenant_id) == ("-v1", "red")
        skep.assert_that(start(client, "payout", tenant_id="red")).has_incident()
    assert mocks() == []
    with pytest.raises(SkepError, match="has stopped"):
        skep.assert_that("payout").is_completed()
