# The two commands of the README are demo and test. Each recipe says what it runs; machines without make can run that.

GO     ?= go
BIN    := bin/maelraft
TOOLS  := .tools/bin
# The race detector needs a C compiler.
RACE   := $(shell command -v $${CC:-cc} >/dev/null 2>&1 && echo -race)

# The version is the latest tag and the distance from it, or the commit if there is no tag.
VERSION ?= $(shell test -e .git && git describe --tags --always --dirty)
STAMP   = -ldflags "-X maelraft/maelstrom/internal/version.stamp=$(VERSION)"

.PHONY: player-lint player-test
.PHONY: full course install release docs-check plots
.PHONY: help demo test test-plain test-raced race long build check lint lint-python compat compat-record apidiff tools short fuzz sim kills explore gallery bug grading maelstrom cluster etcd report-browser bench-check docs clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed 's/:.*## /\t/' | expand -t 18

demo: ## five nodes for 20 s, whose leader is cut off twice; a verdict, and a report that replays the run
	$(GO) run . test --node-count 5 --time-limit 20 --rate 100 --latency 10 --nemesis leader-cut --nemesis-interval 4

# The race detector makes tests five to ten times slower, so make test leaves it out for two groups
# of packages. Make race, a part of make long, runs the second group with it.
#
# Packages that start no goroutine; scripts/alone_test.go checks that.
ALONE := ./kv ./kv/counter ./kv/logs ./kv/set ./kv/txn ./scripts/... \
	./raft ./raft/core ./raft/explore ./raft/session ./raft/sim ./raft/wire \
	./maelstrom/internal/admin ./maelstrom/internal/backup ./maelstrom/internal/frames ./maelstrom/internal/jsonl ./maelstrom/internal/plain \
	$(addprefix ./maelstrom/workbench/,checker/counters checker/isolation checker/logs checker/sets figures history internal/course internal/raftcheck internal/raftmsg network/services protocol workload/...)

# Packages whose tests run whole clusters, or go through megabytes of data.
HEAVY := . ./maelstrom ./maelstrom/transport ./maelstrom/workbench ./raft/wal ./maelstrom/workbench/checker/registers ./maelstrom/workbench/report

# The two halves run side by side, because many tests mostly wait. With -cpu 1 a package needs a
# fifth less CPU time. Make lint vets.
QUICK := -vet=off -cpu 1 -tags short
test: ## all tests in their short forms, in under a minute; the small concurrent packages with the race detector
	@$(MAKE) --no-print-directory -j2 test-plain test-raced

test-plain:
	$(GO) test $(QUICK) $(HEAVY) $(ALONE)

test-raced:
	@test -n "$(RACE)" || echo "no C compiler found: testing without the race detector"
	GORACE=atexit_sleep_ms=20 $(GO) test $(QUICK) $(RACE) $$($(GO) list ./... | grep -vxF "$$($(GO) list $(HEAVY) $(ALONE))")

race: ## the short tests of the packages that run whole clusters, with the race detector
	@test -n "$(RACE)" || echo "no C compiler found: testing without the race detector"
	GORACE=atexit_sleep_ms=20 $(GO) test -timeout 20m $(QUICK) $(RACE) $(HEAVY)

full: ## all tests in their long forms
	$(GO) test -timeout 20m ./...

long: ## what takes longer: full, race, short, explore, bench-check, sim and gallery; PART=2/10 as in gallery
	$(MAKE) full race short explore bench-check sim gallery

build: ## the binary, in bin/
	$(GO) build $(STAMP) -o $(BIN) .

install: ## the binary, in GOBIN (default ~/go/bin)
	$(GO) install $(STAMP) .
	@echo "installed $$($(GO) list -f '{{.Target}}' .)"

GORELEASER ?= $(or $(shell command -v goreleaser),$(GO) run github.com/goreleaser/goreleaser/v2@v2.11.2)
release: ## archives for Linux and macOS with checksums, in dist/; builds GoReleaser first if it is not installed
	@test -n "$(VERSION)" || { echo "make release needs a git clone, to name the version"; exit 1; }
	VERSION=$(VERSION) $(GORELEASER) release --snapshot --clean --config scripts/goreleaser.yaml

check: lint test compat long ## all four; .ci/run lists what CI runs

tools:
	@mkdir -p $(TOOLS)
	@$(GO) build -C scripts/tools -o $(abspath $(TOOLS))/ honnef.co/go/tools/cmd/staticcheck mvdan.cc/gofumpt

lint: tools ## format, vet, staticcheck
	@unformatted=$$($(TOOLS)/gofumpt -l $$(git ls-files '*.go')); test -z "$$unformatted" || { echo "not gofumpt: $$unformatted"; exit 1; }
	$(GO) vet ./...
	GOOS=darwin $(GO) vet ./...
	GOOS=windows $(GO) vet ./...
	GOARCH=386 $(GO) build ./...
	$(TOOLS)/staticcheck ./...
	$(GO) vet -C scripts/peers .
	$(GO) vet -C scripts/etcd .
	$(GO) vet -C scripts/tools/apidiff .

# gossip.py is older than this check, and is left as it was released.
FLAKE8 ?= flake8
lint-python: ## flake8 on the Python nodes that the tests run
	$(FLAKE8) --max-line-length 100 $$(git ls-files '*.py' ':!maelstrom/workbench/testdata/gossip.py')

APIDIFF := $(abspath $(TOOLS))/apidiff
apidiff:
	@$(GO) build -C scripts/tools/apidiff -o $(APIDIFF) .

compat: apidiff build ## the data, flags and Go API of every release in scripts/compat/releases.txt still work, and so does a rolling upgrade
	$(GO) test -count 1 -run TestFlagsOfReleases .
	$(GO) test -count 1 ./scripts/compat -apidiff $(APIDIFF)
	$(GO) test -count 1 -v ./scripts/compat -run TestRollingUpgrade -upgrade-to $(abspath $(BIN))

compat-record: apidiff ## COMMIT=hash: record the data, flags and Go API of a release that was added to that list
	$(GO) run ./scripts/compat/record -apidiff $(APIDIFF) $(COMMIT)
	$(GO) test -count 1 ./scripts/compat -run TestRecordData -record-data $(COMMIT)

short: build ## short runs of the workbench under partitions and other faults
	$(BIN) test --node-count 3 --time-limit 12 --rate 100 --latency 10 --nemesis partition --nemesis-interval 2
	$(BIN) test --node-count 5 --time-limit 12 --rate 100 --latency 10 --latency-dist exponential --nemesis partition --nemesis-interval 2
	$(BIN) test --node-count 5 --time-limit 15 --rate 200 --latency 5 --nemesis partition,pause,loss,duplicate,reorder,slow --nemesis-interval 1

SEEDS ?= 2000
FIRST ?= 0
WITH  ?=
sim: ## SEEDS seeds of the simulator from FIRST on (default 2000 from 0), 60 virtual seconds each; WITH=members,kills: with these faults in each
	$(GO) test ./raft/sim -v -run 'TestSwarm|TestShortTimeouts' -first $(FIRST) -seeds $(SEEDS) -span 60s -with "$(WITH)" -timeout 60m

kills: build ## 40 runs under kills of one, the leader, a minority, a majority and all nodes, with partitions; every key is read at the end
	status=0; for nodes in 3 5; do \
		$(BIN) test --seeds 1..20 --parallel 2 --node-count $$nodes --latency 5 --time-limit 15 --nemesis kill,partition \
			--nemesis-interval 1 --final-reads -- --snapshot-entries 100 || status=$$?; done; exit $$status

STATES ?= 150000
explore: ## runs of three or five nodes up to larger bounds than in make test: at most STATES states in each search (default 150000, less than a gigabyte)
	$(GO) test ./raft/explore -v -deep $(STATES) -timeout 60m

FUZZTIME ?= 30s
fuzz: ## every fuzz target for FUZZTIME (default 30s), one after another
	@set -e; for p in $$($(GO) list ./...); do for f in $$($(GO) test -list '^Fuzz' $$p | grep '^Fuzz' || true); do \
		echo "$$p $$f"; $(GO) test $$p -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 5x; done; done

PART ?= 1/1
gallery: ## apply every mutant of scripts/gallery, and check that a test catches it; PART=2/4 takes a quarter of them
	$(GO) run ./scripts/gallery -part $(PART)

BUG ?=
bug: build ## BUG=name: build the program with a bug of scripts/gallery into bin/, and let the workbench look for it; if that misses the bug, run the test that catches it
	@test -n "$(BUG)" || { echo "say which: make bug BUG=name"; $(GO) run ./scripts/gallery -list; exit 1; }
	$(GO) run ./scripts/gallery -only $(BUG) -build $(BIN)-$(BUG) -bench $(BIN) -options "$(BUG_BENCH)"

GRADING ?=
grading: build ## plant ten bugs in a tutorial-style Raft, ten seeds each, and print the rules that the bench names; GRADING="-node maelraft": in our node
	$(GO) run ./scripts/grading -bench $(BIN) $(GRADING)

course: build ## take the Raft course with our node and the Python Raft, which must pass, and with each bug of that Raft, which must fail its stage
	$(GO) run ./scripts/course -bench $(BIN)

bench-check: ## the bench's own toy nodes: twenty seeds for each faulty one, and a hundred for each correct one
	$(GO) test ./maelstrom/workbench -run 'TestToys|TestFaultsOnToys|TestEcho|TestScript' -toy-seeds 20 -timeout 30m
	$(GO) test $(wildcard ./maelstrom/workbench/workload/*/) -all-seeds -timeout 30m
	$(GO) test ./maelstrom/workbench/checker/isolation -histories 10000 -transactions 100000 -timeout 30m

maelstrom: ## the test series L0 to L6 under the official Maelstrom; figures in results/series.md
	scripts/maelstrom.sh

.PHONY: dropin
dropin: build ## time, memory and highest rate beside the official Maelstrom (MAELSTROM=path), in three minutes; figures in results/maelstrom.md
	$(GO) run ./scripts/dropin -bench $(BIN) -o results/maelstrom.md

.PHONY: tutorial
tutorial: build ## SOURCE=checkout of Maelstrom: exit codes of its tutorial's commands; OFFICIAL=program: beside the official tool; figures in results/drop-in.md
	$(GO) run ./scripts/tutorial -bench $(BIN) -source "$(SOURCE)" -official "$(OFFICIAL)"

cluster: build ## three nodes under load: partitioned and killed in network namespaces (Linux, root; skipped elsewhere), then all replaced, with a backup meanwhile
	scripts/cluster.sh $(BIN)
	$(GO) run ./scripts/replace -bin $(BIN)

.PHONY: bench
bench: build ## speed and memory beside peers and targets, in results/bench.md, in about four minutes; ROWS=core,api only prints these; PEER_NODE=program
	$(GO) run ./scripts/bench -bin $(BIN) -rows "$(ROWS)" -peer-node "$(PEER_NODE)"

etcd: ## all loads of maelraft serve beside etcd, in five minutes; see results/etcd.md
	$(GO) run -C scripts/etcd .

plots: ## redraw the plot of results/bench.md from its table, with gnuplot
	gnuplot scripts/plots.gnuplot

PLAYER := scripts/player
$(PLAYER)/node_modules: $(PLAYER)/package-lock.json
	npm ci --prefix $(PLAYER) --ignore-scripts --no-audit --no-fund
	@touch $@

player-lint: $(PLAYER)/node_modules ## ESLint and the type check for the report's player; needs Node.js 20
	$(PLAYER)/node_modules/.bin/eslint --max-warnings 0 --config $(PLAYER)/eslint.config.js $(PLAYER) maelstrom/workbench/report/player
	$(PLAYER)/node_modules/.bin/tsc --project $(PLAYER)

player-test: build $(PLAYER)/node_modules ## the report's player in headless Chromium; the pages stay in build/player/
	$(GO) test -count 1 ./maelstrom/workbench/report -run TestPlayerPages -player-pages $(abspath build/player)
	$(BIN) test --quiet --node-count 3 --time-limit 3 --rate 50 --latency 5 --store build/player/store
	node --test $(PLAYER)/player.test.js

report-browser: ## render the reports of several tests in a headless Chromium; screenshots in build/report/
	scripts/report_browser.sh

docs: ## the API documentation as text, in build/docs/
	@mkdir -p build/docs
	@for p in $$($(GO) list ./... | grep -v /scripts); do $(GO) doc -all $$p > build/docs/$$(echo $$p | tr / .).txt; done
	@ls build/docs/*
	@echo "in a browser: $(GO) doc -http"

docs-check: ## check the manual: links, Go examples, the README's commands and the example service
	$(GO) test -count 1 -timeout 30m ./scripts/docs -full

clean: ## remove everything that was built
	rm -rf bin build dist .tools
