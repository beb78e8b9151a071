"""Stand-ins for a model and a bank. They print each request, so you can see that none comes twice.

usage: python3 standins.py [PORT]
"""

import itertools
import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

# The model's answer to "TASK: TEXT".
ANSWERS = {
    "Plan": "Who should sell us {}?",
    "Research price": "Miller asks 90 euros.",
    "Research quality": "Miller has the best.",
    "Research delivery": "Miller delivers tomorrow.",
    "Report": "Ordered. {}",
}
RECEIPTS = itertools.count(1)


class StandIns(BaseHTTPRequestHandler):
    timeout = 10  # it serves one request at a time

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/bank/payments":
            print(f"bank:  {request['eur']} euros for {request['memo']}", flush=True)
            self.answer({"receipt": f"R-{next(RECEIPTS)}"})
            return

        task, _, text = request["messages"][-1]["content"].partition(": ")
        print(f"model: {task}", flush=True)
        message = {"role": "assistant", "content": ANSWERS.get(task, "I have no script for that.").format(text)}
        self.answer({"choices": [{"message": message}], "usage": {"prompt_tokens": 1000, "completion_tokens": 100}})

    def answer(self, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        pass  # do_POST prints a shorter line


if __name__ == "__main__":
    server = HTTPServer(("127.0.0.1", int(sys.argv[1]) if len(sys.argv) > 1 else 8490), StandIns)
    print(f"listening on 127.0.0.1:{server.server_port}", flush=True)
    server.serve_forever()
