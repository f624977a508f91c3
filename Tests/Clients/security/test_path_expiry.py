"""The verdict reports the first certificate to expire on the path from a node's own to its CA."""

import pathlib
from collections.abc import Callable

import pytest

from harness import health, pki
from harness.certificates import Certificates
from harness.node import Node
from harness.pki import Certificate

pytestmark = pytest.mark.sleeps

SOON, LATE = (-1, 10.5), (-1, 900)
ROOT, SHORT_ROOT = Certificate("root", ca=True, days=LATE), Certificate("short", ca=True, days=SOON)
RENEWED_ROOT = Certificate("short", ca=True, days=LATE, key=SHORT_ROOT.key)
MID, SHORT_MID = Certificate("mid", SHORT_ROOT, ca=True, days=LATE), Certificate("mid", ROOT, ca=True, days=SOON)
CASES = {
    "root": ([SHORT_ROOT], [], SHORT_ROOT, "trusted"),
    "root above an intermediate": ([SHORT_ROOT], [MID], MID, "trusted"),
    "intermediate": ([ROOT], [SHORT_MID], SHORT_MID, "own"),
    "renewed root": ([SHORT_ROOT, RENEWED_ROOT], [], SHORT_ROOT, None),
    "renewed root that is not trusted": ([SHORT_ROOT], [RENEWED_ROOT], SHORT_ROOT, "trusted"),
    "another root": ([SHORT_ROOT, ROOT], [], ROOT, None),
}
"""The trusted CAs, the intermediates of the node's chain, the issuer of its certificate, and the file that is reported."""


@pytest.mark.parametrize("case", CASES)
def test_the_earliest_end_of_the_path_is_reported(new_node: Callable[..., Node], tmp_path: pathlib.Path, case: str) -> None:
    trusted, intermediates, issuer, reported = CASES[case]
    leaf = Certificate("node-1", issuer, days=LATE, names=["localhost", "127.0.0.1"])
    files = {"own": pki.identity(tmp_path, [leaf, *intermediates]), "trusted": pki.bundle(tmp_path, trusted)}
    config = {"tls.certificate": files["own"], "tls.key": files["own"], "tls.ca": files["trusted"]}
    node = new_node(config, certificates=Certificates(tmp_path / "unused"))
    texts = [problem["text"].partition(", on ")[0] for problem in health.status(node)["problems"] if problem["kind"] == "certificate_ends"]
    assert texts == ([f"the certificate in {files[reported]} on node 1 expires in 10 days"] if reported else [])
