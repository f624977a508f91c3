"""Upgrades a release of chart 0.4.0, and goes back to it."""

import json
import re
from pathlib import Path

from release import CHART, Failure, until
from scenario import refused, require
from undo import Undo


class FormerChart(Undo):
    """From chart 0.4.0 and its image"""

    def run(self) -> None:
        release = self.release
        directory, self.former_tag = self.options.former
        self.former_chart = Path(directory).resolve()
        self.settings = {"leader-return-delay-ms": 4000, "limits.groups.shards": 3}
        self.changes = {"image": release.values["image"], "config": self.settings | {"feature-level-max": 14}}
        self.original = {"image": release.values["image"] | {"tag": self.former_tag}, "config": self.settings, "resources": {"requests": {"cpu": "300m"}}}
        self.upgrade_back()
        release.start_client_pod(self.options.client_image)
        self.trust_generated()
        with self.load() as clients:
            self.undo_in_every_way(clients)
            self.check(self.roll_back_too_late, clients)
        self.check(self.secure)

    def upgrade_back(self) -> None:
        self.release.chart = self.former_chart
        super().upgrade_back()
        self.release.chart = CHART

    def is_changed(self) -> list[bool]:
        return [not pod["spec"]["containers"][0]["image"].endswith(f":{self.former_tag}") for pod in self.release.pods()]

    def interrupted_by_rollback(self) -> None:
        """Helm is killed halfway, and a rollback after the rollout undoes the change"""
        self.release.interrupt(self.has_begun, kill=True, **self.changes)
        # The rollback runs the hooks of chart 0.4.0, which do not wait for a rollout. The manual therefore tells the operator to wait.
        self.release.await_rollout()
        self.release.roll_back(self.revision)
        self.expect(False)

    def roll_back_too_late(self) -> None:
        """After the feature level has risen, a rollback to chart 0.4.0 stops at its first pod, and another rollback undoes it"""
        release = self.release
        with refused("use --reset-then-reuse-values"):
            release.helm("upgrade", str(CHART), "--reuse-values")
        image = f"image.tag={self.changes['image']['tag']}"
        release.helm("upgrade", str(CHART), "--reset-then-reuse-values", "--set-string", image, "--wait", "--history-max=0")
        upgraded = release.revision()
        until("the feature level rises", lambda: json.loads(release.martlet("cluster", "status", "--output", "json"))["featureLevel"] > 14)
        with refused("not ready"):
            release.helm("rollback", str(self.revision), "--wait", "--history-max=0", "--timeout=30s")
        require(self.is_changed() == [True, True, False], "the rollback did not stop at the last pod")
        release.roll_back(upgraded)
        self.expect(True)

    def secure(self) -> None:
        """auth.enabled is refused until the printed command has deleted the revisions of chart 0.4.0"""
        release = self.release
        with self.refusal("a revision of chart 0.4.0 would take the cluster down"):
            try:
                release.apply(auth={"enabled": True})
            except Failure as failure:
                remedies = re.findall(r"kubectl -n .*status!=deployed'", str(failure))
                raise
        release.shell(remedies[0])
        release.apply(auth={"enabled": True})
        require(not any("0.4.0" in entry["chart"] for entry in release.history()), release.history())
