"""Certificates of any shape, which scripts/certs does not offer, and both ends of a connection that uses them."""

import datetime
import ipaddress
import pathlib
import socket
import ssl
import threading
import uuid
from collections.abc import Sequence

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.x509.oid import NameOID

from harness.waiting import DEADLINE

API_VERSIONS = bytes.fromhex("0000000a0012000000000001ffff")
EXPIRED, FUTURE = (-30, -2), (2, 30)
KEY_USAGES = "digital_signature content_commitment key_encipherment data_encipherment key_agreement key_cert_sign crl_sign encipher_only decipher_only"

Key = ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey


def from_now(days: float) -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=days)


def general_name(text: str) -> x509.GeneralName:
    if "://" in text:
        return x509.UniformResourceIdentifier(text)
    if "/" in text:
        return x509.IPAddress(ipaddress.ip_network(text))
    return x509.IPAddress(ipaddress.ip_address(text)) if text[0].isdigit() else x509.DNSName(text)


class Certificate:
    """Without an issuer, it is self-signed. `ca=None` omits the basic constraints. `days` is the validity, relative to now."""

    def __init__(
        self,
        name: str,
        issuer: "Certificate | None" = None,
        *,
        ca: bool | None = False,
        days: tuple[float, float] = (-1, 90),
        key: Key | None = None,
        names: Sequence[str] = (),
        usages: Sequence[x509.ObjectIdentifier] = (),
        key_usages: Sequence[str] = (),
        path_length: int | None = None,
        permitted: Sequence[str] = (),
        excluded: Sequence[str] = (),
        identifiers: bool = True,
        critical: Sequence[x509.ExtensionType] = (),
        scheme: padding.PSS | None = None,
        serial: int | None = None,
    ):
        self.key = key or ec.generate_private_key(ec.SECP256R1())
        self.subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)] if name else [])
        self.serial = serial or x509.random_serial_number()
        issuer = issuer or self
        builder = x509.CertificateBuilder(issuer.subject, self.subject, self.key.public_key(), self.serial, *map(from_now, days))
        if ca is not None:
            builder = builder.add_extension(x509.BasicConstraints(ca, path_length), critical=True)
        if allowed := key_usages or (["key_cert_sign", "crl_sign"] if ca else []):
            builder = builder.add_extension(x509.KeyUsage(**{usage: usage in allowed for usage in KEY_USAGES.split()}), critical=True)
        if names:
            builder = builder.add_extension(x509.SubjectAlternativeName(map(general_name, names)), critical=not name)
        if usages:
            builder = builder.add_extension(x509.ExtendedKeyUsage(usages), critical=False)
        if permitted or excluded:
            subtrees = [[general_name(text) for text in texts] or None for texts in (permitted, excluded)]
            builder = builder.add_extension(x509.NameConstraints(*subtrees), critical=True)
        if identifiers:
            builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(self.key.public_key()), critical=False)
            builder = builder.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer.key.public_key()), critical=False)
        for extension in critical:
            builder = builder.add_extension(extension, critical=True)
        self.pem = builder.sign(issuer.key, hashes.SHA256(), rsa_padding=scheme).public_bytes(serialization.Encoding.PEM)


def write(folder: pathlib.Path, content: bytes) -> str:
    path = folder / f"{uuid.uuid4().hex}.pem"
    path.write_bytes(content)
    return str(path)


def bundle(folder: pathlib.Path, certificates: Sequence[Certificate]) -> str:
    return write(folder, b"".join(each.pem for each in certificates))


def identity(folder: pathlib.Path, chain: Sequence[Certificate]) -> str:
    """A file with the first certificate's key, and the chain."""
    key = chain[0].key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return write(folder, key + b"".join(each.pem for each in chain))


def presenting(keys: str, protocol: int = ssl.PROTOCOL_TLS_CLIENT) -> ssl.SSLContext:
    """Presents any identity, however weak, and verifies nothing."""
    context = ssl.SSLContext(protocol)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_ciphers("ALL:@SECLEVEL=0")
    context.load_cert_chain(keys)
    return context


def refusal(port: int, context: ssl.SSLContext) -> str | None:
    """The alert with which a listener rejects a client, or `closed`. None if the client gets a response."""
    try:
        with socket.create_connection(("127.0.0.1", port), DEADLINE) as plain, context.wrap_socket(plain, server_hostname="localhost") as secure:
            secure.sendall(API_VERSIONS)
            return None if secure.recv(1) else "closed"
    except ssl.SSLError as error:
        return error.reason or "closed"
    except ConnectionError:
        return "closed"


class Recorder:
    """A TLS server that records the first bytes of each connection, and then closes it."""

    def __init__(self, keys: str):
        self.context = presenting(keys, ssl.PROTOCOL_TLS_SERVER)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.received: list[bytes] = []
        """Empty bytes for a client that left without sending any."""
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            try:
                plain, _ = self.listener.accept()
            except OSError:  # The test has ended.
                return
            plain.settimeout(DEADLINE)
            try:
                with plain, self.context.wrap_socket(plain, server_side=True) as secure:
                    self.received.append(secure.recv(1 << 16))
            except OSError:
                self.received.append(b"")

    def __enter__(self) -> "Recorder":
        return self

    def __exit__(self, *_: object) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
