# biomatchd: `make help` lists the targets.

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
GENERATE := /usr/bin/python3 -B scripts/generate

include deps.mk

# A warning ends the build with the compilers that CI has, gcc 12 and clang 14. Others may warn of more.
WERROR ?= $(if $(filter 12 12.% 14.%,$(shell $(CC) -dumpversion 2>/dev/null)),-Werror)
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
ifeq ($(OPT_$(MODE)),)
$(error MODE is release, debug, asan, tsan or fuzz, not "$(MODE)")
endif

CPPFLAGS += -D_GNU_SOURCE -Iinclude -iquote src -I$(GEN)
COMMON   := -g $(OPT_$(MODE)) -fstack-protector-strong -fPIC $(WARN) -MMD -MP
CFLAGS   += -std=gnu11 $(COMMON) $(CWARN)
CXXFLAGS += -std=c++17 $(COMMON)
# Sums by lanes are for vectors of any set, and the same to the bit on every one.
CFLAGS_code_encode := -O3 -ffp-contract=off
# Loops over elements, which -O2 leaves as they are.
CFLAGS_elementwise := -O3
CFLAGS_pool     := -O3
CFLAGS_area     := -O3
CFLAGS_rotation := -O3
CFLAGS_orthonormal := -O2
CFLAGS_screen   := -O3
CFLAGS_code_probe := -O3 -fno-math-errno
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
CFLAGS_avx512_head := -mavx512bw
CFLAGS_avx512_code := -O3 -mavx2 -mavx512f -mavx512bw -mavx512vl -mavx512dq -mavx512vbmi -mavx512vnni
else ifneq ($(filter aarch64-%,$(shell $(CC) -dumpmachine 2>/dev/null)),)
CFLAGS_neon_int8 := -march=armv8.2-a+dotprod
endif
LDFLAGS  += $(filter -fsanitize%,$(OPT_$(MODE))) -Wl,-z,relro,-z,now -Wl,--as-needed

comma := ,
# A module's allowed closure, nearest first, and the system libraries of it.
closure = $(or $(CLOSURE_$1),$(eval CLOSURE_$1 := $(call uniq,$(foreach d,$(DEPS_$1),$d $(call closure,$d))))$(CLOSURE_$1))
uniq    = $(if $1,$(firstword $1) $(call uniq,$(filter-out $(firstword $1),$1)))
syslibs = $(call uniq,$(LIBS_$1) $(foreach d,$(call closure,$1),$(LIBS_$d)))
# Only sandboxed programs link src/face; all others have only its report's shape.
linked  = $(filter-out $(if $(filter sandbox face annotate preview,$1),,face),$(call closure,$1))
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

.PHONY: FORCE all help analyse check compile_commands.json setup demo demo-cluster test test-all former test-threads test-crash test-cluster test-memory test-reload test-stage test-seeded test-unmended test-keycloak test-search unit e2e lint lint-c layers format clean install uninstall install-dev deb test-deb test-operate image test-image test-arm64 reproducible check-format \
        clients accuracy accuracy-people accuracy-liveness accuracy-lanes accuracy-morphs accuracy-portraits demo-walk crowds overprints remainders sbom generated api released
.DELETE_ON_ERROR:
.SECONDARY:

all: $(addprefix $B/,$(PROGRAMS)) $B/lib/libbiomatch.a ## build the daemon, the command line, the face worker and the client library

help: ## list the targets
	@grep -hE '^[a-z0-9_.-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z0-9_.-]+):.*## /  \1\t/' | expand -t 26
	@echo "  MODE=release|debug|asan|tsan and CC=gcc|clang build side by side under build/"

setup: ## install what the build needs, the model pack and the sample photographs (root or sudo)
	./scripts/setup

# What a clone needs first; the set-up command installs it with everything else.
PROTOC = $(if $(shell command -v protoc && command -v protoc-gen-c),protoc,$(error protoc or protoc-gen-c is missing; run: make setup))

# A generated file is replaced only if its text has changed, so that only the users of a changed message are compiled again.
# Its stamp, a file that ends in .made, has the time of the last run. With "+", `make -n` also looks at the real times.
replace = { cmp -s $1 $2 && rm $1 || mv $1 $2; }

$(PROTOS:%.proto=$(GEN)/%.made): $(GEN)/%.made: proto/%.proto
$(GEN)/%.made: Makefile
	@mkdir -p $(@D) $(GEN)/new
	@echo '  PROTOC  $*.proto'
	$(Q)$(PROTOC) -Iproto -I/usr/include --c_out=$(GEN)/new --dependency_out=$@.in $*.proto
	@sed -i '1,/:/{/:/!d;s|^[^:]*|$@|}' $@.in && mv $@.in $(GEN)/$*.d
	@$(foreach s,c h,$(call replace,$(GEN)/new/$*.pb-c.$s,$(GEN)/$*.pb-c.$s) &&) touch $@
$(GEN_C): %.pb-c.c: %.made ; +@:
$(GEN_C:.c=.h): %.pb-c.h: %.made ; +@:
# An imported file that was deleted is no reason to stop.
proto/%.proto: ;

$(GEN)/descriptor_set.pb: $(addprefix proto/,$(PROTOS))
	@mkdir -p $(GEN)
	$(Q)$(PROTOC) -Iproto -I/usr/include --include_imports --include_source_info \
		--descriptor_set_out=$@ $(PROTOS)

# Names what objects of C programs have to be compiled with: the messages, without their comments, and the client's headers.
CLIENT_HEADERS := $(addprefix include/biomatch/,client.h arena.h error.h)
ABI := $(GEN)/biomatch/abi
$(ABI).made: $(addprefix proto/,$(PROTOS)) $(CLIENT_HEADERS)
	@mkdir -p $(@D)
	$(Q)$(PROTOC) -Iproto -I/usr/include --include_imports --descriptor_set_out=$(ABI).pb $(PROTOS)
	$(Q)echo "#define BIOMATCH_ABI biomatch_abi_$$(cat $(ABI).pb $(CLIENT_HEADERS) | sha256sum | cut -c1-16)" >$(ABI).new
	@rm $(ABI).pb && $(call replace,$(ABI).new,$(ABI).h) && touch $@
$(ABI).h: $(ABI).made ; +@:

# All generated headers exist before the first object is compiled. From then on, an object's dependency file names its own.
GEN_MADE := $(GEN_C:.pb-c.c=.made) $(ABI).made
$(GEN)/stamp: $(GEN_MADE) $(GEN)/descriptor_set.pb
	@touch $@

$B/obj/gen/%.o: $(GEN)/%.c Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) -std=gnu11 -g $(filter -ffile-prefix-map=%,$(CFLAGS)) $(OPT_$(MODE)) -fPIC -w -MMD -MP -c $< -o $@

$B/obj/%.c.o: src/%.c Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  CC      $<'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $(CFLAGS_$(notdir $*)) -c $< -o $@

$B/obj/%.cpp.o: src/%.cpp Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  CXX     $<'
	$(Q)$(CXX) $(CPPFLAGS) -isystem /usr/include/opencv4 $(CXXFLAGS) -c $< -o $@

# Changes only when the version does.
$B/version: FORCE
	@mkdir -p $(@D)
	@echo '$(VERSION)' | cmp -s - $@ || echo '$(VERSION)' >$@
$B/obj/base/version.c.o: $B/version

# Instrumented, these kernels take most of the time of all tests. Sanitizers see their one template in the portable kernels and
# in the emulated ones.
ifneq ($(filter asan tsan,$(MODE)),)
$B/obj/face/nn/kernels/avx%.c.o: CFLAGS += -O2 -DNDEBUG=1 -fno-sanitize=all
endif
# A network has no threads. Products of floats would take most of ThreadSanitizer's time; it still sees how their callers get
# the vectors. Codes change while they are scanned, and stay checked.
ifeq ($(MODE),tsan)
$B/obj/face/nn/%.c.o $B/obj/match/score/avx2.c.o $B/obj/match/score/avx512.c.o: CFLAGS += -O2 -fno-sanitize=all
endif

$B/obj/net/wire/descriptors.c.o: CFLAGS += -Wa,-I$(GEN)
$B/obj/net/wire/descriptors.c.o: $(GEN)/descriptor_set.pb
$B/obj/store/sharedlog/%.c.o $B/analyse/src/store/sharedlog/%.ok: CPPFLAGS += -isystem /usr/include/postgresql
$B/obj/store/sharedlog/schema.c.o: CFLAGS += -Wa,-Iconfig/postgresql
$B/obj/store/sharedlog/schema.c.o: config/postgresql/sharedlog.sql

# The live page: its own files, and a library that the set-up command fetches.
UPLOT := build/uplot
$(UPLOT)/uPlot.LICENSE:
	@[ -e $@ ] || { echo "the chart library of the live page is missing; run: make setup" >&2; false; }
$B/obj/daemon/page.c.o: CFLAGS += -Wa,-Isrc/daemon/page -Wa,-Idocs -Wa,-I$(UPLOT)
$B/obj/daemon/page.c.o: $(wildcard src/daemon/page/*) docs/runbook.md $(UPLOT)/uPlot.LICENSE

# `make setup all` builds once it has set up, with -j, too.
ifneq ($(filter setup,$(MAKECMDGOALS)),)
$(GEN_MADE) $(GEN)/descriptor_set.pb $(UPLOT)/uPlot.LICENSE: | setup
endif

$B/obj/daemon/officers.c.o: CFLAGS += -Wa,-Isrc/daemon/officers -Wa,-Isrc/daemon/page
$B/obj/daemon/officers.c.o: $(wildcard src/daemon/officers/*) src/daemon/page/icon.svg

TRY_EMBEDDING := $(addprefix $B/obj/tools/try/,assets.c.o rates.c.o samples.c.o)
$(TRY_EMBEDDING): CFLAGS += -Wa,-Isrc/tools/try -Wa,-Isrc/daemon
$(TRY_EMBEDDING): $(wildcard src/tools/try/*/*) src/tools/try/policy.yaml $(wildcard src/daemon/officers/*) src/daemon/page/icon.svg

include src/net/http1/llhttp.mk

# One archive a module; wire carries the generated messages.
define module_rule
$B/lib/lib$1.a: $(call objects,$1) $(if $(filter wire,$1),$(GEN_OBJ))
	@mkdir -p $$(@D)
	@rm -f $$@
	$(Q)$(CROSS)ar rcs $$@ $$^
$B/layers/$1.so: $B/lib/lib$1.a $(foreach d,$(call linked,$1),$B/lib/lib$d.a)
	@mkdir -p $$(@D)
	$(Q)$(CC) -shared -o $$@ $(LDFLAGS) -Wl,--no-undefined -Wl,--whole-archive $B/lib/lib$1.a \
		-Wl,--no-whole-archive -Wl,--start-group $(foreach d,$(call linked,$1),$B/lib/lib$d.a) \
		-Wl,--end-group $(call liblibs,$1) -lc
endef
# The programs are archives, too, for their unit tests, which have a main of their own.
OWN := $(notdir $(DIRS))
$(foreach m,$(OWN),$(eval $(call module_rule,$m)))

# The client library as integrators link it: in one archive, whose other symbols stay its own.
CLIENT_API := biomatch_* biomatch__v1__* grpc_* google__* arena_* bm_error_*
$B/lib/libbiomatch.a: $(foreach d,client $(call closure,client),$B/lib/lib$d.a)
	$(Q)$(CROSS)ld -r -o $(@:.a=.o) --whole-archive $^
	$(Q)$(CROSS)objcopy --wildcard $(CLIENT_API:%=--keep-global-symbol='%') $(@:.a=.o)
	@rm -f $@
	$(Q)$(CROSS)ar rcs $@ $(@:.a=.o)

define program_rule
$B/$1: $(call objects,$(MAIN_$1)) $(foreach d,$(call linked,$(MAIN_$1)),$B/lib/lib$d.a)
	@echo '  LINK    $$@'
	$(Q)$(CC) -o $$@ $$(LDFLAGS) -pie $(call objects,$(MAIN_$1)) -Wl,--start-group \
		$(foreach d,$(call linked,$(MAIN_$1)),$B/lib/lib$d.a) -Wl,--end-group $(call liblibs,$(MAIN_$1))
endef
$(foreach p,$(PROGRAMS),$(eval $(call program_rule,$p)))
# Nothing else needs the object that needs libopencv_dnn.
$B/biomatch-face-opencv $B/tests/unit/face/%: LDFLAGS += -Wl,-u,opencv_open

# tests/unit/<module>/<name>_test.c links its module's closure; tests/loopback
# links the service's.
UNIT_SRC     := $(wildcard tests/unit/*/*_test.c)
LOOPBACK_SRC := $(wildcard tests/loopback/*_test.c)
UNIT_BIN     := $(patsubst tests/%.c,$B/tests/%,$(UNIT_SRC) $(LOOPBACK_SRC))
$B/obj/tests/unit/score/head_test.c.o: CFLAGS += -Wno-psabi
# The cases of promtool, which it reads, are YAML.
$B/tests/unit/alerts/rules_test: $B/lib/libconf.a
LIBS_rules_test := $B/lib/libconf.a $B/lib/libbase.a -lyaml -lxxhash -lsystemd
$B/tests/unit/dump/long_reads_test: $B/lib/libbackup.a
LIBS_long_reads_test := $(foreach d,backup db keys base,$B/lib/lib$d.a) $(LIBS_db) $(LIBS_base)
LIBS_order_test := $(addprefix -Wl$(comma)--wrap=,order_rows_due order_admit catalog_is_ordered db_commit blocks_write)
LIBS_access_test := -Wl,--wrap=audit_search
LIBS_face_test := -lturbojpeg
LIBS_assess_test := -lturbojpeg
LIBS_quality_test := -lturbojpeg
LIBS_picture_test := -lturbojpeg -lwebpmux
LIBS_camera_files_test := -lturbojpeg -lwebpmux
LIBS_liveness_test := -lturbojpeg
LIBS_scene_test := -lturbojpeg -lpng16 -lopenjp2
LIBS_faceworker_test := -lturbojpeg -lpng16 -lopenjp2 -lwebp -lwebpmux -ltiff -lgif -lheif
test_module   = $(if $(filter loopback%,$1),service,$(word 2,$(subst /, ,$1)))
test_libs     = $(foreach d,$(call test_module,$1) $(call linked,$(call test_module,$1)),$B/lib/lib$d.a)

$B/obj/tests/%.c.o: tests/%.c Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) -DBUILD_DIR='"$B"' -Itests/support -include errors.h $(CFLAGS) -c $< -o $@

define test_rule
$B/tests/$1: $B/obj/tests/$1.c.o $(call test_libs,$1)
	@mkdir -p $$(@D)
	@echo '  TEST    $$@'
	$(Q)$(CC) $$< -o $$@ $$(LDFLAGS) -Wl,--start-group $(call test_libs,$1) \
		-Wl,--end-group $(call liblibs,$(call test_module,$1)) $(LIBS_$(notdir $1)) -lcmocka
endef
$(foreach t,$(patsubst tests/%.c,%,$(UNIT_SRC) $(LOOPBACK_SRC)),$(eval $(call test_rule,$t)))

# Power cuts, failing disks and memory that runs out, through shims that are preloaded.
$B/tests/crash/%.so: tests/crash/%.c tests/crash/%.h
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(filter-out -fsanitize%,$(CFLAGS)) -shared $< -o $@ -ldl

# Hide the warnings of PostgreSQL from a daemon, and slow its disk down.
$B/tests/e2e/%.so: tests/e2e/%.c
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(filter-out -fsanitize% -MMD -MP,$(CFLAGS)) -shared $< -o $@ -ldl

include tests/e2e/seeded/seeded.mk

SHIMS         := $B/tests/crash/shim.so $B/tests/crash/alloc.so $B/tests/e2e/deaf.so $B/tests/e2e/slow.so \
                 $B/tests/e2e/large_pages.so $(SEEDED)
CRASH_MODULES := backup $(call uniq,writer $(call linked,writer) audit $(call linked,audit))
CRASH_LIBS    := $(foreach d,$(CRASH_MODULES),$B/lib/lib$d.a)
CRASH_SRC     := $(addprefix tests/crash/,powercut_test.c driver.c disk.c)
$B/tests/crash/powercut_test: $(CRASH_SRC) $(wildcard tests/crash/*.h tests/support/*.h) \
		$B/tests/crash/shim.so $(CRASH_LIBS)
	@echo '  TEST    $@'
	$(Q)$(CC) $(CPPFLAGS) -DBUILD_DIR='"$B"' -Itests/support -Itests/crash -include errors.h \
		$(filter-out -MMD -MP,$(CFLAGS)) $(CRASH_SRC) -o $@ $(LDFLAGS) -Wl,--start-group \
		$(CRASH_LIBS) -Wl,--end-group $(foreach d,$(CRASH_MODULES),$(LIBS_$d)) -lcmocka

include tests/support/avx512/avx512.mk
include bench/bench.mk
include $(filter-out bench/bench.mk,$(sort $(wildcard bench/*.mk)))
include tests/fuzz/fuzz.mk

tests: all $(UNIT_BIN) $(FUZZ_BIN) $B/tests/crash/powercut_test $(SHIMS) ## build every test

unit: tests ## run the unit and loopback tests of this MODE, and replay the fuzzers' corpora
	tests/run $B unit fuzz loopback

e2e: all $(SHIMS) ## run the end-to-end tests against the real daemon
	tests/run $B e2e

# The programs of tests that a word of T names a part of.
TEST_BIN = $(UNIT_BIN) $(FUZZ_BIN) $B/tests/crash/powercut_test
check: all $(foreach w,$T,$(foreach t,$(TEST_BIN),$(if $(findstring $w,$(t:$B/tests/%=%)),$t))) $(SHIMS) ## run one test, or a few by parts of their names: T=batch
	$(if $T,,$(error say which tests, as in "make check T=batch"))
	tests/run $B $T

test: ## set up, build and run the quick tests, with the real daemon (five minutes)
	./scripts/setup quick
	$(MAKE) --no-print-directory $(JOBS) tests lint-c
	tests/run $B quick

test-all: ## set up, build and run every test: with a browser, Java, brokers, PostgreSQL and the released versions
	./scripts/setup tests
	$(MAKE) --no-print-directory $(JOBS) tests lint former
	tests/run $B all

former: ## build the released versions, for the tests that run beside them: build/former/
	+tests/former build

# Whatever has threads, and the whole daemon as it starts and stops under load.
THREADED := loopback $(addprefix unit/,alerts base/ batch client console db/db_test gallery metrics net passport service writer) \
            e2e/stop_test e2e/walk_test e2e/walk_command_test e2e/try_test e2e/osia_test e2e/mosip_test
test-threads: ## run the tests of all that has threads under ThreadSanitizer
	SEARCH_GALLERIES=5 $(MAKE) --no-print-directory MODE=tsan check T="$(THREADED)"

test-crash: $B/tests/crash/powercut_test ## check 100,000 images that power cuts may leave
	CRASH_IMAGES=100000 $<

test-cluster: all $(SHIMS) ## let 300 faults happen to three machines that share a log, and check what clients saw (root; an hour)
	./scripts/setup cluster
	CYCLES=$(or $(CYCLES),300) tests/e2e/machines_test.py $B

test-seeded: all $(SHIMS) ## play 100,000 seeded steps of all features against a plain model (STEPS=, SEED=; half an hour)
	./scripts/setup tests
	STEPS=$(or $(STEPS),100000) SEED=$(or $(SEED),$(shell date +%s)) tests/e2e/seeded_test.py $B

test-unmended: all $(SHIMS) ## show that the seeded test finds former faults, with their mends taken out one by one (ten minutes)
	./scripts/setup tests
	tests/e2e/unmended.py $B

test-keycloak: all ## sign in at a real Keycloak as docs/operate.md says (Java, Maven)
	./scripts/setup tests
	tests/e2e/keycloak.py $B

test-search: $B/tests/unit/gallery/search_test ## compare 10,000 random galleries with a search by brute force
	SEARCH_GALLERIES=10000 $<

test-memory: all $(SHIMS) ## fail each allocation once: starts, calls, reloads (an hour)
	MEMORY_SHARE=1 tests/e2e/memory_test.py $B

build/ir100.onnx: bench/recognisers_graphs.py $(PEERS)/installed
	PYTHONPATH=bench $(PEERS)/bin/python -B -c 'import recognisers_graphs as g; open("$@", "wb").write(g.NETWORKS["ir100"]())'

test-stage: $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-calibrate) build/ir100.onnx ## make a pack of a drawn IR-100, and move a service to it under calls
	tests/e2e/stage_large.py $B build/ir100.onnx

test-reload: all ## rotate policy, certificates, revocation list and log level 1,000 times under calls
	RELOADS=1000 tests/e2e/reload_test.py $B

accuracy: all ## measure the pack on the labelled faces in BIOMATCH_DATA: rates, DET plot, gain of several frames and references
	rm -rf build/accuracy/templates.jsonl build/accuracy/faulty
	mkdir -p build/accuracy
	scripts/faults $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev build/accuracy/faulty 150
	$B/biomatch-calibrate --gate build/packs/faceplugin-0.0.1 $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev \
		build/accuracy/faulty
	$B/biomatch calibrate build/packs/faceplugin-0.0.1 $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev \
		--templates build/accuracy/templates.jsonl --output build/accuracy
	/usr/bin/python3 tests/accuracy/frames.py build/packs/faceplugin-0.0.1 build/accuracy/templates.jsonl
	/usr/bin/python3 -B tests/accuracy/references.py build/packs/faceplugin-0.0.1 build/accuracy/templates.jsonl
	/usr/bin/python3 -B tests/accuracy/quality.py $B $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev
	/usr/bin/python3 -B tests/accuracy/scenes.py $B $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev

FACES := $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev
FAIRFACE ?= $(dir $(FACES))fairface
crowds: all ## learn and measure the crowds of the pack faceplugin on the labelled faces in BIOMATCH_DATA and FAIRFACE
	tests/accuracy/learn $@ $B $(FACES) $(FAIRFACE)

overprints: all ## the same for its measure of overprints
	tests/accuracy/learn $@ $B $(FACES)

remainders: all ## the same for the thresholds of its morph check
	tests/accuracy/learn $@ $B $(FACES)

.PHONY: sface accuracy-packs test-sface test-faceplugin
sface: all ## learn the pack sface from the labelled faces in BIOMATCH_DATA
	tests/accuracy/learn-sface $B $(FACES) centre recognisability overprints rates remainders

# The main end-to-end tests, which do not depend on the pack.
BOTH_PACKS := $(patsubst %,e2e/%_test,service cli daemon ops backup refer references passport gate fresh)
test-sface: all ## run the main end-to-end tests with the pack sface; needs `scripts/setup sface`
	TEST_PACK=sface TEST_RECORD= tests/run $B $(BOTH_PACKS)

test-faceplugin: all ## run the same tests with the pack faceplugin
	TEST_PACK=faceplugin TEST_RECORD= tests/run $B $(BOTH_PACKS)

accuracy-packs: all ## compare the packs sface and faceplugin on those faces
	tests/accuracy/learn-sface $B $(FACES) compare

accuracy-morphs: all ## measure the morph check through a daemon, on BIOMATCH_DATA; MORE=DIR adds people to its gallery
	rm -f build/accuracy/morphs.shelf*
	TMPDIR=/dev/shm tests/accuracy/morphs.py $B $(dir $(FACES)) $(MORE)

accuracy-portraits: all ## measure what stored portraits cost a later model, on BIOMATCH_DATA; MUCT=DIR adds that set
	./scripts/setup sface
	TMPDIR=/dev/shm tests/accuracy/portraits.py $B $(dir $(FACES)) $(MUCT)

accuracy-people: all ## measure for whom the rates hold, on BIOMATCH_DATA and the folders CUHK, FGNET and FIW; NUMBERS=even, PARTS="pack rules"
	$(if $(and $(CUHK),$(FGNET),$(FIW)),,$(error name the folders, as in "make $@ CUHK=DIR FGNET=DIR FIW=DIR"; see tests/accuracy/people.py))
	rm -f build/accuracy/people.shelf*
	TMPDIR=/dev/shm tests/accuracy/people.py $B $(dir $(FACES)) "$(CUHK)" "$(FGNET)" "$(FIW)" $(or $(NUMBERS),odd) $(PARTS)

.PHONY: accuracy-journeys
accuracy-journeys: all ## play every transaction of config/hongkong.yaml, on BIOMATCH_DATA and the research sets in the folder SETS; PARTS=journeys
	./scripts/setup sface
	TMPDIR=/dev/shm tests/accuracy/journeys.py $B $(dir $(FACES)) "$(or $(SETS),build/sets)" build/accuracy $(PARTS)

accuracy-liveness: all ## measure APCER and BPCER on the public sets in the folders MSU and NUAA
	$(if $(and $(MSU),$(NUAA)),,$(error name the folders, as in "make $@ MSU=DIR NUAA=DIR"; see tests/accuracy/liveness.py))
	tests/accuracy/liveness.py $B "$(MSU)" "$(NUAA)"

accuracy-lanes: all $B/bench/serve $B/bench/siblings ## measure expected travellers, walk-through, cameras and hints on the labelled faces in BIOMATCH_DATA; PARTS="walk hints"
	TMPDIR=/dev/shm tests/accuracy/facelanes.py $B $(FACES) $(PARTS)

SHOWN := $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-packs)
demo: ## set up, build, start the daemon, enrol, verify, compare, identify
	./scripts/setup demo
	$(MAKE) --no-print-directory $(JOBS) $(SHOWN) $B/biomatch-try $B/biomatch-preview
	scripts/demo $B

.PHONY: screenshot
screenshot: all ## show two drawn faces to `biomatch try` in Chromium: docs/images/try.png
	./scripts/setup tests
	node tests/e2e/try_screenshot.mjs $B docs/images/try.png

demo-walk: ## set up, build, and show a walk-through lane with three cameras, in build/demo-walk.png
	./scripts/setup walk
	$(MAKE) --no-print-directory $(JOBS) $(SHOWN)
	scripts/demo-walk $B build/demo-walk.png

demo-cluster: ## set up, build, and show three machines with one register, one of which is cut off (root or sudo)
	./scripts/setup cluster
	$(MAKE) --no-print-directory $(JOBS) $(SHOWN)
	scripts/demo-cluster $B

layers: $(foreach m,$(MODULES),$B/layers/$m.so) ## prove that no module reaches above its edges
	tests/lint/layers

# For clangd and other tools of editors.
define compile_command
{"directory": "$(CURDIR)", "file": "$1", "command": "$(subst ",\",$(if $(filter %.cpp,$1),\
	$(CXX) $(CPPFLAGS) -isystem /usr/include/opencv4 $(CXXFLAGS),$(CC) $(CPPFLAGS) $(CFLAGS) \
	$(CFLAGS_$(basename $(notdir $1))) $(if $(filter src/store/sharedlog/%,$1),-isystem /usr/include/postgresql) \
	$(if $(filter tests/%,$1),-Itests/support -include errors.h)) -c $1)"}
endef
COMPILED := $(SOURCES) $(UNIT_SRC) $(LOOPBACK_SRC)
compile_commands.json: $(GEN)/stamp ## say how each file is compiled, for clangd and other tools of editors
	$(file >$@,[)
	$(foreach f,$(COMPILED),$(file >>$@,$(call compile_command,$f)$(if $(filter $f,$(lastword $(COMPILED))),,$(comma))))
	$(file >>$@,])
	@echo '  WROTE   $@'

# Other versions than Debian 12's break some lines elsewhere.
check-format:
	@case "$$(clang-format --version)" in \
	*' version 14.'*) git ls-files '*.c' '*.h' '*.cpp' | xargs clang-format --dry-run -Werror;; \
	*) echo "the format is not checked: that needs clang-format 14";; esac

# Each file is analysed by itself, and again only when it or one of its headers has changed.
OLDER = $(file <tests/lint/older.txt)
ANALYSED ?= $(SOURCES) $(filter-out $(OLDER),$(shell git ls-files '*.c' '*.cpp' '*.cc' ':!src' ':!tests/released' 2>/dev/null))
analyse_flags = $(CPPFLAGS) $(filter -m% -D%,$(CFLAGS_$(basename $(notdir $<)))) \
                $(if $(filter %.c,$<),-std=gnu11,-std=c++17 -isystem /usr/include/opencv4) \
                $(if $(filter tests/%,$<),-DBUILD_DIR='"$B"' -isystem tests/lint/include -Itests/support -include errors.h)
$B/analyse/%.ok: % .clang-tidy .cppcheck | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  ANALYSE $<'
	$(Q)$(CC) $(analyse_flags) -MM -MP -MT $@ -MF $(@:.ok=.d) $<
	$(Q)cppcheck --quiet --error-exitcode=1 --enable=warning,portability,performance \
		--std=c11 -D_GNU_SOURCE -Iinclude -Isrc --suppressions-list=.cppcheck $<
	$(Q)$(if $(filter-out $(OLDER),$<),clang-tidy --quiet $< -- $(analyse_flags) 2>$@.log || { cat $@.log; false; })
	@touch $@

analyse: $(ANALYSED:%=$B/analyse/%.ok) ## static analysis by clang-tidy and cppcheck; ANALYSED="FILE..." for some files

.PHONY: list-analysed
list-analysed:
	@printf '%s\n' $(ANALYSED)

lint-c: layers $(OWN:%=$B/lib/lib%.a) check-format ## layer, circle, format, length and name checks
	tests/lint/rooms $B
	tests/lint/circles $B
	tests/lint/lengths
	tests/lint/statics

lint: lint-c $(GEN)/descriptor_set.pb ## those, and the checks of generated files, scripts, clients, protos and units
	$(GENERATE) --check
	tests/lint/scripts
	scripts/client-go lint
	scripts/client-java lint
	tests/lint/protos
	tests/lint/units

format: ## reformat the sources
	@git ls-files '*.c' '*.h' '*.cpp' | xargs clang-format -i

UNITS := $(wildcard systemd/*.service systemd/*.timer systemd/*.path)
install-dev: $B/lib/libbiomatch.a ## install the client library with its headers and the protos
	install -D -m 644 -t $(DESTDIR)$(LIBDIR) $<
	install -D -m 644 -t $(DESTDIR)$(LIBDIR)/pkgconfig config/biomatch.pc
	sed -i 's|^prefix=.*|prefix=$(PREFIX)|; s|^libdir=.*|libdir=$(LIBDIR)|; s|@VERSION@|$(VERSION)|' \
		$(DESTDIR)$(LIBDIR)/pkgconfig/biomatch.pc
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/include/biomatch-1/biomatch $(CLIENT_HEADERS) $(ABI).h
	for f in $(GEN_C:$(GEN)/%.c=%.h); do \
		install -D -m 644 $(GEN)/$$f $(DESTDIR)$(PREFIX)/include/biomatch-1/$$f; done
	for f in $(PROTOS); do install -D -m 644 proto/$$f $(DESTDIR)$(PREFIX)/share/biomatch/proto/$$f; done

# What `biomatch packs` reads. Of build/packs, only the pack that scripts/setup has fetched is installed.
KNOWN_PACKS := $(wildcard $(addprefix config/packs/,known.yaml */recipe.yaml liveness/*.yaml sface/README.md sface/manifest.yaml faceplugin/manifest.yaml))
# Empty where an earlier version is installed.
NEW = $(if $(wildcard $(PREFIX)/lib/systemd/system/biomatchd.service),,new)
install: all install-dev ## install under DESTDIR and PREFIX, and start at boot; configuration that is there stays
	install -D -m 755 $B/biomatchd $(DESTDIR)$(PREFIX)/sbin/biomatchd
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/sbin $B/biomatch-osia $B/biomatch-mosip
	install -D -m 755 $B/biomatch $(DESTDIR)$(PREFIX)/bin/biomatch
	install -D -m 755 $B/biomatch-annotate $(DESTDIR)$(PREFIX)/lib/biomatch/biomatch-annotate
	install -D -m 755 $B/biomatch-calibrate $(DESTDIR)$(PREFIX)/libexec/biomatch-calibrate
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/share/biomatch scripts/faults scripts/overprints
	for f in $(KNOWN_PACKS:config/packs/%=%); do \
		install -D -m 644 config/packs/$$f $(DESTDIR)$(PREFIX)/share/biomatch/recipes/$$f; done
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/libexec $B/biomatch-face $B/biomatch-face-opencv $B/biomatch-packs \
		$B/biomatch-preview $B/biomatch-try
	install -D -m 755 scripts/fetch-models $(DESTDIR)$(PREFIX)/sbin/biomatch-fetch-models
	sed -i 's|/usr/share/biomatch|$(PREFIX)/share/biomatch|' $(DESTDIR)$(PREFIX)/sbin/biomatch-fetch-models
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/packs/faceplugin-0.0.1 config/packs/faceplugin/manifest.yaml
	for f in $(shell cd build && find packs/faceplugin-0.0.1 -type f 2>/dev/null); do \
		install -D -m 644 build/$$f $(DESTDIR)$(PREFIX)/share/biomatch/$$f; done
	for f in biomatchd policy; do test -e $(DESTDIR)/etc/biomatchd/$$f.yaml || \
		{ install -D -m 644 config/$$f.yaml $(DESTDIR)/etc/biomatchd/$$f.yaml && \
		sed -i 's|/usr/local|$(PREFIX)|' $(DESTDIR)/etc/biomatchd/$$f.yaml; }; done
	for g in osia mosip; do test -e $(DESTDIR)/etc/biomatch-$$g/$$g.yaml || \
		install -D -m 644 -t $(DESTDIR)/etc/biomatch-$$g config/$$g.yaml; done
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/prometheus config/prometheus/biomatchd.rules.yml
	sed -i 's|/usr/share/doc|$(PREFIX)/share/doc|' $(DESTDIR)$(PREFIX)/share/biomatch/prometheus/biomatchd.rules.yml
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/biomatchd docs/runbook.md
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch config/postgresql/sharedlog.sql config/policy.yaml config/hongkong.yaml docs/openapi.json
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/patroni $(wildcard config/patroni/*)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/siem $(wildcard config/siem/*)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/grafana config/grafana/biomatchd.json
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/libexec systemd/biomatchd-backup
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/lib/systemd/system $(UNITS)
	for p in biomatchd biomatch-osia biomatch-mosip; do \
		install -D -m 644 systemd/$$p.sysusers $(DESTDIR)$(PREFIX)/lib/sysusers.d/$$p.conf; \
		install -D -m 644 systemd/$$p.tmpfiles $(DESTDIR)$(PREFIX)/lib/tmpfiles.d/$$p.conf; done
	sed -i 's|/usr/local|$(PREFIX)|' $(UNITS:systemd/%=$(DESTDIR)$(PREFIX)/lib/systemd/system/%)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/bash-completion/completions config/completion/biomatch
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions config/completion/_biomatch
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d config/completion/biomatch.fish
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man8 $(wildcard docs/man/*.8)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man1 docs/man/biomatch.1
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man5 docs/man/biomatchd.yaml.5
	$(if $(DESTDIR),,scripts/activate $(PREFIX) $(NEW))

uninstall: ## remove what install has put there; configuration, keys, stores and backups stay
	$(if $(DESTDIR),,systemctl --quiet disable --now biomatchd biomatchd-backup.timer biomatch-osia biomatch-mosip)
	cd $(DESTDIR)$(PREFIX) && rm -rf bin/biomatch sbin/biomatchd sbin/biomatch-* libexec/biomatch* lib/biomatch \
		lib/systemd/system/biomatch* lib/sysusers.d/biomatch* lib/tmpfiles.d/biomatch* include/biomatch-1 \
		share/biomatch share/doc/biomatchd share/man/man[158]/biomatch* share/bash-completion/completions/biomatch \
		share/zsh/vendor-completions/_biomatch share/fish/vendor_completions.d/biomatch.fish
	rm -f $(DESTDIR)$(LIBDIR)/libbiomatch.a $(DESTDIR)$(LIBDIR)/pkgconfig/biomatch.pc
	$(if $(DESTDIR),,systemctl daemon-reload)

clients: ## build the client packages for Python, Node and Go: build/clients/; for Java, see clients/java
	scripts/clients build/clients
	scripts/client-go package build/clients

deb: ## set up, build the Debian packages of what is committed, and check them: build/deb/
	./scripts/setup deb
	scripts/deb build/deb

reproducible: ## build the packages twice, under other circumstances, and compare
	scripts/reproducible

test-deb: deb ## install them in a bare Debian 12 and run the demo there (root)
	./scripts/setup
	tests/fresh-root --with build/deb --with build/samples debian/tests/install debian/tests/installed

test-operate: deb ## follow docs/install.md, upgrade.md and gateways.md in a bare Debian 12 under systemd and compare what is printed (root)
	./scripts/setup
	tests/booted operate
	tests/booted upgrade
	tests/booted osia
	tests/booted mosip

.PHONY: bundle test-offline test-readme test-fips
bundle: $(if $(KEY),deb) ## one archive for machines without a network, signed by KEY: build/bundle/
	$(if $(KEY),,$(error say which key of gpg signs, as in "make bundle KEY=releases@example.org"))
	./scripts/setup
	scripts/bundle build/bundle "$(KEY)"

test-offline: deb ## install such an archive in a bare Debian 12 without a network, as docs/install.md#offline says (root)
	./scripts/setup
	tests/booted offline

test-readme: ## run "Run it" of the README as a user with sudo in bare Debians 12 and 13 (root)
	tests/booted readme bookworm
	tests/booted readme trixie

test-fips: ## build in a bare Debian 13, and run the service under its FIPS provider and with ML-KEM (root)
	tests/fresh-root --suite trixie "scripts/setup quick" "make all" tests/fips

test-arm64: ## build for arm64 in a bare Debian and run the kernels' tests under qemu (root; needs debootstrap)
	tests/fresh-root --with build/uplot tests/arm64

image: ## make the container image of the packages in build/deb (podman)
	scripts/image

test-image: deb ## make it on a base of Debian's packages and follow docs/install.md#containers with it (root; needs podman, debootstrap)
	tests/image

sbom: all ## what the programs are made of, as SPDX 2.3: $B/biomatchd.spdx.json
	scripts/sbom $B >$B/biomatchd.spdx.json

generated: api ## write all that is generated: tables, manual pages, shipped files, and what api writes
	$(GENERATE)

api: $(GEN)/descriptor_set.pb ## write what is kept of the protos: the API reference, docs/api.md, and the clients' messages
	scripts/api-reference $< >docs/api.md
	scripts/openapi $< >docs/openapi.json
	scripts/client-messages
	scripts/client-java-sources

released: all ## with a release: keep what it offers in tests/released, for all later versions to be held against
	tests/lint/protos
	tests/e2e/freeze.py $B $$(cat VERSION)

clean: ## remove what this MODE built
	rm -rf $B

-include $(shell find $B $(GEN) -name '*.d' 2>/dev/null)
