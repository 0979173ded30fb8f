# Two doors: `make demo` and `make test`. Each installs what is missing (cmake/packages.txt),
# configures, builds and runs; run again, it only does what has changed.
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
JOBS ?= $(shell nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)
# Many tests mostly wait, so one more runs than there are jobs.
TEST_JOBS ?= $(shell echo $$(($(JOBS) + 1)))
VERSION := $(shell cat version.txt)
# With huge pages, compilers need less time. The tests keep small ones, because some measure their memory.
BUILD = GLIBC_TUNABLES=glibc.malloc.hugetlb=1 cmake --build
# Short traces of allocations save much time without optimisation, and hide no error.
SANITIZED = SYNCLINE_TEST_SCALE=small ASAN_OPTIONS=$${ASAN_OPTIONS:-malloc_context_size=2}
# The thread sanitizer of clang 14 can't start where the kernel places memory very randomly.
FIXED_ADDRESSES = $$(setarch -R true 2>/dev/null && echo setarch -R)
# A pattern for CTest that matches these tests and their shards.
named = "^($$(echo $(1) | tr ' ' '|'))(\.[0-9]+)?$$"
NEWEST_TOOLS ?= build/newest-tools
MINUTES ?= 60
SEED ?= 1000000
# Where `make web` keeps the WebAssembly compiler, which takes 2 GB.
WEB_TOOLS ?= build/web-tools
# Tests find the servers that cmake/install-servers has unpacked.
export PATH := $(PATH):$(CURDIR)/build/servers/usr/bin

.PHONY: help demo syncline peer pad picture test test-searches test-full asan tsan tsan-quick clang asan-clang asan-quick asan-core asan-core-build shared test-all bench deep soak fuzz mutants cluster upgrade packages test-packages same-trace lint tidy format clean deps deps-test deps-clang deps-lint

help:
	@echo "make demo       peers gossip this repository's history to agreement (ARGS=--help)"
	@echo "make syncline   builds the daemon and its command line: build/release/service/syncline"
	@echo "make peer       builds a peer to play with on several machines, and syncline-keys"
	@echo "make pad        builds an editor for one text on several machines, and syncline-keys"
	@echo "make postgres-demo   takes the tables of a small shop offline, with a private PostgreSQL"
	@echo "make web        builds the npm package: build/syncline-VERSION.tgz (needs micromamba; WEB_TOOLS=FOLDER)"
	@echo "make web-demo   starts a daemon and a React board that works offline (ARGS=--help)"
	@echo "make web-test   checks and tests the npm package;  make web-bench: compares it with Yjs and Loro"
	@echo "make web-test-firefox   tries the web example in Firefox"
	@echo "make web-test-webkit    tries the npm package in WebKit;  make web-test-bundlers: under five bundlers"
	@echo "make wheel      builds the Python package: build/wheel/syncline-VERSION-TAG.whl"
	@echo "make python-test   tests that wheel;  make python-bench: compares it with pycrdt (needs micromamba)"
	@echo "make python-test-git   installs the package from the Git URL of this folder, which compiles everything"
	@echo "make scenarios  plays the shared scenarios with the npm package and the wheel"
	@echo "make docs       generates the reference of all interfaces: build/reference/index.html"
	@echo "make test       build and test (release), with few repetitions"
	@echo "make test-searches   what make test leaves out: the searches, the headers, the installed package"
	@echo "make test-full  these, and the other tests with all repetitions"
	@echo "make release-check   all that CI can't afford; a second run goes on where the first stopped"
	@echo "make test-newest   builds and tests with current compilers and libraries (needs micromamba)"
	@echo "make test-earlier  tests with the real daemons of earlier releases"
	@echo "make test-all   release and asan, with g++ and clang; shared libraries"
	@echo "make asan|tsan|clang|asan-clang|shared   one of them"
	@echo "make asan-quick asan-clang without the exhaustive searches"
	@echo "make asan-core  the main tests of each folder, under the address sanitizer"
	@echo "make tsan-quick one short test with many threads, under the thread sanitizer"
	@echo "make asan-wide|tsan-wide   further tests in the builds of these two"
	@echo "make port-armhf|port-arm64|port-musl|port-windows   the fast tests on another platform (musl needs micromamba)"
	@echo "make port-macos|port-ios|port-android   compiles for it, and checks the calls of the system (needs micromamba)"
	@echo "make bench      benchmarks;  make deep, make soak (MINUTES=60): hours of searching"
	@echo "make fuzz       random inputs for everything that reads bytes from outside (MINUTES=60)"
	@echo "make mutants    do the tests notice small defects? (ARGS=--help)"
	@echo "make cluster    208 processes at two sites lose nothing in a cut"
	@echo "make upgrade    this build works with the stores and peers of an earlier commit (COMMIT=HEAD^)"
	@echo "make packages   Debian packages in build/packages;  make test-packages: try them in a clean root"
	@echo "make same-trace   the simulator runs alike as g++ and as clang builds it"
	@echo "make lint       format, lint and types of the sources added after release 0.2 (FILES=...)"
	@echo "make format|clean"

deps:
	@cmake/install-packages build bridges
deps-test: deps
	@cmake/install-servers build/servers
deps-clang:
	@cmake/install-packages build bridges clang
deps-lint:
	@cmake/install-packages build bridges clang lint python
	@bindings/python/install-tools $(CURDIR)/build/ruff ruff

# A build directory is configured once; afterwards Ninja runs CMake when it must.
build/%/build.ninja: CMakePresets.json | deps
	@cmake --preset $*
	@touch $@
build/%-clang/build.ninja: CMakePresets.json | deps-clang
	@cmake --preset $*-clang
	@touch $@

define preset-test
	@$(BUILD) --preset $(1) -j $(JOBS)
	@cmake/run-tests --preset $(1) -j $(JOBS)
endef

# cmake/SynclineTests.cmake explains the labels. These targets use one build, so nothing is compiled twice.
test: deps-test build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target syncline_small_tests
	@SYNCLINE_TEST_SCALE=$${SYNCLINE_TEST_SCALE:-small} cmake/run-tests --preset release -j $(TEST_JOBS) -LE '^full$$'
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
tsan-quick: deps-clang
	@cmake --preset tsan-quick
	@$(BUILD) build/tsan-quick -j $(JOBS) --target shared_commits_test lifetime_test
	@SYNCLINE_TEST_SCALE=small TSAN_OPTIONS='suppressions=$(CURDIR)/tests/support/tsan_suppressions.txt' \
	  $(FIXED_ADDRESSES) ctest --test-dir build/tsan-quick -R '^(shared_commits|lifetime)_test$$' \
	  --output-on-failure --no-tests=error
shared: deps build/shared/build.ninja
	$(call preset-test,shared)
clang: deps-clang build/release-clang/build.ninja
	$(call preset-test,release-clang)
asan-clang: deps-clang build/asan-clang/build.ninja
	$(call preset-test,asan-clang)
asan-quick: deps-clang build/asan-clang/build.ninja
	@$(BUILD) --preset asan-clang -j $(JOBS) --target syncline_small_tests
	@cmake/run-tests --preset asan-quick -j $(JOBS)
# The main tests of each folder. The daemon's run against a sanitized daemon.
CORE_TESTS = crdt_types_test document_test wire_test engine_test keyspace_test watch_test large_pass_test \
  lifetime_test \
  bundles_test shared_commits_test disk_faults_test fuzz_test net_node_test net_security_test query_test \
  service_parts_test bindings_test http_test mirrored_keyspace_test kafka_test postgres_test etcd_test consul_test zookeeper_test
CORE_DAEMON_TESTS = $(patsubst %,service_%_test,documents events http json login)
asan-core-build: build/asan-core/build.ninja
	@$(BUILD) build/asan-core -j $(JOBS) --target $(CORE_TESTS) syncline_program syncline-keys piped_peer
asan-core: deps-clang
	@$(MAKE) --no-print-directory asan-core-build
	@$(SANITIZED) cmake/run-tests --test-dir build/asan-core -j $(TEST_JOBS) \
	  -R $(call named,$(CORE_TESTS) $(CORE_DAEMON_TESTS))
# These two go on in the builds of asan-core and tsan-quick. ARGS are further options of CTest.
.PHONY: asan-wide tsan-wide
asan-wide: deps-test deps-clang build/asan-core/build.ninja
	@$(BUILD) build/asan-core -j $(JOBS) --target syncline_small_tests
	@$(SANITIZED) GTEST_FILTER='-OwnWorkSearch.*' cmake/run-tests --test-dir build/asan-core -j $(TEST_JOBS) \
	  -LE '^(slow|full)$$' -E $(call named,$(CORE_TESTS) $(CORE_DAEMON_TESTS) drops_search_test) $(ARGS)
THREAD_TESTS = net_attachments_test \
  expiry_test keyspace_test watch_test link_test file_test bundles_test store_parts_test net_node_test \
  net_security_test query_test bindings_test http_test etcd_test
THREAD_DAEMON_TESTS = $(patsubst %,service_%_test,attachments commits events expiry grants providers queries rules)
tsan-wide: deps-test deps-clang build/tsan-quick/build.ninja
	@$(FIXED_ADDRESSES) env $(BUILD) build/tsan-quick -j $(JOBS) --target $(THREAD_TESTS) \
	  $(if $(THREAD_DAEMON_TESTS),syncline_program syncline-keys full_disk)
	@SYNCLINE_TEST_SCALE=small TSAN_OPTIONS='halt_on_error=1 suppressions=$(CURDIR)/tests/support/tsan_suppressions.txt' \
	  $(FIXED_ADDRESSES) cmake/run-tests --test-dir build/tsan-quick -j $(TEST_JOBS) \
	  -R $(call named,$(THREAD_TESTS) $(THREAD_DAEMON_TESTS)) $(ARGS)
test-all:
	@$(MAKE) --no-print-directory test
	@$(MAKE) --no-print-directory test-full
	@$(MAKE) --no-print-directory asan
	@$(MAKE) --no-print-directory clang
	@$(MAKE) --no-print-directory asan-clang
	@$(MAKE) --no-print-directory shared

# What CI can't afford. ARGS names some of the steps in .ci/release-check.
.PHONY: release-check test-newest test-earlier upgrade-from-0.1 bench-build
release-check:
	@.ci/release-check $(ARGS)
test-newest: deps-test
	@JOBS=$(JOBS) cmake/test-newest $(NEWEST_TOOLS)
test-earlier: deps-clang syncline
	@JOBS=$(JOBS) tests/releases/earlier_daemons
upgrade-from-0.1:
	@$(MAKE) --no-print-directory upgrade COMMIT=3e036c1

demo: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target gossip $(if $(filter --web,$(ARGS)),gossip_web)
	@build/release/demos/gossip $(ARGS)

syncline: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program syncline-keys

.PHONY: postgres-demo
postgres-demo: syncline
	@cmake/install-servers build/servers postgres
	@python3 -B demos/postgres/run.py build/release/service/syncline

peer pad: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target $@ syncline-keys

# The npm package. No other target needs its tools.
.PHONY: web web-build web-test web-test-firefox web-test-webkit web-test-bundlers web-bench web-demo
WEB_NODE = cd bindings/js && toolchain/with-node $(abspath $(WEB_TOOLS))
web-build: deps
	@cmake/install-packages web
	@bindings/js/toolchain/install $(WEB_TOOLS)
	@rm -rf bindings/js/dist
	@$(WEB_NODE) npm version --silent --allow-same-version --no-git-tag-version $(VERSION)
	@sed -i "s/'syncline@.*'/'syncline@$(VERSION)'/" bindings/js/src/browser/release.ts
	@$(MAKE) --no-print-directory -C bindings/js/toolchain -j $(JOBS) TOOLS=$(abspath $(WEB_TOOLS)) all notices
	@$(WEB_NODE) sh -c '[ -L node_modules ] || npm install --no-save --no-audit --no-fund --loglevel error'
	@$(WEB_NODE) npm run --silent build
web: web-build
	@$(WEB_NODE) sh -c 'echo "build/$$(npm pack --silent --pack-destination ../../build)"'
# ARGS names test files. The last line has the numbers of passed, failed and skipped tests.
web-test: deps-test web-build syncline
	@$(WEB_NODE) node test/run.mjs $(ARGS)
WEB_VITE = $(WEB_NODE) node_modules/.bin/vite build ../../demos/board --logLevel error
web-demo: web-build syncline
	@$(WEB_VITE)
	@$(WEB_VITE) --ssr server/main.ts --outDir ../../build/web-demo/server
	@bindings/js/toolchain/with-node $(abspath $(WEB_TOOLS)) node build/web-demo/server/main.mjs $(ARGS)
web-test-firefox: web-build syncline
	@cmake/install-packages firefox
	@$(WEB_NODE) node test/run.mjs test/browser/firefox.mjs
web-test-webkit: web-build syncline
	@cmake/install-packages webkit
	@$(WEB_NODE) node test/run.mjs test/browser/webkit.mjs
web-test-bundlers: deps-test web-build syncline
	@$(WEB_NODE) node test/run.mjs test/package/bundlers.mjs test/package/tutorial.mjs
web-bench: deps-test web-build syncline
	@$(WEB_NODE) node bench/run.mjs $(ARGS)

# The Python package. Its tests install the wheel into a fresh environment. ARGS names tests.
.PHONY: wheel python-test python-test-git python-bench
wheel: deps build/release/build.ninja
	@cmake/install-packages python
	@$(BUILD) --preset release -j $(JOBS) --target syncline_c
	@rm -rf build/wheel
	@SYNCLINE_LIBRARY=build/release/bindings/libsyncline.so python3 -B bindings/python/backend/syncline_build.py build/wheel
python-test: wheel syncline
	@python3 -B bindings/python/tests/run.py build/wheel/*.whl $(ARGS)
python-test-git: syncline
	@cmake/install-packages python
	@python3 -B bindings/python/tests/run.py git+file://$(CURDIR) $(ARGS)
python-bench: wheel
	@bindings/python/install-tools $(CURDIR)/build/pycrdt pycrdt pip
	@build/pycrdt/bin/python -m pip install --quiet --no-index --force-reinstall build/wheel/*.whl
	@build/pycrdt/bin/python -I bindings/python/bench.py $(ARGS)

# The shared scenarios in which JavaScript or Python takes part. CTest plays the others. ARGS=--help
.PHONY: scenarios
scenarios: wheel web-build
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program scenario_driver
	@bindings/js/toolchain/with-node $(abspath $(WEB_TOOLS)) python3 -B tests/scenarios/run.py javascript python \
	  --partners cpp c http --wheel build/wheel/*.whl $(ARGS)

# The reference of all interfaces, from their sources.
.PHONY: docs chart commands
docs:
	@cmake/install-packages docs
	@docs/reference/build
	@python3 -B tests/docs/reference_pages_test.py
	@echo build/reference/index.html
# Run it after a change to the tables of docs/performance.md.
chart:
	@mkdir -p build
	@docs/make_chart > build/performance.svg
	@mv build/performance.svg docs/performance.svg
# Run it after a change to a command or an option.
commands: syncline
	@PATH="$(CURDIR)/build/release/service:$(CURDIR)/build/release/tools:$$PATH" docs/make_commands > build/commands.md
	@mv build/commands.md docs/commands.md

# The trace that comes with the program, so that the picture shows the same data on every machine.
picture: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target gossip make_trace
	@build/release/demos/make_trace > build/shop.jsonl
	@docs/make_picture build/release/demos/gossip --trace build/shop.jsonl --seed 42 > build/demo.svg
	@mv build/demo.svg docs/demo.svg

bench-build: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target benchmarks
bench: bench-build
	@bench/run $(ARGS)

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
	@nice -n 10 tests/mutants/run --jobs $(JOBS) $(ARGS)

cluster: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target cluster_sites_test
	@SYNCLINE_TEST_SCALE=deep build/release/tests/cluster/cluster_sites_test

upgrade: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target sample_store cluster_upgrade_test
	@JOBS=$(JOBS) tests/earlier_commit $(COMMIT)

packages: deps build/release/build.ninja
	@cmake/install-packages packaging
	@$(BUILD) --preset release -j $(JOBS) --target libraries
	@packaging/make-packages build/release build/packages

test-packages: packages
	@cmake/install-packages packaging-test
	@tests/packaging/run build/packages

same-trace: deps deps-clang build/release/build.ninja build/release-clang/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target sim_run
	@$(BUILD) --preset release-clang -j $(JOBS) --target sim_run
	@tests/sim/same_trace build/release/tests/sim/sim_run build/release-clang/tests/sim/sim_run

# Other platforms: see docs/install.md. Their peers and files meet those of the preset `quick`.
.PHONY: port-armhf port-arm64 port-musl port-windows port-macos port-ios port-android port-partner
port-partner: deps-clang
	@cmake --preset quick
	@$(BUILD) --preset quick -j $(JOBS) --target sample_store cluster_upgrade_test
port-armhf port-arm64: port-partner
	@cmake/install-packages emulator
	@JOBS=$(JOBS) cmake/ports/run $(@:port-%=%)
port-windows: port-partner
	@cmake/install-packages windows
	@JOBS=$(JOBS) cmake/ports/run windows
port-musl: port-partner
port-musl port-macos port-ios port-android: deps
	@cmake/install-packages zig
	@JOBS=$(JOBS) cmake/ports/run $(@:port-%=%)

SOURCES = $(shell git ls-files '*.h' '*.c' '*.cc' ':!tests/releases/*/*')
lint tidy: deps-lint
	@.ci/lint --jobs $(JOBS) $(FILES)
format: deps-lint
	@clang-format-14 -i $(SOURCES)

clean:
	rm -rf build
