# Builds, tests and lints what the changed files concern. FILES names them, and SINCE names a commit to compare with.
# ARGS=--list only prints what would run.
check: deps-clang
	@.ci/check --jobs $(JOBS) $(if $(SINCE),--since '$(SINCE)') $(ARGS) $(FILES)

.PHONY: check
