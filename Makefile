# Everything that is built, tested or released goes through here; CI runs
# `make ci` and nothing else. Needs Go and gcc (for the race detector); the
# other tools are pinned, here or in tools/, and installed once into the user's cache folder.

.DEFAULT_GOAL := help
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

# BIN has what is built from this checkout. All checkouts share CACHE, so each name in it includes a version.
BIN   := $(CURDIR)/.cache/bin
CACHE := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/tenure

LINT_VERSION      := 2.12.2
TEMPORAL_VERSION  := v1.5.1
VULNCHECK_VERSION := v1.10.0
GO_VERSION        := $(firstword $(shell go env GOVERSION))
GO_TOOLS          := $(CACHE)/tools-$(GO_VERSION)-$(firstword $(shell cksum tools/go.mod))

LINT      := $(CACHE)/golangci-lint-$(LINT_VERSION)/golangci-lint
TEMPORAL  := $(CACHE)/temporal-$(TEMPORAL_VERSION)/temporal
VULNCHECK := $(CACHE)/govulncheck-$(VULNCHECK_VERSION)-$(GO_VERSION)/govulncheck
GQLGEN    := $(GO_TOOLS)/gqlgen
APIDIFF   := $(GO_TOOLS)/apidiff

# go test, without cached results. In CI, it runs a failed test once more.
GO_TEST := go run ./test/retest

# Per package, and several times what the slowest needs. It makes a test that hangs print its stacks.
TEST_TIMEOUT  ?= 30m
RACE_TIMEOUT  ?= $(TEST_TIMEOUT)
CASES_TIMEOUT ?= 90m
SIM_TIMEOUT   ?= 120m
FUZZTIME      ?= 30s
BENCH         ?= .
BENCHTIME     ?= 1s
BENCH_OUT     ?= docs/bench
NODES         ?= 100
SEATS         ?= 10000
COMMA         := ,
STORED        ?= $(if $(SHORT),300$(COMMA)600,3000$(COMMA)10000$(COMMA)100000)

# How many seeds `make sim` plays, and the first of them. To check that it reached the hard cases, the simulator needs
# FULL_SEEDS seeds if SEED is 1, and 200 otherwise.
SEEDS      ?= 200
SEED       ?= 1
CI_SEEDS   := 20
FULL_SEEDS := 60

# For how long `make robust` does faults, in seconds.
ROBUST_SHORT := 100
ROBUST_LONG  := 1800
ROBUST_CI    := 36

# Drops the progress lines of `go test -v` and the subtests that passed.
QUIET := { grep --line-buffered -vE '^(=== | +--- PASS)' || true; }

GQLGEN_CONFIG := $(wildcard graph/gqlgen.yml)
GO_SOURCES     = $$(find . \( -name '.?*' -o -name node_modules -o -path ./data -o -path ./bin \) -prune -o -name '*.go' -print)

.PHONY: help
help: ## this list
	@awk -F':.*## ' '/^[a-z-]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

# The compiler spends less time collecting garbage. What it writes stays the same.
build releases generate sdk-check: export GOGC := 400

.PHONY: build
build: ## the program, into bin/tenure
	go build -ldflags '-X main.version=$(VERSION)' -o bin/tenure ./cmd/tenure

.PHONY: install
install: ## the program, into Go's bin folder
	go install -ldflags '-X main.version=$(VERSION)' ./cmd/tenure

ARCHES ?= amd64 arm64

.PHONY: dist
dist: ## static binaries, Debian packages and SHA256SUMS, into dist/ (Debian: dpkg); ARCHES=amd64 for one
	tools/dist dist '$(VERSION)' $(ARCHES)

.PHONY: package-test
package-test: ## as root, on a machine without Tenure: installs the package, uses it and removes every trace (Debian: systemd)
	tools/dist .cache/dist '$(VERSION)' "$$(dpkg --print-architecture)"
	tools/deb/test .cache/dist

.PHONY: portable
portable: ## compiles for macOS, and tests its process handling here
	GOOS=darwin GOARCH=arm64 go build -o /dev/null ./cmd/tenure
	go test -count=1 -tags tenure_portable -timeout 2m -v -run Portable ./internal/lib/subprocess | tools/expect '^--- PASS: TestPortableEnds'

.PHONY: run
run: build ## build, then one node on this machine with its data in ./data
	bin/tenure dev --data-dir ./data

# Tests of fleets mostly wait for leases: more packages at once, and more tests of each,
# than there are processors. The race detector leaves room for fewer.
PACKAGES      ?= 4
PARALLEL      ?= 8
RACE_PARALLEL ?= 3

# Packages whose tests wait the longest, to begin with: others compute meanwhile.
LONGEST := ./test/e2e ./internal/broker ./internal/node ./test/sim ./internal/turn ./internal/job/jobhost ./internal/fleet/seat ./internal/fleet/duty

# Compiling and linking yield to running tests, whose leases are short.
.PHONY: test
test: export GOGC := 200
test: ## every package, with long tests in their short forms and a dozen of the end-to-end tests; in CI, NO_CONFINE='reason' lets it pass where programs cannot be kept apart
	$(if $(NO_CONFINE),@echo 'test: programs are not kept apart because: $(NO_CONFINE)')
	@echo 'test: compiling and testing; with a cold cache the first result takes minutes'
	@$(GO_TEST) -toolexec=nice -short -shuffle=on -p $(PACKAGES) -parallel $(PARALLEL) -timeout $(TEST_TIMEOUT) $(LONGEST) ./... 2>&1 | tools/progress

# It selects no tests by name, so that none is left out. E2E_PROOF are long ones that must not have been skipped.
E2E_PROOF := TestDocsAreTrue TestTutorial TestCase7ShortOfProcessors TestBackupOntoOneServerAndThree TestSandboxesSpreadAndSurviveKills

.PHONY: e2e
e2e: ## every end-to-end test, without -short: real nodes, their commands and the manual
	@$(GO_TEST) -v -shuffle=on -parallel $(PARALLEL) -timeout $(TEST_TIMEOUT) ./test/e2e \
		| $(QUIET) | tools/expect $(foreach test,$(E2E_PROOF),'^--- PASS: $(test) ')

# Tests whose short form is skipped or misses their point, and their packages. `make ci-full` runs them without -short.
# End-to-end tests do not belong here, since `make e2e` runs them all.
SLOW_TESTS    := TestContract TestMailboxContract TestAMessagePastALimitIsRefusedAndBlocksNothing TestFiles \
	TestAPDFIsReadAsItIsSeenOrReported TestAPDFThatTakesTheInterpreterLongIsReadAgain \
	TestPushedTreeIsTheCommands TestLargeFileIsNamed TestProtectAgreesWithACheckout TestALoneNodeClaimsALargeCompanyInOnePass
SLOW_PACKAGES := ./internal/broker ./internal/turn ./internal/channel/email ./internal/agent/runner/acp ./internal/estate/documents ./internal/job/sandbox/wrapper ./internal/job/gitmirror ./internal/fleet/seat

# One package at a time, so that the clusters of three servers are not short of processors.
.PHONY: test-slow
test-slow: ## slow tests without -short: contracts on three servers, very large mail, a very large company, every sample PDF
	@$(GO_TEST) -v -p 1 -parallel $(PARALLEL) -timeout $(TEST_TIMEOUT) -run "^($$(tr ' ' '|' <<<'$(SLOW_TESTS)'))$$" \
		$(SLOW_PACKAGES) | $(QUIET) | tools/expect $(foreach test,$(SLOW_TESTS),'^--- PASS: $(test) ')

# Builds with the race detector share nothing with the others, so their own compiler flags cost no reuse. Checks of pointer
# conversions are slow, and the product does not use package unsafe. Reports need no debugging information.
RACE_BUILD := -race -gcflags='all=-d=checkptr=0 -dwarf=false'

# By default, each program would sleep for a second before it ends.
RACE_TEST = CGO_ENABLED=1 GOGC=200 GORACE='atexit_sleep_ms=50 suppressions="$(CURDIR)/tools/race.supp"' \
	$(GO_TEST) $(RACE_BUILD) -toolexec=nice -shuffle=on -p $(RACE_PARALLEL) -parallel $(RACE_PARALLEL) -timeout $(RACE_TIMEOUT)

# What `make ci` tests with the detector: ownership, turns, jobs, money, posts and erasure.
RACE_CORE := ./internal/node ./internal/turn ./internal/job/jobhost ./internal/fleet/seat ./commands ./internal/fleet/handoff ./aggregates/lane \
	./internal/agent/meter ./internal/channel ./internal/history/erase/eraser

# `make ci-full` adds the other packages that have concurrency, except these, which `make interop` runs. With the detector,
# sim, e2e and cli need minutes each. The others are slow too, and their tests share nothing between goroutines.
RACE_SLOW := %/sim %/e2e %/cli %/documents %/archtest %/companyschema %/proof %/recall

# The short forms of all tests. With -short alone, test/e2e runs only a dozen of its tests.
ALL_SHORT := -short -run=.

CONCURRENT = $(shell tools/concurrent $(LONGEST) ./...)

# At their default depth, the slowest packages take nearly half an hour on a busy machine.
.PHONY: test-race
test-race: RACE_TIMEOUT = 60m
test-race: ## every package that has concurrency, at its default depth, with the race detector (gcc); SHORT=1 for the short forms; NO_CONFINE as for test
	$(if $(NO_CONFINE),@echo 'test-race: programs are not kept apart because: $(NO_CONFINE)')
	@echo 'test-race: compiling and testing with the race detector; with a cold cache the first result takes minutes'
	@$(RACE_TEST) $(if $(SHORT),$(ALL_SHORT)) $(CONCURRENT) 2>&1 | tools/progress

.PHONY: race-core race-rest
race-core: ## the short tests of the packages in RACE_CORE, with the race detector (gcc)
	@$(RACE_TEST) -short $(RACE_CORE) 2>&1 | tools/progress

race-rest:
	@$(RACE_TEST) -short $(filter-out $(RACE_CORE) $(RACE_SLOW),$(CONCURRENT)) 2>&1 | tools/progress

# On one processor, since the detector can crash on two, and nothing in sim is run again.
.PHONY: sim-race
sim-race: ## a few seeds of the simulator, with the race detector
	@$(RACE_TEST) -cpu 1 -run '^TestSeeds$$' ./test/sim 2>&1 | tools/progress

.PHONY: test-disturbed
test-disturbed: ## the short tests with goroutines in unusual orders; ARGS='-count=100 -run=Drain ./internal/fleet/seat' chooses
	@tools/disturb .cache/disturb
	@$(GO_TEST) -overlay=.cache/disturb/overlay.json $(ALL_SHORT) -shuffle=on -p $(PACKAGES) -parallel $(PARALLEL) -timeout $(CASES_TIMEOUT) \
		$(or $(value ARGS),$(LONGEST) ./...) 2>&1 | tools/progress

# Without the race detector, under which 20 nodes in one process come to nothing on
# two cores. It selects no tests by name, so that none with a full form is left out.
.PHONY: cases
cases: ## every package, with field cases, schedules and fleets at their full counts (long)
	TENURE_CASES=full go test -count=1 -v -timeout $(CASES_TIMEOUT) ./... | $(QUIET)

# Without the race detector, under which a fleet takes five times as long: `make
# sim-race` plays a few seeds with it. Of -v only the sum and what failed is shown.
# A panic in a fleet ends them all: then it is one of the last seeds that began.
SIM_SHOWS = awk '/^=== RUN/ {began[n++ % 2] = $$3; next} /^(=== |    --- PASS)/ {next} {print} /^panic:/ {print "in one of", began[0], began[1]}'
SIM = GOGC=400 go test -count=1 -v -timeout $(SIM_TIMEOUT) -run '^TestSeeds$$' ./test/sim

.PHONY: sim
sim: ## whole fleets broken on purpose, in virtual time: SEEDS=200 from SEED=1 on; SAVE=dir keeps what fails as a story
	@$(SIM) -sim.seeds=$(SEEDS) -sim.seed=$(SEED) $(if $(SAVE),-sim.save=$(abspath $(SAVE))) | $(SIM_SHOWS) | tools/expect '[0-9] seeds: '

.PHONY: sim-sandboxes
sim-sandboxes: ## the same for placing sandboxes and publishing their work: SEEDS=200 from SEED=1 on
	@$(SIM) -run 'EachLaunchOnce|OnlyRecordedCommits|ContinueLostLaunches' -sim.seeds=$(SEEDS) -sim.seed=$(SEED) | $(SIM_SHOWS) | tools/expect '[0-9] seeds: '

.PHONY: sim-budget sim-fixed sim-new
sim-budget sim-fixed sim-new: export SIM_TIMEOUT := $(TEST_TIMEOUT)
sim-budget: ## the 20 fixed seeds that `make ci` plays
	@$(MAKE) --no-print-directory sim SEEDS=$(CI_SEEDS)

sim-fixed: ## the 60 fixed seeds that `make ci-full` plays, which must reach the hard cases
	@$(MAKE) --no-print-directory sim SEEDS=$(FULL_SEEDS)

sim-new: ## 60 new seeds, with the command to play them again, and 20 fixed ones of sim-sandboxes
	@seed=$$(date +%s); echo "make sim SEED=$$seed SEEDS=$(FULL_SEEDS)"; $(MAKE) --no-print-directory sim SEED=$$seed SEEDS=$(FULL_SEEDS)
	@$(MAKE) --no-print-directory sim-sandboxes SEEDS=20

.PHONY: model
model: ## the models in docs/model, checked with spin, and their unsafe variants (Debian: spin, gcc)
	tools/model

PROOF_PARALLEL ?= 2

.PHONY: proof
proof: export FAULT := $(value FAULT)
proof: ## puts each fault of test/mutation/ into a build of its own, and shows what notices it; FAULT=pattern chooses
	@GOGC=400 go test -count=1 -v -parallel $(PROOF_PARALLEL) -timeout 120m ./test/mutation -proof.run -proof.only="$$FAULT" | $(QUIET)

ROBUST_RUN = $(BIN)/robust -test.run '^TestRobust$$' -test.timeout 0 2>&1 | tools/expect '[0-9] violations'
ROBUST = go test -c -o $(BIN)/robust ./test/chaos && ROBUST_SEED=$(SEED) ROBUST_KEEP=$(if $(KEEP),$(abspath $(KEEP)))

.PHONY: robust
robust: ## real processes killed, stopped, cut off, with clocks stepped and disks full: SEED=1; LONG=1 for half an hour; KEEP=dir; LESS=1 without a network (Debian: iproute2, nftables)
	$(ROBUST) ROBUST_SECONDS=$(if $(LONG),$(ROBUST_LONG),$(ROBUST_SHORT)) ROBUST_WALL=$(if $(LONG),1) ROBUST_LESS=$(LESS) $(ROBUST_RUN)

.PHONY: robust-budget
robust-budget: ## a short run for `make ci-full`; where namespaces are not allowed, processes and clocks only
	$(ROBUST) ROBUST_SECONDS=$(ROBUST_CI) ROBUST_LESS=1 $(ROBUST_RUN)

.PHONY: agents
agents: ## Claude Code, Codex and the agents of the how-to pages at work, with a scripted model (npm, Node.js, Python, openssh-server); NO_AGENTS='reason' leaves them out
	@$(if $(NO_AGENTS),echo 'agents: left out because: $(NO_AGENTS)',tools/agents/run $(CURDIR)/.cache/agents)

.PHONY: sdk
sdk: ## lints, type-checks, packages and tests the Python and TypeScript SDKs (Debian: python3-venv, nodejs, npm); NO_AGENTS leaves them out
	@$(if $(NO_AGENTS),echo 'sdk: left out because: $(NO_AGENTS)',tools/sdk/run $(CACHE)/sdk-$(firstword $(shell { python3 --version; cat tools/sdk/requirements.txt; } | cksum)))

.PHONY: interop-frameworks
interop-frameworks:
	@tools/sdk/run .cache/sdk frameworks

.PHONY: interop-service
interop-service: build
	@tools/sdk/run .cache/sdk service $(CURDIR)/bin/tenure

.PHONY: mail
mail: build ## real nodes against Dovecot and Mailpit (Debian: dovecot-imapd, dovecot-submissiond; micromamba); ARGS='-run=^$$ -bench=.' measures
	@tools/mail $(CACHE) $(CURDIR)/bin/tenure $(ARGS)

.PHONY: shop
shop: build internal/node/console/ui/node_modules ## a day of examples/shop on three nodes: 50 customers, a kill, an approval, an erasure (as mail and web-test; bubblewrap)
	@tools/mail $(CACHE) $(CURDIR)/bin/tenure -run '^TestShop$$'

.PHONY: erasure
erasure: ## erasures with a node killed after each of their writes, and under seeded faults
	@TENURE_CASES=full $(GO_TEST) -v -timeout $(TEST_TIMEOUT) -run '^TestErasure(SurvivesAKillAtEachStep|sUnderFaults)$$' ./internal/node | $(QUIET) | tools/expect '^--- PASS: TestErasureSurvives'

ARCHIVE_TRIAL = go test -count=1 -v -timeout $(TEST_TIMEOUT) ./test/interop/archive -tenure $(CURDIR)/bin/tenure

.PHONY: trial-archive
trial-archive: build ## 1,000 approved calls through kills, a freeze and an outage, proved from the archive alone; ARGS=-calls=100 for fewer
	@$(ARCHIVE_TRIAL) -run '^TestInAFolder$$' $(ARGS) | $(QUIET) | tools/expect '^--- PASS'

# Each part is a target interop-NAME. They take too long for `make ci`.
INTEROP := adapters agents model-key frameworks service acp archive damage hosts forges webhooks openapi prometheus proxies containers howto portable web install race

.PHONY: interop
interop: ## slow trials against outside programs, outside CI; ONLY=part,part chooses
	@$(MAKE) --no-print-directory ONLY= $(addprefix interop-,$(or $(shell tr , ' ' <<<'$(ONLY)'),$(INTEROP)))

.PHONY: interop-howto interop-portable interop-race interop-web
interop-howto: agents
interop-portable: portable
interop-race: test-race
interop-web: web-test

# It compiles every dependency again, in a module cache of its own.
.PHONY: interop-install
interop-install:
	@$(MAKE) --no-print-directory compat ONLY=InstallFromGit

.PHONY: interop-adapters
interop-adapters:
	@tools/adapters/run $(CURDIR)/.cache/adapters

.PHONY: interop-acp
interop-acp:
	@tools/acp/run $(CURDIR)/.cache/acp

.PHONY: interop-archive
interop-archive: build
	@tools/seaweedfs $(CACHE) $(ARCHIVE_TRIAL) -run Bucket $(ARGS) | $(QUIET) | tools/expect '^--- PASS: TestInABucket'

.PHONY: interop-damage
interop-damage: build releases
	@go test -count=1 -v -timeout $(TEST_TIMEOUT) ./test/interop/damage -tenure $(CURDIR)/bin/tenure \
		-release $(CURDIR)/.cache/compat/1d0bff9f/tenure $(ARGS) | $(QUIET) | tools/expect '^--- PASS'

.PHONY: interop-hosts
interop-hosts: build
	@go test -count=1 -v -timeout $(TEST_TIMEOUT) ./test/interop/hosts -tenure $(CURDIR)/bin/tenure $(ARGS) \
		| $(QUIET) | tools/expect '^--- PASS: Test(AFleet|Resize)'

.PHONY: interop-forges
interop-forges:
	@tools/forges $(CACHE) $(ARGS)
	@tools/gitea $(CACHE) tools/agents/run $(CURDIR)/.cache/agents forges

.PHONY: interop-webhooks
interop-webhooks:
	@tools/webhooks/run $(CURDIR)/.cache/webhooks

.PHONY: interop-openapi
interop-openapi:
	@tools/openapi/run $(CURDIR)/.cache/openapi

.PHONY: interop-prometheus
interop-prometheus:
	@promtool test rules internal/node/metrics/testdata/alerts_test.yaml
	@TENURE_PROMETHEUS=1 CGO_ENABLED=0 go test -count=1 -v -run '^TestInteropPrometheus$$' ./cmd/node/setup | tools/expect '^--- PASS: TestInteropPrometheus'

.PHONY: interop-proxies
interop-proxies: build internal/node/console/ui/node_modules
	@tools/proxies

.PHONY: interop-containers
interop-containers:
	@tools/containers/run $(CURDIR)/.cache/containers $(ARGS)

.PHONY: interop-agents
interop-agents:
	@tools/agents/run $(CURDIR)/.cache/agents slow

.PHONY: interop-model-key
interop-model-key:
	@tools/agents/run $(CURDIR)/.cache/agents model-key

OLLAMA ?= ollama

# Outside CI: it downloads models from Hugging Face, and computes for a long time.
.PHONY: real-model
real-model: ## a small open model in Tenure and in a bare loop, and recall with embeddings (Ollama, or OLLAMA=path); ONLY=Conversations, Protocols, Cache or Recall; ARGS='-real.threads=1 -real.loops=bare,chat -real.part=tuning -real.requests=/path'
	@go test -count=1 -v -timeout 0 $(if $(ONLY),-run '$(ONLY)') ./test/interop/realmodel \
		-real.cache=$(CURDIR)/.cache/real-model -real.ollama='$(if $(findstring /,$(OLLAMA)),$(abspath $(OLLAMA)),$(OLLAMA))' $(ARGS) | $(QUIET) | tools/expect '^--- PASS'

.PHONY: sdk-check
sdk-check: ## the model client against the makers' Go SDKs
	cd test/interop/sdkcheck && go test -count=1 ./...

# Outside CI, since a new advisory would fail a commit that changed nothing.
.PHONY: govulncheck
govulncheck: $(VULNCHECK) ## known vulnerabilities in the code that the program calls; asks vuln.go.dev, or VULNDB=url
	GOTOOLCHAIN=$$(tools/toolchain) $(VULNCHECK) $(if $(VULNDB),-db '$(VULNDB)') ./...

# The program comes from the released import path; TestInstallFromGit builds cmd/tenure. Several of the tests wait for
# nodes, so more run at once than there are processors.
.PHONY: compat
compat: releases ## this build against the released ones: Go API, commands, data, rolling upgrades (needs the git history); SHORT=1 upgrades only the newest; ONLY=pattern
	@go build -o .cache/compat/current/tenure ./cmd/node
	@$(GO_TEST) -v -parallel 4 -timeout $(TEST_TIMEOUT) $(if $(SHORT),-short) $(if $(ONLY),-run '$(ONLY)',-skip InstallFromGit) \
		./test/upgrade -compat.builds=$(CURDIR)/.cache/compat | $(QUIET) | tools/expect '^--- PASS: $(if $(ONLY),,TestRollingUpgrade)'

.PHONY: releases
releases: $(APIDIFF)
	@tools/releases $(CACHE) .cache/compat
	@ln -sf $(APIDIFF) .cache/compat/apidiff

.PHONY: fuzz
fuzz: ## each fuzz target in turn, FUZZTIME (30s) each
	tools/fuzz $(FUZZTIME)

.PHONY: bench
bench: ## Tenure's figures, into docs/bench/tenure.json; ONLY=renew,nodes chooses, SHORT=1 tries whether it runs; BASE=commit compares with its build
	go run ./test/bench $(if $(BASE),-base $(BASE)) $(if $(SHORT),-short,-out $(BENCH_OUT)/tenure.json) $(if $(ONLY),-only $(ONLY))

# A module of its own: etcd belongs into no build of the product.
.PHONY: bench-peers
bench-peers: ## mail beside plain JetStream, a claim beside a raw publish, a key-value lease and etcd; it prints its figures; ONLY=mail, leases or etcd
	cd test/bench/peers && go run . $(if $(SHORT),-short) $(if $(ONLY),-only $(ONLY))

# Temporal's SDK and server belong into no other build either.
.PHONY: bench-temporal
bench-temporal: $(TEMPORAL) ## bench-agents without Restate (Node.js); it prints its figures
	cd test/bench/temporal && go run . -server $(TEMPORAL) $(if $(SHORT),-short)

# In a network namespace with loopback only: Restate looks for updates even with its telemetry off.
.PHONY: bench-agents
bench-agents: $(TEMPORAL) .cache/restate/node_modules bench-conversations ## bench-conversations, then user code on Tenure, Restate and Temporal; it prints its figures (Node.js 22, iproute2); TEMPORAL=path uses an installed server
	go list -deps ./cmd/node >/dev/null
	cd test/bench/temporal && go build -o $(BIN)/bench-agents .
	unshare -rn sh -c 'ip link set lo up && exec "$$@"' sh $(BIN)/bench-agents -server $(TEMPORAL) \
		-restate $(CURDIR)/.cache/restate/node_modules $(if $(SHORT),-short)

CONVERSATIONS = go list -deps ./cmd/node >/dev/null && go build -o $(BIN)/bench-conversations ./test/bench/conversations && \
	unshare -rn sh -c 'ip link set lo up && exec "$$@"' sh $(BIN)/bench-conversations

.PHONY: bench-conversations
bench-conversations: .cache/restate/node_modules bench-service ## bench-service, then one role with many conversations beside Restate, into docs/bench/conversations.json (Node.js 22, iproute2); ONLY=100-1s,1000-1s,64-0s chooses; BASE=commit adds its build
	$(CONVERSATIONS) -restate $(CURDIR)/.cache/restate/node_modules $(if $(BASE),-base $(BASE)) \
		$(if $(SHORT),-short,-out $(BENCH_OUT)/conversations.json) $(if $(ONLY),-only $(ONLY)) $(ARGS)

.PHONY: bench-service
bench-service: .cache/ws/node_modules ## many conversations with a service beside a multiplexed program, into docs/bench/service.json (Node.js, iproute2); ONLY as for bench-conversations; ARGS='-servers 1'
	$(CONVERSATIONS) -service $(CURDIR)/.cache/ws/node_modules \
		$(if $(SHORT),-short,-out $(BENCH_OUT)/service.json) $(if $(ONLY),-only $(ONLY)) $(ARGS)

SUPPORT = go list -deps ./cmd/node >/dev/null && go build -o $(BIN)/bench-support ./test/bench/support && \
	unshare -rn sh -c 'ip link set lo up && exec "$$@"' sh $(BIN)/bench-support

.PHONY: bench-support
bench-support: .cache/restate/node_modules ## a model that streams and calls a tool, beside Restate, into docs/bench/support.json (Node.js 22, iproute2); ONLY=200-3s,1000-3s chooses
	$(SUPPORT) -restate $(CURDIR)/.cache/restate/node_modules $(if $(SHORT),-short,-out $(BENCH_OUT)/support.json) $(if $(ONLY),-only $(ONLY)) $(ARGS)

.PHONY: bench-archive
bench-archive: ## that work with the archive on and off, without Restate (iproute2); it prints its figures; ONLY as for bench-support
	$(SUPPORT) -archive -previews=false $(if $(SHORT),-short) $(if $(ONLY),-only $(ONLY)) $(ARGS)

.PHONY: bench-stored
bench-stored: ## that work, a restart and a move, after 3,000, 10,000 and 100,000 customers; it prints its figures (iproute2); ARGS='-seeds DIR' keeps their data
	$(SUPPORT) -stored $(STORED) $(if $(SHORT),-short,-rounds 3) $(ARGS)

.PHONY: bench-audit
bench-audit: build ## the time and the peak memory of auditing an archive; CALLS=1000000; ARGS=-per-segment=5 for small segments
	go test -run '^$$' -bench '^BenchmarkAudit$$' -benchtime 1x -timeout 0 ./internal/history/archive/evidence \
		-tenure $(CURDIR)/bin/tenure -calls $(or $(CALLS),1000000) $(ARGS) | tools/expect 'peak-MB'

.PHONY: bench-sandboxes
bench-sandboxes: ## 80 tasks of one role in the sandboxes of one node and of four, into docs/bench/sandboxes.json; SHORT=1 tries whether it runs
	go run ./test/bench/sandboxes $(if $(SHORT),-tasks 32 -wait 1s,-out $(BENCH_OUT)/sandboxes.json) $(ARGS)

FAILOVER = -tenure $(CURDIR)/bin/tenure $(ARGS)

.PHONY: bench-failover
bench-failover: build .cache/restate/node_modules ## the wait for a reply after a machine is lost, beside Restate, into docs/bench/failover.json (Node.js 22, iproute2); ONLY=0ms, 20ms, tenure or restate chooses
	go build -o $(BIN)/bench-failover ./test/bench/failover
	unshare -rn $(BIN)/bench-failover -restate $(CURDIR)/.cache/restate/node_modules \
		$(if $(SHORT),-rounds 1,-out $(BENCH_OUT)/failover.json) $(if $(ONLY),-only $(ONLY)) $(FAILOVER)

TRIAL = go test -c -o $(BIN)/$@ ./test/bench/failover && unshare -rn $(BIN)/$@ -test.v -test.timeout 0

.PHONY: trial-failover
trial-failover: build ## 200 web chats with short leases through 20 kills, freezes and cuts (iproute2); ARGS=-faults=3 for fewer
	$(TRIAL) -test.run '^TestChatsSurviveFaults$$' $(FAILOVER) | tools/expect '^--- PASS'

.PHONY: trial-follower
trial-follower: build ## healthy seats go on through 20 kills and freezes of a server that leads no stream (iproute2); ARGS=-faults=4 for fewer
	$(TRIAL) -test.run '^TestHealthySeatsOutlastAFollower$$' $(FAILOVER) | tools/expect '^--- PASS'

.PHONY: trial-load
trial-load: build ## ten minutes of full load, with the archive on, move no seat with the shortest lease (iproute2); ARGS=-load=1m for less
	$(TRIAL) -test.run '^TestLoadMovesNoSeat$$' -ttl 5s $(FAILOVER) | tools/expect '^--- PASS'

.cache/restate/node_modules: test/bench/temporal/restate/package-lock.json
.cache/ws/node_modules: test/bench/conversations/ws/package-lock.json
.cache/restate/node_modules .cache/ws/node_modules:
	mkdir -p $(@D) && cp $(<D)/package*.json $(@D)
	cd $(@D) && npm ci --prefer-offline --ignore-scripts --no-fund --no-audit

# Later versions have replace directives, which `go install` refuses.
$(TEMPORAL):
	GOBIN=$(@D) go install github.com/temporalio/cli/cmd/temporal@$(TEMPORAL_VERSION)

.PHONY: bench-docs
bench-docs: ## brings docs/bench/*.json into docs/benchmarks.md and README.md
	go run ./test/bench/chart

.PHONY: microbench
microbench: ## every Go benchmark; BENCH=pattern and BENCHTIME=1s choose
	go test -run '^$$' -bench '$(BENCH)' -benchtime $(BENCHTIME) -benchmem ./...

.PHONY: scale
scale: ## a whole fleet in one process against three brokers: NODES=100 SEATS=10000; START=1 measures its start only
	TENURE_SCALE=$(NODES)x$(SEATS) TENURE_SCALE_OUT=$(abspath $(BENCH_OUT))/scale.json go test -count=1 -v -timeout 120m $(if $(START),-short) -run '^TestScale$$' ./internal/node

.PHONY: golden
golden: ## rewrite the golden files, then show what changed: commit only what you can explain
	tools/golden
	@git --no-pager diff --stat -- '*testdata*'

# gqlgen's code parses the schema whenever the program starts. sed makes it wait until a server needs the schema.
.PHONY: generate
generate: $(GQLGEN) ## GraphQL code from schema.graphql
ifneq ($(GQLGEN_CONFIG),)
	cd $(dir $(GQLGEN_CONFIG)) && $(GQLGEN) generate
	sed -i -E -e 's|^\t"sync/atomic"$$|\t"sync"\n&|' -e 's/^(\t+(return )?parsedSchema)(,?)$$/\1()\3/' \
		-e 's/^(var parsedSchema =) (.*)/\1 sync.OnceValue(func() *ast.Schema { return \2 })/' graph/generated/exec.gen.go
else
	@echo 'generate: no graph/gqlgen.yml, nothing to generate'
endif

.PHONY: generate-check
generate-check: ## fail when the generated code is not what the schema gives
	tools/unchanged '$(MAKE) --no-print-directory generate' graph

# They import the product, so a new dependency of the product can break them. `make ci` does not build them.
SIDE_MODULES := test/bench/peers test/bench/temporal test/interop/sdkcheck

.PHONY: modules-check
modules-check: ## fail when a module beside the product's lacks a dependency
	@for module in $(SIDE_MODULES); do \
		go -C $$module list -deps -test ./... >/dev/null || { echo "modules-check: run go mod tidy in $$module" >&2; exit 1; }; done

# Committed, since go install has no Node.
.PHONY: web
web: internal/node/console/ui/node_modules ## the console and the web chat, from internal/node/console/ui into internal/node/console/dist and internal/channel/webchat/dist (Debian: nodejs, npm)
	cd internal/node/console/ui && npm run --silent build

internal/node/console/ui/node_modules: internal/node/console/ui/package-lock.json
	cd internal/node/console/ui && npm ci --prefer-offline --no-fund --no-audit
	@touch $@

.PHONY: web-check
web-check: ## fail when internal/node/console/dist is not what internal/node/console/ui gives; without npm and Node.js 20.19 it checks nothing
	@if command -v npm >/dev/null && printf 'v20.19\n%s\n' "$$(node --version)" | sort -VC; then \
		tools/unchanged "tools/unchanged '$(MAKE) --no-print-directory web' internal/node/console/dist" internal/channel/webchat/dist; \
		else echo 'web-check: left out, so internal/node/console/dist was not built again; install npm and Node.js 20.19 or newer'; fi

.PHONY: web-lint
web-lint: internal/node/console/ui/node_modules ## oxlint on TypeScript and JavaScript, with .oxlintrc.json
	internal/node/console/ui/node_modules/.bin/oxlint --deny-warnings --no-error-on-unmatched-pattern

.PHONY: web-test
web-test: build internal/node/console/ui/node_modules ## drives the console with a browser against three real nodes (Debian: nodejs, npm, chromium)
	cd internal/node/console/ui && node --test --test-timeout=600000 --test-concurrency=2 --test-reporter=spec test/*.test.mjs

.PHONY: lint
lint: export GOGC := 200
lint: $(LINT) ## gofmt, then golangci-lint with .golangci.yml, and on new lines with .golangci-new.yml (needs the git history)
	@unformatted="$$(gofmt -l $(GO_SOURCES))"; if [[ -n "$$unformatted" ]]; then \
		printf 'not gofmt-ed, run `make fmt`:\n%s\n' "$$unformatted" >&2; exit 1; fi
	tools/lint $(LINT)

.PHONY: fmt
fmt: ## gofmt every Go file
	gofmt -w $(GO_SOURCES)

# The stages of the two tiers, which docs/testing.md lists. None has a deadline: .ci/run limits the whole run.
CI_STAGES   := ci-lint test sim-budget compat-newest shop race-core
FULL_STAGES := compat e2e test-slow sim-fixed sim-new robust-budget erasure mail web-test sdk-check race-rest sim-race

.PHONY: ci ci-full ci-lint compat-newest
ci: ## all that must pass before a change lands
	@tools/stages $(CI_STAGES)

ci-full: ## ci, then the slow checks: new seeds, real processes, browsers, older releases, more of the race detector
	@tools/stages $(filter-out compat-newest sim-budget,$(CI_STAGES)) $(FULL_STAGES)

ci-lint: build lint generate-check modules-check web-check web-lint sdk

compat-newest:
	@$(MAKE) --no-print-directory compat SHORT=1

.PHONY: clean
clean: ## remove what was built in this checkout; ./data and the user's cache folder stay
	rm -rf bin dist .cache

$(LINT):
	tools/linter $(LINT_VERSION) $(@D)

$(GQLGEN):
	GOBIN=$(@D) go install -C tools github.com/99designs/gqlgen

$(APIDIFF):
	GOBIN=$(@D) go install -C tools golang.org/x/exp/cmd/apidiff

$(VULNCHECK):
	GOBIN=$(@D) go install golang.org/x/vuln/cmd/govulncheck@$(VULNCHECK_VERSION)
