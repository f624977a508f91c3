"""A record and a transaction on three nodes, compared with a bare append and fdatasync: `python -m measurements.syncs`.

Where all nodes share a small machine with a quick disk, the time is that of its processors. With every sync made longer, the probe's too, the ratio comes near
the number of syncs that the operation waits for.
"""

import json
import os
import pathlib
import subprocess
import tempfile

from harness.cluster import Cluster
from harness.node import ROOT

LOADS = {"record": "produce --records 500 --depth 1 --batch-records 1", "transaction": "transactions --transactions 200"}
SLOW_SYNC = """
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int file) { usleep(DELAY); return syscall(SYS_fdatasync, file); }
"""


def measure(directory: pathlib.Path, delay_ms: int) -> None:
    if delay_ms:
        library = str(directory / "slow-sync.so")
        subprocess.run(["cc", "-shared", "-fPIC", f"-DDELAY={delay_ms * 1000}", "-o", library, "-xc", "-"], input=SLOW_SYNC, text=True, check=True)
        os.environ["LD_PRELOAD"] = library
        # The shipped program is static and ignores LD_PRELOAD. This is the same code, linked dynamically.
        os.environ.setdefault("MARTLET_BIN", str(ROOT / ".build/release/martlet"))
    cluster = Cluster(directory)
    try:
        cluster.start()
        for load, arguments in LOADS.items():
            report = json.loads(cluster.nodes[0].martlet("bench", *arguments.split(), "--probe-dir", str(directory)))
            probe = report["probe"]
            print(json.dumps({"load": load, "sync_ms": probe["latencyMs"]["p50"], "latency_ms": report["latencyMs"]["p50"], "ratio": probe["ratioP50"]}))
    finally:
        os.environ.pop("LD_PRELOAD", None)
        for node in cluster.nodes:
            node.kill()


def main() -> None:
    for delay_ms in (0, 5):
        with tempfile.TemporaryDirectory() as directory:
            measure(pathlib.Path(directory), delay_ms)


if __name__ == "__main__":
    main()
