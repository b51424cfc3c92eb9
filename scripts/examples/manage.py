#!/usr/bin/env python3
"""Manages a cluster through the gRPC API. docs/operate/scripts.md sets it up."""
import pathlib
import sys
import time
import uuid

import grpc

from members import Members
from roster.v1.cluster_pb2 import GetStatusRequest, Status, StatusState
from roster.v1.cluster_pb2_grpc import ClusterServiceStub
from roster.v1.endpoint_pb2 import Endpoint, WatchEndpointsRequest
from roster.v1.endpoint_pb2_grpc import EndpointServiceStub
from roster.v1.node_pb2 import CheckStopRequest, DrainNodeRequest, GetNodeRequest
from roster.v1.node_pb2_grpc import NodeServiceStub
from roster.v1.topology_pb2 import ApplyTopologyRequest
from roster.v1.topology_pb2_grpc import TopologyServiceStub

DRAIN_SECONDS = 3600


def read_status(members: Members) -> Status:
    return members.call(lambda c: ClusterServiceStub(c).GetStatus, GetStatusRequest()).status


def print_status(members: Members) -> None:
    status = read_status(members)
    print(StatusState.Name(status.state).removeprefix("STATUS_STATE_").lower())
    for name in sorted(status.services):
        print(f"{name}: {status.services[name].ready} ready")


def apply(members: Members, file: str) -> None:
    request = ApplyTopologyRequest(request_id=str(uuid.uuid4()), source=pathlib.Path(file).read_bytes(), file_name=file)
    answer = members.call(lambda c: TopologyServiceStub(c).ApplyTopology, request)
    print("revision", answer.revision)


def drain(members: Members, node: str) -> None:
    members.call(lambda c: NodeServiceStub(c).DrainNode, DrainNodeRequest(request_id=str(uuid.uuid4()), id=node))
    print("waiting for", node, file=sys.stderr)
    give_up = time.monotonic() + DRAIN_SECONDS
    while not is_drained(members, node):
        if time.monotonic() > give_up:
            sys.exit(f"{node} still drains; roster status says why")
        time.sleep(1)

    # The host may also have a member that the quorum needs.
    answer = members.call(lambda c: NodeServiceStub(c).CheckStop, CheckStopRequest(nodes=[node]))
    if not answer.ok:
        sys.exit(f"{node} must not stop: {answer.reasons[0].text}")
    print(node, "may stop")


def is_drained(members: Members, node: str) -> bool:
    record = members.call(lambda c: NodeServiceStub(c).GetNode, GetNodeRequest(id=node)).node
    if not record.settings.HasField("drain"):
        sys.exit(f"the drain of {node} was cancelled")
    status = read_status(members)
    if status.stale:  # a member without a leader may show an earlier drain
        return False
    return any(n.id == node and n.drained for n in status.nodes)


def follow(members: Members, service: str) -> None:
    by_node: dict[str, list[str]] = {}
    shown = None
    for change in members.watch(lambda c: EndpointServiceStub(c).WatchEndpoints, WatchEndpointsRequest()):
        if change.reset:
            by_node.clear()
        for removed in change.removed:
            by_node.pop(removed, None)
        for node in change.nodes:
            by_node[node.node] = [address_of(e) for e in node.endpoints if e.service == service and e.gets_clients]

        addresses = sorted(address for of_node in by_node.values() for address in of_node)
        if addresses != shown:
            print(f"{service}:", " ".join(addresses), flush=True)
            shown = addresses


def address_of(endpoint: Endpoint) -> str:
    host = f"[{endpoint.host}]" if ":" in endpoint.host else endpoint.host
    return f"{host}:{endpoint.port}"


def main(args: list[str]) -> None:
    with_argument = {"apply": apply, "drain": drain, "follow": follow}
    if args == ["status"]:
        print_status(Members())
    elif len(args) == 2 and args[0] in with_argument:
        with_argument[args[0]](Members(), args[1])
    else:
        sys.exit("usage: manage status | apply FILE | drain NODE | follow SERVICE")


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except grpc.RpcError as error:
        sys.exit(f"{error.code().name}: {error.details()}")
    except OSError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit(130)
