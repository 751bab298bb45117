# Commands for people and CI. Everything works on a Debian-like AMD64 machine with Rust and apt.

# Not npm's launcher, which ends with success when tests fail.
FORGE := ../node_modules/@foundry-rs/forge-linux-amd64/bin/forge
# nextest prints each test and its time. Used if it is installed.
TEST := $(if $(shell cargo nextest --version 2>/dev/null),nextest run,test)
IGNORED := $(if $(shell cargo nextest --version 2>/dev/null),--run-ignored only --no-capture,-- --ignored --test-threads=1 --nocapture)

# Property tests use the same cases in every run, so that only a change can break them. Another seed finds new cases.
export PROPTEST_RNG_SEED ?= 7162939
# For compilations beside the end-to-end tests. They get only the processor time that those leave unused.
WHEN_IDLE = MAKEFLAGS= $(shell chrt --idle 0 echo chrt --idle 0 2>/dev/null || echo nice)
# A crate's first compilation takes a quarter less.
export RUSTC_WRAPPER ?= $(CURDIR)/scripts/compile.sh

.PHONY: help
help:
	@echo "make demo     a whole network on this machine: 4 operators, 24 workflows, 300 watchers, 8 vaults, 10 slots"
	@echo "make test     everything that CI checks"
	@echo "make lint     only the linters: Rust, Python, shell, TypeScript and JavaScript"
	@echo "make e2e      only the end-to-end tests, in a debug build"
	@echo "make npm      the package @ditto/workflow from its tarball, and the examples on Uniswap and Aave"
	@echo "make guide    the founders' guide on anvil, from an empty chain to a rotated aggregator"
	@echo "make sim      simulated networks from 200 seeds, in five minutes"
	@echo "make soak     the same from SEEDS=5000 others, starting with FROM=1000"
	@echo "make chaos    real processes under faults from SEED=1, for MINUTES=15"
	@echo "make client   a network on ethrex, across Glamsterdam, judged by the reference model"
	@echo "make bench    what is fast and what it is compared with, into target/bench.json"
	@echo "make forks    the contracts and publishing, before and after Ethereum's next fork"
	@echo "make released today's binaries on the contracts of earlier releases"
	@echo "make paths    that the libraries have no new public paths"
	@echo "make coverage the lines of the contracts that their tests reach"
	@echo "make slither  static analysis of the contracts (needs slither-analyzer from PyPI)"
	@echo "make fuzz     every decoder and parser against hostile bytes, for a bounded time"
	@echo "make deb      Debian packages of the three binaries, in target/debian"
	@echo "make packages-test   installs, upgrades and purges these packages in a clean Debian root, and builds the image"
	@echo "make audit    licences, sources and security advisories of dependencies, by deny.toml"
	@echo "make book     the manual as a web site, in target/book"
	@echo "make fmt      format the Rust code"

.PHONY: demo
demo: setup
	cargo build --workspace --bins
	target/debug/ditto-devnet --operators 4 --workflows 24 --watchers 300 --vaults 8 --slots 10 --slot-seconds $(or $(SLOT_SECONDS),2) --fit-slots

.PHONY: test
test: setup
	cargo fmt --all --check
	$(MAKE) --no-print-directory lint
	cd contracts && $(FORGE) test
	scripts/abi.sh --check
	node_modules/.bin/tsc --project workflows
	cargo $(TEST) --workspace
	$(MAKE) --no-print-directory --jobs=2 sim guide released
	$(MAKE) --no-print-directory forks
	$(MAKE) --no-print-directory --jobs=2 e2e module paths
	$(MAKE) --no-print-directory npm
	tests/released/check target/debug
	systemd/check.sh
	scripts/references.py --check
	scripts/docs.py

# Networks of real processes, one after the other.
.PHONY: e2e
e2e: setup
	@scripts/setup.sh browser
	cargo build --workspace --bins
	scripts/metrics.sh --check
	scripts/monitoring.sh cargo $(TEST) -p ditto-devnet --test end_to_end --test shared_devnet $(IGNORED)
	scripts/monitoring.sh --faults

# Leaves the tested tarball in target/npm.
.PHONY: npm
npm: setup
	@scripts/setup.sh browser
	cargo build --workspace --bins
	workflows/package-tests/run.sh

# Whole networks in one thread each, made from seeds: docs/contributing.md.
.PHONY: sim
sim: setup
	cargo build --workspace --bins
	target/debug/ditto-sim --seeds 200
	target/debug/ditto-sim --overload
	target/debug/ditto-sim --full-chain

# The commands of docs/founders-guide.md. It mostly waits for slots, so `make test` runs it beside `sim`.
.PHONY: guide
guide: setup
	cargo build --workspace --bins
	cargo test --workspace --test all -- --ignored the_guide_leads_from_an_empty_chain

SEEDS ?= 5000
FROM ?= 1000
.PHONY: soak
soak: setup
	cargo build --workspace --bins
	target/debug/ditto-sim --seeds $(SEEDS) --from $(FROM)

# Not part of `make test`: docs/chaos.md. OLD is a folder with the binaries of the release that is upgraded.
SEED ?= 1
MINUTES ?= 15
.PHONY: chaos
chaos:
	@scripts/setup.sh chaos
	python3 -m unittest discover --quiet --start-directory scripts/chaos
	$(if $(OLD),,scripts/chaos/build-release.sh eb6ccadc)
	cargo build --workspace --bins
	scripts/chaos/main.py --seed $(SEED) --minutes $(MINUTES) --old "$(or $(OLD),target/chaos/eb6ccadc)"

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
	cargo $(TEST) --workspace $(IGNORED) hot_paths:: other_paths:: fork_tests::

# Not part of `make test`, because forge compiles everything again.
.PHONY: coverage
coverage: setup
	cd contracts && FOUNDRY_PROFILE=coverage $(FORGE) coverage --report summary --report lcov --report-file cache/lcov.info

# Today's binaries on the contracts of earlier releases. It mostly waits for slots.
.PHONY: released
released: setup
	cargo build --workspace --bins
	tests/released/deployment.py target/debug
	tests/released/deployment.py target/debug 9e081520

# docs/promises.md.
.PHONY: paths
paths: setup
	$(WHEN_IDLE) scripts/public_paths.py --check

# The WebAssembly module of the npm package. `make npm` needs it.
.PHONY: module
module:
	$(WHEN_IDLE) scripts/module.sh

.PHONY: slither
slither: setup
	scripts/slither.sh

# Not part of `make test`, which lints the fuzzer and runs every target only on its seeds.
.PHONY: fuzz
fuzz: setup
	scripts/fuzz.sh

.PHONY: deb
deb: setup
	scripts/deb.sh

# Not part of `make test`, because it needs release builds, which take longer than all tests, root, and on the first run
# a Debian mirror. Run it before a release; it takes two minutes.
.PHONY: packages-test
packages-test:
	packaging/test.sh
	packaging/image.sh

# Not part of `make test`, because cargo-deny takes minutes to build, and its findings change without a change in this
# repository.
.PHONY: audit
audit:
	scripts/audit.sh

# The same lints as `cargo clippy --workspace --all-targets -- -D warnings`, without compiling all dependencies again.
.PHONY: lint
lint: lint-scripts
	scripts/lint.sh

# Python, shell, TypeScript and JavaScript, except the files in scripts/lint-exempt.txt.
.PHONY: lint-scripts
lint-scripts:
	@scripts/setup.sh lint
	scripts/lint_scripts.py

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
