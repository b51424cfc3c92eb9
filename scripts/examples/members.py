"""Keeps scripts working that were written before the package roster.client. New scripts use that package.

ROSTER_MEMBERS has the members' addresses, separated by commas. If the cluster has
certificates, ROSTER_CA, ROSTER_CERT and ROSTER_KEY are the files of a user's certificate.
"""
from __future__ import annotations

import os
import pathlib
import sys
from collections.abc import Callable, Iterator
from typing import Protocol, TypeVar

import grpc

# If the package is not installed, it comes from the clone that has this file. A copy of this file
# takes it from ~/roster, where the guide has the clone.
_folder = pathlib.Path(__file__).resolve().parent
_clone = str(_folder.parents[1]) if _folder.match("scripts/examples") else os.path.expanduser("~/roster")
sys.path.append(os.path.join(_clone, "client", "python"))
try:
    from roster.client import Client, Config
except ModuleNotFoundError as missing:
    if missing.name not in ("roster", "roster.client"):
        raise
    raise ImportError(
        "members.py needs the package roster.client; "
        "fix: run `pip install CLONE/client/python`, or set PYTHONPATH=CLONE/client/python"
    ) from None

# A call fails if no member has answered it for this time.
GIVE_UP_SECONDS = 60
# These two are only for scripts that import them. The package has its own rules.
ATTEMPT_SECONDS = 10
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
    """Calls the members in ROSTER_MEMBERS. It uses no context, and compares host names with certificates."""

    def __init__(self) -> None:
        addresses = [address.strip() for address in os.environ.get("ROSTER_MEMBERS", "127.0.0.1:7401").split(",")]
        self._client = Client(Config(addresses, follow_members=False, dial=connect))

    def call(
        self, method: Callable[[grpc.Channel], grpc.UnaryUnaryMultiCallable[Request, Answer]], request: Request
    ) -> Answer:
        """Repeats a request until a member answers."""
        return method(self._client)(request, timeout=GIVE_UP_SECONDS)

    def watch(
        self, method: Callable[[grpc.Channel], grpc.UnaryStreamMultiCallable[Position, Change]], request: Position
    ) -> Iterator[Change]:
        """Yields changes until a member refuses the watch. It keeps its position in the request."""
        for change in method(self._client)(request):
            yield change
            request.after_index, request.epoch = change.index, change.epoch
