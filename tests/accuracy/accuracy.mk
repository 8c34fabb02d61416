# Measures error rates, and learns the packs, on labelled faces. The Makefile describes each command.

FACES := $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev
FAIRFACE ?= $(dir $(FACES))fairface

accuracy: all
	rm -rf build/accuracy/templates.jsonl build/accuracy/faulty
	mkdir -p build/accuracy
	scripts/faults $(FACES) build/accuracy/faulty 150
	$B/biomatch-calibrate --gate build/packs/faceplugin-0.0.1 $(FACES) \
		build/accuracy/faulty
	$B/biomatch calibrate build/packs/faceplugin-0.0.1 $(FACES) \
		--templates build/accuracy/templates.jsonl --output build/accuracy
	/usr/bin/python3 tests/accuracy/frames.py build/packs/faceplugin-0.0.1 build/accuracy/templates.jsonl
	/usr/bin/python3 -B tests/accuracy/references.py build/packs/faceplugin-0.0.1 build/accuracy/templates.jsonl
	/usr/bin/python3 -B tests/accuracy/quality.py $B $(FACES)
	/usr/bin/python3 -B tests/accuracy/scenes.py $B $(FACES)

crowds: all
	tests/accuracy/learn $@ $B $(FACES) $(FAIRFACE)

overprints: all
	tests/accuracy/learn $@ $B $(FACES)

remainders: all
	tests/accuracy/learn $@ $B $(FACES)

sface: all
	tests/accuracy/learn-sface $B $(FACES) centre recognisability overprints rates remainders

accuracy-packs: all
	tests/accuracy/learn-sface $B $(FACES) compare

accuracy-morphs: all
	rm -f build/accuracy/morphs.shelf*
	TMPDIR=/dev/shm tests/accuracy/morphs.py $B $(dir $(FACES)) $(MORE)

accuracy-portraits: all
	./scripts/setup sface
	TMPDIR=/dev/shm tests/accuracy/portraits.py $B $(dir $(FACES)) $(MUCT)

accuracy-people: all
	$(if $(and $(CUHK),$(FGNET),$(FIW)),,$(error name the folders, as in "make $@ CUHK=DIR FGNET=DIR FIW=DIR"; see tests/accuracy/people.py))
	rm -f build/accuracy/people.shelf*
	TMPDIR=/dev/shm tests/accuracy/people.py $B $(dir $(FACES)) "$(CUHK)" "$(FGNET)" "$(FIW)" $(or $(NUMBERS),odd) $(PARTS)

accuracy-journeys: all
	./scripts/setup sface
	TMPDIR=/dev/shm tests/accuracy/journeys.py $B $(dir $(FACES)) "$(or $(SETS),build/sets)" build/accuracy $(PARTS)

accuracy-liveness: all
	$(if $(and $(MSU),$(NUAA)),,$(error name the folders, as in "make $@ MSU=DIR NUAA=DIR"; see tests/accuracy/liveness.py))
	tests/accuracy/liveness.py $B "$(MSU)" "$(NUAA)"

accuracy-lanes: all $B/bench/serve $B/bench/siblings
	TMPDIR=/dev/shm tests/accuracy/facelanes.py $B $(FACES) $(PARTS)
