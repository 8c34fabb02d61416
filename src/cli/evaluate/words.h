/* Decisions, labels and numbers, as other systems and spreadsheets spell them. */
#ifndef CLI_EVALUATE_WORDS_H
#define CLI_EVALUATE_WORDS_H

#include "cli/cli.h"

enum word { WORD_NONE, WORD_UNKNOWN, WORD_NO, WORD_YES };

/* Returns whether a former system's decision let the person through. */
enum word words_passed(const char *text, const struct options *options);
/* Returns whether a label marks an impostor. A plain "yes" does so if yes_is_impostor. */
enum word words_impostor(const char *text, bool yes_is_impostor);
/* Reads a number with a decimal point or comma. */
bool words_number(const char *text, double *out);

static inline uint64_t words_checksum(const char *text)
{
	return bytes_checksum(text, strlen(text));
}

#endif
