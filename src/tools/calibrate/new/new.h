/*
 * `biomatch calibrate --new`: from a recogniser and labelled pictures to a model pack. new.c has
 * the order of the steps. Every function prints why it fails, except for BM_ENOMEM.
 */
#ifndef TOOLS_CALIBRATE_NEW_NEW_H
#define TOOLS_CALIBRATE_NEW_NEW_H

#include "policy/policy.h"
#include "tools/calibrate/calibrate.h"
#include "tools/calibrate/import/import.h"
#include "tools/calibrate/precisions.h"

#define NEW_HEX_LEN     (2 * PACK_SHA256_LEN + 1)
#define NEW_MAX_LICENCE 127
#define NEW_FAULTS      150
/* The FMR at which groups are corrected. */
#define NEW_GROUPS_FMR 1e-3

/* How pixels are fed to a recogniser, and how well it then separates people. */
struct trial {
	enum pack_colour colour;
	float mean, scale;
	double mates, strangers; /* mean scores */
	double separation;       /* d': their distance in standard deviations */
};

struct new_options {
	const char *pack, *recogniser, *pictures;
	const char *detector, *name, *licence, *groups, *id, *source; /* NULL: not given */
	const char *output, *in_use, *policy;                         /* the same */
	unsigned faults;           /* people whose picture is copied with faults; 0 for no gate */
	struct trial feed;         /* without a scale, all usual ones are tried */
	struct pack_points points; /* in pixels of the published network's input */
	struct look_how how;
};

int new_make(const struct new_options *options) BM_MUST_CHECK;

/*
 * Runs make in a process of its own with a private directory beside path, and moves DIR/pack to
 * path if it succeeds. The directory is removed however that process ends.
 */
int scratch_run(const char *path, int (*make)(const char *dir, const void *arg),
		const void *arg) BM_MUST_CHECK;

/* Where a recogniser comes from. What is not known is empty. */
struct origin {
	char path[PATH_MAX]; /* on this machine */
	char repository[200], revision[128], file[512];
	char sha256[NEW_HEX_LEN], licence[NEW_MAX_LICENCE + 1], name[MAX_NAME + 1];
	char note[512]; /* of its recipe */
};

/* model is a file, a folder, or OWNER/NAME[@REVISION][:FILE] on a hub. */
int origin_find(const char *model, struct origin *out) BM_MUST_CHECK;
/* Downloads from the repository into the cache, and completes the origin. */
int hub_fetch(struct origin *origin) BM_MUST_CHECK;

int digest_bytes(const void *data, size_t len, char out[NEW_HEX_LEN]) BM_MUST_CHECK;
int digest_file(const char *path, char out[NEW_HEX_LEN]) BM_MUST_CHECK;
/* Of the contents, and of which pictures show the same person; not of any name. */
int digest_pictures(const struct pictures *pictures, char out[NEW_HEX_LEN]) BM_MUST_CHECK;

/* A recogniser as it is in the pack. */
struct recogniser {
	struct import_result imported; /* without its file */
	unsigned dim;
	uint64_t work;                     /* multiplications a face; 0 if only OpenCV can run it */
	char not_built_in[NN_MESSAGE_LEN]; /* why the built-in kernels cannot run it */
	char layer[IMPORT_NAME_LEN];       /* its last feature map; empty if none can be read */
	char sha256[NEW_HEX_LEN];
};

/* Writes the plain file to path. output names the template among several; NULL to guess. */
int recogniser_import(const struct origin *origin, const char *output, const char *path,
		      struct recogniser *out) BM_MUST_CHECK;

#define MAX_TRIALS      8
#define TRIALS_PICTURES 300

/* The new pack beside the one in use. Each pair of numbers has them in that order. */
struct comparison {
	double target; /* the FMR that both thresholds are set for */
	struct comparison_row {
		const char *name;
		size_t people;
		bool has_mates, has_strangers;
		double refused[2], fnmr[2];
		/* The difference is the new pack's FNMR minus that of the pack in use. */
		struct accuracy_rate fmr[2], difference;
	} * rows; /* everybody, then each group */
	size_t n;
	bool has_own;
	struct accuracy_point own; /* the rates of the pack in use, at its own threshold */
};

/* A pack while it is made. */
struct draft {
	const struct new_options *options;
	char dir[PATH_MAX], base_dir[PATH_MAX];
	char root[PATH_MAX]; /* of the pictures */
	struct look_how how;
	struct pack *base; /* has the other networks */
	struct pack *pack; /* the manifest as it is now */
	struct origin origin;
	struct recogniser recogniser;
	struct trial trials[MAX_TRIALS]; /* the best first */
	size_t n_trials;
	/* The pictures of the trials, their places among all, and their looks in the best trial. */
	struct picture tried[TRIALS_PICTURES];
	size_t tried_at[TRIALS_PICTURES], n_tried;
	struct looks tried_looks;
	struct precisions precisions;
	struct pictures pictures;
	size_t n_pairs, n_mated; /* pairs of strangers, and people with several pictures */
	char pictures_sha256[NEW_HEX_LEN];
	struct groups groups;
	struct looks looks;
	struct accuracy accuracy;
	size_t n_faults, n_faulty; /* kinds of faults, and people */
	struct gate_total gate;
	char in_use_dir[PATH_MAX], policy_path[PATH_MAX];
	struct policy *policy;    /* NULL if none was found */
	struct pack *in_use;      /* may be base itself */
	const char *in_use_doubt; /* why the service may use another pack, or NULL */
	struct looks in_use_looks;
	struct accuracy in_use_accuracy;
	struct comparison comparison;
};

extern const char *const draft_colours[];

/* Makes the pack's directory, with the networks of the base. */
int draft_copy_models(const struct draft *draft) BM_MUST_CHECK;
/* Writes a manifest that has the networks alone, and loads it. */
int draft_write(struct draft *draft, const struct trial *feed) BM_MUST_CHECK;
int draft_reload(struct draft *draft) BM_MUST_CHECK;

/* Reads X,Y five times, with commas between all; BM_EINVAL, without a message. */
int points_parse(const char *text, struct pack_points *out) BM_MUST_CHECK;
/* Refuses stated points that do not fit the imported recogniser. */
int points_check(const struct draft *draft) BM_MUST_CHECK;
/* Prints the stated points as the manifest has them. */
void points_print(FILE *to, const struct draft *draft);

/* Reads COLOURS,MEAN,SCALE; BM_EINVAL, without a message. */
int trials_parse(const char *text, struct trial *out) BM_MUST_CHECK;
/* Counts the pairs, and chooses the pictures of the trials. */
int trials_choose(struct draft *draft) BM_MUST_CHECK;
/* Refuses pictures that are too few for the trials or for a calibration. */
int trials_check(const struct draft *draft) BM_MUST_CHECK;
/* Returns how many ways to feed pixels are tried. */
size_t trials_count(const struct draft *draft);
/* Tries the usual ways to feed pixels, and leaves the best one in the manifest. */
int trials_run(struct draft *draft) BM_MUST_CHECK;
void trials_print(FILE *to, const struct draft *draft);

/* Writes copies of some pictures with faults to SCRATCH/faulty; none before there are looks. */
int faulty_make(struct draft *draft, const char *scratch) BM_MUST_CHECK;

/* Opens the pack in use, the base and the policy. */
int needs_open(struct draft *draft) BM_MUST_CHECK;
/* Returns the minimum number of pictures for a calibration that supports this FMR. */
size_t needs_pictures(double fmr);
/* Returns the number of pictures that the whole policy needs, or 0. */
size_t needs_most(const struct draft *draft);
/* Prints which rate the pictures support, and how many pictures each purpose needs. */
void needs_print(const struct draft *draft);

/* The caller frees the rows, also after a failure. */
int compare_packs(const struct draft *draft, struct comparison *out) BM_MUST_CHECK;
void compare_print(FILE *to, const struct draft *draft);
void verdict_print(FILE *to, const struct draft *draft);

/* Writes the model card, README.md. */
int card_write(const struct draft *draft) BM_MUST_CHECK;

#endif
