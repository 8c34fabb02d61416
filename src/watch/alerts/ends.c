#include "ends.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"

const struct ends_kind ends_kinds[ENDS_KINDS] = {
	[ENDS_SERVER] = {"server", "the server's certificate", "no endpoint can connect",
			 "biomatch renew", ENDS_NOTICE_DAYS, 0.2, false},
	/* Every endpoint has to learn of the next CA. */
	[ENDS_CA] =
		{"ca", "a CA in", "all its certificates are refused",
		 "biomatch cert ca pki/next --signer=pki/ca  # the runbook has the further steps",
		 365, 0.2, false},
	[ENDS_ENDPOINT] =
		{"endpoint", "the certificate of", "that machine cannot connect",
		 "biomatch cert renew  # beside the CA; then on that machine: biomatch cert "
		 "fetch --all",
		 ENDS_NOTICE_DAYS, 0.2, true},
	[ENDS_PERSON] =
		{"person", "the personal certificate", "its holder cannot sign in",
		 "biomatch cert officers officers.csv officers  # or for one: biomatch renew FILE",
		 ENDS_NOTICE_DAYS, 0.2, true},
	[ENDS_POSTGRESQL] = {"postgresql", "PostgreSQL's certificate",
			     "a node that loses its connection stores nothing",
			     "pg_ctl reload  # after you have replaced the certificate's file",
			     ENDS_NOTICE_DAYS, 0.2, false},
	[ENDS_PROVIDER] =
		{"provider", "the OpenID provider's last CA in", "no officer can sign in",
		 "systemctl restart biomatchd  # after you have added its next CA to the file",
		 ENDS_NOTICE_DAYS, 0.2, false},
	/* A CA may publish its next list only shortly before that end. */
	[ENDS_REVOCATIONS] =
		{"revocations", "the revocation list",
		 "endpoints that are revoked later can still connect",
		 "mv NEW.crl FILE  # with the CA's new list; for pki/ca.crl: biomatch cert renew",
		 ENDS_NOTICE_DAYS, 0.1, false},
	[ENDS_PASSPORT_CA] =
		{"passport_ca", "the last CSCA certificate of",
		 "that state's passports get SIGNER_EXPIRED",
		 "biomatch csca import FILE... --out=DIR  # with the latest master lists",
		 ENDS_NOTICE_DAYS, 0.2, true},
	/* The usual list of 90 days gets a month's notice. */
	[ENDS_PASSPORT_LIST] =
		{"passport_list", "the passports' revocation list of",
		 "that state's passports get REVOCATION_UNKNOWN or REVOCATION_UNCHECKED",
		 "biomatch csca import FILE... --out=DIR  # with the state's latest list",
		 ENDS_NOTICE_DAYS, 0.35, false},
	[ENDS_ESTATE] =
		{"estate", "the estate's group", "its endpoints are refused",
		 "biomatch reload  # after you have changed its `until`, unless it is meant to end",
		 ENDS_NOTICE_DAYS, 0.2, false},
	/* The notice is that of the alert BiomatchRoomEnds. */
	[ENDS_ROOM] =
		{"room", "the room for the", "nothing more is stored there",
		 "biomatch reload  # after you have raised store.map_size; or enlarge the disk", 35,
		 0.2, false},
};

static struct ends_line *ends_find(struct ends *list, enum ends_what what, const char *group)
{
	for (struct ends_line *line = list->lines; line < list->lines + list->n; line++) {
		if (line->what == what && !strcmp(line->group, group))
			return line;
	}
	return NULL;
}

/* The last lines are reserved, one for each kind. */
static struct ends_line *ends_get(struct ends *list, enum ends_what what, const char *group)
{
	struct ends_line *line = ends_find(list, what, group);

	if (!line && list->n >= ENDS_MAX - ENDS_KINDS) {
		group = "";
		line = ends_find(list, what, group);
	}
	if (!line) {
		line = &list->lines[list->n++];
		*line = (struct ends_line){.what = what, .ends_ms = INT64_MAX};
		snprintf(line->group, sizeof(line->group), "%s", group);
	}
	return line;
}

static int64_t ends_notice_ms(const struct ends_thing *thing)
{
	const struct ends_kind *kind = &ends_kinds[thing->what];
	const int64_t most_ms = kind->days * CLOCK_DAY_MS;
	const int64_t share_ms = (int64_t)(kind->share * (double)thing->lifetime_ms);

	return thing->lifetime_ms > 0 ? MIN(most_ms, share_ms) : most_ms;
}

void ends_add(struct ends *list, const struct ends_thing *thing)
{
	const int64_t notice_ms = ends_notice_ms(thing);
	struct ends_line *line;
	int64_t left_ms;
	bool is_due;

	if (thing->ends_ms <= 0)
		return;
	left_ms = thing->ends_ms - list->now_ms;
	if (ends_kinds[thing->what].lapses && left_ms < -notice_ms)
		return;
	is_due = left_ms < notice_ms;
	line = ends_get(list, thing->what, thing->group ?: "");
	if (is_due == (line->due > 0) ? thing->ends_ms < line->ends_ms : is_due) {
		line->ends_ms = thing->ends_ms;
		snprintf(line->name, sizeof(line->name), "%s", thing->name);
	}
	line->count++;
	line->due += is_due;
	line->urgent += thing->stops_travellers &&
			left_ms < MIN(ENDS_URGENT_DAYS * CLOCK_DAY_MS, notice_ms / 4);
}

static int ends_compare(const void *one, const void *other)
{
	const struct ends_line *a = one, *b = other;

	if (!a->due != !b->due)
		return a->due ? -1 : 1;
	if (a->what != b->what && a->ends_ms / CLOCK_DAY_MS == b->ends_ms / CLOCK_DAY_MS)
		return a->what < b->what ? -1 : 1;
	return (a->ends_ms > b->ends_ms) - (a->ends_ms < b->ends_ms) ?: strcmp(a->name, b->name);
}

void ends_sort(struct ends *list)
{
	qsort(list->lines, list->n, sizeof(*list->lines), ends_compare);
}
