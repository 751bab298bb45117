# Commands for people and CI. Everything works on a Debian-like AMD64 machine with apt and the toolchains
# that scripts/setup.sh checks.
#
# Native builds select targets from the whole workspace. With `-p`, dependencies get other features and compile again.

# Not npm's launcher, which ends with success when tests fail.
FORGE := ../node_modules/@foundry-rs/forge-linux-amd64/bin/forge
# With the packages that scenarios/ and scripts/references.py import.
PYTHON := target/scenarios/bin/python
# The ignored tests start whole networks, so they run one after the other.
IGNORED := --ignored --test-threads=1 --nocapture
# The test targets of the first tier. Like the unit tests outside `real_time` modules, they do not depend on the machine's speed.
FIRST_TIER := --lib --bins --test rules --test frozen
# `frozen` depends on all crates. In a smaller graph of targets, cargo would build some macros differently, and all their users again.
FOUNDERS := --test founders --test frozen

# Property tests use the same cases in every run, so that only a change can break them. Another seed finds new cases.
export PROPTEST_RNG_SEED ?= 7162939
# rustc's allocator then uses huge pages, which makes compiling about 5% faster.
export MALLOC_CONF ?= thp:always,metadata_thp:always
# Otherwise make's job slots would limit cargo's.
unexport MAKEFLAGS

.PHONY: help
help:
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: demo
demo: ## a whole network on this machine: 4 operators, 24 workflows, 300 watchers, 8 vaults, 10 slots
	@echo "The demo compiles its programs first, which takes nearly all of its time: docs/design/building.md."
	@scripts/setup.sh
	cargo build --workspace --bin ditto-devnet --bin ditto-operator --bin ditto-aggregator
	target/debug/ditto-devnet --operators 4 --workflows 24 --watchers 300 --vaults 8 --slots 10 --slot-seconds $(or $(SLOT_SECONDS),2) --fit-slots $(if $(DETAILS),,--brief)
	$(if $(DETAILS),,@echo "'make demo DETAILS=1' also shows where the time, the gas and the payments go.")

.PHONY: check
check: lint unit-tests ## after a change: the linters and the unit tests

.PHONY: programs
programs: setup
	cargo build --workspace --bins

# The first tier.

# solc uses one core, so it runs beside cargo.
.PHONY: test
test: setup ## unit and contract tests, frozen hashes, 20 seeds, and one workflow from publication to execution
	@$(MAKE) --no-print-directory --jobs=2 compile-contracts compile-tests
	@$(MAKE) --no-print-directory unit-tests contracts seeds first-workflow

.PHONY: compile-contracts
compile-contracts: setup
	cd contracts && $(FORGE) build

.PHONY: compile-tests
compile-tests: programs
	cargo test --workspace $(FIRST_TIER) --test founders --no-run

.PHONY: unit-tests
unit-tests: programs
	cargo test --workspace $(FIRST_TIER) --quiet -- --skip real_time::

.PHONY: contracts
contracts: setup
	cd contracts && $(FORGE) test
	scripts/abi.sh --check

# Whole networks in one thread each, made from seeds: testing/README.md.
.PHONY: seeds
seeds: programs
	target/debug/ditto-sim --seeds 20

# The six commands of docs/network/found.md, with real nodes.
.PHONY: first-workflow
first-workflow: programs
	cargo test --workspace $(FOUNDERS) -- $(IGNORED) in_six_commands

# The second tier.

CI := lint integration files successor round-trips
.PHONY: ci
ci: $(CI) ## what .ci/run checks after `make test`

.PHONY: lint
lint: lint-scripts clippy

.PHONY: clippy
clippy: setup-lint
	cargo fmt --all --check
	cargo clippy --workspace --all-targets --features ditto-fuzz/program -- -D warnings

# Python, shell, TypeScript and JavaScript, except the files in scripts/lint-exempt.txt.
.PHONY: lint-scripts
lint-scripts: setup-lint
	scripts/lint_scripts.py
	node_modules/.bin/tsc --project workflows

.PHONY: integration
integration: programs
	cargo test --workspace --lib --quiet -- real_time::
	cargo test --workspace --test '*' --quiet

# The programs against the files of earlier releases, the systemd units, the references and the manual's commands.
# Also tests the scripts of `make release`.
.PHONY: files
files: setup-scenarios programs
	@scripts/setup.sh units
	tests/released/check target/debug
	systemd/check.sh
	scripts/metrics.sh --check
	$(PYTHON) scripts/references.py --check
	scripts/docs.py
	python3 -m unittest discover --quiet --start-directory scripts/release

# Accounts' moves to new contracts.
.PHONY: successor
successor: setup-scenarios programs
	$(PYTHON) -m scenarios.jobs.successor

# The budgets of docs/design/performance.md, "Commands at a remote endpoint". `frozen` is there as in FOUNDERS.
.PHONY: round-trips
round-trips: programs
	cargo test --workspace --test shared_devnet --test frozen -- $(IGNORED) round_trips::

# The third tier.

FULL := sim quorum forks guide small-jobs stake nat networks alerts clippy-wasm npm doc-tests
.PHONY: test-full
test-full: $(FULL) ## all other tests. Each part is a target: docs/design/building.md

.PHONY: sim
sim: programs
	target/debug/ditto-sim --seeds 200
	target/debug/ditto-sim --overload
	target/debug/ditto-sim --full-chain

# Compares quorums of unequal operators with the slowest one that they need: docs/design/performance.md.
.PHONY: quorum
quorum: programs ## simulated quorums of unequal operators, beside the slowest one that they need
	cargo test --workspace --test seeds -- --ignored --nocapture

# forge writes chains and transactions, and revm replays them under a fork that forge does not know.
.PHONY: forks
forks: setup
	cd contracts && $(FORGE) test --match-contract ForksTest
	cargo test --workspace --lib --test all -- $(IGNORED) hot_paths:: other_paths:: transfer_prices:: fork_tests::

# The commands of docs/network/found.md.
.PHONY: guide
guide: programs
	cargo test --workspace $(FOUNDERS) -- --ignored the_guide_leads_from_an_empty_chain

.PHONY: small-jobs
small-jobs: setup-scenarios programs
	$(PYTHON) -m scenarios.jobs --small
	$(PYTHON) -m scenarios.jobs.allocator

# Follows each kind of fault to the stake on L1, and pays operators from too little ether.
.PHONY: stake
stake: setup-scenarios programs
	$(PYTHON) -m scenarios.stake.faults
	$(PYTHON) -m scenarios.stake.arrears

# Operators behind routers, in network namespaces.
.PHONY: nat
nat: programs
	@scripts/setup.sh chaos
	$(PYTHON) -m scenarios.nat

.PHONY: e2e
e2e: networks alerts

# Networks of real processes, under Prometheus.
.PHONY: networks
networks: setup-python setup-browser programs
	@scripts/nats.sh >/dev/null
	scripts/monitoring.sh cargo test --workspace --test end_to_end --test shared_devnet -- $(IGNORED) --skip round_trips::

# Breaks the nodes of a network, and checks which alerts fire.
.PHONY: alerts
alerts: setup-python programs
	scripts/monitoring.sh --faults

# Clippy on our crates in the npm package's module, for WebAssembly.
.PHONY: clippy-wasm
clippy-wasm: setup-lint
	scripts/module.sh --lint

# Packs a tarball into target/npm and tests it. TARBALL names a finished one.
.PHONY: npm
npm: setup-browser programs
	workflows/package-tests/run.sh

# The npm package, with its WebAssembly module and that module's fallback.
.PHONY: module
module:
	scripts/pack.sh

.PHONY: doc-tests
doc-tests: setup
	cargo test --workspace --doc

# Suites outside the tiers.

# Ordinary jobs at their real size: scenarios/jobs/README.md.
.PHONY: jobs
jobs: setup-scenarios programs ## payroll, billing, orders and other jobs at their real size, judged by balances
	$(PYTHON) -m scenarios.jobs --latency 100 --age-days 180
	$(PYTHON) -m scenarios.jobs.restarts
	$(PYTHON) -m scenarios.jobs --rollup
	$(PYTHON) -m scenarios.jobs.round_trips
	$(PYTHON) -m scenarios.jobs.idle
	$(PYTHON) -m scenarios.jobs.obstacles
	$(PYTHON) -m scenarios.jobs.harvest
	$(PYTHON) -m scenarios.jobs.vaults
	$(PYTHON) -m scenarios.jobs.allocator
	$(PYTHON) -m scenarios.jobs.edits
	$(PYTHON) -m scenarios.jobs.owners_year
	$(PYTHON) -m scenarios.jobs.successor
	@$(MAKE) --no-print-directory crash
	@$(MAKE) --no-print-directory geth-jobs

# scenarios/crash/README.md.
.PHONY: crash
crash: setup-scenarios setup-geth programs ## only its market crash, on the bytecode of Uniswap and Aave
	$(PYTHON) -m scenarios.crash --preset ethereum
	$(PYTHON) -m scenarios.crash --preset base
	$(PYTHON) -m scenarios.crash.liquidator
	$(PYTHON) -m scenarios.crash.on_geth

GWEI ?= 92
.PHONY: geth-jobs
geth-jobs: setup-scenarios setup-geth programs ## only its payroll, billing and vaults on geth: at GWEI=92, and across Glamsterdam
	$(PYTHON) -m scenarios.jobs --geth --operators 2 --base-fee $(GWEI)
	$(PYTHON) -m scenarios.jobs --geth --operators 2 --fork
	$(PYTHON) -m scenarios.jobs.vaults --geth --base-fee $(GWEI)
	$(PYTHON) -m scenarios.jobs.vaults --geth --fork

# scenarios/README.md.
.PHONY: geth-network
geth-network: setup-geth programs ## the test network on geth, until Ctrl-C; FLAGS=--help lists its flags
	python3 -m scenarios.geth $(FLAGS)

SEEDS ?= 5000
FROM ?= 1000
.PHONY: soak
soak: programs ## simulated networks from SEEDS=5000 other seeds, starting with FROM=1000
	target/debug/ditto-sim --seeds $(SEEDS) --from $(FROM)

# scenarios/chaos/README.md.
SEED ?= 1
MINUTES ?= 20
.PHONY: chaos
chaos: ## real processes under faults from SEED=1, for MINUTES=20
	@scripts/setup.sh chaos
	$(PYTHON) -m unittest --quiet scenarios.chaos.test_audit
	cargo build --workspace --bins
	$(PYTHON) -m scenarios.chaos --seed $(SEED) --minutes $(MINUTES)

# The hard fork from 0.4 and from the last release, and successors of the contracts of 0.1 to 0.3 and of 1.0.0-rc.3.
# It builds both releases.
LAST_RELEASE = $$(scripts/earlier-release.sh 7fdf426e)
.PHONY: upgrades
upgrades: setup-scenarios programs ## running networks of earlier releases take the hard fork, or move to a successor
	$(PYTHON) -m scenarios.upgrades.fork "$(LAST_RELEASE)"
	$(PYTHON) -m scenarios.upgrades.fork "$$(scripts/earlier-release.sh f9175a91)"
	$(PYTHON) -m scenarios.upgrades.fork "$$(scripts/earlier-release.sh f9175a91)" --late 10
	$(PYTHON) -m scenarios.upgrades.successor "$(LAST_RELEASE)" 7162939
	$(PYTHON) -m scenarios.upgrades.successor "$(LAST_RELEASE)" eb6ccadc
	$(PYTHON) -m scenarios.upgrades.successor "$(LAST_RELEASE)" 9e081520
	$(PYTHON) -m scenarios.upgrades.revision "$$(scripts/earlier-release.sh 7fdf426e)"

.PHONY: client
client: setup-geth programs ## a network on geth, across Glamsterdam, judged by the reference model
	tests/client/scenario.py --access-lists target/debug

# A second client's `eth_getBlockAccessList`. This builds ethrex, and waits five minutes for the fork.
.PHONY: access-lists
access-lists: programs ## the same on ethrex, whose block access lists the operators must follow
	@scripts/setup.sh ethrex
	cd tests/client/node && cargo fmt --check && cargo build --locked --target-dir $(CURDIR)/target/client
	tests/client/scenario.py --access-lists target/debug target/client/debug/ethrex-dev-node '{port}' 330

.PHONY: bench
bench: setup ## bursts, processor time and latency, beside a keeper bot and other peers, into target/bench.json
	scripts/bench.sh

# forge compiles everything again.
.PHONY: coverage
coverage: setup ## the lines of the contracts that their tests reach
	cd contracts && FOUNDRY_PROFILE=coverage $(FORGE) coverage --report summary --report lcov --report-file cache/lcov.info

.PHONY: slither
slither: setup ## static analysis of the contracts (needs slither-analyzer from PyPI)
	scripts/slither.sh

# In no tier, because the bytecode is frozen: docs/spec/audit.md.
.PHONY: prove
prove: ## symbolic proofs of the validator module's bytecode, with halmos
	@scripts/setup.sh prove
	scripts/prove.py

# `make test` runs every target only on its seeds.
.PHONY: fuzz
fuzz: setup ## every decoder and parser against hostile bytes, for a bounded time
	scripts/fuzz.sh

# Builds the tests once for each mutant. It changes the sources in place, to reuse target/debug.
SHARD ?= 0/1
.PHONY: mutants
mutants: setup ## which changes of the evaluator's rules its tests miss; SHARD=0/8 tries an eighth
	scripts/tools.sh cargo-mutants
	target/tools/bin/cargo-mutants mutants --package ditto-evaluator --in-place --shard $(SHARD) $(MUTANTS)

.PHONY: deb
deb: setup ## Debian packages of the three binaries, in target/debian
	scripts/deb.sh

# In no tier, because it needs release builds, which take longer than all tests, root, and on the first run
# a Debian mirror. PACKAGES names a directory with finished packages.
.PHONY: packages-test
packages-test: setup-python programs ## runs these packages under systemd in a clean Debian, upgrades earlier ones, and builds the image
	packaging/test.sh
	packaging/image.sh $(PACKAGES)

# packaging/README.md.
.PHONY: release
release: setup-python ## builds the packages and the book, tests the packages, and assembles target/release-candidate
	@scripts/release/main.py

# In no tier, because cargo-deny takes minutes to build, and its findings change without a change in this
# repository.
.PHONY: audit
audit: ## licences, sources and security advisories of dependencies, by deny.toml
	scripts/audit.sh

# Uses the mdBook in PATH, or builds a pinned one.
.PHONY: book
book: ## the manual as a web site, in target/book
	@command -v mdbook >/dev/null || { scripts/setup.sh build && scripts/tools.sh mdbook; }
	PATH="$$PATH:$(CURDIR)/target/tools/bin" mdbook build

.PHONY: references
references: setup-scenarios programs ## write the manual's generated pages, in docs/reference
	scripts/metrics.sh
	$(PYTHON) scripts/references.py

.PHONY: abi-gen
abi-gen: setup ## compile contracts/ into abi/, from which the build generates Rust's bindings
	scripts/abi.sh

.PHONY: fmt
fmt: setup-lint ## format all code that `make lint` checks
	cargo fmt --all
	scripts/lint_scripts.py --format

.PHONY: setup
setup:
	@scripts/setup.sh

.PHONY: setup-python
setup-python:
	@scripts/setup.sh python

.PHONY: setup-lint
setup-lint:
	@scripts/setup.sh lint

.PHONY: setup-scenarios
setup-scenarios:
	@scripts/setup.sh scenarios

.PHONY: setup-geth
setup-geth:
	@scripts/setup.sh geth

.PHONY: setup-browser
setup-browser:
	@scripts/setup.sh browser
