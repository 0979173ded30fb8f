# Debian packages.
packages: deps build/release/build.ninja
	@cmake/install-packages packaging
	@$(BUILD) --preset release -j $(JOBS) --target libraries
	@packaging/make-packages build/release build/packages

test-packages: packages
	@cmake/install-packages packaging-test
	@tests/packaging/run build/packages

test-types-only:
	@cmake/install-packages package=mmdebstrap
	@tests/packaging/types_in_root

# All that users install, in one folder. With STRICT=1, it fails if a bundled library lacks a fix or its sources.
dist: packages wheel web kotlin
	@rm -rf build/dist
	@python3 -B packaging/make-dist build/dist $(if $(STRICT),--strict) \
	  --programs build/release/service/syncline build/release/tools/syncline-keys \
	  --packages build/packages/*.deb build/wheel/*.whl build/syncline-$(VERSION).tgz build/kotlin/syncline-$(VERSION).jar

test-dist: dist
	@cmake/install-packages packaging-test
	@bindings/js/toolchain/with-node $(abspath $(WEB_TOOLS)) tests/packaging/run build/dist build/kotlin/dependency

# Other platforms: see docs/start/platforms.md. Their peers and files meet those of the preset `quick`.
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

# One library with all that it needs: see docs/start/platforms.md.
bundled-arm64: deps
	@cmake/install-packages bundled emulator
	@CMAKE_BUILD_PARALLEL_LEVEL=$(JOBS) cmake -G Ninja -S . -B build/$@ --toolchain $(CURDIR)/cmake/ports/arm64-gcc.cmake \
	  -DSYNCLINE_BUNDLED=ON -DSYNCLINE_ARCHIVES=$(CURDIR)/build/ports/archives -DCMAKE_BUILD_TYPE=MinSizeRel \
	  -DSYNCLINE_WERROR=ON
	@$(BUILD) build/$@ -j $(JOBS)
	@python3 -B tests/ports/bundled_test.py build/$@

.PHONY: packages test-packages test-types-only dist test-dist port-partner port-armhf port-arm64 port-windows \
  port-musl port-macos port-ios port-android bundled-arm64
