/* Whether strangers stay within the purpose's target, in all rows and in each group. */
#ifndef CLI_EVALUATE_VERDICT_H
#define CLI_EVALUATE_VERDICT_H

#include "evaluation.h"

/* From good to bad. A further false match never lowers the level. */
enum verdict_level { VERDICT_HOLDS, VERDICT_OPEN, VERDICT_MISSED };

struct verdict {
	enum verdict_level level;
	char text[500]; /* it has text from the list */
};

enum verdict_level verdict_judge(const struct rates_figure *strangers, double target);
/* Returns the word for JSON. */
const char *verdict_name(enum verdict_level level);
/* Judges the rows as the list labels them. If a group misses the target, so does the side. */
struct verdict verdict_of_side(const struct evaluation *e, size_t side);

#endif
