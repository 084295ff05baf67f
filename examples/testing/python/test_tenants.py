"""A server with tenants and permissions."""

from datetime import timedelta

import pytest
from camunda_orchestration_sdk import (
    CamundaClient,
    ProcessCreationById,
    TenantCreateRequest,
    UserRequest,
)
from camunda_orchestration_sdk.errors import ApiError
from skep_bpmn import Skep


@pytest.fixture(scope="session")
def skep_server():
    flags = ["--auth=basic", "--multi-tenancy=true"]
    with Skep(flags, {"SKEP_ADMIN_PASSWORD": "only for tests"}) as server:
        yield server


@pytest.fixture
def admin(skep):
    with CamundaClient(configuration=skep.client_config) as client:
        client.create_tenant(data=TenantCreateRequest(tenant_id="red", name="Red"))
        client.assign_user_to_tenant("red", "admin")
        client.deploy_resources_from_files(["reminder.bpmn"], tenant_id="red")
        yield client


REMINDER = ProcessCreationById(process_definition_id="reminder", tenant_id="red")


def test_reminds_in_a_tenant(skep, admin):
    skep.mock_job("remind").then_complete()
    instance = admin.create_process_instance(data=REMINDER)
    skep.advance_clock(timedelta(days=2))
    skep.assert_that(instance).is_completed()


def test_a_member_needs_a_permission(skep, admin):
    admin.create_user(data=UserRequest(username="ann", password="password of ann"))
    admin.assign_user_to_tenant("red", "ann")
    config = skep.client_config | {
        "CAMUNDA_BASIC_AUTH_USERNAME": "ann",
        "CAMUNDA_BASIC_AUTH_PASSWORD": "password of ann",
    }
    with CamundaClient(configuration=config) as ann, pytest.raises(ApiError, match="403"):
        ann.create_process_instance(data=REMINDER)
