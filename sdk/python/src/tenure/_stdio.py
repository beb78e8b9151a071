"""Keeps stdin and stdout for the protocol."""

import contextlib
import functools
import io
import os
import sys


@functools.cache
def claim() -> tuple[int, int]:
    """Move stdin and stdout to descriptors that no child inherits, and return those.

    From then on, whatever reads descriptor 0 finds it empty, and whatever writes to descriptor 1 reaches stderr.
    """
    ours = os.dup(0), os.dup(1)
    with open(os.devnull, "rb") as nothing:
        os.dup2(nothing.fileno(), 0)
    os.dup2(2, 1)
    if isinstance(sys.stdout, io.TextIOWrapper):
        with contextlib.suppress(ValueError):  # it is closed
            sys.stdout.reconfigure(line_buffering=True)  # also flushes earlier prints, now to stderr
    return ours


# Under a node, the rest of the program may print while it loads. Its children must not take the variable for theirs.
if os.environ.pop("SEAT_STDIO", None) == "exec":
    claim()
