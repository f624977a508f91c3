"""Links between nodes that fail one by one, each direction by itself: every node has a network namespace of its own."""

import itertools
import os
import re
import subprocess


def ip(*words: str) -> None:
    """Runs `ip`; needs the right to make network namespaces."""
    subprocess.run(["ip", *words], check=True, timeout=20)


def unused_subnets(count: int) -> list[int]:
    """Third bytes of 10.99.x.0 that no interface has. A test run that was killed leaves its interfaces behind, and they would get the clients' packets."""
    addresses = subprocess.run(["ip", "-oneline", "-4", "address"], capture_output=True, text=True, check=True, timeout=20).stdout
    used = {int(byte) for byte in re.findall(r"inet 10\.99\.(\d+)\.", addresses)}
    unused = [byte for byte in range(1, 255) if byte not in used]
    assert len(unused) >= count, "10.99.0.0/16 is in use: `ip netns list` shows the namespaces that killed test runs have left"
    return unused[:count]


class Links:
    """A wire between each two nodes, and one from each node to the clients, which no cut touches.

    Nodes know each other as 10.98.0.N, and clients know them as 10.99.x.2.
    """

    NOBODY = "02:00:00:00:00:01"
    """An address that no interface has: what is sent there vanishes, and the sender hears nothing of it."""

    DROP_LARGE = "meta length > 1400 drop"
    """A wrong MTU on the path: large packets vanish, and no ICMP message reports it."""

    REJECT_WITH_RESET = "tcp flags & rst == 0 reject with tcp reset"
    """Resets pass, because the firewall at the other end responds with them."""

    REJECT_WITH_ICMP = "meta l4proto tcp reject with icmp type port-unreachable"
    """The default of iptables' REJECT."""

    @staticmethod
    def allowed() -> bool:
        """Whether this machine lets us make them: a container often does not."""
        return subprocess.run(["unshare", "--net", "ip", "link", "add", "type", "veth"], capture_output=True, timeout=20).returncode == 0

    def __init__(self, count: int):
        self.numbers = range(1, count + 1)
        self.subnets = dict(zip(self.numbers, unused_subnets(count)))
        self.cuts: set[tuple[int, int]] = set()
        self.firewalls: set[int] = set()
        for n in self.numbers:
            ip("netns", "add", self.name(n))
            ip("-n", self.name(n), "link", "set", "lo", "up")
            ip("-n", self.name(n), "addr", "add", f"10.98.0.{n}/32", "dev", "lo")
            ip("link", "add", self.name(n), "type", "veth", "peer", "name", "clients", "netns", self.name(n))
            ip("addr", "add", f"10.99.{self.subnets[n]}.1/30", "dev", self.name(n))
            ip("link", "set", self.name(n), "up")
            ip("-n", self.name(n), "addr", "add", f"{self.client_host(n)}/30", "dev", "clients")
            ip("-n", self.name(n), "link", "set", "clients", "up")
        for a, b in itertools.combinations(self.numbers, 2):
            ip("-n", self.name(a), "link", "add", f"node-{b}", "type", "veth", "peer", "name", f"node-{a}", "netns", self.name(b))
            for here, there in ((a, b), (b, a)):
                ip("-n", self.name(here), "link", "set", f"node-{there}", "up")
            for here, there in ((a, b), (b, a)):
                ip("-n", self.name(here), "route", "add", f"10.98.0.{there}", "dev", f"node-{there}", "src", f"10.98.0.{here}")

    def name(self, number: int) -> str:
        """Of a node's namespace, and of its interface on the clients' side."""
        return f"mt{os.getpid()}-{number}"

    def command(self, number: int) -> list[str]:
        """What comes before a program that runs where the node is."""
        return ["ip", "netns", "exec", self.name(number)]

    def client_host(self, number: int) -> str:
        return f"10.99.{self.subnets[number]}.2"

    def peer_host(self, number: int) -> str:
        return f"10.98.0.{number}"

    def cut(self, sender: int, receiver: int) -> None:
        """Nothing that one node sends reaches the other; the way back stays."""
        device = f"node-{receiver}"
        ip("-n", self.name(sender), "neigh", "replace", self.peer_host(receiver), "lladdr", self.NOBODY, "dev", device, "nud", "permanent")
        self.cuts.add((sender, receiver))

    def disconnect(self, node: int, *peers: int) -> None:
        """Cuts the links between a node and these peers in both directions."""
        for peer in peers:
            self.cut(node, peer)
            self.cut(peer, node)

    def filter(self, rule: str, node: int, *peers: int) -> None:
        """Applies an nftables rule to the links between a node and these peers, at both ends.

        It acts on arriving packets, because the kernel would report a dropped outgoing packet to its sender.
        """
        for peer in peers:
            for sender, receiver in ((node, peer), (peer, node)):
                chain = "chain arriving { type filter hook input priority 0; " + f'iifname "node-{sender}" {rule}; }}'
                self.nft(receiver, f"table ip faults {{ {chain}; }}")
                self.firewalls.add(receiver)

    def nft(self, number: int, commands: str) -> None:
        subprocess.run([*self.command(number), "nft", commands], check=True, timeout=20)

    def heal(self) -> None:
        """Every cut and every rule is undone."""
        for number in self.firewalls:
            self.nft(number, "delete table ip faults")
        self.firewalls.clear()
        for sender, receiver in self.cuts:
            ip("-n", self.name(sender), "neigh", "del", self.peer_host(receiver), "dev", f"node-{receiver}")
        self.cuts.clear()

    def end(self) -> None:
        for n in self.numbers:
            ip("netns", "del", self.name(n))
