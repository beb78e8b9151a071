#!/usr/bin/env python3
"""A sandbox provider that runs jobs on another machine over SSH.

    provider: [/opt/tenure/ssh.py, -i, /etc/tenure/id_ed25519, jobs@build.example]

All arguments but the last, the verb, go to ssh. Both machines need Python 3.9.
Nothing is installed on the remote one: each call sends this file along.

A sandbox is a directory in ~/.tenure-sandboxes. Jobs are not isolated from each
other or from the remote user, and a process that leaves its process group is
not ended. Use an account or a machine that holds nothing else.
"""

import contextlib
import fcntl
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

Json = dict[str, Any]

# More than the node keeps, so that it can redact a secret that its cut would split.
TAIL = 192 * 1024


@contextlib.contextmanager
def locked(directory: Path) -> Iterator[None]:
    """Hold an exclusive lock on a directory."""
    fd = os.open(directory, os.O_RDONLY)
    try:
        fcntl.flock(fd, fcntl.LOCK_EX)
        yield
    finally:
        os.close(fd)


def replace(path: Path, data: bytes) -> None:
    """Write a file so that no reader sees half of it."""
    new = path.with_suffix(f".{os.getpid()}")
    new.write_bytes(data)
    new.replace(path)


def read(path: Path) -> str:
    """Return the start of a file, or "" if it does not exist."""
    try:
        with path.open("rb") as file:
            return file.read(TAIL).decode(errors="replace")
    except FileNotFoundError:
        return ""


def deadline(box: Path) -> float:
    """Return when the sandbox ends itself; 0 once it is being stopped."""
    return 0 if (box / "stopped").exists() else float(read(box / "deadline") or 0)


def extend(box: Path, ttl: int) -> None:
    """Keep the sandbox for at least ttl seconds."""
    with locked(box):
        replace(box / "deadline", str(max(deadline(box), time.time() + ttl)).encode())


def supervised(launch: Path) -> bool:
    """Report whether the launch's supervisor holds its lock. A pid could have been reused."""
    try:
        with (launch / "lock").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    except FileNotFoundError:
        pass
    return False


def keep_tail(pipe: IO[bytes], tail: bytearray) -> None:
    """Read a pipe to its end, keeping the last TAIL bytes."""
    while chunk := pipe.read(65536):
        tail += chunk
        del tail[:-TAIL]


def supervise(box: Path, launch: Path, request: Json, env: dict[str, str]) -> None:
    """Run the command until it exits or the deadline passes, and store its result."""
    with (launch / "stdin").open() as stdin:
        command = subprocess.Popen(
            request["command"], cwd=box / "work", env=env, bufsize=0, start_new_session=True,
            stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )
    stdout, stderr = bytearray(), bytearray()
    readers = [
        threading.Thread(target=keep_tail, args=args, daemon=True)
        for args in ((command.stdout, stdout), (command.stderr, stderr))
    ]
    for reader in readers:
        reader.start()
    try:
        stored = b""
        while (code := command.poll()) is None and time.time() < deadline(box):
            if stderr != stored:
                replace(launch / "stderr", stored := bytes(stderr))
            time.sleep(0.2)
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(command.pid, signal.SIGKILL)
        command.wait()
    for reader in readers:
        reader.join(5)
    if code is not None:
        replace(launch / "stdout", bytes(stdout))
        replace(launch / "stderr", bytes(stderr))
        replace(launch / "exit", str(code if code >= 0 else 128 - code).encode())


def start(box: Path, launch: Path, request: Json) -> Json:
    """Launch the command under a detached supervisor, unless that has been done."""
    files = {"JOB_QUESTION_FILE": launch / "question", "JOB_USAGE_FILE": launch / "usage"}
    env = {**os.environ, **request["env"], **{name: str(path) for name, path in files.items()}}
    if not shutil.which(request["command"][0], path=env.get("PATH")):
        return {"error": f"{request['command'][0]} is not installed on {os.uname().nodename}"}
    (box / "work").mkdir(parents=True, exist_ok=True)
    extend(box, request["ttl_seconds"])
    try:
        launch.mkdir()
    except FileExistsError:
        return {}
    lock = (launch / "lock").open("w")
    fcntl.flock(lock, fcntl.LOCK_EX)  # the supervisor inherits it
    (launch / "stdin").write_bytes(request["stdin"].encode())
    for path in files.values():
        path.touch()
    if os.fork():
        return {}
    try:
        os.setsid()
        null = os.open(os.devnull, os.O_RDWR)
        for fd in (0, 1, 2):  # ssh returns when these are closed
            os.dup2(null, fd)
        try:
            supervise(box, launch, request, env)
        except OSError as error:
            replace(launch / "stderr", str(error).encode())
            replace(launch / "exit", b"126")
        lock.close()
        while time.time() < deadline(box):
            time.sleep(1)
        stop(box, launch, request)
    finally:
        os._exit(0)


def poll(box: Path, launch: Path, request: Json) -> Json:
    """Return the state of the launch, and extend the deadline."""
    running = supervised(launch)  # first, because the exit code is stored before the lock is released
    code = read(launch / "exit")
    if not (running or code) or time.time() >= deadline(box):
        return {"state": "missing"}
    extend(box, request["ttl_seconds"])
    files = ("stdout", "stderr", "question") if code else ("stderr",)
    status: Json = {name: read(launch / name) for name in files}
    with contextlib.suppress(ValueError):
        status["usage"] = json.loads(read(launch / "usage"), parse_constant=int)  # int refuses NaN
    if not code:
        return {"state": "running", **status}
    return {"state": "exited", "exit_code": int(code), **status}


def stop(box: Path, _launch: Path, _request: Json) -> Json:
    """End the command and delete the sandbox."""
    with contextlib.suppress(FileNotFoundError), locked(box):
        (box / "stopped").touch()
        while any(supervised(launch) for launch in box.glob("launch-*")):
            time.sleep(0.05)
        subprocess.run(["chmod", "-R", "u+rwX", box], check=False)  # some tools leave read-only directories
        shutil.rmtree(box)
    return {}


def remote(verb: str) -> None:
    """Handle one request on the machine that hosts the sandboxes."""
    request = json.load(sys.stdin.buffer)
    root = Path.home() / ".tenure-sandboxes"
    root.mkdir(mode=0o700, exist_ok=True)
    box = root / request["sandbox"]
    handle = {"start": start, "poll": poll, "stop": stop}[verb]
    print(json.dumps(handle(box, box / f"launch-{request['launch']}", request)))


def main() -> None:
    """Pass the request to the remote machine. It stays on stdin, because it holds secrets."""
    if len(sys.argv) < 3:
        sys.exit("usage: ssh.py [SSH OPTION]... HOST start|poll|stop")
    *ssh_args, verb = sys.argv[1:]
    if ssh_args == ["--remote"]:
        remote(verb)
        return
    command = shlex.join(["python3", "-I", "-c", Path(__file__).read_text(), "--remote", verb])
    os.execvp("ssh", ["ssh", "-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=20", *ssh_args, command])


if __name__ == "__main__":
    main()
