#!/usr/bin/env python3
"""Judges the stage raft-snapshots by the mechanical mutants of its solution, snapshots.py.

A mutant must fail the stage, unless survivors.txt gives a reason why it cannot. Its hint must be
about the method that was changed, as hints.txt says. Run this from the root of the repository.
"""

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from mutants import Mutant, mutants_of

HERE = Path(__file__).parent
SOLUTION = Path("maelstrom/workbench/testdata/raft/snapshots.py")
STAGE = "raft-snapshots"


@dataclass
class Grade:
    is_passed: bool
    finding: str
    hints: list[str]


def grade(bench: Path, mutant: Mutant) -> Grade:
    with tempfile.TemporaryDirectory() as work:
        shutil.copy(SOLUTION.with_name("raft.py"), work)
        Path(work, SOLUTION.name).write_text(mutant.source)
        command = [str(bench), "test", "--json", "--challenge", STAGE, "--bin", sys.executable]
        run = subprocess.run(
            [*command, "--", "-S", SOLUTION.name], cwd=work, capture_output=True, text=True)
    if run.returncode not in (0, 1):
        sys.exit(f"{mutant.name}: no grade, and exit code {run.returncode}\n{run.stderr}")
    stage = json.loads(run.stdout)["stages"][0]
    missed = [check for check in stage["checks"] if not check["passed"]]
    finding = stage["search"].get("reason") or "".join(check["name"] for check in missed[:1])
    hints = [h for h in stage.get("hints") or [] if not h.startswith("Start with the first")]
    return Grade(stage["passed"], finding.partition("\n")[0], hints)


def read_list(path: Path) -> dict[str, str]:
    """Read a file in which each key has a line, and its value is indented on the next ones."""
    values: dict[str, str] = {}
    key = ""
    for line in path.read_text().splitlines():
        if line.startswith(" "):
            values[key] = f"{values[key]} {line.strip()}".strip()
        elif line and not line.startswith("#"):
            key, values[line] = line, ""
    return values


def objections(
    mutant: Mutant, got: Grade, survivors: dict[str, str], methods_by_hint: dict[str, str],
) -> list[str]:
    if got.is_passed != bool(survivors.get(mutant.name)):
        return ["survivors.txt " + ("has no reason for it" if got.is_passed else "still lists it")]
    fitting = tuple(
        hint for hint, names in methods_by_hint.items() if {mutant.function, "*"} & {*names.split()}
    )
    return [f"this hint points elsewhere: {h}" for h in got.hints if not h.startswith(fitting)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bench", type=Path, default="bin/maelraft", help="the maelraft program")
    parser.add_argument("--only", default="", metavar="TEXT", help="mutants with this in the name")
    args = parser.parse_args()
    survivors, methods_by_hint = read_list(HERE / "survivors.txt"), read_list(HERE / "hints.txt")
    mutants = mutants_of(SOLUTION.read_text())
    unknown = set(survivors) - {m.name for m in mutants}
    chosen = [m for m in mutants if args.only in m.name]
    if unknown or not chosen:
        sys.exit(f"no mutant has the name {min(unknown, default=args.only)!r}")
    passed = wrong = 0
    for mutant in chosen:
        got = grade(args.bench.resolve(), mutant)
        print(f"{mutant.name}\n    {'passes' if got.is_passed else got.finding}", flush=True)
        for objection in objections(mutant, got, survivors, methods_by_hint):
            print(f"    UNEXPECTED: {objection}", flush=True)
            wrong += 1
        passed += got.is_passed
    print(f"{passed} of {len(chosen)} mutants pass {STAGE}; {wrong} results are unexpected")
    sys.exit(wrong > 0)


if __name__ == "__main__":
    main()
