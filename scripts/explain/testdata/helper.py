"""What the nodes of this directory share: Maelstrom's protocol, without a mistake.

Each request gets a thread. One lock lets a single handler run at a time, and a handler releases
it only while it waits.
"""

import itertools
import json
import sys
import threading
import time
from collections.abc import Callable

Handler = Callable[[dict], dict | None]

# With this argument, a node applies the advice that the bench gives it, and changes nothing else.
FOLLOWS_ADVICE = "--follow-advice" in sys.argv


class Error(Exception):
    """An error reply. If a handler lets it pass, the client gets it."""

    def __init__(self, code: int, text: str) -> None:
        self.code, self.text = code, text


class Node:
    def __init__(self) -> None:
        self.id = ""
        self.peers: list[str] = []
        self.handlers: dict[str, Handler] = {"init": self.init}
        self.msg_ids = itertools.count(1)
        self.replies: dict[int, dict] = {}
        self.lock = threading.Condition()

    def init(self, body: dict) -> None:
        self.id = body["node_id"]
        self.peers = [name for name in body["node_ids"] if name != self.id]
        with self.lock:
            self.lock.notify_all()

    def on(self, handler: Handler) -> Handler:
        """Handle the type that the function is named after. It returns the fields of the reply."""
        self.handlers[handler.__name__] = handler
        return handler

    def repeat(self, task: Callable[[], None]) -> None:
        """Run the function five times a second."""
        def loop() -> None:
            while True:
                time.sleep(0.2)
                with self.lock:
                    task()
        threading.Thread(target=loop, daemon=True).start()

    def spawn(self, task: Callable[..., object], *args: object) -> None:
        """Run the function in the background, under the lock as a handler is."""
        def locked() -> None:
            with self.lock:
                task(*args)
        threading.Thread(target=locked, daemon=True).start()

    def pause(self, seconds: float) -> None:
        """Let other handlers run for some time."""
        self.lock.wait_for(lambda: False, seconds)

    def send(self, dest: str, body: dict) -> None:
        print(json.dumps({"src": self.id, "dest": dest, "body": body}), flush=True)

    def call(self, dest: str, body: dict) -> dict:
        """Send a request and wait for its reply."""
        msg_id = next(self.msg_ids)
        self.send(dest, {**body, "msg_id": msg_id})
        self.lock.wait_for(lambda: msg_id in self.replies)
        reply = self.replies.pop(msg_id)
        if reply["type"] == "error":
            raise Error(reply["code"], reply.get("text", ""))
        return reply

    def retry(self, dest: str, body: dict) -> None:
        """Send a request twice a second, until any attempt has a reply."""
        msg_id = next(self.msg_ids)
        while msg_id not in self.replies:
            self.send(dest, {**body, "msg_id": msg_id})
            self.lock.wait_for(lambda: msg_id in self.replies, 0.5)

    def read(self, service: str, key: str, default: object) -> object:
        try:
            return self.call(service, {"type": "read", "key": key})["value"]
        except Error as error:
            if error.code != 20:
                raise
            return default

    def write(self, service: str, key: str, value: object) -> None:
        self.call(service, {"type": "write", "key": key, "value": value})

    def cas(self, service: str, key: str, old: object, new: object) -> bool:
        """Replace old by new, or create the key. The result is False if it has another value."""
        try:
            self.call(service, {"type": "cas", "key": key, "from": old, "to": new,
                                "create_if_not_exists": True})
        except Error as error:
            if error.code != 22:
                raise
            return False
        return True

    def refresh(self) -> None:
        """Write a new value to seq-kv, after which this node's next read is not stale."""
        self.write("seq-kv", "refresh", f"{self.id}-{next(self.msg_ids)}")

    def handle(self, message: dict) -> None:
        body = message["body"]
        with self.lock:
            # After a restart, requests can precede init.
            self.lock.wait_for(lambda: self.id or body["type"] == "init")
            try:
                if body["type"] not in self.handlers:
                    raise Error(10, "unknown type")
                reply = {"type": body["type"] + "_ok", **(self.handlers[body["type"]](body) or {})}
            except Error as error:
                reply = {"type": "error", "code": error.code, "text": error.text}
            if "msg_id" in body:
                self.send(message["src"], {**reply, "in_reply_to": body["msg_id"]})

    def run(self, threads: bool = True) -> None:
        for line in sys.stdin:
            message = json.loads(line)
            if "in_reply_to" in message["body"]:
                with self.lock:
                    self.replies[message["body"]["in_reply_to"]] = message["body"]
                    self.lock.notify_all()
            elif threads:
                threading.Thread(target=self.handle, args=[message], daemon=True).start()
            else:
                self.handle(message)
