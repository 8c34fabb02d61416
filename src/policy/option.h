/*
 * The options of a purpose and of a gallery: the tables from purpose.yaml and gallery.yaml, by
 * which they are loaded, described and reviewed.
 */
#ifndef POLICY_OPTION_H
#define POLICY_OPTION_H

#include "loaded.h"

struct policy_loader {
	struct policy *policy;
	const struct pack *pack;
	char *message; /* POLICY_MESSAGE_LEN bytes, with the faults so far */
};

#define POLICY_FAIL(l, at, ...) policy_fail((l)->policy, at, (l)->message, __VA_ARGS__)

#define POLICY_MISSPELT(l, v, owner, ...)                                                          \
	policy_refuse_misspelt((l)->policy, v, (l)->message, owner,                                \
			       (const char *const[]){__VA_ARGS__, NULL})

/* load.c: reads the policy's tree. The caller releases the policy's arena, also after a failure. */
int policy_load(struct policy_loader *l) BM_MUST_CHECK;
/* review.c: appends the faults of policy_check_possible. The policy may be loaded in part. */
int policy_review_further(const struct policy *policy, char *message) BM_MUST_CHECK;
/* defaults.c */
void policy_fill_defaults(const struct yaml_value *map, struct policy_purpose *p);
/* Those defaults that depend on other purposes. */
void policy_fill_joint_defaults(struct policy *policy);

/* targets.c: the calibration's sample must support what the purpose promises. */
int policy_check_targets(struct policy_loader *l, const struct yaml_value *map,
			 const struct policy_purpose *p) BM_MUST_CHECK;

/* The column `doubt` of the tables. */
#define POLICY_MAX_DOUBTS 2
struct policy_doubt {
	enum {
		POLICY_DOUBT_NONE,
		POLICY_DOUBT_RATE,
		POLICY_DOUBT_TIME,
		POLICY_DOUBT_REPLACED,
		POLICY_DOUBT_GALLERY,
	} test;
	const char *part; /* a key inside the option, or NULL */
	double limit;     /* the highest usual rate, or the shortest usual time in ms */
};

struct policy_option {
	const char *key;
	const char *words; /* NULL: it is not described */
	bool is_quiet;     /* not described at its default */
	bool is_grave;     /* a review lists its change before others */
	bool has_times;
	const struct policy_kind *kind;
	size_t at, size;    /* of its field in struct policy_purpose or gallery_rules */
	size_t count_at;    /* of a list's length */
	double least, most; /* a time in ms */
	const char *choices[8];
	const char *allowed;  /* the range or the choices, for messages */
	const char *unset;    /* what an empty or zero value means */
	uint64_t used_by;     /* refused without one of these operations */
	uint64_t required_by; /* missing is refused with one of these */
	const char *share_of; /* what a rate counts, as in "stranger"; or NULL */
	struct policy_doubt doubts[POLICY_MAX_DOUBTS];
};

struct policy_kind {
	int (*load)(struct policy_loader *l, const struct policy_option *o,
		    const struct yaml_value *v, struct policy_purpose *p);
	/* In words, on one line. false, with nothing written, where it is unset. */
	bool (*put)(const struct policy_option *o, const struct policy_purpose *p, FILE *out);
};

/* Each ends with a row without a key. */
extern const struct policy_option policy_options[], policy_gallery_options[];
/* The keys of the latter, for messages. */
extern const char policy_gallery_keys[];
extern const struct policy_purpose policy_purpose_default;

/* kinds.c: for any field of their type. */
extern const struct policy_kind policy_kind_name, policy_kind_text, policy_kind_names,
	policy_kind_rate, policy_kind_number, policy_kind_count, policy_kind_time, policy_kind_flag,
	policy_kind_keep, policy_kind_choice, policy_kind_characters;
/* special.c, cases.c, pad_thresholds.c and reference_ages.c: for one option each. */
extern const struct policy_kind policy_kind_operations, policy_kind_types, policy_kind_attempts,
	policy_kind_quality, policy_kind_cases, policy_kind_languages, policy_kind_pad_thresholds,
	policy_kind_reference_ages, policy_kind_searches;

/* Returns NULL if a purpose has no such option. */
const struct policy_option *policy_find_option(const char *key);
/* misspelt.c: returns the key in one of these two tables that was probably meant, or NULL. */
const char *policy_find_misspelt_option(const char *key, const struct policy_option *options);
/* Fails for a key that the table lacks. owner is as in "a gallery". */
int policy_refuse_option(struct policy_loader *l, const struct yaml_value *v, const char *owner,
			 const struct policy_option *options) BM_MUST_CHECK;

/* galleries.c: the galleries' rules, which are loaded after the purposes. map may be NULL. */
int policy_load_galleries(struct policy_loader *l, const struct yaml_value *map) BM_MUST_CHECK;
/* Returns all zeros, with no name, if the gallery has no entry. */
const struct gallery_rules *policy_gallery_rules(const struct policy *policy, const char *name);

/* morphs.c: the option, and what it needs of the others once all are loaded. */
extern const struct policy_kind policy_kind_morphs;
int policy_check_morphs(struct policy_loader *l, const struct yaml_value *map,
			const struct policy_purpose *p) BM_MUST_CHECK;

int policy_read_name(struct policy_loader *l, const struct yaml_value *v,
		     const char **out) BM_MUST_CHECK;
int policy_read_count(struct policy_loader *l, const struct yaml_value *v, uint64_t min,
		      uint64_t max, uint64_t *out) BM_MUST_CHECK;
int policy_read_time(struct policy_loader *l, const struct yaml_value *v, uint64_t min_ms,
		     uint64_t max_ms, uint64_t *out) BM_MUST_CHECK;
/* Fails for a time that may be meant in months, and is written with a bare `m`. */
int policy_refuse_months(struct policy_loader *l, const struct yaml_value *v) BM_MUST_CHECK;
/* Reads true, false or portrait. */
int policy_read_keep(struct policy_loader *l, const struct yaml_value *v,
		     enum policy_keep *out) BM_MUST_CHECK;
bool policy_put_names(const struct policy_option *o, const struct policy_purpose *p, FILE *out);
bool policy_put_choice(const struct policy_option *o, const struct policy_purpose *p, FILE *out);
/* As in "90m". */
void policy_put_ms(uint64_t ms, FILE *out);
/* The names of the bits that are set, with commas. */
void policy_put_set(uint64_t set, const char *const *names, FILE *out);

#endif
