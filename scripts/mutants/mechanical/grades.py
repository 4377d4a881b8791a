"""Grades a mutant with the stages of the course that apply to its file.

snapshots.py builds on raft.py, so the sixth stage applies to both.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Optional

SOLUTIONS = Path("docs/course/solutions")
RAFT, SNAPSHOTS = "raft.py", "snapshots.py"

STAGES = {
    RAFT: ["raft-election", "raft-replication", "raft-safety", "raft-persistence", "raft-reads"],
    SNAPSHOTS: ["raft-snapshots"],
}

# The programs that run the code of each file.
PROGRAMS = {RAFT: [RAFT, SNAPSHOTS], SNAPSHOTS: [SNAPSHOTS]}

# This is the search of raft-persistence. It is quicker than the tests on the wall clock, and its
# result is the same on every machine.
SEARCH = ["search", "--seed", "4", "--clusters", "60", "--data-flag=--data-dir"]

# PYTHONUNBUFFERED would hide a missing flush.
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PYTHONUNBUFFERED"}

INVALID, BUSY = 1, 2  # exit codes of the bench


@dataclass
class Failure:
    """Why a mutant has failed. Only a search tells a story."""

    finding: str
    story: str = ""
    hints: list[str] = field(default_factory=list)
    is_busy: bool = False


@dataclass
class Submission:
    bench: Path
    program: Path

    def run(self, *args: str) -> tuple[int, Any]:
        """Return the exit code and the JSON document of a command of the bench."""
        node = ["--bin", sys.executable, "--", "-S", str(self.program)]
        run = subprocess.run(
            [str(self.bench), *args, "--json", *node],
            cwd=self.program.parent, env=ENVIRONMENT, capture_output=True, text=True)
        if not run.stdout:
            sys.exit(f"the bench gave no grade, and exit code {run.returncode}\n{run.stderr}")
        return run.returncode, json.loads(run.stdout)

    def search(self) -> Optional[Failure]:
        code, result = self.run(*SEARCH)
        if code != INVALID:
            return None  # the stages also grade a program that cannot be searched
        rule = result["finding"]["rule"]
        findings = json.loads(Path(result["store"], "results.json").read_text())["findings"]
        advice = [f.get("advice") for f in findings if f["subject"].get("name") == rule]
        story = "\n".join([*result["finding"]["story"], result["finding"]["text"]])
        return Failure(f"search: {rule}", story, [hint for hint in advice[:1] if hint])

    def take(self, name: str) -> Optional[Failure]:
        seed = [] if name in STAGES[SNAPSHOTS] else ["--seed", "1"]  # the sixth has its own
        code, result = self.run("test", "--challenge", name, *seed)
        stage = result["stages"][0]
        if stage["passed"]:
            return None
        missed = [check for check in stage["checks"] if not check["passed"]]
        is_found = stage["search"]["status"] == "failed"
        finding = stage["search"]["reason"] if is_found else missed[0]["name"]
        hints = [h for h in stage["hints"] if not h.startswith("Start with the first")]
        story = missed[-1]["found"] if is_found else ""
        return Failure(f"{name}: {finding}", story, hints, code == BUSY)


def grade(bench: Path, file: str, source: str) -> Optional[Failure]:
    """Return how a changed solution fails, or None if it passes all its stages."""
    with tempfile.TemporaryDirectory() as work:
        for solution in STAGES:
            shutil.copy(SOLUTIONS / solution, work)
        Path(work, file).write_text(source)
        failure = Submission(bench, Path(work, RAFT)).search() if file == RAFT else None
        for program in PROGRAMS[file]:
            for stage in STAGES[program]:
                failure = failure or Submission(bench, Path(work, program)).take(stage)
        return failure
