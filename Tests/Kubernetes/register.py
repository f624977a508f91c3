"""Registers a schema at the URL in the argument, with the client settings on standard input. Runs in the clients' pod."""

import base64
import json
import ssl
import sys
import urllib.request


def register(url: str, config: dict[str, str]) -> None:
    login = base64.b64encode(f"{config['sasl.username']}:{config['sasl.password']}".encode()).decode()
    headers = {"Content-Type": "application/json", "Authorization": f"Basic {login}"}
    request = urllib.request.Request(url, json.dumps({"schema": '"string"'}).encode(), headers)
    with urllib.request.urlopen(request, timeout=60, context=ssl.create_default_context(cadata=config["ssl.ca.pem"])) as response:
        print(json.load(response)["id"])


if __name__ == "__main__":
    register(sys.argv[1], json.load(sys.stdin))
