.PHONY: bench-pictures
bench-pictures: $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-packs) $(NATION_PACK) $(PEERS)/installed-opencv ## a phone's turned and large photographs, and what a portrait adds to an enrolment; BENCH_ARGS=--help
	bench/pictures $B $(NATION_PACK) --peer=$(PEERS)/bin/python $(BENCH_ARGS)
