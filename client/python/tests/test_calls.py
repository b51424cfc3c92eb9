import importlib
import pathlib
import uuid

import grpc
from google.protobuf.descriptor_pb2 import MethodOptions

from roster.client import NoLeader, RosterError, Unavailable, UnknownOutcome, _requests
from roster.client._wire_pb2 import HealthCheckResponse
from roster.v1 import cluster_pb2, node_pb2
from roster.v1.cluster_pb2_grpc import ClusterServiceStub
from roster.v1.node_pb2_grpc import NodeServiceStub
from scripted import Case, in_turn, refuse, requests_of, wait_for_end

TRANSFER = cluster_pb2.TransferLeadershipRequest()  # it has no request id
CORDON = node_pb2.CordonNodeRequest(id="mx1")


def done(request, context):
    return node_pb2.CordonNodeResponse()


def unknown(request, context):
    refuse(context, grpc.StatusCode.UNAVAILABLE, "UNKNOWN_OUTCOME")


def broken(request, context):
    context.abort(grpc.StatusCode.UNAVAILABLE, "")


def no_leader(request, context):
    refuse(context, grpc.StatusCode.UNAVAILABLE, "NO_LEADER")


def millis_of(request_id):
    return uuid.UUID(request_id).int >> 80


class Writes(Case):
    def test_a_write_is_repeated_with_one_id_on_each_member(self):
        members = self.members(3, in_turn(unknown, broken, done))
        NodeServiceStub(self.client(members)).CordonNode(CORDON)
        self.assertEqual([len(member.requests) for member in members], [1, 1, 1])
        (request_id,) = {request.request_id for request in requests_of(members, node_pb2.CordonNodeRequest)}
        self.assertEqual(uuid.UUID(request_id).version, 7)

    def test_a_request_that_is_used_twice_makes_two_writes(self):
        members = self.members(1, done)
        nodes = NodeServiceStub(self.client(members))
        nodes.CordonNode(CORDON)
        nodes.CordonNode(CORDON)
        first, second = requests_of(members, node_pb2.CordonNodeRequest)
        self.assertLess(first.request_id, second.request_id)

    def test_a_batch_keeps_its_ids_and_gets_the_missing_ones(self):
        members = self.members(1, in_turn(unknown, done))
        updates = [node_pb2.UpdateNodeRequest(request_id="own"), node_pb2.UpdateNodeRequest()]
        NodeServiceStub(self.client(members)).UpdateNodes(node_pb2.UpdateNodesRequest(updates=updates))
        first, second = requests_of(members, node_pb2.UpdateNodesRequest)
        self.assertEqual(first, second)
        self.assertEqual(first.updates[0].request_id, "own")
        self.assertEqual(uuid.UUID(first.updates[1].request_id).version, 7)

    def test_a_write_without_an_id_is_never_repeated_after_an_unknown_outcome(self):
        for fault in (unknown, broken):
            members = self.members(2, in_turn(fault, done))
            with self.assertRaises(UnknownOutcome) as caught:
                ClusterServiceStub(self.client(members)).TransferLeadership(TRANSFER)
            self.assertEqual(caught.exception.code(), grpc.StatusCode.UNKNOWN)
            self.assertEqual(sum(len(member.requests) for member in members), 1)

    def test_a_write_without_an_id_is_repeated_if_nothing_was_changed(self):
        members = self.members(2, in_turn(no_leader, done, done))
        cluster = ClusterServiceStub(self.client(members))
        cluster.TransferLeadership(TRANSFER)
        for member in members:  # the member in use ends between two calls
            if member.address == cluster.TransferLeadership.members.round()[0]:
                member.stop()
        cluster.TransferLeadership(TRANSFER)
        self.assertEqual(sum(len(member.requests) for member in members), 3)

    def test_a_write_that_times_out_has_its_request_for_a_later_attempt(self):
        members = self.members(1, lambda request, context: wait_for_end(context))
        client = self.client(members)
        client.request_id()  # it connects, which may take long on a busy machine
        with self.assertRaises(UnknownOutcome) as caught:
            NodeServiceStub(client).CordonNode(CORDON, timeout=1)
        self.assertEqual(caught.exception.request, requests_of(members, node_pb2.CordonNodeRequest)[0])

    def test_ids_have_the_time_of_a_member_that_is_current(self):
        (member,) = self.members(1, done)
        member.header = {"roster-time": "1000000", "roster-members": member.address}
        NodeServiceStub(self.client([member])).CordonNode(CORDON)
        (sent,) = requests_of([member], node_pb2.CordonNodeRequest)
        self.assertEqual(millis_of(sent.request_id) // 1000000, 1)

        client = self.client([member])
        ids = [client.request_id() for _ in range(5000)]
        self.assertEqual(ids, sorted(set(ids)))
        self.assertEqual(millis_of(ids[-1]) // 1000000, 1)

        del member.header["roster-members"]  # it is catching up
        self.assertGreater(millis_of(self.client([member]).request_id()), 10**12)


class Choice(Case):
    def test_a_refusal_is_not_repeated(self):
        members = self.members(2, lambda request, context: refuse(context, grpc.StatusCode.INTERNAL, "INTERNAL"))
        with self.assertRaises(RosterError) as caught:
            NodeServiceStub(self.client(members)).CordonNode(CORDON)
        self.assertEqual(caught.exception.reason, "INTERNAL")
        self.assertEqual(sum(len(member.requests) for member in members), 1)

    def test_a_long_refusal_keeps_its_reason(self):
        def answer(request, context):
            refuse(context, grpc.StatusCode.INVALID_ARGUMENT, "BAD_TOPOLOGY", "x" * 40000)

        with self.assertRaises(RosterError) as caught:
            NodeServiceStub(self.client(self.members(1, answer))).CordonNode(CORDON)
        self.assertEqual(caught.exception.reason, "BAD_TOPOLOGY")

    def test_no_leader_and_no_member_are_told_apart(self):
        (member,) = self.members(1, no_leader)
        client = self.client([member])
        client.request_id()
        with self.assertRaises(NoLeader):
            NodeServiceStub(client).GetNode(node_pb2.GetNodeRequest(), timeout=1)
        member.stop()
        with self.assertRaises(Unavailable) as caught:
            NodeServiceStub(self.client([member])).CordonNode(CORDON, timeout=0.2)
        self.assertEqual(caught.exception.reason, "")

    def test_a_call_leaves_a_member_whose_disk_hangs(self):
        def hang(request, context):
            (asked,) = [member for member in members if member.requests]
            asked.health[""] = HealthCheckResponse.NOT_SERVING
            wait_for_end(context)

        members = self.members(2, in_turn(hang, done))
        NodeServiceStub(self.client(members)).CordonNode(CORDON)
        self.assertEqual([len(member.requests) for member in members], [1, 1])

    def test_a_client_outlives_the_members_of_its_config(self):
        old, new = self.members(2, done)
        old.header = {"roster-members": f"{new.address},no-port"}
        following, fixed = self.client([old]), self.client([old], follow_members=False)
        following.request_id()
        fixed.request_id()
        old.stop()
        NodeServiceStub(following).CordonNode(CORDON)
        with self.assertRaises(Unavailable):
            NodeServiceStub(fixed).GetNode(node_pb2.GetNodeRequest(), timeout=0.2)
        self.assertEqual(len(new.requests), 1)

    def test_a_closed_client_makes_no_call(self):
        members = self.members(1, done)
        with self.client(members) as client:
            NodeServiceStub(client).CordonNode(CORDON)
        with self.assertRaises(RosterError) as caught:
            NodeServiceStub(client).CordonNode(CORDON)
        self.assertEqual(caught.exception.code(), grpc.StatusCode.CANCELLED)


class Rules(Case):
    def test_the_rules_by_name_agree_with_the_proto_files(self):
        files = pathlib.Path(node_pb2.__file__).parent.glob("*_pb2.py")
        modules = [importlib.import_module(f"roster.v1.{file.stem}") for file in files]
        services = [service for module in modules for service in module.DESCRIPTOR.services_by_name.values()]
        methods = [method for service in services for method in service.methods]
        self.assertGreater(len(methods), 70)
        for method in methods:
            level = method.GetOptions().idempotency_level
            described = _requests.Method(method.name, None, None)
            self.assertEqual(described.reads, level == MethodOptions.NO_SIDE_EFFECTS, method.name)
            self.assertEqual(_requests.repeatable(described, TRANSFER), level != 0, method.name)
