"""Which certificate chains are accepted, by a listener, by the port for peers and by an outgoing connection.

Kafka 4.3 accepts the cases that have no cause. It rejects the others, apart from those marked as flaws of a trusted certificate, which Java does not check.
"""

import dataclasses
import pathlib
import signal
import socket
import ssl
import subprocess
from collections.abc import Iterator, Sequence
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID as Usage

from harness import pki
from harness.certificates import Certificates
from harness.node import Node, binary, free_ports
from harness.pki import EXPIRED, FUTURE, Certificate, Recorder
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=20)

UNKNOWN = "which is not a trusted CA"
NO_CA = "is not a CA"


@dataclasses.dataclass
class Case:
    trusted: Sequence[Certificate]
    presented: Sequence[Certificate]
    cause: str | None = None
    """A part of the reason for the rejection. An empty one stands for any."""
    is_for_clients: bool = False
    """The certificate does not name the address, so no outgoing connection is tried."""


def leaf(issuer: Certificate | None, name: str = "leaf", **more: Any) -> Certificate:
    return Certificate(name, issuer, **{"names": ["leaf.example.com", "127.0.0.1"], **more})


def authority(name: str, issuer: Certificate | None = None, **more: Any) -> Certificate:
    return Certificate(name, issuer, **{"ca": True, **more})


def under(*issuers: Certificate, **more: Any) -> list[Certificate]:
    """A new leaf and these issuers, the nearest first."""
    return [leaf(issuers[0], **more), *issuers]


ROOT = authority("root")
MID = authority("mid", ROOT)
RSA_KEY = rsa.generate_private_key(65537, 2048)


def flawed_chains() -> dict[str, Case]:
    """Each flaw is tried with the root in the trust store, and with the issuing CA alone."""
    limited, namesake = authority("limited", MID, path_length=0), authority("mid")
    unknown = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.4"), b"\x05\x00")
    chains = {
        "expired leaf": ([leaf(MID, days=EXPIRED)], "(CN=leaf) expired on"),
        "future leaf": ([leaf(MID, days=FUTURE)], "(CN=leaf) is not valid before"),
        "expired intermediate": (under(authority("sub", MID, days=EXPIRED)), "(CN=sub) in the chain of its certificate (CN=leaf) expired on"),
        "future intermediate": (under(authority("sub", MID, days=FUTURE)), "(CN=sub) in the chain of its certificate (CN=leaf) is not valid before"),
        "leaf as issuer": (under(leaf(MID, "sub")), "invalid CA certificate"),
        "leaf without constraints as issuer": (under(leaf(MID, "sub", ca=None)), "invalid CA certificate"),
        "wrong purpose": ([leaf(MID, usages=[Usage.EMAIL_PROTECTION])], "its extended key usage lacks"),
        "no signature usage": ([leaf(MID, key_usages=["content_commitment"])], ""),
        "only key agreement": ([leaf(MID, key_usages=["key_agreement"])], ""),
        "issuer lacks certSign": (under(authority("sub", MID, key_usages=["crl_sign"])), "(CN=sub) in the chain"),
        "path length": (under(authority("sub", limited), limited), "path length constraint exceeded"),
        "outside name constraints": (under(authority("sub", MID, permitted=["example.org"])), "name constraints"),
        "outside IP constraints": (under(authority("sub", MID, permitted=["10.0.0.0/8"])), "name constraints"),
        "inside an excluded range": (under(authority("sub", MID, excluded=["127.0.0.0/8"])), "name constraints"),
        "unknown critical": ([leaf(MID, critical=[unknown])], "unhandled critical extension"),
        "policy required": (under(authority("sub", MID, critical=[x509.PolicyConstraints(0, None)])), "no explicit policy"),
        "same subject other key": ([leaf(namesake)], UNKNOWN),
        "same subject other key, no ids": ([leaf(namesake, identifiers=False)], UNKNOWN),
        "same subject other key + real": (under(namesake), UNKNOWN),
        "self-signed with CA's subject": ([leaf(None, "mid")], UNKNOWN),
        "CA's subject, other key, no ids": ([leaf(namesake, "mid", identifiers=False)], UNKNOWN),
    }
    stores = {"root": [ROOT], "mid": [MID]}
    return {f"{name}/{store}": Case(stores[store], [*chain, MID], cause) for name, (chain, cause) in chains.items() for store in stores}


def pinned_certificates() -> dict[str, Case]:
    pinned, alone, other_ca = leaf(MID), leaf(None, "alone"), authority("other")
    first, second = (leaf(None, "same", identifiers=False) for _ in range(2))
    managed = leaf(None, key_usages=["digital_signature", "key_encipherment"])
    flawed = {
        "pinned expired": (leaf(MID, days=EXPIRED), "expired on"),
        "pinned wrong purpose": (leaf(MID, usages=[Usage.EMAIL_PROTECTION]), "extended key usage"),
        "pinned self-signed, other purpose, key usage": (leaf(None, usages=[Usage.EMAIL_PROTECTION], key_usages=["digital_signature"]), "extended key usage"),
    }
    return {
        "pinned": Case([pinned], [pinned]),
        "pinned with chain": Case([pinned], [pinned, MID, ROOT]),
        "pinned self-signed": Case([alone], [alone]),
        "pinned: sibling": Case([pinned], under(MID), UNKNOWN),
        "pinned: stranger shows it too": Case([pinned], [leaf(MID), pinned, MID], UNKNOWN),
        "pinned: stranger of other CA shows it too": Case([pinned], [leaf(other_ca), pinned], UNKNOWN),
        "pinned as issuer": Case([pinned], under(pinned, name="admin"), NO_CA),
        "pinned as issuer, store has chain": Case([pinned, MID, ROOT], under(pinned, name="admin"), NO_CA),
        "pinned self-signed as issuer": Case([alone], under(alone), NO_CA),
        "pinned as issuer of a namesake": Case([first], [leaf(first, "same", identifiers=False)], NO_CA),
        "second pinned of one subject": Case([first, second], [second]),
        "second pinned as issuer": Case([first, second], under(second, identifiers=False), NO_CA),
        "pinned twin": Case([alone], [leaf(None, "alone")], UNKNOWN),
        "pinned twin with the same key": Case([alone], [leaf(None, "alone", key=alone.key)], UNKNOWN),
        "pinned cert-manager self-signed": Case([managed], [managed]),
        # Flaws of a trusted certificate.
        **{name: Case([own], [own], cause) for name, (own, cause) in flawed.items()},
    }


def trust_anchors() -> dict[str, Case]:
    limited, expired = authority("limited", ROOT, path_length=0), authority("expired", days=EXPIRED)
    constrained = authority("constrained", permitted=["example.org"])
    below = authority("below", constrained)
    return {
        "control": Case([ROOT], under(MID)),
        "issuing CA only": Case([MID], under(MID)),
        "sibling of the issuing CA": Case([MID], under(authority("sibling", ROOT)), UNKNOWN),
        "leaf of the root, store has issuing CA": Case([MID], under(ROOT), UNKNOWN),
        "anchor's path length": Case([limited], under(authority("sub", limited))),
        # Flaws of a trusted certificate.
        "anchor's name constraints": Case([constrained], [leaf(constrained)], "name constraints"),
        "name constraints above the anchor": Case([below, constrained], [leaf(below)], "name constraints"),
        "expired root": Case([expired], [leaf(expired)], "(CN=expired) in the chain of its certificate (CN=leaf) expired on"),
    }


def rotations() -> dict[str, Case]:
    old_mid, old_root = authority("mid", ROOT, key=MID.key, days=EXPIRED), authority("root", key=ROOT.key, days=EXPIRED)
    retired, former = authority("retired", days=EXPIRED), authority("former")
    by_retired, by_former = (authority("root", issuer, key=ROOT.key) for issuer in (retired, former))
    successor = authority("root")
    plain_old, plain_new = (authority("plain", identifiers=False) for _ in range(2))
    return {
        "renewed intermediate, store has root and old one": Case([ROOT, old_mid], under(MID)),
        "renewed intermediate, store has both": Case([old_mid, MID], under(MID)),
        "renewed intermediate, client shows old, store new": Case([ROOT, MID], under(old_mid)),
        "renewed root, both": Case([old_root, ROOT], under(MID)),
        "cross-signed shown, old root expired": Case([retired, ROOT], under(MID, by_retired)),
        "cross-signed expired shown": Case([former, ROOT], under(MID, authority("root", former, key=ROOT.key, days=EXPIRED))),
        "cross-signed in store first, old root expired": Case([retired, by_retired, ROOT], under(MID)),
        "cross-signed in store last, old root expired": Case([retired, ROOT, by_retired], under(MID)),
        "cross-signed, store has old only": Case([former], under(MID, by_former)),
        "cross-signed and root shown, store has old": Case([former], under(MID, ROOT, by_former)),
        "mutual cross-signing in store": Case([by_former, authority("former", ROOT, key=former.key)], under(MID)),
        "rotation, same subject": Case([ROOT, successor], [leaf(successor)]),
        "rotation, link certificate": Case([ROOT], under(authority("root", ROOT, key=successor.key))),
        "rotation, no ids": Case([plain_old, plain_new], [leaf(plain_new, identifiers=False)]),
        "unordered": Case([ROOT], [leaf(sub := authority("sub", MID)), ROOT, MID, sub]),
    }


def extensions() -> dict[str, Case]:
    ranged = authority("ranged", ROOT, permitted=["example.com", "127.0.0.0/8"])
    domain, plain = authority("domain", ROOT, permitted=["example.com"]), authority("plain", identifiers=False)
    of_rsa = authority("rsa", ROOT, key=RSA_KEY)
    points = x509.CRLDistributionPoints([x509.DistributionPoint([x509.UniformResourceIdentifier("http://localhost/crl")], None, None, None)])
    policies = x509.CertificatePolicies([x509.PolicyInformation(x509.ObjectIdentifier("1.2.3"), None)])

    def signed_with_salt(length: int) -> list[Certificate]:
        return under(of_rsa, scheme=padding.PSS(padding.MGF1(hashes.SHA256()), length))

    return {
        "any usage leaf": Case([ROOT], under(MID, usages=[Usage.ANY_EXTENDED_KEY_USAGE])),
        "any usage intermediate": Case([ROOT], under(authority("sub", ROOT, usages=[Usage.ANY_EXTENDED_KEY_USAGE]))),
        "intermediate with other usage": Case([ROOT], under(authority("sub", ROOT, usages=[Usage.EMAIL_PROTECTION]))),
        "IP constraints on intermediate": Case([ROOT], under(ranged)),
        "IP constraints, store has issuing CA": Case([ranged], under(ranged)),
        "IP constraints, CN outside": Case([ROOT], under(ranged, names=["127.0.0.1"]), "name constraints"),
        "excluded IP range": Case([ROOT], under(authority("sub", ROOT, excluded=["192.0.2.0/24"]))),
        "DNS constraints": Case([ROOT], under(domain)),
        "DNS constraints, CN only with dots": Case([ROOT], under(domain, name="leaf.example.com", names=[]), is_for_clients=True),
        "DNS constraints, CN only": Case([ROOT], under(domain, names=[]), "name constraints", is_for_clients=True),
        "DNS constraints, CN only in another domain": Case([ROOT], under(domain, name="a.example.org", names=[]), "name constraints", is_for_clients=True),
        "critical policies": Case([ROOT], under(MID, critical=[policies])),
        "critical distribution points": Case([ROOT], under(MID, critical=[points]), "unhandled critical extension"),
        "critical distribution points of a CA": Case([ROOT], under(authority("sub", ROOT, critical=[points])), "unhandled critical extension"),
        "critical distribution points of the anchor": Case([anchor := authority("sub", ROOT, critical=[points])], under(anchor)),
        "critical OCSP exemption": Case([ROOT], under(MID, critical=[x509.OCSPNoCheck()]), "unhandled critical extension"),
        "empty subject": Case([ROOT], under(MID, name="")),
        "PSS signature": Case([ROOT], signed_with_salt(32)),
        "PSS signature, long salt": Case([ROOT], signed_with_salt(222)),
        "RSA key encipherment only": Case([ROOT], under(MID, key=RSA_KEY, key_usages=["key_encipherment"]), ""),
        "leaf with CA's subject, no ids": Case([plain], [leaf(plain, "plain", identifiers=False)]),
    }


CASES = trust_anchors() | flawed_chains() | pinned_certificates() | rotations() | extensions()


class Verifier:
    """A node whose trust store is replaced for each case."""

    def __init__(self, folder: pathlib.Path):
        self.certificates = Certificates(folder / "certificates")
        self.store = pathlib.Path(self.certificates.ca)
        self.own_ca = self.store.read_bytes()
        self.peer_port = free_ports(1)[0]
        self.node = Node(folder / "node", {"node.id": 1, "peers": f"1@127.0.0.1:{self.peer_port}"}, self.certificates)

    def trust(self, certificates: Sequence[Certificate]) -> None:
        before = self.node.log.read_text().count(" reloaded: ")
        pathlib.Path(pki.write(self.store.parent, b"".join(each.pem for each in certificates) + self.own_ca)).replace(self.store)
        self.node.process.send_signal(signal.SIGHUP)
        until("the trust store is reloaded", lambda: self.node.log.read_text().count(" reloaded: ") > before, pause=0.005)

    def admits_as_peer(self, context: ssl.SSLContext) -> bool:
        """The context must use TLS 1.2, in which the client's handshake ends only if the node has accepted the certificate."""
        try:
            with socket.create_connection(("127.0.0.1", self.peer_port), DEADLINE) as plain, context.wrap_socket(plain):
                return True
        except (ssl.SSLError, ConnectionError):
            return False


@pytest.fixture(scope="module")
def verifier(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Verifier]:
    made = Verifier(tmp_path_factory.mktemp("chains"))
    made.node.start()
    yield made
    made.node.kill()


@pytest.mark.parametrize("name", CASES)
def test_listeners_and_peers(verifier: Verifier, tmp_path: pathlib.Path, name: str) -> None:
    case = CASES[name]
    verifier.trust(case.trusted)
    for version in (ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2):
        context = pki.presenting(pki.identity(tmp_path, case.presented))
        context.maximum_version = version
        assert (pki.refusal(verifier.node.mutual_port, context) is None) == (case.cause is None)
    assert verifier.admits_as_peer(context) == (case.cause is None)
    assert verifier.node.says(case.cause or "", timeout=5)


def dial(folder: pathlib.Path, host: str, trusted: Sequence[Certificate], presented: Sequence[Certificate]) -> str | None:
    """What a command says about the server; None if it sends a request."""
    with Recorder(pki.identity(folder, presented)) as server:
        words = ["topics", "list", "--bootstrap", f"{host}:{server.port}", "--tls-ca", pki.bundle(folder, trusted), "--timeout", str(DEADLINE)]
        with subprocess.Popen([binary(), *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as command:
            if any(until("the server is dialled", lambda: server.received, pause=0.005)):
                command.kill()
                return None
            return command.communicate(timeout=2 * DEADLINE)[0]


@pytest.mark.parametrize("name", [name for name, case in CASES.items() if not case.is_for_clients])
def test_outgoing_connections(tmp_path: pathlib.Path, name: str) -> None:
    case = CASES[name]
    said = dial(tmp_path, "127.0.0.1", case.trusted, case.presented)
    assert (said is None) == (case.cause is None), said
    assert said is None or case.cause in said or (case.cause == UNKNOWN and "a CA that is not trusted here" in said), said


@pytest.mark.parametrize(
    ("common_name", "names", "is_accepted"),
    [
        ("localhost", [], True),
        ("localhost", ["other.example.com"], False),
        ("localhost", ["spiffe://example.com/broker"], True),
        ("leaf", ["*"], False),
        ("leaf", ["LOCALHOST"], True),
        ("leaf", ["127.0.0.1"], False),
        ("leaf", ["other.example.com"], False),
    ],
)
def test_host_names(tmp_path: pathlib.Path, common_name: str, names: list[str], is_accepted: bool) -> None:
    said = dial(tmp_path, "localhost", [ROOT], under(MID, name=common_name, names=names))
    assert said is None if is_accepted else "is not for localhost" in (said or "")


def test_a_common_name_that_serves_as_the_host_name_obeys_name_constraints(tmp_path: pathlib.Path) -> None:
    constrained = authority("constrained", permitted=["example.com"])
    assert "name constraints" in (dial(tmp_path, "localhost", [constrained], under(constrained, name="localhost", names=["127.0.0.1"])) or "")


@pytest.mark.parametrize(
    ("name", "alert"),
    [
        ("sibling of the issuing CA", "TLSV1_ALERT_UNKNOWN_CA"),
        ("expired intermediate/root", "ALERT_CERTIFICATE_EXPIRED"),
        ("wrong purpose/root", "ALERT_UNSUPPORTED_CERTIFICATE"),
        ("outside name constraints/root", "ALERT_BAD_CERTIFICATE"),
    ],
)
def test_a_client_gets_a_telling_alert(verifier: Verifier, tmp_path: pathlib.Path, name: str, alert: str) -> None:
    verifier.trust(CASES[name].trusted)
    context = pki.presenting(pki.identity(tmp_path, CASES[name].presented))
    # With TLS 1.3, the client's request may meet a closed socket before the client has read the alert.
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    assert alert in (pki.refusal(verifier.node.mutual_port, context) or "")
