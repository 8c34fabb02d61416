/*
 * The answers that had not_stored, under keyed digests of their requests. They hold no picture,
 * template, score or id. The memory has a fixed size, and is lost when the daemon ends.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_REGISTER_UNSTORED_H
#define SERVICE_REGISTER_UNSTORED_H

#include "base/clock.h"
#include "service/matching/decide/compare.h"
#include "store/audit/audit.h"

/* These take 40 MiB, which a daemon touches only as it fills them. */
#define UNSTORED_ANSWERS (1u << 19)
/* An answer outlasts the longest extension of an outage. */
#define UNSTORED_LIFE_NS (CLOCK_DAY_S * CLOCK_NS_PER_SEC)

struct unstored;

/* Keys must be evenly spread. */
struct unstored_key {
	uint64_t words[2];
};

/* The parts of an EnrolResponse that a counter acts on. The numbers are those of its enums. */
struct unstored_answer {
	struct audit_receipt receipt;
	uint8_t reason, hint;
	struct {
		uint8_t step, hint, attempts_left;
	} next;
	struct compare_summary comparison;
	struct {
		uint8_t result, finding; /* result is 0 without a chip */
	} document;
};

int unstored_open(struct unstored **out) BM_MUST_CHECK;
void unstored_close(struct unstored *all);

/* Returns false, and changes nothing, if the key has an answer. It may replace another key. */
bool unstored_add(struct unstored *all, struct unstored_key key,
		  const struct unstored_answer *answer, int64_t now_ns);
bool unstored_find(struct unstored *all, struct unstored_key key, int64_t now_ns,
		   struct unstored_answer *out);
void unstored_forget(struct unstored *all, struct unstored_key key, int64_t now_ns);

#endif
