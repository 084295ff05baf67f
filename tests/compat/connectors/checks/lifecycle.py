"""Operations on an instance whose call is in flight."""

from support import bpmn
from support.expect import equal, until
from support.httpbin_server import reply
from support.skep import Skep
from support.world import TOKEN


def task(route):
    return bpmn.rest(
        route.url, retries=2, readTimeoutInSeconds=0, headers={"Key": "{{secrets.TOKEN}}"}
    )


def calling(world, *responses, skep=None):
    route = world.httpbin.route(*responses, held=True)
    instance = (skep or world.skep).run(task(route))
    route.received()
    return instance, route


def check_lease_is_renewed(world):
    instance, route = calling(world)
    deadline = instance.first("jobs")["deadline"]
    until("a later deadline", lambda: instance.first("jobs")["deadline"] != deadline)
    route.release()
    instance.completed()
    equal(len(route.requests), 1)


def check_suspension_keeps_the_result(world):
    instance, route = calling(world)
    world.skep.cli("suspend", "instance", instance.key)
    route.release()
    instance.first("jobs", state="COMPLETED")
    assert not instance.has_passed("step2")
    world.skep.cli("resume", "instance", instance.key)
    equal((instance.result()["status"], len(route.requests)), (200, 1))


def check_migration_keeps_the_result_and_the_secret_of_a_retry(world):
    for responses in [[reply({})], [reply({}, 500), reply({})]]:
        instance, route = calling(world, *responses)
        plan = {
            "targetProcessDefinitionKey": world.skep.deploy(task(route), prefix="new"),
            "mappingInstructions": [{"sourceElementId": "step1", "targetElementId": "new1"}],
        }
        world.skep.api("POST", f"process-instances/{instance.key}/migration", plan)
        route.release()
        equal(instance.result()["status"], 200)
        assert instance.has_passed("new2")
        equal([it.headers["Key"] for it in route.requests], [TOKEN] * len(responses))


def check_cancellation_drops_the_result(world):
    with Skep(
        world.workspace,
        "--connectors-concurrency=1",
        allow=[world.httpbin],
        secrets={"TOKEN": TOKEN},
    ) as skep:
        instance, route = calling(world, reply({}), skep=skep)
        skep.cli("cancel", "instance", instance.key)
        route.release()
        # It gets the only slot after the first call has ended.
        skep.call(f"{world.httpbin.url}/get").completed()
        equal((instance.get()["state"], len(route.requests)), ("TERMINATED", 1))
        assert "result" not in instance.variables()
        assert "WARN skep_connectors" not in skep.process.log()
