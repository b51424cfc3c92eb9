#!/usr/bin/env python3
"""Shows how to call Roster's API from Python, with stubs made from the .proto files.

It reads the status, cordons a node, uncordons it, and prints the newest events.
docs/operate/scripts.md has an example that runs outside the source tree.

    apt install python3-grpcio python3-protobuf protobuf-compiler-grpc libprotobuf-dev
    eval "$(scripts/dev-cluster.sh env)"; scripts/examples/python.py node-1

ROSTER_MEMBERS has the members' addresses. If the cluster has certificates, ROSTER_CA,
ROSTER_CERT and ROSTER_KEY are the files of an operator's certificate.
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import uuid

from members import Members

PROTO = pathlib.Path(__file__).resolve().parents[2] / "proto"


def make_stubs(out: str) -> None:
    """Makes the stubs in a folder, and lets Python find them. A program of your own keeps them."""
    plugin = shutil.which("grpc_python_plugin")
    if plugin is None:
        sys.exit("grpc_python_plugin is not installed")
    files = [str(f.relative_to(PROTO)) for f in (PROTO / "roster" / "v1").glob("*.proto")]
    outputs = [f"--python_out={out}", f"--grpc_python_out={out}"]
    subprocess.run(["protoc", f"--plugin=protoc-gen-grpc_python={plugin}", f"-I{PROTO}", *outputs, *files], check=True)
    sys.path.insert(0, out)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("name a node, as node-1")
    node = sys.argv[1]
    with tempfile.TemporaryDirectory(prefix="roster-stubs-") as stubs:
        make_stubs(stubs)
        from roster.v1 import cluster_pb2, cluster_pb2_grpc, event_pb2, event_pb2_grpc, node_pb2, node_pb2_grpc

    members = Members()
    answer = members.call(lambda c: cluster_pb2_grpc.ClusterServiceStub(c).GetStatus, cluster_pb2.GetStatusRequest())
    print("status:", cluster_pb2.StatusState.Name(answer.status.state))

    # A write with the same request id is done once, however often it is sent.
    cordon = node_pb2.CordonNodeRequest(id=node, reason="an example", request_id=str(uuid.uuid4()))
    members.call(lambda c: node_pb2_grpc.NodeServiceStub(c).CordonNode, cordon)
    uncordon = node_pb2.UncordonNodeRequest(id=node, request_id=str(uuid.uuid4()))
    members.call(lambda c: node_pb2_grpc.NodeServiceStub(c).UncordonNode, uncordon)

    newest = event_pb2.ListEventsRequest(node=node, page_size=5)
    for event in members.call(lambda c: event_pb2_grpc.EventServiceStub(c).ListEvents, newest).events:
        print(event.time.ToJsonString(), event.kind, event.actor)


if __name__ == "__main__":
    main()
