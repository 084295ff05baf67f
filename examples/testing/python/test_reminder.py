from datetime import timedelta

from camunda_orchestration_sdk import CamundaClient, ProcessCreationById


def test_reminds_after_two_days(skep):
    skep.mock_job("remind").then_complete({"sent": True})
    with CamundaClient(configuration=skep.client_config) as client:
        client.deploy_resources_from_files(["reminder.bpmn"])
        request = ProcessCreationById(process_definition_id="reminder")
        instance = client.create_process_instance(data=request)
    skep.assert_that(instance).has_active_elements("wait")

    skep.advance_clock(timedelta(days=2))

    skep.assert_that(instance).is_completed().has_variables({"sent": True})
