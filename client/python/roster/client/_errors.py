"""The errors of the client, and their conversion from those of gRPC."""
from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import cast

import grpc
from google.protobuf.message import DecodeError, Message

from ._wire_pb2 import ErrorInfo, Status

# gRPC returns pairs, although types-grpcio declares another class.
Metadata = Sequence[tuple[str, str | bytes]]


class ConfigError(ValueError):
    """An address, a context or a certificate file is wrong. No call was made."""


class RosterError(grpc.RpcError):
    """A call has failed. Compare `reason`, such as STALE_REVISION, since the message may change.

    The reason is empty if no member gave one. docs/reference/api.md lists the reasons. Some have `arguments`.
    """

    def __init__(self, code: grpc.StatusCode, message: str, reason: str = "", trailers: Metadata = ()) -> None:
        super().__init__(code, message, reason, trailers)
        self.reason = reason
        self.arguments = dict(_error_info(trailers).metadata)
        self._code = code
        self._message = message
        self._trailers = trailers

    def __str__(self) -> str:
        return f"{self.reason or self._code.name}: {self._message}"

    def code(self) -> grpc.StatusCode:
        return self._code

    def details(self) -> str:
        """Returns the message for people."""
        return self._message

    def trailing_metadata(self) -> Metadata:  # type: ignore[override]
        return self._trailers


class InvalidArgument(RosterError):
    """The request, or the file in it, is wrong."""


class NotFound(RosterError):
    """The named thing does not exist."""


class AlreadyExists(RosterError):
    """The thing exists already, or the request id was used for another request."""


class Aborted(RosterError):
    """Something has changed meanwhile. Read or plan again."""


class FailedPrecondition(RosterError):
    """The cluster is not in the right state, or the change needs consent."""


class OutOfRange(RosterError):
    """The events are no longer stored, or the request id is too old."""


class ResourceExhausted(RosterError):
    """A limit is reached."""


class Unauthenticated(RosterError):
    """The client and the members do not trust each other."""


class PermissionDenied(RosterError):
    """The role in the certificate may not do this."""


class Unavailable(RosterError):
    """No member did the call. Nothing was changed."""


class NoLeader(Unavailable):
    """The cluster has no leader. Nothing was changed."""


class DeadlineExceeded(RosterError):
    """A member received a read or a watch, and the timeout passed."""


class UnknownOutcome(RosterError):
    """A write may or may not have been made.

    `request` is the request as it was sent. If it has a request id, it is safe to send it again.
    """

    request: Message


_BY_CODE: Mapping[grpc.StatusCode, type[RosterError]] = {
    grpc.StatusCode.INVALID_ARGUMENT: InvalidArgument,
    grpc.StatusCode.NOT_FOUND: NotFound,
    grpc.StatusCode.ALREADY_EXISTS: AlreadyExists,
    grpc.StatusCode.ABORTED: Aborted,
    grpc.StatusCode.FAILED_PRECONDITION: FailedPrecondition,
    grpc.StatusCode.OUT_OF_RANGE: OutOfRange,
    grpc.StatusCode.RESOURCE_EXHAUSTED: ResourceExhausted,
    grpc.StatusCode.UNAUTHENTICATED: Unauthenticated,
    grpc.StatusCode.PERMISSION_DENIED: PermissionDenied,
    grpc.StatusCode.UNAVAILABLE: Unavailable,
    grpc.StatusCode.DEADLINE_EXCEEDED: DeadlineExceeded,
}


def new_error(code: grpc.StatusCode, message: str, reason: str = "", trailers: Metadata = ()) -> RosterError:
    """Returns an error of the class that belongs to the code and the reason."""
    if reason == "NO_LEADER":
        return NoLeader(code, message, reason, trailers)
    return _BY_CODE.get(code, RosterError)(code, message, reason, trailers)


def unavailable(message: str) -> RosterError:
    return new_error(grpc.StatusCode.UNAVAILABLE, message)


def silent() -> RosterError:
    return unavailable("did not answer in time")


def from_grpc(error: grpc.RpcError) -> RosterError:
    if isinstance(error, RosterError):
        return error
    trailers = tuple((key, value) for key, value in cast(Metadata, error.trailing_metadata() or ()))
    return new_error(error.code(), error.details() or "", _error_info(trailers).reason, trailers)


def _error_info(trailers: Metadata) -> ErrorInfo:
    status = dict(trailers).get("grpc-status-details-bin")
    if not isinstance(status, bytes):
        return ErrorInfo()
    try:
        details = Status.FromString(status).details
        infos = [ErrorInfo.FromString(d.value) for d in details if d.type_url.endswith("/google.rpc.ErrorInfo")]
    except DecodeError:
        return ErrorInfo()
    return next((info for info in infos if info.domain == "roster"), ErrorInfo())
