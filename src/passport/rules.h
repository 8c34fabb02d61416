/* A choice with exceptions by country, as the configuration writes it: "soft" or "default=soft
 * DE=hard". */
#ifndef PASSPORT_RULES_H
#define PASSPORT_RULES_H

#include "biomatch/error.h"

#define RULES_MAX 64u

struct rules {
	int standard;
	struct {
		char country[2];
		unsigned char choice;
	} exceptions[RULES_MAX];
	unsigned n;
};

/*
 * Reads text; its choices are the places of their words in choices, which end with NULL. NULL for
 * text is the standard. BM_EINVAL, with the word that is wrong in wrong.
 */
int rules_parse(const char *text, const char *const *choices, int standard, struct rules *out,
		char wrong[32]) BM_MUST_CHECK;
int rules_for(const struct rules *rules, const char country[3]);

#endif
