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
PRESET ?= $(if $(wildcard build/release/net/libsyncline_net.a)$(filter --peers% --hubs% --devices%,$(ARGS)),release,first-run)

help:
	@echo "make demo       eight peers sync through a partition and a crash (ARGS=--help)"
	@echo "make test       builds and runs the tests"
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

test: deps-test build/$(PRESET)/build.ninja
	@$(BUILD) build/$(PRESET) -j $(JOBS) --target syncline_small_tests
	@[ $(PRESET) != first-run ] || echo "This quick build leaves out the longest tests. For all: make test PRESET=release"
	@SYNCLINE_TEST_SCALE=$${SYNCLINE_TEST_SCALE:-small} \
	  cmake/run-tests --test-dir build/$(PRESET) -j $(TEST_JOBS) -LE '^full$$'

syncline: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program syncline-keys gossip

deps:
	@cmake/install-packages build bridges
deps-test: deps
	@cmake/install-servers build/servers
deps-clang:
	@cmake/install-packages build bridges clang
deps-lint:
	@.ci/install-linters

# A build directory is configured once; afterwards Ninja runs CMake when it must.
build/%/build.ninja: CMakePresets.json | deps
	@cmake --preset $*
	@touch $@
# With little optimisation, clang needs half the time of g++.
build/first-run/build.ninja: CMakePresets.json | deps
	@cmake/install-packages package=clang-14 || true
	@if printf '#include <chrono>\nint main() {}' | clang++-14 -std=c++20 -xc++ - -o /dev/null 2>/dev/null; then \
	  cmake --preset first-run; \
	else \
	  echo "syncline: clang 14 doesn't work here, so g++ compiles, which takes twice as long"; \
	  cmake --preset first-run -DCMAKE_C_COMPILER=gcc -DCMAKE_CXX_COMPILER=g++ -DCMAKE_CXX_FLAGS_DEBUG=-O0; \
	fi
	@touch $@
build/%-clang/build.ninja: CMakePresets.json | deps-clang
	@cmake --preset $*-clang
	@touch $@

clean:
	rm -rf build

.PHONY: help demo test syncline deps deps-test deps-clang deps-lint clean

include $(sort $(wildcard cmake/make/*.mk))
