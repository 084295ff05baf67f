"""The Debian package under systemd."""

from collections.abc import Iterator
from contextlib import contextmanager

import manual
from checks import TIMEOUT_SECONDS, expect, expect_in, expect_not_in, run_checks, wait_for
from machine import Machine, boot

SETTINGS = "/etc/skep/skep.yaml"
DROP_IN = "/etc/systemd/system/skep.service.d/override.conf"
CONFIG_CHECK = f"sudo -u skep skep config check --config {SETTINGS}"
INSTALL = "apt-get install --yes ./skep_*.deb"
BACKUP = f"skep backup create --request-timeout {TIMEOUT_SECONDS}s"
PORTS = [8080, 9600, 26500]
# Skep warns below 1024.
FEW_OPEN_FILES = 512


def installing_does_not_start_the_service(machine: Machine) -> None:
    machine.run(INSTALL)
    expect("state", unit(machine, "ActiveState"), "inactive")
    expect("unit file", unit(machine, "UnitFileState"), "disabled")


def the_commands_of_the_manual_start_it(machine: Machine) -> None:
    manual.install_service(machine)
    manual.run_readme_process(machine)


def start_returns_only_when_the_ports_listen(machine: Machine) -> None:
    machine.run("systemctl stop skep")
    expect("result of the stop", unit(machine, "Result"), "success")
    sockets = machine.run("systemctl start skep; ss --listening --tcp --numeric")
    for port in PORTS:
        expect_in(f"127.0.0.1:{port} ", sockets)


def it_keeps_running_after_sighup(machine: Machine) -> None:
    before = unit(machine, "MainPID")
    machine.run("systemctl kill --signal=HUP skep")
    manual.expect_readme_instance(machine)
    expect("process", unit(machine, "MainPID"), before)


def it_restarts_with_its_data_after_sigkill(machine: Machine) -> None:
    machine.run("systemctl kill --signal=KILL skep")
    wait_for("a restart", lambda: unit(machine, "NRestarts") == "1")
    wait_for("the service", lambda: unit(machine, "SubState") == "running")
    manual.expect_readme_instance(machine)


def a_typo_fails_the_restart_once_and_is_logged_as_an_error(machine: Machine) -> None:
    with setting(machine, "partitons: 3"):
        machine.run("systemctl restart skep", status=1)
        # A unit that loops is in `auto-restart` or `start`.
        expect("state", unit(machine, "SubState"), "failed")
        expect_in("partitons", journal(machine, "err..err"))


def a_warning_is_logged_as_a_warning(machine: Machine) -> None:
    with drop_in(machine, f"LimitNOFILE={FEW_OPEN_FILES}"):
        expect_in("file descriptor limit is low", journal(machine, "warning..warning"))


def the_journal_has_no_hints_for_a_terminal(machine: Machine) -> None:
    text = journal(machine, "debug")
    expect_in("127.0.0.1:26500", text)
    for hint in ["Ctrl-C", "Next, in another terminal", "\x1b["]:
        expect_not_in(hint, text)


def config_check_rejects_a_read_only_backup_folder(machine: Machine) -> None:
    machine.run("mount --mkdir --types tmpfs --read-only tmpfs /srv/mounted")
    with setting(machine, "backup-dir: /srv/mounted"):
        expect_in("/srv/mounted", machine.run(CONFIG_CHECK, status=2))
        machine.run(f"mount --options remount,rw /srv/mounted; {CONFIG_CHECK}")


def a_backup_that_the_sandbox_prevents_names_the_cause(machine: Machine) -> None:
    machine.run("install --directory --owner=skep /srv/backups")
    with setting(machine, "backup-dir: /srv/backups"):
        machine.run("systemctl restart skep")
        error = machine.run(BACKUP, status=7)
        expect_in("Read-only file system", error)
        expect_not_in("Retry in a moment", error)
        with drop_in(machine, "ReadWritePaths=/srv/backups"):
            expect_in("is complete", machine.run(BACKUP))


def a_backup_and_a_restore_as_root_warn_of_their_files(machine: Machine) -> None:
    store = "--backup-dir /srv/offline"
    machine.run("systemctl stop skep; install --directory --owner=skep /srv/offline /srv/restored")
    create = f"skep backup create {store} --data-dir /var/lib/skep 2>&1"
    expect_in("chown -R", machine.run(create))
    backup = machine.run("ls /srv/offline")
    restore = f"skep restore {store} --backup-id {backup} --data-dir /srv/restored 2>&1"
    expect_in("chown -R", machine.run(restore))
    error = machine.run(f"sudo -u skep skep backup list {store}", status=7)
    expect_in(f"/srv/offline/{backup}", error)
    machine.run("chown -R skep: /srv/offline; rm -r /srv/restored/*")
    expect_not_in("chown", machine.run(f"sudo -u skep {restore}"))
    machine.run("systemctl start skep")


def an_upgrade_restarts_it_and_keeps_settings_and_data(machine: Machine) -> None:
    machine.run("""
        dpkg-deb --raw-extract skep_*.deb /tmp/next
        sed --in-place '/^Version:/s/$/+next/' /tmp/next/DEBIAN/control
        dpkg-deb -Znone --build /tmp/next
    """)
    with setting(machine, "history: 90d"):
        for install in [f"{INSTALL} --reinstall", "apt-get install --yes /tmp/next.deb"]:
            before = unit(machine, "InvocationID")
            machine.run(install)
            expect_not_in(before, unit(machine, "InvocationID"))
            expect("unit file", unit(machine, "UnitFileState"), "enabled")
            expect_in("history: 90d", machine.run(f"cat {SETTINGS}"))
            manual.expect_readme_instance(machine)


def purging_stops_it_and_keeps_the_data(machine: Machine) -> None:
    machine.run(f"apt-get purge --yes skep; test ! -e {SETTINGS}")
    expect("state", unit(machine, "ActiveState"), "inactive")
    manual.install_service(machine)
    manual.expect_readme_instance(machine)


def unit(machine: Machine, name: str) -> str:
    return machine.run(f"systemctl show skep --value --property={name}")


def journal(machine: Machine, priorities: str) -> str:
    options = f"--identifier=skep --priority={priorities} --output=cat --all"
    return machine.run(f"journalctl --sync; journalctl {options}")


@contextmanager
def setting(machine: Machine, line: str) -> Iterator[None]:
    """Adds a line to the settings, without a restart."""
    machine.run(f"echo '{line}' >>{SETTINGS}")
    yield
    machine.run(f"sed --in-place '$d' {SETTINGS}")


@contextmanager
def drop_in(machine: Machine, line: str) -> Iterator[None]:
    """Restarts the service with a line added to its unit."""
    machine.write(DROP_IN, f"[Service]\n{line}\n")
    machine.run("systemctl daemon-reload; systemctl restart skep")
    yield
    machine.run("systemctl revert skep")


if __name__ == "__main__":
    with boot() as guest:
        run_checks(
            guest,
            installing_does_not_start_the_service,
            the_commands_of_the_manual_start_it,
            start_returns_only_when_the_ports_listen,
            it_keeps_running_after_sighup,
            it_restarts_with_its_data_after_sigkill,
            a_typo_fails_the_restart_once_and_is_logged_as_an_error,
            a_warning_is_logged_as_a_warning,
            the_journal_has_no_hints_for_a_terminal,
            config_check_rejects_a_read_only_backup_folder,
            a_backup_that_the_sandbox_prevents_names_the_cause,
            a_backup_and_a_restore_as_root_warn_of_their_files,
            an_upgrade_restarts_it_and_keeps_settings_and_data,
            purging_stops_it_and_keeps_the_data,
        )
