# The Kotlin package. No other target needs its tools. SYNCLINE_LIBRARY names a library that is built already.
KOTLIN_LIBRARY = $(or $(SYNCLINE_LIBRARY),build/release/bindings/libsyncline.so)
# Maven and the compiler run too briefly to gain from the JVM's optimiser.
KOTLIN_MAVEN = MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC $$MAVEN_OPTS" \
  mvn --batch-mode --quiet --file bindings/kotlin

kotlin-native: $(if $(SYNCLINE_LIBRARY),,deps build/release/build.ninja)
	@cmake/install-packages kotlin
	@$(if $(SYNCLINE_LIBRARY),,$(BUILD) --preset release -j $(JOBS) --target syncline_c)
	@rm -rf build/kotlin
	@sed -i 's|^  <version>.*<|  <version>$(VERSION)<|' bindings/kotlin/pom.xml
	@python3 -B bindings/kotlin/build_native.py $(KOTLIN_LIBRARY) build/kotlin/native
kotlin: kotlin-native
	@$(KOTLIN_MAVEN) -Dmaven.test.skip package
	@ls build/kotlin/*.jar
# Also compiles the tests and the manual's program, and runs ktlint and the check against Android's API.
kotlin-checked: kotlin-native
	@python3 -B bindings/kotlin/tests/manual.py build/kotlin/manual
	@$(KOTLIN_MAVEN) verify
kotlin-format:
	@$(KOTLIN_MAVEN) ktlint:format

# ARGS names parts: classes, programs, scenarios or saves. The other packages are partners in these tests.
kotlin-test: deps-test kotlin-checked wheel web-build
	@$(BUILD) --preset release -j $(JOBS) --target syncline_program syncline-keys scenario_driver
	@bindings/js/toolchain/with-node $(abspath $(WEB_TOOLS)) /usr/bin/python3 -B bindings/kotlin/tests/run.py $(ARGS)
KOTLIN_BENCH = cd build/kotlin && java -cp 'syncline-$(VERSION).jar:test-classes:dependency/*'
kotlin-bench-sync: kotlin-checked
	@$(KOTLIN_BENCH) syncline.bench.FirstSyncBench $(ARGS)
kotlin-bench: kotlin-checked
	@cc -O2 -I. bindings/kotlin/bench/baseline.c $(KOTLIN_LIBRARY) \
	  -Wl,-rpath,$(abspath $(dir $(KOTLIN_LIBRARY))) -o build/kotlin/baseline
	@$(KOTLIN_BENCH) syncline.bench.Bench ./baseline
	@$(KOTLIN_BENCH) syncline.bench.FirstSyncBench

.PHONY: kotlin-native kotlin kotlin-checked kotlin-format kotlin-test kotlin-bench kotlin-bench-sync
