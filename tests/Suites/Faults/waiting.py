"""Deadlines and failures."""
import time
from collections.abc import Callable
from typing import ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")

TIMEOUT_SECONDS = 60.0
"""Ends a hang, even on a busy machine. It is not a statement about speed."""
POLL_INTERVAL_SECONDS = 0.05


class Failure(Exception):
    """The cluster broke a promise."""


class DeadlineExceeded(Failure):
    pass


class NotYet(Exception):
    """A request failed or a condition does not hold, and a later attempt may succeed."""


def require(condition: object, reason: str) -> None:
    if not condition:
        raise NotYet(reason)


def expect(condition: object, reason: str) -> None:
    if not condition:
        raise Failure(reason)


def retry(attempt: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
    """Returns the first result of an attempt that does not raise NotYet. At the deadline, fails with the last reason."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            return attempt(*args, **kwargs)
        except NotYet as reason:
            if time.monotonic() > deadline:
                raise DeadlineExceeded(f"{reason} (after {TIMEOUT_SECONDS:.0f} s)") from None
        time.sleep(POLL_INTERVAL_SECONDS)


def observe(check: Callable[[], object], seconds: float) -> None:
    """Repeats a check, to show that periodic work does not break it. A slow machine makes this weaker, but never fails it."""
    deadline = time.monotonic() + seconds
    check()
    while time.monotonic() < deadline:
        time.sleep(5 * POLL_INTERVAL_SECONDS)
        check()
