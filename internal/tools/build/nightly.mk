# The checks that are too long for each commit, or of which CI runs only a part. The Makefile includes this file.

# The workflow gives each of these groups a machine of its own.
NIGHTLY_code       := platforms newest-libraries workflows sim-explore mutants fuzz-briefly dist-test
NIGHTLY_programs   := integration-searches integration-internal race-requests race-rounds
NIGHTLY_command    := integration-command examples-run examples-jepsen examples-testcontainers
NIGHTLY_systems    := slow-servers several-workloads integration-long dockerfiles readme-runs readme-newest-docker conformance-one suites controls
NIGHTLY_bugs       := track-record-check suite-bugs story-bugs suite-rejections lock-mutants generated-stores
NIGHTLY_speed      := bench
NIGHTLY_kubernetes := kubernetes
GROUPS ?= code programs command systems bugs speed kubernetes
CHECKS ?= $(foreach group,$(GROUPS),$(or $(NIGHTLY_$(group)),$(error there is no group "$(group)" in internal/tools/build/nightly.mk)))
# A check that has passed is not repeated for the same commit.
NIGHTLY_DIR ?= bin/nightly/$(COMMIT)

.PHONY: nightly fuzz-briefly race-requests race-rounds integration-long dockerfiles conformance-one track-record-check
nightly: build ## run what CI leaves out; takes hours, and is resumable; GROUPS=code or CHECKS=controls selects some
	@FAULTLINE_REQUIRE_DOCKER=1 RESULTS='$(NIGHTLY_DIR)' internal/tools/build/nightly.sh '$(NIGHTLY_DIR)' $(CHECKS)

.PHONY: slow-servers several-workloads
# The test of nodes that are already running starts these servers too.
slow-servers: build
	$(call integration,2,$(SLOW_SERVERS:%=./clients/%) ./internal/env/existing)

# CI runs a part of this test.
several-workloads: build
	$(call integration,1,./internal/tests/endtoend,-run WorkloadsDoNotDisturbEachOther)

.PHONY: newest-libraries
# `go mod tidy` in a user's module may choose newer releases of these libraries than go.mod names.
USERS_LIBRARIES := github.com/anishathalye/porcupine github.com/testcontainers/testcontainers-go github.com/redis/go-redis/v9 \
	github.com/go-zookeeper/zk go.etcd.io/etcd/client/v3 github.com/spf13/cobra
newest-libraries: ## compile all code and tests with the newest releases of the libraries that users import too
	dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && cp go.mod go.sum "$$dir" && \
	$(GO) get -modfile="$$dir/go.mod" $(USERS_LIBRARIES:%=%@latest) && \
	$(GO) list -modfile="$$dir/go.mod" -m $(USERS_LIBRARIES) && \
	$(RARE_GC) $(STATIC) $(GO) list -modfile="$$dir/go.mod" -mod=mod -export -test ./... >/dev/null

fuzz-briefly:
	$(MAKE) fuzz FUZZTIME=10s

# A lock with a bug, a correct one, a cache and an application reach all goroutines of these searches.
race-requests: build
	FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST_RACE) -count=1 -timeout 45m ./internal/hunt/tests \
		-run '^TestIntegration(ProgramsAndTheirTwins|Operations)$$/^(Lock_check-then-delete|Lock|Patient|Cache|on_redis.py_Cart.*)$$'

# The long series in the simulator would add nothing here, since it runs one task at a time. `make series` runs them.
race-rounds: build
	FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST_RACE) -count=1 -timeout 20m ./internal/tests/endtoend -run 'Rounds' \
		-skip 'ManyAcceptedLists|RoundsShowPlantedBugs|TenThousandRounds|ReportsOfPlantedBugs'

integration-long: build
	FAULTLINE_LONG=1 $(call integration,1,./clients/postgres ./internal/tests/endtoend,-run '^TestIntegration(Patroni|Upgrade)$$')
	FAULTLINE_LONG=1 $(call integration,1,./internal/tests/felt,-run 'HuntedSettings/^(etcd|redis|zookeeper)$$')

dockerfiles: build
	FAULTLINE_LONG=1 $(call integration,1,./docker,-run '^TestIntegrationDockerfiles$$')

.PHONY: readme-runs readme-newest-docker
# On GitHub's machines, which have neither Debian 12 nor micromamba, these runs take the images that most users get.
readme-runs: build
	mkdir -p '$(RESULTS)/readme' && cd '$(RESULTS)/readme' && \
		'$(CURDIR)/internal/tools/engines/readme.sh' '$(CURDIR)/bin/faultline' '$(CURDIR)/README.md'

# Debian's unstable suite has its newest Docker.
readme-newest-docker: build
	README=1 SUITE=$(or $(SUITE),sid) internal/tools/engines/run.sh

conformance-one:
	$(MAKE) conformance CELLS=one

track-record-check: build
	timeout -s INT 5h bin/faultline suite track-record --resume --runs $(RESULTS)/track-record

.PHONY: suite-bugs
suite-bugs: ## check that the suite raft fails for each planted bug with a true story and true experiments, except for transactions and message logs
	FAULTLINE_LONG=1 $(RARE_GC) $(TEST) -count=1 -v -timeout 1h -run TheSuiteRaftFailsForEachBug ./internal/tests/endtoend

.PHONY: story-bugs
story-bugs: ## check for each planted bug that the story of its first failure has every fault that this failure needs
	FAULTLINE_LONG=1 $(RARE_GC) $(TEST) -count=1 -v -timeout 1h -run NoStoryOmitsANeededFault ./reports

.PHONY: suite-rejections
suite-rejections: build ## check that the suites fail with unsafe settings, and print which bugs of the track record they find
	FAULTLINE_LONG=1 FAULTLINE_BIN=$(CURDIR)/bin/faultline $(TEST) -count=1 -v -timeout 4h -parallel 2 -run 'TheSuitesReject' ./internal/tests/endtoend

CORRECT_STORES ?= 200
BUGGY_STORES   ?= 50
.PHONY: generated-stores
generated-stores: ## compare the verdicts on 200 correct and 50 buggy generated stores with the truth; STORE_SEED=17 repeats one seed
	mkdir -p '$(RESULTS)/generated-stores'
	FAULTLINE_CORRECT_STORES=$(CORRECT_STORES) FAULTLINE_BUGGY_STORES=$(BUGGY_STORES) FAULTLINE_STORE_SEED=$(STORE_SEED) \
	$(TEST) -count=1 -v -timeout 3h -run '^Test((Correct|Buggy|HuntsOfSlow)Stores|AnErasedMemberGetsTimeForItsStart)$$' ./internal/tests/fronts \
		-artifacts -outputdir '$(abspath $(RESULTS))/generated-stores'
	test -n '$(STORE_SEED)' || FAULTLINE_ASSUMPTIONS=1 $(TEST) -count=1 -v -timeout 1h -run ExposesEachAssumption ./internal/tests/fronts
