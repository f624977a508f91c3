"""Revokes a client's certificate through the Secret that the chart mounts."""

from release import ROOT, run, until
from scenario import Scenario, require

# Prints how many bytes of an ApiVersions response a client with the certificate on standard input gets.
PROBE = """
import socket, ssl, sys, tempfile
context = ssl._create_unverified_context()
with tempfile.NamedTemporaryFile("w") as identity:
    print(sys.stdin.read(), file=identity, flush=True)
    context.load_cert_chain(identity.name)
with socket.create_connection((sys.argv[1], 9092), 10) as plain:
    try:
        with context.wrap_socket(plain) as secure:
            secure.sendall(bytes.fromhex("0000000a 0012 0000 00000001 0000"))
            print(len(secure.recv(4)))
    except (ssl.SSLError, ConnectionError):
        print(0)
"""


class Revocation(Scenario):
    """Revocation lists"""

    def run(self) -> None:
        release = self.release
        names = [name for node in range(3) for name in (f"node-{node}", f"{release.pod(node)}.{release.name}.svc")]
        given = self.issue("own", release.name, f"{release.name}.{release.name}.svc", *names)
        release.put_secret("given", given)
        for client in ("alice", "bob"):
            self.certs("client", client)
        self.identities = {client: self.read(f"{client}.pem") + self.read(f"{client}.key") for client in ("alice", "bob")}
        release.put_secret("lists", {"crl.pem": self.read("crl.pem")})
        tls = {"source": "secret", "existingSecret": "given", "crlSecret": "lists"}
        release.apply(tls=tls, config={"ssl.client.auth": "requested", "leader-return-delay-ms": 4000}, resources={"requests": {"cpu": "300m"}})
        release.start_client_pod(self.options.client_image)
        self.config["ssl.ca.pem"] = given["ca.crt"]
        with self.load() as clients:
            self.check(self.revoke, clients)

    def certs(self, *words: str) -> None:
        run(str(ROOT / "scripts/certs"), str(self.scratch / "own"), *words)

    def read(self, name: str) -> str:
        return (self.scratch / "own" / name).read_text()

    def nodes_that_serve(self, client: str) -> int:
        probe = ["exec", "-i", "clients", "--", "python3", "-c", PROBE]
        return sum(self.release.kubectl(*probe, pod["status"]["podIP"], stdin=self.identities[client]).strip() != "0" for pod in self.release.pods())

    def revoke(self) -> None:
        """A changed Secret locks out one client on all nodes, without a restart"""
        before = self.pod_ids()
        require(self.nodes_that_serve("bob") == 3, "bob is rejected before the revocation")
        self.certs("revoke", "bob")
        self.release.put_secret("lists", {"crl.pem": self.read("crl.pem")})
        until("every node rejects bob", lambda: self.nodes_that_serve("bob") == 0)
        require(self.nodes_that_serve("alice") == 3, "alice is rejected too")
        require(before == self.pod_ids(), "a pod was replaced")
