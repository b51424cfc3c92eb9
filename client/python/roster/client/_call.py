"""Makes one call at any member, and repeats it where that is safe."""
from __future__ import annotations

import time
from typing import Any

import grpc
from google.protobuf.message import Message

from ._connection import CONNECT_SECONDS, Connection
from ._errors import Metadata, RosterError, UnknownOutcome
from ._faults import NO_ANSWER, Faults, pause
from ._members import Members, check_ready
from ._requests import Method, repeatable, with_ids

_CHECK_SECONDS = 0.5
_LONGEST_PAUSE = 1.0


class Call:
    """One call with all its attempts."""

    def __init__(self, members: Members, method: Method, request: Message, metadata: Metadata, timeout: float) -> None:
        self._members = members
        self._method = method
        self._request = request
        self._metadata = metadata
        self._deadline = time.monotonic() + timeout
        # With a short timeout, the first round waits less for a silent member, so that the others get time too.
        self._patience = min(1.0, timeout / (2 * CONNECT_SECONDS))
        self._faults = Faults()
        self._may_have_written = False

    def run(self) -> grpc.Future[Any]:
        """Returns the attempt that has the answer, or raises RosterError."""
        failed_rounds = 0
        while True:
            for address in self._members.round():
                if self._is_over():
                    raise self._unanswered()
                answer = self._attempt(address)
                if answer is not None:
                    return answer
                self._members.avoid(address)
                if self._may_have_written and not repeatable(self._method, self._request):
                    raise self._unanswered()
            if self._faults.are_permanent():
                raise self._unanswered()
            self._patience = 1.0
            self._members.closed.wait(min(pause(failed_rounds, _LONGEST_PAUSE), self._seconds_left()))
            failed_rounds += 1

    def _attempt(self, address: str) -> grpc.Future[Any] | None:
        """Returns None if the member gave no answer. It raises the member's refusal."""
        try:
            connection = self._prepare(address)
        except RosterError as error:
            self._faults.add(address, error)
            return None
        check_every = _CHECK_SECONDS * self._patience if repeatable(self._method, self._request) else _CHECK_SECONDS
        try:
            answer = connection.call(self._method, self._request, self._metadata, self._seconds_left(), check_every)
        except RosterError as error:
            if error.code() not in NO_ANSWER:
                self._members.prefer(address)
                raise
            self._faults.add(address, error)
            if not self._method.reads and error.reason != "NO_LEADER":
                self._may_have_written = True
            return None
        self._members.prefer(address)
        return answer

    def _prepare(self, address: str) -> Connection:
        """Connects, and completes the request. If it fails, the request has not been sent."""
        timeout = min(CONNECT_SECONDS * self._patience, max(self._seconds_left(), 0.001))
        connection = self._members.connect(address, timeout)
        if not self._method.reads:
            self._request = with_ids(self._request, self._members.ids.next)  # the member has told its time by now
        if not repeatable(self._method, self._request):
            # gRPC does not say whether a failed call was sent. So find a broken connection before the call.
            check_ready(connection, timeout)
        return connection

    def _seconds_left(self) -> float:
        return self._deadline - time.monotonic()

    def _is_over(self) -> bool:
        return self._seconds_left() <= 0 or self._members.closed.is_set()

    def _unanswered(self) -> RosterError:
        cause = self._faults.as_error()
        if not self._may_have_written:
            self._members.check_open()
            return cause
        # After UNAVAILABLE, a caller might repeat the write.
        code = cause.code() if repeatable(self._method, self._request) else grpc.StatusCode.UNKNOWN
        message = f"it is not known whether the change was made: {cause.details()}"
        error = UnknownOutcome(code, message, "UNKNOWN_OUTCOME")
        error.request = self._request
        return error
