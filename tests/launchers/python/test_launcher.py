from datetime import UTC, datetime, timedelta

import psutil
import pytest
from camunda_orchestration_sdk import CamundaClient
from skep_bpmn import Skep, SkepError

PAST = datetime(2020, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize("repetition", range(2))
def test_starts_without_data_and_in_real_time(skep, repetition):
    client = CamundaClient(configuration=skep.client_config)
    assert client.search_process_definitions().items == []
    assert skep.now().year > PAST.year
    client.deploy_resources_from_files(["../reminder.bpmn"])
    skep.pin_clock(PAST)
    skep.advance_clock(timedelta(hours=1))
    assert skep.now() == PAST + timedelta(hours=1)


def test_a_failed_start_has_the_log():
    with pytest.raises(SkepError, match="(?s)exited during its start.*--no-such-flag"):
        Skep(["--no-such-flag"])


def test_wrong_types_are_rejected(skep):
    with pytest.raises(TypeError, match="list of arguments"):
        Skep("--mcp=true")
    with pytest.raises(TypeError, match="timedelta"):
        skep.advance_clock(5)


def test_a_failed_reset_raises():
    with Skep(env={"SKEP_ALLOW_PURGE": "false"}) as skep, pytest.raises(SkepError, match="purge"):
        skep.reset()


def test_a_crash_has_the_log():
    others = set(psutil.Process().children(recursive=True))
    with Skep() as skep, pytest.raises(SkepError, match="status 137"):
        started = set(psutil.Process().children(recursive=True)) - others
        next(it for it in started if it.name() == "skep").kill()
        skep.reset()
