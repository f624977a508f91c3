"""A pytest plugin: every test says how it spends its time, and scripts/test-clients schedules each kind by itself (scripts/lib/client-steps.sh).

Mark a file with `pytestmark = pytest.mark.sleeps`. A mark on a test overrides that of its file. Give a file that takes long its rough duration,
as in `pytest.mark.sleeps(seconds=90)`: such files start first, so that no worker is left with one at the end.
"""

import pytest

KINDS = {
    "computes": "keeps a core busy, and does not depend on being served promptly",
    "sleeps": "mostly waits for timers, and has generous deadlines",
    "measures": "asserts a duration or a rate, or fails if a node is slow for a second",
}


def pytest_configure(config: pytest.Config) -> None:
    for name, meaning in KINDS.items():
        config.addinivalue_line("markers", f"{name}(seconds=0): {meaning}")


def kind_of(item: pytest.Item) -> pytest.Mark:
    """The closest of the marks."""
    for mark in item.iter_markers():
        if mark.name in KINDS:
            return mark
    raise pytest.UsageError(f"{item.nodeid} needs one of the marks {', '.join(KINDS)}: see harness/kinds.py")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--kind", choices=list(KINDS), help="run only the tests of this kind, the longest files first")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    marks = {item: kind_of(item) for item in items}
    if wanted := config.getoption("kind"):
        config.hook.pytest_deselected(items=[item for item in items if marks[item].name != wanted])
        items[:] = [item for item in items if marks[item].name == wanted]
        longest: dict[object, int] = {}
        for item in items:
            longest[item.path] = max(longest.get(item.path, 0), marks[item].kwargs.get("seconds", 0))
        items.sort(key=lambda item: (-longest[item.path], item.path.name))
