"""Derives mutants from a Raft in Python. Each has one small change that nobody has chosen."""

import ast
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Iterable, Iterator, Union

Code = Union[ast.stmt, ast.expr]

OFF_BY_ONE: dict[type[ast.cmpop], ast.cmpop] = {
    ast.Lt: ast.LtE(), ast.LtE: ast.Lt(), ast.Gt: ast.GtE(), ast.GtE: ast.Gt(),
}


@dataclass
class Mutant:
    """A changed program. Its name stays the same when other lines of the program change."""

    name: str
    file: str
    function: str
    source: str


def mutants_of(path: Path) -> list[Mutant]:
    """Return the mutants of all methods of a program, apart from the constructors."""
    source = path.read_text()
    found: list[Mutant] = []
    seen: Counter[str] = Counter()
    for method in methods(ast.parse(source)):
        for code in correct_code(method):
            for change, replacement in changes(code):
                name = f"{path.name}: {method.name}: {change}"
                seen[name] += 1
                if seen[name] > 1:
                    name += f" ({seen[name]})"
                changed = replace(source, code, replacement)
                found.append(Mutant(name, path.name, method.name, changed))
    return found


def methods(module: ast.Module) -> list[ast.FunctionDef]:
    """Return the methods other than constructors and those that only a planted bug calls."""
    def attributes(code: Iterable[ast.AST]) -> set[str]:
        return {c.attr for c in code if isinstance(c, ast.Attribute)}

    skipped = {"__init__"} | attributes(ast.walk(module)) - attributes(correct_code(module))
    members = [m for c in module.body if isinstance(c, ast.ClassDef) for m in c.body]
    return [m for m in members if isinstance(m, ast.FunctionDef) and m.name not in skipped]


def correct_code(parent: ast.AST) -> Iterator[Code]:
    """Yield the statements and expressions that run without --bug."""
    children = list(ast.iter_child_nodes(parent))
    if isinstance(parent, ast.If):
        test = ast.unparse(parent.test)
        if test.startswith("self.bug ==") and " or " not in test:
            children = list(parent.orelse)
        elif test.startswith("self.bug !="):
            children = list(parent.body)
    for child in children:
        if isinstance(child, (ast.stmt, ast.expr)) and not is_dropped_anyway(child, parent):
            yield child
        yield from correct_code(child)


def is_dropped_anyway(code: Code, parent: ast.AST) -> bool:
    """Report whether the change to a negation equals one to the conjunction around it."""
    is_conjunction = isinstance(parent, ast.BoolOp) and isinstance(parent.op, ast.And)
    return is_conjunction and isinstance(code, ast.UnaryOp)


def changes(code: Code) -> Iterator[tuple[str, str]]:
    """Yield a description of each change to a piece of code, and the code that replaces it."""
    if isinstance(code, ast.Expr) and isinstance(code.value, ast.Call):
        yield f"no call of {ast.unparse(code.value.func)}", "pass"
    elif isinstance(code, (ast.Assign, ast.AugAssign)):
        target = ast.unparse(code.targets[0] if isinstance(code, ast.Assign) else code.target)
        if "self." in target:
            yield f"no assignment to {target.strip('()')}", "pass"
    elif isinstance(code, ast.Compare) and type(code.ops[0]) in OFF_BY_ONE:
        operators = [OFF_BY_ONE[type(code.ops[0])], *code.ops[1:]]
        moved = ast.unparse(ast.Compare(code.left, operators, code.comparators))
        yield moved, f"({moved})"
    elif isinstance(code, ast.BoolOp) and "self.bug" not in ast.unparse(code):
        for operand in code.values:
            others = ast.BoolOp(code.op, [v for v in code.values if v is not operand])
            yield f"no condition {ast.unparse(operand)}", f"({ast.unparse(others)})"
    elif isinstance(code, ast.UnaryOp) and isinstance(code.op, ast.Not):
        yield f"no condition {ast.unparse(code)}", "True"
    elif isinstance(code, ast.Call) and ast.unparse(code.func) in ("min", "max", "dict"):
        last = ast.unparse(code.args[-1])
        yield f"no {ast.unparse(code.func)} around {last}", f"({last})"


def replace(source: str, code: Code, replacement: str) -> str:
    lines = source.encode().splitlines(keepends=True)  # the offsets count bytes
    assert code.end_lineno is not None
    before = b"".join(lines[:code.lineno - 1]) + lines[code.lineno - 1][:code.col_offset]
    after = lines[code.end_lineno - 1][code.end_col_offset:] + b"".join(lines[code.end_lineno:])
    return before.decode() + replacement + after.decode()
