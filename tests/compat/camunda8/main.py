"""`skep import --from camunda8` against a Skep behind a proxy that has only Camunda's contract.

No Camunda 8 server runs here: this tests the reader's logic, not Camunda's real responses.
"""

import argparse
import os
import sys
import traceback
from pathlib import Path

sys.path.append(str(Path(__file__).parent.parent / "contract"))

import checks
import contract
from servers import Sandbox


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binary", type=Path, default=os.environ.get("SKEP_BINARY"))
    parser.add_argument(
        "--cache", type=Path, default=Path(sys.prefix).parent, help="folder for the contract"
    )
    parser.add_argument("--only", default="", help="run the checks with this text in their name")
    options = parser.parse_args()
    if options.binary is None:
        parser.error("give --binary or SKEP_BINARY")
    try:
        known = contract.load(options.cache)
    except contract.Missing as missing:
        print(f"SKIPPED: {missing}")
        return False
    names = [it for it in vars(checks) if it.startswith("check_") and options.only in it]
    failed = 0
    for name in names:
        title = name.removeprefix("check_").replace("_", " ")
        try:
            with Sandbox(options.binary) as sandbox:
                getattr(checks, name)(sandbox, known)
            print(f"ok   {title}", flush=True)
        except Exception:  # noqa: BLE001
            failed += 1
            print(f"FAIL {title}: {traceback.format_exc(limit=-3)[-6_000:]}", flush=True)
    print(f"{len(names) - failed} passed, {failed} failed", flush=True)
    return bool(names) and failed == 0


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
