"""`@SkepTest` with Spring, Camunda Process Test and authentication.

One Maven run has all classes of a project's package `checks`. Each `*Check` passes, and each
`*Failure` fails as intended.
"""

from dataclasses import dataclass
from xml.etree import ElementTree

import pytest
from test_runners import NEWEST

VERSIONS = [pytest.param([], id="8.8"), pytest.param(NEWEST, id="8.9")]


@dataclass
class Run:
    output: str
    # The text of each failure, by the simple name of its class.
    failures: dict[str, str]

    @classmethod
    def of(cls, project, *options, classes="*Check,*Failure"):
        reports = project.folder / "target/surefire-reports"
        for report in reports.glob("*"):
            report.unlink()
        output = project.run(
            *project.test,
            f"-Dtest={classes}",
            "-Dsurefire.runOrder=alphabetical",
            "-Dmaven.test.additionalClasspath=file-config",
            *options,
            status=1,
        )
        failures = {
            case.get("classname").removeprefix("checks."): problem.text
            for report in reports.glob("TEST-*.xml")
            for case in ElementTree.parse(report).iter("testcase")
            for problem in [*case.iter("failure"), *case.iter("error")]
        }
        assert failures, output
        return cls(output, failures)


@pytest.fixture(scope="module", params=VERSIONS)
def plain(request, java):
    return Run.of(java, *request.param)


@pytest.fixture(scope="module", params=VERSIONS)
def boot(request, spring):
    return Run.of(spring, *request.param)


def test_java_checks_pass(plain):
    refused = {"ConnectorsEnvFailure", "SecretNameFailure"}
    assert set(plain.failures) == refused | {"ReportFailure", "OwnReportFailure"}, plain.output
    assert "Tests run: 19," in plain.output
    assert "Failed to delete the runtime data" not in plain.output


def test_java_spring_checks_pass(boot):
    assert set(boot.failures) == {"ConnectorsEnvFailure", "ReportFailure"}, boot.output
    assert "Tests run: 29," in boot.output
    assert "Failed to delete the runtime data" not in boot.output


def test_java_needs_no_process_test(java):
    excluded = "-Dmaven.test.dependency.excludes=io.camunda:camunda-process-test-java"
    run = Run.of(java, excluded, classes="ReportFailure")
    assert "as intended" in run.failures["ReportFailure"]
    assert "of-the-failed-test" in run.output


def test_java_reports_only_a_failure_without_process_test(plain):
    assert plain.output.count("Skep after the failure of") == 1
    assert "of-the-failed-test" in plain.output
    assert "of-the-aborted-test" not in plain.output


def test_java_spring_reports_after_its_context_has_closed(boot):
    assert "of-the-failed-test" in boot.output


def test_java_refuses_with_a_remedy(plain):
    assert "pass a --connectors-* flag" in plain.failures["ConnectorsEnvFailure"]
    assert "--connectors-secrets-dir" in plain.failures["SecretNameFailure"]


def test_java_spring_refuses_with_a_remedy(boot):
    assert "pass a --connectors-* flag" in boot.failures["ConnectorsEnvFailure"]


def test_java_warns_once(plain):
    warnings = [
        "camundaDockerImageVersion in camunda-container-runtime.properties has no effect",
        "conectorsEnabled in camunda-container-runtime.properties has no effect",
        "The extension's connectorsDockerImageName has no effect",
        "LOGGING_LEVEL_ROOT in connectors-env-vars has no effect",
        "JAVA_OPTS in camunda-env-vars has no effect",
        "ZEEBE_LOG_LEVEL in camunda-env-vars has no effect",
        "CAMUNDA_NO_SUCH_SETTING in camunda-env-vars has no effect",
        "are ignored: CAMUNDA_DATABASE_TYPE",
        "Skep's clock: ",
    ]
    assert {it: plain.output.count(it) for it in warnings} == dict.fromkeys(warnings, 1)
    assert plain.output.count("has no effect") == 7


def test_java_spring_warns_once(boot):
    names = ["camunda-docker-image-version", "camunda-exposed-ports", "remote.client.rest-address"]
    warnings = [f"camunda.process-test.{it} has no effect" for it in names]
    assert {it: boot.output.count(it) for it in warnings} == dict.fromkeys(warnings, 1)
    assert boot.output.count("has no effect") == len(warnings)
