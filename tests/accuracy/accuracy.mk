# Measures error rates, and learns the packs, on labelled faces. The Makefile describes each command.

FACES := $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev
FAIRFACE ?= $(dir $(FACES))fairface

# Measurements are of the default pack, unless TEST_PACK names the other.
MEASUREMENTS := accuracy $(addprefix accuracy-,faults morphs cutting people journeys liveness lanes doors import sizes)
MEASURED := $(if $(filter faceplugin,$(TEST_PACK)),build/packs/faceplugin-0.0.1,build/test-packs/sface-1.0.0)
$(MEASUREMENTS): export TEST_PACK := $(or $(TEST_PACK),sface)
$(MEASUREMENTS): $(MEASURED)/manifest.yaml
accuracy-packs accuracy-portraits: build/test-packs/sface-1.0.0/manifest.yaml

build/test-packs/sface-1.0.0/manifest.yaml: FORCE
	./scripts/setup sface

accuracy: all
	rm -f build/accuracy/templates.jsonl
	mkdir -p build/accuracy
	$B/biomatch calibrate $(MEASURED) $(FACES) --templates build/accuracy/templates.jsonl --output build/accuracy
	tests/accuracy/frames.py $(MEASURED) build/accuracy/templates.jsonl
	tests/accuracy/references.py $(MEASURED) build/accuracy/templates.jsonl
	tests/accuracy/quality.py $B $(FACES)
	tests/accuracy/scenes.py $B $(FACES)

accuracy-faults: all
	tests/accuracy/overprints.py $B $(MEASURED) $(FACES)
	rm -rf build/accuracy/faulty
	scripts/faults $(FACES) build/accuracy/faulty 150
	$B/biomatch-calibrate --gate $(MEASURED) $(FACES) build/accuracy/faulty

crowds: all
	tests/accuracy/learn $@ $B $(FACES) $(FAIRFACE)

overprints remainders: all
	tests/accuracy/learn $@ $B $(FACES)

sface: all
	tests/accuracy/learn-sface $B $(FACES) centre recognisability overprints rates remainders

accuracy-packs: all
	tests/accuracy/learn-sface $B $(FACES) compare

accuracy-morphs: all
	rm -f build/accuracy/morphs.shelf*
	TMPDIR=/dev/shm tests/accuracy/morphs.py $B $(dir $(FACES)) $(MORE)

accuracy-portraits: all
	TMPDIR=/dev/shm tests/accuracy/portraits.py $B $(dir $(FACES)) $(MUCT)

accuracy-cutting: all
	TMPDIR=/dev/shm tests/accuracy/cutting.py $B $(dir $(FACES)) "CUHK=$(CUHK)" "MUCT=$(MUCT)" "CLONES=$(CLONES)" "NUMBERS=$(NUMBERS)" "SHEET=$(SHEET)"

accuracy-people: all
	$(if $(and $(CUHK),$(FGNET),$(FIW)),,$(error name the folders, as in "make $@ CUHK=DIR FGNET=DIR FIW=DIR"; see tests/accuracy/people.py))
	rm -f build/accuracy/people.shelf*
	TMPDIR=/dev/shm tests/accuracy/people.py $B $(dir $(FACES)) "$(CUHK)" "$(FGNET)" "$(FIW)" $(or $(NUMBERS),odd) $(PARTS)

accuracy-journeys: all
	TMPDIR=/dev/shm tests/accuracy/journeys.py $B $(dir $(FACES)) "$(or $(SETS),build/sets)" build/accuracy $(PARTS)

# The release that liveness is compared with. `make former` does not optimise, so its builds are too slow.
BEFORE ?= build/accuracy/90de61d

build/accuracy/%/build/release/biomatchd: | all
	mkdir -p build/accuracy/$*/build
	git archive $* | tar -x -C build/accuracy/$*
	cp -r build/uplot build/packs build/accuracy/$*/build/
	$(MAKE) -C build/accuracy/$* MODE=release build/release/biomatch-face
	$(MAKE) -C build/accuracy/$* MODE=release build/release/biomatchd

CLONES ?= build/accuracy/clones

accuracy-liveness: all $(BEFORE)/build/release/biomatchd
	TMPDIR=/dev/shm tests/accuracy/liveness.py $B "$(BEFORE)" "$(CLONES)" $(PARTS)

# Real video comes first. DAEMON_DIR names the programs of another release for it.
VIDEO_PARTS := doorway alike wall webcams held

accuracy-lanes: all $B/bench/serve $B/bench/siblings
ifneq ($(filter $(VIDEO_PARTS),$(or $(PARTS),$(VIDEO_PARTS))),)
	TMPDIR=/dev/shm tests/accuracy/real_lanes.py $B "$(or $(DAEMON_DIR),$B)" "$(CLONES)" $(filter $(VIDEO_PARTS),$(or $(PARTS),$(VIDEO_PARTS)))
endif
ifneq ($(filter-out $(VIDEO_PARTS),$(or $(PARTS),all)),)
	TMPDIR=/dev/shm tests/accuracy/facelanes.py $B $(FACES) $(filter-out $(VIDEO_PARTS),$(PARTS))
endif

accuracy-doors: all
	for others in 0 1980 3000; do echo "$$others others:"; \
		OTHERS=$$others TMPDIR=/dev/shm tests/accuracy/real_door.py $B $(FACES) "$(CLONES)" walkers webcam || exit; done
	TMPDIR=/dev/shm tests/accuracy/real_door.py $B $(FACES) "$(CLONES)" strangers
	TMPDIR=/dev/shm tests/accuracy/strangers.py $B $(FACES) "$(CLONES)"
	TMPDIR=/dev/shm tests/accuracy/small_offices.py $B $(FACES) "$(CLONES)"

accuracy-sizes: all
	TMPDIR=/dev/shm tests/accuracy/small_galleries.py $B $(dir $(FACES)) "$(or $(SETS),build/sets)"
	TMPDIR=/dev/shm tests/accuracy/growing.py $B $(dir $(FACES))

accuracy-import: all
	TMPDIR=/dev/shm tests/accuracy/import_copies.py $B $(FACES)/../london "$(CLONES)"

accuracy-commissioning: all
	$(if $(NUAA),,$(error name the folder, as in "make $@ NUAA=DIR"; see tests/accuracy/commissioning.py))
	tests/accuracy/commissioning.py $B "$(NUAA)"
