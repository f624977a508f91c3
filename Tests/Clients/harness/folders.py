"""A pytest plugin: the command line may name a test file without its folder, as in `test_kill.py` or `test_kill.py::test_name`."""

import pytest


def pytest_configure(config: pytest.Config) -> None:
    files = sorted(config.rootpath.glob("*/test_*.py"))

    def expand(argument: str) -> list[str]:
        name, separator, test = argument.partition("::")
        return [f"{file}{separator}{test}" for file in files if file.name == name] or [argument]

    config.args[:] = [path for argument in config.args for path in expand(argument)]
