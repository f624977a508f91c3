"""Compares the CPU time of a full TLS handshake with another program's: `python -m measurements.handshakes OTHER-PROGRAM [CONNECTIONS]`.

Prints one JSON line for each kind of client, with the node's CPU milliseconds for a new connection and one request: the median of several alternating rounds.
Fails if the program under test needs over a fifth more for any kind.
"""

import contextlib
import pathlib
import ssl
import statistics
import sys
import tempfile

from cryptography.hazmat.primitives.asymmetric import rsa

from harness import pki
from harness.certificates import Certificates
from harness.figures import cpu, report
from harness.node import Node
from harness.pki import Certificate

ROUNDS = 5
RATIO_MAX = 1.2


def cost(node: Node, contexts: list[ssl.SSLContext]) -> float:
    before = cpu(node)
    for context in contexts:
        assert pki.refusal(node.tls_port, context) is None
    return (cpu(node) - before) / len(contexts) * 1000


def main(folder: pathlib.Path, other: str, count: int) -> bool:
    certificates = Certificates(folder / "certificates")
    root, rsa_root = Certificate("root", ca=True), Certificate("rsa root", ca=True, key=rsa.generate_private_key(65537, 2048))
    mid, rsa_key = Certificate("mid", root, ca=True), rsa.generate_private_key(65537, 2048)

    def client(*chain: Certificate) -> ssl.SSLContext:
        return pki.presenting(pki.identity(folder, chain))

    anonymous = certificates.context()
    anonymous.check_hostname = False
    returning = client(Certificate("client", mid), mid)
    # A node remembers the certificates that it has decoded, so new ones are the worst case.
    kinds = {
        "no client certificate": lambda: anonymous,
        "one client with an intermediate CA": lambda: returning,
        "new clients": lambda: client(Certificate("client", root)),
        "new clients with an intermediate CA": lambda: client(Certificate("client", mid), mid),
        "new clients with RSA": lambda: client(Certificate("client", rsa_root, key=rsa_key)),
    }
    with contextlib.ExitStack() as stack:
        nodes = [Node(folder / name, {"tls.ca": pki.bundle(folder, [root, rsa_root])}, certificates) for name in ("other", "own")]
        nodes[0].program = other
        for node in nodes:
            stack.callback(node.kill)
            node.start()
        ratios = []
        for kind, make in kinds.items():
            rounds = []
            for _ in range(ROUNDS):
                contexts = [make() for _ in range(count)]
                rounds.append([cost(node, contexts) for node in nodes])
            theirs, ours = map(statistics.median, zip(*rounds, strict=True))
            ratios.append(ours / theirs)
            report(f"handshake, CPU milliseconds: {kind}", other=theirs, own=ours, ratio=ratios[-1])
    return max(ratios) <= RATIO_MAX


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="measure-handshakes-") as directory:
        if not main(pathlib.Path(directory), sys.argv[1], int(sys.argv[2]) if sys.argv[2:] else 40):
            sys.exit(f"a handshake costs more than {RATIO_MAX} times the other program's CPU")
