import threading

import grpc

from roster.client import DeadlineExceeded, OutOfRange, Unavailable
from roster.client._wire_pb2 import HealthCheckResponse
from roster.v1.cluster_pb2 import SaveSnapshotRequest, SaveSnapshotResponse
from roster.v1.cluster_pb2_grpc import ClusterServiceStub
from roster.v1.event_pb2 import WatchEventsRequest, WatchEventsResponse
from roster.v1.event_pb2_grpc import EventServiceStub
from scripted import Case, in_turn, refuse, requests_of, wait_for_end


def next_index(request):
    return WatchEventsResponse(index=WatchEventsRequest.FromString(request).after_index + 1, epoch=7)


def one_then_break(request, context):
    yield next_index(request)
    context.abort(grpc.StatusCode.UNAVAILABLE, "")


def one_then_end(request, context):
    yield next_index(request)


def one_then_wait(request, context):
    yield next_index(request)
    wait_for_end(context)


def compacted(request, context):
    refuse(context, grpc.StatusCode.OUT_OF_RANGE, "COMPACTED")


class Watches(Case):
    def watch(self, members, timeout=30):
        return EventServiceStub(self.client(members)).WatchEvents(WatchEventsRequest(kind="node."), timeout=timeout)

    def test_a_watch_continues_after_its_last_message_until_it_is_refused(self):
        members = self.members(2, in_turn(one_then_break, one_then_end, compacted))
        watch = self.watch(members)
        self.assertEqual([next(watch).index, next(watch).index], [1, 2])
        with self.assertRaises(OutOfRange) as caught:
            next(watch)
        self.assertEqual(caught.exception.reason, "COMPACTED")
        sent = sorted((r.after_index, r.epoch, r.kind) for r in requests_of(members, WatchEventsRequest))
        self.assertEqual(sent, [(0, 0, "node."), (1, 7, "node."), (2, 7, "node.")])

    def test_a_watch_leaves_a_cut_off_member_only_for_one_with_a_leader(self):
        members = self.members(2, one_then_wait)
        for member in members:
            member.health["roster.leader"] = HealthCheckResponse.NOT_SERVING
        watch = self.watch(members)
        next(watch)
        used, other = sorted(members, key=lambda member: not member.requests)
        for _ in range(4):
            self.assertTrue(used.leader_checks.acquire(timeout=30), "the watch has left")

        other.health["roster.leader"] = HealthCheckResponse.SERVING
        self.assertEqual(next(watch).index, 2)
        self.assertEqual([len(used.requests), len(other.requests)], [1, 1])

    def test_a_watch_ends_by_cancel_close_or_timeout(self):
        members = self.members(1, one_then_wait)
        for end in ("cancel", "close"):
            client = self.client(members)
            watch = EventServiceStub(client).WatchEvents(WatchEventsRequest(), timeout=30)
            next(watch)
            threading.Thread(target=watch.cancel if end == "cancel" else client.close).start()
            self.assertEqual(list(watch), [])
        with self.assertRaises(DeadlineExceeded):
            list(self.watch(members, timeout=0.2))

    def test_a_loop_that_is_left_ends_its_stream(self):
        ended = threading.Event()

        def answer(request, context):
            context.add_callback(ended.set)
            return one_then_wait(request, context)

        for _ in self.watch(self.members(1, answer), timeout=None):
            break
        self.assertTrue(ended.wait(30))

    def test_a_snapshot_goes_to_the_next_member_only_before_its_first_piece(self):
        def no_leader(request, context):
            refuse(context, grpc.StatusCode.UNAVAILABLE, "NO_LEADER")

        def half(request, context):
            yield SaveSnapshotResponse()
            context.abort(grpc.StatusCode.UNAVAILABLE, "")

        members = self.members(3, in_turn(no_leader, half, half))
        pieces = ClusterServiceStub(self.client(members)).SaveSnapshot(SaveSnapshotRequest())
        next(pieces)
        with self.assertRaises(Unavailable):
            next(pieces)
