"""Replaces functions of the C library in a node's process."""

import subprocess

from harness.node import ROOT, Node, binary


def dynamic_program() -> str:
    """The shipped program is static and ignores LD_PRELOAD. The build also leaves the same code linked dynamically."""
    with open(binary(), "rb") as program:
        is_dynamic = b"/ld-linux" in program.read(4096)
    return binary() if is_dynamic else str(ROOT / ".build/release/martlet")


def preload(node: Node, source: str, **strings: object) -> None:
    """Compiles C code into the node's next starts. The keyword arguments become string macros."""
    library = node.directory / "preloaded.so"
    macros = [f'-D{name}="{value}"' for name, value in strings.items()]
    subprocess.run(["cc", "-shared", "-fPIC", *macros, "-o", library, "-xc", "-"], input=source, text=True, check=True)
    node.program = dynamic_program()
    node.environment["LD_PRELOAD"] = str(library)
