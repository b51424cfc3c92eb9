"""Calls a Roster cluster through any member that answers.

ROSTER_MEMBERS has the members' addresses, separated by commas. If the cluster has
certificates, ROSTER_CA, ROSTER_CERT and ROSTER_KEY are the files of a user's certificate.
"""
from __future__ import annotations

import os
import pathlib
import random
import time
from collections import deque
from collections.abc import Callable, Iterator
from typing import Protocol, TypeVar

import grpc

# A member can hang with open connections, or be cut off from the others and learn of no
# changes. So each call and each watch moves to the next member after this time.
ATTEMPT_SECONDS = 10
# A call fails if no member has answered it for this time.
GIVE_UP_SECONDS = 60
TEMPORARY = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.CANCELLED)


class WatchRequest(Protocol):
    after_index: int
    epoch: int


class WatchAnswer(Protocol):
    index: int
    epoch: int


Request = TypeVar("Request")
Answer = TypeVar("Answer")
Position = TypeVar("Position", bound=WatchRequest)
Change = TypeVar("Change", bound=WatchAnswer)


def connect(address: str) -> grpc.Channel:
    # By default, gRPC waits up to two minutes before it tries a failed address again.
    options = [("grpc.max_reconnect_backoff_ms", 2000)]
    if not os.environ.get("ROSTER_CA"):
        return grpc.insecure_channel(address, options)
    ca, key, cert = (pathlib.Path(os.environ[name]).read_bytes() for name in ("ROSTER_CA", "ROSTER_KEY", "ROSTER_CERT"))
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(ca, key, cert), options)


class Members:
    """Has a channel to each member. The first one is in use."""

    def __init__(self) -> None:
        addresses = os.environ.get("ROSTER_MEMBERS", "127.0.0.1:7401").split(",")
        self._channels = deque(connect(address.strip()) for address in addresses)

    def call(
        self, method: Callable[[grpc.Channel], grpc.UnaryUnaryMultiCallable[Request, Answer]], request: Request
    ) -> Answer:
        """Repeats a request until a member answers. A write needs a request_id, so that it is done only once."""
        give_up = time.monotonic() + GIVE_UP_SECONDS
        while True:
            try:
                return method(self._channels[0])(request, timeout=ATTEMPT_SECONDS)
            except grpc.RpcError as error:
                if error.code() not in TEMPORARY or time.monotonic() > give_up:
                    raise
            self._use_next()

    def watch(
        self, method: Callable[[grpc.Channel], grpc.UnaryStreamMultiCallable[Position, Change]], request: Position
    ) -> Iterator[Change]:
        """Yields changes until a member refuses the watch. It keeps its position in the request."""
        while True:
            try:
                for change in method(self._channels[0])(request, timeout=ATTEMPT_SECONDS):
                    yield change
                    request.after_index, request.epoch = change.index, change.epoch
            except grpc.RpcError as error:
                if error.code() not in TEMPORARY:
                    raise
            self._use_next()

    def _use_next(self) -> None:
        self._channels.rotate(-1)
        time.sleep(random.uniform(0.1, 0.5))  # so that many clients do not arrive together
