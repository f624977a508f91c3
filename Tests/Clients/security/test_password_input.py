"""A password means the same on standard input and in a file, however it was saved."""

import pathlib
from collections.abc import Callable

import pytest

from harness.node import Node

pytestmark = pytest.mark.computes


def test_a_password_is_taken_as_it_was_saved_or_refused(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    node = new_node({"sasl.enabled.mechanisms": "SCRAM-SHA-512"})
    file = tmp_path / "password"
    login = ("topics", "list", "--user", "alice", "--password-file", str(file))
    address = f"127.0.0.1:{node.login_port}"
    node.martlet("users", "set", "alice", stdin="\ufeffpässword\r\n")
    file.write_bytes("\ufeffpässword\r\n".encode("utf-16-le"))
    node.martlet(*login, bootstrap=address)
    file.write_bytes("pässword\n".encode("latin-1"))
    assert f"{file} is not UTF-8" in node.martlet(*login, bootstrap=address, status=None)
    assert "standard input is not UTF-8" in node.martlet("users", "set", "alice", stdin="s\0e\0c\0r\0e\0t\0\n\0", status=None)
