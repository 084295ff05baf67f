"""Backups, exporting, restore and the status of the cluster. `traffic.py` validates the responses."""

import contextlib
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from data import PATIENCE_S, Server, equal

# The operations of one physical tenant, and those of all.
PREFIXES = ("", "/cluster/v2")


def wait_for(server: Server, path: str) -> None:
    """Waits until a backup is complete."""
    end = time.monotonic() + PATIENCE_S
    while (state := state_of(server.do_get(path))) == "IN_PROGRESS":
        assert time.monotonic() < end, f"{path} does not end"
        time.sleep(0.05)
    equal("COMPLETED", state)


def state_of(backup: Any) -> str:
    return str(backup.get("physicalTenants", [backup])[0]["state"])


def backups(server: Server) -> None:
    """Needs `--backup-dir`."""
    for backup_id, prefix in enumerate(PREFIXES, 1):
        for kind in ("history", "runtime"):
            path = f"{prefix}/backups/{kind}"
            server.do(path, {"backupId": backup_id})
            wait_for(server, f"{path}/{backup_id}")
            equal(409, server.post(path, {"backupId": backup_id})[0])
            equal([backup_id], [one["backupId"] for one in server.do_get(path)])
        state = f"{prefix}/backups/runtime/state"
        equal(server.do(f"{state}/sync", {}), server.do_get(state))
        server.do(f"{prefix}/restore?dryRun=true", {"backupIds": [backup_id]})
        equal(409, server.post(f"{prefix}/restore", {"backupIds": [backup_id]})[0])
        server.do(state, {}, "DELETE")
        server.do(f"{prefix}/backups/history/{backup_id}", {}, "DELETE")
        server.do(f"{prefix}/backups/runtime/{backup_id}", {}, "DELETE")
        equal(404, server.get(f"{prefix}/backups/runtime/{backup_id}")[0])


def exporting(server: Server) -> None:
    for prefix in PREFIXES:
        for verb, status in (("pause?soft=true", "SOFT_PAUSED"), ("pause", "PAUSED"), ("resume", "EXPORTING")):
            server.do(f"{prefix}/exporting/{verb}", {})
            equal(status, server.do_get(f"{prefix}/exporting")["status"])


def rebalance(server: Server) -> None:
    path = "/cluster/v2/rebalance"
    server.do(f"{path}?dryRun=true", {})
    server.do(path, {"leaderWaitTimeout": "PT5S"})
    end = time.monotonic() + PATIENCE_S
    while (balance := server.do_get(path))["runningRebalance"]:
        assert time.monotonic() < end, "the rebalance does not end"
        time.sleep(0.05)
    equal(("BALANCED", "COMPLETED"), (balance["state"], balance["lastCompletedRebalance"]["result"]))
    equal({"wasRunning": False}, server.do(path, {}, "DELETE"))


def change_mode(server: Server, prefix: str, mode: str) -> None:
    change = server.do(f"{prefix}/mode?mode={mode}", {}, "PATCH")["changeId"]
    until(server, "/topology", lambda _, topology: topology["lastCompletedChangeId"] == change)


def until(server: Server, path: str, is_reached: Callable[[int, Any], bool]) -> Any:
    """Polls. While a server switches to restored data, it may be unavailable or close a connection."""
    end = time.monotonic() + PATIENCE_S
    while True:
        with contextlib.suppress(OSError):
            status, answer = server.get(path)
            if status != 503 and is_reached(status, answer):
                return answer
        assert time.monotonic() < end, f"{path} does not reach the expected state"
        time.sleep(0.05)


def back_up(server: Server, backup_id: int) -> None:
    server.do("/backups/runtime", {"backupId": backup_id})
    wait_for(server, f"/backups/runtime/{backup_id}")


def failed_restore(server: Server) -> None:
    """Only a restore that has not completed has a status, so this one gets a damaged backup."""
    back_up(server, 3)
    # The store is beside the data folder, which has the password file.
    store = Path(os.environ["SKEP_COMPAT_PASSWORD_FILE"]).parents[1] / "backups"
    next(store.glob("3/partition-1/*.log.gz")).write_text("damaged")
    change_mode(server, "", "RECOVERING")
    server.do("/restore", {"backupIds": [3]})
    status = until(server, "/restore", lambda _, answer: answer["status"] != "IN_PROGRESS")
    change_mode(server, "", "PROCESSING")
    equal(("FAILED", False), (status["status"], status["isCommitted"]))


def restore(server: Server) -> None:
    for backup_id, prefix in enumerate(PREFIXES, 4):
        back_up(server, backup_id)
        server.do("/cluster-variables/global", {"name": "after-the-backup", "value": 1})
        change_mode(server, prefix, "RECOVERING")
        equal(503, server.post("/signals/broadcast", {"signalName": "nobody"})[0])
        change = server.do(f"{prefix}/restore", {"backupIds": [backup_id]})["changeId"]
        until(server, "/restore", lambda status, _: status == 404)
        equal(change, server.do_get("/topology")["lastCompletedChangeId"])
        equal(404, server.get("/cluster-variables/global/after-the-backup")[0])


def cluster_status(server: Server) -> None:
    for path in ("status", "status/upgrade", "topology"):
        server.do_get(f"/cluster/v2/{path}")
