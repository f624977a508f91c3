"""Draws docs/operate/comparison.svg from the table in docs/operate/performance.md: `python -m measurements.chart`."""

from collections.abc import Iterator

from harness.node import ROOT

CHART = ROOT / "docs/operate/comparison.svg"
COLOURS = {"Martlet": "#0b5cad", "Kafka": "#aab4be"}
COLUMNS = {"Three nodes": 215, "One node": 535}
"""Where the bars of each begin."""

WIDTH = 860
BAR_WIDTH_MAX = 200
ROW_HEIGHT = 50
FIRST_ROW = 72


def comparison() -> list[list[str]]:
    """The cells of the table that compares Martlet with Kafka, without its header."""
    page = (ROOT / "docs/operate/performance.md").read_text(encoding="utf-8")
    section = page.partition("## Compared with Apache Kafka")[2].partition("\n## ")[0]
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in section.splitlines() if line.startswith("| ")][1:]


def label(x: int, y: int, text: str, anchor: str = "start") -> str:
    return f'<text x="{x}" y="{y}" fill="#1f2328" text-anchor="{anchor}">{text}</text>'


def bar(x: int, y: int, width: int, colour: str, text: str) -> str:
    return f'<rect x="{x}" y="{y}" width="{width}" height="16" rx="3" fill="{colour}"/>' + label(x + width + 7, y + 13, text)


def pair_of_bars(x: int, y: int, cells: list[str]) -> Iterator[str]:
    rates = [int(cell.split()[0].replace(",", "")) for cell in cells]
    for index, (rate, colour) in enumerate(zip(rates, COLOURS.values())):
        yield bar(x, y + 20 * index, BAR_WIDTH_MAX * rate // max(rates), colour, f"{rate:,}")


def elements() -> Iterator[str]:
    loads = comparison()
    height = FIRST_ROW + ROW_HEIGHT * len(loads)
    font = 'font-family="DejaVu Sans, Verdana, sans-serif" font-size="13"'
    yield f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" {font} role="img">'
    yield "<title>Operations per second of Martlet and Kafka on a machine with two cores</title>"
    yield f'<rect width="{WIDTH}" height="{height}" rx="8" fill="#fff"/>'
    for index, (server, colour) in enumerate(COLOURS.items()):
        yield bar(15 + 100 * index, 13, 16, colour, server)
    yield label(WIDTH - 15, 26, "Operations per second. Each pair of bars has its own scale.", "end")
    for title, x in COLUMNS.items():
        yield label(x, FIRST_ROW - 14, title)
    for index, (title, *cells) in enumerate(loads):
        y = FIRST_ROW + ROW_HEIGHT * index
        yield label(COLUMNS["Three nodes"] - 12, y + 23, title, "end")
        yield from pair_of_bars(COLUMNS["Three nodes"], y, cells[:2])
        yield from pair_of_bars(COLUMNS["One node"], y, cells[2:])
    yield "</svg>"


if __name__ == "__main__":
    CHART.write_text("\n".join(elements()) + "\n", encoding="utf-8")
