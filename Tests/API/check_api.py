"""Compares the public API of a compiled Swift library with a baseline, or records a baseline. scripts/checks/api runs it for KafkaClient.

A baseline lists the library's public declarations, its re-exports, and every type of the package's other modules that a caller reaches through them.

The check fails when a listed declaration is removed or changed. Additions pass, and so do a new default argument value and a new setter. Two additions fail,
because they break callers: a case of a listed enum, and a requirement of a listed protocol that has no default implementation.
"""

import argparse
import collections
import functools
import itertools
import pathlib
import subprocess
import sys
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

from declarations import CONFORMS, DEFAULT, READ_ONLY, REQUIRED, Declaration, Modules, UnreadableModule, module_of

API = dict[str, set[str]]
"""The text of declarations, by `Module.Type`, or by `Module` for the top level."""

HEADER = "# The public API of a release, recorded by scripts/checks/api --record. Editing a line accepts a change that can break callers.\n"


def by_scope(declarations: Iterable[Declaration]) -> API:
    api: API = collections.defaultdict(set)
    for each in declarations:
        api[f"{each.module}.{each.scope}".rstrip(".")].add(each.text)
    return api


def reachable(modules: Modules, library: str, conformers: list[list[str]]) -> list[Declaration]:
    """The library's declarations, and all those of the package's types that they mention, directly or not."""
    read = functools.cache(modules.read)
    found = {*read(library), *modules.re_exports(library)}
    for module, protocol in conformers:
        roots = {each for each in read(module) if each.text == CONFORMS + protocol}
        if not roots:
            raise ValueError(f"no type of {module} conforms to {protocol}")
        found |= roots
    while True:
        types = {usr for each in found for usr in (each.owner, *each.mentions) if module_of(usr) in modules.names}
        names = {module_of(usr) for usr in types} | {each.module for each in found}
        more = {each for name in sorted(names) for each in read(name) if each.owner in types} - found
        if not more:
            return without_implied(found)
        found |= more


def without_implied(declarations: set[Declaration]) -> list[Declaration]:
    """Leaves out members that a listed conformance to a listed protocol guarantees. Generated types would repeat them hundreds of times."""
    requirements, implied = collections.defaultdict(set), collections.defaultdict(set)
    for each in declarations:
        if each.text.startswith(REQUIRED):
            requirements[each.owner].add(each.text.removeprefix(REQUIRED))
    for each in declarations:
        if each.text.startswith(CONFORMS) and "(where " not in each.text:
            implied[each.owner].update(*(requirements[protocol] for protocol in each.mentions))
    return [each for each in declarations if each.text not in implied[each.owner]]


def format_baseline(api: API) -> str:
    """Each scope, with its declarations indented below it. Its conformances share one line."""
    lines = []
    for scope, texts in sorted(api.items()):
        conformances = {text for text in texts if text.startswith(CONFORMS) and "(where " not in text}
        lines += [scope, *(f"  {text}" for text in sorted(texts - conformances))]
        if conformances:
            lines.append(f"  {CONFORMS}{' & '.join(sorted(text.removeprefix(CONFORMS) for text in conformances))}")
    return HEADER + "".join(f"{line}\n" for line in lines)


def parse_baseline(path: pathlib.Path) -> API:
    api: API = {}
    scope = ""
    for line in path.read_text().splitlines():
        text = line.strip()
        if not text or line.startswith("#"):
            continue
        if line == text:
            scope = text
            api.setdefault(scope, set())
        elif not scope:
            raise ValueError(f"{path}: `{text}` is in no scope")
        elif text.startswith(CONFORMS):
            api[scope] |= {CONFORMS + name for name in text.removeprefix(CONFORMS).split(" & ")}
        else:
            api[scope].add(text)
    if not any(api.values()):
        raise ValueError(f"{path} lists no declarations")
    return api


def default_positions(text: str) -> set[int]:
    return set(itertools.accumulate(len(part) for part in text.split(DEFAULT)[:-1]))


def satisfies(new: str, old: str) -> bool:
    """Whether the new declaration is the old one, possibly with more default values, a setter, or a default implementation."""
    new, old = new.removeprefix(REQUIRED), old.removeprefix(REQUIRED)
    same = old.replace(DEFAULT, "") in (new.replace(DEFAULT, ""), new.replace(DEFAULT, "") + READ_ONLY)
    return same and default_positions(old) <= default_positions(new)


def breaking_changes(baseline: API, current: API) -> Iterator[str]:
    for scope, old in baseline.items():
        new = current.get(scope, set())
        for text in sorted(old - new):
            if not any(satisfies(candidate, text) for candidate in new):
                yield f"{scope}: removed or changed: {text}"
        for text in sorted(new - old):
            if text.startswith(REQUIRED):
                yield f"{scope}: new protocol requirement without a default implementation: {text.removeprefix(REQUIRED)}"
            elif text.startswith(("case ", "indirect case ")) and not any(satisfies(text, case) for case in old):
                yield f"{scope}: new enum case, which breaks exhaustive switches: {text}"


def check(modules: Modules, library: str, path: pathlib.Path) -> bool:
    baseline = parse_baseline(path)
    names = {scope.partition(".")[0] for scope in baseline} - {library}
    # The library goes first and alone: it fills the module cache for the others.
    declarations = modules.read(library)
    with ThreadPoolExecutor(2) as threads:
        re_exports = threads.submit(modules.re_exports, library)
        current = by_scope(itertools.chain(declarations, *threads.map(modules.read, sorted(names)), re_exports.result()))
    problems = [f"{path.name}: {change}" for change in breaking_changes(baseline, current)]
    for problem in problems:
        print(problem)
    count = sum(len(texts) for texts in baseline.values())
    if problems:
        print(f"FAILED: {library} has {len(problems)} breaking changes against {path.name}")
    else:
        print(f"passed: {library} keeps all {count} declarations and conformances of {path.name}")
    return not problems


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--library", required=True, help="the module that users import")
    parser.add_argument("--modules", required=True, type=pathlib.Path, help="the directory of the package's compiled modules")
    action = parser.add_mutually_exclusive_group(required=True)
    action.add_argument("--baseline", type=pathlib.Path, help="compare with this file")
    action.add_argument("--record", type=pathlib.Path, help="write this file")
    parser.add_argument("--conformers", nargs=2, action="append", default=[], metavar=("MODULE", "PROTOCOL"), help="also record these types")
    parser.add_argument("flags", nargs="*", help="after --: the compiler arguments that importing the modules needs")
    options = parser.parse_args()
    try:
        modules = Modules(options.modules, options.flags)
        if options.baseline:
            return 0 if check(modules, options.library, options.baseline) else 1
        options.record.write_text(format_baseline(by_scope(reachable(modules, options.library, options.conformers))))
    except (UnreadableModule, OSError, ValueError, subprocess.CalledProcessError) as error:
        print(f"{error}\nFAILED: the API of {options.library} could not be read")
        return 1
    print(f"recorded {options.record}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
