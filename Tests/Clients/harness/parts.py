"""A pytest plugin: `--part=quick` runs the tests that quick.txt lists, and `--part=rest` all others.

The quick part imports only the listed files, so it runs without the libraries of requirements-all.txt.
"""

import pathlib

import pytest


def quick_tests(root: pathlib.Path) -> list[str]:
    """Each is the id of a test function, or of one of its cases."""
    lines = (root / "quick.txt").read_text().splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", choices=["quick", "rest"], help="run only the tests that quick.txt lists, or only the others")


def pytest_configure(config: pytest.Config) -> None:
    # pytest fails if one of these does not exist.
    if config.getoption("part") == "quick":
        config.args[:] = [f"{config.rootpath}/{test}" for test in quick_tests(config.rootpath)]


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.getoption("part") != "rest":
        return
    listed = set(quick_tests(config.rootpath))
    quick = {item for item in items if item.nodeid in listed or item.nodeid.partition("[")[0] in listed}
    config.hook.pytest_deselected(items=list(quick))
    items[:] = [item for item in items if item not in quick]
