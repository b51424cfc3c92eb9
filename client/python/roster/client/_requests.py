"""Says which requests may be repeated. Its functions have no side effects."""
from __future__ import annotations

import copy
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from google.protobuf.message import Message

# The first words in the names of methods that change nothing.
_READ_VERBS = ("Get", "List", "Plan", "Diff", "Check", "Watch", "SaveSnapshot", "Simulate", "Survive", "Explain", "Compare")
_IDEMPOTENT_WRITES = ("NextMaintenanceNodes", "ReportAddresses", "ReportRenderer", "ReportVerifier")


@dataclass(frozen=True)
class Method:
    """One method of the API, as a stub describes it."""

    path: str
    serialize: Callable[[Any], bytes] | None
    deserialize: Callable[[bytes], Any] | None

    @property
    def name(self) -> str:
        return self.path.rpartition("/")[2]

    @property
    def reads(self) -> bool:
        return self.name.startswith(_READ_VERBS)


def repeatable(method: Method, request: Message) -> bool:
    """Reports whether a call may be repeated after it may have reached a member."""
    if method.reads or method.name in _IDEMPOTENT_WRITES:
        return True
    writes = _writes_in(request)
    return bool(writes) and all(write.request_id for write in writes)


def with_ids(request: Message, new_id: Callable[[], str]) -> Message:
    """Returns a copy in which no request id is empty. The caller may use the original for another write."""
    request = copy.deepcopy(request)
    for write in _writes_in(request):
        if not write.request_id:
            write.request_id = new_id()
    return request


def has_position(request: Message) -> bool:
    """Reports whether a stream can continue after an index."""
    return hasattr(request, "after_index") and hasattr(request, "epoch")


def _writes_in(request: Message) -> list[Any]:
    """Returns the parts of a request that have the field request_id."""
    if hasattr(request, "request_id"):
        return [request]
    return list(getattr(request, "updates", ()))  # UpdateNodes has one id for each node
