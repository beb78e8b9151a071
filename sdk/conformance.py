"""conformance.py COMMAND...: plays the node against an SDK's scripted agent, over stdio and over WebSockets."""

import base64
import contextlib
import http.client
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from peers import COMMAND, HUNG, MAX_LINE, Connection, Peer, Service, program, service
from websockets.exceptions import ConnectionClosed, InvalidStatus

IS_PYTHON = COMMAND[-1].endswith(".py")
TTL_MS = 200


class Conformance(unittest.TestCase):
    """What holds over both transports."""

    maxDiff = None

    def peer(self, **env: str) -> contextlib.AbstractContextManager[Peer]:
        raise NotImplementedError

    def test_transcripts(self) -> None:
        files = sorted(Path(__file__).with_name("transcripts").glob("*.txt"))
        self.assertTrue(files)
        for file in files:
            with self.subTest(file.name), self.peer() as p:
                for line in file.read_text("utf-8").split("\n"):
                    if line.startswith(">"):
                        p.write(line[2:])
                    elif line.startswith("<"):
                        self.assertEqual(p.read(), json.loads(line[2:]))
                p.end()

    def test_what_cannot_be_written_costs_only_its_turn(self) -> None:
        big = "🙂\x01" * (MAX_LINE // 8)
        with self.peer() as p:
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

    def test_a_failure_says_whether_something_was_too_long(self) -> None:
        big = "🙂\x01" * (MAX_LINE // 8)
        with self.peer() as p:
            p.turn("A", ["reply", big])
            self.assertIs(p.read().get("too_long"), True)
            p.turn("B", ["call", "send", {"data": big}])
            self.assertIs(p.read().get("too_long"), True)
            p.turn("C", ["circular"])
            self.assertNotIn("too_long", p.read())
            p.end()

    def test_nothing_is_written_for_a_turn_that_is_over(self) -> None:
        with self.peer() as p:
            p.turn("A", ["keep"])
            p.read()
            p.turn("B", ["late"])
            self.assertIn("the turn is over", p.read()["reply"][0])
            p.end()

    def test_ignores_what_it_does_not_know(self) -> None:
        with self.peer() as p:
            p.send(type="news")
            p.send(type="cancel", run="gone")
            p.send(type="result", id="99", ok=True)
            event = {"data": {"steps": []}, "new": 1, "attachments": [{"name": "a", "type": "b", "bytes": 0, "new": 1}]}
            p.send(type="turn", events=[event], before=[{"tool": "a", "outcome": "made", "new": 1}], new=1)
            self.assertEqual(p.read(), {"type": "done", "reply": []})
            p.end()

    def test_a_step_runs_only_if_the_record_lacks_its_value(self) -> None:
        with self.peer() as p:
            for value in ({"n": 1}, None):
                p.turn("A", ["step", "ticket", value], ["step", "ticket", "new"])
                p.answer(lookup := p.read(), {})
                self.assertEqual((lookup["tool"], lookup["args"]), ("step", {"name": "ticket"}))
                self.assertEqual(p.read()["text"], "ticket runs")

                p.answer(record := p.read(), {})
                self.assertEqual((record["tool"], record["args"]), ("step", {"name": "ticket", "value": value}))
                p.answer(p.read(), {"value": value})
                self.assertEqual(p.read()["reply"], [value, value])
            p.end()

    def test_with_a_journal_the_prompt_is_the_same_in_every_attempt(self) -> None:
        def line(folder: str, first: str = "", last: str = "") -> str:
            def files(name: str) -> str:
                return f'"attachments":[{{"name":"a","type":"b","path":"{folder}{name}"}}]'

            data = r'{"steps":[["prompt"]],"attempt":1.10,"7":12345678901234567890123,"path":"/a/b","s":"\\\",}]"}'
            resume = f'{{"events":[{{{files("2-é.pdf")}}}],"results":[{{{files("3-c")}}}]}}'
            return f'{{{first}"type":"turn","events":[{{"data":{data},{files("1-a.txt")}}}],"resume":{resume}{last}}}'

        first = '"epoch":2,"attempt":3,"run":"A","traceparent":"00-1",'
        before = ',"before":[{"tool":"a","outcome":"made","args":{"to":["}"]}}]'
        with self.peer() as p:
            p.write(line("/tmp/x/", first, ',"journal":true' + before))
            self.assertEqual(p.read()["reply"], [line("")])

            p.write(without_journal := line("/tmp/x/", first, before))
            self.assertEqual([prompt.strip() for prompt in p.read()["reply"]], [without_journal])
            p.end()

    def test_calls_of_one_turn_wait_in_the_program(self) -> None:
        with self.peer() as p:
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
        with self.peer() as p:
            for n in range(200):
                p.turn(str(n), ["call", "echo", {}])
            for call in reversed([p.read() for _ in range(200)]):
                p.send(type="result", run=call["run"], id=call["id"], ok=True, value=call["run"])
                self.assertEqual(p.read(), {"type": "done", "run": call["run"], "reply": [call["run"]]})
            p.end()

    def test_cancel_right_behind_the_turn(self) -> None:
        with self.peer() as p:
            turn = {"type": "turn", "run": "A", "events": [{"data": {"steps": [["wait"]]}}]}
            p.write(json.dumps(turn) + '\n{"type":"cancel","run":"A"}')
            self.assertEqual(p.read(), {"type": "failed", "run": "A", "why": "cancelled"})
            p.end()

    def test_each_turn_begins_with_the_version(self) -> None:
        about = {"version": "v7", "instructions": "Be brief."}
        with self.peer(AGENT_VERSION="v7", AGENT_INSTRUCTIONS="Be brief.") as p:
            for run in "AB":
                p.turn(run, ["text", "hello"])
                self.assertEqual(p.read(), {"type": "text", "run": run, "text": "", "about": about})
                self.assertEqual(p.read()["text"], "hello")
                self.assertEqual(p.read()["type"], "done")
            p.end()

    def test_the_version_leaves_before_the_agent_blocks(self) -> None:
        with self.peer(AGENT_VERSION="v7", AGENT_INSTRUCTIONS="Be brief.") as p, tempfile.TemporaryDirectory() as temp:
            fifo = os.path.join(temp, "fifo")
            os.mkfifo(fifo)
            p.turn("A", ["block", fifo])

            with open(fifo, "wb"):
                self.assertEqual(p.read()["about"]["version"], "v7")
            self.assertEqual(p.read()["type"], "done")
            p.end()

    def test_long_instructions_are_cut(self) -> None:
        with self.peer() as p:
            for text in ("x" * 300_000, "🙂" * 70_000, "\x01" * 200_000):
                p.turn("A", ["report", {"instructions": text}])
                got = p.read()["about"]["instructions"]
                kept, mark = got.split("\n")

                self.assertTrue(100_000 < len(got.encode()) <= 256 << 10)
                self.assertTrue(text.startswith(kept))
                self.assertIn("cut", mark)
                self.assertEqual(p.read()["type"], "done")
            p.end()


class OverStdio(Conformance):
    def peer(self, **env: str) -> contextlib.AbstractContextManager[Peer]:
        return program(under_node=True, **env)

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


def mail(steps: list[Any], **names: str) -> dict[str, Any]:
    """Return an event with an attachment for each `fetch` and its name."""
    files = [{"name": name, "type": "text/plain", "bytes": -1, "fetch": fetch} for fetch, name in names.items()]
    return {"data": {"steps": steps}, "attachments": files}


class OverWebSocket(Conformance):
    service: Service  # shared, so it has to survive every test

    @classmethod
    def setUpClass(cls) -> None:
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.service = stack.enter_context(service())

    @contextlib.contextmanager
    def peer(self, **env: str) -> Iterator[Connection]:
        with service(**env) if env else contextlib.nullcontext(self.service) as started, started.connect() as p:
            yield p

    @contextlib.contextmanager
    def neighbour(self, **fields: Any) -> Iterator[None]:
        """Check that a turn on another connection outlasts the block."""
        with self.peer() as p:
            p.turn("A", ["call", "echo", {}], **fields)
            call = p.read()
            yield

            p.answer(call, "unharmed")
            self.assertEqual(p.read()["reply"], ["unharmed"])
            p.end()

    def assert_serves(self, p: Connection) -> None:
        p.turn("Z", ["reply", 1])
        self.assertEqual(p.read(), {"type": "done", "run": "Z", "reply": [1]})
        p.end()

    def assert_quiet_beyond_the_ttl(self, p: Connection) -> None:
        with self.assertRaises(TimeoutError):
            p.websocket.recv(2.5 * TTL_MS / 1000)

    def test_accepts_each_token(self) -> None:
        for header in ("Bearer old", "Bearer new", "bEARER  new"):
            with self.subTest(header), self.service.connect(header) as p:
                self.assert_serves(p)

    def test_refuses_other_tokens(self) -> None:
        for header in (None, "Bearer", "Bearer ne", "Bearer newer", "Bearer NEW", "Basic new", "new"):
            with self.subTest(header):
                self.assertEqual(self.refusal(header), 403 if IS_PYTHON else 4401)

    def refusal(self, header: str | None) -> int | None:
        try:
            with self.service.connect(header) as p:
                with contextlib.suppress(ConnectionClosed):
                    p.turn("A", ["flood", "text", 0])
                code = p.closed()
                self.assertNotIn("flooded", p.end())
                return code
        except InvalidStatus as refused:
            return refused.response.status_code

    def test_a_probe_logs_nothing(self) -> None:
        with self.peer() as p:
            self.assertTrue(p.websocket.ping().wait(HUNG))
            self.assertEqual(p.end(), "")

    @unittest.skipUnless(IS_PYTHON, "only the Python SDK sees HTTP")
    def test_bare_and_as_a_route(self) -> None:
        for path in ("/", "/route"):
            with self.subTest(path), self.service.connect(path=path) as p:
                self.assert_serves(p)

        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.service.port, timeout=HUNG)) as plain:
            plain.request("GET", "/")
            self.assertEqual(plain.getresponse().status, 426)

    def interrupt(self, p: Connection, how: str) -> None:
        match how:
            case "cancel":
                p.send(type="cancel", run="A")
                self.assertEqual(p.read()["why"], "cancelled")
            case "fenced":
                p.send(type="fenced")
                self.assertEqual(p.closed(), 1000)
            case "close":
                p.websocket.close()
            case "break":
                p.websocket.socket.shutdown(socket.SHUT_RDWR)

    def test_cancels_only_the_turn_of_its_connection(self) -> None:
        for how in ("cancel", "fenced", "close", "break"):
            with self.subTest(how), self.neighbour(), self.peer() as p:
                p.turn("A", ["text", "begun"], ["wait"])
                p.read()
                self.interrupt(p, how)
                self.assertIn("cleaned up", p.end())

    def test_silence_cancels_the_turn(self) -> None:
        with self.neighbour(), self.neighbour(lease_ttl_ms=1 << 40), self.peer() as p:
            p.turn("A", ["wait"], ["call", "never", {}], lease_ttl_ms=TTL_MS)
            self.assertEqual(p.closed(), 4408)
            self.assertIn("cleaned up", p.end())

    def test_silence_between_turns_is_allowed(self) -> None:
        with self.peer() as p:
            p.turn("A", lease_ttl_ms=TTL_MS)
            p.read()
            self.assert_quiet_beyond_the_ttl(p)
            self.assert_serves(p)

    def test_a_blocked_loop_goes_on_only_if_the_node_was_not_silent(self) -> None:
        for alive in (True, False):
            with self.subTest(alive=alive), self.peer() as p, tempfile.TemporaryDirectory() as temp:
                fifo = os.path.join(temp, "fifo")
                os.mkfifo(fifo)
                p.turn("A", ["block", fifo], ["call", "refund", {}], lease_ttl_ms=TTL_MS)

                with open(fifo, "wb"):  # the agent blocks its event loop for as long as this is open
                    if alive:
                        p.send(type="alive")
                    self.assert_quiet_beyond_the_ttl(p)

                if alive:
                    self.assertEqual(p.read()["tool"], "refund")
                self.assertEqual(p.closed(), 4408)
                p.end()

    def test_nonsense_closes_only_its_connection(self) -> None:
        turns: list[Any] = [{"run": "A"}, {"run": []}, {"run": "x" * 9999}, {"run": "B", "lease_ttl_ms": "soon"}]
        messages: list[str | bytes] = ["", "{", "null", "[" * 9999, b'{"type":"alive"}']
        messages += [json.dumps({"type": "turn", **turn}) for turn in turns]

        for message in messages:
            with self.subTest(message[:50]), self.neighbour(), self.peer() as p:
                p.turn("A", ["text", "begun"], ["wait"])
                p.read()
                p.websocket.send(message)
                self.assertEqual(p.closed(), 4400)
                self.assertIn("cleaned up", p.end())

        with self.subTest("not UTF-8"), self.neighbour(), self.peer() as p:
            p.websocket.send(b"\xff", text=True)
            p.closed()
            p.end()

    def test_the_worst_exceptions_fail_only_their_turn(self) -> None:
        with self.neighbour(), self.peer() as p:
            p.turn("A", ["exit"])
            self.assertEqual(p.read()["type"], "failed")

            p.send(type="turn", run="B", events=7)
            self.assertEqual(p.read()["type"], "failed")
            self.assert_serves(p)

    def test_drops_previews_that_are_not_read(self) -> None:
        with self.peer() as p:
            p.turn("A", ["flood", "text", 2000])
            p.wait_for("flooded")

            pieces = []
            while (line := p.read())["type"] == "text":
                pieces.append(int(line["text"]))

            self.assertLess(len(pieces), 2000)
            self.assertEqual(pieces, list(range(len(pieces))))
            self.assertEqual(line["type"], "done")
            p.end()

    def test_closes_if_other_lines_are_not_read(self) -> None:
        with self.peer() as p:
            p.turn("A", ["flood", "report", 1200])
            p.wait_for("flooded")

            with self.assertRaises(ConnectionClosed):
                while True:
                    self.assertEqual(p.read()["type"], "text")
            p.end()

    def hand_over(self, p: Connection, contents: dict[str, bytes]) -> Any:
        """Answer the calls for attachments, and return the line after them."""
        while (line := p.read()).get("tool") == "fetch_attachment":
            content = contents.get(line["args"]["fetch"])
            start = line["args"]["offset"]
            end = start + (512 << 10)
            if content is None:
                p.answer(line, {"left_out": 'it was "erased"'})
            else:
                p.answer(line, {"data": base64.b64encode(content[start:end]).decode(), "more": end < len(content)})
        return line

    def test_attachments_become_files(self) -> None:
        contents = {"a": os.urandom(1_200_000), "b": b"", "c": b"c", "d": b"d", "e": b"e"}
        event = mail([["show"]], a="a.pdf", b="a.pdf", c="x/../../up\\\0 $&.pdf", gone="gone.pdf")
        resume = {"events": [mail([], d="é" * 300 + ".pdf")], "results": [mail([], e="-rf.pdf")], "state": "STATE"}
        state = '{"n":[12345678901234567890123,0.12345678901234567890123],"attachments":[{"fetch":"a"}]}'

        with self.peer() as p:
            turn = {"type": "turn", "run": "A", "resume": resume, "events": [event]}
            p.write(json.dumps(turn).replace('"STATE"', state))
            call = self.hand_over(p, contents)
            self.assertEqual(call.get("tool"), "show", call)

            shown = call["args"]
            prompt = json.loads(shown["prompt"])
            *files, gone = prompt["events"][0]["attachments"]
            self.assertIn(state, shown["prompt"])
            self.assertEqual(shown["path"], files[0]["path"])
            self.assertEqual(
                gone, {"name": "gone.pdf", "type": "text/plain", "bytes": -1, "left_out": 'it was "erased"'}
            )

            for key in ("events", "results"):
                self.assertEqual(shown["raw"][key], prompt["resume"][key])
                files += prompt["resume"][key][0]["attachments"]

            (folder,) = self.service.temp.iterdir()
            self.assertEqual(folder.stat().st_mode & 0o777, 0o700)
            for file, content in zip(files, contents.values(), strict=True):
                path = Path(file["path"])
                self.assertEqual(path.parent, folder)
                self.assertRegex(path.name, r"^\d[A-Za-z0-9._-]{1,90}\.pdf$")
                self.assertTrue(path.read_bytes() == content)

            p.answer(call)
            self.assertEqual(p.read()["type"], "done")
            self.assertFalse(folder.exists())
            p.end()

    def test_files_are_removed_after_an_interruption(self) -> None:
        for how in ("cancel", "fenced", "close", "break"):
            for fetching in (True, False):
                with self.subTest(how, fetching=fetching), self.peer() as p:
                    p.send(type="turn", run="A", events=[mail([["show"]], a="a.txt")])
                    p.answer(p.read(), {"data": "YQ==", "more": fetching})
                    p.read()
                    (folder,) = self.service.temp.iterdir()

                    self.interrupt(p, how)
                    p.end()
                    self.assertFalse(folder.exists())

    def test_a_failed_fetch_fails_the_turn(self) -> None:
        for result in ({"ok": False, "error": "the store is down"}, {"ok": True, "value": {"data": "", "more": True}}):
            with self.subTest(result), self.peer() as p:
                p.send(type="turn", run="A", events=[mail([["text", "never"]], a="a.txt")])
                p.send(type="result", id=p.read()["id"], **result)
                self.assertIn("could not be fetched", p.read()["why"])
                self.assertEqual(list(self.service.temp.iterdir()), [])
                p.end()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], defaultTest=os.environ.get("CONFORMANCE_TESTS", "OverStdio OverWebSocket").split())
