"""Reads the contexts of the `roster` command. It never changes their files."""
from __future__ import annotations

import json
import os
from dataclasses import dataclass

import yaml

from ._address import is_loopback, split
from ._errors import ConfigError
from ._tls import Files

_MAX_FILE = 512 << 10
MEMBER_DATA = "/var/lib/roster/member"


@dataclass(frozen=True)
class Context:
    name: str
    members: list[str]
    files: Files | None


def find(name: str, paths: list[str]) -> Context | None:
    """Returns the context with a name, or the current one. The first file that has it counts."""
    known: dict[str, Context] = {}
    for path in paths:
        current, contexts = _read(path)
        name = name or current
        for context in contexts:
            known.setdefault(context.name, context)
    if root := _of_root():
        known.setdefault(root.name, root)
    if not name:
        return next(iter(known.values()), None)
    if name not in known:
        others = "known are " + ", ".join(sorted(known)) if known else "no file has any"
        raise ConfigError(f"there is no context {name!r}: {others}; fix: choose one with `roster context use`")
    return known[name]


def learned(context: Context, path: str) -> list[str]:
    """Returns the members that commands have kept in members.json. The cluster names them again if that fails."""
    ca = context.files.ca if context.files else ""
    try:
        with open(path, "rb") as file:
            entries = json.loads(file.read(_MAX_FILE))
        for entry in entries:
            if entry["given"] == sorted(context.members) and entry.get("ca", "") == ca:
                return [str(member) for member in entry["members"]]
    except (OSError, ValueError, LookupError, TypeError):
        pass
    return []


def _of_root() -> Context | None:
    """Returns the context that root has on a member's host. Other accounts cannot read the member's folder."""
    ca, cert = (os.path.join(MEMBER_DATA, "root", name) for name in ("ca.pem", "certificate.pem"))
    member = _member_file("member.json")
    if "address" not in member or is_loopback(split(member["address"])[0]) or not os.path.exists(cert):
        return None
    peers = sorted(_member_file("peers.json").values())
    return Context(member["cluster_name"], [member["address"], *peers], Files(ca, cert, cert))


def _member_file(name: str) -> dict[str, str]:
    try:
        with open(os.path.join(MEMBER_DATA, name), "rb") as file:
            return dict(json.loads(file.read(_MAX_FILE)))
    except (OSError, ValueError, TypeError):
        return {}


def _read(path: str) -> tuple[str, list[Context]]:
    try:
        with open(path, "rb") as file:
            text = file.read(_MAX_FILE)
    except FileNotFoundError:
        return "", []
    except OSError as error:
        raise ConfigError(f"cannot read {path}: {error.strerror}") from None
    if len(text) == _MAX_FILE:
        raise ConfigError(f"{path} is too large; fix: remove contexts that are not used")
    try:
        root = yaml.compose(text, yaml.SafeLoader)
    except (yaml.YAMLError, RecursionError) as error:
        raise ConfigError(f"{path} is not valid YAML: {error}") from None
    if root is None:
        raise ConfigError(f"{path} is empty; fix: write at least `contexts`, or delete the file")
    return _File(path).read(root)


def _is_written_null(node: yaml.Node) -> bool:
    return node.tag.endswith(":null") and node.value != ""


@dataclass(frozen=True)
class _File:
    """Converts the nodes of one file. Its errors have the line."""

    path: str

    def read(self, root: yaml.Node) -> tuple[str, list[Context]]:
        keys = self._mapping(root, ["current", "contexts"])
        contexts: list[Context] = []
        for node in self._list(keys.get("contexts")):
            context = self._context(node)
            if any(other.name == context.name for other in contexts):
                raise self._error(node, f"two contexts have the name {context.name!r}; fix: give each its own name")
            contexts.append(context)
        return self._text(keys.get("current")), contexts

    def _context(self, node: yaml.Node) -> Context:
        keys = self._mapping(node, ["name", "members", "ca", "cert", "key"])
        name = self._text(keys.get("name"))
        members = [self._address(member) for member in self._list(keys.get("members"))]
        if not name or not members:
            raise self._error(node, "the context is incomplete; fix: give `name` and `members`")
        paths = [self._text(keys.get(key)) for key in ("ca", "cert", "key")]
        if not any(paths):
            return Context(name, members, None)
        if not all(paths):
            raise self._error(node, "certificates need three files; fix: give all of `ca`, `cert` and `key`")
        return Context(name, members, Files(*(self._from_own_folder(path) for path in paths)))

    def _from_own_folder(self, path: str) -> str:
        if os.path.isabs(path):
            return path
        return os.path.normpath(os.path.join(os.path.dirname(self.path), path))

    def _mapping(self, node: yaml.Node, allowed: list[str]) -> dict[str, yaml.Node]:
        """Returns the values of a mapping, with those that `<<` merges into it, and without `null`."""
        values: dict[str, yaml.Node] = {}
        waiting, seen = [node], set()
        while waiting:
            source = waiting.pop(0)
            if source in seen:  # so nested aliases cost no more than their text
                continue
            seen.add(source)
            own = self._own_keys(source, allowed)
            if merged := own.pop("<<", None):
                waiting[:0] = merged.value if isinstance(merged, yaml.SequenceNode) else [merged]
            values = own | values
        return {key: value for key, value in values.items() if not _is_written_null(value)}

    def _own_keys(self, node: yaml.Node, allowed: list[str]) -> dict[str, yaml.Node]:
        if not isinstance(node, yaml.MappingNode):
            raise self._error(node, f"expected the keys {', '.join(allowed)}")
        values = {}
        for key_node, value in node.value:
            key = self._text(key_node)
            if key not in allowed and not key_node.tag.endswith(":merge"):
                raise self._error(key_node, f"unknown key {key!r}; fix: use one of {', '.join(allowed)}")
            if key in values:
                raise self._error(key_node, f"the key {key!r} is repeated; fix: keep one of them")
            values[key] = value
        return values

    def _list(self, node: yaml.Node | None) -> list[yaml.Node]:
        if node is None:
            return []
        if not isinstance(node, yaml.SequenceNode):
            raise self._error(node, "expected a list; fix: write it as [a, b]")
        return list(node.value)

    def _text(self, node: yaml.Node | None) -> str:
        if node is None:
            return ""
        if not isinstance(node, yaml.ScalarNode) or node.tag.endswith(":null"):
            raise self._error(node, "expected text; fix: write one value, or remove the key")
        if node.style in ("|", ">"):
            return str(node.value).rstrip("\n")
        return str(node.value)

    def _address(self, node: yaml.Node) -> str:
        address = self._text(node)
        try:
            split(address)
        except ConfigError as error:
            raise self._error(node, str(error)) from None
        return address

    def _error(self, node: yaml.Node, message: str) -> ConfigError:
        return ConfigError(f"{self.path}:{node.start_mark.line + 1}:{node.start_mark.column + 1}: {message}")
