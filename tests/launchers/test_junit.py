"""`@SkepTest` with Spring, Camunda Process Test and authentication.

One Maven run has all classes of a project's package `checks`. Each `*Check` passes, and each
`*Failure` fails as intended.
"""

import re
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
    def of(cls, project, *options, classes="*Check,*Failure", config="file-config"):
        reports = project.folder / "target/surefire-reports"
        for report in reports.glob("*"):
            report.unlink()
        output = project.run(
            *project.test,
            f"-Dtest={classes}",
            "-Dsurefire.runOrder=alphabetical",
            f"-Dmaven.test.additionalClasspath={config}",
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

    def reports(self):
        """The note in each of the server's reports, by the simple name of the failed class."""
        pattern = r"Skep after the failure of checks\.(\w+).*?(of-the-[a-z-]+)"
        reports = re.findall(pattern, self.output, re.DOTALL)
        assert len(reports) == self.output.count("Skep after the failure of"), self.output
        return dict(reports)


@pytest.fixture(scope="module", params=VERSIONS)
def plain(request, java):
    return Run.of(java, *request.param)


@pytest.fixture(scope="module", params=VERSIONS)
def boot(request, spring):
    return Run.of(spring, *request.param)


def test_java_checks_pass(plain):
    refused = {"ConnectorsEnvFailure", "SecretNameFailure"}
    reported = {"ReportFailure", "ProcessTestReportFailure"}
    assert set(plain.failures) == refused | reported, plain.output
    assert "Tests run: 20," in plain.output
    assert "Failed to delete the runtime data" not in plain.output


def test_java_spring_checks_pass(boot):
    refused = {"ConnectorsEnvFailure", "MisspelledFailure"}
    assert set(boot.failures) == refused | {"ReportFailure"}, boot.output
    assert "Tests run: 30," in boot.output
    assert "Failed to delete the runtime data" not in boot.output


def test_java_needs_no_process_test(java):
    excluded = "-Dmaven.test.dependency.excludes=io.camunda:camunda-process-test-java"
    run = Run.of(java, excluded, classes="ReportFailure")
    assert "as intended" in run.failures["ReportFailure"]
    assert run.reports() == {"ReportFailure": "of-the-failed-test"}


def test_java_spring_needs_no_process_test(spring):
    artifacts = "io.camunda:camunda-process-test-java,io.camunda:camunda-process-test-spring"
    excluded = f"-Dmaven.test.dependency.excludes={artifacts}"
    run = Run.of(spring, excluded, classes="AFirstContextCheck,ReportFailure")
    assert set(run.failures) == {"ReportFailure"}, run.output
    assert run.reports() == {"ReportFailure": "of-the-failed-test"}


def test_java_reports_each_failure(plain):
    assert plain.reports() == {
        "ProcessTestReportFailure": "of-the-failed-setup",
        "ReportFailure": "of-the-failed-test",
    }


def test_java_spring_reports_a_failure(boot):
    assert boot.reports() == {"ReportFailure": "of-the-failed-test"}


def test_java_refuses_a_misspelled_file(java):
    run = Run.of(java, classes="ConnectorsCheck", config="misspelled-config")
    cause = "connectors-enabled in camunda-container-runtime.properties: it is not a property"
    assert cause in run.failures["ConnectorsCheck"]


def test_java_refuses_with_a_remedy(plain):
    assert "pass a --connectors-* flag" in plain.failures["ConnectorsEnvFailure"]
    assert "--connectors-secrets-dir" in plain.failures["SecretNameFailure"]


def test_java_spring_refuses_with_a_remedy(boot):
    assert "pass a --connectors-* flag" in boot.failures["ConnectorsEnvFailure"]
    assert "conectors-enabled: it is not a property" in boot.failures["MisspelledFailure"]


def test_java_warns_once(plain):
    warnings = [
        "camundaDockerImageVersion in camunda-container-runtime.properties has no effect",
        "The extension's connectorsDockerImageName has no effect",
        "LOGGING_LEVEL_ROOT in connectors-env-vars has no effect",
        "JAVA_OPTS in camunda-env-vars has no effect",
        "ZEEBE_LOG_LEVEL in camunda-env-vars has no effect",
        "CAMUNDA_NO_SUCH_SETTING in camunda-env-vars has no effect",
        "are ignored: CAMUNDA_DATABASE_TYPE",
        "Skep's clock: ",
    ]
    assert {it: plain.output.count(it) for it in warnings} == dict.fromkeys(warnings, 1)
    assert plain.output.count("has no effect") == 6


def test_java_spring_warns_once(boot):
    names = [
        "camunda-docker-image-version",
        "camunda-exposed-ports",
        "remote.client.request-timeout",
        "remote.client.rest-address",
    ]
    warnings = [
        *(f"camunda.process-test.{it} has no effect" for it in names),
        "cannot turn on connectors-enabled",
        "are unused without connectors-enabled",
        "Only the default tenant has the connectors-secrets",
    ]
    assert {it: boot.output.count(it) for it in warnings} == dict.fromkeys(warnings, 1)
    assert boot.output.count("has no effect") == len(names)
