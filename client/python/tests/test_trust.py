"""Needs `roster` and `openssl`."""
import pathlib
import shutil
import ssl
import subprocess
import tempfile
from unittest import mock

import grpc

from roster.client import Files, Unauthenticated
from roster.v1.node_pb2 import GetNodeRequest, GetNodeResponse
from roster.v1.node_pb2_grpc import NodeServiceStub
from scripted import Case

# An external authority may let an agent's certificate serve TLS. Roster's own never does.
CERTIFICATES = """
for cluster in mail other; do
  mkdir $cluster
  (cd $cluster; roster certs ca --cluster $cluster; roster certs member m1 --host 127.0.0.1)
done
cat mail/certs/ca.pem other/certs/ca.pem >both.pem
cd mail
roster certs member m2 --host m2.invalid
roster certs member m3
roster certs user ann --role admin
cd certs
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=mx1 -CA ca.pem -CAkey ca-key.pem \
  -addext subjectAltName=URI:roster://mail/agent/mx1,IP:127.0.0.1 -out agent-mx1.pem -keyout agent-mx1-key.pem
"""


class Trust(Case):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        subprocess.run(["bash", "-euc", CERTIFICATES], cwd=cls.folder, check=True, stdout=subprocess.DEVNULL)

    def serve(self, name):
        pair = [(self.folder / f"{name}{end}").read_bytes() for end in ("-key.pem", ".pem")]
        return self.members(1, lambda request, context: GetNodeResponse(), grpc.ssl_server_credentials([pair]))

    def ask(self, members, ca="mail/certs/ca.pem"):
        own = self.folder / "mail/certs"
        files = Files(self.folder / ca, own / "user-ann.pem", own / "user-ann-key.pem")
        NodeServiceStub(self.client(members, files=files)).GetNode(GetNodeRequest())

    def test_a_member_is_trusted_whatever_hosts_its_certificate_has(self):
        for name in ("m1", "m2", "m3"):
            (member,) = self.serve(f"mail/certs/member-{name}")
            self.ask([member])
            self.assertEqual(len(member.requests), 1)

    def test_the_right_host_in_a_certificate_is_not_enough(self):
        for name, ca in [
            ("other/certs/member-m1", "mail/certs/ca.pem"),
            ("other/certs/member-m1", "both.pem"),
            ("mail/certs/agent-mx1", "mail/certs/ca.pem"),
        ]:
            with self.subTest(name=name, ca=ca):
                (stranger,) = self.serve(name)
                self.assertRaises(Unauthenticated, self.ask, [stranger], ca)
                self.assertEqual(stranger.requests, [])

    def test_one_stranger_does_not_stop_a_call(self):
        (stranger,), (member,) = self.serve("other/certs/member-m1"), self.serve("mail/certs/member-m1")
        for _ in range(8):  # a client begins with a random member
            self.ask([stranger, member])
        self.assertEqual([len(stranger.requests), len(member.requests)], [0, 8])

    def test_a_refusal_is_final_under_each_name_that_openssl_gives_it(self):
        (member,) = self.serve("mail/certs/member-m1")
        for reason in ("SSLV3_ALERT_BAD_CERTIFICATE", "TLS_ALERT_BAD_CERTIFICATE", "TLSV1_ALERT_UNKNOWN_CA"):
            refusal = ssl.SSLError()
            refusal.reason = reason
            with self.subTest(reason), mock.patch.object(ssl.SSLSocket, "recv", side_effect=refusal):
                self.assertRaises(Unauthenticated, self.ask, [member])
