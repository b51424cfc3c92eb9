"""Calls a Roster cluster through any of its members.

A Client is a grpc.Channel, so the generated stubs work on it:

    from roster.client import Client
    from roster.v1.node_pb2 import CordonNodeRequest
    from roster.v1.node_pb2_grpc import NodeServiceStub

    with Client() as client:
        NodeServiceStub(client).CordonNode(CordonNodeRequest(id="mx1"))

It finds the cluster as the `roster` command does. It repeats failed calls where that is safe, creates
request ids, and continues watches after a broken stream. See docs/automate/scripts.md#the-python-client.
"""
from ._client import Client
from ._config import Config
from ._errors import (
    Aborted,
    AlreadyExists,
    ConfigError,
    DeadlineExceeded,
    FailedPrecondition,
    InvalidArgument,
    NoLeader,
    NotFound,
    OutOfRange,
    PermissionDenied,
    ResourceExhausted,
    RosterError,
    Unauthenticated,
    Unavailable,
    UnknownOutcome,
)
from ._pages import list_all
from ._tls import Files

__all__ = [
    "Aborted",
    "AlreadyExists",
    "Client",
    "Config",
    "ConfigError",
    "DeadlineExceeded",
    "FailedPrecondition",
    "Files",
    "InvalidArgument",
    "NoLeader",
    "NotFound",
    "OutOfRange",
    "PermissionDenied",
    "ResourceExhausted",
    "RosterError",
    "Unauthenticated",
    "Unavailable",
    "UnknownOutcome",
    "list_all",
]
