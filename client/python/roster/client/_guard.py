"""Checks the member of an open stream."""
from __future__ import annotations

import threading

from ._connection import HEALTH_SECONDS, Connection, OpenStream
from ._errors import RosterError
from ._members import Members
from ._wire_pb2 import HealthCheckResponse

_CHECK_SECONDS = 1.0
# So many checks in a row must find no leader. An election takes fewer.
_LEADERLESS_CHECKS = 3


class Guard(threading.Thread):
    """Cancels a stream whose member hangs, or is cut off from the others. Such a member sends no error."""

    def __init__(
        self, members: Members, address: str, connection: Connection, stream: OpenStream, needs_leader: bool
    ) -> None:
        super().__init__(name="roster-watch", daemon=True)
        self._members = members
        self._address = address
        self._connection = connection
        self._stream = stream
        self._needs_leader = needs_leader
        self._stopped = threading.Event()

    def stop(self) -> None:
        self._stopped.set()

    def run(self) -> None:
        leaderless = 0
        while not self._stopped.wait(_CHECK_SECONDS) and self._stream.is_active():
            if not self._connection.works():
                self._stream.cancel()
                return
            if self._needs_leader and self._leader_health(self._address) == HealthCheckResponse.NOT_SERVING:
                leaderless += 1
            else:
                leaderless = 0
            # If no member hears a leader, the watch must stay, since such members refuse a new one.
            if leaderless >= _LEADERLESS_CHECKS and self._prefer_member_with_leader():
                self._stream.cancel()
                return

    def _prefer_member_with_leader(self) -> bool:
        for other in self._members.round():
            if other != self._address and self._leader_health(other) == HealthCheckResponse.SERVING:
                self._members.prefer(other)
                return True
        return False

    def _leader_health(self, address: str) -> int:
        try:
            return self._members.connect(address, HEALTH_SECONDS).health("roster.leader", HEALTH_SECONDS)
        except RosterError:
            return HealthCheckResponse.UNKNOWN
