"""Reads a stream from any member, and continues a watch on another one."""
from __future__ import annotations

import copy
import threading
import time
from collections.abc import Generator
from typing import Any

import grpc
from google.protobuf.message import Message

from ._connection import CONNECT_SECONDS, Connection, OpenStream
from ._errors import Metadata, RosterError, new_error, unavailable
from ._faults import NO_ANSWER, Faults, pause
from ._guard import Guard
from ._members import Members
from ._requests import Method, has_position

_RETRYABLE = (*NO_ANSWER, grpc.StatusCode.ABORTED, grpc.StatusCode.RESOURCE_EXHAUSTED)
_LONGEST_PAUSE = 5.0


class Stream:
    """The messages of a watch. It ends when nothing refers to it, or when any thread calls cancel."""

    def __init__(self, watch: Watch) -> None:
        self._watch = watch
        self._messages = watch.run()

    def __iter__(self) -> Stream:
        return self

    def __next__(self) -> Any:
        return next(self._messages)

    def cancel(self) -> None:
        self._watch.cancel()


class Watch:
    """One watch with all its streams."""

    def __init__(
        self, members: Members, method: Method, request: Message, metadata: Metadata, timeout: float | None
    ) -> None:
        self._members = members
        self._method = method
        self._request: Any = copy.deepcopy(request)
        self._metadata = metadata
        self._deadline = None if timeout is None else time.monotonic() + timeout
        self._resumes = has_position(request)
        self._cancelled = threading.Event()
        self._stream: OpenStream | None = None
        self._received = 0

    def cancel(self) -> None:
        self._cancelled.set()
        if self._stream:
            self._stream.cancel()

    def run(self) -> Generator[Any, None, None]:
        failed_rounds = 0
        while True:
            faults, received = Faults(), self._received
            for address in self._members.round():
                if self._has_ended():
                    return
                fault = yield from self._attempt(address)
                if fault is None:
                    return
                faults.add(address, fault)
                self._members.avoid(address)
                if self._received > received:
                    break
            if self._received > received:
                failed_rounds = 0
            elif faults.are_permanent() or not self._resumes:
                raise faults.as_error()
            self._cancelled.wait(self._within_deadline(pause(failed_rounds, _LONGEST_PAUSE)))
            failed_rounds += 1

    def _attempt(self, address: str) -> Generator[Any, None, RosterError | None]:
        """Yields the messages of one stream. It returns why another member is needed, or None at the end."""
        try:
            connection = self._members.connect(address, self._within_deadline(CONNECT_SECONDS))
        except RosterError as error:
            return error
        try:
            yield from self._read(address, connection)
        except grpc.RpcError as cause:
            fault = connection.failed(cause)
        else:
            return unavailable("the member ended the stream") if self._resumes else None
        if self._has_ended():
            return None
        # A stream without a position would begin again, so the caller would get parts twice.
        if fault.code() not in _RETRYABLE or self._received and not self._resumes:
            raise fault
        return fault

    def _read(self, address: str, connection: Connection) -> Generator[Any, None, None]:
        timeout = None if self._deadline is None else self._deadline - time.monotonic()
        stream = self._stream = connection.stream(self._method, self._request, self._metadata, timeout)
        guard = Guard(self._members, address, connection, stream, needs_leader=self._resumes)
        guard.start()
        try:
            if self._cancelled.is_set():
                return
            for message in stream:
                if self._resumes:
                    self._request.after_index, self._request.epoch = message.index, message.epoch
                self._received += 1
                yield message
        finally:
            guard.stop()
            stream.cancel()

    def _has_ended(self) -> bool:
        """Reports whether the caller has ended the watch. It raises DeadlineExceeded after the timeout."""
        if self._cancelled.is_set() or self._members.closed.is_set():
            return True
        if self._deadline is not None and time.monotonic() >= self._deadline:
            raise new_error(grpc.StatusCode.DEADLINE_EXCEEDED, "the timeout of the watch has passed")
        return False

    def _within_deadline(self, seconds: float) -> float:
        if self._deadline is None:
            return seconds
        return max(0.001, min(seconds, self._deadline - time.monotonic()))
