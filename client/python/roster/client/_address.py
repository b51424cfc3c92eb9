"""The addresses of members, as host:port."""
from __future__ import annotations

import ipaddress
import re

from ._errors import ConfigError

_ADDRESS = re.compile(r"(?:\[([^\s\[\]/]+)\]|([^\s\[\]/:]+)):([0-9]{1,5})")


def split(address: str) -> tuple[str, int]:
    """Returns the host and the port. It raises ConfigError if nobody can connect to them."""
    parts = _ADDRESS.fullmatch(address)
    if parts is None or not 0 < int(parts[3]) < 65536:
        raise ConfigError(f"member {address!r} is not host:port; fix: write it as 10.0.0.1:7401 or [2001:db8::1]:7401")
    host = parts[1] or parts[2]
    ip = _ip(host)
    if ip is not None and ip.is_unspecified:
        raise ConfigError(f"member {address!r} is every address of a host; fix: name the one that others reach")
    return host, int(parts[3])


def is_loopback(host: str) -> bool:
    """Reports whether a host is always this machine. Other names than localhost may resolve to anything."""
    ip = _ip(host)
    return host == "localhost" or ip is not None and ip.is_loopback


def _ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        ip = ipaddress.ip_address(host)
    except ValueError:
        return None
    if isinstance(ip, ipaddress.IPv6Address) and ip.ipv4_mapped:
        return ip.ipv4_mapped
    return ip
