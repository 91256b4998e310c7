# The targets that measure speed, or write the pages in docs/scores. They need an idle machine. The Makefile includes this file.

.PHONY: answer-speed bench-full bench bench-api budget pages sim-speed start-speed crash-speed rounds-speed
.PHONY: bugs mistakes bugs-local libraries sensitivity known-results models picture locks caches track-record track-record-runs

# $(call bench,PATTERN,PACKAGES) runs benchmarks, and prints one table of their figures. Each one repeats its own rounds.
bench = FAULTLINE_BIN=$(CURDIR)/bin/faultline $(STATIC) $(GO) run ./internal/tools/benchtable -log bin/bench.log -- \
	$(GO) test -vet=off -v -p 1 -timeout 6h -run '^$$' -benchtime 1x -bench '$(1)' $(2)
# The packages whose benchmarks have limits.
BENCH_PACKAGES = $$(grep -rl --include='*_test.go' 'speed\.At' . | xargs -n1 dirname | sort -u)
BENCH ?= .
# These need Docker, take long or have no limit, so they run only if BENCH names them.
ON_REQUEST := ^Benchmark(API|Answer|Compile|CrashStates|LeaderChanges|Models|Operations|RegressionTest|Startup|Reference|Record|Read|ReadTxns|Undeclared)$$

bench: build ## compare the checkers with their limits (5 minutes); BENCH=NAME selects benchmarks
	@$(call bench,$(BENCH),$(if $(filter .,$(BENCH)),-skip '$(ON_REQUEST)') $(BENCH_PACKAGES))

bench-full: export FAULTLINE_GRID = full
bench-full: bench ## the same with all variants of each row (20 minutes)

# The limits of these targets are set against version 0.5.0.
answer-speed test-speed start-speed crash-speed operation-speed: RELEASE = ee8c35b9
answer-speed test-speed: export FAULTLINE_RELEASE = $(RELEASE)
answer-speed test-speed: export FAULTLINE_ANSWERS = $(HOME)/.cache/faultline-tests/answers-$(COMMIT)-$(RELEASE)
answer-speed: build ## compare the waits for the demo, the tests and a hunt with those of the commit RELEASE (50 minutes); resumable
	@$(call bench,Answer/$(BENCH),./internal/tests/bench)

.PHONY: test-speed
test-speed: ## compare only the processor time of `make test` with that of the commit RELEASE
	$(TEST) -v -timeout 2h -run '^$$' -benchtime 1x -bench Answer/tests ./internal/tests/bench

.PHONY: compile-speed
compile-speed: ## measure what faultline adds to the first build of a user's test with testcontainers (5 minutes)
	$(TEST) -v -timeout 1h -run '^$$' -benchtime 1x -bench 'Compile$$' ./internal/tests/bench

bench-api: build ## compare the requests a second of the workload api with redis-benchmark; needs Docker
	FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST) -run '^$$' -bench 'API$$' -benchtime 1x ./internal/tests/bench

budget: build ## run 50 checks of pathologically hard histories, and report their time, memory and progress
	FAULTLINE_LONG=1 FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST) -run 'TestIntegrationBudget$$' -v -count=1 -timeout 30m ./cmd/faultline

pages: ## measure how fast reports with 1,000, 100,000 and 1,000,000 operations respond in Chromium
	FAULTLINE_REQUIRE_CHROMIUM=1 $(TEST) -run TestPageStaysFluent -v -count=1 ./reports/tests

BASE ?= 5c06ade
sim-speed: build ## compare the simulator's seeds per second with those of the commit BASE (8 minutes); ARGS are flags of `faultline run`
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && git archive $(BASE) | tar -x -C "$$dir" && $(MAKE) -C "$$dir" build && \
	$(GO) run ./internal/tools/simspeed "$$dir/bin/faultline" bin/faultline $(ARGS)

start-speed: build ## compare the time to start three containers with that of the commit RELEASE
	$(released) && $(MAKE) -C "$$dir" build && FAULTLINE_BASE="$$dir/bin/faultline" FAULTLINE_BIN=$(CURDIR)/bin/faultline \
	$(TEST) -run '^$$' -bench Startup -benchtime 1x -timeout 30m ./internal/tests/bench

crash-speed: build ## compare crash states a minute with bare starts, and with the live crashes of the commit RELEASE
	$(released) && $(MAKE) -C "$$dir" build && FAULTLINE_BASE="$$dir/bin/faultline" FAULTLINE_BIN=$(CURDIR)/bin/faultline \
	$(TEST) -run '^$$' -bench CrashStates -benchtime 1x -timeout 30m ./internal/tests/bench

.PHONY: operation-speed lock-mutants
operation-speed: build ## compare the hunts of two applications with those of the commit RELEASE
	$(released) && $(MAKE) -C "$$dir" build && FAULTLINE_BASE="$$dir/bin/faultline" \
	$(call bench,Operations/$(BENCH),./internal/tests/bench)

lock-mutants: build ## hunt three correct locks, and each way to break them at one place; BENCH=etcd selects some
	FAULTLINE_LONG=1 FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST) -v -count=1 -timeout 3h -run 'LockMutants/$(BENCH)' ./internal/tests/mutants

rounds-speed: build ## compare the changes of leader a minute in rounds and in random runs (10 minutes)
	@$(call bench,LeaderChanges/$(BENCH),./internal/tests/bench)

.PHONY: undeclared-bugs
undeclared-bugs: build ## count the planted Raft bugs that hunts find in the built-in system, and through a bare system file (45 minutes)
	FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST) -v -timeout 3h -run '^$$' -benchtime 1x -bench Undeclared ./internal/tests/bench

bugs: ## measure how fast the simulator finds each planted bug, and write docs/scores/bugs.md; fails if a bug is missed
	$(GO) run ./internal/tools/bugscore -markdown docs/scores/bugs.md

mistakes: ## patch independently written bugs into the stores, count how many the simulator finds in 2,000 seeds, and write docs/scores/bugs.md
	$(GO) run ./internal/tools/bugscore -mistakes -markdown docs/scores/bugs.md

bugs-local: ## search for each planted bug with real processes for a minute; fails if fewer than 8 are found
	$(GO) build -o bin/bugscore ./internal/tools/bugscore
	bin/bugscore -local -markdown docs/scores/bugs.md

libraries: build ## hunt lock and cache libraries, and write docs/scores/libraries.md; resumable
	examples/build.sh libraries
	$(STATIC) timeout -s INT $(PIECE) $(GO) run ./internal/tools/libraries
	$(name_release) docs/scores/libraries.md

sensitivity: ## run each planted bug of the reference store 20 times, and write the detection rates to docs/scores/sensitivity.md
	$(GO) run ./internal/tools/reference -seeds 20 -table internal/tools/reference/sensitivity.md -summary docs/scores/sensitivity.md

PROCESSOR = $(shell LC_ALL=C lscpu | sed -n 's/^Model name: *//p')
# $(name_release) FILE adds the release of faultline below the title of a page.
name_release = sed -i "2a Measured with faultline $(VERSION)."
# $(name_processor) FILE adds the release and the processor to a page that `suite --figures` has written.
name_processor = sed -i -e "2a Measured with faultline $(VERSION)." -e "/This file was written by/a The runs had $$(nproc) cores of this processor: $(PROCESSOR)."

SYSTEMS ?= $(basename $(notdir $(wildcard internal/suites/known-results/*.yaml)))
known-results: build ## reproduce the known anomalies of SYSTEMS, 5 runs each, and record them in docs/scores/track-record.md; resumable
	for s in $(SYSTEMS); do code=0; \
		timeout -s INT $(PIECE) bin/faultline suite known-results/$$s --resume --runs bin/known-results/$$s || code=$$?; \
		$(STATIC) $(GO) run ./internal/tools/trackrecord bin/known-results/$$s/suite-*/suite.json || exit; \
		[ $$code = 0 ] || exit $$code; done

models: build ## on an idle machine, run the suite models (15 minutes), and write docs/models.png and docs/scores/models.md; needs Chromium
	rm -rf bin/models && mkdir -p bin/models
	bin/faultline suite models --runs bin/models --figures bin/models/models.md
	$(STATIC) $(GO) run ./internal/tools/modelspicture bin/models/suite-*/index.html docs/models.png
	sed '/^## The commands/,$$d' bin/models/models.md > docs/scores/models.md
	$(name_processor) docs/scores/models.md
	$(MAKE) docs

picture: build ## write docs/report.png, the README's picture of a simulated run; needs Chromium
	internal/tools/build/picture.sh bin/faultline docs/report.png

locks caches: build ## on an idle machine, run the suite of this name (12 minutes), and write its page in docs/scores
	rm -rf bin/$@ && mkdir -p bin/$@
	bin/faultline suite $@ --runs bin/$@ --figures bin/$@/$@.md
	sed '/^## The commands/,$$d' bin/$@/$@.md > docs/scores/$@.md
	$(name_processor) docs/scores/$@.md
	$(MAKE) docs

track-record: ## write docs/scores/track-record.md from the recorded runs and hunts
	$(STATIC) $(GO) run ./internal/tools/trackrecord

track-record-runs: build ## run the scenarios of real bugs and their controls, 5 runs each, and record them; resumable
	-timeout -s INT $(PIECE) bin/faultline suite track-record --resume --runs bin/track-record
	$(STATIC) $(GO) run ./internal/tools/trackrecord bin/track-record/suite-*/suite.json
