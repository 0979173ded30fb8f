# Format, lint and types.
SOURCES = $(shell git ls-files '*.h' '*.c' '*.cc' ':!tests/releases/*/*')
lint tidy: deps-lint
	@.ci/lint --jobs $(JOBS) $(FILES)
# Needs only actionlint, which it installs.
lint-workflows:
	@bindings/python/install-tools $(CURDIR)/build/linters/actionlint actionlint
	@.ci/lint .github/workflows
format: deps-lint
	@clang-format-14 -i $(SOURCES)

.PHONY: lint tidy lint-workflows format
