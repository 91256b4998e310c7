# `make help` lists the targets in FIRST, and `make help-all` all that have a ## comment.
GO      ?= go
# Time limit for resumable targets. The next invocation continues with the remaining work.
PIECE   ?= 3h
# The folder in which they keep their runs.
RESULTS ?= bin
CELLS   ?= all
# Number of clusters that `make conformance` tests at the same time.
PARTS   ?= 2
FUZZTIME ?= 2m
# A commit without a tag leads to the next release; CONTRIBUTING.md lists the earlier ones.
VERSION ?= $(shell git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null || echo 0.10.0-dev)
# The action builds from an archive, in which git has written the commit into internal/tools/build/commit.
COMMIT  ?= $(shell grep -oE '^[0-9a-f]{12}' internal/tools/build/commit || git rev-parse --short=12 HEAD 2>/dev/null || echo unknown)
MODULE  := github.com/faultline-dev/faultline
PKG     := $(MODULE)/internal/base/build
# Reports link to the manual in this repository on GitHub, and `init` names its action.
REPOSITORY ?= $(shell git remote get-url origin 2>/dev/null | \
	sed -nE 's,\.git$$,,; s,^.*github\.com[:/]([A-Za-z0-9_.-]+/[A-Za-z0-9_.-]+)$$,\1,p')
LDFLAGS := -s -w -X $(PKG).version=$(VERSION) -X $(PKG).commit=$(COMMIT) -X $(PKG).repository=$(REPOSITORY)
# With the settings of `make build`, tests and linters reuse the packages that it has compiled. The compiler writes no
# debugging data, since the linker would drop it.
STATIC  := CGO_ENABLED=0 GOFLAGS='$(strip -trimpath -gcflags=all=-dwarf=false $(GOFLAGS))'
# Fewer garbage collections save the compiler and the tests a fifth of their time.
RARE_GC := GOGC=400
BUILD   := $(RARE_GC) $(STATIC) $(GO) build -ldflags '$(LDFLAGS)'
# `make lint` runs vet. In go test it would analyze all dependencies a second time.
TEST    := $(STATIC) $(GO) test -vet=off
RACE    := -race -gcflags=all=-dwarf=false
TEST_RACE := $(RARE_GC) CGO_ENABLED=1 $(GO) test -vet=off $(RACE)
TOOLS   := $(CURDIR)/bin/tools
INSTALL := $(RARE_GC) $(STATIC) GOBIN='$(TOOLS)' $(GO) install
# The linter keeps gigabytes alive, so rare collections need a limit.
LINT    := $(RARE_GC) GOMEMLIMIT=6GiB $(STATIC) '$(TOOLS)/golangci-lint'

.PHONY: help build test test-long race mutants integration suites lint fmt verify conformance controls sim soak-sim soak exhaustive agree fuzz cover ci clean

# The ten targets that a contributor needs first.
FIRST := build core test integration lint fmt verify docs sim ci
describe = grep -hE '^$(1):.*\#\#' $(MAKEFILE_LIST) | sed -E 's/:.*\#\# /\t/' | expand -t 16
help:
	@$(foreach target,$(FIRST),$(call describe,$(target));)
	@echo; echo "make help-all lists the other targets too."

.PHONY: help-all
help-all:
	@$(call describe,[a-z-]+)

build: ## build a static binary, bin/faultline
	$(BUILD) -o bin/faultline ./cmd/faultline
	@test "$$($(GO) env GOOS)" = linux || $(MAKE) --no-print-directory bin/faultline-linux-$$($(GO) env GOARCH)

.PHONY: demo install
# Docker, Kubernetes and the drivers take most of the first build, so the demo does not wait for them.
demo: ## test the bundled Raft store under faults for 10 s, and build bin/faultline
	@echo "Building faultline. The first build takes about a minute."
	@$(BUILD) -tags faultline_demo -o bin/demo/faultline ./cmd/faultline
	@bin/demo/faultline run; code=$$?; rm -r bin/demo; \
	echo; echo "Now building the support for containers, ZooKeeper, Redis, etcd and the other systems."; \
	$(MAKE) -s build && echo "bin/faultline is ready." && exit $$code

.PHONY: core
core: build ## build faultline, and test a lock, a register and a cache on ZooKeeper, Redis, etcd and Raft; needs Docker
	bin/faultline suite core

PREFIX ?= $(HOME)/.local
install: build ## copy the binary to PREFIX/bin, by default ~/.local/bin
	mkdir -p '$(PREFIX)/bin'
	install $$(find bin -maxdepth 1 -name faultline -o -name 'faultline-linux-*') '$(PREFIX)/bin'
	@case ":$$PATH:" in *':$(PREFIX)/bin:'*) ;; *) \
		echo '$(PREFIX)/bin is not in your PATH. Add it with: export PATH="$(PREFIX)/bin:$$PATH"';; esac

# Containers run this binary if bin/faultline is for another system or architecture.
.PHONY: bin/faultline-linux-amd64 bin/faultline-linux-arm64
bin/faultline-linux-amd64 bin/faultline-linux-arm64: bin/faultline-linux-%:
	GOOS=linux GOARCH=$* $(BUILD) -o $@ ./cmd/faultline

.PHONY: series
slow = grep -r --include='*_test.go' 'scope.Slow(t)' .
# The package usersystems mostly waits, for several minutes. So it starts early, beside two that use the processors.
series: ## run the slow tests that `make test` leaves out; they begin with scope.Slow
	$(RARE_GC) $(TEST) -short -tags series -timeout 60m -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -skip '$(SERIES_SKIP)' \
		-run "^($$($(slow) -h -B 1 | grep -o 'Test\w*' | paste -s -d '|' -))$$" \
		$$($(slow) -l | xargs -n1 dirname | sort -ru)

# The tag short leaves out files whose tests would all skip themselves, but need the largest dependencies.
# The go command already runs one tool on each processor, so more threads in a tool only add overhead.
# Packages without tests are left out, since go test would compile them.
QUICK  := -short -tags short -toolexec 'env GOMAXPROCS=1'
TESTED  = $$($(GO) list -find -tags short -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...)
test: ## run the fast tests, which do not need Docker
	packages=$(TESTED) && $(RARE_GC) $(TEST) $(QUICK) -timeout 60m $$packages
	@docker version >/dev/null 2>&1 || echo "skipping the container tests: Docker is not available"

test-long: ## run all tests without -short, with the race detector
	$(TEST_RACE) -timeout 60m ./...

# The packages whose goroutines share memory. Those that import Kubernetes' client are left to
# test-long, since compiling it again takes minutes. The longest come first, so that no processor is idle at the end.
# Those with real nodes or agents come last, where little else runs beside them.
CONCURRENT := ./internal/run/runner ./faultlinetest $(addprefix ./internal/hunt/,tests schedules) ./internal/suites ./history/... \
	./internal/hunt $(addprefix ./internal/hunt/,search crash random requests requests/scenario requests/scenariorun) \
	$(addprefix ./internal/run/,probes/service judge intercept) ./reports/serve ./reports/live ./clients/gateway ./docker/tunnel \
	./internal/env/local ./nemesis/all ./nemesis/custom ./clients ./clients/bundled ./clients/systemfile ./clients/clientprogram \
	./internal/tests/usersystems ./cmd/faultline/internal/watchdog ./internal/stores/peer ./internal/stores/raft/server \
	./docker/pods/agent/... ./docker/pods/links ./docker/pods/disk/diskd ./docker/pods/supervisor
race: ## run the fast tests of the concurrent packages with the race detector
	$(TEST_RACE) -short -timeout 30m $(CONCURRENT)
	$(TEST_RACE) -short -run 'TestBeside|TestHistories|TestWorkersAgree|TestEveryKeyExplained|TestStops' ./checker/linear

# CI compiles these tests while it waits for others. `go list -export` compiles, and links nothing.
.PHONY: race-build
race-build:
	$(RARE_GC) CGO_ENABLED=1 $(GO) list $(RACE) -export -test $(CONCURRENT) ./checker/linear >/dev/null

# The packages that decide verdicts. checker/linear stands for all checkers, which have mutants of their own.
MUTANTS ?= checker/linear reports/verdict internal/suites internal/explain/findings $(addprefix internal/run/,judge preflight probes/service) \
	$(addprefix checker/,excuses rollback failover/safeguards)
mutants: ## change the code that decides verdicts, one condition at a time; MUTANTS=internal/suites selects packages, ONLY=journal.go files
	$(if $(filter checker/linear,$(MUTANTS)),$(TEST) -count=1 -timeout 60m -run '^TestMutants$$' ./checker/linear)
	$(INSTALL) github.com/go-gremlins/gremlins/cmd/gremlins@v0.6.0
	$(RARE_GC) $(STATIC) $(GO) run ./internal/tools/mutants -gremlins '$(TOOLS)/gremlins' -only '$(ONLY)' \
		$(filter-out checker/linear,$(MUTANTS))

# $(call integration,NUMBER,FOLDERS,FLAGS) runs the integration tests in FOLDERS, NUMBER packages at a time.
# It skips the folders that LEFT_OUT names.
integration = FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST) -run '^TestIntegration' $(3) -count=1 -timeout 90m -p $(1) \
	$$(grep -rl '^func TestIntegration' --include='*_test.go' $(LEFT_OUT:%=--exclude-dir=%) $(2) | xargs -n1 dirname | sort -u)

integration: build ## run the tests that use real processes and containers; FAULTLINE_REQUIRE_DOCKER=1 makes missing Docker an error
	$(MAKE) -j1 integration-systems integration-command integration-searches integration-internal integration-containers integration-alone

# These tests run alone. They measure times, rename faultline's image, or look for what ended runs have left.
# Any other run would remove that when it starts.
TIMED     := Throughput|Cluster|Shapes|FaultsFromOutside|Clock.*|WorkloadsDoNotDisturbEachOther|Budget|DefaultRun|Replay|Salvage
RENAMING  := Images|OwnImageIsVerified
LEFTOVERS := HarnessThatIsKilled|KilledHarness|KilledAtAnyMoment|UpThatIsCancelled|DoctorCleans
ALONE     := ^TestIntegration($(TIMED)|$(RENAMING)|$(LEFTOVERS))$$

.PHONY: integration-systems integration-command integration-searches integration-internal integration-containers integration-alone
integration-systems: build
	$(call integration,2,./clients ./internal/env/existing ./faultlinetc)

integration-command: build
	$(call integration,1,./cmd,-skip '$(ALONE)')

integration-searches: build
	$(call integration,1,./internal/hunt,-skip '$(ALONE)')

integration-internal: build
	$(call integration,1,./internal --exclude-dir=existing --exclude-dir=hunt,-skip '$(ALONE)')

integration-containers: build
	$(call integration,2,./docker,-skip '$(ALONE)')

integration-alone: build
	$(call integration,1,./cmd ./docker ./internal/tests/endtoend,-run '$(ALONE)')

.PHONY: local-faults
local-faults: ## measure each fault on real processes from outside; needs an idle machine
	$(TEST) -count=1 -run '^TestLocal$$' ./nemesis/all

SUITES ?= smoke zookeeper redis etcd raft
suites: build ## run the suites in SUITES and the suite ci, and check each of their runs again
	@dir=$$(mktemp -d); echo "folder for junit.xml, summary.md and (on failure) the runs: $$dir"; code=0; \
	timeout 45m bin/faultline suite $(SUITES) --runs "$$dir/runs" --junit "$$dir/junit.xml" --markdown "$$dir/summary.md" || code=$$?; \
	timeout 20m bin/faultline suite ci --runs "$$dir/runs" || code=$$?; \
	for r in "$$dir"/runs/*/results.json; do again=$$(bin/faultline check "$${r%/*}" | head -n 1 | cut -f 2); \
		grep -q "^  \"verdict\": \"$$again\"" "$$r" || { echo "$$r: checking the run again gave a different verdict: $$again"; code=1; }; done; \
	[ $$code -ne 0 ] || rm -rf "$$dir/runs"; exit $$code

# `go tool` would ignore the settings in STATIC, and compile the standard library again.
.PHONY: linter
linter:
	$(INSTALL) -modfile=internal/tools/build/go.mod -ldflags='-s -w' github.com/golangci/golangci-lint/v2/cmd/golangci-lint

lint: linter ## run the linters configured in .golangci.yml
	$(LINT) run ./...

fmt: linter ## format the code
	$(LINT) fmt ./...

.PHONY: platforms
platforms: ## type-check the code for the other platforms, and test the non-Linux code for local nodes
	$(STATIC) $(GO) -C internal/tools/build test -vet=off -count=1 -run TestOtherPlatforms .
	$(TEST) -short -tags portable ./internal/env/local ./internal/base/subprocess

verify: ## check formatting, go.mod and the demo's build
	$(STATIC) $(GO) build -tags faultline_demo -o /dev/null ./cmd/faultline
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { echo "not gofmt'ed:"; gofmt -l $$(git ls-files '*.go'); exit 1; }
	$(GO) mod tidy -diff
	cd examples/outoftree && $(GO) mod tidy -diff
	cd examples/testcontainers && $(GO) mod tidy -diff

.PHONY: record-fields record-examples record-release
RELEASE ?= a69c21c9
# $(released) begins a command that has the source of RELEASE in $$dir.
released = dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && git archive $(RELEASE) | tar -x -C "$$dir"
# The files that are left out belong to `init`, and are no examples.
record-examples: ## store the examples of the commit RELEASE, which must keep working unchanged
	$(released) && cd "$$dir/examples" && rm anystore/anystore.go client/client*.go && \
	python3 -m zipfile -c '$(CURDIR)/internal/tests/compat/testdata/examples/$(RELEASE).zip' *

record-fields: ## store the fields of the files that the commit RELEASE writes, which TestStoredFields guards
	$(released) && cd "$$dir" && FAULTLINE_RECORD_FIELDS='$(CURDIR)/internal/tests/storedfields/released' \
	$(TEST) -count=1 -run '^TestStoredFields$$' \
		$$(grep -rl --include='*_test.go' '^func TestStoredFields(' . | xargs -r -n1 dirname | sort -u)

record-release: record-fields record-examples ## let all guards protect the commit or tag RELEASE too; needs Docker
	$(released) && $(MAKE) -C "$$dir" build VERSION=$(RELEASE) COMMIT=$$(git rev-parse --short=12 '$(RELEASE)^{commit}') && \
	internal/tests/compat/testdata/record.sh "$$dir/bin/faultline" $(RELEASE) && \
	$(TEST) ./internal/tests/compat -run TestNamesRemain -binary "$$dir/bin/faultline" -record "$$dir"

.PHONY: docs
docs: ## regenerate the pages that list systems, workloads, faults, options and anomalies, and the tables that come from docs/scores
	$(TEST) ./cmd/faultline/internal/doctor -run TestCatalogue -update
	$(TEST) ./cmd/faultline/command -run TestGeneratedPages -update-pages
	$(TEST) ./internal/tools/bugscore -run TestPageHasTheCatalogue -update
	$(TEST) ./internal/tests/tables -run TestPagesHave -update

# Workloads for simulated runs, in addition to register. cache-aside is excluded, because
# none of its strategies is correct when a write cannot reach the cache.
LOADS := lock cache set counter queue
# $(call seeds,FROM..TO,WORKLOADS,FLAGS) simulates each bundled store with these seeds
seeds = for s in raft paxos; do for w in $(2); do echo "$$s, $$w"; \
	$(GO) run ./cmd/faultline run --on sim --system $$s --workload $$w --seeds $(1) $(3) || exit 1; done; done

sim: ## simulate the correct stores with 2,000 seeds and list coverage gaps; find each planted bug; check that seeds keep their meaning
	$(MAKE) -j2 sim-explore sim-bugs

.PHONY: sim-explore sim-bugs
sim-explore:
	@mkdir -p bin
	$(TEST) -v -timeout 30m -run TestExplore -coverpkg ./internal/stores/raft,./internal/stores/paxos,./internal/stores/kv,./internal/stores/internal/mvcc \
		-coverprofile bin/sim.cover ./internal/tools/explore -seeds 2000

sim-bugs:
	$(RARE_GC) $(TEST) -timeout 30m -run 'TestBugs|TestSameSeed|TestShrink|TestRareSeeds|TestSeedsKeepTheirMeaning' \
		./internal/tests/endtoend

.PHONY: sim-outside kills
sim-outside: ## simulate each store with faults outside its failure model (300 seeds); fails on anomalies that these faults do not explain
	for s in raft paxos; do for w in register lock cache; do \
		$(GO) run ./cmd/faultline run --on sim --system $$s --workload $$w --opt model=outside --seeds 1..100 --quiet || exit 1; done; done

kills: ## kill -9 nodes of each store 200 times under load, and check that no acknowledged write is lost
	FAULTLINE_STORES_KILLS=200 $(TEST) -run TestServer/Kill -count=1 -v -timeout 30m ./internal/stores/raft/server ./internal/stores/paxos/server

.PHONY: plans power-cuts
PLANS ?= 100
PLANS_PIECE ?= 100
plans: build ## run 100 random 5 s fault schedules against raft and etcd, reusing the containers; resumable
	@mkdir -p bin/plans; for s in raft etcd; do \
	from=$$(cat bin/plans/$$s 2>/dev/null || echo 1); \
	while [ $$from -le $(PLANS) ]; do to=$$((from+$(PLANS_PIECE)-1)); [ $$to -le $(PLANS) ] || to=$(PLANS); \
	bin/faultline run --on docker --system $$s --seeds $$from..$$to --opt reuse=true --opt plan=random --time 5s --rate 400 --concurrency 20 --keys 20 \
	--nemesis partition,delay,loss,duplicate,reorder,corrupt,rate,kill,pause,restart,rolling --runs bin/plans/runs; code=$$?; \
	[ $$code -eq 0 ] || [ $$code -eq 2 ] || exit $$code; rm -rf bin/plans/runs; \
	from=$$((to+1)); echo $$from > bin/plans/$$s; done; done

power-cuts: ## simulate 20 power cuts per system; Redis with fsync=everysec and single-node etcd 3.5.2 must lose writes, current etcd and raft must not
	FAULTLINE_LONG=1 $(TEST) -run 'TestIntegrationDisk|TestIntegrationPowerLoss' -v -count=1 -timeout 60m ./docker/pods/tests

.PHONY: kubernetes
kubernetes: build ## run tests in a temporary two-node Kubernetes cluster; needs root, and builds Kubernetes the first time
	$(RARE_GC) $(STATIC) internal/tools/kubernetes/cluster.sh test -run '^TestKubernetes' -v -count=1 -p 1 -timeout 90m ./internal/env/kubernetes/...

.PHONY: netem
netem: ## test packet faults with and without netem, on a Debian kernel in an emulator (2 minutes)
	GO=$(GO) internal/tools/netem/run.sh

.PHONY: engines
engines: build ## run the container tests with a newer engine on cgroup v2; needs root; see internal/tools/engines/run.sh
	$(STATIC) GO=$(GO) internal/tools/engines/run.sh

.PHONY: hunt
HUNT ?= 10m
hunt: build ## search for bugs for HUNT=10m; ARGS are flags of `faultline hunt`, such as --system etcd
	bin/faultline hunt --for $(HUNT) --runs bin/hunt $(ARGS)

.PHONY: tutorial examples-jepsen examples-lint examples-run
STEPS ?= ends.yaml middle.yaml
tutorial: build ## run every step of docs/repair-a-lock.md, and compare the verdicts with the expected ones
	examples/build.sh tutorial
	cd examples/tutorial && ../../bin/faultline suite $(STEPS) --runs ../../bin/tutorial

examples-run: build ## run the first and last steps of docs/repair-a-lock.md, the examples of `init`, and that of PySyncObj
	$(MAKE) -o build tutorial STEPS=ends.yaml
	examples/try-init.sh $(CURDIR)/bin/faultline etcd python
	for language in python java go node; do examples/try-custom.sh $(CURDIR)/bin/faultline $$language || exit; done
	examples/build.sh pysyncobj
	bin/faultline run --system examples/pysyncobj/store.yaml --plan examples/pysyncobj/forget-term.yaml --runs bin/pysyncobj; [ $$? -eq 1 ]

PORTS ?= openraft s2
examples-jepsen: build ## run the suites in examples/jepsen
	for port in $(PORTS); do \
		examples/build.sh $$port && bin/faultline suite examples/jepsen/$$port/suite.yaml --runs bin/jepsen || exit; \
	done

examples-lint: ## lint and type-check the examples in Python, Java and JavaScript, and those with their own go.mod
	$(RARE_GC) $(STATIC) examples/lint.sh

.PHONY: examples-testcontainers workflows
examples-testcontainers: build ## run the example of docs/go-tests.md with correct and with stale reads
	$(STATIC) examples/try-testcontainers.sh $(CURDIR)/bin/faultline

# With the action as a local one, actionlint also checks action.yml and the inputs that the examples give it.
workflows: ## check the workflows for GitHub with actionlint
	$(INSTALL) github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
	for f in $$(grep -l runs-on: .github/workflows/* examples/ci/*); do \
	sed 's|OWNER/faultline@main|./|' $$f | '$(TOOLS)/actionlint' -stdin-filename $$f - || exit; done

.PHONY: reference
SEEDS ?= 10000
SEED ?= 1
reference: ## check for false alarms: run each workload SEEDS=10000 times against a correct store, starting at SEED=1
	$(GO) run ./internal/tools/reference -seed $(SEED) -seeds $(SEEDS)

conformance: build ## run every combination of system, mode and workload in containers for 5 s without faults; CELLS=one runs only one mode each
	bin/faultline list matrix --suite $(CELLS) > bin/conformance-$(CELLS).yaml
	seq $(PARTS) | xargs -P $(PARTS) -I {} timeout $(PIECE) bin/faultline suite bin/conformance-$(CELLS).yaml \
		--shard {}/$(PARTS) --keep-clusters --resume --runs $(RESULTS)/conformance/{}

controls: build ## check for false alarms: run correct configurations under faults, 5 runs each; resumable
	timeout $(PIECE) bin/faultline suite controls --resume --runs $(RESULTS)/controls

soak-sim: ## simulate 10,000 seeds per store and workload, with all faults in the failure model
	$(call seeds,1..10000,register $(LOADS),--keep-going)

soak: build ## run the soak suite (4 h 15 min); resumable
	timeout $(PIECE) bin/faultline suite soak --resume --runs bin/soak

.PHONY: pictures
pictures: ## compare screenshots of the HTML pages with reference images; depends on the installed fonts
	FAULTLINE_PICTURES=1 FAULTLINE_REQUIRE_CHROMIUM=1 $(TEST) -run TestPictures -count=1 ./reports/tests

exhaustive: ## compare the checkers with brute force on all small histories (1 hour)
	$(TEST) -run 'TestExhaustive|TestAgreeWithBrute|TestPlanted' -v -count=1 -timeout 3h ./checker/linear
	$(TEST) -run 'TestAgainstDefinition|TestMutations' -v -count=1 -timeout 1h ./checker ./checker/consistency
	FAULTLINE_SHARE=1/1 GOGC=800 $(TEST) -run TestExhaustive -v -count=1 -timeout 3h ./checker/txn

agree: ## compare the checkers with Porcupine and the isolation-level definitions on 200,000 random histories (30 minutes)
	FAULTLINE_HISTORIES=200000 $(TEST) -run "TestAgreeWithPorcupine$$" -v -count=1 -timeout 1h ./checker/linear
	FAULTLINE_HISTORIES=200000 $(TEST) -run OnManyHistories -v -count=1 -timeout 1h ./checker/porcupine/orders
	FAULTLINE_HISTORIES=200000 $(TEST) -run TestRandom -v -count=1 -timeout 1h ./checker/txn
	GOGC=800 $(TEST) -run 'TestBlind|TestIgnoreRandom|TestExactLevelsBetween' -v -count=1 -timeout 1h ./checker/txn

fuzz: ## fuzz each parser of untrusted input for FUZZTIME
	for f in $$(grep -rHo --exclude-dir=bin --include='*_test.go' '^func Fuzz[A-Za-z]*' . | sed 's|/[^/]*:func |:|'); do echo "$$f"; \
	out=$$($(TEST) -run '^$$' -fuzz "^$${f#*:}\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1s "$${f%:*}" 2>&1) || \
	case "$$out" in *"Failing input"*) echo "$$out"; exit 1;; *"context deadline exceeded"*) ;; *) echo "$$out"; exit 1;; esac; done # FUZZTIME can expire in the middle of an input

# The product is what the command and the packages for users import. That leaves out the test kits and the tools.
PRODUCT = $$($(GO) list -deps ./cmd/faultline ./faultlinetc ./faultlinetest ./docker/helper/... | grep '^$(MODULE)' | paste -s -d , -)
# All tests, and the commands that they start, write their counters into one folder. With -coverprofile, the file would
# repeat the whole module for each package.
cover: ## measure which share of the product's statements the fast tests of all packages run; writes cover.out
	dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && packages=$(TESTED) && code=0 && \
	{ $(RARE_GC) $(TEST) $(QUICK) -timeout 120m -coverpkg ./... -exec "env GOCOVERDIR=$$dir" $$packages -args -test.gocoverdir="$$dir" || code=$$?; } && \
	$(GO) tool covdata textfmt -i "$$dir" -pkg "$(PRODUCT)" -o cover.out && \
	$(GO) tool cover -func cover.out | tail -n 1 && exit $$code

# $(call timed,TARGETS) names targets that make TARGETS, and print how long each took. They do not build bin/faultline.
timed = $(addprefix timed-,$(1))
timed-%:
	@.ci/phase $* $(MAKE) --no-print-directory -o build $*

.PHONY: ci-tests ci-integration ci-background ci-images
ci: export FAULTLINE_EACH_COMMIT = 1
ci: build ## run the checks that CI runs after the tests, and print how long each phase takes; needs Docker
	$(MAKE) -j2 ci-tests ci-background
	$(MAKE) -j1 $(call timed,local-faults smoke core integration-alone)

# sim-bugs runs the first three tests with at least as many seeds and bugs. Its TestBugs checks the same figures as the fourth.
ALSO_IN_SIM_BUGS := ^Test(SameSeedSameBytes|ShrinkAndReplay|ShrinkNeedsTheBug|FiguresOfPlantedBugs)$$$$

# ci-images waits here if the background has not built all images yet, so that no test waits for one.
# The last line keeps all processors busy, and would make the tests with real nodes miss their deadlines.
ci-tests:
	$(MAKE) -j1 SERIES_SKIP='$(ALSO_IN_SIM_BUGS)' $(call timed,verify series ci-images ci-integration)
	$(MAKE) -j1 $(call timed,race sim-bugs)

# These jobs use the processors while the tests wait. Add no test here: at this priority, it could miss a deadline.
ci-background:
	nice -n 10 $(MAKE) -j1 $(call timed,ci-images race-build lint)

# The images that take long to build. If one fails, the test that needs it tries again and reports the error.
ci-images:
	-$(RARE_GC) bin/faultline images build etcd zookeeper redis postgres etcd:3.5.2 zookeeper:3.8.0 redis:7.0.15

# These servers are slow to build or to start, so only `make nightly` tests their clients.
SLOW_SERVERS := cassandra kafka mariadb nats postgres valkey

# These tests often wait, so two groups run at once, the longest first. Three would overload two processors.
ci-integration: build
	$(MAKE) -j2 LEFT_OUT='$(SLOW_SERVERS)' \
		$(call timed,$(addprefix integration-,searches command systems internal containers) quick-cases examples-lint)

.PHONY: smoke quick-cases
smoke: build ## run the suite smoke; beside other tests, it can exceed its budget
	bin/faultline suite smoke --runs bin/smoke

quick-cases: build ## run the two quickest cases of each main suite
	bin/faultline suite zookeeper redis etcd raft --case cache-aside --case control: --runs bin/quick-cases

clean: ## remove build output and runs
	rm -rf bin dist runs cover.out

include $(addprefix internal/tools/build/,measurements.mk nightly.mk release.mk)
