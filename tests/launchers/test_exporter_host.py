"""The exporter host with a community exporter, its Hazelcast sink and real brokers."""

import json
import re
import shutil
import signal
import threading
import time
import zipfile
from contextlib import contextmanager, suppress
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from project import MAVEN, ROOT, TIMEOUT_SECONDS, Project, package, read_until

EXPORTER = "io.zeebe.hazelcast:zeebe-hazelcast-exporter:1.4.0:jar:jar-with-dependencies"
JAR = "zeebe-hazelcast-exporter-1.4.0-jar-with-dependencies.jar"
MODEL = ROOT / "models/compat/task.bpmn"
PARTITION_SHIFT = 51
HTTP = build_opener(ProxyHandler({}))


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    """A project that is set up by the manual's commands."""
    project = Project(tmp_path_factory.mktemp("host"), "hazelcast")
    (project.folder / ".mvn").mkdir()
    (project.folder / ".mvn/maven.config").write_text("\n".join(MAVEN[1:]))
    shutil.copy(package(".jar"), project.folder)
    manual = (ROOT / "docs/operating/exporters.md").read_text()
    *setup, project.command = re.search(r"```sh\n(jar .*?)```", manual, re.DOTALL)[1].splitlines()
    project.run("sh", "-ec", "\n".join(setup))
    project.run("mvn", "dependency:copy", f"-Dartifact={EXPORTER}", "-DoutputDirectory=.")
    # A local cluster outlives its command, so it needs a binary that does too.
    with zipfile.ZipFile(package(".jar")) as jar:
        [name] = [it for it in jar.namelist() if it.endswith("/skep")]
        project.skep = jar.extract(name, project.temporary)
    Path(project.skep).chmod(0o700)
    return project


def last_record(key):
    """The markers of the last record of an instance, which waits in its task."""
    return '"intent":"ELEMENT_ACTIVATED"', '"elementId":"work"', f'"processInstanceKey":{key}'


class Sink:
    """The records that a process prints, such as the items of the ring buffer."""

    def __init__(self, process, port=None):
        self.port = port
        self.lines, self.changed = [], threading.Condition()
        threading.Thread(target=self.read, args=[process.stdout], daemon=True).start()

    def read(self, output):
        with suppress(ValueError):
            for line in output:
                with self.changed:
                    self.lines.append(line)
                    self.changed.notify_all()

    def wait_for(self, *markers):
        """The first line with all the markers."""

        def find():
            return next((it for it in self.lines if all(mark in it for mark in markers)), None)

        with self.changed:
            line = self.changed.wait_for(find, TIMEOUT_SECONDS)
        assert line, f"no record with {markers}; the sink's output ends with {self.lines[-5:]}"
        return line

    def wait_for_instances(self, keys):
        for key in keys:
            self.wait_for(*last_record(key))

    def records(self):
        return [json.loads(it) for it in self.lines if it.startswith("{")]


@pytest.fixture
def sink(host):
    with host.start("java", "-cp", JAR, "Sink.java") as process:
        yield Sink(process, int(read_until(process.stdout, "port=").removeprefix("port=")))


def configure(host, brokers, port, args=None, **settings):
    # With an address, the exporter is a client: it starts no member and discovers nothing.
    config = {
        "brokers": brokers,
        "id": "hazelcast",
        "class-name": "io.zeebe.hazelcast.exporter.HazelcastExporter",
        "jar-path": JAR,
        "args": {"remoteAddress": f"127.0.0.1:{port}"} | (args or {}),
    }
    (host.folder / "host.yaml").write_text(json.dumps(config | settings))


@contextmanager
def running(host, env=None):
    """Kills the host after the block. Pytest shows its log after a failure."""
    log = host.temporary / "host.log"
    try:
        with (
            log.open("w") as output,
            host.start("sh", "-c", f"exec {host.command}", env=env, stdout=output) as process,
        ):
            yield process
    finally:
        print(log.read_text())


def failure(host, env=None):
    """The last line of a host that fails."""
    return host.run("sh", "-c", host.command, env=env, status=1).splitlines()[-1]


def request(url, body=None, method=None):
    data = body and json.dumps(body).encode()
    with HTTP.open(Request(url, data, {"Content-Type": "application/json"}, method=method)) as it:
        return it.read().decode()


def poll(condition):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.1)
    return result


class Cluster:
    """Three brokers with the pull exporters `hazelcast` and `ledger`."""

    def __init__(self, host):
        self.host = host
        nodes = json.loads((host.folder / "skep-cluster/cluster.json").read_text())["nodes"]
        self.brokers = [f"http://{it['management']}" for it in nodes if it["kind"] == "broker"]
        gateway = next(it for it in nodes if it["kind"] == "gateway")
        self.rest, self.partitions = f"http://{gateway['rest']}/v2", 3
        host.run(host.skep, "deploy", MODEL, "--address", gateway["grpc"])

    def leaders(self):
        brokers = json.loads(request(f"{self.rest}/topology"))["brokers"]
        replicas = [(it, broker["nodeId"]) for broker in brokers for it in broker["partitions"]]
        return {it["partitionId"]: node for it, node in replicas if it["role"] == "leader"}

    def kill_leader(self):
        victim = self.leaders()[1]
        self.host.run(self.host.skep, "cluster", "kill", f"broker-{victim}")
        poll(lambda: sum(it != victim for it in self.leaders().values()) == self.partitions)

    def add_partition(self):
        self.partitions += 1
        url = f"{self.brokers[0]}/actuator/cluster"
        change = json.loads(request(url, {"partitions": {"count": self.partitions}}, "PATCH"))
        poll(lambda: "COMPLETED" in request(f"{url}/changes/{change['changeId']}"))

    def create(self, count):
        """Creates at least `count` instances, and one on each partition."""
        keys, body = [], {"processDefinitionId": "compat-task", "variables": {"jobType": "größe"}}
        while len(keys) < count or len({it >> PARTITION_SHIFT for it in keys}) < self.partitions:
            created = json.loads(request(f"{self.rest}/process-instances", body))
            keys.append(int(created["processInstanceKey"]))
        return keys

    def ledger(self, partition, last_key):
        """The partition's records, up to the last one of an instance."""
        url = f"{self.brokers[self.leaders()[partition]]}/actuator/records?exporter=ledger"
        records = []
        while True:
            after = records[-1]["position"] if records else 0
            lines = request(f"{url}&partition={partition}&after={after}&waitMs=30000").splitlines()
            assert lines, f"partition {partition} lacks the instance {last_key}"
            for line in lines:
                records.append(json.loads(line))
                if all(it in line for it in last_record(last_key)):
                    return records


@pytest.fixture
def cluster(host):
    config = host.folder / "cluster.yaml"
    config.write_text("exporters: {hazelcast: {type: pull}, ledger: {type: pull}}")
    try:
        host.run(host.skep, "cluster", "start", "--plan=production-s", "--", "--config", config)
        yield Cluster(host)
    finally:
        host.run(host.skep, "cluster", "stop", "--wipe")


def test_java_exporter_misses_nothing_across_faults(host, sink, cluster):
    types = ["JOB", "PROCESS_INSTANCE", "VARIABLE"]
    args = {"format": "json", "enabledValueTypes": ",".join(types)}
    configure(host, cluster.brokers, sink.port, args)

    # The first host is killed while it works through a backlog.
    keys = cluster.create(150)
    with running(host):
        sink.wait_for_instances(keys[:1])
    with running(host) as process:
        cluster.add_partition()
        keys += cluster.create(150)
        cluster.kill_leader()
        keys += cluster.create(150)
        sink.wait_for_instances(keys)
        process.send_signal(signal.SIGTERM)
        assert process.wait() == 0
    before_restart = len(sink.records())
    keys += (later := cluster.create(10))
    with running(host):
        sink.wait_for_instances(later)

    exported = sink.records()
    assert {it["value"]["processInstanceKey"] for it in exported[before_restart:]} == set(later)
    for partition in range(1, cluster.partitions + 1):
        last_key = max(it for it in keys if it >> PARTITION_SHIFT == partition)
        expected = [it for it in cluster.ledger(partition, last_key) if it["valueType"] in types]
        # A dictionary keeps the order of the first deliveries.
        unique = {it["position"]: it for it in exported if it["partitionId"] == partition}
        assert list(unique.values()) == expected


def test_java_exporter_that_flushes_by_count_survives_sigkill(host, cluster):
    host.run("javac", "-cp", "lib/*", "BatchExporter.java")
    host.run("jar", "cf", "batch.jar", "BatchExporter.class")

    @contextmanager
    def exporting(size):
        settings = {"class-name": "BatchExporter", "jar-path": "batch.jar"}
        configure(host, cluster.brokers, None, {"size": size}, **settings)
        with host.start("sh", "-c", f"exec {host.command}") as process:
            yield Sink(process)

    def flushed(sink):
        return [it["position"] for it in sink.records() if it["partitionId"] == 1]

    def create(sink):
        keys = cluster.create(1)
        sink.wait_for_instances(keys)
        return keys

    # Each round is a later pull, so a flush needs read-ahead.
    with exporting(size=100) as killed:
        while not flushed(killed):
            create(killed)
        # The second round proves that the host has pulled past the unacknowledged first one.
        keys = create(killed) + create(killed)
    with exporting(size=1) as restarted:
        restarted.wait_for_instances(keys)

    last_key = max(it for it in keys if it >> PARTITION_SHIFT == 1)
    expected = [it["position"] for it in cluster.ledger(1, last_key)]
    assert flushed(killed) == expected[:100]
    assert list(dict.fromkeys(flushed(killed) + flushed(restarted)))[: len(expected)] == expected


def test_java_exporter_reads_typed_records_with_tls_and_a_password(host, sink):
    host.run(host.skep, "cluster", "certificates", "--hosts=127.0.0.1", "--clients=host")
    env = {
        "SKEP_USERNAME": "admin",
        "SKEP_PASSWORD": "a long password",
        "SKEP_CA_CERT": "skep-certificates/api-ca.crt",
        "SKEP_CLIENT_CERT": "skep-certificates/client-host.crt",
        "SKEP_CLIENT_KEY": "skep-certificates/client-host.key",
    }
    settings = {
        "SKEP_ADMIN_PASSWORD": env["SKEP_PASSWORD"],
        "SKEP_EXPORTERS_HAZELCAST_TYPE": "pull",
        "SKEP_EXPORTERS_HAZELCAST_COMMAND": "true",
    }
    flags = [
        *(f"--{port}-port=0" for port in ("rest", "grpc", "management")),
        "--auth=basic",
        "--log-format=json",
        "--tls-cert=skep-certificates/server.crt",
        "--tls-key=skep-certificates/server.key",
        "--tls-client-ca=skep-certificates/api-ca.crt",
    ]
    with host.start(host.skep, "serve", *flags, env=settings) as server:
        ready = read_until(server.stdout, '"management":"')
        ports = dict(re.findall(r'"(grpc|management)":"[^"]*:(\d+)', ready))
        brokers = [f"https://127.0.0.1:{ports['management']}"]
        client = env | {"SKEP_ADDRESS": f"grpcs://127.0.0.1:{ports['grpc']}"}
        host.run(host.skep, "deploy", MODEL, env=client)
        variables = '--variables={"jobType": "typed"}'
        host.run(host.skep, "create", "instance", "compat-task", variables, env=client)

        configure(host, brokers, sink.port)
        assert "Check SKEP_USERNAME" in failure(host, env | {"SKEP_PASSWORD": "wrong"})
        assert "Check SKEP_CA_CERT" in failure(host, env | {"SKEP_CA_CERT": ""})
        with running(host, env):
            job = sink.wait_for("JobRecord ", 'intent: "CREATED"')
        assert 'type: "typed"' in job and 'string_value: "green"' in job
        sink.wait_for("DeploymentRecord ", 'bpmnProcessId: "compat-task"')

        configure(host, brokers, sink.port, id="other")
        assert "one of these: hazelcast. Check that `id`" in failure(host, env)


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"jar-path": "missing.jar"}, "check `jar-path`"),
        ({"class-name": "example.Missing"}, "has no class example.Missing"),
        ({"args": {"format": "xml"}}, "correct `args`: Expected the parameter 'format'"),
    ],
)
def test_java_exporter_host_rejects(host, developer_env, settings, message):
    closed = developer_env["HTTP_PROXY"]
    configure(host, [closed], closed.rpartition(":")[2], **settings)
    assert message in failure(host)


def test_java_exporter_host_names_its_missing_libraries(host):
    output = host.run("java", "-cp", package(".jar"), "skep.exporter.Main", "host.yaml", status=1)
    assert "add the host's libraries" in output
