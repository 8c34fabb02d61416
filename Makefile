# biomatchd: `make help` lists the targets.

# Trying the built-in rules on every header takes a second.
MAKEFLAGS += --no-builtin-rules

MODE ?= release
CC   ?= gcc
CXX  ?= g++
ifeq ($(origin CC),default)
CC := gcc
endif
ifeq ($(origin CXX),default)
CXX := $(if $(findstring clang,$(CC)),clang++,g++)
endif

# A cross compiler (CC=aarch64-linux-gnu-gcc) comes with its own binutils.
CROSS := $(if $(filter %-gcc,$(notdir $(CC))),$(CC:gcc=))

VERSION := $(shell scripts/version)
TOOL    := $(if $(findstring clang,$(CC)),-clang,$(CROSS:%-=-%))
B       := build/$(MODE)$(TOOL)
GEN     := build/gen
PREFIX  ?= /usr/local
LIBDIR  ?= $(PREFIX)/lib
# V=1 shows the commands.
Q       := $(if $(V),,@)
DESTDIR ?=
BUF     := build/node/node_modules/.bin/buf
GENERATE := build/venv/bin/python3 -B scripts/generate

include deps.mk

CC_VERSION := $(shell $(CC) -dumpversion 2>/dev/null)
# A warning ends the build with the compilers that CI has: gcc 16, and Debian 12's gcc 12 and clang 14. Others may warn of more.
WERROR ?= $(if $(filter 12 12.% 14.% 16 16.%,$(CC_VERSION)),-Werror)
# C23 and C++23. Debian's packages are built by its own compilers, and those of Debian 12 know both only by their drafts' names.
IS_DRAFT := $(filter 11 11.% 12 12.% 13 13.% 14.0.% 15.0.% 16.0.%,$(CC_VERSION))
C_STD    := -std=gnu$(if $(IS_DRAFT),2x,23)
CXX_STD  := -std=c++$(if $(IS_DRAFT),2b,23)
# Since gcc 15, {0} clears only the first member of a union. protobuf-c needs all of a oneof cleared, or it frees a wild pointer.
C_STD    += $(shell $(CC) -fzero-init-padding-bits=all -E -xc /dev/null >/dev/null 2>&1 && echo -fzero-init-padding-bits=all)
# What the README names builds on all processors, unless somebody says on how many.
JOBS = $(if $(findstring -j,$(MAKEFLAGS)),,-j$(shell nproc))
WARN := -Wall -Wextra $(WERROR) -Wshadow -Wundef -Wvla -Wpointer-arith -Wcast-align \
        -Wformat=2 -Wwrite-strings -Wimplicit-fallthrough -Wnull-dereference
CWARN := -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition
ifneq ($(findstring clang,$(CC)),)
WARN := $(filter-out -Wnull-dereference,$(WARN))
endif

OPT_release := -O2 -DNDEBUG=1 -D_FORTIFY_SOURCE=2
OPT_debug   := -O1
# Reports of sanitizers name lines, and nothing of what -g has beyond them.
OPT_asan    := -O1 -g1 -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
OPT_tsan    := -O1 -g1 -fsanitize=thread -fno-omit-frame-pointer
# At their real size, pixels and floods of frames would take nearly all of the time.
OPT_fuzz    := $(OPT_asan) -fsanitize=fuzzer-no-link -DFACE_MAX_PIXELS=40000u -DMETER_BURST=200
# For tests/oldest, which spends most of its time compiling.
OPT_oldest  := -O0 -g0
ifeq ($(OPT_$(MODE)),)
$(error MODE is release, debug, asan, tsan or fuzz, not "$(MODE)")
endif

# -g1 is enough for backtraces with lines, and compiles faster. Packagers ask for more in CFLAGS.
DEBUG_INFO := $(if $(filter release,$(MODE)),$(or $(filter -g%,$(CFLAGS)),-g1),-g)

CPPFLAGS += -D_GNU_SOURCE -Iinclude -iquote src -I$(GEN)
COMMON   := $(DEBUG_INFO) $(OPT_$(MODE)) -fstack-protector-strong -fPIC $(WARN) -MMD -MP
CFLAGS   += $(C_STD) $(COMMON) $(CWARN)
CXXFLAGS += $(CXX_STD) $(COMMON)
# Sums by lanes are for vectors of any set, and the same to the bit on every one.
CFLAGS_code_encode := -O3 -ffp-contract=off
# Loops over elements, which -O2 leaves as they are.
CFLAGS_elementwise := -O3
CFLAGS_pool     := -O3
CFLAGS_packing  := -O3
CFLAGS_int8     := -O3
CFLAGS_int16    := -O3 -fno-math-errno
CFLAGS_area     := -O3
CFLAGS_cubic    := -O3 -fno-trapping-math
CFLAGS_exif_turn := -O3
CFLAGS_recognise := -O3
CFLAGS_rotation := -O3
CFLAGS_orthonormal := -O2
CFLAGS_screen   := -O3
CFLAGS_code_probe := -O3 -fno-math-errno
# Every write checks its pages, and -fPIC would keep the calls within that file from being inlined.
CFLAGS_page     := -fno-semantic-interposition
CFLAGS_version  := -DBIOMATCH_VERSION='"$(VERSION)"'
# Kernels are compiled for their instruction set and run only where it is found.
ifneq ($(filter x86_64-%,$(shell $(CC) -dumpmachine 2>/dev/null)),)
CFLAGS_avx2   := -mavx2 -mfma
CFLAGS_avx512 := -mavx2 -mfma -mavx512f
CFLAGS_avx2_int16 := $(CFLAGS_avx2) -fno-math-errno
CFLAGS_avx512_int16 := $(CFLAGS_avx512) -mavx512vnni -fno-math-errno
CFLAGS_avx2_int8 := $(CFLAGS_avx2)
CFLAGS_avx512_int8 := $(CFLAGS_avx512) -mavx512vnni
CFLAGS_avx512bw_int8 := $(CFLAGS_avx512) -mavx512bw
CFLAGS_avx512_bf16 := $(CFLAGS_avx512) -mavx512bw -mavx512vl -mavx512bf16
CFLAGS_avx2_code   := -mavx2
CFLAGS_avx2_screen := -mavx2
CFLAGS_avx2_split  := -mavx2
CFLAGS_avx512_head := -mavx512bw
CFLAGS_avx512_screen := -mavx512bw
CFLAGS_avx512_code := -O3 -mavx2 -mavx512f -mavx512bw -mavx512vl -mavx512dq -mavx512vbmi -mavx512vnni
else ifneq ($(filter aarch64-%,$(shell $(CC) -dumpmachine 2>/dev/null)),)
CFLAGS_neon_int8 := -march=armv8.2-a+dotprod
endif
LDFLAGS  += $(filter -fsanitize%,$(OPT_$(MODE))) -Wl,-z,relro,-z,now -Wl,--as-needed
# Tests start programs thousands of times. Each start would relocate the sanitizers' tables, and each exit would search the
# unused data of a shared libubsan for pointers.
PROGRAM_LDFLAGS := -pie
ifeq ($(MODE)$(TOOL),asan)
PROGRAM_LDFLAGS := -no-pie -static-libubsan -Wl,--exclude-libs=libubsan.a
endif

comma := ,
# A module's allowed closure, nearest first, and the system libraries of it.
closure = $(or $(CLOSURE_$1),$(eval CLOSURE_$1 := $(call uniq,$(foreach d,$(DEPS_$1),$d $(call closure,$d))))$(CLOSURE_$1))
uniq    = $(if $1,$(firstword $1) $(call uniq,$(filter-out $(firstword $1),$1)))
syslibs = $(call uniq,$(LIBS_$1) $(foreach d,$(call closure,$1),$(LIBS_$d)))
# Only sandboxed programs link src/face; all others have only its report's shape.
linked  = $(filter-out $(if $(filter sandbox face annotate preview video,$1),,face),$(call closure,$1))
liblibs = $(LIBS_$1) $(foreach d,$(call linked,$1),$(LIBS_$d))

MODULES := $(notdir $(LIBRARY_DIRS))
DIRS    := $(addprefix src/,$(LIBRARY_DIRS) $(PROGRAM_DIRS))
SOURCES := $(sort $(shell find src -name '*.c' -o -name '*.cpp'))
# Those in a module's folder, and not in that of a module below it.
sources = $(foreach d,$(filter %/$1,$(DIRS)),$(filter-out $(addsuffix /%,$(filter $d/%,$(DIRS))),$(filter $d/%,$(SOURCES))))
objects = $(patsubst src/%,$B/obj/%.o,$(call sources,$1))

PROTOS   := $(shell cd proto && find . -name '*.proto' | sed 's|^\./||' | LC_ALL=C sort)
GOOGLE   := google/protobuf/any.proto google/protobuf/timestamp.proto google/protobuf/duration.proto \
            google/protobuf/descriptor.proto
GEN_C    := $(patsubst %.proto,$(GEN)/%.pb-c.c,$(PROTOS) $(GOOGLE))
GEN_OBJ  := $(patsubst $(GEN)/%.c,$B/obj/gen/%.o,$(GEN_C))

# Every target that `make help` lists is a command, and no file.
.PHONY: FORCE $(shell sed -n 's/^\([a-z0-9_.-]*\):.* ## .*/\1/p' Makefile)
.DELETE_ON_ERROR:
.SECONDARY:

all: $(addprefix $B/,$(PROGRAMS)) $B/lib/libbiomatch.a ## build the daemon, the command line, the face worker and the client library

help: ## list the targets
	@grep -hE '^[a-z0-9_.-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z0-9_.-]+):.*## /  \1\t/' | expand -t 26
	@echo "  MODE=release|debug|asan|tsan and CC=gcc|clang build side by side under build/"

setup: ## install what the build needs, the model pack and the sample photographs (root or sudo)
	./scripts/setup

include scripts/libraries.mk
libraries: ## list the system libraries, with the least version and the installed one

# What a clone needs first; the set-up command installs it with everything else.
PROTOC = $(if $(shell command -v protoc && command -v protoc-gen-c),protoc,$(error protoc or protoc-gen-c is missing; run: make setup))

# A generated file is replaced only if its text has changed, so that only the users of a changed message are compiled again.
# Its stamp, a file that ends in .made, has the time of the last run. With "+", `make -n` also looks at the real times.
replace = { cmp -s $1 $2 && rm $1 || mv $1 $2; }

$(PROTOS:%.proto=$(GEN)/%.made): $(GEN)/%.made: proto/%.proto
$(GEN)/%.made: Makefile
	@mkdir -p $(@D) $(GEN)/new
	@echo '  PROTOC  $*.proto'
	$(Q)$(PROTOC) -Iproto --c_out=$(GEN)/new --dependency_out=$@.in $*.proto
	@sed -i '1,/:/{/:/!d;s|^[^:]*|$@|}' $@.in && mv $@.in $(GEN)/$*.d
	@$(foreach s,c h,$(call replace,$(GEN)/new/$*.pb-c.$s,$(GEN)/$*.pb-c.$s) &&) touch $@
$(GEN_C): %.pb-c.c: %.made ; +@:
$(GEN_C:.c=.h): %.pb-c.h: %.made ; +@:
# An imported file that was deleted is no reason to stop.
proto/%.proto: ;

$(GEN)/descriptor_set.pb: $(addprefix proto/,$(PROTOS))
	@mkdir -p $(GEN)
	$(Q)$(PROTOC) -Iproto --include_imports --include_source_info \
		--descriptor_set_out=$@ $(PROTOS)

# Names what objects of C programs have to be compiled with: the messages, without their comments, and the client's headers.
CLIENT_HEADERS := $(addprefix include/biomatch/,client.h arena.h error.h)
ABI := $(GEN)/biomatch/abi
$(ABI).made: $(addprefix proto/,$(PROTOS)) $(CLIENT_HEADERS)
	@mkdir -p $(@D)
	$(Q)$(PROTOC) -Iproto --include_imports --descriptor_set_out=$(ABI).pb $(PROTOS)
	$(Q)echo "#define BIOMATCH_ABI biomatch_abi_$$(cat $(ABI).pb $(CLIENT_HEADERS) | sha256sum | cut -c1-16)" >$(ABI).new
	@rm $(ABI).pb && $(call replace,$(ABI).new,$(ABI).h) && touch $@
$(ABI).h: $(ABI).made ; +@:

# The paths and types of the RPCs, for src/net/wire/typed.h. A new field does not change them.
WIRE_NAMES := $(GEN)/wire_names
$(WIRE_NAMES).made: scripts/wire-names.awk $(PROTOS:%.proto=$(GEN)/%.made)
	$(Q)awk -f $< $(PROTOS:%.proto=$(GEN)/%.pb-c.c) >$(WIRE_NAMES).new
	@$(call replace,$(WIRE_NAMES).new,$(WIRE_NAMES).h) && touch $@
$(WIRE_NAMES).h: $(WIRE_NAMES).made ; +@:

# All generated headers exist before the first object is compiled. From then on, an object's dependency file names its own.
GEN_MADE := $(GEN_C:.pb-c.c=.made) $(ABI).made $(WIRE_NAMES).made
$(GEN)/stamp: $(GEN_MADE) $(GEN)/descriptor_set.pb
	@touch $@

$B/obj/gen/%.o: $(GEN)/%.c Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) $(C_STD) $(DEBUG_INFO) $(filter -ffile-prefix-map=%,$(CFLAGS)) $(OPT_$(MODE)) -fPIC -w -MMD -MP -c $< -o $@

include scripts/precompiled.mk

$B/obj/%.c.o: src/%.c Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  CC      $<'
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) $(CFLAGS) $(CFLAGS_$(notdir $*)) $(PRECOMPILED) -c $< -o $@

$B/obj/%.cpp.o: src/%.cpp Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  CXX     $<'
	$(Q)$(CXX) $(CPPFLAGS) $(INCLUDES) $(CXXFLAGS) $(PRECOMPILED) -c $< -o $@

# Changes only when the version does.
$B/version: FORCE
	@mkdir -p $(@D)
	@echo '$(VERSION)' | cmp -s - $@ || echo '$(VERSION)' >$@
$B/obj/base/version.c.o: $B/version

# Instrumented, these kernels take most of the time of all tests. Sanitizers see their one template in the portable kernels and
# in the emulated ones.
ifneq ($(filter asan tsan,$(MODE)),)
$B/obj/face/nn/kernels/avx%.c.o: CFLAGS += -O2 -DNDEBUG=1 -fno-sanitize=all
# These stay instrumented, and take half the time with the optimiser.
$B/obj/match/score/%.c.o: CFLAGS += -O2
endif
# A network has no threads. Products of floats would take most of ThreadSanitizer's time; it still sees how their callers get
# the vectors. Codes change while they are scanned, and stay checked.
ifeq ($(MODE),tsan)
$B/obj/face/nn/%.c.o $B/obj/match/score/avx2.c.o $B/obj/match/score/avx512.c.o: CFLAGS += -O2 -fno-sanitize=all
endif
ifeq ($(MODE),oldest)
$B/obj/face/nn/kernels/%.c.o: CFLAGS += -O1
endif

$B/obj/net/wire/descriptors.c.o: CFLAGS += -Wa,-I$(GEN)
$B/obj/net/wire/descriptors.c.o: $(GEN)/descriptor_set.pb
$B/obj/store/sharedlog/schema.c.o: config/postgresql/sharedlog.sql

# The live page: its own files, and a library that the set-up command fetches.
UPLOT := build/uplot
$(UPLOT)/uPlot.LICENSE:
	@[ -e $@ ] || { echo "the chart library of the live page is missing; run: make setup" >&2; false; }
# The daemon serves the runbook with all that it links to. SERVED in page/runbook.js names the same files.
SERVED := $(sort $(wildcard docs/*.md)) SECURITY.md bench/README.md config/prometheus/biomatchd.rules.yml config/grafana/biomatchd.json
$(GEN)/manual.bin: $(SERVED)
	@mkdir -p $(GEN)
	$(Q)for file in $^; do printf '/%s\000' $${file#docs/} && cat $$file && printf '\000' || exit; done >$@.$$$$ && mv $@.$$$$ $@
$B/obj/daemon/page.c.o: CFLAGS += -Wa,-I$(UPLOT),-I$(GEN)
$B/obj/daemon/page.c.o: $(wildcard src/daemon/page/*) src/base/style.css $(GEN)/manual.bin $(UPLOT)/uPlot.LICENSE

# `make setup all` builds once it has set up, with -j, too.
ifneq ($(filter setup,$(MAKECMDGOALS)),)
$(GEN_MADE) $(GEN)/descriptor_set.pb $(UPLOT)/uPlot.LICENSE: | setup
endif

# The files that base/embed.h compiles in.
OFFICERS_PAGE := $(wildcard src/daemon/officers/*) src/daemon/page/icon.svg src/base/style.css
$B/obj/daemon/officers.c.o: $(OFFICERS_PAGE)
$(addprefix $B/obj/tools/try/,assets.c.o rates.c.o samples.c.o): $(wildcard src/tools/try/*/*) src/tools/try/policy.yaml $(OFFICERS_PAGE)
$B/obj/cli/report/chart.c.o: src/cli/report/report.css src/base/style.css

include src/net/http1/llhttp.mk

# One archive a module; wire carries the generated messages.
define module_rule
$B/lib/lib$1.a: NEEDED += $(LIBS_$1)
$B/lib/lib$1.a: $(call objects,$1) $(if $(filter wire,$1),$(GEN_OBJ))
	@mkdir -p $$(@D)
	@rm -f $$@
	$(Q)$(CROSS)ar rcs $$@ $$^
$B/layers/$1.so: $B/lib/lib$1.a $(foreach d,$(call linked,$1),$B/lib/lib$d.a)
	@mkdir -p $$(@D)
	$(Q)$(CC) -shared -o $$@ $$(LDFLAGS) -Wl,--no-undefined -Wl,--whole-archive $B/lib/lib$1.a \
		-Wl,--no-whole-archive -Wl,--start-group $(foreach d,$(call linked,$1),$B/lib/lib$d.a) \
		-Wl,--end-group $$(call ldlibs,$(call liblibs,$1)) -lc
endef
# The programs are archives, too, for their unit tests, which have a main of their own.
OWN := $(notdir $(DIRS))
$(foreach m,$(OWN),$(eval $(call module_rule,$m)))
# Only the header of p11-kit is used.
all $B/lib/libbase.a: NEEDED += -lp11-kit

# The client library as integrators link it: in one archive, whose other symbols stay its own.
CLIENT_API := biomatch_* biomatch__v1__* grpc_* google__* arena_* bm_error_*
$B/lib/libbiomatch.a: $(foreach d,client $(call closure,client),$B/lib/lib$d.a)
	$(Q)$(CROSS)ld -r -o $(@:.a=.o) --whole-archive $^
	$(Q)$(CROSS)objcopy --wildcard $(CLIENT_API:%=--keep-global-symbol='%') $(@:.a=.o)
	@rm -f $@
	$(Q)$(CROSS)ar rcs $@ $(@:.a=.o)

define program_rule
all $B/$1: NEEDED += $(sort $(call liblibs,$(MAIN_$1)))
$B/$1: $(call objects,$(MAIN_$1)) $(foreach d,$(call linked,$(MAIN_$1)),$B/lib/lib$d.a)
	@echo '  LINK    $$@'
	$(Q)$(CC) -o $$@ $$(LDFLAGS) $(PROGRAM_LDFLAGS) $(call objects,$(MAIN_$1)) -Wl,--start-group \
		$(foreach d,$(call linked,$(MAIN_$1)),$B/lib/lib$d.a) -Wl,--end-group $$(call ldlibs,$(call liblibs,$(MAIN_$1)))
endef
$(foreach p,$(PROGRAMS),$(eval $(call program_rule,$p)))
# Nothing else needs the object that needs libopencv_dnn.
$B/biomatch-face-opencv $B/tests/unit/face/%: LDFLAGS += -Wl,-u,opencv_open

SHOWN := $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-packs)
demo: ## set up, build, start the daemon, enrol, verify, compare, identify
	./scripts/setup demo
	$(MAKE) --no-print-directory $(JOBS) $(SHOWN) $B/biomatch-try $B/biomatch-preview
	scripts/demo $B

screenshot: all ## renew the pictures of `biomatch try`, the live page and the officer's guide in docs/images
	./scripts/setup tests
	node tests/e2e/support/try_screenshot.mjs $B docs/images/try.png
	LOOKS=$B/officers tests/e2e/cases/officers_test.py $B GatesTest
	cp $B/officers/officers-*.png docs/images
	LOOKS=$B/page tests/e2e/endpoints/roll_test.py $B DutyManagerTest.test_page
	cp $B/page/estate/wide-light-first.png docs/images/operate-page.png

demo-walk: ## set up, build, and show a walk-through lane with three cameras, in build/demo-walk.png
	./scripts/setup walk
	$(MAKE) --no-print-directory $(JOBS) $(SHOWN)
	scripts/demo-walk $B build/demo-walk.png

demo-cluster: ## set up, build, and show three machines with one register, one of which is cut off (root or sudo)
	./scripts/setup cluster
	$(MAKE) --no-print-directory $(JOBS) $(SHOWN)
	scripts/demo-cluster $B

generated: api ## write all that is generated: tables, manual pages, shipped files, and what api writes
	$(GENERATE)

api: $(GEN)/descriptor_set.pb ## write what is kept of the protos: the API reference, docs/api.md, and the clients' messages
	scripts/api-reference $< >docs/api.md
	scripts/openapi $< >docs/openapi.json
	scripts/client-messages
	scripts/client-java-sources

docs: ## set up, and build the manual as a site with a search: build/docs/index.html
	./scripts/setup docs
	/usr/bin/python3 -B scripts/generate/manual.py build/docs

released: COMMIT = $(shell sed -n '/^\#\# \[$(file <VERSION)\]/,+2s/^Commit \([0-9a-f]*\).*/\1/p' CHANGELOG.md)
released: all ## after a release: keep what it offers in tests/released, for all later versions to be held against
	@git diff --quiet HEAD || { echo "released: commit your changes first" >&2; false; }
	@[ -n "$(COMMIT)" ] || { echo "released: name the released commit in CHANGELOG.md first" >&2; false; }
	@git diff --stat --exit-code $(COMMIT) -- src include proto config systemd clients docs/examples || \
		{ echo "released: these files are not those of the release $(COMMIT)" >&2; false; }
	@! ls -d tests/released/$$(cat VERSION)+* 2>/dev/null || { echo "released: this number is taken; raise VERSION" >&2; false; }
	tests/lint/protos
	tests/e2e/support/freeze.py $B $$(cat VERSION)+$(COMMIT)

clean: ## remove what this MODE built
	rm -rf $B

# The other commands. Their rules are in the file that is included above them.
include bench/bench.mk
include $(filter-out bench/bench.mk,$(sort $(wildcard bench/*.mk)))

include scripts/install.mk
install-dev: ## install the client library with its headers and the protos
install: ## install under DESTDIR and PREFIX, and start at boot; configuration that is there stays
uninstall: ## remove what install has put there; configuration, keys, stores and backups stay
clients: ## build the client packages for Python, Node and Go: build/clients/; for Java, see clients/java
deb: ## set up, build the Debian packages of what is committed, and check them: build/deb/
reproducible: ## build the packages twice, under other circumstances, and compare
bundle: ## one archive for machines without a network, signed by KEY: build/bundle/
image: ## make the container image from the sources (podman or docker); BASE=IMAGE names another Debian
sbom: ## what the programs are made of, as SPDX 2.3: $B/biomatchd.spdx.json

include tests/tests.mk
tests: ## build every test
unit: ## run the unit and loopback tests of this MODE, and replay the fuzzers' corpora
e2e: ## run the end-to-end tests against the real daemon
check: ## run the tests of the files that have changed, also SINCE=COMMIT; or some by parts of their names: T=batch
test: ## set up, build and run the quick tests, with the real daemon (a few minutes)
test-all: ## set up, build and run every test: with a browser, Java, brokers, PostgreSQL and the released versions
former: ## build the released versions, for the tests that run beside them: build/former/
test-threads: ## run the tests of all that has threads under ThreadSanitizer
test-crash: ## check 100,000 images that power cuts may leave
test-cluster: ## let 300 faults happen to three machines that share a log, and check what clients saw (root; an hour)
test-accidents: ## play each pair of accidents, and check that nothing is undone (SEED=)
test-seeded: ## play 100,000 seeded steps of all features against a plain model (STEPS=, SEED=; half an hour)
test-decade: ## play ten years of a pair and of three nodes, with their timers and a late operator (up to a quarter of an hour)
test-unmended: ## show that the seeded test finds former faults, with their mends taken out one by one
test-keycloak: ## sign in at a real Keycloak as docs/operate.md says (Java, Maven)
test-search: ## compare 10,000 random galleries with a search by brute force
test-memory: ## fail each allocation once: starts, calls, reloads (an hour)
test-stage: ## make a pack of a drawn IR-100, and move a service to it under calls
test-reload: ## rotate policy, certificates, revocation list and log level 1,000 times under calls
test-sface: ## run the main end-to-end tests with the pack sface; needs `scripts/setup sface`
test-faceplugin: ## run the same tests with the pack faceplugin
test-deb: ## install them in a bare Debian 12 and run the demo there (root)
test-operate: ## follow docs/install.md and gateways.md in a bare Debian 12 under systemd and compare what is printed (root)
test-offline: ## install such an archive in a bare Debian 12 without a network, as docs/install.md#offline says (root)
test-readme: ## run "Run it" of the README as a user with sudo in bare Debians 12 and 13 (root)
test-fips: ## build in a bare Debian 13, and run the service under its FIPS provider and with ML-KEM (root)
test-oldest: ## build with the library versions of RHEL 9, and run the tests that they affect (needs micromamba)
test-runtimes: ## run each client on its oldest and on the newest runtime (needs micromamba and a network)
test-arm64: ## build for arm64 in a bare Debian and run the kernels' tests under qemu (root; needs debootstrap)
test-image: ## make it on a base of Debian's packages and follow docs/install.md#containers with it (root; needs podman, debootstrap)

include tests/lint/lint.mk
layers: ## prove that no module reaches above its edges
compile_commands.json: ## say how each file is compiled, for clangd and other tools of editors
analyse: ## static analysis by clang-tidy and cppcheck; ANALYSED="FILE..." for some files
analyse-patterns: ## the quick part of analyse: without clang-tidy's analysis of paths
analyse-paths: ## the slow part of analyse; SINCE=COMMIT for the sources that have changed
objects: ## compile every source, for the warnings of CC
lint-c: ## layer, circle, format, length and name checks
lint: ## those, and the checks of generated files, scripts, clients, protos and units
format: ## reformat the sources

include tests/accuracy/accuracy.mk
accuracy: ## measure the pack on the labelled faces in BIOMATCH_DATA: rates, DET plot, gain of several frames and references
crowds: ## learn and measure the crowds of the pack faceplugin on the labelled faces in BIOMATCH_DATA and FAIRFACE
overprints: ## the same for its measure of overprints
remainders: ## the same for the thresholds of its morph check
sface: ## learn the pack sface from the labelled faces in BIOMATCH_DATA
accuracy-faults: ## learn and measure the recognisability check anew, and measure unknown overprints
accuracy-packs: ## compare the packs sface and faceplugin on those faces
accuracy-morphs: ## measure the morph check through a daemon, on BIOMATCH_DATA; MORE=DIR adds people to its gallery
accuracy-portraits: ## measure what stored portraits cost a later model, on BIOMATCH_DATA; MUCT=DIR adds that set
accuracy-cutting: ## measure the photographs for cards, on BIOMATCH_DATA and the folders CUHK, MUCT and CLONES; SHEET=FILE shows them
accuracy-people: ## measure for whom the rates hold, on BIOMATCH_DATA and the folders CUHK, FGNET and FIW; NUMBERS=even, PARTS="pack rules"
accuracy-sizes: ## measure small galleries and growing ones, on BIOMATCH_DATA and the research sets in the folder SETS
accuracy-journeys: ## play every transaction of config/hongkong.yaml, on BIOMATCH_DATA and the research sets in the folder SETS; PARTS="cameras press"
accuracy-liveness: ## measure APCER and BPCER on public captures, which it clones into the folder CLONES
accuracy-lanes: ## measure expected travellers, walk-through, cameras and hints on the labelled faces in BIOMATCH_DATA; PARTS="walk hints"
accuracy-doors: ## measure a real door, and strangers who keep trying there, on BIOMATCH_DATA and video that it clones into CLONES
accuracy-import: ## measure which copies and colleagues an import names, on BIOMATCH_DATA and a set that it clones into CLONES
accuracy-commissioning: ## measure commissioned liveness thresholds on the public set in the folder NUAA

-include $(shell find $B $(GEN) -name '*.d' 2>/dev/null)
