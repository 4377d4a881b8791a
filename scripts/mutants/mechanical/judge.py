#!/usr/bin/env python3
"""Judges the course by the mechanical mutants of its solutions, raft.py and snapshots.py.

A mutant must fail a stage, unless survivors.txt gives a reason why it passes. Its hint must be
about the method that was changed, as hints.txt says. Run this from the root of the repository.
"""

import argparse
import os
import random
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator, Optional

import grades
from grades import Failure
from mutants import Mutant, mutants_of

HERE = Path(__file__).parent

# A mistake in these methods of snapshots.py shows only after a snapshot.
ABOUT_SNAPSHOTS = {
    "rewrite_journal", "discard_up_to", "install_snapshot", "on_install_snapshot", "install",
}


def read_list(path: Path) -> dict[str, str]:
    """Read a file in which each key has a line, and an indented value follows one or more keys."""
    values: dict[str, str] = {}
    keys: list[str] = []
    for line in path.read_text().splitlines():
        if line.startswith(" "):
            values.update({key: f"{values[key]} {line.strip()}".strip() for key in keys})
        elif line and not line.startswith("#"):
            keys = [key for key in keys if not values[key]] + [line]
            values[line] = ""
    return values


SURVIVORS = read_list(HERE / "survivors.txt")
METHODS_BY_HINT = read_list(HERE / "hints.txt")


def objections(mutant: Mutant, failure: Optional[Failure]) -> Iterator[str]:
    if failure is None:
        if not SURVIVORS.get(mutant.name):
            yield "survivors.txt has no reason for it"
        return
    if failure.is_busy:
        yield "the machine was too busy for a grade"
    if mutant.name in SURVIVORS:
        yield "survivors.txt still lists it"
    fitting = tuple(
        hint for hint, names in METHODS_BY_HINT.items() if {mutant.function, "*"} & {*names.split()}
    )
    for hint in failure.hints:
        if not hint.startswith(fitting):
            yield f"this hint points elsewhere: {hint}"
    if mutant.function in ABOUT_SNAPSHOTS and failure.story:
        if not re.search("snapshot", failure.story):
            yield "its story mentions no snapshot"


def judge(bench: Path, mutants: list[Mutant]) -> Iterator[tuple[Mutant, Optional[Failure]]]:
    """Grade several mutants at a time, because a test on the wall clock mostly waits."""
    def grade(mutant: Mutant) -> Optional[Failure]:
        return grades.grade(bench, mutant.file, mutant.source)

    disturbed = []
    with ThreadPoolExecutor((os.cpu_count() or 1) + 1) as pool:
        for mutant, failure in zip(mutants, pool.map(grade, mutants)):
            if failure and failure.is_busy:
                disturbed.append(mutant)
            else:
                yield mutant, failure
    for mutant in disturbed:
        yield mutant, grade(mutant)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bench", type=Path, default="bin/maelraft", help="the maelraft program")
    parser.add_argument("--only", default="", metavar="TEXT", help="mutants with this in the name")
    parser.add_argument("--sample", type=int, metavar="N", help="only N mutants, drawn by --seed")
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    mutants = [m for file in grades.STAGES for m in mutants_of(grades.SOLUTIONS / file)]
    unknown = set(SURVIVORS) - {m.name for m in mutants}
    chosen = [m for m in mutants if args.only in m.name]
    if unknown or not chosen:
        sys.exit(f"no mutant has the name {min(unknown, default=args.only)!r}")
    if args.sample:
        chosen = random.Random(args.seed).sample(chosen, min(args.sample, len(chosen)))
    passed = wrong = 0
    for mutant, failure in judge(args.bench.resolve(), chosen):
        print(f"{mutant.name}\n    {failure.finding if failure else 'passes'}", flush=True)
        for objection in objections(mutant, failure):
            print(f"    UNEXPECTED: {objection}", flush=True)
            wrong += 1
        passed += failure is None
    print(f"{passed} of {len(chosen)} mutants pass the course; {wrong} results are unexpected")
    sys.exit(wrong > 0)


if __name__ == "__main__":
    main()
