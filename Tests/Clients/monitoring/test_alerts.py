"""The Prometheus alert rules that we ship, evaluated by promtool."""

import json
import pathlib
import re
import subprocess

import pytest

from harness.admin import PROMTOOL
from harness.node import ROOT

pytestmark = pytest.mark.computes

PAGE = (ROOT / "docs/reference/alerts.md").read_text()
PROBLEMS = (ROOT / "docs/reference/problems.md").read_text()
RULES = ROOT / "docker/alerts.yaml"

CLIENT_SIDE = {"advertised_wrongly"}
"""Kinds that only a command can find. No metric has them."""


def promtool(*words: object) -> None:
    done = subprocess.run([PROMTOOL, *map(str, words)], capture_output=True, text=True, timeout=100)
    assert done.returncode == 0, done.stdout + done.stderr


def documented_alerts() -> list[tuple[str, list[str], int, str]]:
    """Name, kinds, minutes until it fires, and severity, from the documentation's table."""
    rows = re.findall(r"^\| `(Martlet\w+)` \| (.*) \| (?:at once|(\d+)([mh])) \| (\w+) \|$", PAGE, re.MULTILINE)
    return [(name, re.findall(r"`(\w+_\w+)`", kinds), int(n or 0) * (60 if unit == "h" else 1), severity) for name, kinds, n, unit, severity in rows]


def case(series: dict[str, str], minutes: int, firing: str) -> dict[str, object]:
    """Each series has its value from minute 2 on. Exactly one alert fires, `minutes` later, and ends when the series do."""
    times = {1 + minutes: False, 2 + minutes: True, 5 + minutes: False}
    return {
        "interval": "1m",
        "input_series": [{"series": name, "values": f"_ _ {value}+0x{minutes + 1} stale"} for name, value in series.items()],
        "promql_expr_test": [
            {"expr": 'ALERTS{alertstate="firing"}', "eval_time": f"{time}m", "exp_samples": [{"labels": firing, "value": 1}] if fires else []}
            for time, fires in times.items()
        ],
    }


def error_case(server: str, minutes: int, firing: str) -> dict[str, object]:
    """One server's errors rise from minute 1 to minute 30, and another has a single error. Only the first fires an alert."""
    values = {"a:1": "0+1x30 30+0x10", "b:1": "0 1+0x40"}
    times = {minutes: False, 1 + minutes: True, 40: False}
    return {
        "interval": "1m",
        "input_series": [
            {"series": f'martlet_seaweedmq_{server}_errors_total{{job="martlet", {server}="{address}"}}', "values": series}
            for address, series in values.items()
        ],
        "promql_expr_test": [
            {"expr": 'ALERTS{alertstate="firing"}', "eval_time": f"{time}m", "exp_samples": [{"labels": firing, "value": 1}] if fires else []}
            for time, fires in times.items()
        ],
    }


def test_the_compose_deployment_loads_valid_rules() -> None:
    promtool("check", "config", ROOT / "docker/prometheus.yaml")
    promtool("check", "rules", RULES)
    promtool("check", "config", "--syntax-only", ROOT / "docker/prometheus.secure.yaml")
    assert "rule_files: [alerts.yaml]" in (ROOT / "docker/prometheus.yaml").read_text()
    assert "./alerts.yaml:/etc/prometheus/alerts.yaml:ro" in (ROOT / "docker/compose.yaml").read_text()


def test_every_problem_fires_one_alert_as_documented(tmp_path: pathlib.Path) -> None:
    alerts = documented_alerts()
    assert [name for name, *_ in alerts] == re.findall(r"- alert: (\w+)", RULES.read_text())
    problems = set(re.findall(r"^\| `(\w+)` \| (?:unavailable|degraded|warning)\b", PROBLEMS, re.MULTILINE))
    assert {kind for _, kinds, *_ in alerts for kind in kinds} == problems - CLIENT_SIDE
    cases = []
    for name, kinds, minutes, severity in alerts:
        alert = f'alertname="{name}", alertstate="firing", job="martlet", severity="{severity}"'
        if name == "MartletNotReady":
            series = {'martlet_ready{job="martlet", instance="a"}': "0", 'martlet_ready{job="martlet", instance="b"}': "1"}
            cases.append(case(series, minutes, f'ALERTS{{{alert}, instance="a"}}'))
            continue
        if name == "MartletNotScraped":
            series = {'up{job="martlet", instance="a"}': "0", 'up{job="martlet", instance="b"}': "1", 'up{job="other", instance="c"}': "0"}
            cases.append(case(series, minutes, f'ALERTS{{{alert}, instance="a"}}'))
            continue
        if name == "MartletSeaweedMQErrors":
            cases += [error_case(server, minutes, f'ALERTS{{{alert}, {server}="a:1"}}') for server in ("broker", "filer")]
            continue
        for kind in kinds or ["from_the_future"]:
            about = f'kind="{kind}", affected_node="3"'
            # Two nodes report it.
            series = {f'martlet_health_problems{{job="martlet", instance="{node}", severity="degraded", {about}}}': "1" for node in "ab"}
            cases.append(case(series, minutes, f"ALERTS{{{alert}, {about}}}"))
            # Long enough for the rule of all other kinds to fire too, if it wrongly matched.
            cases.append(
                {
                    **case(series, minutes + 6, ""),
                    "promql_expr_test": [
                        {"expr": 'count(ALERTS{alertstate="firing"})', "eval_time": f"{minutes + 8}m", "exp_samples": [{"labels": "{}", "value": 1}]}
                    ],
                }
            )
    file = tmp_path / "alerts-test.json"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "1m", "tests": cases}))
    promtool("test", "rules", file)
