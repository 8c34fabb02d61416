/*
 * The rules of rules.yaml that the daemon judges itself.
 */
#ifndef WATCH_ALERTS_RULES_H
#define WATCH_ALERTS_RULES_H

#include "history.h"

#define RULE_MAX_BY 3

enum rule_test {
	RULE_ABOVE,      /* the value is above the limit */
	RULE_AT_LEAST,   /* the limit or more */
	RULE_BELOW,      /* less than the limit */
	RULE_ENDS,       /* a Unix time is less than this many seconds away */
	RULE_P99_ABOVE,  /* the histogram's 99th percentile is above the limit */
	RULE_UNEXPECTED, /* more than a Poisson count of this expectation explains */
};

struct rule {
	const char *name, *summary;
	bool critical;
	unsigned for_s;              /* how long it must hold before the alert fires */
	struct selector what, per;   /* the value: what, or what / per */
	const char *by[RULE_MAX_BY]; /* labels that each have an alert of their own */
	unsigned window_s;           /* counters: their growth in it; 0 for the newest value */
	enum rule_test test;
	double limit, least; /* least: what alone has to be above this, too */
	double share;        /* RULE_ENDS: if `per` is set, the limit is at most this share of it */
	/* Lists "one|another": the reasons of /readyz whose cause it names, and the alerts that it
	 * follows from. */
	const char *reasons, *follows;
};

extern const struct rule rules[];
extern const size_t n_rules;

#endif
