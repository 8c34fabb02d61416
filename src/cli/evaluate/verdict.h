/* Whether strangers stay within the purpose's target, and the whole result in a few sentences. */
#ifndef CLI_EVALUATE_VERDICT_H
#define CLI_EVALUATE_VERDICT_H

#include "evaluation.h"

/* From good to bad. A further false match never lowers the level. */
enum verdict_level { VERDICT_HOLDS, VERDICT_OPEN, VERDICT_MISSED };

struct verdict {
	enum verdict_level level;
	char text[500]; /* it has text from the list */
};

/* Each side has sentences on impostors (two), strangers (two) and travellers. */
#define SUMMARY_LINES (5 * SIDES)

/* The gravest sentence is the first. An impostor who got through is graver than anything else. */
struct summary {
	enum verdict_level level; /* of the first sentence */
	char lines[SUMMARY_LINES][sizeof(((struct verdict *)0)->text) + 32];
	size_t n;
};

enum verdict_level verdict_judge(const struct rates_figure *strangers, double target);
/* Returns the word for JSON. */
const char *verdict_name(enum verdict_level level);
/* Judges the rows as the list labels them. If a group misses the target, so does the side. */
struct verdict verdict_of_side(const struct evaluation *e, size_t side);
/*
 * Returns about how many people would settle an open verdict if strangers kept matching at this
 * rate, or 0 if a million would not. The figure is of `listed` people, and its interval shows how
 * much each of them tells.
 */
uint64_t verdict_count_needed(const struct rates_figure *strangers, uint64_t listed, double target);

/* summary.c */
void summary_make(const struct evaluation *e, struct summary *out);

#endif
