"""Test cases that mostly wait are run at the same time: the first test to ask starts them all, each then takes its own result."""

import concurrent.futures

import pytest


class Together:
    """The cases of one test function that were selected, running at once."""

    def __init__(self, request: pytest.FixtureRequest, work):
        name = request.node.originalname
        items = [i for i in request.session.items if getattr(i, "originalname", None) == name and i.path == request.node.path]
        keys = [i.callspec.id for i in items]
        self.pool = concurrent.futures.ThreadPoolExecutor(max_workers=max(1, len(keys)))
        self.results = {i.callspec.id: self.pool.submit(work, **i.callspec.params) for i in items}


RUNNING: dict[tuple[str, str], Together] = {}


def together(request: pytest.FixtureRequest, work, timeout: float = 500):
    """The result (or failure) of this test's own case, where `work(**parameters)` is the case."""
    key = (str(request.node.path), request.node.originalname)
    if key not in RUNNING:
        RUNNING[key] = Together(request, work)
    return RUNNING[key].results[request.node.callspec.id].result(timeout)
