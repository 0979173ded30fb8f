C_LIBRARY = libsyncline.$(if $(filter Darwin,$(shell uname -s)),dylib,so)

# The Python package. Its tests install the wheel into a fresh environment. ARGS names tests.
wheel: deps build/release/build.ninja
	@cmake/install-packages python
	@$(BUILD) --preset release -j $(JOBS) --target syncline_c
	@rm -rf build/wheel
	@SYNCLINE_LIBRARY=build/release/bindings/$(C_LIBRARY) python3 -B bindings/python/backend/syncline_build.py build/wheel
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
scenarios: wheel web-build
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program scenario_driver
	@bindings/js/toolchain/with-node $(abspath $(WEB_TOOLS)) python3 -B tests/scenarios/run.py javascript python \
	  --partners cpp c http --wheel build/wheel/*.whl $(ARGS)

# A sample of the search for wrong saves, in JavaScript and Python. CTest and kotlin-test have the others.
SAVE_SEARCH = bindings/js/toolchain/with-node $(abspath $(WEB_TOOLS)) python3 -B tests/scenarios/save_search.py \
  --wheel build/wheel/*.whl
save-search: wheel web-build
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program
	@$(SAVE_SEARCH) javascript python $(ARGS)
save-search-all: kotlin-checked wheel web-build
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program scenario_driver
	@$(SAVE_SEARCH) cpp c http javascript python kotlin --all $(ARGS)

.PHONY: wheel python-test python-test-git python-bench scenarios save-search save-search-all
