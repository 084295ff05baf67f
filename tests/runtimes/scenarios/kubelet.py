"""The Helm chart on a real kubelet, with containerd, kube-proxy and CoreDNS."""

import base64
import json
import os
from pathlib import Path

import host
import kubernetes
from checks import expect, expect_in, run_checks
from kubernetes import TIMEOUT
from load import Load
from machine import Machine, boot
from rest import Client, Json

CHART = host.REPOSITORY / "deploy/helm/skep"
EXPERIMENT = host.REPOSITORY / "experiments/production-s/deployment-distribution/experiment.json"
SKEP = "payload/usr/bin/skep"
NAMESPACE = "--namespace=skep"
BROKERS = 3
GATEWAYS = 2


def the_chart_installs_under_the_restricted_pod_security_standard(_: Machine) -> None:
    kubectl("create namespace skep")
    kubectl("label namespace skep pod-security.kubernetes.io/enforce=restricted")
    values = host.HERE / "manifests/values.yaml"
    host.run("helm", "install", "skep", CHART, NAMESPACE, "--values", values, "--wait", TIMEOUT)
    expect_ready_without_restarts()
    os.environ.update(
        SKEP_USERNAME="admin",
        SKEP_PASSWORD=secret("skep-admin", "password"),
        SKEP_CHAOS_TOKEN=secret("skep-chaos", "token"),
        SKEP_CHAOS_SETTLE="1",
    )
    status = host.run(SKEP, "status", "--output=json", f"--address={service_address()}:26500")
    expect("brokers", len(json.loads(status)["brokers"]), BROKERS)


def the_deployment_distribution_experiment_passes(_: Machine) -> None:
    options = [NAMESPACE, "--pod-access=port-forward", "--journal-path=experiment.json"]
    host.run(SKEP, "chaos", "run", EXPERIMENT, *options)
    expect_in("Disconnect broker-", Path("experiment.json").read_text())


def deleting_pods_under_load_loses_nothing(_: Machine) -> None:
    load = Load(Client(f"{service_address()}:8080", os.environ["SKEP_PASSWORD"]))
    with load.running():
        # `restart` deletes the pod gracefully, and `terminate` without a grace period.
        for line in [
            "restart broker --role=LEADER --partitionId=1",
            "terminate broker --role=LEADER --partitionId=1",
        ]:
            before = pods()
            host.run(SKEP, "zbchaos", *line.split(), NAMESPACE)
            kubectl(f"wait pods --all --for=condition=Ready {TIMEOUT}")
            expect("new pods", len(pods().keys() - before.keys()), 1)
            expect_ready_without_restarts()


def kubectl(line: str) -> str:
    return kubernetes.kubectl(f"{NAMESPACE} {line}")


def secret(name: str, key: str) -> str:
    return base64.b64decode(kubectl(f"get secret {name} -o jsonpath={{.data.{key}}}")).decode()


def service_address() -> str:
    return kubectl("get service skep-gateway -o jsonpath={.spec.clusterIP}")


def pods() -> dict[str, Json]:
    return {it["metadata"]["uid"]: it for it in json.loads(kubectl("get pods -o json"))["items"]}


def expect_ready_without_restarts() -> None:
    containers = [pod["status"]["containerStatuses"][0] for pod in pods().values()]
    states = [(it["ready"], it["restartCount"]) for it in containers]
    expect("readiness and restarts", states, [(True, 0)] * (BROKERS + GATEWAYS))


if __name__ == "__main__":
    with boot(cpus=2) as guest:
        kubernetes.start(guest)
        try:
            run_checks(
                guest,
                the_chart_installs_under_the_restricted_pod_security_standard,
                the_deployment_distribution_experiment_passes,
                deleting_pods_under_load_loses_nothing,
            )
        finally:
            Path("events.log").write_text(kubectl("events"))
