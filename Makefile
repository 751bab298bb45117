# Commands for people and CI. Everything works on a Debian-like AMD64 machine with Rust and apt.

# Not npm's launcher, which ends with success when tests fail.
FORGE := ../node_modules/@foundry-rs/forge-linux-amd64/bin/forge
# nextest prints each test and its time. Used if it is installed.
TEST := $(if $(shell cargo nextest --version 2>/dev/null),nextest run,test)
IGNORED := $(if $(filter nextest,$(TEST)),--run-ignored only --no-capture,-- --ignored --test-threads=1 --nocapture)

# Property tests use the same cases in every run, so that only a change can break them. Another seed finds new cases.
export PROPTEST_RNG_SEED ?= 7162939
# rustc's allocator then uses huge pages, which makes compiling about 5% faster.
export MALLOC_CONF ?= thp:always,metadata_thp:always
# scripts/setup-node.sh installs a Node there if the machine's is too old.
export PATH := $(CURDIR)/target/node/bin:$(PATH)

.PHONY: help
help:
	@echo "make demo     a whole network on this machine: 4 operators, 24 workflows, 300 watchers, 8 vaults, 10 slots"
	@echo "make check    after a change: lint, the unit tests of the changed crates, and a few seeds"
	@echo "make test     everything that CI checks, and the time of each step"
	@echo "make lint     only the linters: Rust, Python, shell, TypeScript and JavaScript"
	@echo "make e2e      only the end-to-end tests, in a debug build"
	@echo "make npm      the package @ditto/workflow from its tarball, and the examples on Uniswap and Aave"
	@echo "make guide    the founders' guide on anvil, from an empty chain to a rotated aggregator"
	@echo "make jobs     payroll, billing, orders and other jobs at their real size, judged by balances"
	@echo "make sim      simulated networks from 200 seeds"
	@echo "make soak     the same from SEEDS=5000 others, starting with FROM=1000"
	@echo "make chaos    real processes under faults from SEED=1, for MINUTES=20"
	@echo "make client   a network on ethrex, across Glamsterdam, judged by the reference model"
	@echo "make bench    what is fast and what it is compared with, into target/bench.json"
	@echo "make forks    the contracts and publishing, before and after Ethereum's next fork"
	@echo "make released today's binaries on the contracts of earlier releases"
	@echo "make paths    that the libraries have no new public paths, and released types no new members"
	@echo "make coverage the lines of the contracts that their tests reach"
	@echo "make slither  static analysis of the contracts (needs slither-analyzer from PyPI)"
	@echo "make prove    symbolic proofs of the validator module's bytecode, with halmos"
	@echo "make fuzz     every decoder and parser against hostile bytes, for a bounded time"
	@echo "make mutants  which changes of the evaluator's rules its tests miss; SHARD=0/8 tries an eighth"
	@echo "make deb      Debian packages of the three binaries, in target/debian"
	@echo "make packages-test   runs these packages under systemd in a clean Debian, upgrades from 0.4, and builds the image"
	@echo "make release  every test of a release, then its files in target/release-candidate; resumes if interrupted"
	@echo "make audit    licences, sources and security advisories of dependencies, by deny.toml"
	@echo "make book     the manual as a web site, in target/book"
	@echo "make fmt      format the Rust code"

.PHONY: demo
demo: programs
	target/debug/ditto-devnet --operators 4 --workflows 24 --watchers 300 --vaults 8 --slots 10 --slot-seconds $(or $(SLOT_SECONDS),2) --fit-slots

# scripts/test.mk orders the steps, which are targets of this file.
.PHONY: test
test:
	@scripts/step.sh --all make --no-print-directory --jobs --file scripts/test.mk

# BASE is the commit to compare with. By default it is HEAD, or its parent if nothing is uncommitted.
.PHONY: check
check: setup setup-rust
	@scripts/step.sh --all scripts/check.py $(BASE)

.PHONY: programs
programs: setup
	cargo build --workspace --bins

.PHONY: test-programs
test-programs: setup
	cargo test --workspace --no-run

.PHONY: unit-tests
unit-tests: setup
	cargo $(TEST) --workspace

.PHONY: contracts
contracts: setup
	cd contracts && $(FORGE) test
	scripts/abi.sh --check

# The programs against the files of earlier releases, the systemd units, the references and the manual's commands.
# Also tests the scripts of `make release`.
.PHONY: files
files: programs
	tests/released/check target/debug
	systemd/check.sh
	scripts/metrics.sh --check
	scripts/references.py --check
	scripts/docs.py
	python3 -m unittest discover --quiet --start-directory scripts/release

.PHONY: e2e
e2e: networks alerts

# Networks of real processes, under Prometheus.
.PHONY: networks
networks: setup-browser programs
	scripts/monitoring.sh cargo $(TEST) -p ditto-devnet --test end_to_end --test shared_devnet $(IGNORED)

# Breaks the nodes of a network, and checks which alerts fire.
.PHONY: alerts
alerts: programs
	scripts/monitoring.sh --faults

# Leaves the tested tarball in target/npm.
.PHONY: npm
npm: setup-browser module programs
	workflows/package-tests/run.sh --packed

# Whole networks in one thread each, made from seeds: docs/generated-tests.md.
.PHONY: sim
sim: programs
	target/debug/ditto-sim --seeds 200
	target/debug/ditto-sim --overload
	target/debug/ditto-sim --full-chain

# The commands of docs/founders-guide.md.
.PHONY: guide
guide: programs
	cargo test --workspace --test all -- --ignored the_guide_leads_from_an_empty_chain

# Ordinary jobs at their real size: docs/jobs.md.
.PHONY: jobs
jobs: programs
	tests/jobs/main.py --latency 100
	tests/jobs/main.py --rollup
	tests/jobs/round_trips.py
	tests/jobs/vaults.py
	tests/jobs/successor.py

.PHONY: small-jobs
small-jobs: programs
	tests/jobs/main.py --small

SEEDS ?= 5000
FROM ?= 1000
.PHONY: soak
soak: programs
	target/debug/ditto-sim --seeds $(SEEDS) --from $(FROM)

# Not part of `make test`: docs/chaos.md. OLD is a folder with the binaries of the release that is upgraded.
SEED ?= 1
MINUTES ?= 20
.PHONY: chaos
chaos:
	@scripts/setup.sh chaos
	python3 -m unittest discover --quiet --start-directory scripts/chaos
	$(if $(OLD),,scripts/chaos/build-release.sh f9175a91)
	cargo build --workspace --bins
	scripts/chaos/main.py --seed $(SEED) --minutes $(MINUTES) --old "$(or $(OLD),target/chaos/f9175a91)"

# Not part of `make test`: it builds an execution client, and waits five minutes for the fork.
.PHONY: client
client: setup
	@scripts/setup.sh client
	cargo build --workspace --bins
	cd tests/client/node && cargo fmt --check && cargo build --locked --target-dir $(CURDIR)/target/client
	tests/client/scenario.py target/debug target/client/debug/ethrex-dev-node '{port}' 330

.PHONY: bench
bench: setup
	scripts/bench.sh

# forge writes chains and transactions, and revm replays them under a fork that forge does not know.
.PHONY: forks
forks: setup
	cd contracts && $(FORGE) test --match-contract ForksTest
	cargo $(TEST) --workspace $(IGNORED) hot_paths:: other_paths:: transfer_prices:: fork_tests::

# Not part of `make test`, because forge compiles everything again.
.PHONY: coverage
coverage: setup
	cd contracts && FOUNDRY_PROFILE=coverage $(FORGE) coverage --report summary --report lcov --report-file cache/lcov.info

# Today's binaries on the contracts of earlier releases, and accounts' moves to new contracts.
.PHONY: released
released: programs
	tests/released/deployment.py target/debug
	tests/released/deployment.py target/debug 9e081520
	tests/jobs/successor.py

# docs/promises.md.
.PHONY: paths
paths: setup
	scripts/public_paths.py --check

# The WebAssembly module of the npm package, with its pages and its fallback. `make npm` needs it.
.PHONY: module
module: setup-rust
	scripts/pack.sh

.PHONY: slither
slither: setup
	scripts/slither.sh

# Not part of `make test`, because the bytecode is frozen: docs/audit.md.
.PHONY: prove
prove:
	@scripts/setup.sh prove
	scripts/prove.py

# Not part of `make test`, which lints the fuzzer and runs every target only on its seeds.
.PHONY: fuzz
fuzz: setup
	scripts/fuzz.sh

# Not part of `make test`: it builds the tests once for each mutant. It changes the sources in place, to reuse target/debug.
SHARD ?= 0/1
.PHONY: mutants
mutants: setup
	scripts/tools.sh cargo-mutants
	target/tools/bin/cargo-mutants mutants --package ditto-evaluator --in-place --shard $(SHARD) $(MUTANTS)

.PHONY: deb
deb: setup
	scripts/deb.sh

# Not part of `make test`, because it needs release builds, which take longer than all tests, root, and on the first run
# a Debian mirror. Run it before a release; after the builds it takes a quarter of an hour.
.PHONY: packages-test
packages-test: setup
	packaging/test.sh
	packaging/image.sh

# docs/releasing.md.
.PHONY: release
release:
	@scripts/release/main.py

# Not part of `make test`, because cargo-deny takes minutes to build, and its findings change without a change in this
# repository.
.PHONY: audit
audit:
	scripts/audit.sh

.PHONY: lint
lint: lint-scripts clippy

# The same lints as `cargo clippy --workspace --all-targets -- -D warnings`, without compiling all dependencies again.
# Then the same lints for WebAssembly.
.PHONY: clippy
clippy: setup-rust
	cargo fmt --all --check
	scripts/lint.sh
	scripts/module.sh --lint

# Python, shell, TypeScript and JavaScript, except the files in scripts/lint-exempt.txt.
.PHONY: lint-scripts
lint-scripts:
	@scripts/setup.sh lint
	scripts/lint_scripts.py
	node_modules/.bin/tsc --project workflows

# Uses the mdBook in PATH, or builds a pinned one.
.PHONY: book
book:
	@command -v mdbook >/dev/null || { scripts/setup.sh build && scripts/tools.sh mdbook; }
	PATH="$$PATH:$(CURDIR)/target/tools/bin" mdbook build

.PHONY: fmt
fmt:
	cargo fmt --all

.PHONY: setup
setup:
	@scripts/setup.sh

.PHONY: setup-browser
setup-browser:
	@scripts/setup.sh browser

.PHONY: setup-rust
setup-rust:
	@scripts/setup-rust.sh
