"""A stand-in for the shop's REST API, as openapi.yaml describes it. It keeps its orders in memory.

usage: python3 api.py TOKEN_FILE [PORT]
"""

import hmac
import json
import re
import sys
from dataclasses import asdict, dataclass
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

MAX_BODY = 10_000


@dataclass
class Order:
    email: str
    state: str
    paid_eur: float
    refunded_eur: float = 0


ORDERS = {
    "A-17": Order("kim@customers.example", "delivered", 90),
    "B-22": Order("lee@customers.example", "printing", 38),
}
# The orders of each customer, by the id with which the website signs her in.
CUSTOMERS = {"41": ["A-17"], "42": ["B-22"]}
# The answer to each refund, by its Idempotency-Key.
REFUNDS: dict[str, dict[str, object]] = {}


class Shop(BaseHTTPRequestHandler):
    token = ""
    timeout = 10  # it serves one request at a time

    def do_GET(self) -> None:
        if not self.authorize():
            return
        customer = re.fullmatch(r"/api/customers/([^/]+)/orders", urlsplit(self.path).path)
        if customer:
            self.answer(200, {number: asdict(ORDERS[number]) for number in CUSTOMERS.get(customer[1], [])})
            return
        order = self.find(r"/api/orders/([^/]+)")
        if order is None:
            return
        given = parse_qs(urlsplit(self.path).query).get("email", [order.email])[0]
        if given.lower() == order.email:
            self.answer(200, asdict(order))
        else:
            self.answer(404, {"error": "no such order"})

    def do_POST(self) -> None:
        if not self.authorize():
            return
        order = self.find(r"/api/orders/([^/]+)/refunds")
        if order is None:
            return
        key = self.headers.get("Idempotency-Key", "")
        if key and key in REFUNDS:
            self.answer(201, REFUNDS[key])
            return
        try:
            size = min(max(int(self.headers.get("Content-Length", 0)), 0), MAX_BODY)
            eur = float(json.loads(self.rfile.read(size))["eur"])
        except (ValueError, KeyError, TypeError):
            self.answer(400, {"error": 'send a body such as {"eur": 10}'})
            return
        left = order.paid_eur - order.refunded_eur
        if not 0 < eur <= left:
            self.answer(422, {"error": f"at most {left:g} EUR can be refunded"})
            return
        order.refunded_eur += eur
        REFUNDS[key] = {"refund": "made", "eur": eur}
        self.answer(201, REFUNDS[key])

    def authorize(self) -> bool:
        """Returns whether the request has the token, and answers it if not."""
        if hmac.compare_digest(self.headers.get("Authorization", "").encode(), f"Bearer {self.token}".encode()):
            return True
        self.answer(401, {"error": "wrong token"})
        return False

    def find(self, route: str) -> Order | None:
        """Returns the order that the request is about, or answers that there is none."""
        match = re.fullmatch(route, urlsplit(self.path).path)
        order = ORDERS.get(match[1]) if match else None
        if order is None:
            self.answer(404, {"error": "no such order"})
        return order

    def answer(self, status: int, value: dict[str, object]) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    Shop.token = Path(sys.argv[1]).read_text().strip()
    server = HTTPServer(("127.0.0.1", int(sys.argv[2]) if len(sys.argv) == 3 else 8500), Shop)
    print(f"http://127.0.0.1:{server.server_port}/api", flush=True)
    server.serve_forever()
