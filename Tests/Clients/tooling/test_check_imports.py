"""scripts/checks/imports keeps the server's modules from importing features, so that each can be removed."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.computes

ROOT = Path(__file__).resolve().parents[3]
SCRIPT = ROOT / "scripts/checks/imports"
FEATURES = sorted({folder.name for folder in (ROOT / "Sources/Features").iterdir()} - {"AllFeatures"})


@pytest.mark.parametrize(
    ("module", "line", "is_allowed"),
    [
        ("Features/AllFeatures", "import Streams", True),
        ("Simulation/Simulator", "import Streams", True),
        ("Program/NodeServer", "import AllFeatures", True),
        ("Program/NodeServer", "import Streams", False),
        ("Broker/Node", "package import Streams", False),
        ("Features/Streams/StreamsService", "import Streams", True),
        ("Features/SeaweedMQ/Publishing", "import struct Streams.Task", False),
        ("Host/AdminAPI", "import AllFeatures", False),
        ("Broker/Gateway", "let phase = image.mirrors[id]", True),
    ],
)
def test_a_feature_is_reached_only_through_the_list(tmp_path: Path, module: str, line: str, is_allowed: bool) -> None:
    user = f"Sources/{module}/User.swift"
    for name, text in {"Sources/Features/Streams/Streams/Feature.swift": "package struct StreamsFeature: NodeFeature {}", user: line}.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "scripts/checks").mkdir(parents=True)
    script = shutil.copy(SCRIPT, tmp_path / "scripts/checks")
    result = subprocess.run([script, "--features"], capture_output=True, text=True, check=False)
    assert result.returncode == (0 if is_allowed else 1), result.stderr
    assert (user in result.stdout) != is_allowed


@pytest.mark.parametrize("feature", FEATURES)
def test_without_its_line_the_server_needs_nothing_from_a_features_folder(tmp_path: Path, feature: str) -> None:
    manifest, removed = re.subn(rf'(?m)^    "{feature}": \w+,\n', "", (ROOT / "Package.swift").read_text())
    assert removed == 1
    (tmp_path / "Package.swift").write_text(manifest)
    only_the_server = {**os.environ, "MARTLET_TEST_TARGET": "martlet"}
    targets = json.loads(subprocess.check_output(["swift", "package", "dump-package"], cwd=tmp_path, env=only_the_server))["targets"]
    folders = [Path(target["path"]) for target in targets]
    assert {folder.parts[2] for folder in folders if folder.parts[1] == "Features"} == {"AllFeatures", *FEATURES} - {feature}
    assert set(re.findall(r'"WITH_(\w+)"', json.dumps(targets))) == {other.upper() for other in FEATURES if other != feature}

    modules = "|".join(module.name for module in (ROOT / "Sources/Features" / feature).iterdir())
    for file in (file for folder in folders for file in (ROOT / folder).rglob("*.swift")):
        compiled = re.sub(rf"(?s)#if WITH_{feature.upper()}\n.*?#endif", "", file.read_text())
        assert not re.search(rf"import ({modules})\n", compiled), file
