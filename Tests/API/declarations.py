"""Reads the public declarations of compiled Swift modules, with `swift-symbolgraph-extract`.

Each declaration becomes one line of Swift-like text. The text leaves out what callers cannot depend on and what toolchains add by themselves: internal
parameter names, the values of default arguments, optimisation attributes, synthesized members and implicit conformances.
"""

import dataclasses
import json
import pathlib
import re
import subprocess
import tempfile
from typing import Any

DEFAULT = " = default"
READ_ONLY = " { get }"
REQUIRED = "required of conformers: "
CONFORMS = "conforms to "
RE_EXPORTS = "re-exports "

TYPE_KINDS = {"swift.struct", "swift.class", "swift.enum", "swift.protocol"}
IMPLICIT_PROTOCOLS = {"Copyable", "Escapable", "BitwiseCopyable", "SendableMetatype"}
IGNORED_ATTRIBUTES = re.compile(r"@(discardableResult|inlinable|frozen|inline\(\w+\)|_\w+(\([^)]*\))?) ")
TOKEN = re.compile(r'"(?:\\.|[^"\\])*"| = |.', re.DOTALL)


class UnreadableModule(Exception):
    """The toolchain could not load a module."""


@dataclasses.dataclass(frozen=True)
class Declaration:
    module: str
    scope: str
    """The type that it declares or is a member of. Empty at the top level."""
    text: str
    owner: str = ""
    """The compiler's identifier (USR) of that type."""
    mentions: frozenset[str] = frozenset()
    """The USRs of the types in its text."""


def module_of(usr: str) -> str:
    """The module name at the start of a mangled name. Empty for the standard library and for C."""
    match = re.match(r"s:(\d+)(.*)", usr)
    return match[2][: int(match[1])] if match else ""


def without_default_values(text: str) -> str:
    """Replaces the expression of each default argument."""
    result, depth = "", 0
    skipping_at: int | None = None
    for token in TOKEN.findall(text):
        if depth == skipping_at and token in (",", ")"):
            skipping_at = None
        depth += (token in ("(", "[", "{")) - (token in (")", "]", "}"))
        if skipping_at is None and token == " = " and depth > 0:
            result, skipping_at = result + DEFAULT, depth
        elif skipping_at is None:
            result += token
    return result


def where_clause(constraints: list[dict[str, str]]) -> str:
    terms = sorted(
        f"{each['lhs']} {'==' if each['kind'] == 'sameType' else ':'} {each['rhs']}" for each in constraints if each["rhs"] not in IMPLICIT_PROTOCOLS
    )
    return f" (where {', '.join(terms)})" if terms else ""


def text_of(symbol: dict[str, Any]) -> str:
    text, previous = "", ""
    for fragment in symbol["declarationFragments"]:
        if fragment["kind"] != "internalParam":
            text += fragment["spelling"]
        elif previous == " ":
            text = text.rstrip()
        else:  # a parameter of an operator or a subscript, which has no label
            text += "_"
        previous = fragment["spelling"]
    text = without_default_values(IGNORED_ATTRIBUTES.sub("", " ".join(text.split())))
    # A caller cannot tell a constant from a read-only property, nor a stored property from a computed one.
    text, constants = re.subn(r"\blet ", "var ", text, count=1)
    text = text.removesuffix(" { get set }") + (READ_ONLY if constants and not text.endswith(READ_ONLY) else "")
    extension = where_clause(symbol.get("swiftExtension", {}).get("constraints", []))
    return f"{'open ' if symbol['accessLevel'] == 'open' else ''}{text}{extension}"


def parse_graph(module: str, graph: dict[str, Any]) -> list[Declaration]:
    """The declarations of one symbol graph file."""
    symbols = {symbol["identifier"]["precise"]: symbol for symbol in graph["symbols"]}
    links = graph["relationships"]
    parents = {link["source"]: link["target"] for link in links if link["kind"] in ("memberOf", "requirementOf")}
    defaults = {link["source"]: link["target"] for link in links if link["kind"] == "defaultImplementationOf" and link["source"] in symbols}
    parents = {source: parents.get(target, "") for source, target in defaults.items()} | parents
    defaulted = {target for source, target in defaults.items() if not symbols[source].get("swiftExtension", {}).get("constraints")}
    required = {link["source"] for link in links if link["kind"] == "requirementOf"} - defaulted

    found = []
    for usr, symbol in symbols.items():
        is_type, path, text = symbol["kind"]["identifier"] in TYPE_KINDS, symbol["pathComponents"], text_of(symbol)
        if usr in required and not re.match(r"associatedtype [^=]* = ", text):
            text = REQUIRED + text
        mentions = frozenset(fragment["preciseIdentifier"] for fragment in symbol["declarationFragments"] if "preciseIdentifier" in fragment)
        found.append(Declaration(module, ".".join(path if is_type else path[:-1]), text, usr if is_type else parents.get(usr, ""), mentions))
    # The graph of an extension lacks the extended type, so its members supply the name.
    scopes = {each.owner: each.scope for each in found}
    for link in links:
        if link["kind"] == "conformsTo":
            target = symbols[link["target"]]["pathComponents"][-1] if link["target"] in symbols else link["targetFallback"].rpartition(".")[2]
            if target not in IMPLICIT_PROTOCOLS:
                scope, text = scopes.get(link["source"], link["source"]), CONFORMS + target + where_clause(link.get("swiftConstraints", []))
                found.append(Declaration(module, scope, text, link["source"], frozenset([link["target"]])))
    return found


class Modules:
    """A directory of compiled modules. `flags` are the compiler arguments that importing them needs."""

    def __init__(self, directory: pathlib.Path, flags: list[str]) -> None:
        self.flags = ["-I", str(directory), *flags]
        self.names = {path.stem for path in directory.glob("*.swiftmodule")}
        searched = [pathlib.Path(path) for flag, path in zip(self.flags, self.flags[1:]) if flag == "-I"]
        self.importable = sorted({path.stem for place in searched for path in place.glob("*.swiftmodule")})
        toolchain = json.loads(subprocess.run(["swiftc", "-print-target-info"], check=True, capture_output=True).stdout)
        self.target = toolchain["target"]["triple"]
        self.extractor = pathlib.Path(toolchain["paths"]["runtimeResourcePath"]).parents[1] / "bin/swift-symbolgraph-extract"

    def read(self, module: str) -> list[Declaration]:
        """What the module declares itself, including its extensions of other modules' types."""
        return [declaration for graph in self._graphs(module, [module]) for declaration in parse_graph(module, graph)]

    def re_exports(self, module: str) -> list[Declaration]:
        """The top-level declarations of other modules that come with an import of this one."""
        symbols = [symbol for graph in self._graphs(module, self.importable) for symbol in graph["symbols"] if len(symbol["pathComponents"]) == 1]
        names = {symbol["identifier"]["precise"]: symbol["pathComponents"][0] for symbol in symbols}
        return [
            Declaration(module, "", f"{RE_EXPORTS}{module_of(usr)}.{name}", "", frozenset([usr])) for usr, name in names.items() if module_of(usr) != module
        ]

    def _graphs(self, module: str, re_exported: list[str]) -> list[dict[str, Any]]:
        with tempfile.TemporaryDirectory() as output:
            command = [str(self.extractor), "-module-name", module, "-target", self.target, "-output-dir", output, *self.flags]
            command += ["-skip-synthesized-members", f"-experimental-allowed-reexported-modules={','.join(re_exported)}"]
            done = subprocess.run(command, capture_output=True, text=True)
            graphs = [json.loads(path.read_text()) for path in sorted(pathlib.Path(output).glob("*.symbols.json"))]
        if done.returncode != 0 or not graphs:
            raise UnreadableModule(f"cannot read module {module}: {done.stderr.partition('Current visible modules')[0].strip()[:3000]}")
        return graphs
