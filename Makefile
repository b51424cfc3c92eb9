# Run `make` to list the targets.
SHELL := /bin/bash
GO ?= go
TIME ?= 10m
TOOL := $(GO) tool -modfile=tools.mod
# With -trimpath, all clones and copies of the tree share one build cache.
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath

.PHONY: help build packages release vulncheck setup test full hunt mutants contract simulation faults lint generate check dev bench

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-10s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/roster
	@scripts/build.sh bin/roster

packages: ## build .deb and .rpm packages in dist/; see scripts/packages
	@scripts/packages/build.sh

release: ## build a release of this commit in dist/, with checksums and an SBOM
	@scripts/packages/release.sh

vulncheck: ## look for known vulnerabilities; GOVULNDB names another database
	@scripts/vulncheck.sh

setup: ## download what tests need; as root, also install Debian's packages of real daemons
	@scripts/install-test-daemons.sh
	@scripts/install-test-python.sh
	@scripts/download-release-modules.sh

test: ## run the quick tests, which need only Go
	@scripts/test.sh -short

full: setup ## run every fixed test once; CONTINUE=1 continues a run, PARTS="race slow" selects parts
	@scripts/full.sh $(PARTS)

hunt: ## search for new faults with new seeds; TIME=10m says how long, PARTS=fuzz selects searches
	@scripts/hunt.sh "$(TIME)" $(PARTS)

mutants: setup ## check that the tests catch every mutant; MUTANTS='queue-*' selects some
	@scripts/mutants.sh

contract: ## test a Stalwart program for all that Roster relies on; STALWART=FILE names it
	@scripts/stalwart-contract.sh "$(STALWART)"

simulation: ## run random schedules of a whole cluster in virtual time; TIME=10m says how long, FAMILY=long draws long faults
	ROSTER_SIMULATION_TIME=$(TIME) scripts/simulate.sh -count=1 -timeout 0 -v -run '^Test$(if $(filter long,$(FAMILY)),Long,Random)Schedules'

faults: setup ## break clusters of real processes and check what users saw; SCENARIOS=Leader selects some
	@SCENARIOS="$(SCENARIOS)" scripts/measure.sh faults

lint: ## check the format, the code, the scripts and the proto files
	@scripts/lint.sh

generate: ## generate Go code, the JSON gateway, OpenAPI and the Python stubs from proto/
	scripts/generate-python.sh
	$(TOOL) buf generate
	$(TOOL) buf generate --template buf.gen.http.yaml

check: lint test ## run lint and test

dev: ## run a whole cluster in one process and show its state
	$(GO) run ./cmd/roster dev

bench: ## measure decisions, writes, failover and fan-out on this machine
	@scripts/measure.sh bench
