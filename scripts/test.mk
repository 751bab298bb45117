# The steps of `make test` and their order. Most steps run the Makefile's target of the same name.
#
# Tests with real processes have deadlines, and the networks among them mostly wait for slots. They run at normal priority, in two
# lanes. Compilers and simulations have no deadlines, and use the processor time that remains.

WITH_DEADLINES := released alerts small-jobs networks npm guide files forks unit-tests
# Compilations that those steps wait for.
AWAITED := test-programs clippy module
SPARE := lint-scripts contracts paths

.PHONY: all tools compilers programs sim $(WITH_DEADLINES) $(AWAITED) $(SPARE)
all: sim $(WITH_DEADLINES) $(AWAITED) $(SPARE)

# Nothing compiles until everything is installed.
tools: compilers
programs lint-scripts: tools

# The first lane. A step that calls cargo would wait for its lock, so it starts after the long compilations.
small-jobs: programs
networks: small-jobs clippy
npm: networks module
unit-tests: npm guide

# The second lane has the lighter steps.
released: programs
alerts: released
files: alerts module
guide: files clippy
forks: guide contracts

# The module has its own target directory, and so its own lock. Its last minutes use only one core.
test-programs module sim: programs
clippy: test-programs
paths: clippy
contracts: lint-scripts

# The order above has already made the targets' prerequisites. Making them again would wait for cargo's lock.
MAKE_TARGET := make --no-print-directory $(addprefix --old-file=,setup setup-browser setup-rust)
ON_PROGRAMS := $(MAKE_TARGET) --old-file=programs
IDLE := $(shell chrt --idle 0 echo chrt --idle 0 2>/dev/null || echo nice -n 19)

tools:
	@scripts/step.sh $@ scripts/setup.sh test

compilers:
	@scripts/step.sh $@ scripts/setup-rust.sh

programs:
	@scripts/step.sh $@ $(MAKE_TARGET) $@

$(WITH_DEADLINES):
	@scripts/step.sh $@ $(ON_PROGRAMS) --old-file=module $@

$(AWAITED):
	@scripts/step.sh $@ nice -n 13 $(ON_PROGRAMS) $@

$(SPARE):
	@scripts/step.sh $@ nice -n 18 $(ON_PROGRAMS) $@

# The simulator can use every core until it ends, so it has the lowest priority.
sim:
	@scripts/step.sh $@ $(IDLE) $(ON_PROGRAMS) $@
