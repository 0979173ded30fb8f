# Longer tests, other compilers, and sanitizers.
# Short traces of allocations save much time without optimisation, and hide no error.
# The three most frequent checks of asan-core end in an illegal instruction, which compiles faster than a message.
SANITIZED = SYNCLINE_TEST_SCALE=small ASAN_OPTIONS=$${ASAN_OPTIONS:-malloc_context_size=2:handle_sigill=1}
# The thread sanitizer of clang 14 can't start where the kernel places memory very randomly.
FIXED_ADDRESSES = $$(setarch -R true 2>/dev/null && echo setarch -R)
# A pattern for CTest that matches these tests and their shards.
named = "^($$(echo $(1) | tr ' ' '|'))(\.[0-9]+)?$$"
NEWEST_TOOLS ?= build/newest-tools
MINUTES ?= 60
SEED ?= 1000000

define preset-test
	@$(BUILD) --preset $(1) -j $(JOBS)
	@cmake/run-tests --preset $(1) -j $(JOBS)
endef

# The programs that the tests of the Python, JavaScript and Kotlin packages talk to.
partners-build: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program syncline-keys syncline_c gossip scenario_driver
tests-build: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS)
# cmake/compile keeps what the compiler has said about each object.
warnings:
	@found=$$(find $(wildcard build/release build/asan-core build/tsan-quick) /dev/null -name '*.warnings' \
	  -exec tail -v -n 40 {} +); \
	[ -z "$$found" ] || { echo "$$found"; echo "failed check: the compiler has warned of the objects above"; exit 1; }

# cmake/SynclineTests.cmake explains the labels. These targets use one build, so nothing is compiled twice.
test-searches: deps-test build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS)
	@SYNCLINE_TEST_SCALE=$${SYNCLINE_TEST_SCALE:-full} cmake/run-tests --preset release -j $(JOBS) -L '^full$$' $(ARGS)
test-full: deps-test build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS)
	@SYNCLINE_TEST_SCALE=full cmake/run-tests --preset release -j $(JOBS) -L '^(scaled|full)$$'
asan: deps build/asan/build.ninja
	$(call preset-test,asan)
tsan: deps build/tsan/build.ninja
	$(call preset-test,tsan)
shared: deps build/shared/build.ninja
	$(call preset-test,shared)
clang: deps-clang build/release-clang/build.ninja
	$(call preset-test,release-clang)
asan-clang: deps-clang build/asan-clang/build.ninja
	$(call preset-test,asan-clang)
asan-quick: deps-clang build/asan-clang/build.ninja
	@$(BUILD) --preset asan-clang -j $(JOBS) --target syncline_small_tests
	@cmake/run-tests --preset asan-quick -j $(JOBS)
# What a peer's bytes reach first. It needs only crdt/ and wire/, so CI can afford its build.
CORE_TESTS = wire_test
# Under the sanitizers, these cases take longer than CI can afford. asan-wide has them.
LONG_CASES = Hostile.BitFlipsWithCorrectChecksums* Codec.DecodesWhatWasCompressed
asan-core-build: build/asan-core/build.ninja
	@$(BUILD) build/asan-core -j $(JOBS) --target $(CORE_TESTS)
asan-core: deps-clang
	@$(MAKE) --no-print-directory asan-core-build
	@$(SANITIZED) GTEST_FILTER="-$$(echo '$(LONG_CASES)' | tr ' ' :)" cmake/run-tests --test-dir build/asan-core \
	  -j $(TEST_JOBS) -R $(call named,$(CORE_TESTS)) $(ARGS)
# The daemon's tests run against a sanitized daemon. In both targets, ARGS are further options of CTest.
asan-wide: deps-test deps-clang build/asan-core/build.ninja
	@$(BUILD) build/asan-core -j $(JOBS) --target syncline_small_tests
	@$(MAKE) --no-print-directory warnings
	@$(SANITIZED) GTEST_FILTER='-OwnWorkSearch.*' cmake/run-tests --test-dir build/asan-core -j $(TEST_JOBS) \
	  -LE '^(slow|full)$$' -E $(call named,drops_search_test succession_search_test) $(ARGS)
THREAD_TESTS = shared_commits_test lifetime_test net_attachments_test \
  expiry_test keyspace_test watch_test link_test file_test bundles_test store_parts_test net_node_test \
  net_security_test query_test bindings_test http_test etcd_test
THREAD_DAEMON_TESTS = $(patsubst %,service_%_test,attachments commits events expiry grants providers queries rules)
tsan-wide: deps-test deps-clang build/tsan-quick/build.ninja
	@$(FIXED_ADDRESSES) env $(BUILD) build/tsan-quick -j $(JOBS) --target $(THREAD_TESTS) \
	  $(if $(THREAD_DAEMON_TESTS),syncline_program syncline-keys full_disk)
	@SYNCLINE_TEST_SCALE=small TSAN_OPTIONS='halt_on_error=1 suppressions=$(CURDIR)/tests/support/tsan_suppressions.txt' \
	  $(FIXED_ADDRESSES) cmake/run-tests --test-dir build/tsan-quick -j $(TEST_JOBS) \
	  -R $(call named,$(THREAD_TESTS) $(THREAD_DAEMON_TESTS)) $(ARGS)
# ARGS are options of GoogleTest. The program runs without CTest, because a slow run isn't a failure.
tsan-stress: deps-clang build/tsan-quick/build.ninja
	@$(FIXED_ADDRESSES) env $(BUILD) build/tsan-quick -j $(JOBS) --target stress_test
	@TSAN_OPTIONS='halt_on_error=1 suppressions=$(CURDIR)/tests/support/tsan_suppressions.txt' \
	  $(FIXED_ADDRESSES) build/tsan-quick/tests/stress/stress_test $(ARGS)
test-all:
	@$(MAKE) --no-print-directory test PRESET=release
	@$(MAKE) --no-print-directory test-full
	@$(MAKE) --no-print-directory asan
	@$(MAKE) --no-print-directory clang
	@$(MAKE) --no-print-directory asan-clang
	@$(MAKE) --no-print-directory shared

# What CI can't afford. ARGS names some of the steps in .ci/release-check.
release-check:
	@.ci/release-check $(ARGS)
test-newest: deps-test
	@JOBS=$(JOBS) cmake/test-newest $(NEWEST_TOOLS)
test-earlier: deps-clang syncline web-build
	@JOBS=$(JOBS) WEB_TOOLS=$(WEB_TOOLS) tests/releases/earlier_daemons
test-first-run-sudo test-first-run-conda:
	@cmake/install-packages package=mmdebstrap
	@tests/packaging/first_run $(@:test-first-run-%=%)
damage: syncline
	@python3 -B tests/service/damage_campaign.py
# 20,000 lives, in parts that report one by one.
lives: syncline
	@$(BUILD) --preset release -j $(JOBS) --target lives_test
	@seq -f %.0f $(SEED) 500 $$(($(SEED) + 19500)) | xargs -P $(JOBS) -I{} build/release/tests/net/lives/lives_test search {} 500
# The history stays in its file, so that you can study a failure.
HISTORY = $(CURDIR)/build/agreed-history.txt
ifeq ($(shell command -v go),)
linearizability:
	@echo "skipped: Go isn't installed (linearizability)"
else
linearizability: deps build/release/build.ninja
	@cd tests/stress/porcupine && go test .
	@$(BUILD) --preset release -j $(JOBS) --target agreed_history
	@build/release/tests/stress/agreed_history 48 $(SEED) >'$(HISTORY)'
	@cd tests/stress/porcupine && go run . <'$(HISTORY)'
endif
test-java-servers: syncline
	@for server in kafka kafka3 keycloak; do cmake/install-java-server $$server; done
	@$(BUILD) --preset release -j $(JOBS) --target kafka_broker_test
	@cmake/run-tests --test-dir build/release -C java -L '^java$$'
upgrade-from-0.8:
	@$(MAKE) --no-print-directory upgrade COMMIT=79eb2261

deep: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS)
	@ctest --test-dir build/release -C $@ -L '^$@$$' -j $(JOBS) --output-on-failure --no-tests=error
# The simulator goes on for MINUTES, on two cores and with other seeds each time SEED is another.
soak: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS)
	@SYNCLINE_SOAK_MINUTES=$(MINUTES) SYNCLINE_SOAK_SEED=$(SEED) \
	  ctest --test-dir build/release -C $@ -L '^$@$$' -j $(JOBS) --output-on-failure --no-tests=error -V

# The targets share the time. ARGS names some of them; --help lists the options.
fuzz: deps-clang build/fuzz/build.ninja build/fuzz-fast/build.ninja
	@$(BUILD) --preset fuzz-fast -j $(JOBS) --target fuzz_programs
	@$(BUILD) --preset fuzz -j $(JOBS) --target fuzz_programs
	@tests/fuzz/run --jobs $(JOBS) --minutes $(MINUTES) $(ARGS)

mutants: deps-test deps-clang
	@cmake/install-java-server kafka
	@nice -n 10 tests/mutants/run --jobs $(JOBS) $(ARGS)

cluster: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target cluster_sites_test
	@SYNCLINE_TEST_SCALE=deep build/release/tests/cluster/cluster_sites_test

upgrade: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target sample_store cluster_upgrade_test
	@JOBS=$(JOBS) tests/earlier_commit $(COMMIT)

same-trace: deps deps-clang build/release/build.ninja build/release-clang/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target sim_run
	@$(BUILD) --preset release-clang -j $(JOBS) --target sim_run
	@tests/sim/same_trace build/release/tests/sim/sim_run build/release-clang/tests/sim/sim_run

.PHONY: partners-build tests-build warnings \
  test-java-servers test-searches test-full asan tsan shared clang asan-clang asan-quick asan-core-build \
  asan-core asan-wide tsan-wide test-all release-check test-newest test-earlier upgrade-from-0.8 deep \
  test-first-run-sudo test-first-run-conda damage lives soak fuzz mutants cluster upgrade same-trace \
  tsan-stress linearizability
