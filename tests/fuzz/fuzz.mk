# Fuzz targets: tests/fuzz/<name>.c and the modules it may use (their closures come
# along). Every MODE builds them with a main that replays the corpus; MODE=fuzz
# CC=clang builds them with libFuzzer.
FUZZ_backup       := backup
FUZZ_bmp          := face
FUZZ_certificates := net audit
FUZZ_conf         := conf
FUZZ_connect      := net
FUZZ_connection   := net
FUZZ_console      := console
FUZZ_document     := document
FUZZ_envelope     := keys
FUZZ_export       := audit
FUZZ_follow       := gallery
FUZZ_gif          := face
FUZZ_grpc         := net
FUZZ_heif         := face
FUZZ_import       := import
FUZZ_jp2          := face
FUZZ_jpeg         := face
FUZZ_json         := protojson
FUZZ_ldif         := passport
FUZZ_load         := dump
FUZZ_manifest     := pack
FUZZ_masterlist   := passport
FUZZ_messages     := service
FUZZ_metrics      := alerts
FUZZ_mjpeg        := base
FUZZ_mosip        := $(DEPS_mosip)
FUZZ_mrz          := passport
FUZZ_nn           := nn
FUZZ_officers     := net
FUZZ_osia         := $(DEPS_osia)
FUZZ_png          := face
FUZZ_policy       := policy
FUZZ_recipient    := keys
FUZZ_reply        := client
FUZZ_report       := worker
FUZZ_sealed       := $(DEPS_mosip)
FUZZ_sod          := passport
FUZZ_stored       := gallery
FUZZ_subject      := $(DEPS_cli)
FUZZ_text         := policy
FUZZ_tiff         := face
FUZZ_webp         := face

FUZZ_SECONDS ?= 60
FUZZ_TARGETS := $(patsubst tests/fuzz/%.c,%,$(filter-out %/replay.c,$(wildcard tests/fuzz/*.c)))
FUZZ_BIN     := $(FUZZ_TARGETS:%=$B/tests/fuzz/%)
FUZZ_MAIN    := $(if $(filter fuzz,$(MODE)),-fsanitize=fuzzer,$B/obj/tests/fuzz/replay.c.o)

# Files of a program that a target needs.
FUZZ_OBJ_subject := $(filter-out %/main.c.o,$(call objects,cli))
FUZZ_OBJ_mjpeg   := $B/obj/cli/lane/mjpeg.c.o
# What turns requests into messages; the target is the service.
FUZZ_OBJ_osia    := $(filter-out $(addprefix %/,main.c.o gateway.c.o http.c.o callback.c.o revoked.c.o tally.c.o),$(call objects,osia))

# What reads the broker's frames, MOSIP's requests and sealed documents.
FUZZ_OBJ_mosip   := $(addprefix $B/obj/gateway/mosip/,job.c.o stomp.c.o)
FUZZ_OBJ_sealed  := $B/obj/gateway/mosip/sealed.c.o

LIBS_fuzz_certificates := -lcmocka
LIBS_fuzz_follow       := -lcmocka
LIBS_fuzz_import       := -lm
LIBS_fuzz_load         := -lcmocka
LIBS_fuzz_stored       := -lcmocka
LIBS_fuzz_osia         := $(LIBS_osia)
LIBS_fuzz_mosip        := $(LIBS_mosip)
LIBS_fuzz_sealed       := $(LIBS_mosip)
LIBS_fuzz_subject      := $(LIBS_cli)

fuzz_modules = $(call uniq,$(foreach m,$(FUZZ_$1),$m $(call linked,$m)))
fuzz_libs    = $(foreach m,$(call fuzz_modules,$1),$B/lib/lib$m.a)

$B/obj/tests/fuzz/%.c.o: tests/fuzz/%.c Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) -Itests/support $(CFLAGS) -c $< -o $@

define fuzz_rule
$B/tests/fuzz/$1: $B/obj/tests/fuzz/$1.c.o $(filter %.o,$(FUZZ_MAIN)) $(FUZZ_OBJ_$1) $(call fuzz_libs,$1)
	@mkdir -p $$(@D)
	@echo '  FUZZ    $$@'
	$(Q)$(CC) $$< $(FUZZ_OBJ_$1) $(FUZZ_MAIN) -o $$@ $$(LDFLAGS) -Wl,--start-group $(call fuzz_libs,$1) \
		-Wl,--end-group $$(call ldlibs,$(foreach m,$(call fuzz_modules,$1),$(LIBS_$m)) $(LIBS_fuzz_$1))
endef
$(foreach t,$(FUZZ_TARGETS),$(eval $(call fuzz_rule,$t)))

.PHONY: fuzz fuzzers
fuzzers: $(FUZZ_BIN)

fuzz: ## fuzz every parser of outside bytes with clang's libFuzzer, FUZZ_SECONDS each
	$(MAKE) --no-print-directory MODE=fuzz CC=clang fuzzers
	tests/fuzz/run build/fuzz-clang $(FUZZ_SECONDS) $(FUZZ_ONLY)
