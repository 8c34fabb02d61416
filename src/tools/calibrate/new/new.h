/*
 * `biomatch calibrate --new`: from a recogniser and labelled pictures to a model pack. new.c has
 * the order of the steps. Every function prints why it fails, except for BM_ENOMEM.
 */
#ifndef TOOLS_CALIBRATE_NEW_NEW_H
#define TOOLS_CALIBRATE_NEW_NEW_H

#include "tools/calibrate/calibrate.h"

#define NEW_HEX_LEN     (2 * PACK_SHA256_LEN + 1)
#define NEW_MAX_LICENCE 127
#define NEW_FAULTS      150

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
	unsigned faults;   /* people whose picture is copied with faults; 0 for no gate */
	struct trial feed; /* without a scale, all usual ones are tried */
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

/* What a recogniser's file says about it. */
struct recogniser {
	unsigned side, channels, dim;
	uint64_t work;   /* multiplications a face; 0 where only OpenCV can run it */
	char layer[256]; /* its last feature map; empty where none can be read */
};

int recogniser_inspect(const struct origin *origin, struct recogniser *out) BM_MUST_CHECK;

#define MAX_TRIALS 8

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
	size_t n_trials, n_tried;        /* n_tried: pictures */
	struct pictures pictures;
	char pictures_sha256[NEW_HEX_LEN];
	struct groups groups;
	struct looks looks;
	struct accuracy accuracy;
	size_t n_faulty; /* people */
};

extern const char *const draft_colours[];

int draft_copy_models(const struct draft *draft) BM_MUST_CHECK;
/* Writes a manifest that has the networks alone, and loads it. */
int draft_write(struct draft *draft, const struct trial *feed) BM_MUST_CHECK;
int draft_reload(struct draft *draft) BM_MUST_CHECK;

/* Reads COLOURS,MEAN,SCALE; BM_EINVAL, without a message. */
int trials_parse(const char *text, struct trial *out) BM_MUST_CHECK;
/* Refuses pictures that are too few for the trials or for a calibration. */
int trials_check(const struct pictures *pictures) BM_MUST_CHECK;
/* Tries the usual ways to feed pixels, and leaves the best one in the manifest. */
int trials_run(struct draft *draft) BM_MUST_CHECK;
void trials_print(FILE *to, const struct draft *draft);

/* Writes copies of some pictures with faults to SCRATCH/faulty; none before there are looks. */
int faulty_make(struct draft *draft, const char *scratch) BM_MUST_CHECK;

/* Writes the model card, README.md. */
int card_write(const struct draft *draft) BM_MUST_CHECK;

#endif
