"""Certificates, and the check that an address belongs to a member of the cluster.

Roster trusts a member by the identity in its certificate, and ignores host names. grpcio can only compare
names. So the module ssl makes a handshake first, and we check the identity. grpcio then verifies the
chain again, and demands a name from the certificate that has passed.
"""
from __future__ import annotations

import base64
import ipaddress
import os
import re
import socket
import ssl
from dataclasses import dataclass
from typing import Any

import grpc

from ._address import split
from ._errors import ConfigError, RosterError, new_error, unavailable

_MAX_FILE = 4 << 20
_PEM_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----([\w\s+/=]+)-----END CERTIFICATE-----")
_IDENTITY = re.compile(rb"roster://([\w.-]+)/(?:member|agent|viewer|operator|admin)/")

# What the errors of OpenSSL mean here. Further attempts do not fix them.
_REFUSALS = {
    "BAD_CERTIFICATE": "the member refused this certificate: it is of another cluster, or has a wrong role",
    "UNKNOWN_CA": "the member refused this certificate: it was not issued by the cluster's authority",
    "CERTIFICATE_EXPIRED": "the member refused this certificate: it is not valid now; fix: get a new one",
    "WRONG_VERSION_NUMBER": "the member runs without certificates; fix: name no certificate",
}


@dataclass(frozen=True)
class Files:
    """The paths of three PEM files. They are read again for each new connection."""

    ca: str | os.PathLike[str]
    cert: str | os.PathLike[str]
    key: str | os.PathLike[str]


class Credentials:
    """The contents of Files. It raises ConfigError unless they fit together."""

    def __init__(self, files: Files) -> None:
        ca, cert = _read(files.ca), _read(files.cert)
        # A renewal may replace the file at any moment, so a file with both parts is read once.
        key = cert if files.key == files.cert else _read(files.key)
        self.for_grpc = grpc.ssl_channel_credentials(ca, key, cert)
        self._context = _ssl_context(files)
        self._cluster = _cluster_of(cert)
        if not self._cluster:
            raise ConfigError(f"{files.cert} has no Roster identity; fix: get a certificate from `roster user create`")

    def verify_member(self, address: str, timeout: float) -> list[str]:
        """Returns names by which grpcio may recognize the member. It raises RosterError if there is no member."""
        try:
            with socket.create_connection(split(address), timeout) as plain, self._context.wrap_socket(plain) as tls:
                certificate = tls.getpeercert() or {}
                identity = self._member_in(certificate)
                if tls.selected_alpn_protocol() != "h2":
                    raise _untrusted("that is a member's raft port; fix: use its API address")
                tls.recv(1)  # with TLS 1.3, a refusal of our certificate arrives after the handshake
        except ssl.SSLCertVerificationError as error:
            raise _untrusted(f"the authority does not confirm the certificate there: {error.verify_message}") from None
        except ssl.SSLError as error:
            # The name of an alert begins with SSLV3_ALERT_, TLSV1_ALERT_ or TLS_ALERT_, by the version of OpenSSL.
            reason = (error.reason or "").rpartition("_ALERT_")[2]
            if reason in _REFUSALS:
                raise _untrusted(_REFUSALS[reason]) from None
            raise unavailable(str(error)) from None
        except (OSError, UnicodeError) as error:  # the second one is for a host name that DNS does not allow
            raise unavailable(str(error)) from None
        return _names(certificate, identity)

    def _member_in(self, certificate: dict[str, Any]) -> str:
        uris: list[str] = [name for kind, name in certificate.get("subjectAltName", ()) if kind == "URI"]
        if len(uris) != 1 or not uris[0].startswith(f"roster://{self._cluster}/member/"):
            shown = " and ".join(uris) or "no identity"
            raise _untrusted(f"the certificate there has {shown}, so it is not of a member of {self._cluster}")
        return uris[0]


def refuse_if_tls(address: str, timeout: float) -> None:
    """Explains why a connection without certificates has failed, if the port speaks TLS."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # it trusts nobody, so each certificate fails
    context.check_hostname = False
    try:
        with socket.create_connection(split(address), timeout) as plain:
            context.wrap_socket(plain).close()
    except ssl.SSLCertVerificationError:
        fix = "set ROSTER_CA, ROSTER_CERT and ROSTER_KEY, or use a context"
        raise _untrusted(f"the member asks for a certificate; fix: {fix}") from None
    except OSError:
        return


def _untrusted(message: str) -> RosterError:
    return new_error(grpc.StatusCode.UNAUTHENTICATED, message)


def _names(certificate: dict[str, Any], identity: str) -> list[str]:
    for kind, name in certificate["subjectAltName"]:
        if kind == "DNS":
            return [name]
        if kind == "IP Address":
            ip = ipaddress.ip_address(name.strip())
            return [f"[{ip}]" if ip.version == 6 else str(ip)]
    # Without a host in the certificate, grpcio 1.86 compares the common name, and 1.74 the identity.
    common_names = [value for part in certificate["subject"] for key, value in part if key == "commonName"]
    return [*common_names, f"[{identity}]"]


def _read(path: str | os.PathLike[str]) -> bytes:
    try:
        with open(path, "rb") as file:
            content = file.read(_MAX_FILE + 1)
    except OSError as error:
        raise ConfigError(f"cannot read {path}: {error.strerror}") from None
    if len(content) > _MAX_FILE:
        raise ConfigError(f"{path} is larger than 4 MiB, so it is not a certificate or a key")
    return content


def _ssl_context(files: Files) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname = False  # the chain is still verified
    context.set_alpn_protocols(["h2"])
    try:
        context.load_verify_locations(files.ca)
    except OSError:
        raise ConfigError(f"{files.ca} has no certificate in PEM form; fix: name the cluster's ca.pem") from None
    try:
        context.load_cert_chain(files.cert, files.key, password="")  # so that OpenSSL asks for none
    except OSError:
        raise ConfigError(f"{files.cert} and {files.key} are not a certificate and its key in PEM form") from None
    return context


def _cluster_of(own_certificate: bytes) -> str:
    """Returns the cluster in the identity, or "". The module ssl decodes only the other side's certificate."""
    first = _PEM_CERTIFICATE.search(own_certificate)
    identity = first and _IDENTITY.search(base64.b64decode(first[1]))
    return identity[1].decode() if identity else ""
