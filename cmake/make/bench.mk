# The benchmarks. ARGS names some of them.
bench-build: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target benchmarks
bench: bench-build
	@bench/run $(ARGS)

.PHONY: bench-build bench
