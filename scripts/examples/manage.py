#!/usr/bin/env python3
"""Manages a cluster through the gRPC API. docs/automate/scripts.md sets it up."""
import contextlib
import importlib
import pathlib
import sys
import time

# Only for a setup without pip: a members.py beside this file finds the package in a clone.
with contextlib.suppress(ModuleNotFoundError):
    importlib.import_module("members")

from roster.client import Client, ConfigError, RosterError
from roster.v1.cluster_pb2 import GetStatusRequest, Status, StatusState
from roster.v1.cluster_pb2_grpc import ClusterServiceStub
from roster.v1.endpoint_pb2 import Endpoint, WatchEndpointsRequest
from roster.v1.endpoint_pb2_grpc import EndpointServiceStub
from roster.v1.node_pb2 import CheckStopRequest, DrainNodeRequest, GetNodeRequest
from roster.v1.node_pb2_grpc import NodeServiceStub
from roster.v1.topology_pb2 import ApplyTopologyRequest
from roster.v1.topology_pb2_grpc import TopologyServiceStub

DRAIN_SECONDS = 3600


def read_status(client: Client) -> Status:
    return ClusterServiceStub(client).GetStatus(GetStatusRequest()).status


def print_status(client: Client) -> None:
    status = read_status(client)
    print(StatusState.Name(status.state).removeprefix("STATUS_STATE_").lower())
    for name in sorted(status.services):
        print(f"{name}: {status.services[name].ready} ready")


def apply(client: Client, file: str) -> None:
    request = ApplyTopologyRequest(source=pathlib.Path(file).read_bytes(), file_name=file)
    answer = TopologyServiceStub(client).ApplyTopology(request)
    print("revision", answer.revision)


def drain(client: Client, node: str) -> None:
    NodeServiceStub(client).DrainNode(DrainNodeRequest(id=node))
    print("waiting for", node, file=sys.stderr)
    give_up = time.monotonic() + DRAIN_SECONDS
    while not is_drained(client, node):
        if time.monotonic() > give_up:
            sys.exit(f"{node} still drains; roster status says why")
        time.sleep(1)

    # The host may also have a member that the quorum needs.
    answer = NodeServiceStub(client).CheckStop(CheckStopRequest(nodes=[node]))
    if not answer.ok:
        sys.exit(f"{node} must not stop: {answer.reasons[0].text}")
    print(node, "may stop")


def is_drained(client: Client, node: str) -> bool:
    record = NodeServiceStub(client).GetNode(GetNodeRequest(id=node)).node
    if not record.settings.HasField("drain"):
        sys.exit(f"the drain of {node} was cancelled")
    status = read_status(client)
    if status.stale:  # a member without a leader may show an earlier drain
        return False
    return any(n.id == node and n.drained for n in status.nodes)


def follow(client: Client, service: str) -> None:
    by_node: dict[str, list[str]] = {}
    shown = None
    for change in EndpointServiceStub(client).WatchEndpoints(WatchEndpointsRequest()):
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
        print_status(Client())
    elif len(args) == 2 and args[0] in with_argument:
        with_argument[args[0]](Client(), args[1])
    else:
        sys.exit("usage: manage status | apply FILE | drain NODE | follow SERVICE")


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except RosterError as error:
        sys.exit(f"{error.code().name}: {error.details()}")
    except (ConfigError, OSError) as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit(130)
