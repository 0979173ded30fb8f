# The npm package. No other target needs its tools.
# Where `make web` keeps the WebAssembly compiler, which takes 2 GB.
WEB_TOOLS ?= build/web-tools
WEB_NODE = cd bindings/js && toolchain/with-node $(abspath $(WEB_TOOLS))
web-build:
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
	@cmake/install-packages package=patchelf
	@$(WEB_NODE) node test/run.mjs $(ARGS)
web-test-full:
	@SYNCLINE_TEST_SCALE=full $(MAKE) --no-print-directory web-test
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
	@cmake/install-packages package=patchelf
	@$(WEB_NODE) node test/run.mjs test/package/bundlers.mjs test/package/tutorial.mjs
# Deno, Bun and workerd, from their makers' packages.
web-test-runtimes: web-build syncline
	@$(WEB_NODE) node test/run.mjs test/package/runtimes.mjs
# `make web` in a clean Debian 13.
web-test-debian13: web
	@cmake/install-packages package=mmdebstrap
	@tests/packaging/web_in_root $(WEB_TOOLS)
web-bench: deps-test web-build syncline
	@$(WEB_NODE) node bench/run.mjs $(ARGS)

.PHONY: web-build web web-test web-test-full web-demo web-test-firefox web-test-webkit web-test-bundlers \
  web-test-runtimes web-test-debian13 web-bench
