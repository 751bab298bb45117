# The steps of `make test` and their order. Most steps run the Makefile's target of the same name.
#
# Tests with real processes have deadlines, and the networks among them mostly wait for slots. They run at normal priority, mostly one
# after another. Compilers and simulations have no deadlines, and use the processor time that remains.

FOREGROUND := released alerts guide networks npm unit-tests
# The foreground waits for these, so they come before the rest.
PREPARATION := test-programs clippy module files
BACKGROUND := lint-scripts contracts forks paths sim

# The package's tests do not depend on how its module is optimised, which would take minutes.
export MODULE_PROFILE := wasm-test

.PHONY: all tools compilers programs $(FOREGROUND) $(PREPARATION) $(BACKGROUND)
all: $(FOREGROUND) $(PREPARATION) $(BACKGROUND)

# Nothing compiles until everything is installed.
programs lint-scripts: tools compilers

released: programs
alerts: released
# A step that calls cargo would wait for its lock, so it starts after the long compilations.
guide networks: alerts clippy
npm: networks guide module
unit-tests: npm files

test-programs: programs
clippy: test-programs
module files: clippy

contracts: lint-scripts
forks: contracts clippy
sim: programs
paths: module

IDLE := $(shell chrt --idle 0 echo chrt --idle 0 2>/dev/null || echo nice -n 19)
# The order above has already made these prerequisites. Making them again would wait for cargo's lock.
MAKE_TARGET := make --no-print-directory --old-file=setup --old-file=programs

tools:
	@scripts/step.sh $@ scripts/setup.sh test

compilers:
	@scripts/step.sh $@ scripts/setup-rust.sh

programs:
	@scripts/step.sh $@ make --no-print-directory --old-file=setup $@

$(FOREGROUND):
	@scripts/step.sh $@ $(MAKE_TARGET) $@

$(PREPARATION):
	@scripts/step.sh $@ nice -n 10 $(MAKE_TARGET) $@

$(BACKGROUND):
	@scripts/step.sh $@ $(IDLE) $(MAKE_TARGET) $@
