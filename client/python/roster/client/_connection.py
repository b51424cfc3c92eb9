"""One connection to one member. It repeats nothing."""
from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from typing import Any, Protocol

import grpc
from google.protobuf.message import Message

from ._address import split
from ._config import Config
from ._errors import Metadata, RosterError, from_grpc, silent, unavailable
from ._requests import Method
from ._tls import Credentials, refuse_if_tls
from ._wire_pb2 import HealthCheckRequest, HealthCheckResponse

HEALTH = Method("/grpc.health.v1.Health/Check", HealthCheckRequest.SerializeToString, HealthCheckResponse.FromString)
CONNECT_SECONDS = 3.0
HEALTH_SECONDS = 1.5

_DIAGNOSIS_SECONDS = 0.5
_MAX_MESSAGE = 64 << 20
_OPTIONS: list[tuple[str, int | str]] = [
    ("grpc.max_receive_message_length", _MAX_MESSAGE),
    ("grpc.max_send_message_length", _MAX_MESSAGE),
    # An error travels in headers. That of a file with many mistakes is over gRPC's limit of 8 KiB.
    ("grpc.max_metadata_size", 1 << 20),
    # This package repeats calls itself, since it knows which writes are safe to repeat.
    ("grpc.enable_retries", 0),
    ("grpc.service_config_disable_resolution", 1),
    ("grpc.enable_http_proxy", 0),
    # A new channel must connect at once, without the backoff of an earlier one.
    ("grpc.use_local_subchannel_pool", 1),
]


class OpenStream(Protocol):
    """What gRPC returns for a stream."""

    def __iter__(self) -> Iterator[Any]: ...
    def cancel(self) -> bool: ...
    def is_active(self) -> bool: ...


class Connection:
    """Is safe for concurrent use. Its methods raise RosterError."""

    def __init__(self, channel: grpc.Channel, on_header: Callable[[Method, Metadata], None]) -> None:
        self._channel = channel
        self._on_header = on_header
        self._lock = threading.Lock()
        self.closed = False

    def close(self) -> None:
        """Ends the calls in progress."""
        with self._lock:
            was_open, self.closed = not self.closed, True
        if was_open:
            self._channel.close()

    def call(
        self, method: Method, request: Message, metadata: Metadata, timeout: float, check_every: float
    ) -> grpc.Future[Any]:
        """Returns a call that has its answer. While it waits, it checks the member, since a member can hang."""
        with self._lock:
            start = self._open_channel().unary_unary(method.path, method.serialize, method.deserialize)
            call = start.future(request, timeout=timeout, metadata=tuple(metadata))
        try:
            while not _ends_within(call, check_every):
                if not self.works(min(3 * check_every, HEALTH_SECONDS)) and not _has_answer(call):
                    raise silent()
            call.result()
        except grpc.RpcError as error:
            raise self.failed(error) from None
        finally:
            call.cancel()
        self._on_header(method, call.initial_metadata())
        return call

    def stream(self, method: Method, request: Message, metadata: Metadata, timeout: float | None) -> OpenStream:
        with self._lock:
            start = self._open_channel().unary_stream(method.path, method.serialize, method.deserialize)
            return start(request, timeout=timeout, metadata=tuple(metadata))

    def health(self, service: str, timeout: float) -> int:
        request = HealthCheckRequest(service=service)
        # The check ends by its timeout before a second one is due.
        answer: HealthCheckResponse = self.call(HEALTH, request, (), timeout, check_every=timeout + 60).result()
        return answer.status

    def works(self, timeout: float = HEALTH_SECONDS) -> bool:
        """Reports whether the member answers in time, and its disk works."""
        try:
            return self.health("", timeout) != HealthCheckResponse.NOT_SERVING
        except RosterError as error:
            if error.code() != grpc.StatusCode.DEADLINE_EXCEEDED:
                return True
        if timeout >= HEALTH_SECONDS:
            self.close()  # a firewall may have forgotten this connection, and a new one may work
        return False

    def failed(self, cause: grpc.RpcError) -> RosterError:
        """Converts the error of a call. It closes a broken connection, so that the next one is verified anew."""
        error = from_grpc(cause)
        is_from_grpc = error is not cause and not error.reason
        if is_from_grpc and error.code() == grpc.StatusCode.UNAVAILABLE:
            self.close()
        return error

    def _open_channel(self) -> grpc.Channel:
        if self.closed:
            raise unavailable("the connection was closed")
        return self._channel


def channels(config: Config, address: str, timeout: float) -> Iterator[grpc.Channel]:
    """Yields a channel to a member, and continues if the caller has found that it does not work.

    It raises RosterError if it knows why none can work. With certificates, it verifies the member first.
    """
    target = "dns:///" + address
    if config.dial:
        yield config.dial(address)
    elif not config.files:
        yield grpc.insecure_channel(target, _OPTIONS)
        refuse_if_tls(address, min(timeout, _DIAGNOSIS_SECONDS))
    else:
        credentials = Credentials(config.files)
        host, _ = split(address)
        for name in credentials.verify_member(address, timeout):
            options = [*_OPTIONS, ("grpc.ssl_target_name_override", name), ("grpc.default_authority", host)]
            yield grpc.secure_channel(target, credentials.for_grpc, options)


def _ends_within(call: grpc.Future[Any], seconds: float) -> bool:
    try:
        call.exception(seconds)
    except grpc.FutureTimeoutError:
        return False
    return True


def _has_answer(call: grpc.Future[Any]) -> bool:
    return call.done() and call.exception(0) is None
