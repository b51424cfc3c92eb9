"""The members that a client knows, their connections, and the order in which calls try them."""
from __future__ import annotations

import random
import threading

import grpc

from ._config import Config, check_member
from ._connection import HEALTH, Connection, channels
from ._errors import ConfigError, Metadata, RosterError, new_error, silent, unavailable
from ._ids import RequestIDs
from ._requests import Method
from ._wire_pb2 import HealthCheckResponse

_MOST_MEMBERS = 32


class Members:
    """Is safe for concurrent use."""

    def __init__(self, config: Config) -> None:
        self.ids = RequestIDs()
        self.closed = threading.Event()
        self._config = config
        self._lock = threading.Lock()
        self._connections: dict[str, Connection] = {}
        self._learned = self._usable(list(config.learned))
        # Clients begin with random members, so that no member gets all of them.
        self._preferred = random.choice(config.members)

    def metadata(self, own: Metadata | None) -> Metadata:
        """Returns the metadata of a call."""
        cluster = [("roster-cluster-id", self._config.cluster_id)] if self._config.cluster_id else []
        return [*(own or ()), *cluster]

    def round(self) -> list[str]:
        """Returns the addresses in the order in which a call tries them."""
        # The configured ones always stay, since they may be the only way to the cluster, such as a tunnel.
        addresses = list(dict.fromkeys([*self._learned, *self._config.members]))
        preferred = self._preferred
        first = addresses.index(preferred) if preferred in addresses else 0
        return addresses[first:] + addresses[:first]

    def prefer(self, address: str) -> None:
        self._preferred = address

    def avoid(self, address: str) -> None:
        """Makes the next call begin with another member, if it would begin with this one."""
        first, *others = self.round()
        if first == address and others:
            self._preferred = others[0]

    def connect(self, address: str, timeout: float) -> Connection:
        """Returns the open connection to a member, or a new one. It raises RosterError."""
        self.check_open()
        connection = self._connections.get(address)
        if connection and not connection.closed:
            return connection
        new = self._open(address, timeout)
        with self._lock:
            connection = self._connections.get(address)
            if not connection or connection.closed:
                connection = self._connections[address] = new
        if connection is not new or self.closed.is_set():  # another thread was faster
            new.close()
        return connection

    def check_open(self) -> None:
        if self.closed.is_set():
            raise new_error(grpc.StatusCode.CANCELLED, "the client is closed")

    def close(self) -> None:
        self.closed.set()
        with self._lock:
            connections = list(self._connections.values())
        for connection in connections:
            connection.close()

    def _open(self, address: str, timeout: float) -> Connection:
        fault = unavailable("no channel")
        try:
            for channel in channels(self._config, address, timeout):
                connection = Connection(channel, self._store_header)
                try:
                    check_ready(connection, timeout)
                    return connection
                except RosterError as error:
                    connection.close()
                    fault = error
        except ConfigError as error:  # the files were valid at the start, so they may be in the middle of a renewal
            fault = unavailable(str(error))
        raise fault

    def _store_header(self, method: Method, header: Metadata) -> None:
        values = {key: value for key, value in header if isinstance(value, str)}
        named = self._usable(values.get("roster-members", "").split(","))
        if named:
            self._learned = named
        # A member that is catching up answers health checks, and has an old time. It names no members.
        if "roster-members" in values or method is not HEALTH:
            self.ids.observe(values.get("roster-time", ""))

    def _usable(self, addresses: list[str]) -> list[str]:
        if not self._config.follow_members:
            return []
        return sorted(address for address in addresses[:_MOST_MEMBERS] if self._is_allowed(address))

    def _is_allowed(self, address: str) -> bool:
        try:
            check_member(self._config, address)
        except ConfigError:
            return False
        return bool(address)


def check_ready(connection: Connection, timeout: float) -> None:
    """Raises RosterError unless the member answers now."""
    try:
        if connection.health("", timeout) == HealthCheckResponse.NOT_SERVING:
            raise unavailable("its disk hangs")
    except RosterError as error:
        if error.code() == grpc.StatusCode.DEADLINE_EXCEEDED:
            raise silent() from None
        if error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.CANCELLED):
            raise
        # Any other error is an answer. The call gets it too, if it matters.
