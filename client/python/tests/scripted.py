"""Members whose answers a test writes. They are for faults that a real cluster has only by chance."""
import concurrent.futures
import threading
import unittest

import grpc

from roster.client import Client, Config
from roster.client._wire_pb2 import Detail, ErrorInfo, HealthCheckRequest, HealthCheckResponse, Status


class Member(grpc.GenericRpcHandler):
    """`answer` gets the request's bytes and its context. It returns a message, or yields them for a stream."""

    def __init__(self, answer, credentials=None):
        self.answer = answer
        self.requests = []
        self.header = {}
        self.health = {"": HealthCheckResponse.SERVING, "roster.leader": HealthCheckResponse.SERVING}
        self.leader_checks = threading.Semaphore(0)
        self._server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), handlers=[self])
        if credentials:
            port = self._server.add_secure_port("127.0.0.1:0", credentials)
        else:
            port = self._server.add_insecure_port("127.0.0.1:0")
        self.address = f"127.0.0.1:{port}"
        self._server.start()

    def stop(self):
        self._server.stop(None).wait()

    def service(self, details):
        name = details.method.rpartition("/")[2]
        is_stream = name.startswith(("Watch", "Save"))
        handler = grpc.unary_stream_rpc_method_handler if is_stream else grpc.unary_unary_rpc_method_handler
        return handler(self._check if name == "Check" else self._call, None, lambda m: m.SerializeToString())

    def _check(self, request, context):
        service = HealthCheckRequest.FromString(request).service
        context.send_initial_metadata(tuple(self.header.items()))
        if service:
            self.leader_checks.release()
        return HealthCheckResponse(status=self.health[service])

    def _call(self, request, context):
        self.requests.append(request)
        return self.answer(request, context)


class Case(unittest.TestCase):
    def members(self, count, answer, credentials=None):
        members = [Member(answer, credentials) for _ in range(count)]
        for member in members:
            self.addCleanup(member.stop)
        return members

    def client(self, members, **config):
        client = Client(Config([member.address for member in members], **config), timeout=30)
        self.addCleanup(client.close)
        return client


def refuse(context, code, reason, message="refused by the test"):
    info = ErrorInfo(reason=reason, domain="roster").SerializeToString()
    status = Status(details=[Detail(type_url="type.googleapis.com/google.rpc.ErrorInfo", value=info)])
    context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
    context.abort(code, message)


def wait_for_end(context):
    ended = threading.Event()
    if context.add_callback(ended.set):
        ended.wait()


def in_turn(*answers):
    """Returns an answer that uses each of these once, on whichever member is asked."""
    remaining = list(answers)
    return lambda request, context: remaining.pop(0)(request, context)


def requests_of(members, kind):
    return [kind.FromString(request) for member in members for request in member.requests]
