"""Says how to reach a cluster, and finds that out as the `roster` command does."""
from __future__ import annotations

import os
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass

import grpc

from ._address import is_loopback, split
from ._errors import ConfigError
from ._tls import Credentials, Files

DEFAULT_MEMBER = "127.0.0.1:7401"
HOST_FILE = "/etc/roster/client.yaml"
_FILE_VARIABLES = ("ROSTER_CA", "ROSTER_CERT", "ROSTER_KEY")


@dataclass(frozen=True)
class Config:
    """Says how to reach a cluster."""

    members: Sequence[str]
    """API addresses, as host:port. One that can be reached is enough."""
    files: Files | None = None
    """The client's certificate. Without it, only loopback addresses are allowed."""
    cluster_id: str = ""
    """If it is set, members of other clusters refuse each call."""
    follow_members: bool = True
    """Calls also try the members that the cluster names. Switch it off to ask only certain members."""
    learned: Sequence[str] = ()
    """Members that the cluster has named earlier. Addresses that the client must not use are ignored."""
    dial: Callable[[str], grpc.Channel] | None = None
    """Opens the channel to an address. It replaces `files`, and the client's checks of the other side."""

    @staticmethod
    def load(context: str = "", *, cluster_id: str = "") -> Config:
        """Returns the config that the `roster` command would use. The arguments are like its flags."""
        if not context and any(os.environ.get(name) for name in ("ROSTER_MEMBERS", *_FILE_VARIABLES)):
            members = os.environ.get("ROSTER_MEMBERS") or DEFAULT_MEMBER
            return Config([member.strip() for member in members.split(",")], _files_of_variables(), cluster_id)
        return _of_context(context or os.environ.get("ROSTER_CONTEXT", ""), cluster_id)


def validate(config: Config) -> None:
    """Raises ConfigError if no call could work."""
    if isinstance(config.members, str) or not config.members:
        raise ConfigError("members must be a list with at least one address; fix: write ['10.0.0.1:7401']")
    for address in config.members:
        check_member(config, address)
    if config.files:
        Credentials(config.files)


def check_member(config: Config, address: str) -> None:
    """Raises ConfigError if the client must not connect to an address."""
    if config.dial:
        return
    host, _ = split(address)
    if not config.files and not is_loopback(host):
        raise ConfigError(
            f"member {address!r}: without certificates only loopback addresses are allowed; "
            "fix: give a certificate, its key and the authority's"
        )


def _files_of_variables() -> Files | None:
    missing = [name for name in _FILE_VARIABLES if not os.environ.get(name)]
    if len(missing) == len(_FILE_VARIABLES):
        return None
    if missing:
        raise ConfigError(f"a connection with certificates needs three files; fix: also set {' and '.join(missing)}")
    # The files are read again later, when the script may be in another folder.
    return Files(*(os.path.abspath(os.environ[name]) for name in _FILE_VARIABLES))


def _of_context(name: str, cluster_id: str) -> Config:
    # scripts/examples/members.py runs this package from a clone, where PyYAML may be missing.
    from . import _contexts

    folder = _user_folder()
    paths = [os.path.join(folder, "config.yaml"), HOST_FILE] if folder else [HOST_FILE]
    context = _contexts.find(name, paths)
    if context is None:
        return Config([DEFAULT_MEMBER], cluster_id=cluster_id)
    if not folder and context.files:
        folder = os.path.dirname(context.files.cert)
    learned = _contexts.learned(context, os.path.join(folder, "members.json")) if folder else []
    return Config(context.members, context.files, cluster_id, learned=learned)


def _user_folder() -> str:
    """Returns the folder of the user's contexts, or "" for a service without a home."""
    home = os.environ.get("HOME", "")
    if sys.platform == "darwin":
        base = home and os.path.join(home, "Library", "Application Support")
    else:
        base = os.environ.get("XDG_CONFIG_HOME") or home and os.path.join(home, ".config")
    return os.path.normpath(os.path.join(base, "roster")) if os.path.isabs(base) else ""
