# Builds and runs the tests. The Makefile describes each command.

# tests/unit/<module>/<name>_test.c links its module's closure; tests/loopback
# links the service's.
UNIT_SRC     := $(wildcard tests/unit/*/*_test.c)
LOOPBACK_SRC := $(wildcard tests/loopback/*_test.c)
UNIT_BIN     := $(patsubst tests/%.c,$B/tests/%,$(UNIT_SRC) $(LOOPBACK_SRC))
$B/obj/tests/unit/score/head_test.c.o $B/obj/tests/unit/score/split_test.c.o: CFLAGS += -Wno-psabi
# The cases of promtool, which it reads, are YAML.
$B/tests/unit/alerts/rules_test: $B/lib/libconf.a
# The scenes leave faces unread as a worker does.
$B/tests/unit/service/scenes_test: $B/obj/face/lane.c.o
$B/tests/unit/service/scenes_test: private LDFLAGS += $B/obj/face/lane.c.o
LIBS_rules_test := $B/lib/libconf.a $B/lib/libbase.a -lyaml -lxxhash -lsystemd
$B/tests/unit/dump/long_reads_test: $B/lib/libbackup.a
LIBS_long_reads_test := $(foreach d,backup db keys base,$B/lib/lib$d.a) $(LIBS_db) $(LIBS_base)
# It looks up every message's descriptor by name.
$B/tests/unit/cli/json_test: private LDFLAGS += -rdynamic $(GEN_OBJ)
LIBS_order_test := $(addprefix -Wl$(comma)--wrap=,order_rows_due order_admit catalog_is_ordered db_commit blocks_write)
LIBS_former_heads_test := -lz
LIBS_lmdb_test := -Wl,--wrap=mdb_version
LIBS_pages_test := -Wl,--wrap=pread
LIBS_retention_test := -Wl,--wrap=db_begin_nested,--wrap=gallery_faces
LIBS_access_test := -Wl,--wrap=audit_search
LIBS_changed_test := -Wl,--wrap=catalog_find,--wrap=db_cursor_seek
ACCEPT_FAULT := -Wl,--wrap=accept4,--wrap=event_add
LIBS_server_test := $(ACCEPT_FAULT)
LIBS_console_test := $(ACCEPT_FAULT)
LIBS_face_test := -lturbojpeg
LIBS_assess_test := -lturbojpeg
LIBS_quality_test := -lturbojpeg
LIBS_picture_test := -lturbojpeg -lwebpmux
LIBS_camera_files_test := -lturbojpeg -lwebpmux
LIBS_liveness_test := -lturbojpeg
LIBS_far_test := -lturbojpeg -Wl,--wrap=network_run
LIBS_scene_test := -lturbojpeg -lpng16 -lopenjp2
LIBS_faceworker_test := -lturbojpeg -lpng16 -lopenjp2 -lwebp -lwebpmux -ltiff -lgif -lheif
test_module   = $(if $(filter loopback%,$1),service,$(word 2,$(subst /, ,$1)))
test_libs     = $(foreach d,$(call test_module,$1) $(call linked,$(call test_module,$1)),$B/lib/lib$d.a)

# Most tests take longer to optimise and link than to run; those that compute much themselves keep -O2. The code under test is
# that of the programs. For a debugger, use MODE=debug.
QUICK_LINK := $(if $(CROSS),,$(if $(shell command -v ld.gold),-fuse-ld=gold))
ifeq ($(MODE),release)
$(patsubst %,$B/obj/tests/%/%.o,unit loopback fuzz): CFLAGS += -g1 $(if $(filter $(COMPUTING),$<),,-Og)
COMPUTING := $(addprefix tests/unit/,accuracy/% score/% nn/%kernel_test.c face/quality_test.c face/scene_test.c)
QUICK_LINK += -Wl,--strip-debug
endif
ifneq ($(filter release asan,$(MODE)),)
$(patsubst %,$B/%/%,tests layers): LDFLAGS += $(QUICK_LINK)
endif

$B/obj/tests/%.c.o: tests/%.c Makefile tests/tests.mk | $(GEN)/stamp
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) -DBUILD_DIR='"$B"' -Itests/support -include errors.h $(CFLAGS) -c $< -o $@

define test_rule
$B/tests/$1: NEEDED += $(LIBS_$(notdir $1)) -lcmocka
$B/tests/$1: $B/obj/tests/$1.c.o $(call test_libs,$1)
	@mkdir -p $$(@D)
	@echo '  TEST    $$@'
	$(Q)$(CC) $$< -o $$@ $$(LDFLAGS) -Wl,--start-group $(call test_libs,$1) \
		-Wl,--end-group $$(call ldlibs,$(call liblibs,$(call test_module,$1)) $$(LIBS_$(notdir $1)) -lcmocka)
endef
$(foreach t,$(patsubst tests/%.c,%,$(UNIT_SRC) $(LOOPBACK_SRC)),$(eval $(call test_rule,$t)))

# Power cuts, failing disks and memory that runs out, through shims that are preloaded.
$B/tests/crash/%.so: tests/crash/%.c tests/crash/%.h
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(filter-out -fsanitize%,$(CFLAGS)) -shared $< -o $@ -ldl

# Hide the warnings of PostgreSQL from a daemon, slow its disk down, and list its orders to face workers.
$B/tests/e2e/orders.so: $(wildcard src/face/*.h) src/face/worker/faceworker.h
$B/tests/e2e/large_pages.so: tests/support/lmdb_meta.h
$B/tests/e2e/%.so: tests/e2e/support/%.c
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(filter-out -fsanitize% -MMD -MP,$(CFLAGS)) -shared $< -o $@ -ldl

MAIN_biomatch-face-quick := $(MAIN_biomatch-face)
$(eval $(call program_rule,biomatch-face-quick))
$B/biomatch-face-quick: $B/obj/tests/e2e/support/quick_worker.c.o | $B/biomatch-face-quick-opencv
$B/biomatch-face-quick: private LDFLAGS += $B/obj/tests/e2e/support/quick_worker.c.o -Wl,--wrap=pack_check_models
$B/biomatch-face-quick-opencv: | $B/biomatch-face-opencv
	$(Q)ln -sf biomatch-face-opencv $@

$B/biomatch-face-replay: tests/e2e/support/replay_worker.c $(wildcard src/face/*.h src/face/*/*.h) | $B/biomatch-face-quick
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(filter-out -fsanitize% -MMD -MP,$(CFLAGS)) $< -o $@ -lxxhash

include tests/e2e/support/seeded/seeded.mk

SHIMS         := $B/tests/crash/shim.so $B/tests/crash/alloc.so $B/tests/e2e/deaf.so $B/tests/e2e/slow.so $B/tests/e2e/leaps.so $B/tests/e2e/uptime.so \
                 $B/tests/e2e/large_pages.so $B/tests/e2e/orders.so $B/tests/e2e/unreadable.so $B/biomatch-face-replay \
                 $B/biomatch-face-quick $B/tests/e2e/slow_close.so $(SEEDED)
CRASH_MODULES := backup $(call uniq,writer $(call linked,writer) audit $(call linked,audit))
CRASH_LIBS    := $(foreach d,$(CRASH_MODULES),$B/lib/lib$d.a)
CRASH_SRC     := $(addprefix tests/crash/,powercut_test.c driver.c disk.c)
$B/tests/crash/powercut_test: $(CRASH_SRC) $(wildcard tests/crash/*.h tests/support/*.h) \
		$B/tests/crash/shim.so $(CRASH_LIBS)
	@echo '  TEST    $@'
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) -DBUILD_DIR='"$B"' -Itests/support -Itests/crash -include errors.h \
		$(filter-out -MMD -MP,$(CFLAGS)) $(CRASH_SRC) -o $@ $(LDFLAGS) -Wl,--start-group \
		$(CRASH_LIBS) -Wl,--end-group $(call ldlibs,$(foreach d,$(CRASH_MODULES),$(LIBS_$d)) -lcmocka)

include tests/support/avx512/avx512.mk
include tests/fuzz/fuzz.mk

tests: all $(UNIT_BIN) $(FUZZ_BIN) $B/tests/crash/powercut_test $(SHIMS)
	$(foreach list,UNIT_SRC LOOPBACK_SRC FUZZ_BIN,$(if $($(list)),,$(error $(list) has no file)))

unit: tests
	tests/run $B unit fuzz loopback

e2e: all $(SHIMS)
	tests/run $B e2e

ifneq ($(filter check,$(MAKECMDGOALS)),)
override T := $(or $T,$(shell tests/changed $(SINCE)))
endif
# The programs of tests that a word of T names a part of.
TEST_BIN = $(UNIT_BIN) $(FUZZ_BIN) $B/tests/crash/powercut_test
check: all $(foreach w,$T,$(foreach t,$(TEST_BIN),$(if $(findstring $w,$(t:$B/tests/%=%)),$t))) $(SHIMS)
	$(if $T,,$(error no test concerns what has changed; name some, as in "make check T=batch"))
	tests/run $B $T

test:
	./scripts/setup quick
	$(MAKE) --no-print-directory $(JOBS) tests lint-c
	tests/run $B quick

test-all:
	./scripts/setup tests
	$(MAKE) --no-print-directory $(JOBS) tests lint former
	tests/run $B all

former:
	+tests/former build

# Whatever has threads, and the whole daemon as it starts and stops under load.
THREADED := loopback $(addprefix unit/,alerts base/ batch client console db/db_test gallery metrics net passport service writer) \
            e2e/stop_test e2e/walk_test e2e/walk_command_test e2e/try_test e2e/osia_test e2e/mosip_test e2e/lasting_nodes_test \
            e2e/evidence_test e2e/notices_test e2e/log_upkeep_test e2e/log_cut_test e2e/remeasure_test e2e/join_test \
            e2e/cert_renew_test e2e/door_command_test
test-threads:
	SEARCH_GALLERIES=5 TEST_WORKERS=real $(MAKE) --no-print-directory MODE=tsan check T="$(THREADED)"

test-crash: $B/tests/crash/powercut_test
	CRASH_IMAGES=100000 $<

test-cluster: all $(SHIMS)
	./scripts/setup cluster
	CYCLES=$(or $(CYCLES),300) tests/e2e/replication/machines_test.py $B

test-seeded: all $(SHIMS)
	./scripts/setup tests
	STEPS=$(or $(STEPS),100000) SEED=$(or $(SEED),$(shell date +%s)) tests/e2e/daemon/seeded_test.py $B

test-accidents: all $(SHIMS) former
	./scripts/setup tests
	PAIRS=all SEED=$(or $(SEED),$(shell date +%s)) tests/e2e/recovery/accidents_test.py $B

test-decade: all $(SHIMS)
	./scripts/setup tests
	printf '%s\n' PairTest ClusterTest | YEARS=10 xargs -n 1 -P 2 tests/e2e/recovery/outages_decade_test.py $B

test-unmended: all $(SHIMS)
	./scripts/setup tests
	tests/e2e/support/unmended.py $B

test-keycloak: all
	./scripts/setup tests
	tests/e2e/support/keycloak.py $B

test-search: $B/tests/unit/gallery/search_test
	SEARCH_GALLERIES=10000 $<

test-memory: all $(SHIMS)
	MEMORY_SHARE=1 tests/e2e/daemon/memory_test.py $B

build/ir100.onnx: bench/recognisers_graphs.py $(PEERS)/installed
	PYTHONPATH=bench $(PEERS)/bin/python -B -c 'import recognisers_graphs as g; open("$@", "wb").write(g.NETWORKS["ir100"]())'

test-stage: $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-calibrate) build/ir100.onnx
	tests/e2e/support/stage_large.py $B build/ir100.onnx

test-reload: all
	RELOADS=1000 tests/e2e/access/reload_test.py $B

# The main end-to-end tests, which do not depend on the pack.
BOTH_PACKS := $(patsubst %,e2e/%_test,service cli daemon ops backup refer references passport gate fresh)
test-sface: all
	TEST_PACK=sface TEST_RECORD= tests/run $B $(BOTH_PACKS) $T

test-faceplugin: all
	TEST_PACK=faceplugin TEST_RECORD= tests/run $B $(BOTH_PACKS) $T

test-deb: deb
	./scripts/setup
	tests/fresh-root --with build/deb --with build/samples debian/tests/install debian/tests/installed

test-operate: deb
	./scripts/setup
	tests/booted operate
	tests/booted upgrade
	tests/booted vault
	tests/booted osia
	tests/booted mosip

test-offline: deb
	./scripts/setup
	tests/booted offline

test-readme:
	tests/booted readme bookworm
	tests/booted readme trixie

test-fips:
	tests/fresh-root --suite trixie --python "scripts/setup quick" "make all" tests/fips

test-oldest:
	+tests/oldest $(JOBS)

test-runtimes: all
	tests/e2e/support/runtimes.py $B

test-arm64:
	tests/fresh-root --with build/uplot tests/arm64

test-image:
	./scripts/setup
	tests/image
