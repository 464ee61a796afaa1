"""What a server has answered as text that people read, and where two servers differ."""
import fnmatch
import json
import pathlib
import re

HERE = pathlib.Path(__file__).parent
RECORDING = HERE / "kafka.answers"
DIFFERENCES = HERE / "differences.md"


def ranges(versions):
    """4-7, 9"""
    found = []
    for version in sorted(versions):
        if found and found[-1][1] == version - 1:
            found[-1][1] = version
        else:
            found.append([version, version])
    return ", ".join(str(first) if first == last else f"{first}-{last}" for first, last in found)


def from_ranges(text):
    for part in text.split(", "):
        first, _, last = part.partition("-")
        yield from range(int(first), int(last or first) + 1)


def by_value(answers):
    """{(field, value): versions} of one step's {(API, version): {field: value}}."""
    found = {}
    for (_, version), answer in sorted(answers.items(), reverse=True):
        for field, value in answer.items():
            found.setdefault((field, json.dumps(value)), set()).add(version)
    return found


def write(answers, title):
    lines, story_before = [f"# {title}"], None
    for (story, fact), of_step in answers.items():
        if story != story_before:
            lines += ["", f"== {story}"]
            story_before = story
        versions = {version for _, version in of_step}
        lines.append(f"-- {fact}: {next(iter(of_step))[0]} {ranges(versions)}")
        for (field, value), found in by_value(of_step).items():
            lines.append(f"{field} = {value}" + (f"  ({ranges(found)})" if found != versions else ""))
    RECORDING.write_text("\n".join(lines) + "\n")


def read():
    answers, story = {}, None
    for line in RECORDING.read_text().splitlines():
        if line.startswith("== "):
            story = line[3:]
        elif found := re.fullmatch(r"-- (.*): (\w+) ([\d, -]+)", line):
            api, versions = found[2], list(from_ranges(found[3]))
            of_step = answers[story, found[1]] = {(api, version): {} for version in versions}
        elif found := re.fullmatch(r"(.+?) = (.*?)(?:  \(([\d, -]+)\))?", line):
            for version in from_ranges(found[3]) if found[3] else versions:
                of_step[api, version][found[1]] = json.loads(found[2])
    return answers


def compared(their, our):
    """{field: (their value, our value)} where two answers differ. What one side lacks is told once, not field by field."""
    found = {}

    def has(side, path):
        return any(field == path or field.startswith(path + ".") for field in side)
    for field in their | our:
        if field in their and field in our:
            if their[field] != our[field]:
                found[field] = json.dumps(their[field]), json.dumps(our[field])
            continue
        side, other = (their, our) if field in their else (our, their)
        if has(other, field):
            continue  # It is empty on this side, and what the other one has in it is told of.
        parts = field.split(".")
        path = next(path for path in (".".join(parts[:end]) for end in range(1, len(parts) + 1)) if not has(other, path))
        value = json.dumps(side[path]) if path in side else "there"
        found[path] = (value, "not there") if side is their else ("not there", value)
    return found


def differences(theirs, ours):
    """Rows (API, versions, story: fact, field, their value, our value)."""
    rows = []
    for step in theirs | ours:
        found = {}
        for key in theirs.get(step, {}) | ours.get(step, {}):
            their, our = theirs.get(step, {}).get(key), ours.get(step, {}).get(key)
            if their is None or our is None:
                parts = {"the whole answer": ("not there" if their is None else "there", "not there" if our is None else "there")}
            else:
                parts = compared(their, our)
            for field, pair in parts.items():
                found.setdefault((field, *pair), []).append(key)
        for (field, *pair), keys in found.items():
            rows.append((keys[0][0], ranges(version for _, version in keys), ": ".join(step), field, *pair))
    return rows


def fits(value, cell):
    """`cell` is one pattern or several, with commas between them."""
    return any(fnmatch.fnmatchcase(value, pattern.replace("[", "[[]")) for pattern in cell.split(", "))


class Explained:
    """The table of differences that are meant."""

    def __init__(self):
        rows = [line.strip("|").split("|") for line in DIFFERENCES.read_text().splitlines() if line.startswith("| ")]
        self.rows = [[cell.strip().strip("`") for cell in row] for row in rows[1:]]
        self.met = set()

    def is_meant(self, difference):
        api, _, step, field, theirs, ours = difference
        is_error = field.endswith("ErrorCode")
        for number, (an_api, a_step, a_field, their, our, _) in enumerate(self.rows):
            is_of_row = fits(api, an_api) and fits(step, a_step) and fits(field, a_field)
            # A row for all of an answer says which errors; what else differs follows from them.
            if is_of_row and (a_field == "*" and not is_error or fits(theirs, their) and fits(ours, our)):
                self.met.add(number)
                return True
        return False

    def not_met(self):
        """Rows that explain nothing any more."""
        return [" | ".join(row) for number, row in enumerate(self.rows) if number not in self.met]


def report(rows):
    """What is to be done: a difference is a fault, or has its reason in the table; a reason without a difference goes."""
    explained = Explained()
    found = ["{} {} | {} | {}: Kafka {}, clouduler {}".format(*row) for row in rows if not explained.is_meant(row)]
    return "\n".join(found + [f"differences.md explains what is not so: {row}" for row in explained.not_met()])
