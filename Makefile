# Everything that is built, tested or released goes through here; CI runs `make ci` and nothing else. It needs Go, and gcc
# for the race detector. The other tools are pinned, and installed once into the user's cache folder.

.DEFAULT_GOAL := help
.PHONY: help build install run dist clean generate golden web fmt lint test ci ci-full interop bench
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c

# A workspace file above the checkout would silently change what is built.
export GOWORK := off
# One set of flags for the program, the tests, the linter and the releases, so that they share what is compiled. With
# -trimpath, so do all checkouts. Vet is part of `make lint`; go test would run it again, over every dependency.
BUILD_FLAGS := -trimpath -buildvcs=false -vet=off
export GOFLAGS := $(filter-out $(BUILD_FLAGS),$(shell go env GOFLAGS)) $(BUILD_FLAGS)
export CGO_ENABLED := 0

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unversioned)
ARCHES  ?= amd64 arm64
DIST    := dist

# The names that ONLY takes. Those in an EXTRA list run only when they are named.
# A stage is a function in tools/recipes. None has a deadline: .ci/run limits the whole run.
CI         := lint sdk test sim upgrade race
FULL       := $(CI) e2e slow chaos erasure shop mail web sdkcheck
FULL_EXTRA := sim-sandboxes mutation fuzz cases disturbed

# A part is a folder of test/interop that has a script named run.
PARTS         := $(sort $(patsubst test/interop/%/run,%,$(wildcard test/interop/*/run)))
INTEROP_EXTRA := archive-folder failover follower govulncheck load model package realmodel
INTEROP       := $(filter-out $(INTEROP_EXTRA),$(PARTS))

# A figure or a comparison is in test/bench/main.go. Any other benchmark is a function in test/bench/run.
FIGURES     := leases renew takeover rebuild move nodes cold version
COMPARISONS := restart serial version
BENCH_EXTRA := peers temporal agents conversations service support archive stored audit sandboxes failover docs micro scale

# $(call chosen,VALID,DEFAULT) is the names in ONLY, or DEFAULT if there are none. It stops make at an unknown name.
COMMA  := ,
NAMED  := $(strip $(subst $(COMMA), ,$(ONLY)))
refuse  = $(if $2,$(error make $@ has no $2; ONLY takes: $1))
chosen  = $(call refuse,$1,$(filter-out $1,$(NAMED)))$(or $(NAMED),$2)

# The scripts read their variables, such as SEED, from the environment. A make that they start must not inherit ONLY.
unexport ONLY
MAKEOVERRIDES :=

# These two often hold regular expressions, in which make must not expand a dollar sign.
override ARGS  := $(value ARGS)
override FAULT := $(value FAULT)
export ARGS FAULT

help: ## this list
	@awk -F':.*## ' '/^[a-z-]+:.*## / {printf "  %-9s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
	@printf '\n%s\n' 'ONLY=NAME,NAME chooses from these. docs/testing.md and docs/benchmarks.md explain them.'
	@printf '  %-9s %s\n' \
		ci '$(CI)' \
		ci-full '$(FULL)' '' 'only when named: $(FULL_EXTRA)' \
		interop '$(INTEROP)' '' 'only when named: $(INTEROP_EXTRA)' \
		bench '$(FIGURES)' '' 'only when named: $(BENCH_EXTRA)' '' 'with BASE=commit, one of: $(COMPARISONS)'

# The compiler spends less time collecting garbage. What it writes stays the same.
build: export GOGC := 400
build: ## the program, into bin/tenure
	go build -ldflags '-X main.version=$(VERSION)' -o bin/tenure ./cmd/tenure

install: ## the program, into Go's bin folder
	go install -ldflags '-X main.version=$(VERSION)' ./cmd/tenure

run: build ## build, then one node on this machine with its data in ./data
	bin/tenure dev --data-dir ./data

dist: ## static binaries, Debian packages and SHA256SUMS, into dist/ (Debian: dpkg); ARCHES=amd64 for one
	tools/dist $(DIST) '$(VERSION)' $(ARCHES)

clean: ## remove what was built in this checkout; ./data and the user's cache folder stay
	rm -rf bin dist .cache

generate: ## GraphQL code from schema.graphql
	tools/generate

golden: ## rewrite the golden files, then show what changed: commit only what you can explain
	tools/golden
	@git --no-pager diff --stat -- '*testdata*'

# What it writes is committed, since go install has no Node.
web: ## the console and the web chat, from internal/node/console/ui (Node.js 26)
	@source tools/common.sh; install_console; cd "$$console"; npm run --silent build

fmt: ## gofmt every Go file
	@source tools/common.sh; gofmt_all -w

lint: ## gofmt, golangci-lint and oxlint, and that generated files are up to date (git history; Node.js 26)
	tools/lint

test: ## every Go package, with long tests in their short forms and a dozen of the end-to-end tests
	@tools/recipes ci test

ci: ## all that must pass before a change lands
	@tools/stages ci $(call chosen,$(CI),$(CI))

ci-full: ## the same at full depth, then real processes under faults, mail servers and a browser
	@tools/stages ci-full $(call chosen,$(FULL) $(FULL_EXTRA),$(FULL))

interop: ## slow trials against outside programs
	@for part in $(call chosen,$(PARTS),$(INTEROP)); do echo "== $$part"; test/interop/$$part/run; done

bench: ## Tenure's figures, into docs/bench; SHORT=1 tries whether it runs; BASE=commit compares with its build
	@test/bench/run $(call chosen,$(sort $(FIGURES) $(COMPARISONS) $(BENCH_EXTRA)))
