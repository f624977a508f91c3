"""The commands of docs/operate/kubernetes.md, and a single node."""

import json
import re
import shutil

from release import CHART, ROOT
from scenario import Scenario, require


def manual_block(language: str, text: str) -> str:
    """The page's only code block that has the text."""
    blocks = re.findall(rf"^```{language}\n(.*?)^```", (ROOT / "docs/operate/kubernetes.md").read_text(), re.DOTALL | re.MULTILINE)
    (block,) = [block for block in blocks if text in block]
    return block


class Manual(Scenario):
    """The manual's commands"""

    def run(self) -> None:
        self.check(self.install)
        self.check(self.refuse_changes)

    def install(self) -> None:
        """The manual's commands install, test, upgrade and roll back a release"""
        release = self.release
        commands = manual_block("sh", "helm install") + manual_block("sh", "helm rollback")
        commands = re.sub(r"(helm \w+|exec) martlet", rf"\1 {release.name}", commands)
        printed = release.shell(commands.replace("registry.example.com/martlet", release.values["image"]["repository"]))
        require("all is well" in printed and "Rollback was a success" in printed, printed)
        release.martlet("topics", "create", "orders", "--partitions", "3")

    def refuse_changes(self) -> None:
        """Another name, a single node, a lower feature level and an image that does not exist change nothing"""
        release = self.release
        with self.refusal(f"set fullnameOverride={release.name}"):
            release.apply(fullnameOverride="renamed")
        with self.refusal("cannot change from 3 to 1"):
            release.apply(replicas=1)
        with self.refusal("would support only 19"):
            release.apply(config={"feature-level-max": 19})
        with self.refusal("-pull-image"):
            release.helm("upgrade", str(CHART), "--reuse-values", "--set", "image.tag=absent,image.pullPolicy=Never", "--timeout=10s")


class Development(Scenario):
    """One node, as a dependency of another chart"""

    def run(self) -> None:
        self.check(self.install)

    def install(self) -> None:
        """It has its declared topic, and keeps a record while authentication is enabled and rolled back"""
        release = self.release
        shutil.copytree(CHART, self.scratch / "charts/martlet")
        dependency = {"name": "martlet", "version": ">=0.0.0-0", "condition": "martlet.enabled"}
        (self.scratch / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}))
        values = {**release.values, "enabled": True, "replicas": 1, "topics": [{"name": "orders", "partitions": 2}]}
        upgrade = ["upgrade", str(self.scratch), "--install", "--wait", "--values", "-"]
        release.helm(*upgrade, stdin=json.dumps({"martlet": values}))
        release.martlet("produce", "orders", "--partition", "1", "--value", "first")
        release.helm(*upgrade, stdin=json.dumps({"martlet": values | {"auth": {"enabled": True}}}))
        release.helm("test", "--logs")
        release.roll_back_to_less_protection(1)
        require(release.martlet("consume", "orders") == "first\n" and len(release.pods()) == 1, "the record is lost")
