"""Judges the counts that scripts/measure/request-costs has collected: `request_costs.py FOLDER FIGURES [--record]`."""

import json
import pathlib
import statistics
import sys

# Ten times the elements may take ten times the work, and what sorting and growing tables add.
GROWTH_MAX = 14
# In percent of the recorded figure.
EXCESS_MAX = 10
ALLOCATORS = {"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc"}

Cost = dict[str, int]
Verdict = tuple[bool, str]


def read_cost(dump: pathlib.Path) -> Cost:
    """The instructions and allocations in one of callgrind's dumps."""
    cost = {"instructions": 0, "allocations": 0}
    callee = ""
    for line in dump.read_text().splitlines():
        if line.startswith("cfn="):
            callee = line.removeprefix("cfn=").partition("@")[0]
        elif line.startswith("calls=") and callee in ALLOCATORS:
            cost["allocations"] += int(line.removeprefix("calls=").split()[0])
        elif line.startswith(("totals:", "summary:")):
            cost["instructions"] = int(line.split()[1])
    if not all(cost.values()):
        sys.exit(f"cannot find the counts in {dump}: {cost}")
    return cost


def read_costs(folder: pathlib.Path) -> dict[str, dict[str, Cost]]:
    """By size and name. A repeated request counts with its median, because a growing table makes single ones dearer."""
    runs: dict[tuple[str, str], list[Cost]] = {}
    for number, line in enumerate((folder / "requests").read_text().splitlines(), 1):
        name, size = line.split()
        # Two marks a request: what comes before the first is preparation.
        runs.setdefault((size, name), []).append(read_cost(folder / f"counts.{2 * number}"))
    costs: dict[str, dict[str, Cost]] = {}
    for (size, name), repeated in runs.items():
        costs.setdefault(size, {})[name] = {unit: statistics.median_low(cost[unit] for cost in repeated) for unit in repeated[0]}
    return costs


def judge_growth(api: str, few: int, many: int) -> Verdict:
    return many <= GROWTH_MAX * few, f"{api:28} {few / 1000:8.0f} instructions an element, {many / 10_000:8.0f} with ten times as many"


def judge_common(name: str, cost: Cost | None, recorded: Cost | None) -> Verdict:
    if cost is None or recorded is None:
        return False, f"{name:28} was not {'measured' if cost is None else 'recorded'}"
    is_good = all(100 * count < (100 + EXCESS_MAX) * recorded[unit] for unit, count in cost.items())
    return is_good, f"{name:28} " + ", ".join(f"{count:8} {unit} ({count / recorded[unit] - 1:+.0%})" for unit, count in cost.items())


def main() -> None:
    costs = read_costs(pathlib.Path(sys.argv[1]))
    figures = pathlib.Path(sys.argv[2])
    common = costs["common"]
    if "--record" in sys.argv[3:]:
        figures.write_text(json.dumps(common, indent=2) + "\n")
    recorded = json.loads(figures.read_text())
    growth = [judge_growth(api, few["instructions"], costs["10000"][api]["instructions"]) for api, few in costs.get("1000", {}).items()]
    comparisons = [judge_common(name, common.get(name), recorded.get(name)) for name in common | recorded]
    verdicts = growth + comparisons
    for is_good, text in verdicts:
        print("ok    " if is_good else "FAILED", text)
    if not all(is_good for is_good, _ in comparisons):
        print("If the cost is intended, or the compiler or the architecture has changed, run `scripts/measure/request-costs --record`.")
    failed = sum(not is_good for is_good, _ in verdicts)
    print(f"{len(verdicts) - failed} passed, {failed} failed")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
