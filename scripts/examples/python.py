#!/usr/bin/env python3
"""Shows how to call Roster's API from Python. It runs in the source tree, and needs no pip.

It reads the status, cordons a node, uncordons it, and prints the newest events.
docs/automate/scripts.md has an example that runs outside the source tree.

    apt install python3-grpcio python3-protobuf
    eval "$(scripts/dev-cluster.sh env)"; scripts/examples/python.py node-1

ROSTER_MEMBERS has the members' addresses. If the cluster has certificates, ROSTER_CA,
ROSTER_CERT and ROSTER_KEY are the files of an operator's certificate.
"""
import sys

from members import Members  # it comes first, since it finds the package `roster` in the clone
from roster.v1 import cluster_pb2, cluster_pb2_grpc, event_pb2, event_pb2_grpc, node_pb2, node_pb2_grpc


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("name a node, as node-1")
    node = sys.argv[1]

    members = Members()
    answer = members.call(lambda c: cluster_pb2_grpc.ClusterServiceStub(c).GetStatus, cluster_pb2.GetStatusRequest())
    print("status:", cluster_pb2.StatusState.Name(answer.status.state))

    # Each write gets a request id, so it is done once, however often it is sent.
    cordon = node_pb2.CordonNodeRequest(id=node, reason="an example")
    members.call(lambda c: node_pb2_grpc.NodeServiceStub(c).CordonNode, cordon)
    members.call(lambda c: node_pb2_grpc.NodeServiceStub(c).UncordonNode, node_pb2.UncordonNodeRequest(id=node))

    newest = event_pb2.ListEventsRequest(node=node, page_size=5)
    for event in members.call(lambda c: event_pb2_grpc.EventServiceStub(c).ListEvents, newest).events:
        print(event.time.ToJsonString(), event.kind, event.actor)


if __name__ == "__main__":
    main()
