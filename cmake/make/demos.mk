# Further programs that show Syncline at work.
postgres-demo: syncline
	@cmake/install-servers build/servers postgres
	@python3 -B demos/postgres/run.py build/release/service/syncline

peer pad notes: deps build/release/build.ninja
	@$(BUILD) --preset release -j $(JOBS) --target $@ syncline-keys

.PHONY: postgres-demo peer pad notes
