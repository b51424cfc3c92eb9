"""The channel on which the generated stubs work."""
from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NoReturn

import grpc
from google.protobuf.message import Message

from ._call import Call
from ._config import Config, validate
from ._connection import HEALTH
from ._errors import Metadata
from ._members import Members
from ._requests import Method
from ._watch import Stream, Watch
from ._wire_pb2 import HealthCheckRequest


class Client(grpc.Channel):
    """A connection to a cluster. It uses any member that answers, and is safe for concurrent use.

    Without a config, it uses Config.load(). `timeout` is the seconds for a call that names none, with all its
    attempts. The constructor opens no connection. It raises ConfigError, and calls raise RosterError.
    """

    def __init__(self, config: Config | None = None, *, timeout: float = 60) -> None:
        config = config or Config.load()
        validate(config)
        self._members = Members(config)
        self._timeout = timeout

    def request_id(self) -> str:
        """Returns a new id for one write. It may ask the cluster for its time first.

        A write without an id gets one by itself. Set your own to repeat the write in a later run of your script.
        """
        if not self._members.ids.knows_cluster_time():
            Call(self._members, HEALTH, HealthCheckRequest(), (), self._timeout).run()
        return self._members.ids.next()

    def close(self) -> None:
        """Closes all connections, and ends the calls and watches in progress. It may be called twice."""
        self._members.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    # The stubs call the next two methods. Those of a newer protoc pass further options.

    def unary_unary(
        self,
        method: str,
        request_serializer: Callable[[Any], bytes] | None = None,
        response_deserializer: Callable[[bytes], Any] | None = None,
        **options: object,
    ) -> Any:
        return _UnaryMethod(self._members, Method(method, request_serializer, response_deserializer), self._timeout)

    def unary_stream(
        self,
        method: str,
        request_serializer: Callable[[Any], bytes] | None = None,
        response_deserializer: Callable[[bytes], Any] | None = None,
        **options: object,
    ) -> Any:
        described = Method(method, request_serializer, response_deserializer)

        def watch(request: Message, timeout: float | None = None, metadata: Metadata | None = None) -> Stream:
            return Stream(Watch(self._members, described, request, self._members.metadata(metadata), timeout))

        return watch

    def _refuse(self, *arguments: object, **options: object) -> NoReturn:
        raise TypeError("a Client has only the calls and watches of users; fix: open a channel to one member")

    # grpc.Channel demands these. Only agents send streams, and a cluster has no single connection to subscribe to.
    stream_unary = stream_stream = subscribe = unsubscribe = _refuse


@dataclass(frozen=True)
class _UnaryMethod:
    """What a stub has under a name such as GetNode."""

    members: Members
    method: Method
    default_timeout: float

    def __call__(self, request: Message, timeout: float | None = None, metadata: Metadata | None = None) -> Any:
        answer, _ = self.with_call(request, timeout, metadata)
        return answer

    def with_call(
        self, request: Message, timeout: float | None = None, metadata: Metadata | None = None
    ) -> tuple[Any, grpc.Future[Any]]:
        """Also returns the last attempt, whose initial_metadata() has headers such as roster-age."""
        seconds = self.default_timeout if timeout is None else timeout
        call = Call(self.members, self.method, request, self.members.metadata(metadata), seconds).run()
        return call.result(), call
