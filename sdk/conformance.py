"""conformance.py COMMAND...: plays the node against an SDK's scripted agent."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

COMMAND = sys.argv[1:]
MAX_LINE = 1 << 20
HUNG = 120  # seconds


class Program:
    def __init__(self, process: "subprocess.Popen[bytes]", stderr: Path) -> None:
        assert process.stdin and process.stdout
        self.process, self.stdin, self.stdout, self.stderr = process, process.stdin, process.stdout, stderr

    def send(self, **line: Any) -> None:
        self.write(json.dumps(line))

    def write(self, text: str) -> None:
        self.stdin.write(text.encode() + b"\n")
        self.stdin.flush()

    def turn(self, run: str, *steps: list[Any]) -> None:
        self.send(type="turn", run=run, events=[{"data": {"steps": steps}}])

    def read(self) -> Any:
        line = self.stdout.readline()
        assert 0 < len(line) <= MAX_LINE + 1, f"a line of {len(line)} bytes; stderr has: {self.stderr.read_text()}"
        return json.loads(line.decode())

    def end(self, code: int = 0) -> str:
        """Close stdin, expect no further line, and return stderr."""
        self.stdin.close()
        got = self.stdout.read(), self.process.wait()
        assert got == (b"", code), f"{got}; stderr has: {self.stderr.read_text()}"
        return self.stderr.read_text()


@contextlib.contextmanager
def program(*, under_node: bool = True, **env: str) -> Iterator[Program]:
    """Start the agent on three pipes, as a node does."""
    env = {**os.environ, **env, **({"SEAT_STDIO": "exec"} if under_node else {})}
    with (
        tempfile.NamedTemporaryFile("ab") as stderr,
        subprocess.Popen(COMMAND, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr, env=env) as process,
    ):
        watchdog = threading.Timer(HUNG, process.kill)
        watchdog.start()
        try:
            yield Program(process, Path(stderr.name))
        finally:
            watchdog.cancel()
            process.kill()


class Conformance(unittest.TestCase):
    maxDiff = None

    def test_transcripts(self) -> None:
        files = sorted(Path(__file__).with_name("transcripts").glob("*.txt"))
        self.assertTrue(files)
        for file in files:
            with self.subTest(file.name), program() as p:
                for line in file.read_text("utf-8").split("\n"):
                    if line.startswith(">"):
                        p.write(line[2:])
                    elif line.startswith("<"):
                        self.assertEqual(p.read(), json.loads(line[2:]))
                p.end()

    def test_stray_output_goes_to_stderr(self) -> None:
        for under_node in (True, False):
            with self.subTest(under_node=under_node), program(under_node=under_node, BANNER="1" * under_node) as p:
                p.turn("A", ["noise"])  # its child reads stdin to the end
                self.assertEqual(p.read(), {"type": "done", "run": "A", "reply": []})
                stderr = p.end()
                for noise in ["from print", "from descriptor 1", "from a child .", *["while loading"] * under_node]:
                    self.assertIn("noise " + noise, stderr)

    def test_speaks_over_sockets_and_files(self) -> None:
        turn = json.dumps({"type": "turn", "events": [{"data": {"steps": [["reply", 1]]}}]}).encode()  # no newline
        ours, theirs = socket.socketpair()
        with ours, theirs, tempfile.TemporaryFile() as stdin:
            stdin.write(turn)
            stdin.seek(0)
            subprocess.run(COMMAND, stdin=stdin, stdout=theirs.fileno(), timeout=HUNG, check=True)
            self.assertEqual(json.loads(ours.recv(MAX_LINE)), {"type": "done", "reply": [1]})

    def test_a_turn_by_hand_ends_without_results(self) -> None:
        with program(under_node=False) as p:
            p.turn("A", ["try", "first", {}], ["try", "second", {}])
            self.assertEqual(p.read()["tool"], "first")
            p.stdin.close()
            first, second = p.read()["reply"]
            self.assertIn("stdin ended", first)
            self.assertIn("was not called", second)
            p.end()

    def test_what_cannot_be_written_costs_only_its_turn(self) -> None:
        big = "🙂\x01" * (MAX_LINE // 8)
        with program() as p:
            p.turn("A", ["reply", big])
            self.assertIn("the limit is 1048576", p.read()["why"])
            p.turn("B", ["circular"])
            self.assertIn("ircular", p.read()["why"])
            p.turn("C", ["try", "send", {"data": big}], ["try", "", {}], ["try", "é" * 65, {}])
            self.assertEqual([("limit is" in e, "128 bytes" in e) for e in p.read()["reply"]], [(1, 0), (0, 1), (0, 1)])
            p.turn("D", ["text", 7])
            self.assertIn("TypeError", p.read()["why"])
            p.turn("E", ["did", {"account": big}])
            self.assertEqual(p.read()["type"], "failed")
            p.turn("F", ["text", "x" + big], ["text", ""], ["reply", "\ud83d"])
            text = ""
            while (line := p.read())["type"] == "text":
                self.assertTrue(line["text"].encode())  # no piece is empty or ends in half a character
                text += line["text"]
            self.assertTrue(text == "x" + big)
            self.assertEqual(line["reply"], ["\ud83d"])
            p.end()

    def test_nothing_is_written_for_a_turn_that_is_over(self) -> None:
        with program() as p:
            p.turn("A", ["keep"])
            p.read()
            p.turn("B", ["late"])
            self.assertIn("the turn is over", p.read()["reply"][0])
            p.end()

    def test_ignores_what_it_does_not_know(self) -> None:
        with program() as p:
            p.send(type="news")
            p.send(type="cancel", run="gone")
            p.send(type="result", id="99", ok=True)
            event = {"data": {"steps": []}, "new": 1, "attachments": [{"name": "a", "type": "b", "bytes": 0, "new": 1}]}
            p.send(type="turn", events=[event], before=[{"tool": "a", "outcome": "made", "new": 1}], new=1)
            self.assertEqual(p.read(), {"type": "done", "reply": []})
            p.end()

    def test_calls_of_one_turn_wait_in_the_program(self) -> None:
        with program() as p:
            p.turn("A", ["together", 1100])
            call = p.read()
            p.turn("B")
            self.assertEqual(p.read()["run"], "B")  # so no second call was written
            while call["type"] == "call":
                p.send(type="result", run="A", id=call["id"], ok=True, value=call["args"]["n"])
                call = p.read()
            self.assertEqual(call["reply"], list(range(1100)))
            p.end()

    def test_many_turns_at_once(self) -> None:
        with program() as p:
            for n in range(200):
                p.turn(str(n), ["call", "echo", {}])
            for call in reversed([p.read() for _ in range(200)]):
                p.send(type="result", run=call["run"], id=call["id"], ok=True, value=call["run"])
                self.assertEqual(p.read(), {"type": "done", "run": call["run"], "reply": [call["run"]]})
            p.end()

    def test_cancel_right_behind_the_turn(self) -> None:
        with program() as p:
            turn = {"type": "turn", "run": "A", "events": [{"data": {"steps": [["wait"]]}}]}
            p.write(json.dumps(turn) + '\n{"type":"cancel","run":"A"}')
            self.assertEqual(p.read(), {"type": "failed", "run": "A", "why": "cancelled"})
            p.end()

    def test_the_agent_cleans_up_before_its_turn_ends(self) -> None:
        for how in ("cancel", "fenced", "SIGTERM"):
            with self.subTest(how), program() as p:
                p.turn("A", ["text", "begun"], ["wait"])
                p.read()
                if how == "SIGTERM":
                    p.process.terminate()
                else:
                    p.send(type=how, run="A")
                if how == "cancel":
                    self.assertEqual(p.read()["why"], "cancelled")
                else:
                    p.process.wait()  # although stdin is open
                self.assertIn("cleaned up", p.stderr.read_text())
                p.end(143 if how == "SIGTERM" else 0)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
