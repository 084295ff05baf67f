"""The image and the Compose file on a Docker engine."""

import manual
from checks import Failure, expect, expect_in, run_checks, wait_for
from load import Load
from machine import Machine, boot
from rest import Client

IMAGE = "$(docker images --quiet skep)"
RUN = "docker run --read-only --cap-drop ALL"
COMPOSE = "docker compose --file deploy/docker/compose.yaml"
# The manual's.
PASSWORD = "choose a long password"
ARBITRARY_USER = 1_000_680_000
LOW_HARD_LIMIT = 4096


def start_engine(machine: Machine) -> None:
    machine.run("""
        mkdir -p /usr/local/lib/docker/cli-plugins
        ln -s /payload/docker-compose /usr/local/lib/docker/cli-plugins/
        ln -s /payload/usr/bin/skep /usr/local/bin/
        systemctl start docker
    """)


def the_commands_of_the_manual_start_a_healthy_container(machine: Machine) -> None:
    start_as_documented(machine)
    expect("read-only", inspect(machine, "skep", "HostConfig.ReadonlyRootfs"), "true")
    manual.run_readme_process(machine)


def it_stops_cleanly_and_a_new_container_has_the_data(machine: Machine) -> None:
    stop_and_remove(machine)
    start_as_documented(machine)
    manual.expect_readme_instance(machine)
    stop_and_remove(machine)


def an_arbitrary_user_with_group_0_can_run_it(machine: Machine) -> None:
    options = f"--user {ARBITRARY_USER}:0 --publish 127.0.0.1:26500:26500"
    machine.run(f"{RUN} --detach --name skep {options} --publish 127.0.0.1:8080:8080 {IMAGE}")
    wait_until_healthy(machine, "skep")
    manual.run_readme_process(machine)
    stop_and_remove(machine)


def the_ipv6_wildcard_is_healthy_on_a_network_without_ipv6(machine: Machine) -> None:
    machine.run(f"{RUN} --detach --name skep --env SKEP_BIND=:: {IMAGE}")
    wait_until_healthy(machine, "skep")
    stop_and_remove(machine)


def the_demo_runs_in_a_read_only_container(machine: Machine) -> None:
    output = machine.run(f"{RUN} --rm {IMAGE} demo --orders 4")
    expect_in("Every order that was started has finished", output)


def compose_starts_three_brokers_with_authentication(machine: Machine) -> None:
    compose_up(machine)
    machine.run("skep status", status=3)


def a_broker_killed_under_load_restarts_and_nothing_is_lost(machine: Machine) -> None:
    broker = machine.run(f"{COMPOSE} ps --quiet broker-1")
    machine.forward(8080)
    with Load(Client("127.0.0.1:8080", PASSWORD)).running():
        # `docker kill` would turn the restart policy off.
        machine.run(f"kill -KILL {inspect(machine, broker, 'State.Pid')}")
        wait_for("a restart", lambda: inspect(machine, broker, "RestartCount") == "1")
        wait_for("the container", lambda: inspect(machine, broker, "State.Status") == "running")
        wait_until_healthy(machine, broker)


def compose_starts_with_its_data_under_a_low_limit_of_open_files(machine: Machine) -> None:
    client = Client("127.0.0.1:8080", PASSWORD)
    before = list(client.search("process-instances", {}))
    machine.run(f"{COMPOSE} down")
    # Like a rootless or nested engine, this one cannot raise its hard limit.
    limit = f"[Service]\nLimitNOFILE={LOW_HARD_LIMIT}\nCapabilityBoundingSet=~CAP_SYS_RESOURCE\n"
    for service in ["containerd", "docker"]:
        machine.write(f"/etc/systemd/system/{service}.service.d/limit.conf", limit)
    machine.run("systemctl daemon-reload; systemctl restart containerd docker")
    control = f"{RUN} --rm --ulimit nofile={LOW_HARD_LIMIT + 1} {IMAGE} --version"
    expect_in("rlimit", machine.run(control, status=125))
    compose_up(machine)
    expect("instances", list(client.search("process-instances", {})), before)


def start_as_documented(machine: Machine) -> None:
    machine.run(manual.commands(manual.INSTALLING, "docker load"))
    wait_until_healthy(machine, "skep")


def compose_up(machine: Machine) -> None:
    commands = manual.commands(manual.INSTALLING, "up --wait")
    status = machine.run(commands.replace(COMPOSE, f"{COMPOSE} --file compose.timeouts.yaml"))
    expect_in("3 broker(s), 3 partition(s), replication factor 3", status)


def stop_and_remove(machine: Machine) -> None:
    machine.run("docker stop skep")
    expect("exit status", inspect(machine, "skep", "State.ExitCode"), "0")
    machine.run("docker rm skep")


def inspect(machine: Machine, container: str, field: str) -> str:
    return machine.run(f"docker container inspect --format '{{{{.{field}}}}}' {container}")


def wait_until_healthy(machine: Machine, container: str) -> None:
    def is_healthy() -> bool:
        status = inspect(machine, container, "State.Health.Status")
        if status not in ["starting", "healthy"]:
            raise Failure(f"{container} is {status}")
        return status == "healthy"

    wait_for(f"the health check of {container}", is_healthy)


if __name__ == "__main__":
    with boot(cpus=2) as guest:
        start_engine(guest)
        run_checks(
            guest,
            the_commands_of_the_manual_start_a_healthy_container,
            it_stops_cleanly_and_a_new_container_has_the_data,
            an_arbitrary_user_with_group_0_can_run_it,
            the_ipv6_wildcard_is_healthy_on_a_network_without_ipv6,
            the_demo_runs_in_a_read_only_container,
            compose_starts_three_brokers_with_authentication,
            a_broker_killed_under_load_restarts_and_nothing_is_lost,
            compose_starts_with_its_data_under_a_low_limit_of_open_files,
        )
