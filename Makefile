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
# Tests find the servers that cmake/install-servers has unpacked.
export PATH := $(PATH):$(CURDIR)/build/servers/usr/bin

# Optimising takes most of the time of a build. So the two doors use the release build only if it exists,
# or for a demo with more peers, which needs its speed.
PRESET ?= $(if $(wildcard build/release/net/libsyncline_net.a)$(filter --peers% --instances% --hubs% --devices%,$(ARGS)),release,first-run)

help:
	@echo "make demo       eight peers sync through a partition and a crash (ARGS=--help)"
	@echo "make test       checks in a few minutes that Syncline works here (PRESET=release runs far more)"
	@echo "make check      builds, tests and lints what the changed files concern"
	@echo "make try-daemon builds the daemon quickly, on top of the demo, with little optimisation"
	@echo "                try-cpp, try-python, try-kotlin and try-web add what a tutorial needs"
	@echo "make syncline   builds the daemon and the demo, optimised, in build/release"
	@echo "make web        builds the npm package: build/syncline-$(VERSION).tgz (needs micromamba)"
	@echo "make web-demo   starts a daemon and a React board that works offline"
	@echo "make wheel      builds the Python package in build/wheel"
	@echo "make packages   builds Debian packages in build/packages"
	@echo "make dist       puts the daemon and all packages into build/dist, with checksums"
	@echo "make clean      deletes all that was built"
	@echo "CONTRIBUTING.md lists the other targets."

demo: deps build/$(PRESET)/build.ninja
	@$(BUILD) build/$(PRESET) -j $(JOBS) --target gossip $(if $(filter --web,$(ARGS)),gossip_web)
	@build/$(PRESET)/demos/gossip $(ARGS)

# The first run shows whether Syncline works on this machine. tests/first_run.cmake lists its tests.
IS_FIRST_RUN = $(filter first-run,$(PRESET))
test: $(if $(IS_FIRST_RUN),deps,deps-test) build/$(PRESET)/build.ninja
	@$(BUILD) build/$(PRESET) -j $(JOBS) --target syncline_$(if $(IS_FIRST_RUN),first,small)_tests
	@SYNCLINE_TEST_SCALE=$${SYNCLINE_TEST_SCALE:-small} cmake/run-tests --test-dir build/$(PRESET) -j $(TEST_JOBS) \
	  $(if $(IS_FIRST_RUN),-L '^first$$',-LE '^full$$'); \
	status=$$?; cat build/$(PRESET)/left-out.txt $(if $(IS_FIRST_RUN),tests/first_run.txt); exit $$status

syncline: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program syncline-keys gossip

# If a package can't be installed, apt and sudo aren't asked again until CMake misses something.
deps:
	@[ build/packages-tried -nt cmake/packages.txt ] || cmake/install-packages --all build bridges $(MORE_PACKAGES) || \
	  { mkdir -p build && touch build/packages-tried; }
demo test try-daemon: MORE_PACKAGES = $(filter first-run,$(PRESET))
deps-test: deps
	@cmake/install-servers build/servers
deps-clang:
	@cmake/install-packages build bridges clang
deps-lint:
	@.ci/install-linters

# A build directory is configured once; afterwards Ninja runs CMake when it must.
CONFIGURE = cmake/configure $(notdir $(@D)) && touch $@ || { rm -f build/packages-tried; exit 1; }
build/%/build.ninja: CMakePresets.json | deps
	@$(CONFIGURE)
build/%-clang/build.ninja: CMakePresets.json | deps-clang
	@$(CONFIGURE)

clean:
	rm -rf build

.PHONY: help demo test syncline deps deps-test deps-clang deps-lint clean

include $(sort $(wildcard cmake/make/*.mk))
