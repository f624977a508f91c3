"""A revoked certificate loses its connections and gets no new ones. A faulty list neither admits it again nor locks out the others."""

import json
import pathlib
import shutil
import socket
import ssl
import subprocess
from collections.abc import Callable, Sequence

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.serialization import Encoding

from harness import health, pki
from harness.certificates import SCRIPT, Certificates
from harness.cluster import Cluster
from harness.node import Node, NodeDied
from harness.pki import Certificate
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=55)

ROOT = Certificate("root", ca=True)
MID = Certificate("mid", ROOT, ca=True)


def revocation_list(
    issuer: Certificate,
    revoked: Sequence[Certificate],
    days: float = 7,
    encoding: Encoding = Encoding.PEM,
    number: int | None = None,
    base: int | None = None,
    part: str = "",
    issued: float = -9,
) -> bytes:
    """With `base`, it is a delta list. `part` names its distribution point."""
    builder = x509.CertificateRevocationListBuilder().issuer_name(issuer.subject).last_update(pki.from_now(issued)).next_update(pki.from_now(days))
    for each in revoked:
        builder = builder.add_revoked_certificate(x509.RevokedCertificateBuilder(each.serial, pki.from_now(-9)).build())
    if number is not None:
        builder = builder.add_extension(x509.CRLNumber(number), critical=False)
    if base is not None:
        builder = builder.add_extension(x509.DeltaCRLIndicator(base), critical=True)
    if part:
        point = x509.IssuingDistributionPoint([x509.UniformResourceIdentifier(f"http://ca.test/{part}")], None, False, False, None, False, False)
        builder = builder.add_extension(point, critical=True)
    return builder.sign(issuer.key, hashes.SHA256()).public_bytes(encoding)


def replace(path: pathlib.Path, content: bytes) -> None:
    pathlib.Path(pki.write(path.parent, content)).replace(path)


def connect(node: Node, context: ssl.SSLContext, session: ssl.SSLSession | None = None) -> ssl.SSLSocket:
    link = context.wrap_socket(socket.create_connection(("127.0.0.1", node.mutual_port), DEADLINE), server_hostname="localhost", session=session)
    assert is_served(link)
    return link


def is_served(link: ssl.SSLSocket) -> bool:
    try:
        link.sendall(pki.API_VERSIONS)
        return bool(link.recv(1 << 16))
    except (ssl.SSLError, ConnectionError):
        return False


def wait_for_problems(node: Node, *kinds: str) -> str:
    until(f"the verdict has exactly {kinds}", lambda: {kind for kind, _ in health.problems(node)} == set(kinds), pause=0.2)
    return json.dumps(health.status(node)["problems"])


@pytest.fixture
def certificates(tmp_path: pathlib.Path) -> Certificates:
    return Certificates(tmp_path / "certificates")


@pytest.fixture
def lists(tmp_path: pathlib.Path) -> pathlib.Path:
    (tmp_path / "lists").write_bytes(revocation_list(ROOT, []))
    return tmp_path / "lists"


@pytest.fixture
def node(new_node: Callable[..., Node], certificates: Certificates, lists: pathlib.Path) -> Node:
    """It trusts ROOT, and reads `lists`."""
    return new_node({"tls.ca": pki.bundle(lists.parent, [ROOT]), "tls.crl": lists}, certificates=certificates)


def test_the_script_revokes_every_certificate_of_a_stolen_key(new_node: Callable[..., Node], certificates: Certificates) -> None:
    certificates.make("client", "alice")
    stolen = [certificates.context("alice")]
    for step in (["renew"], ["new-ca"], ["renew"]):
        certificates.make(*step)
        stolen.append(certificates.context("alice"))
    stolen_key = pathlib.Path(certificates.key("alice")).read_bytes()
    for context in stolen:
        context.load_verify_locations(certificates.ca)
    node = new_node({"tls.crl": certificates.directory / "crl.pem"}, certificates=certificates)
    links, other = [connect(node, context) for context in stolen], connect(node, certificates.context("client"))
    session = links[0].session

    certificates.make("revoke", "alice")
    assert [link.recv(1) for link in links] == [b""] * len(links)
    assert node.says("closed connections: 4, of CN=alice") and is_served(other)
    with pytest.raises((ssl.SSLError, ConnectionError, AssertionError)):
        connect(node, stolen[0], session)
    for context in stolen:
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        assert "ALERT_CERTIFICATE_REVOKED" in (pki.refusal(node.mutual_port, context) or "")
    assert node.says("its certificate (CN=alice) is revoked")

    certificates.make("renew")
    certificates.make("client", "alice")
    assert pathlib.Path(certificates.key("alice")).read_bytes() != stolen_key
    assert pki.refusal(node.mutual_port, certificates.context("alice")) is None
    certificates.make("drop-old-ca")
    wait_for_problems(node)


def test_a_node_that_still_trusts_a_dropped_ca_keeps_its_revocations(new_node: Callable[..., Node], certificates: Certificates) -> None:
    certificates.make("client", "alice")
    stolen, lists = certificates.context("alice"), certificates.directory / "crl.pem"
    for step in (["revoke", "alice"], ["new-ca"], ["renew"]):
        certificates.make(*step)
    stolen.load_verify_locations(certificates.ca)
    stolen.maximum_version = ssl.TLSVersion.TLSv1_2
    both = pki.write(lists.parent.parent, pathlib.Path(certificates.ca).read_bytes())
    for step in (["drop-old-ca"], ["drop-old-ca"], ["revoke", "client"]):
        certificates.make(*step)
    node = new_node({"tls.ca": both, "tls.crl": lists}, certificates=certificates)
    assert "ALERT_CERTIFICATE_REVOKED" in (pki.refusal(node.mutual_port, stolen) or "")
    # The next rotation removes the list.
    for step in (["new-ca"], ["renew"], ["drop-old-ca"]):
        certificates.make(*step)
    assert lists.read_text().count("BEGIN X509 CRL") == 2


def test_the_script_says_what_it_cannot_revoke(certificates: Certificates) -> None:
    def revoke(name: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([SCRIPT, certificates.directory, "revoke", name], capture_output=True, text=True, timeout=DEADLINE)

    assert (done := revoke("nobody")).returncode != 0 and "there is no certificate nobody" in done.stderr
    # Earlier releases kept no record of the certificates.
    shutil.rmtree(certificates.directory / "ca/issued")
    assert (done := revoke("client")).returncode == 0 and "earlier certificates" in done.stdout + done.stderr
    assert len(x509.load_pem_x509_crl((certificates.directory / "crl.pem").read_bytes())) == 1
    # Nor did they keep the key of the previous CA.
    certificates.make("new-ca")
    shutil.rmtree(certificates.directory / "ca/old")
    assert (done := revoke("node-1")).returncode != 0 and "drop-old-ca" in done.stderr


@pytest.mark.parametrize("encoding", [Encoding.PEM, Encoding.DER])
def test_a_revoked_intermediate_takes_its_certificates_along(node: Node, lists: pathlib.Path, encoding: Encoding) -> None:
    chains = [[Certificate("alice", MID), MID], [Certificate("bob", MID), MID], [Certificate("carol", ROOT)]]
    alice, bob, carol = (pki.presenting(pki.identity(lists.parent, chain)) for chain in chains)
    links = [connect(node, context) for context in (alice, bob, carol)]

    replace(lists, revocation_list(ROOT, [], encoding=encoding) + revocation_list(MID, [chains[0][0]], encoding=encoding))
    assert links[0].recv(1) == b"" and is_served(links[1])
    assert pki.refusal(node.mutual_port, alice) and not pki.refusal(node.mutual_port, bob)

    replace(lists, revocation_list(ROOT, [MID], encoding=encoding))
    assert links[1].recv(1) == b"" and is_served(links[2])
    assert pki.refusal(node.mutual_port, bob) and not pki.refusal(node.mutual_port, carol)
    assert node.says("the CA certificate (CN=mid) in the chain of its certificate (CN=bob) is revoked")


def test_a_ca_with_a_new_key_revokes_the_certificates_of_its_old_key(
    new_node: Callable[..., Node], certificates: Certificates, lists: pathlib.Path
) -> None:
    successor = Certificate("root", ca=True)
    thief, old, new = Certificate("thief", ROOT), Certificate("old", ROOT, serial=7), Certificate("new", successor, serial=7)
    replace(lists, revocation_list(successor, [thief, new]))
    node = new_node({"tls.ca": pki.bundle(lists.parent, [ROOT, successor]), "tls.crl": lists}, certificates=certificates)
    contexts = [pki.presenting(pki.identity(lists.parent, [each])) for each in (thief, old, new)]
    assert [pki.refusal(node.mutual_port, context) is None for context in contexts] == [False, True, False]


def test_a_faulty_list_is_reported_and_changes_nobodys_access(node: Node, lists: pathlib.Path) -> None:
    thief, honest = Certificate("thief", ROOT), Certificate("honest", ROOT)
    contexts = [pki.presenting(pki.identity(lists.parent, [each])) for each in (thief, honest)]

    def served() -> list[bool]:
        return [pki.refusal(node.mutual_port, context) is None for context in contexts]

    replace(lists, revocation_list(ROOT, [thief], days=-1))
    assert "the revocation list of CN=root" in wait_for_problems(node, "revocation_list_expired")
    assert served() == [False, True]

    good = revocation_list(MID, []) + revocation_list(ROOT, [thief])
    forged = revocation_list(Certificate("root", ca=True), [honest])
    for content, cause in ((good[:-100], "is damaged"), (b"", "holds no"), (forged, "was not signed by that CA"), (None, "No such file")):
        lists.unlink() if content is None else replace(lists, content)
        assert node.says(cause) and cause in wait_for_problems(node, "reload_failed")
        assert served() == [False, True]
    replace(lists, good)
    wait_for_problems(node)
    assert served() == [False, True]

    # Without a list, a node could only admit everybody or nobody.
    assert node.stop() == 0
    replace(lists, b"rubbish")
    with pytest.raises(NodeDied, match="is not a certificate revocation list"):
        node.start()
    node.kill()
    replace(lists, good)
    node.start()
    assert served() == [False, True]


THIEF, HONEST = Certificate("thief", ROOT), Certificate("honest", ROOT)
SETBACKS = {
    "older number": ([dict(number=256)], [dict(number=255, issued=-1)], "(number 255, issued on"),
    "older date": ([dict(issued=-2)], [dict(issued=-3)], "is older than the one in use"),
    "delta without base": ([dict(number=8)], [dict(number=9, base=8)], "lacks the revocation list of CN=root"),
    "missing delta": ([dict(number=9, base=8), dict(number=8)], [dict(number=8)], "lacks the delta revocation list of CN=root"),
    "next delta alone": ([dict(number=9, base=8), dict(number=8)], [dict(number=11, base=10)], "lacks the complete list"),
    "missing part": ([dict(part="a"), dict(part="b")], [dict(part="b")], "lacks the revocation list of CN=root"),
}
"""The lists of a current file, of which the first revokes THIEF, those of a file that replaces it, and the cause that is reported."""


def serves(node: Node, certificate: Certificate) -> bool:
    return pki.refusal(node.mutual_port, pki.presenting(pki.identity(node.directory, [certificate]))) is None


def restart(node: Node, *arguments: str) -> None:
    node.kill()
    node.arguments = list(arguments)
    node.start()


@pytest.mark.parametrize("setback", SETBACKS)
def test_an_outdated_or_incomplete_file_admits_nobody_until_the_operator_accepts_it(node: Node, lists: pathlib.Path, setback: str) -> None:
    current, outdated, cause = SETBACKS[setback]
    replace(lists, b"".join(revocation_list(ROOT, [THIEF] * (index == 0), **options) for index, options in enumerate(current)))
    until("the thief is rejected", lambda: not serves(node, THIEF))
    wait_for_problems(node)

    replace(lists, b"".join(revocation_list(ROOT, [], **options) for options in outdated))
    for _ in range(2):
        problems = wait_for_problems(node, "revocation_list_refused")
        assert cause in problems and '"mayStop": "any"' in problems
        assert not serves(node, THIEF) and serves(node, HONEST)
        restart(node)

    restart(node, "--accept-revocation-lists")
    restart(node)
    assert serves(node, THIEF)
    if "base" in outdated[0]:
        assert "lacks the complete list" in wait_for_problems(node, "revocation_list_refused")
    else:
        wait_for_problems(node)


def test_an_acceptance_that_is_left_in_place_admits_no_revoked_key_later(node: Node, lists: pathlib.Path) -> None:
    replace(lists, revocation_list(ROOT, [THIEF], number=9))
    restart(node, "--accept-revocation-lists")
    replace(lists, revocation_list(ROOT, [], number=8))
    restart(node, "--accept-revocation-lists")
    assert not serves(node, THIEF) and node.says("first start once without it")
    assert "once without --accept-revocation-lists, and then once with it" in wait_for_problems(node, "revocation_list_refused")
    restart(node)
    restart(node, "--accept-revocation-lists")
    assert serves(node, THIEF)


def test_a_complete_list_replaces_its_deltas_and_can_end_a_hold(node: Node, lists: pathlib.Path) -> None:
    replace(lists, revocation_list(ROOT, [], number=8) + revocation_list(ROOT, [THIEF], number=9, base=8))
    until("the delta is in use", lambda: not serves(node, THIEF))
    replace(lists, revocation_list(ROOT, [], number=10))
    until("the hold ends", lambda: serves(node, THIEF))
    wait_for_problems(node)


def test_the_saved_lists_outlast_the_setting_and_are_not_skipped_if_damaged(node: Node, lists: pathlib.Path) -> None:
    replace(lists, revocation_list(ROOT, [THIEF]))
    until("the thief is rejected", lambda: not serves(node, THIEF))
    assert node.stop() == 0
    node.config.write_text("".join(line for line in node.config.read_text().splitlines(keepends=True) if not line.startswith("tls.crl")))
    node.start()
    assert "tls.crl (not set)" in wait_for_problems(node, "revocation_list_refused") and not serves(node, THIEF)

    saved = node.directory / "data/revocation-lists"
    saved.write_bytes(saved.read_bytes()[:-10])
    with pytest.raises(NodeDied, match="start the node once with --accept-revocation-lists"):
        restart(node)
    restart(node, "--accept-revocation-lists")
    assert serves(node, THIEF) and not saved.exists()


def test_a_root_is_not_looked_up_in_its_own_list(new_node: Callable[..., Node], certificates: Certificates, lists: pathlib.Path) -> None:
    root = Certificate("root", ca=True, serial=1)
    first, other = Certificate("first", root, serial=1), Certificate("other", root, serial=2)
    replace(lists, revocation_list(root, [first]))
    node = new_node({"tls.ca": pki.bundle(lists.parent, [root]), "tls.crl": lists}, certificates=certificates)
    assert not serves(node, first) and serves(node, other)


def test_a_list_that_revokes_all_nodes_waits_for_their_new_certificates(new_cluster: Callable[..., Cluster], certificates: Certificates) -> None:
    lists = certificates.directory.parent / "lists"
    shutil.copy(certificates.directory / "crl.pem", lists)
    cluster = new_cluster(3, {"tls.crl": lists}, certificates, start=False)
    own = certificates.directory.parent / "own"
    shutil.copytree(certificates.directory, own)
    for node in cluster.nodes:
        node.arguments = [word.replace(str(certificates.directory), str(own)) for word in node.arguments]
    cluster.start()
    first = cluster.nodes[0]
    for number in (1, 2, 3):
        certificates.make("revoke", f"node-{number}")

    replace(lists, (certificates.directory / "crl.pem").read_bytes())
    assert all(node.says("would cut this node off from the majority") for node in cluster.nodes)
    wait_for_problems(first, "revocation_list_refused")
    for node in cluster.nodes[1:]:
        node.kill()
    # As if node 3 had been down when the list arrived.
    (cluster.nodes[2].directory / "data/revocation-lists.withheld").unlink()
    cluster.start()
    first.martlet("produce", "orders", "--value", "kept")

    for number in (1, 2, 3):
        certificates.make("node", f"node-{number}", "localhost", "127.0.0.1")
        for suffix in ("key", "pem"):
            replace(own / f"node-{number}.{suffix}", (certificates.directory / f"node-{number}.{suffix}").read_bytes())
    health.wait_for_healthy_status(first)
    assert all(node.says("revoked certificates: 3") for node in cluster.nodes)
    assert first.martlet("consume", "orders").split()[0] == "kept"


def test_a_list_that_revokes_two_of_three_nodes_is_refused_by_all(new_cluster: Callable[..., Cluster], certificates: Certificates) -> None:
    lists = certificates.directory.parent / "lists"
    shutil.copy(certificates.directory / "crl.pem", lists)
    cluster = new_cluster(3, {"tls.crl": lists}, certificates)
    for number in (2, 3):
        certificates.make("revoke", f"node-{number}")
    replace(lists, (certificates.directory / "crl.pem").read_bytes())
    assert all(node.says("would cut this node off from the majority") for node in cluster.nodes)
    cluster.nodes[0].kill()
    cluster.nodes[1].martlet("topics", "create", "orders", "--replication-factor", "1")


def test_a_list_takes_effect_while_the_certificates_cannot_be_reloaded(node: Node, certificates: Certificates, lists: pathlib.Path) -> None:
    thief = Certificate("thief", ROOT)
    link = connect(node, pki.presenting(pki.identity(lists.parent, [thief])))
    replace(pathlib.Path(certificates.key("node-1")), b"rubbish")
    wait_for_problems(node, "reload_failed")
    replace(lists, revocation_list(ROOT, [thief]))
    assert link.recv(1) == b""


def test_a_revoked_node_is_cut_off_until_it_has_a_new_key(new_cluster: Callable[..., Cluster], certificates: Certificates) -> None:
    cluster = new_cluster(3, {"tls.crl": certificates.directory / "crl.pem"}, certificates)
    first = cluster.nodes[0]
    certificates.make("revoke", "node-3")
    for node in cluster.nodes[:2]:
        assert node.says("of CN=node-3") and node.says("its certificate (CN=node-3) is revoked")
    until("the verdict names the cause", lambda: "(CN=node-3) is revoked" in json.dumps(health.status(first)["problems"]), pause=0.3)
    certificates.make("node", "node-3", "localhost", "127.0.0.1")
    cluster.wait_healthy()
    health.wait_for_healthy_status(first)
