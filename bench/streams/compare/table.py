"""The table of docs/reference/benchmarks.md, made of the samples that run.py wrote with --json."""
import re
import statistics

from figures import Figure, Sample, short, spread

BEGIN, END = "<!-- measured: begin -->\n", "<!-- measured: end -->\n"


def figure_of(stored):
    samples = {name: [Sample(**sample) for sample in found]
               for name, found in stored["samples"].items()}
    fields = {key: value for key, value in stored.items() if key != "group"}
    return Figure(**(fields | {"samples": samples}))


def cell(name, samples, unit):
    text = f"{short(statistics.median(s.rate for s in samples))} {unit}"
    if "p99 us" in samples[0].extra:
        text += f", p99 {short(statistics.median(s.extra['p99 us'] for s in samples) / 1000)} ms"
    return text if name == "clouduler" else f"{name}: {text}"


def markdown(figures):
    lines = ["| Workload | Result | Compared with | Ratio |", "|---|---|---|---|"]
    for figure in figures:
        own, *others = (cell(name, figure.samples[name], figure.unit)
                        for name in sorted(figure.samples, key=lambda name: name == "cat"))
        ratio = spread(figure.ratios) if figure.ratios else ""
        what = re.sub(r"\b(1 \w+)\(s\)", r"\1", figure.what).replace("(s)", "s")
        lines.append(f"| {what} | {own} | {'; '.join(others)} | {ratio} |")
    return "\n".join(lines) + "\n"


def rewrite(path, figures):
    """Puts the table between the two marks of the page."""
    page = path.read_text()
    before, rest = page.split(BEGIN)
    _, after = rest.split(END)
    path.write_text(before + BEGIN + "\n" + markdown(figures) + "\n" + END + after)
