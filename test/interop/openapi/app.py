"""A shop in FastAPI, for TestInteropFastAPI. It prints its address, and echoes what it has read."""

import socket
from datetime import date
from enum import Enum
from typing import Annotated

import uvicorn
from fastapi import Depends, FastAPI, Form, Header, HTTPException, Query, UploadFile
from fastapi.security import HTTPAuthorizationCredentials, HTTPBearer
from pydantic import BaseModel, Field


def signed_in(credentials: Annotated[HTTPAuthorizationCredentials, Depends(HTTPBearer())]) -> None:
    if credentials.credentials != "the-token-of-the-shop":
        raise HTTPException(403)


app = FastAPI(dependencies=[Depends(signed_in)])
refunds: list[str] = []


class Reason(str, Enum):
    torn = "torn"
    late = "late"


class Line(BaseModel):
    sku: str
    count: int = 1


class Refund(BaseModel):
    eur: Annotated[float, Field(gt=0, multiple_of=0.01)]
    reason: Reason
    lines: list[Line] | None = None


@app.get("/orders/export")
def export() -> str:
    return "all customers"


@app.get("/orders/{order}")
def get_order(
    order: str, tag: Annotated[list[str] | None, Query()] = None, since: date | None = None
) -> dict[str, object]:
    if order == "none":
        raise HTTPException(404, "no such order")
    return {"order": order, "tag": tag, "since": since, "refunds": len(refunds)}


@app.post("/orders/{order}/refunds", status_code=201)
def refund(
    order: str, body: Refund, idempotency_key: Annotated[str, Header()], notify: bool = False
) -> dict[str, object]:
    refunds.append(idempotency_key)
    return {"order": order, "notify": notify, **body.model_dump()}


@app.post("/notes")
def note(text: Annotated[str, Form()]) -> dict[str, str]:
    return {"note": text}


@app.post("/photos")
def photo(file: UploadFile) -> str | None:
    return file.filename


if __name__ == "__main__":
    listener = socket.create_server(("127.0.0.1", 0))
    print(f"http://127.0.0.1:{listener.getsockname()[1]}", flush=True)
    uvicorn.Server(uvicorn.Config(app, log_level="warning")).run([listener])
