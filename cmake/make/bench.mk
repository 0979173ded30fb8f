# The benchmarks. ARGS names some of them.
bench-build: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target benchmarks
bench: bench-build
	@bench/run $(ARGS)

# Each call of the other interfaces at two sizes, beside pycrdt, Yjs, Loro and SQLite.
.PHONY: costs-bench
costs-bench: syncline wheel web-build kotlin
	@bindings/python/install-tools $(CURDIR)/build/pycrdt pycrdt pip
	@bindings/js/toolchain/with-node $(abspath $(WEB_TOOLS)) build/pycrdt/bin/python -B bench/costs/interfaces/run.py $(ARGS)

# Needs cargo. Only the tables go to the standard output.
.PHONY: rivals-bench
rivals-bench: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target rivals_driver >&2
	@python3 -B bench/rivals/run.py $(ARGS)

# Gossip beside memberlist and chitchat; see bench/gossip/README.md.
.PHONY: gossip-bench
gossip-bench: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target gossip_peer
	@bench/gossip/gossip.py $(ARGS)

.PHONY: bench-build bench
