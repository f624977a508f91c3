"""Tries every port of a secured node that the test has started, as an anonymous client and as a user without ACLs."""

import dataclasses
import os
import re
import socket
import ssl
import subprocess

import pytest
import requests

from harness.node import ROOT, binary
from harness.waiting import DEADLINE

TOPIC, RECORD = "salaries", "ann earns 5000"
"""What no such client may learn."""
DENIED = ("mallory", "password-of-mallory")
PROBES = {"/live", "/ready"}
ADMIN_PAGES = re.findall(r'case \w+ = "(/[^"]*)"', (ROOT / "Sources/Host/AdminAPI/Pages/AdminPage.swift").read_text())


@dataclasses.dataclass
class SecuredNode:
    host: str
    """Its certificate must name this."""
    ca: str
    admin_password: str
    admin_token: str

    def martlet(self, port: int, *words: str, login: tuple[str, str] | None, stdin: str = "", patience: float = DEADLINE) -> tuple[int, str]:
        variables = {name: value for name, value in os.environ.items() if not name.startswith("MARTLET_")}
        variables |= {"MARTLET_USER": login[0], "MARTLET_PASSWORD": login[1]} if login else {}
        command = [binary(), *words, "--bootstrap", f"{self.host}:{port}", "--tls-ca", self.ca, "--timeout", str(patience)]
        done = subprocess.run(command, input=stdin, env=variables, capture_output=True, text=True, timeout=2 * DEADLINE)
        return done.returncode, done.stdout + done.stderr

    def administer(self, port: int, *words: str, stdin: str = "") -> str:
        status, said = self.martlet(port, *words, login=("admin", self.admin_password), stdin=stdin)
        assert status == 0, said
        return said

    def fill(self, port: int, registry_port: int, *topic_options: str) -> None:
        self.administer(port, "users", "set", DENIED[0], stdin=f"{DENIED[1]}\n")
        self.administer(port, "topics", "create", TOPIC, "--partitions", "3", *topic_options)
        self.administer(port, "produce", TOPIC, "--value", RECORD)
        self.registry(registry_port, f"/subjects/{TOPIC}-value/versions", ("admin", self.admin_password), {"schema": '"string"'}).raise_for_status()

    def registry(self, port: int, path: str, login: tuple[str, str] | None, body: object = None) -> requests.Response:
        url = f"https://{self.host}:{port}{path}"
        return requests.request("POST" if body else "GET", url, json=body, auth=login, verify=self.ca, timeout=DEADLINE)

    def check_client_port(self, port: int) -> None:
        assert RECORD in self.administer(port, "consume", TOPIC)
        status, said = self.martlet(port, "topics", "list", login=None, patience=3)
        assert status != 0 and "requires authentication" in said, said
        status, said = self.martlet(port, "topics", "list", login=DENIED)
        assert status == 0 and TOPIC not in said, said
        for words in (["consume", TOPIC], ["produce", TOPIC, "--value", "forged"], ["users", "list"], ["acls", "list"], ["mirror", "status"]):
            status, said = self.martlet(port, *words, login=DENIED)
            assert status != 0 and "AUTHORIZATION_FAILED" in said and RECORD not in said, said

    def check_registry_port(self, port: int) -> None:
        assert TOPIC in self.registry(port, "/subjects", ("admin", self.admin_password)).text
        assert self.registry(port, "/subjects", DENIED).json() == []
        path = f"/subjects/{TOPIC}-value/versions"
        for login, status in ((None, 401), (DENIED, 403)):
            assert self.registry(port, f"{path}/1", login).status_code == self.registry(port, path, login, {"schema": '"int"'}).status_code == status

    def check_admin_port(self, port: int) -> None:
        def get(page: str, **more: object) -> requests.Response:
            return requests.get(f"http://{self.host}:{port}{page}", timeout=DEADLINE, **more)

        assert TOPIC in get("/metrics", headers={"Authorization": f"Bearer {self.admin_token}"}).text
        for page in [*ADMIN_PAGES, "/console/api/topics", f"/console/api/records?name={TOPIC}"]:
            for login in (None, DENIED):
                response = get(page.replace("{name}", "billing"), auth=login)
                assert response.status_code == (200 if page in PROBES else 401) and TOPIC not in response.text, (page, response.text)
        login = requests.post(f"http://{self.host}:{port}/console/api/login", json={"user": DENIED[0], "password": DENIED[1]}, timeout=DEADLINE)
        assert login.status_code == 401

    def check_peer_port(self, port: int) -> None:
        context = ssl.create_default_context(cafile=self.ca)
        context.check_hostname = False
        with socket.create_connection((self.host, port), DEADLINE) as plain, pytest.raises(ssl.SSLError, match="CERTIFICATE_REQUIRED"):
            context.wrap_socket(plain).recv(1)
