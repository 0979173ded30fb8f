# Format, lint and types.
SOURCES = $(shell git ls-files '*.h' '*.c' '*.cc' ':!tests/releases/*/*')
lint tidy: deps-lint
	@.ci/lint --jobs $(JOBS) $(FILES)
format: deps-lint
	@clang-format-14 -i $(SOURCES)

.PHONY: lint tidy format
