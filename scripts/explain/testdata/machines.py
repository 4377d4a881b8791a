"""The workloads as functions of one state, without a mistake. A node decides where that lives."""

import copy
from collections.abc import Callable

from helper import Error, Node

# A machine changes the state, which is JSON, and returns the fields of the reply.
Machine = Callable[[dict, dict], dict | None]


def broadcast(state: dict, body: dict) -> None:
    state["elements"] = sorted({*state.get("elements", []), body["message"]})


def add(state: dict, body: dict) -> None:
    state["elements"] = sorted({*state.get("elements", []), body["element"]})


def read(state: dict, body: dict) -> dict:
    if str(body["key"]) not in state:
        raise Error(20, "no such key")
    return {"value": state[str(body["key"])]}


def write(state: dict, body: dict) -> None:
    state[str(body["key"])] = body["value"]


def cas(state: dict, body: dict) -> None:
    if read(state, body)["value"] != body["from"]:
        raise Error(22, "another value")
    state[str(body["key"])] = body["to"]


def generate(state: dict, body: dict) -> dict:
    state["last"] = state.get("last", 0) + 1
    return {"id": state["last"]}


def txn(state: dict, body: dict) -> dict:
    done = []
    for f, key, value in body["txn"]:
        if f == "r":
            value = state.get(str(key))
        else:
            state[str(key)] = value if f == "w" else state.get(str(key), []) + [value]
        done.append([f, key, value])
    return {"txn": done}


def send(state: dict, body: dict) -> dict:
    log = state.setdefault("log-" + body["key"], [])
    log.append(body["msg"])
    return {"offset": len(log) - 1}


def poll(state: dict, body: dict) -> dict:
    msgs = {key: list(enumerate(state.get("log-" + key, [])))[start:]
            for key, start in body["offsets"].items()}
    return {"msgs": {key: pairs for key, pairs in msgs.items() if pairs}}


def commit_offsets(state: dict, body: dict) -> None:
    for key, offset in body["offsets"].items():
        state["commit-" + key] = max(offset, state.get("commit-" + key, 0))


def list_committed_offsets(state: dict, body: dict) -> dict:
    keys = [key for key in body["keys"] if "commit-" + key in state]
    return {"offsets": {key: state["commit-" + key] for key in keys}}


def serve(node: Node, execute: Callable[[Machine, dict], dict | None]) -> None:
    """Pass the requests of all workloads but the counters to execute, each with its machine."""
    elements_field = "value"

    def read_any(state: dict, body: dict) -> dict:
        return read(state, body) if "key" in body else {elements_field: state.get("elements", [])}

    @node.on
    def topology(body: dict) -> None:
        nonlocal elements_field
        elements_field = "messages"  # only broadcast has a topology

    machines: dict[str, Machine] = {"read": read_any}
    for machine in (broadcast, add, write, cas, generate, txn,
                    send, poll, commit_offsets, list_committed_offsets):
        machines[machine.__name__] = machine
    for kind in machines:
        node.handlers[kind] = lambda body: execute(machines[body["type"]], body)


def serve_from_memory(node: Node) -> dict:
    """Serve from the state that is returned."""
    state: dict = {}
    serve(node, lambda machine, body: machine(state, body))
    return state


def serve_from_service(node: Node, service: str, store: Callable[[dict, dict], bool]) -> None:
    """Keep the state in the key "root". store gets the old and the new one; False retries."""
    def execute(machine: Machine, body: dict) -> dict | None:
        while True:
            old = node.read(service, "root", {})
            new = copy.deepcopy(old)
            reply = machine(new, body)
            if new == old or store(old, new):
                return reply
    serve(node, execute)
