# Programs for measurements, not installed: bench/x.c with further files OBJ_x, the modules USES_x and the libraries LIBS_bench_x.
REMOTE  := serve corrected soak fleet honest strict nation nation_fill years scattered
BENCHES := align embed face camera worker timed_face identify duplicates writer cluster audit audit_search siblings $(REMOTE)

USES_align    := face
USES_embed    := face
USES_face     := face
USES_camera   := base
USES_worker   := $(call linked,sandbox)
USES_timed_face := sandbox
USES_identify := product gallery
USES_duplicates := score
USES_writer   := writer
USES_cluster  := writer
USES_audit    := writer
USES_audit_search := audit
USES_siblings := service
OBJ_identify  := set.c peer.c ways.c stored.c whole.c nearest.c fill.c
OBJ_duplicates := set.c
OBJ_serve     := fill.c
OBJ_nation    := nation_store.c nation_log.c nation_calls.c
OBJ_nation_fill := nation_store.c
OBJ_scattered := nation_store.c nation_log.c years_writes.c
OBJ_years     := $(OBJ_scattered) process.c
OBJ_soak      := process.c
OBJ_fleet     := fill.c process.c transact.c tally.c line.c timeline.c
$(foreach p,$(REMOTE),$(eval USES_$p := gallery client accuracy)$(eval OBJ_$p += remote.c set.c))
USES_nation += audit
USES_scattered += audit
USES_years += writer backup
LIBS_bench_camera   := -lturbojpeg
LIBS_bench_fleet    := -lcairo
$B/bench/timed_face: LDFLAGS += -Wl,--wrap=network_run
$B/bench/fleet: $B/obj/tools/calibrate/plot_files.c.o

$B/obj/bench/%.c.o: bench/%.c Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  CC      $<'
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) $(CFLAGS) -c $< -o $@

define bench_rule
$B/bench/$1: $(patsubst %,$B/obj/bench/%.o,$1.c $(OBJ_$1)) $(patsubst %,$B/lib/lib%.a,$(foreach m,$(USES_$1),$m $(call linked,$m)))
	@mkdir -p $$(@D)
	@echo '  LINK    $$@'
	$(Q)$(CC) -o $$@ $$(LDFLAGS) -Wl,--start-group $$^ -Wl,--end-group $$(call ldlibs,$(LIBS_bench_$1) $(foreach m,$(USES_$1),$(call liblibs,$m)))
endef
$(foreach p,$(BENCHES),$(eval $(call bench_rule,$p)))

.PHONY: bench soak $(addprefix bench-,attack audit beside cases cluster disks evidence face fleet forecast packs misses nation serve smoke start store strict upgrade worker writer years)

$B/bench/camera.jpg: $B/bench/camera build/samples/people/ada/01.jpg
	$^ $@

# Memory as a face worker has it: large pages, kept for the next picture.
BENCH_MALLOC := GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.mmap_threshold=1073741824:glibc.malloc.trim_threshold=1073741824

# The face networks and whole pictures side by side with OpenCV's dnn.
BENCH_PICTURES ?= build/samples/people/ada/01.jpg build/samples/group.jpg $B/bench/camera.jpg \
                  $(wildcard $(BIOMATCH_DATA)/faces/lfw_dev/AJ_Cook/AJ_Cook_0001.jpg)
$B/bench/face: LDFLAGS += -Wl,-u,opencv_open
bench-face: $B/bench/face $B/bench/camera.jpg ## measure the face networks and whole pictures beside OpenCV; BENCH_PICTURES="FILE...", BENCH_PACK=FOLDER
	OPENBLAS_NUM_THREADS=1 $(BENCH_MALLOC) $< $(or $(BENCH_PACK),build/packs/faceplugin-0.0.1) $(BENCH_PICTURES)

BENCH_PACK ?= $(firstword $(wildcard build/*packs/sface-*))
bench-packs: $B/bench/face $B/bench/camera.jpg ## measure whole pictures under SFace and under the first pack, in turns; BENCH_PACK=FOLDER
	$(if $(BENCH_PACK),,$(error the SFace pack is not under build/; name its folder in BENCH_PACK))
	OPENBLAS_NUM_THREADS=1 $(BENCH_MALLOC) $< --beside=$(BENCH_PACK) build/packs/faceplugin-0.0.1 $(BENCH_PICTURES)

# A process for each picture beside one for all.
bench-worker: $B/bench/worker all ## measure what a process for each picture costs; BENCH_ARGS=TIMES, FACE=bench/face-opencv
	OPENBLAS_NUM_THREADS=1 $(BENCH_MALLOC) \
		$< $(or $(FACE),$B/biomatch-face) build/packs/faceplugin-0.0.1 build/samples/people/ada/01.jpg $(BENCH_ARGS)

# The peers, from PyPI. OpenVINO's only other dependency is its telemetry. ONNX Runtime has no build for Python 3.15.
PEERS ?= build/peers
$(PEERS)/installed:
	cd bench && python$$(cat .python-version) -m venv --clear $(abspath $(@D))
	$(@D)/bin/pip install --quiet faiss-cpu onnx onnxruntime pillow pyyaml safetensors huggingface_hub
	$(@D)/bin/pip install --quiet --no-deps openvino
	@touch $@

BENCH_ARGS   ?=
# Idle threads of OpenMP must not spin beside ours.
bench: $B/bench/identify $(PEERS)/installed ## measure searches of 128 and 512 values beside faiss; BENCH_ARGS="-n 100000" for less
	$(foreach d,$(if $(filter -d% -e% -h,$(BENCH_ARGS)),512,128 512),OMP_WAIT_POLICY=passive $< -p $(PEERS)/bin/python -d $d $(BENCH_ARGS) &&) true

.PHONY: bench-duplicates
bench-duplicates: $B/bench/duplicates ## measure the comparisons of FindDuplicates with AVX-512 beside AVX2; BENCH_ARGS=ROWS
	$< $(BENCH_ARGS)

bench-store: $B/tests/unit/writer/cost_test ## count the bytes that a person takes and a change writes; BENCH_ARGS=PEOPLE
	COST_PEOPLE=$(or $(BENCH_ARGS),400000) $<

bench-writer: $B/bench/writer ## measure durable writes on this disk, in groups and one by one; BENCH_ARGS=ENROLMENTS
	rm -rf $B/bench/store
	$< $B/bench/store $(BENCH_ARGS)
	rm -rf $B/bench/store

bench-cluster: $B/bench/cluster ## measure enrolments through a shared log beside those of a store alone; BENCH_ARGS=ENROLMENTS
	bench/cluster $< $(BENCH_ARGS)

bench-evidence: all $B/bench/audit_search ## measure a history at three nodes beside one daemon, and the cost of their copies; BENCH_ARGS="ENTRIES CALLS"
	bench/evidence $B $(BENCH_ARGS)

bench-disks: all ## measure what calls add to each disk, and print the table for ten years; BENCH_ARGS=CALLS
	TMPDIR=/dev/shm bench/disks $B $(BENCH_ARGS)

bench-forecast: $B/tests/unit/alerts/forecast_test ## how often the alert about room comes in time, and how often wrongly
	$<

bench-attack: all $B/bench/honest ## honest endpoints beside a hostile one, for each kind of attack; BENCH_ARGS="SECONDS KIND..."
	TMPDIR=/dev/shm bench/attack $B $(BENCH_ARGS)

bench-cases: all ## officers at the queue of cases, a desk's cost, and a busy hour in a hall; BENCH_ARGS="CASES OFFICERS TRAVELLERS SECONDS"
	bench/cases $B $(wordlist 1,2,$(BENCH_ARGS))
	bench/hall $B $(wordlist 3,4,$(BENCH_ARGS))

bench-beside: all $B/bench/honest $B/bench/serve ## what FindDuplicates, BulkEnrol and lists cost lanes beside them; BENCH_ARGS="TEMPLATES ROUNDS SECONDS"
	TMPDIR=/dev/shm bench/beside $B $(BENCH_ARGS)

bench-serve: all $B/bench/serve $B/bench/corrected ## measure searches through the daemon; BENCH_ARGS="N SCANNERS SECONDS"
	TMPDIR=/dev/shm bench/serve $B ask $(BENCH_ARGS)

bench-strict: all $B/bench/serve $B/bench/strict ## measure how strictly to search a gallery whose truth is known; BENCH_ARGS="N SCANNERS STRANGERS"
	TMPDIR=/dev/shm bench/serve $B strict $(or $(BENCH_ARGS),1000000 2 3000)

bench-start: all $B/bench/serve ## measure how long the daemon takes until it serves; BENCH_ARGS=N
	bench/serve $B start $(BENCH_ARGS)

soak: all $B/bench/serve $B/bench/soak ## enrol, delete and search at once, all answers checked; BENCH_ARGS="N SCANNERS SECONDS"
	bench/serve $B soak $(or $(BENCH_ARGS),20000 2 300)

bench-fleet: all $B/bench/fleet $B/bench/embed ## every endpoint of config/hongkong.yaml at one daemon; BENCH_ARGS="N SECONDS LARGE"
	bench/fleet $B $(BENCH_ARGS)

NATION_PACK ?= $(firstword $(wildcard build/packs/sface-* build/test-packs/sface-*) build/test-packs/sface-1.0.0)
build/test-packs/sface-1.0.0:
	scripts/setup sface

bench-nation: all $B/bench/nation $B/bench/nation_fill $(NATION_PACK) ## a register of 8 million and a day of its endpoints; BENCH_ARGS="--people=N --entries=N --seconds=S"
	bench/nation $B $(NATION_PACK) $(BENCH_ARGS)

bench-years: $B/biomatch $B/bench/years $B/bench/scattered $(NATION_PACK) ## three years of the store; BENCH_ARGS="--share=N --months=N" or --scattered=PAGES
	$(if $(findstring --scattered,$(BENCH_ARGS)),,TMPDIR=$${TMPDIR:-/dev/shm}) bench/years $B $(NATION_PACK) $(BENCH_ARGS)

# The filler, built from the sources of a released commit, in place of a program that each of them has.
$B/bench/nation_fill-%: $(addprefix bench/,nation_fill.c nation_store.c nation.h)
	rm -rf $@.tree && mkdir -p $@.tree
	git archive $* | tar -x -C $@.tree
	cp $^ $@.tree/bench/
	[ ! -e bench/$(@F).sed ] || sed -i -f bench/$(@F).sed $@.tree/bench/nation*
	cat $(addprefix $@.tree/,$(filter %.c,$^)) >$@.tree/bench/serve.c
	$(MAKE) -s -C $@.tree MODE=release build/gen/stamp
	$(MAKE) -s -C $@.tree MODE=release build/release/bench/serve
	mv $@.tree/build/release/bench/serve $@
	rm -rf $@.tree

FROM ?= 0a13809
bench-upgrade: all $B/bench/nation $B/bench/nation_fill-$(FROM) ## upgrade a released store of 8 million; FROM=bee9207 BENCH_ARGS="--people=N --seconds=S"
	bench/upgrade $B build/packs/faceplugin-0.0.1 $(FROM) $(BENCH_ARGS)

bench-misses: all $(NATION_PACK) ## estimate what a search of 8 million misses with each pack; BIOMATCH_DATA and SETS have the pictures
	bench/misses $B $(BIOMATCH_DATA)/faces/lfw_dev build/packs/faceplugin-0.0.1 $(NATION_PACK) \
		--studio $(BIOMATCH_DATA)/faces/london --sets "$(or $(SETS),build/sets)" $(BENCH_ARGS)

bench-audit: $B/bench/audit $B/bench/audit_search ## measure entries and queries of the audit log, and the check of an export; BENCH_ARGS=ENTRIES
	rm -rf $B/bench/log
	$< $B/bench/log $(BENCH_ARGS)
	rm -rf $B/bench/log
	$B/bench/audit_search $B/bench/log $(BENCH_ARGS)
	rm -rf $B/bench/log

bench-smoke: all $(BENCHES:%=$B/bench/%) ## run every benchmark for some seconds, to see that it still works
	bench/smoke
