/*
 * The private daemon's policy. Its purposes have the office's options about pictures, ages and
 * scores. They lack those by which one call changes the answer to another, such as attempts.
 * tries.c applies that limit to each traveller afterwards.
 */
#ifndef CLI_EVALUATE_RULES_H
#define CLI_EVALUATE_RULES_H

#include <math.h>

#include "side.h"

#define RULES_PEOPLE "people" /* the gallery of references */
#define RULES_STORED "stored" /* the gallery of captures that the purpose would enrol */
#define RULES_NAME   64
/* A capture is crossed with at most this many references. */
#define RULES_STRANGERS POLICY_MAX_CANDIDATES
/* The laxest search. It only finds the crossed pairs that are worth a decision. */
#define RULES_SCREEN_FPIR 0.5

/* Returns how many references that search can cover without getting stricter than the target. */
static inline double rules_count_room(double target_fmr)
{
	return log1p(-RULES_SCREEN_FPIR) / log1p(-target_fmr);
}

enum rules_use {
	RULES_FIRST,  /* the purpose, without the thresholds that `calibration: gallery` raises */
	RULES_SHARED, /* the same without freshness, for a picture that several rows have */
	RULES_COPY,   /* it only finds copies of the reference: it refers the age 0, so uses up
			 nothing */
	RULES_FINAL,  /* the purpose with these thresholds, for a capture that was sent before */
	RULES_HINT,   /* the same as bulk work, whose hints do not depend on the calls before */
	RULES_USES
};

/* A slot is the number of a reference within its subject. It is stored as the encounter's type. */
char *rules_name_slot(unsigned slot, char out[RULES_NAME]);
char *rules_name_play(enum rules_use use, size_t camera_kind, unsigned slot, char out[RULES_NAME]);
/* This purpose judges the template of a capture as strictly as the capture's frames. */
char *rules_name_judge(unsigned frames, unsigned slot, char out[RULES_NAME]);

/*
 * Writes policy.yaml, or prints why not. Until the gallery is full, no purpose compares in it, so
 * the daemon takes no sample of it. Afterwards, a start waits for that sample.
 */
int rules_write(const struct side *side, unsigned slots, bool is_full) BM_MUST_CHECK;

#endif
