# The long checks: searches, and the checks of the tests themselves. CI runs none of them.

AREAS := raft node server bench course raft-mutants other-mutants
AREA  ?= $(AREAS)
NEW_SEED := $(shell date +%s)

.PHONY: long $(addprefix long-,$(AREAS))
long:
	$(if $(filter-out $(AREAS),$(AREA)),$(error AREA must be one of: $(AREAS)))
	@for area in $(AREA); do $(MAKE) long-$$area NEW_SEED=$(NEW_SEED) || \
		{ echo "repeat: make long AREA=$$area NEW_SEED=$(NEW_SEED)"; exit 1; }; done

# Short tests keep their fixed seed, because they may draw too few cases for all that they require.
FULL = MAELRAFT_TEST_SEED=$(NEW_SEED) $(MAKE) full
# The ranges of seeds of two different seconds do not overlap.
NEW_RANGE = FIRST=$(NEW_SEED)0000

# $(call except,PACKAGES,OTHERS) lists the first packages without the others.
except = $(filter-out $(shell $(GO) list $(2)),$(shell $(GO) list $(1)))
SERVER_PACKAGES := ./maelstrom/internal/server/... ./maelstrom/internal/operator/...
COURSE_PACKAGES := $(addprefix ./internal/bench/,raft/... series/... virtual/...)
OWN_NODE_TESTS  := ./internal/bench/run/inprocess

long-raft:
	$(FULL) PACKAGES='./raft/... ./kv/... ./internal/base/... ./internal/testkit/...'
	$(MAKE) sim $(NEW_RANGE) SEEDS=1500
	$(MAKE) explore STATES=30000

long-node:
	$(FULL) PACKAGES='$(call except,./maelstrom/...,$(SERVER_PACKAGES)) $(OWN_NODE_TESTS)'
	$(MAKE) smoke search SEED=$(NEW_SEED)
	$(MAKE) swarm $(NEW_RANGE) SEEDS=600
	$(MAKE) plans PLANS=60
	$(MAKE) attempts

long-server:
	$(FULL) PACKAGES='$(SERVER_PACKAGES) . ./scripts/...'
	$(MAKE) mistakes $(NEW_RANGE)
	$(MAKE) power-cut CUTS=5
	$(MAKE) cross portable

long-bench:
	$(FULL) PACKAGES='$(call except,./internal/bench/...,$(COURSE_PACKAGES) $(OWN_NODE_TESTS))'
	$(MAKE) toys differential

long-course:
	$(FULL) PACKAGES='$(COURSE_PACKAGES)'
	$(MAKE) course

long-raft-mutants:
	$(MAKE) guards ONLY=^raft

long-other-mutants:
	$(MAKE) guards ONLY='^(internal|maelstrom)'
	$(MAKE) gallery
	$(MAKE) mechanical MECHANICAL='--sample 12 --seed $(NEW_SEED)'

.PHONY: smoke power-cut search sim explore swarm plans attempts mistakes course mechanical toys
.PHONY: differential differential-record cross portable

SEED ?= 1
# The test bench on the full and the minimal node, under partitions [SEED=1]
smoke: build
	$(BIN) test --node-count 3 --time-limit 12 --rate 100 --latency 10 --nemesis partition --nemesis-interval 2 --seed $(SEED)
	$(BIN) test -w lin-kv --bin $(BIN) --node-count 5 --concurrency 2n --rate 100 --time-limit 5 --nemesis partition --nemesis-interval 1 --seed 1 -- minimal

CUTS ?= 30
# On Linux: both nodes and three stores under power cuts, with and without a bug [CUTS=30]
power-cut: build
	$(GO) test -count 1 -v ./scripts/powercut -bin $(abspath $(BIN)) -seeds $(CUTS) -timeout 60m

CLUSTERS ?= 80
# A short search of our own node in virtual time [SEED=1 CLUSTERS=80]
search: build
	$(BIN) search --seed $(SEED) --clusters $(CLUSTERS)

SEEDS ?= 2000
FIRST ?= 0
WITH  ?=
# The simulator [FIRST=0 SEEDS=2000 WITH=members,kills]
sim:
	$(GO) test ./raft/sim -v -run 'TestSwarm|TestShortTimeouts$(if $(WITH),,|TestWipes|TestSituation|TestFaultyMinority)' -first $(FIRST) -seeds $(SEEDS) -span 60s -with "$(WITH)" -timeout 60m

STATES ?= 150000
# The exhaustive search, in under a gigabyte [STATES=150000]
explore:
	$(GO) test ./raft/internal/explore -v -deep $(STATES) -timeout 60m

# Whole nodes under faults, in virtual time [FIRST=0 SEEDS=2000]
swarm:
	$(GO) test ./maelstrom -count 1 -cpu 1 -run TestSwarm -first $(FIRST) -seeds $(SEEDS) -timeout 60m

PLANS ?= 200
# Our node under random fault plans in all workloads, in virtual time [PLANS=200]
plans:
	$(GO) test ./internal/bench/run/inprocess -count 1 -run 'TestOwnNodeIsNeverInvalid|TestOwnNodeKeepsMaxOutage' -plans $(PLANS) -outage-plans $(PLANS) -timeout 60m

DEPTH ?= 3
# Every sequence of fates for the first attempts of a request [DEPTH=3]
attempts:
	$(GO) test ./maelstrom/internal/node -v -run TestEveryReplyIsTrue -depth $(DEPTH) -timeout 60m

PARALLEL ?= 16
mistakes: SEEDS = 9
# Mistakes and faulty services under load [FIRST=0 SEEDS=9 PARALLEL=16]
mistakes: build
	$(GO) run ./scripts/mistakes -bin $(BIN) -first $(FIRST) -seeds $(SEEDS) -parallel $(PARALLEL)

GRADING ?=
# Check that correct Rafts pass the course, and that each bug fails its stage [GRADING=flags]
course: build
	$(GO) run ./scripts/mutants/grading -bench $(BIN) -course $(GRADING)

# Check that mechanical mutants of the solutions fail the course [ONLY=text MECHANICAL=flags]
mechanical: build
	python3 -B scripts/mutants/mechanical/judge.py --bench $(BIN) --only '$(ONLY)' $(MECHANICAL)

# Check that the bench rejects its faulty toy nodes and accepts the correct ones.
toys:
	$(GO) test ./internal/bench/systemtest -toy-seeds 20 -all-seeds -timeout 30m
	$(GO) test ./internal/bench/checker/isolation -histories 10000 -transactions 100000 -timeout 30m

DIFFERENTIAL := bin/differential
# Compare exit codes with the official Maelstrom's recorded ones [ROWS=regexp]
differential: build
	$(GO) build -o $(DIFFERENTIAL) ./scripts/official/differential
	$(DIFFERENTIAL) -bench $(BIN) -rows '$(ROWS)'

# OFFICIAL=program: record those exit codes [ROWS=regexp]
differential-record:
	@test -n "$(OFFICIAL)" || { echo "say which: make differential-record OFFICIAL=path/to/maelstrom"; exit 1; }
	$(GO) run ./scripts/official/differential -record "$(OFFICIAL)" -rows '$(ROWS)'

# Nothing runs this code, so the compiler need not optimize it.
UNOPTIMIZED := '-gcflags=all=-N -l -dwarf=false'
# Vet for macOS and Windows, and build for 32 bits.
cross:
	GOOS=darwin $(GO) vet $(UNOPTIMIZED) ./...
	GOOS=windows $(GO) vet $(UNOPTIMIZED) ./...
	GOARCH=386 $(GO) build $(UNOPTIMIZED) ./...

# On Linux: short tests and the demo with the files for macOS [PACKAGES=./...]
portable:
	scripts/portable.sh $(PACKAGES)
