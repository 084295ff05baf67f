from datetime import timedelta

from camunda_orchestration_sdk import CamundaClient, JobActivationRequest, ProcessCreationById


def test_reminds_after_two_days(skep):
    with CamundaClient(configuration=skep.client_config) as client:
        client.deploy_resources_from_files(["../reminder.bpmn"])
        client.create_process_instance(data=ProcessCreationById(process_definition_id="reminder"))

        skep.advance_clock(timedelta(days=2))

        request = JobActivationRequest(type_="remind", timeout=60_000, max_jobs_to_activate=10)
        [job] = client.activate_jobs(data=request).jobs
        client.complete_job(job.job_key)
        assert client.get_process_instance(job.process_instance_key).state == "COMPLETED"
