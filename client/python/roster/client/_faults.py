"""Collects why members did not do a call, and says how long to wait before the next round."""
from __future__ import annotations

import random

import grpc

from ._errors import RosterError, new_error

# With these codes, gRPC or the member ends a call that has no result.
NO_ANSWER = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.CANCELLED)


def pause(failed_rounds: int, longest: float) -> float:
    """Returns the seconds before the next round. They are random, so that many clients do not arrive together."""
    bound = min(0.05 * (1 << min(failed_rounds, 10)), longest)
    return random.uniform(bound / 2, bound)


class Faults:
    """Has the newest fault of each member."""

    def __init__(self) -> None:
        self._by_address: dict[str, RosterError] = {}

    def add(self, address: str, error: RosterError) -> None:
        # A member waits for an election before it says NO_LEADER. The timeout may end such a wait.
        if error.code() != grpc.StatusCode.DEADLINE_EXCEEDED or address not in self._by_address:
            self._by_address[address] = error

    def are_permanent(self) -> bool:
        """Reports whether trust is missing at every member. Further attempts do not fix that."""
        return bool(self._by_address) and self._codes() == {grpc.StatusCode.UNAUTHENTICATED}

    def as_error(self) -> RosterError:
        causes = "; ".join(f"{address}: {error.details()}" for address, error in sorted(self._by_address.items()))
        if not causes:
            return new_error(grpc.StatusCode.DEADLINE_EXCEEDED, "the timeout passed before a member was called")
        if any(error.reason == "NO_LEADER" for error in self._by_address.values()):
            return new_error(grpc.StatusCode.UNAVAILABLE, f"the cluster has no leader: {causes}", "NO_LEADER")
        code = grpc.StatusCode.UNAVAILABLE
        if self.are_permanent():
            code = grpc.StatusCode.UNAUTHENTICATED
        elif grpc.StatusCode.DEADLINE_EXCEEDED in self._codes():
            code = grpc.StatusCode.DEADLINE_EXCEEDED
        return new_error(code, f"no member answered: {causes}")

    def _codes(self) -> set[grpc.StatusCode]:
        return {error.code() for error in self._by_address.values()}
