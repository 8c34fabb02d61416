/*
 * Policy: which endpoint may do what, under which purpose, how strictly. What no
 * purpose allows is denied.
 *
 * Thread: a policy is immutable once open; any thread.
 * Errors: BM_ECONF with file, line and reason in the message; BM_EPEER,
 * BM_EPURPOSE, BM_EDENIED from policy_decide.
 * Owns: all strings, until policy_close.
 */
#ifndef POLICY_POLICY_H
#define POLICY_POLICY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/batch/batch.h"
#include "base/bytes.h"
#include "biomatch/error.h"
#include "face/pack/pack.h"
#include "face/quality/quality.h"
#include "face/quality/region.h"
#include "operations.gen.h"
#include "purpose.gen.h"

/* A message has a line for each fault. This text separates them. */
#define POLICY_NEXT_FAULT  "\n  "
#define POLICY_MESSAGE_LEN 65536
/* The most attempts that a window may allow, and the longest window. */
#define POLICY_MAX_ATTEMPTS  1000
#define POLICY_MAX_WINDOW_MS (UINT64_C(7) * 24 * 3600 * 1000)
/* The default search_fmr. tests/accuracy/README.md has the figures by which it was chosen. */
#define POLICY_FLOOR_FMR 0.000002
/* With fewer people in its sample, a gallery is small, and is compared more strictly. */
#define POLICY_SMALL_GALLERY 300
/* The longest time that a case may be kept. */
#define POLICY_MAX_CASE_MS (UINT64_C(36525) * 24 * 3600 * 1000)

/* The name used in policy files: "verify", "compare", ... */
const char *policy_operation_name(enum policy_operation operation);
/* The operation of this name; BM_EINVAL. */
int policy_operation_parse(const char *name, enum policy_operation *out) BM_MUST_CHECK;

/* An endpoint, from its certificate: biomatch://deployment/site/class/number. */
struct policy_endpoint {
	char deployment[64], site[64], class[64], number[32];
};
/* BM_EPEER for anything else. Parts are 1 or more of a-z A-Z 0-9 '-' '_' '.'. */
int policy_endpoint_parse(const char *uri, struct policy_endpoint *out) BM_MUST_CHECK;

/* What happens where a face does not look live. */
enum policy_pad {
	POLICY_PAD_OFF,    /* nobody looks */
	POLICY_PAD_REFER,  /* REFER: an officer looks */
	POLICY_PAD_REJECT, /* the call fails: BM_EATTACK */
	POLICY_PAD_RECORD, /* it is recorded, and changes no decision */
};

/* The least liveness at some endpoints. */
struct policy_pad_threshold {
	const char *class, *supplier; /* NULL for any */
	double threshold;
};
struct policy_pad_thresholds {
	const struct policy_pad_threshold *list;
	size_t n;
};

/* What is stored of a picture. */
enum policy_keep { POLICY_KEEP_NOTHING, POLICY_KEEP_FILE, POLICY_KEEP_PORTRAIT };

/* What opens a case for an officer. */
enum policy_case {
	POLICY_CASE_REFER,        /* Verify is referred, for any reason */
	POLICY_CASE_UNCERTAIN,    /* only for its score; or an application under morphs */
	POLICY_CASE_DUPLICATE,    /* Enrol finds somebody */
	POLICY_CASE_FACES_DIFFER, /* a subject is to get the face of another person */
	POLICY_CASE_DEAD_END,     /* another capture cannot help an applicant */
	POLICY_CASE_KINDS
};
struct policy_cases {
	uint32_t open;               /* 1 << enum policy_case; 0 for none */
	uint64_t within_ms, keep_ms; /* to decide it; until it is erased */
	unsigned min_rank;           /* of the officer; 0 for any */
	bool states_second_officer;
	uint32_t second_officer; /* as open: the kinds on which two officers have to agree */
	uint64_t refer_ms; /* how long an adverse finding refers the subject; 0 for not at all */
	enum policy_keep keep_image;
};

/* The search for a second person in photographs that applicants bring. */
struct policy_morphs {
	const char *gallery;   /* NULL for no search */
	double bpcer;          /* the share of honest applicants who may be referred */
	uint64_t gallery_size; /* references that it was checked for */
};

/* What turns target_fpir into a threshold. */
enum policy_calibration {
	POLICY_CALIBRATION_PACK,         /* that of the model pack */
	POLICY_CALIBRATION_GALLERY,      /* what was measured on the gallery, where it was */
	POLICY_CALIBRATION_EXTRAPOLATED, /* the same, also for rates that were not measured */
};

/* When a write searches for the same face under another name. */
enum policy_duplicate_check {
	POLICY_CHECK_ON_REQUEST,
	POLICY_CHECK_NEW_SUBJECTS,
	POLICY_CHECK_ALWAYS,
};

/* The languages that hints are written in, as BCP 47 names them. The first ones are the default. */
#define POLICY_LANGUAGES         9
#define POLICY_DEFAULT_LANGUAGES 3
extern const char *const policy_languages[POLICY_LANGUAGES];
/* The place of a language among them; POLICY_LANGUAGES for another. */
size_t policy_language(const char *name);

/* What one purpose allows. A rate that it has no use for is 0. */
#define POLICY_MAX_AGE_STEPS 8

/* How old a reference may be, by the person's age at its capture. Both rise from step to step. */
struct policy_reference_ages {
	unsigned n; /* 0 for no limit; otherwise the first step is from the age of 0 */
	struct policy_age_step {
		unsigned from;
		unsigned
			years; /* of the calendar, if the limit was written in years; otherwise 0 */
		uint64_t ms;
	} steps[POLICY_MAX_AGE_STEPS];
};

/* Where a purpose's faces come from. A purpose that takes none has files. */
enum policy_pictures {
	POLICY_PICTURES_UNATTENDED,
	POLICY_PICTURES_ATTENDED,
	POLICY_PICTURES_FILES,
};

enum policy_identify_for { POLICY_FOR_ADMISSION, POLICY_FOR_DUPLICATES };

struct policy_purpose {
	const char *name;
	const char *legal_basis;
	const char *const *classes; /* endpoint classes; "*" for every one */
	size_t n_classes;
	const char *const *suppliers; /* of endpoints; every one where there are none */
	size_t n_suppliers;
	const char *const *galleries; /* "*" for every one */
	size_t n_galleries;
	uint64_t operations;   /* 1 << enum policy_operation */
	double target_fmr;     /* of comparisons; the loosest one in a search for a name */
	double search_fmr;     /* a stricter floor of Identify and Walk; 0 for none */
	double refer_fmr;      /* scores between the two are referred; 0 for none */
	double target_fpir;    /* Identify and its like and the duplicate check, over all references
				  searched */
	uint64_t gallery_size; /* references that target_fpir was checked for; 0 if not stated */
	enum policy_calibration calibration;
	bool without_neighbours; /* no sample of people corrects its scores */
	unsigned max_candidates;
	unsigned max_frames;     /* of one probe */
	unsigned max_references; /* of the subject, that Verify compares with */
	bool fuse_references;    /* into one; else the best of them decides */
	const char *const
		*reference_types; /* encounter types that count; all where there are none */
	size_t n_reference_types;
	unsigned min_age; /* in years; 0 for none */
	struct policy_reference_ages max_reference_age;
	/* Of an endpoint on a subject without a match, in a window; a limit of 0 is none. */
	struct {
		unsigned limit;
		uint64_t window_ms;
		uint64_t operations; /* see policy_limits_attempts */
		bool by_endpoint;    /* each counts for itself */
	} attempts;
	/* Searches for one face at one endpoint without a match; a limit of 0 is none. */
	struct {
		unsigned limit;
		uint64_t window_ms;
	} searches;
	bool records_refused;        /* a refused face is searched for its audit entry */
	uint64_t retention_ms;       /* what it enrols expires so long after capture; 0 for never */
	bool supersede;              /* what it enrols replaces the subject's others of its type */
	enum policy_keep keep_image; /* the picture is kept with what it enrols */
	bool stores_other_face;      /* a further face is stored although it does not match */
	bool enrols_matched;         /* by `pictures`: only a face that has matched a document */
	enum policy_duplicate_check duplicate_check;
	struct policy_cases cases;
	struct policy_morphs morphs;
	bool raw_scores;
	/* A capture shows nobody else: any further usable face is refused, however small. */
	bool one_face;
	bool stops_early;  /* Verify reads frames only until one is clear */
	bool count_groups; /* of people, where callers state them: for error rates */
	/* Searches look at sign bits first: faster, a mate missed once in 1e8. */
	bool fast_search;
	enum batch_priority priority;
	enum policy_pad pad;  /* of live captures and pictures to be enrolled */
	double pad_threshold; /* a liveness below it is an attack; see policy_cameras_of */
	double pad_bpcer;     /* in its place: the share of honest captures that are below it */
	struct policy_pad_thresholds pad_thresholds;
	double pad_room;     /* the least face_report.room at which liveness is judged */
	bool fresh_captures; /* by `pictures`: stored pictures are referred */
	uint64_t capture_lifetime_ms, retry_within_ms;
	struct quality min_quality; /* of live captures and pictures to be enrolled */
	bool compares_poor;         /* pictures, instead of referring them */
	bool portrait;              /* photographs are held to quality_portrait */
	bool expected_only;         /* no search covers a whole gallery */
	uint64_t list_retention_ms; /* the longest that a list of expected travellers is kept */
	uint64_t decide_within_ms;  /* from a passage's first frame */
	unsigned senior_rank;       /* 0 if a senior is whoever outranks the officers concerned */
	bool own_reviews;           /* officers may change a finding that they gave alone */
	bool office_of_one;         /* no step needs a second officer or a senior */
	bool authenticates_officers;
	bool pictures_on_file; /* pictures of the people whom a case names */
	bool better_fit;       /* a narrow match is followed by a search */
	bool renewals;         /* subjects who need a new reference are listed */
	bool compare_cameras;
	const char *const *languages; /* of hints, among policy_languages; none for the default */
	size_t n_languages;
	bool rehearsal; /* callers choose the answer */
	bool proxied;   /* several gates call under one certificate */
	enum policy_pictures pictures;
	enum policy_identify_for identify_for;
};

/* Whether its thresholds come from what was measured on the galleries, not from the pack. */
static inline bool policy_goes_by_gallery(const struct policy_purpose *purpose)
{
	return purpose->calibration == POLICY_CALIBRATION_GALLERY ||
	       purpose->calibration == POLICY_CALIBRATION_EXTRAPOLATED;
}

struct policy;

/*
 * Reads and checks a policy file against the pack: liveness where it has no model
 * for it is refused, a target that its calibration cannot support is refused with
 * the smallest that it can. target_fpir is
 * checked for a search of gallery_size references, unless the galleries are measured; a search of
 * more is for the service to check again. Both are checked for probes of max_frames frames, and
 * target_fmr for subjects of max_references references. The message has a line for each fault.
 * Missing and unknown options are listed together. Other rules between options are checked only if
 * each of these options can be read.
 */
int policy_open(const char *path, const struct pack *pack, struct policy **out,
		char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;
/* The same of a text: messages begin with "policy:LINE". */
int policy_parse(struct bytes text, const struct pack *pack, struct policy **out,
		 char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;
void policy_close(struct policy *policy);
/* Drops the last faults of a message until it fits into room bytes, at least 128, and says so. */
void policy_shorten_faults(char *message, size_t room);

/*
 * Checks the purpose of this index against another pack, as policy_open would. Returns BM_ECONF if
 * that pack cannot hold it.
 */
int policy_check_purpose(const struct policy *policy, size_t index, const struct pack *pack,
			 char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;
/* Returns the lowest FMR of one comparison that the purpose needs calibrated, or 1 for none. */
double policy_least_fmr(const struct policy_purpose *purpose);

/* The version the file gives itself. */
const char *policy_version(const struct policy *policy);
/* The whole text. */
const char *policy_yaml(const struct policy *policy);
/* Returns the age from which audit entries may be archived, or 0 if the policy states none. */
#define POLICY_FOR_EVER UINT64_MAX
uint64_t policy_keep_audit_ms(const struct policy *policy);
/* Returns whether the policy states an age, and not "for ever". */
bool policy_archives(const struct policy *policy);
/* The deployment whose endpoints it is for. */
const char *policy_deployment(const struct policy *policy);
/*
 * The false match rate of one comparison at which a search of n references has
 * this false positive identification rate: 1 - (1 - fmr)^n = fpir, comparisons
 * taken as independent (ISO/IEC 19795-1). n of 0 counts as 1.
 */
double policy_search_fmr(double fpir, uint64_t n);

/* Whether attempts by this operation are limited: those that the purpose names, or else all. */
bool policy_limits_attempts(const struct policy_purpose *purpose, enum policy_operation operation);
/* Whether a purpose allows an operation. admin includes export and promote. */
bool policy_has_operation(const struct policy_purpose *purpose, enum policy_operation operation);
/* Whether a purpose may touch a gallery. */
bool policy_has_gallery(const struct policy_purpose *purpose, const char *gallery);
/* Whether the name is that of an endpoint of this deployment. What it may do is policy_decide's. */
bool policy_admits(const struct policy *policy, const char *peer_uri);

/* Who supplied the endpoint, by the estate; "" where it names nobody. Belongs to the policy. */
const char *policy_supplier(const struct policy *policy, const char *peer_uri);

/* Where the endpoint's cameras see the traveller, by the estate; all zeros for anywhere. */
struct face_region policy_region(const struct policy *policy, const char *peer_uri);

/* The cameras of one kind at one place, as a purpose judges their captures. */
#define POLICY_CAMERAS_LEN 256
struct policy_cameras {
	char name[POLICY_CAMERAS_LEN]; /* "site/class", with "/supplier" and ":camera" of the estate
					*/
	unsigned endpoints;            /* in that group of the estate; 0 without an estate */
	bool judge_liveness;
	double threshold; /* of liveness, if the purpose states one; else 0 */
};
void policy_cameras_of(const struct policy *policy, const struct policy_purpose *purpose,
		       const char *peer_uri, struct policy_cameras *out);
/* Walks the estate's groups that may use the purpose now. *at begins at 0. Names may repeat. */
bool policy_next_cameras(const struct policy *policy, const struct policy_purpose *purpose,
			 size_t *at, struct policy_cameras *out);
bool policy_has_estate(const struct policy *policy);

/*
 * How soon the endpoint's requests are looked at, before it is known what they ask: the priority
 * of the most urgent purpose that lets it do this, BATCH_BULK where there is none.
 */
enum batch_priority policy_priority(const struct policy *policy, const char *peer_uri,
				    enum policy_operation operation);

/*
 * The purpose, when it lets this endpoint do this. gallery is NULL where the
 * operation names none.
 */
int policy_decide(const struct policy *policy, const char *peer_uri, const char *purpose,
		  enum policy_operation operation, const char *gallery,
		  const struct policy_purpose **out) BM_MUST_CHECK;
/* Whether any purpose lets the endpoint do this. */
bool policy_lets(const struct policy *policy, const char *peer_uri,
		 enum policy_operation operation);

/* The purpose of a name; NULL where there is none. */
const struct policy_purpose *policy_find(const struct policy *policy, const char *name);
/* All purposes, in the policy's order. */
const struct policy_purpose *policy_purposes(const struct policy *policy, size_t *n);
/* Writes what a purpose allows: a line for each setting, defaults included. */
void policy_describe(const struct policy_purpose *purpose, FILE *out);

#define POLICY_MAX_RANK 99
/* Looks up the rank that the policy's `ranks` give a title, role or group. */
bool policy_find_rank(const struct policy *policy, const char *title, uint32_t *out);
/* The same for one person, whom `ranks` name as "staff/ID", in any case. */
bool policy_find_staff_rank(const struct policy *policy, const char *staff_id, uint32_t *out);
/* As policy_find_rank, but a title may also be the number of the rank. */
bool policy_read_rank(const struct policy *policy, const char *title, uint32_t *out);

#endif
