"""A member that is a command-line tool: `python -m members.tool kcat|martlet OPTIONS`, with the options of base.py and `share`.

After `join`, the tool replaces this process. It reports no events, so a test watches the group and its committed offsets.
"""

import json
import os
import sys

from harness.node import binary


def arguments(tool: str, options: dict) -> list[str]:
    if tool == "martlet":
        kind = "--share-group" if options.get("share") else "--group"
        return [binary(), "consume", options["topic"], kind, options["group"], "--follow", "--bootstrap", options["bootstrap"]]
    settings = ["auto.offset.reset=earliest", "auto.commit.interval.ms=100", f"heartbeat.interval.ms={options['heartbeat_ms']}"]
    return ["kcat", "-E", "-b", options["bootstrap"], *(f"-X{setting}" for setting in settings), "-G", options["group"], options["topic"]]


if __name__ == "__main__":
    command = arguments(sys.argv[1], json.loads(sys.argv[2]))
    if sys.stdin.readline().strip() == "join":
        # The harness takes the end of this pipe for the end of the member.
        os.set_inheritable(os.dup(sys.stdout.fileno()), True)
        os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
        os.execvp(command[0], command)
