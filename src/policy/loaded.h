/*
 * The module's own view of a policy: what load.c makes and policy.c asks.
 */
#ifndef POLICY_LOADED_H
#define POLICY_LOADED_H

#include <stdio.h>

#include "base/conf/yaml.h"
#include "base/id_rule.h"
#include "biomatch/arena.h"
#include "hours.h"
#include "policy.h"

/* One member of a set of operations, or of kinds of cases: BIT(VERIFY), BIT(CASE_REFER). */
#define BIT(name) (UINT64_C(1) << POLICY_##name)

/* Endpoints of one class and supplier at one site. */
struct estate_group {
	const char *site, *class, *supplier; /* the last is "" where none is named */
	uint64_t first, count;               /* of their numbers */
	int64_t from_ms, until_ms;           /* when they are in service */
	uint64_t *retired;                   /* numbers that are no longer */
	size_t n_retired;
	const struct yaml_value *at, *retired_at;
	struct face_region region; /* of the traveller in their pictures */
	const char *camera;        /* the kind of their cameras; "" if none is named */
	bool judges_liveness;
	bool any_site; /* its numbers also hold at the other sites of the estate */
};

/* An entry of the option `galleries` (gallery.yaml). */
struct gallery_rules {
	/* The options that a purpose can have, too. The kinds find all fields from this address. */
	struct policy_purpose rules;
	const char *name, *standing; /* the latter is NULL unless it is stated */
	const char *pattern, *ignore;
	unsigned letter_case;
	struct id_rule id_rule; /* made of these three */
	uint64_t erase_rank, reserve_ms;
	bool new_documents;
	const struct yaml_value *map;
};

struct gallery_mention {
	const char *name;
	const struct gallery_rules *rules; /* NULL if a purpose names the gallery here */
};

struct policy {
	struct yaml_tree *tree; /* all texts */
	struct arena arena;     /* all arrays */
	const char *version, *deployment;
	struct policy_purpose *purposes;
	size_t n_purposes;
	struct gallery_rules *galleries;
	size_t n_galleries;
	/* The galleries that have rules or that purposes read, by name. A name may be repeated. */
	struct gallery_mention *mentions;
	size_t n_mentions;
	const struct gallery_rules **by_standing; /* all rules; of one standing, as in the file */
	struct estate_group *groups;              /* none: every site, class and number */
	size_t n_groups;
	struct estate_entry *entries; /* estate_index.c */
	size_t n_entries;
	struct opening opening;
	uint64_t keep_audit_ms;
	double smallest_fmr;            /* of the pack that it was loaded with; 0 without one */
	const struct yaml_value *ranks; /* the first entry of that mapping; NULL for none */
};

/* As policies write them. */
extern const char *const policy_operation_names[POLICY_OPERATIONS];

/* Returns whether a list has this name, or "*". */
bool policy_lists(const char *const *list, size_t n, const char *name);
/* Returns whether a purpose is for endpoints of this class and supplier. */
bool policy_is_for(const struct policy_purpose *purpose, const char *class, const char *supplier);
/* BM_EINVAL unless s is 1 to max bytes of a-z A-Z 0-9 '-' '_' '.'. */
int policy_check_name(const char *s, size_t len, size_t max) BM_MUST_CHECK;

/*
 * Appends a line "file:line: reason" to a message of POLICY_MESSAGE_LEN bytes, and returns
 * BM_ECONF. The reason names the allowed forms. It must not guess a value, or advise to remove a
 * wrong value: people follow such advice, also if it allows more than they meant.
 */
int policy_fail(const struct policy *policy, const struct yaml_value *at, char *message,
		const char *format, ...) __attribute__((format(printf, 4, 5))) BM_MUST_CHECK;

/* Fails like policy_fail if the key of v is misspelt, else returns 0. owner is as in "a gallery".
 */
int policy_refuse_misspelt(const struct policy *policy, const struct yaml_value *v, char *message,
			   const char *owner, const char *const *keys) BM_MUST_CHECK;

/* Joins the results of two independent checks. A lack of memory outranks a fault. */
static inline int policy_worse(int earlier, int later)
{
	return earlier && later != BM_ENOMEM ? earlier : later;
}

static inline bool policy_stops_attacks(const struct policy_purpose *p)
{
	return p->pad == POLICY_PAD_REFER || p->pad == POLICY_PAD_REJECT;
}

/* Reads the list of groups, whose arrays come from the policy's arena. */
int estate_load(struct policy *policy, const struct yaml_value *list, char *message) BM_MUST_CHECK;
/* Prepares the searches below, once the groups are loaded. */
int estate_index(struct policy *policy) BM_MUST_CHECK;
/* In place of a site, these search the groups of all sites, and the groups with any_site. */
#define ESTATE_ALL_SITES "/all"
#define ESTATE_ANY_SITE  "/any"
struct estate_search {
	const struct policy *policy;
	const char *site, *class;
	uint64_t first;
	size_t at;
};
/* Searches the groups of a site and class with a number from first to last, retired or not. */
struct estate_search estate_search(const struct policy *policy, const char *site, const char *class,
				   uint64_t first, uint64_t last);
/* Returns them in no particular order, and then NULL. */
const struct estate_group *estate_next(struct estate_search *search);
/* Counts the endpoints of a site and class, on whichever days. Each group has at least one. */
uint64_t estate_count_post(const struct policy *policy, const char *site, const char *class);
/* Returns the policy's copy of a site's name, or NULL if the estate has no such site. */
const char *estate_own_site(const struct policy *policy, const char *site);
/* The estate must have endpoints of every class and supplier that a purpose names. */
int estate_check(const struct policy *policy, char *message) BM_MUST_CHECK;
/* Returns the site that lists an endpoint: its own, or that of its group with any_site. */
const char *estate_home(const struct policy *policy, const struct policy_endpoint *peer);
/* Returns whether the group has this number, on whichever days, and has not retired it. */
bool estate_lists(const struct estate_group *group, uint64_t number);
/* Returns whether people wait for the group's decisions, and it does not run the service. */
bool estate_serves(const struct policy *policy, const struct estate_group *group);
/* Counts the endpoints in service that a purpose is for. It may be another policy's purpose. */
struct estate_users {
	uint64_t all;
	uint64_t serving; /* those of them that get decisions under it, and are no administrators */
};
struct estate_users estate_count_users(const struct policy *policy,
				       const struct policy_purpose *purpose);
/* The group of an endpoint that is in service now; NULL where there is none. */
const struct estate_group *estate_find(const struct policy *policy,
				       const struct policy_endpoint *peer);

int ranks_load(struct policy *policy, const struct yaml_value *map, char *message) BM_MUST_CHECK;
/* Writes a line for each title whose rank differs. */
void ranks_compare(const struct policy *from, const struct policy *to, FILE *out);

#endif
