// Package service tries an agent that runs as a service: the LangGraph example under uvicorn, three times behind
// nginx, with real nodes. It has only a test, which `make interop ONLY=service` runs.
package service
