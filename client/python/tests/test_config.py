import json
import os
import pathlib
import tempfile
import unittest
from unittest import mock

from roster.client import Client, Config, ConfigError, Files

USER = """contexts:
  - {name: first, members: [127.0.0.1:1]}
  - {name: mail, members: [127.0.0.1:3, 127.0.0.1:2], ca: ca.pem, cert: ../c.pem, key: /k.pem}
"""
HOST = "current: mail\ncontexts: [{name: mail, members: [127.0.0.1:4]}, {name: host, members: [127.0.0.1:5]}]"


class Loading(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.home = pathlib.Path(folder.name)
        self.user = self.home / ".config/roster/config.yaml"
        self.user.parent.mkdir(parents=True)
        self.host = self.home / "host.yaml"

    def load(self, context="", **variables):
        with mock.patch.dict(os.environ, {"HOME": str(self.home), **variables}, clear=True):
            with mock.patch("roster.client._config.HOST_FILE", str(self.host)):
                return Config.load(context)

    def test_each_source_has_the_rank_that_it_has_for_commands(self):
        self.assertEqual(self.load().members, ["127.0.0.1:7401"])
        self.user.write_text(USER)
        self.assertEqual(self.load().members, ["127.0.0.1:1"])
        self.host.write_text(HOST)
        mail = self.load()
        self.assertEqual(mail.members, ["127.0.0.1:3", "127.0.0.1:2"])
        self.assertEqual(mail.files, Files(f"{self.user.parent}/ca.pem", f"{self.home}/.config/c.pem", "/k.pem"))
        self.assertEqual(self.load(ROSTER_CONTEXT="host").members, ["127.0.0.1:5"])
        self.assertEqual(self.load(XDG_CONFIG_HOME=str(self.home)).members, ["127.0.0.1:4"])
        self.assertEqual(self.load(HOME="").members, ["127.0.0.1:4"])

        variables = {"ROSTER_CONTEXT": "mail", "ROSTER_MEMBERS": "127.0.0.1:6, [::1]:7"}
        self.assertEqual(self.load(**variables), Config(["127.0.0.1:6", "[::1]:7"]))
        self.assertEqual(self.load("host", **variables).members, ["127.0.0.1:5"])

    def test_root_on_a_members_host_needs_no_file(self):
        data = self.home / "member"
        (data / "root").mkdir(parents=True)
        (data / "root/certificate.pem").touch()
        (data / "member.json").write_text('{"cluster_name": "mail", "address": "192.0.2.2:7401"}')
        (data / "peers.json").write_text('{"a": "192.0.2.1:7401"}')
        with mock.patch("roster.client._contexts.MEMBER_DATA", str(data)):
            self.assertEqual(self.load().members, ["192.0.2.2:7401", "192.0.2.1:7401"])
            self.assertEqual(self.load().files.cert, str(data / "root/certificate.pem"))
            self.user.write_text(USER)
            self.assertEqual(self.load("mail").files.key, "/k.pem")

    def test_the_members_that_commands_have_learned_are_used(self):
        self.user.write_text(USER)
        entry = {"given": ["127.0.0.1:2", "127.0.0.1:3"], "ca": f"{self.user.parent}/ca.pem", "members": ["[::1]:8"]}
        learned = self.user.with_name("members.json")
        learned.write_text(json.dumps([entry]))
        self.assertEqual(self.load("mail").learned, ["[::1]:8"])
        self.assertEqual(self.load("first").learned, [])
        learned.write_text("[1")
        self.assertEqual(self.load("mail").learned, [])

    def test_a_file_is_read_as_editors_save_it(self):
        for encoding in ("utf-8-sig", "utf-16"):
            self.user.write_bytes(USER.replace("\n", "\r\n").replace("first", "010").encode(encoding))
            self.assertEqual(self.load("010").members, ["127.0.0.1:1"])

    def test_aliases_merge_keys_and_null_are_read(self):
        self.user.write_text(
            "current: >\n  b\n"
            "contexts:\n"
            "  - &a {name: a, members: [127.0.0.1:1], ca: null}\n"
            "  - &b {<<: [*a, *b, {members: [127.0.0.1:2]}], name: b}\n"
        )
        self.assertEqual(self.load().members, ["127.0.0.1:1"])

    def test_a_wrong_file_is_refused_with_its_place(self):
        for text, place in [
            ("contexts:\n  - {name: a, member: [127.0.0.1:1]}", ":2:15:"),
            ("contexts:\n  - {name: a, members: 127.0.0.1:1}", ":2:24:"),
            ("contexts:\n  - {name: a, members: [127.0.0.1]}", ":2:25:"),
            ("contexts:\n  - {name: a, members: [127.0.0.1:1], ca: ca.pem}", ":2:5:"),
            ("contexts:\n  - {name: a}", ":2:5:"),
            (USER.replace("first", "mail"), ":3:5:"),
            ("current: a\ncurrent: b", ":2:1:"),
            ("current:", ":1:9:"),
            ("- a", ":1:1:"),
            ("a: [", ""),
            ("[" * 5000, ""),
            ("", ""),
            ("#" * (1 << 20), ""),
        ]:
            with self.subTest(text[:60]):
                self.user.write_text(text)
                with self.assertRaises(ConfigError) as caught:
                    self.load()
                self.assertIn(f"{self.user}{place}", str(caught.exception))

    def test_wrong_names_and_variables_are_refused(self):
        self.assertRaises(ConfigError, self.load, "none")
        self.assertRaises(ConfigError, self.load, ROSTER_CA="ca.pem")

    def test_a_client_refuses_wrong_addresses_and_files_before_any_call(self):
        for members in ([], "127.0.0.1:1", ["127.0.0.1"], ["127.0.0.1:0"], ["::1:7401"], ["0.0.0.0:1"], [""]):
            self.assertRaises(ConfigError, Client, Config(members))
        self.host.write_text(HOST)
        for path in (self.host, self.home, self.home / "none"):
            self.assertRaises(ConfigError, Client, Config(["127.0.0.1:1"], Files(path, path, path)))

    def test_only_loopback_works_without_certificates(self):
        Client(Config(["localhost:1", "127.1.2.3:1", "[::1]:1", "[::ffff:127.0.0.1]:1"])).close()
        self.assertRaises(ConfigError, Client, Config(["m1.invalid:7401"]))
