"""A user task, and a called process that is mocked."""

import pytest
from camunda_orchestration_sdk import CamundaClient, ProcessCreationById


@pytest.fixture
def approve_refund(skep):
    with CamundaClient(configuration=skep.client_config) as client:
        client.deploy_resources_from_files(["../refund.bpmn"])

        def approve():
            request = ProcessCreationById(process_definition_id="refund")
            instance = client.create_process_instance(data=request)
            task = skep.assert_that(instance).has_open_user_task("approve")
            assert task.candidate_groups == ["support"]
            client.complete_user_task(task.user_task_key)
            return instance

        yield approve


def test_pays_out(skep, approve_refund):
    skep.mock_process("payout").then_complete({"receipt": "R-1"})
    instance = approve_refund()
    skep.assert_that(instance).has_completed_elements("refunded").has_variables({"receipt": "R-1"})


def test_handles_a_declined_payout(skep, approve_refund):
    skep.mock_process("payout").then_throw("DECLINED")
    instance = approve_refund()
    skep.assert_that(instance).has_completed_elements("declined").has_no_incident()
