"""Needs a real cluster with TLS and the node mail-1, and `roster`. integration/scripts starts them.

ROSTER_MEMBERS and the other variables name the cluster. TEST_PIDS has the members' processes in the same
order, and TEST_RAFT_ADDRESS the Raft address of one.
"""
import concurrent.futures
import dataclasses
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest
from unittest import mock

from roster import client as roster
from roster.v1 import cluster_pb2, event_pb2, node_pb2, topology_pb2
from roster.v1.cluster_pb2_grpc import ClusterServiceStub
from roster.v1.event_pb2_grpc import EventServiceStub
from roster.v1.node_pb2_grpc import NodeServiceStub
from roster.v1.topology_pb2_grpc import TopologyServiceStub

GET = node_pb2.GetNodeRequest(id="mail-1")
CORDON = node_pb2.CordonNodeRequest(id="mail-1")
UNCORDON = node_pb2.UncordonNodeRequest(id="mail-1")


class Cluster(unittest.TestCase):
    def setUp(self):
        self.config = roster.Config.load()
        self.client = self.connect()
        self.nodes = NodeServiceStub(self.client)
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def connect(self, **changes):
        client = roster.Client(dataclasses.replace(self.config, **changes))
        self.addCleanup(client.close)
        return client

    def create_user(self, name, role):
        """Returns the config from the context that the command writes."""
        create = ["roster", "user", "create", name, "--role", role, "--out", self.folder / name / "roster"]
        subprocess.run(create, check=True, stdout=subprocess.DEVNULL)
        with mock.patch.dict(os.environ, {"XDG_CONFIG_HOME": str(self.folder / name)}, clear=True):
            return roster.Config.load()

    def assert_refused(self, kind, reason, method, request):
        with self.assertRaises(kind) as caught:
            method(request)
        self.assertEqual(caught.exception.reason, reason)
        return caught.exception

    def test_refusals_have_their_class_and_reason(self):
        self.assert_refused(roster.NotFound, "NOT_FOUND", self.nodes.GetNode, node_pb2.GetNodeRequest(id="none"))
        apply = TopologyServiceStub(self.client).ApplyTopology
        wrong = topology_pb2.ApplyTopologyRequest(source=b"x")
        self.assert_refused(roster.InvalidArgument, "BAD_TOPOLOGY", apply, wrong)

        request_id = self.client.request_id()
        self.nodes.CordonNode(node_pb2.CordonNodeRequest(id="mail-1", request_id=request_id))
        reused = node_pb2.UncordonNodeRequest(id="mail-1", request_id=request_id)
        self.assert_refused(roster.AlreadyExists, "REQUEST_ID_REUSED", self.nodes.UncordonNode, reused)
        self.nodes.UncordonNode(UNCORDON)

    def test_a_refusal_has_its_arguments(self):
        stale = node_pb2.UpdateNodeRequest(id="mail-1", expected_generation=9999)
        error = self.assert_refused(roster.Aborted, "STALE_GENERATION", self.nodes.UpdateNode, stale)
        self.assertIn("9999", error.arguments.values())

    def test_a_wrong_clock_does_not_matter(self):
        with mock.patch("roster.client._ids.time", mock.Mock(time=lambda: 2**33, monotonic=lambda: 0)):
            self.nodes.CordonNode(CORDON)
        self.nodes.UncordonNode(UNCORDON)

    def test_another_cluster_id_is_refused(self):
        _, call = self.nodes.GetNode.with_call(GET)
        self.assertIn("roster-cluster", dict(call.initial_metadata()))
        other = self.connect(cluster_id="another")
        self.assert_refused(roster.FailedPrecondition, "WRONG_CLUSTER", NodeServiceStub(other).GetNode, GET)
        watch = EventServiceStub(other).WatchEvents(event_pb2.WatchEventsRequest())
        self.assert_refused(roster.FailedPrecondition, "WRONG_CLUSTER", next, watch)

    def test_a_context_of_the_command_works_with_its_role(self):
        with roster.Client(self.create_user("ann", "viewer")) as client:
            nodes = NodeServiceStub(client)
            self.assertEqual(nodes.GetNode(GET).node.id, "mail-1")
            self.assert_refused(roster.PermissionDenied, "WRONG_ROLE", nodes.CordonNode, CORDON)

    def test_another_name_for_a_member_works(self):
        host, port = self.config.members[0].split(":")
        client = self.connect(members=[f"[::ffff:{host}]:{port}"])
        self.assertEqual(NodeServiceStub(client).GetNode(GET).node.id, "mail-1")

    def test_missing_trust_fails_at_once(self):
        for command in (["ca", "--cluster", "example-mail"], ["user", "eve", "--role", "admin"]):
            subprocess.run(["roster", "certs", *command], cwd=self.folder, check=True, stdout=subprocess.DEVNULL)
        own = self.folder / "certs"
        stranger = roster.Files(self.config.files.ca, own / "user-eve.pem", own / "user-eve-key.pem")
        for changes in ({"files": stranger}, {"files": None}, {"members": [os.environ["TEST_RAFT_ADDRESS"]]}):
            client = self.connect(**changes)
            self.assert_refused(roster.Unauthenticated, "", NodeServiceStub(client).GetNode, GET)
            watch = EventServiceStub(client).WatchEvents(event_pb2.WatchEventsRequest(), timeout=60)
            self.assert_refused(roster.Unauthenticated, "", next, watch)

    def test_all_pages_make_one_list(self):
        for _ in range(3):
            self.nodes.CordonNode(CORDON)
            self.nodes.UncordonNode(UNCORDON)
        events = EventServiceStub(self.client)
        request = event_pb2.ListEventsRequest(kind="node.cordoned", page_size=1)
        whole = roster.list_all(events.ListEvents, request)
        self.assertGreaterEqual(len(whole.events), 3)
        self.assertEqual(whole.events, events.ListEvents(event_pb2.ListEventsRequest(kind="node.cordoned")).events)
        self.assertEqual((request.page_token, whole.next_page_token), ("", ""))

    def test_threads_share_a_client(self):
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(self.nodes.GetNode, [GET] * 64))
        self.assertEqual({answer.node.id for answer in answers}, {"mail-1"})

    def test_writes_and_a_watch_go_on_while_their_member_hangs_as_the_leader(self):
        status = ClusterServiceStub(self.client).GetStatus(cluster_pb2.GetStatusRequest()).status
        (leader,) = [member.address for member in status.members if member.leader]
        pid = int(os.environ["TEST_PIDS"].split(",")[self.config.members.index(leader)])
        # Each client knows only the leader at first.
        nodes = NodeServiceStub(self.connect(members=[leader]))
        events = EventServiceStub(self.connect(members=[leader]))
        start = events.ListEvents(event_pb2.ListEventsRequest(page_size=1)).index
        watch = events.WatchEvents(event_pb2.WatchEventsRequest(after_index=start, kind="node.cordoned"), timeout=90)
        seen_ids = (event.request_id for change in watch for event in change.events)

        ids = [self.client.request_id() for _ in range(3)]
        for request_id in ids:
            nodes.CordonNode(node_pb2.CordonNodeRequest(id="mail-1", request_id=request_id))
            nodes.UncordonNode(UNCORDON)
            self.assertEqual(next(seen_ids), request_id)
            if request_id == ids[0]:
                os.kill(pid, signal.SIGSTOP)
                self.addCleanup(os.kill, pid, signal.SIGCONT)
