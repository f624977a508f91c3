"""A pytest plugin: destroys the librdkafka clients that a passed test leaves behind, before its nodes stop.

A client in a reference cycle keeps running until the garbage collector finds it. librdkafka 2.16 can deadlock when such a consumer loses
all brokers. Its destructor then blocks whichever thread collects it, and an unrelated test times out.
"""

import contextlib
import gc
import pathlib

import pytest


def is_librdkafka_running() -> bool:
    for thread in pathlib.Path("/proc/self/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            if (thread / "comm").read_text().startswith("rdk:"):
                return True
    return False


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown() -> None:
    # A collection can take 0.1 s, which is too long to spend on every test.
    if is_librdkafka_running():
        gc.collect()
