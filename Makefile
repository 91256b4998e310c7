# Targets with a ## are in `make help`.
GO      ?= go
# how long a resumable target goes on before it leaves the rest for the next time
PIECE   ?= 3h
CELLS   ?= all
FUZZTIME ?= 2m
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
COMMIT  ?= $(shell git rev-parse --short=12 HEAD 2>/dev/null || echo unknown)
PKG     := github.com/faultline-dev/faultline/internal/build
LDFLAGS := -s -w -X $(PKG).version=$(VERSION) -X $(PKG).commit=$(COMMIT)
LINT    := $(GO) tool -modfile=tools/go.mod golangci-lint

.PHONY: help build test test-long integration suites lint fmt verify bugs conformance known-results controls sim soak-sim soak pages bench budget exhaustive agree fuzz cover ci clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16

build: ## leave a static bin/faultline
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags '$(LDFLAGS)' -o bin/faultline ./cmd/faultline

test: ## what README's second command runs: everything that needs neither Docker nor minutes
	$(GO) test -short -timeout 60m ./...
	@docker version >/dev/null 2>&1 || echo "skipped: the container tests, since no Docker engine answers here"

test-long: ## all tests without -short, with the race detector
	$(GO) test -race -timeout 60m ./...

# $(call integration,NUMBER,FOLDERS) runs the integration tests of NUMBER packages in FOLDERS at a time
integration = FAULTLINE_BIN=$(CURDIR)/bin/faultline $(GO) test -run '^TestIntegration' -count=1 -timeout 30m -p $(1) \
	$$(grep -rl '^func TestIntegration' --include='*_test.go' $(2) | xargs -n1 dirname | sort -u)

integration: build ## real nodes and containers; with FAULTLINE_REQUIRE_DOCKER=1 nothing may skip
	$(call integration,2,./clients ./existing)
	$(call integration,1,./cmd ./docker ./pods)

suites: build ## the suites smoke and ci against real nodes and containers: verdicts and anomalies as expected
	@dir=$$(mktemp -d); echo "junit.xml, summary.md and, unless all is as expected, the runs: $$dir"; \
	timeout 20m bin/faultline suite smoke ci --runs "$$dir/runs" --junit "$$dir/junit.xml" --markdown "$$dir/summary.md"; code=$$?; \
	for r in "$$dir"/runs/*/results.json; do again=$$(bin/faultline check "$${r%/*}" | head -n 1 | cut -f 2); \
		grep -q "^  \"verdict\": \"$$again\"" "$$r" || { echo "$$r: check gives another verdict: $$again"; code=1; }; done; \
	[ $$code -ne 0 ] || rm -rf "$$dir/runs"; exit $$code

lint: ## the linters of .golangci.yml
	$(LINT) run ./...

fmt: ## format the code
	$(LINT) fmt ./...

.PHONY: platforms
platforms: dist ## build for all platforms, and test what local nodes use outside Linux
	$(GO) test -short -tags portable ./cluster/local

verify: ## formatting, modules and generated files leave the tree as it is
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { echo "not gofmt'ed:"; gofmt -l $$(git ls-files '*.go'); exit 1; }
	$(GO) mod tidy -diff
	cd examples/outoftree && $(GO) mod tidy -diff
	$(GO) vet ./...

.PHONY: docs
docs: ## write docs/catalogue.md from what systems, workloads and faults declare; a test fails if it is outdated
	$(GO) test -vet=off ./cmd/faultline/command -run TestCatalogue -update

.PHONY: dist notice
dist: ## the files of a release in dist: archives, lists of modules, an image, checksums; the same for the same commit
	SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct 2>/dev/null) $(GO) run ./internal/tools/dist -version '$(VERSION)' -ldflags '$(LDFLAGS)'

notice: ## write NOTICE: the modules in the binaries and their licences; a test fails if it is outdated
	$(GO) run ./internal/tools/notice > NOTICE.new && mv NOTICE.new NOTICE

bugs: ## how soon the simulator finds each bug of the catalogues; fails if one is lost; writes docs/bugs.md
	$(GO) run ./internal/tools/bugscore -markdown docs/bugs.md

.PHONY: mistakes bugs-local sim-outside kills
mistakes: ## how many mistakes of the blind catalogues the simulator finds within 2,000 seeds each; writes docs/bugs.md
	$(GO) run ./internal/tools/bugscore -mistakes -markdown docs/bugs.md

bugs-local: ## which bugs real processes show within a minute each; fails if fewer than 8
	$(GO) build -o bin/bugscore ./internal/tools/bugscore
	bin/bugscore -local -markdown docs/bugs.md

# the workloads that simulated runs are judged by, besides the register; not cache-aside,
# of which no strategy is right where a write cannot reach the cache
LOADS := lock cache set counter queue
# $(call seeds,FROM..TO,WORKLOADS,FLAGS) runs these seeds of each correct store
seeds = for s in raft paxos; do for w in $(2); do echo "$$s, $$w"; \
	$(GO) run ./cmd/faultline run --on sim --system $$s --workload $$w --seeds $(1) $(3) || exit 1; done; done

sim: ## 2,000 seeds of the correct stores, with a list of what they never exercise; every planted bug once
	$(MAKE) -j2 sim-explore sim-bugs

.PHONY: sim-explore sim-bugs
sim-explore:
	@mkdir -p bin
	$(GO) test -v -timeout 30m -run TestExplore -coverpkg ./stores/raft,./stores/paxos,./stores/kv \
		-coverprofile bin/sim.cover ./internal/tools/explore -seeds 2000

sim-bugs:
	$(GO) test -timeout 30m -run 'TestBugs|TestSameSeed|TestShrink' .

sim-outside: ## 300 seeds of each store with a fault outside the failure model: nothing but what that may cause
	for s in raft paxos; do for w in register lock cache; do \
		$(GO) run ./cmd/faultline run --on sim --system $$s --workload $$w --opt model=outside --seeds 1..100 --quiet || exit 1; done; done

kills: ## 200 times kill -9 of a real node of each store under load: every acknowledged write is there afterwards
	FAULTLINE_STORES_KILLS=200 $(GO) test -run TestServer/Kill -count=1 -v -timeout 30m ./stores/raft/server ./stores/paxos/server

.PHONY: plans power-cuts
PLANS ?= 100
PLANS_PIECE ?= 100
plans: build ## 100 random plans of 5 s in a row on kept containers, for raft and etcd; goes on where it was interrupted
	@mkdir -p bin/plans; for s in raft etcd; do \
	from=$$(cat bin/plans/$$s 2>/dev/null || echo 1); \
	while [ $$from -le $(PLANS) ]; do to=$$((from+$(PLANS_PIECE)-1)); [ $$to -le $(PLANS) ] || to=$(PLANS); \
	bin/faultline run --on docker --system $$s --seeds $$from..$$to --opt reuse=true --opt plan=random --time 5s --rate 400 --concurrency 20 --keys 20 \
	--nemesis partition,delay,loss,duplicate,reorder,corrupt,rate,kill,pause,restart,rolling --runs bin/plans/runs; code=$$?; \
	[ $$code -eq 0 ] || [ $$code -eq 2 ] || exit $$code; rm -rf bin/plans/runs; \
	from=$$((to+1)); echo $$from > bin/plans/$$s; done; done

power-cuts: ## 20 power cuts each: Redis with fsync=everysec and a single etcd 3.5.2 lose acknowledged writes, a current etcd and raft none
	FAULTLINE_LONG=1 $(GO) test -run 'TestIntegrationDisk|TestIntegrationPowerLoss' -v -count=1 -timeout 60m ./pods

.PHONY: kubernetes
kubernetes: build ## start a Kubernetes cluster of two nodes, test in it and remove it; needs root, and builds Kubernetes the first time
	internal/tools/kubernetes/cluster.sh test -run '^TestKubernetes' -v -count=1 -p 1 -timeout 90m ./kubernetes/...

.PHONY: netem
netem: ## what the agents do to packets by netem and without it, in Debian's kernel on an emulated machine: two minutes
	GO=$(GO) internal/tools/netem/run.sh

.PHONY: hunt
HUNT ?= 10m
hunt: build ## random combinations of system, version, workload, options and faults in containers for HUNT=10m; keeps what is not VALID, with its command, in bin/hunt
	$(GO) run ./internal/tools/hunt -for $(HUNT) $(ARGS)

.PHONY: reference sensitivity
SEEDS ?= 10000
SEED ?= 1
reference: ## SEEDS=10000 runs of each workload against a correct reference store, from SEED=1 on: none is invalid
	$(GO) run ./internal/tools/reference -seed $(SEED) -seeds $(SEEDS)

sensitivity: ## break the reference stores in every way, 20 runs each; writes docs/sensitivity.md
	$(GO) run ./internal/tools/reference -seeds 20 -table docs/sensitivity.md

conformance: build ## every cell of the matrix in containers, for 5 s without faults; CELLS=one: one of each system and workload
	bin/faultline list matrix --suite $(CELLS) > bin/conformance-$(CELLS).yaml
	printf '1\n2\n' | xargs -P 2 -I {} timeout $(PIECE) bin/faultline suite bin/conformance-$(CELLS).yaml \
		--shard {}/2 --keep-clusters --resume --runs bin/conformance/{}

SYSTEMS ?= $(basename $(notdir $(wildcard suites/known-results/*.yaml)))
known-results: build ## reproduce the known anomalies of SYSTEMS, 5 runs each; continues after an interruption, and writes docs/results
	for s in $(SYSTEMS); do timeout $(PIECE) bin/faultline suite known-results/$$s --resume \
		--runs bin/known-results/$$s --figures docs/results/$$s.md || exit; done

controls: build ## sound configurations under every fault that they must bear: no anomaly in 5 runs each; goes on where it was interrupted
	timeout $(PIECE) bin/faultline suite controls --resume --runs bin/controls

soak-sim: ## 10,000 seeds of each correct store and workload under every fault of the failure model
	$(call seeds,1..10000,register $(LOADS),--keep-going)

soak: build ## the suite soak, four hours and a quarter; goes on where it was interrupted
	timeout $(PIECE) bin/faultline suite soak --resume --runs bin/soak

pages: ## the page of 1,000, 100,000 and 1,000,000 operations in Chromium: how soon it answers
	FAULTLINE_REQUIRE_CHROMIUM=1 $(GO) test -run TestPageStaysFluent -v -count=1 ./reports

.PHONY: pictures
pictures: ## the first screen of each kind of page beside its reference picture; depends on the machine's fonts
	FAULTLINE_PICTURES=1 FAULTLINE_REQUIRE_CHROMIUM=1 $(GO) test -run TestPictures -count=1 ./reports

BENCH ?= .
bench: build ## benchmarks, which fail if a promise on speed or memory in docs/speed.md is missed; BENCH=NAME runs only some
	FAULTLINE_BIN=$(CURDIR)/bin/faultline $(GO) test -run '^$$' -bench '$(BENCH)' -timeout 3h ./internal/bench ./history ./generator ./checker/... .

budget: build ## 50 checks of histories that explode: time, memory of all processes together, and how far they got
	FAULTLINE_LONG=1 FAULTLINE_BIN=$(CURDIR)/bin/faultline $(GO) test -run 'TestIntegrationBudget$$' -v -count=1 -timeout 30m ./cmd/faultline

exhaustive: ## every engine against brute force on all small histories, consistency models and isolation levels against their definitions: an hour, of which the isolation levels need 25 minutes of processor time
	$(GO) test -run 'TestExhaustive|TestAgreeWithBrute|TestPlanted' -v -count=1 -timeout 3h ./checker/linear
	$(GO) test -run 'TestAgainstDefinition|TestMutations' -v -count=1 -timeout 1h ./checker ./checker/consistency
	FAULTLINE_SHARE=1/1 GOGC=800 $(GO) test -run TestExhaustive -v -count=1 -timeout 3h ./checker/txn

agree: ## the judges against Porcupine, and isolation levels against their definitions, on 200,000 random larger histories: half an hour
	FAULTLINE_HISTORIES=200000 $(GO) test -run "TestAgreeWithPorcupine$$" -v -count=1 -timeout 1h ./checker/linear
	FAULTLINE_HISTORIES=200000 $(GO) test -run TestRandom -v -count=1 -timeout 1h ./checker/txn

fuzz: ## fuzz every reader of foreign data for FUZZTIME each
	for f in $$(grep -rHo --include='*_test.go' '^func Fuzz[A-Za-z]*' . | sed 's|/[^/]*:func |:|'); do echo "$$f"; \
	out=$$($(GO) test -run '^$$' -fuzz "^$${f#*:}\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1s "$${f%:*}" 2>&1) || \
	case "$$out" in *"Failing input"*) echo "$$out"; exit 1;; *"context deadline exceeded"*) ;; *) echo "$$out"; exit 1;; esac; done # the time may be over in the middle of an input

cover: ## coverage of the short tests
	$(GO) test -short -timeout 60m -coverprofile=cover.out ./... && $(GO) tool cover -func=cover.out | tail -1

ci: verify platforms lint sim integration suites ## what CI runs after the tests
	$(MAKE) conformance CELLS=one

clean: ## remove what building and running left
	rm -rf bin dist runs cover.out
