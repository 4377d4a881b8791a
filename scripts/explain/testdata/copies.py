"""Sends updates to the peers in the background."""

from helper import Node


class Copies:
    """Sends each update at most so many times, or until it is acknowledged if tries is None."""

    def __init__(self, node: Node, tries: int | None) -> None:
        self.node, self.tries = node, tries
        self.pending: dict[int, tuple[str, dict, int]] = {}
        node.repeat(self.resend)

    def share(self, body: dict) -> None:
        for peer in self.node.peers:
            self.send(next(self.node.msg_ids), peer, body, 0)

    def send(self, msg_id: int, peer: str, body: dict, tried: int) -> None:
        self.node.send(peer, {**body, "msg_id": msg_id})
        self.pending[msg_id] = (peer, body, tried + 1)

    def resend(self) -> None:
        pending, self.pending = self.pending, {}
        for msg_id, (peer, body, tried) in pending.items():
            if msg_id not in self.node.replies and tried != self.tries:
                self.send(msg_id, peer, body, tried)
