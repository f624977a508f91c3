"""scripts/check-imports keeps the server's modules from importing features."""

import shutil
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.computes

SCRIPT = Path(__file__).resolve().parents[3] / "scripts/check-imports"


@pytest.mark.parametrize(
    ("module", "line", "is_allowed"),
    [
        ("Broker/AllFeatures", "import Streams", True),
        ("Simulation/Simulator", "import Streams", True),
        ("Program/NodeServer", "import AllFeatures", True),
        ("Program/NodeServer", "import Streams", False),
        ("Broker/Node", "package import Streams", False),
        ("Broker/Publishing", "import struct Streams.Task", False),
        ("Host/AdminAPI", "import AllFeatures", False),
    ],
)
def test_a_feature_is_reached_only_through_the_list(tmp_path: Path, module: str, line: str, is_allowed: bool) -> None:
    user = f"Sources/{module}/User.swift"
    for name, text in {"Sources/Broker/Streams/Feature.swift": "package struct StreamsFeature: NodeFeature {}", user: line}.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "scripts").mkdir()
    script = shutil.copy(SCRIPT, tmp_path / "scripts")
    result = subprocess.run([script, "--features"], capture_output=True, text=True, check=False)
    assert result.returncode == (0 if is_allowed else 1), result.stderr
    assert (user in result.stdout) != is_allowed
