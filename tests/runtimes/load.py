"""Clients that create instances and complete their jobs, and write to a ledger."""

import threading
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager

import host
from checks import POLL_SECONDS, expect_in, wait_for
from ledger import Ledger
from rest import Client, NotFound, Unavailable

CLIENTS = 4
BACKLOG_CLIENTS = 16
# Creations, and as many completions, which show that the server works.
PROGRESS = 50
JOBS_PER_ACTIVATION = 4
JOB_TIMEOUT_MILLISECONDS = 20_000


class Load:
    def __init__(self, client: Client) -> None:
        self.client = client
        self.ledger = Ledger()
        self.stopping = threading.Event()
        self.clients: list[Future[None]] = []
        self.unacknowledged: list[Unavailable] = []
        # Only jobs of the type `load` are completed, so that the backlog stays active.
        model = (host.REPOSITORY / "models/order/checkout.bpmn").read_text()
        expect_in('type="payment"', model)
        client.deploy(model.replace('type="payment"', 'type="=jobType"'))

    def create_backlog(self, count: int) -> None:
        def create_one(_: int) -> None:
            wait_for("a creation", lambda: self.attempt(lambda: self.create("backlog")))

        with ThreadPoolExecutor(BACKLOG_CLIENTS) as pool:
            list(pool.map(create_one, range(count)))

    @contextmanager
    def running(self) -> Iterator[None]:
        """Runs the load before, during and after the block, and then checks the ledger."""
        self.stopping.clear()
        with ThreadPoolExecutor(CLIENTS) as pool:
            self.clients = [pool.submit(self.run_client) for _ in range(CLIENTS)]
            try:
                self.wait_for_progress()
                yield
                self.wait_for_progress()
            finally:
                self.stopping.set()
        self.raise_client_error()
        wait_for("the completion of the remaining jobs", self.drain)
        self.ledger.check(
            list(self.client.search("process-instances", {"processDefinitionId": "checkout"}))
        )
        print(
            f"       ledger: {len(self.ledger.created)} creations and {len(self.ledger.completed)}"
            f" completions acknowledged, {len(self.unacknowledged)} requests not"
        )

    def wait_for_progress(self) -> None:
        ledger = self.ledger
        created, completed = len(ledger.created), len(ledger.completed)

        def has_progressed() -> bool:
            self.raise_client_error()
            return min(len(ledger.created) - created, len(ledger.completed) - completed) >= PROGRESS

        wait_for(f"{PROGRESS} more creations and completions", has_progressed)

    def raise_client_error(self) -> None:
        for client in self.clients:
            if client.done():
                client.result()

    def run_client(self) -> None:
        while not self.stopping.is_set():
            if not (self.attempt(lambda: self.create("load")) and self.attempt(self.complete_jobs)):
                self.stopping.wait(POLL_SECONDS)

    def attempt(self, requests: Callable[[], None]) -> bool:
        """Returns false on backpressure or an outage."""
        try:
            requests()
        except Unavailable as error:
            self.unacknowledged.append(error)
            with open("load.log", "a") as log:
                print(error, file=log)
            return False
        return True

    def drain(self) -> bool:
        """Shows that the engine has the instances, and not only the search index."""
        self.attempt(self.complete_jobs)
        active = {"state": "ACTIVE", "businessId": {"$like": "load-*"}}
        return not any(self.client.search("process-instances", active))

    def create(self, job_type: str) -> None:
        business_id = f"{job_type}-{uuid.uuid4()}"
        self.ledger.creations_sent.add(business_id)
        request = {
            "processDefinitionId": "checkout",
            "businessId": business_id,
            "variables": {"jobType": job_type},
        }
        response = self.client.post("process-instances", request)
        self.ledger.created[business_id] = response["processInstanceKey"]

    def complete_jobs(self) -> None:
        request = {
            "type": "load",
            "maxJobsToActivate": JOBS_PER_ACTIVATION,
            "timeout": JOB_TIMEOUT_MILLISECONDS,
            "requestTimeout": -1,
        }
        for job in self.client.post("jobs/activation", request)["jobs"]:
            instance = job["processInstanceKey"]
            self.ledger.completions_sent.append(instance)
            try:
                self.client.post(f"jobs/{job['jobKey']}/completion", {})
                self.ledger.completed.append(instance)
            except NotFound:
                # After its timeout, a job can be with two clients.
                if self.ledger.completions_sent.count(instance) == 1:
                    raise
