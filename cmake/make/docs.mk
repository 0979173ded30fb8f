# The manual as a site in build/site, with the reference of all interfaces from their sources.
docs:
	@cmake/install-packages site docs
	@docs/reference/build
	@python3 -B tests/docs/reference_pages_test.py
	@docs/site/build --reference build/reference
# Leaves out the reference, which takes most of the time.
site:
	@cmake/install-packages site
	@docs/site/build
site-test: site
	@cmake/install-packages site-test
	@/usr/bin/python3 -B tests/docs/site_test.py $(ARGS)
# Run it after a change to the codes of findings, or to their comments.
findings:
	@mkdir -p build
	@docs/make_findings > build/findings.md
	@mv build/findings.md store/health/findings.md
# Run it after a change to a limit, to a default, or to docs/limits.md.in.
limits:
	@mkdir -p build
	@docs/make_limits > build/limits.md
	@mv build/limits.md docs/limits.md
# Run it after a change to the tables of bench/README.md.
chart:
	@mkdir -p build
	@docs/make_chart > build/performance.svg
	@mv build/performance.svg docs/performance.svg
# Run it after a change to a command or an option.
commands: syncline
	@PATH="$(CURDIR)/build/release/service:$(CURDIR)/build/release/tools:$$PATH" docs/make_commands > build/commands.md
	@mv build/commands.md service/cli/commands.md

# Run it after a change to calls/features/.
calls: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target syncline_c
	@calls/generate build/release/bindings/libsyncline.so

# The trace that comes with the program, so that the picture shows the same data on every machine.
picture: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target gossip make_trace
	@build/release/demos/make_trace > build/shop.jsonl
	@docs/make_picture build/release/demos/gossip --trace build/shop.jsonl --seed 42 > build/demo.svg
	@mv build/demo.svg docs/demo.svg

.PHONY: docs site site-test findings limits chart commands calls picture
