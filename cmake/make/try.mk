# What each tutorial needs, in build/try. These targets go on in the build of `make demo`, which is only partly optimised.
# `. build/try/activate` makes a shell find the results.
TRY = $(CURDIR)/build/try
TRY_LIBRARY = build/$(PRESET)/bindings/$(C_LIBRARY)

try-daemon: deps build/$(PRESET)/build.ninja
	@[ $(PRESET) != first-run ] || echo "This build is only partly optimised. For real speed, see docs/start/install.md"
	@$(BUILD) build/$(PRESET) -j $(JOBS) --target syncline_program syncline-keys
	@mkdir -p "$(TRY)/bin"
	@install build/$(PRESET)/service/syncline build/$(PRESET)/tools/syncline-keys "$(TRY)/bin"
	@printf '%s\n' 'export PATH="$(TRY)/bin:$$PATH"' 'export SYNCLINE_JAR="$(TRY)/syncline.jar"' \
	  'export CMAKE_PREFIX_PATH="$(TRY)$${CMAKE_PREFIX_PATH:+:$$CMAKE_PREFIX_PATH}"' \
	  'export PKG_CONFIG_PATH="$(TRY)/lib/pkgconfig$${PKG_CONFIG_PATH:+:$$PKG_CONFIG_PATH}"' > "$(TRY)/activate"

try-cpp: try-daemon
	@$(BUILD) build/$(PRESET) -j $(JOBS) --target libraries
	@cmake --install build/$(PRESET) --prefix "$(TRY)" > /dev/null

try-library: try-daemon
	@$(BUILD) build/$(PRESET) -j $(JOBS) --target syncline_c

# Makes build/try a virtual environment.
try-python: try-library
	@cmake/install-packages python
	@rm -f "$(TRY)"/*.whl
	@SYNCLINE_LIBRARY=$(TRY_LIBRARY) python3 -B bindings/python/backend/syncline_build.py "$(TRY)"
	@[ -x "$(TRY)/bin/pip" ] || python3 -m venv "$(TRY)"
	@"$(TRY)/bin/pip" install --quiet --no-index --force-reinstall "$(TRY)"/*.whl

# The JAR leaves build/kotlin, where users expect an optimised one.
try-kotlin: try-library
	@$(MAKE) --no-print-directory kotlin SYNCLINE_LIBRARY=$(TRY_LIBRARY)
	@mv build/kotlin/syncline-$(VERSION).jar "$(TRY)/syncline.jar"

# build/try/npm gets the same npm packages as build/dist.
try-web: try-daemon
	@cmake/install-packages package=patchelf
	@$(MAKE) --no-print-directory web-build QUICK=1
	@$(WEB_NODE) npm pack --silent --pack-destination "$(TRY)" > /dev/null
	@rm -rf "$(TRY)/npm"
	@python3 -B packaging/make-dist "$(TRY)/npm" --only-npm \
	  --programs "$(TRY)/bin/syncline" "$(TRY)/bin/syncline-keys" --packages "$(TRY)/syncline-$(VERSION).tgz"
	@mv "$(TRY)/syncline-$(VERSION).tgz" "$(TRY)/syncline.tgz"

.PHONY: try-daemon try-cpp try-library try-python try-kotlin try-web
