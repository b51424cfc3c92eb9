"""Makes request ids from the cluster's time."""
from __future__ import annotations

import secrets
import threading
import time
import uuid


class RequestIDs:
    """Makes UUIDv7 ids (RFC 9562), each greater than the one before.

    An id has 48 bits for the time in milliseconds, 12 bits for a counter, and 62 random bits.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._cluster_millis = 0
        self._received_at = 0.0
        self._time_and_counter = 0

    def knows_cluster_time(self) -> bool:
        return self._cluster_millis > 0

    def observe(self, header: str) -> None:
        """Stores the time of an answer, unless a newer one has arrived before it."""
        millis = int(header) if header.isdecimal() else 0
        with self._lock:
            if self._cluster_millis < millis < 1 << 48:
                self._cluster_millis, self._received_at = millis, time.monotonic()

    def next(self) -> str:
        with self._lock:
            self._time_and_counter = max(self._now() << 12, self._time_and_counter + 1)
            millis, counter = divmod(self._time_and_counter, 1 << 12)
        version, variant = 7, 0b10
        return str(uuid.UUID(int=millis << 80 | version << 76 | counter << 64 | variant << 62 | secrets.randbits(62)))

    def _now(self) -> int:
        if not self.knows_cluster_time():
            return int(time.time() * 1000)
        return self._cluster_millis + int((time.monotonic() - self._received_at) * 1000)
