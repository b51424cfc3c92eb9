#!/usr/bin/env python3
"""Shows how to call Roster's API from Python, with stubs made from the .proto files.

It reads the status, cordons a node, uncordons it, and prints the newest events.

    apt install python3-grpcio protobuf-compiler-grpc libprotobuf-dev
    eval "$(scripts/dev-cluster.sh env)"; scripts/examples/python.py node-1

ROSTER_MEMBERS has the members' addresses. If the cluster has certificates, ROSTER_CA,
ROSTER_CERT and ROSTER_KEY are the files of an operator's certificate.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import uuid

import grpc

PROTO = pathlib.Path(__file__).resolve().parents[2] / "proto"


def make_stubs():
    """Makes the stubs in a temporary folder. A program of your own keeps them."""
    out = tempfile.mkdtemp(prefix="roster-stubs-")
    files = [str(f.relative_to(PROTO)) for f in (PROTO / "roster" / "v1").glob("*.proto")]
    plugin = "--plugin=protoc-gen-grpc_python=" + (shutil.which("grpc_python_plugin") or sys.exit("grpc_python_plugin is not installed"))
    subprocess.run(["protoc", plugin, f"-I{PROTO}", f"--python_out={out}", f"--grpc_python_out={out}", *files], check=True)
    sys.path.insert(0, out)


def connect():
    # Any member answers. A program of your own tries the next one if this one does not.
    target = os.environ.get("ROSTER_MEMBERS", "127.0.0.1:7401").split(",")[0]
    if not os.environ.get("ROSTER_CA"):
        return grpc.insecure_channel(target)
    ca, cert, key = (pathlib.Path(os.environ[n]).read_bytes() for n in ("ROSTER_CA", "ROSTER_CERT", "ROSTER_KEY"))
    return grpc.secure_channel(target, grpc.ssl_channel_credentials(ca, key, cert))


def main():
    if len(sys.argv) != 2:
        sys.exit("name a node, as node-1")
    node = sys.argv[1]
    make_stubs()
    from roster.v1 import cluster_pb2, cluster_pb2_grpc, event_pb2, event_pb2_grpc, node_pb2, node_pb2_grpc

    with connect() as channel:
        status = cluster_pb2_grpc.ClusterServiceStub(channel).GetStatus(cluster_pb2.GetStatusRequest(), timeout=10).status
        print("status:", cluster_pb2.StatusState.Name(status.state))

        # A write with the same request id is done once, however often it is sent.
        nodes = node_pb2_grpc.NodeServiceStub(channel)
        nodes.CordonNode(node_pb2.CordonNodeRequest(id=node, reason="an example", request_id=str(uuid.uuid4())), timeout=10)
        nodes.UncordonNode(node_pb2.UncordonNodeRequest(id=node, request_id=str(uuid.uuid4())), timeout=10)

        events = event_pb2_grpc.EventServiceStub(channel)
        for event in events.ListEvents(event_pb2.ListEventsRequest(node=node, page_size=5), timeout=10).events:
            print(event.time.ToJsonString(), event.kind, event.actor)


if __name__ == "__main__":
    main()
