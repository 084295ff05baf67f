"""Job worker for the `payment` task of the tutorial's checkout process."""

import asyncio
import os
import signal

from pyzeebe import (
    Job,
    JobController,
    ZeebeWorker,
    create_insecure_channel,
    create_oauth2_client_credentials_channel,
)


class CardDeclinedError(Exception):
    """The payment provider refused the charge."""


async def charge(order_id: str, amount: float, currency: str) -> str:
    """Simulate a payment provider. A real one takes the order id as idempotency key."""
    print(f"charging order {order_id}", flush=True)
    await asyncio.sleep(0.5)
    if currency not in ("EUR", "USD"):
        raise ValueError(f"unknown currency {currency}")
    if amount > 1000:
        raise CardDeclinedError("the amount exceeds the card's limit")
    return f"R-{order_id}"


async def handle_payment(orderId: str, amount: float, currency: str) -> dict[str, str]:
    """pyzeebe passes process variables by name and completes the job with the result."""
    return {"receipt": await charge(orderId, amount, currency)}


async def handle_error(error: Exception, job: Job, controller: JobController) -> None:
    if isinstance(error, CardDeclinedError):
        # A business outcome: the boundary event in the model catches it.
        await controller.set_error_status(str(error), error_code="CARD_DECLINED")
    else:
        # A technical failure costs one retry. With none left, Skep raises an incident.
        await controller.set_failure_status(str(error), retry_back_off_ms=1000)


async def main() -> None:
    stopping = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stopping.set)

    # Connects to ZEEBE_ADDRESS, by default localhost:26500.
    if os.getenv("CAMUNDA_CLIENT_ID") or os.getenv("ZEEBE_CLIENT_ID"):
        # Uses TLS, and reads the other OAuth settings from the environment too.
        channel = create_oauth2_client_credentials_channel()
    else:
        channel = create_insecure_channel()
    streaming = os.getenv("ZEEBE_CLIENT_WORKER_STREAM_ENABLED") == "true"

    async with channel:
        worker = ZeebeWorker(channel, exception_handler=handle_error, stream_enabled=streaming)
        # mypy cannot infer the union of sync and async functions that pyzeebe declares.
        worker.task("payment", timeout_ms=60_000)(handle_payment)  # type: ignore[arg-type]

        async def stop_on_signal() -> None:
            await stopping.wait()
            # Graceful shutdown: stop polling and wait for the running handlers.
            await worker.stop()

        await asyncio.gather(worker.work(), stop_on_signal())


if __name__ == "__main__":
    asyncio.run(main())
