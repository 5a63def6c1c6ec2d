#!/usr/bin/env python3
"""Makes the README's image and table of latencies from the pages in docs/reports."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
REPORTS = ROOT / "docs" / "reports"
# A row for each profile. Each cell has a title, a page, and the one load on that page.
PROFILES = [
    [
        (f"Pod creation, {profile.replace('-', ' ')}", f"{profile}-kube", "kube-pod-create"),
        (f"etcd put, {profile.replace('-', ' ')}", f"{profile}-etcd", "put"),
    ]
    for profile in ["one-machine", "three-zones", "three-regions"]
]
# The rows of the image.
ROWS = PROFILES[:2]
TABLE_HEAD = "| milliseconds | median, peers | median, Mainstay | p99.9, peers | p99.9, Mainstay |\n"
MILLISECONDS = {"µs": 0.001, "ms": 1, "s": 1000}
# The colours are the pages'. The peer is the first server of each.
LEGEND = [("c0", "kube-apiserver or etcd"), ("c1", "Mainstay")]
STYLE = """
text { font: 12px system-ui, sans-serif; fill: #66707a }
.title { font-size: 14px; font-weight: 600; fill: #1d2327 }
.end { text-anchor: end } .middle { text-anchor: middle }
.grid { stroke: #e4e1d9 }
.area { stroke-width: 1.5; fill-opacity: .3 }
.c0 { fill: #7c8796; stroke: #7c8796 } .c1 { fill: #0b7a75; stroke: #0b7a75 }
.line { fill: none; stroke-width: 2.4; stroke-linejoin: round }
.band { fill-opacity: .16; stroke: none }
.dot { fill: #fff; stroke-width: 2.2 }
"""
CHART_WIDTH, CHART_HEIGHT, TITLE_HEIGHT, LEGEND_HEIGHT = 450, 290, 64, 36


def percentiles(page: str, load: str) -> tuple[str, str]:
    """A load's pace, and the elements of its chart of latency by percentile."""
    text = (REPORTS / f"{page}.html").read_text(encoding="utf-8")
    headings = rf"<h2>{re.escape(load)}</h2>(.*?)<h3>Latency, ([^<]*)</h3>"
    found = re.search(rf'{headings}.*?aria-label="Latency, [^"]*">(.*?)</svg>', text, re.DOTALL)
    if found is None:
        raise SystemExit(f"docs/reports/{page}.html has no percentiles of '{load}'")
    rate = re.search(r"([\d,]+) requests a second offered", found[1])
    return f"{rate[1]} a second" if rate else found[2], found[3]


def with_range(cell: str) -> str:
    """A page's median of the rounds, with the smallest and the largest, in milliseconds."""
    times = [float(number) * MILLISECONDS[unit] for number, unit in re.findall(r"([\d.]+) (µs|ms|s)", cell)]
    if len(times) != 3:
        raise SystemExit(f"'{cell}' is not a time with a range: measure several rounds")
    return "{} ({} to {})".format(*(f"{time:,.0f}" if time >= 9.95 else f"{time:#.2g}" for time in times))


def latencies(page: str) -> list[tuple[str, str]]:
    """The median and the p99.9 of each server."""
    text = (REPORTS / f"{page}.html").read_text(encoding="utf-8")
    head, *rows = text.split("<h2>All numbers</h2>")[1].split("</table>")[0].split("<tr")[1:]
    columns = re.findall(r"<th>(.*?)</th>", head)[1:]
    servers = [dict(zip(columns, re.findall(r"<td[^>]*>(.*?)</td>", row))) for row in rows]
    return [(with_range(cells["Latency p50"]), with_range(cells["Latency p99.9"])) for cells in servers]


def table() -> str:
    lines = [TABLE_HEAD, "|---|---|---|---|---|\n"]
    for title, page, _ in (cell for row in PROFILES for cell in row):
        medians, tails = zip(*latencies(page))
        lines.append(f"| {' | '.join([title, *medians, *tails])} |\n")
    return "".join(lines)


def image() -> str:
    row_height = TITLE_HEIGHT + CHART_HEIGHT
    width, height = CHART_WIDTH * len(ROWS[0]), LEGEND_HEIGHT + row_height * len(ROWS)
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" role="img">',
        f'<style>{STYLE}</style><rect width="{width}" height="{height}" fill="#fff"/>',
    ]
    for number, (colour, name) in enumerate(LEGEND):
        left = 58 + 240 * number
        parts.append(f'<rect class="area {colour}" x="{left}" y="14" width="14" height="14"/>')
        parts.append(f'<text class="title" x="{left + 22}" y="26">{name}</text>')
    for row, charts in enumerate(ROWS):
        for column, (title, page, load) in enumerate(charts):
            pace, elements = percentiles(page, load)
            left, top = CHART_WIDTH * column, LEGEND_HEIGHT + row_height * row + TITLE_HEIGHT
            parts.append(f'<g transform="translate({left} {top})">')
            parts.append(f'<text class="title" x="58" y="-36">{title}, {pace}</text>')
            for number, (median, tail) in enumerate(latencies(page)):
                base = 16 * number - 18
                parts.append(f'<rect class="area c{number}" x="58" y="{base - 9}" width="9" height="9"/>')
                parts.append(f'<text x="74" y="{base}">median {median} ms, p99.9 {tail} ms</text>')
            parts.append(f"{elements}</g>")
    return "\n".join([*parts, "</svg>\n"])


def main() -> None:
    readme = ROOT / "README.md"
    before, rest = readme.read_text(encoding="utf-8").split(TABLE_HEAD)
    readme.write_text(before + table() + rest[rest.index("\n\n") + 1 :], encoding="utf-8")
    (REPORTS / "headline.svg").write_text(image(), encoding="utf-8")


if __name__ == "__main__":
    main()
