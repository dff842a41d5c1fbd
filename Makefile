# What a person types. Everything else is `swift build`, `swift test` and the tool itself.

SWIFT ?= swift
# 'dwarf' adds the information that a debugger needs. Making it would take a third of the time of a build.
DEBUG_INFO := none
DEBUGGING := -debug-info-format $(DEBUG_INFO)
# With everything that a plain `swift build` leaves out.
FLAGS := --traits TLS,SQLite,Redis,Sodium $(DEBUGGING)
# Otherwise SwiftPM passes the traits in a random order, and compiles everything again after a file was added.
export SWIFT_DETERMINISTIC_HASHING := 1
# See Package.swift. A debugger, and the measurement of coverage, need code that is not optimised.
export BIN_OPTIMISE_CORE := $(if $(filter none,$(DEBUG_INFO)),1)
build demo demo-cluster examples coverage sanitize: BIN_OPTIMISE_CORE :=
CAPTURE := Tests/Corpus/faults/one-way-link/cluster.pcap
SOURCES := Package.swift Sources Tests Examples/Package.swift Examples/Sources Examples/Demo Examples/DemoCluster Fuzz/Package.swift Fuzz/Sources
# Tests with sockets and timeouts. They run after the tests that only compute, which would take their processor time.
TIMED := BINTransportTests\.(?!DescriptorLimit)|BINToolkitTests|BINStoreTests|BINSourcesTests|OpenSIPSBINTests|BINMirrorTests|BINNodeTests|BINQuestionsTests|BINServicesTests|BINAgentTests|BINWebTests|LiveExampleTests|BINConformanceTests|BINManagementTests|CommandLineTests
# This suite takes nearly all files that a process may open, so it runs alone.
ALONE := ManyConnectionsTests
# How many of them run at once. All together would keep a small machine so busy that leases and links end.
# With all their inputs, the other tests are limited too. They would otherwise use up the time limits of the short ones.
WIDTH := --experimental-maximum-parallelization-width 12
# The tests of BINCluster and BINGossip, without large clusters and long fault runs, which cover little more code.
CLUSTER_TESTS := BINClusterTests\.(Address|Conversation|Hardening|Link|SequenceRule|RateLimit|Membership|Operation|Restart|SharingTag|Sync)|BINGossipTests\.(Membership|Ownership|GossipAddress|GossipClock|GossipKey|GossipPure|GossipWire|State)|BINNodeTests
# How long each fuzz target runs.
SECONDS := 10

.DEFAULT_GOAL := help
.PHONY: help setup build tested-build release dist deb library wheel docs demo demo-cluster examples test test-released test-bindings test-long test-live sanitize spec screenshots format format-check coverage \
    fuzz fuzz-corpus benchmark clean

help: ## this list
	@grep -E '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## (.*)/  make \1\t\2/' | expand -t 26

demo: ## run a producer and a consumer, and diagnose a recorded fault or CAPTURE=FILE; builds only what that needs
	@./.ci/setup zlib1g-dev
	@$(SWIFT) build $(DEBUGGING) --product demo
	@echo; $$($(SWIFT) build --show-bin-path)/demo $(CAPTURE)

demo-cluster: setup ## watch real agents heal a simulated cluster, with their page at PORT=5580
	@$(SWIFT) build $(FLAGS) --product demo-cluster
	@echo; $$($(SWIFT) build --show-bin-path)/demo-cluster $(PORT)

build: setup ## build the command line without optimising it: .build/debug/opensips-bin
	$(SWIFT) build $(FLAGS) --product opensips-bin

# The command line as 'make test' builds it, so that these targets and the tests do not compile each other's modules again.
tested-build: setup
	$(SWIFT) build $(FLAGS) --product opensips-bin

release: setup ## build the command line for use: .build/release/opensips-bin
	$(SWIFT) build $(FLAGS) -c release --product opensips-bin

dist: setup ## pack the command line for machines without Swift: dist/*.tar.xz
	./Packaging/dist

deb: $(if $(BINARY),,dist) ## pack the command line for Debian and Ubuntu: dist/*.deb; BINARY= names a built one
	./Packaging/deb $(or $(BINARY),$$(ls -t dist/*/opensips-bin | head -1))

library: setup ## build the library for C, with its header and pkg-config file, below PREFIX=dist/library
	./Packaging/Bindings/build $(or $(PREFIX),dist/library)

wheel: setup ## pack the Python package for machines without Swift: dist/*.whl
	OPENSIPS_BIN_BUILD=portable python3 -m pip wheel --no-deps --wheel-dir dist .

setup: ## install the libraries that a build needs (Debian and Ubuntu)
	@./.ci/setup zlib1g-dev libyaml-dev libsqlite3-dev libhiredis-dev libsodium-dev

docs: tested-build ## build the guides, the specification and the reference as a website: dist/docs
	./.ci/docs dist/docs
	@echo "To read it, run: python3 -m http.server --directory dist/docs, and open http://localhost:8000/documentation/"

examples: setup ## build the programs in Examples/
	$(SWIFT) build --package-path Examples

test: setup ## run all tests, or those that FILTER= selects
	@./.ci/setup redis-server bzip2 tcpdump xz-utils zstd
	$(SWIFT) build --build-tests $(FLAGS)
ifdef FILTER
	$(SWIFT) test --skip-build $(FLAGS) --filter '$(FILTER)'
else
	$(SWIFT) test --skip-build $(FLAGS) $(if $(BIN_TESTS_LONG),$(WIDTH)) --skip '$(TIMED)'
	$(SWIFT) test --skip-build $(FLAGS) $(WIDTH) --filter '$(TIMED)' --skip $(ALONE)
	$(SWIFT) test --skip-build $(FLAGS) --filter $(ALONE)
endif

test-released: ## after 'make test': check that the documented examples, scripts and files of the last release still work
	set -e; for check in examples commands outputs stored; do ./Tests/Released/$$check.py; done

test-bindings: ## after 'make test': test the library for C and the Python package
	./Tests/Bindings/run

test-long: export BIN_TESTS_LONG = 1
test-long: test ## run all tests with all their inputs, and faults in thousands of simulated clusters; before a release
	$(SWIFT) run $(FLAGS) -c release fault-runs 2000
	$(SWIFT) run $(FLAGS) -c release fault-runs leases 50000
	$(SWIFT) run $(FLAGS) -c release fault-runs voters 50000
	$(SWIFT) run $(FLAGS) -c release fault-runs agents 128
	$(SWIFT) run $(FLAGS) -c release fault-runs healing 20000
	for shape in mixedReleases midRegistrar cache untagged twoTags unknownRegistrar slowTakeover scripts; do \
	    $(SWIFT) run $(FLAGS) -c release fault-runs healing $$shape 2000; done

test-live: $(if $(OPENSIPS),$(if $(QUICK),,examples)) ## test the built command line with the built servers in OPENSIPS='DIRECTORY…'; QUICK=1 takes ten minutes
	@./Tests/LiveTests/run

sanitize: setup ## run the tests of the sockets under the thread sanitizer
	$(SWIFT) test --sanitize=thread -Xswiftc -DTHREAD_SANITIZER --scratch-path .build-tsan --filter BINTransportTests

spec: tested-build ## write the generated files of Spec/, and the manual's lists of commands, settings and findings
	./.ci/manual --write .build/debug
	$(SWIFT) run $(FLAGS) bin-dev spec export Spec
	$(SWIFT) run $(FLAGS) bin-dev vectors generate Spec/vectors

format: ## lay the code out
	$(SWIFT) format --in-place --recursive $(SOURCES)

format-check: ## fail when code is not laid out
	$(SWIFT) format lint --strict --recursive $(SOURCES)

coverage: setup ## how much of BINWire, BINMessages, BINCluster and BINGossip the tests reach, and the fuzz corpus alone
	./.ci/coverage 95 'BINWireTests|BINMessagesTests|CorpusTests'
	./.ci/coverage 90 '$(CLUSTER_TESTS)' BINCluster BINGossip
	./Fuzz/fuzz coverage

screenshots: tested-build ## make the images of the console in Guides/images; needs Chromium
	$(SWIFT) build $(FLAGS) --product demo-cluster
	./.ci/screenshots .build/debug/opensips-bin

fuzz: setup ## run every fuzz target for SECONDS=10; fail on a finding
	./Fuzz/fuzz run $(SECONDS)

fuzz-corpus: setup ## make the inputs in Fuzz/Corpus anew
	./Fuzz/fuzz corpus

# The benchmarks append their ratios to this file.
benchmark: export BENCHMARK_RATIOS := $(CURDIR)/.build/ratios
benchmark: export BENCHMARK_PEERS := 1
benchmark: release ## measure against plain C, and compare the ratios with those of Tests/Benchmarks/baseline.json
	@./.ci/setup libzmq3-dev
	@rm -f $(BENCHMARK_RATIOS)
	$(SWIFT) build $(DEBUGGING) -c release --package-path Tests/Benchmarks
	$(SWIFT) build $(DEBUGGING) -c release --package-path Tests/Benchmarks --product _agent-work
	set -e; for name in bin-benchmarks console-benchmark library-benchmark replica-benchmark; do \
	    BIN_BENCHMARKS=1 $(SWIFT) build $(FLAGS) -c release --product $$name; done
	@built=$$($(SWIFT) build -c release --package-path Tests/Benchmarks --show-bin-path); \
	own=$$($(SWIFT) build -c release --show-bin-path); tool=$$own/opensips-bin; set -ex; \
	if command -v valgrind >/dev/null; then ./Tests/Benchmarks/instructions $$built/contact-benchmark $$built/counter-benchmark $$built/_agent-work; \
	else echo "counting instructions needs valgrind"; fi; \
	$$built/contact-benchmark; $$built/counter-benchmark; $$own/bin-benchmarks $$tool; $$own/replica-benchmark; \
	$$own/console-benchmark; $$own/library-benchmark; $$built/protobuf-benchmark; $$built/message-benchmark; \
	$$built/stream-benchmark $$built/zmq-peer; \
	if command -v tshark >/dev/null; then ./Tests/Benchmarks/tshark $$tool; else echo "comparing with tshark needs tshark"; fi; \
	./Tests/Benchmarks/event-clients $$tool; ./Tests/Benchmarks/mirror $$tool; ./Tests/Benchmarks/questions $$tool; \
	if command -v redis-server >/dev/null; then $$built/gossip-benchmark; $$built/table-benchmark; \
	else echo "gossip-benchmark and table-benchmark compare with Redis: install redis-server"; fi
	@mkdir -p dist && ./Tests/Benchmarks/compare $(BENCHMARK_RATIOS) dist/benchmarks.json

clean: ## remove what was built
	rm -rf .build .build-* dist Tests/Benchmarks/.build* Examples/.build* Fuzz/.build*
