/*
 * What the parts of biomatch-calibrate share: labelled pictures, what the face
 * worker made of them, and the report.
 */
#ifndef TOOLS_CALIBRATE_CALIBRATE_H
#define TOOLS_CALIBRATE_CALIBRATE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/file.h"
#include "face/face.h"
#include "face/pack/pack.h"
#include "match/accuracy/accuracy.h"

/* Of a name and a text in a manifest, and room for such a text in quotes. */
#define MAX_NAME   64
#define MAX_TEXT   1024
#define MAX_QUOTED (2 * MAX_TEXT + 3)

/* A file of the project, relative to this program: as installed, or else as in a build. */
char *path_of_own(char out[PATH_MAX], const char *installed, const char *built);

/* Numbers by names, which are not copied. Zeroed, it is empty. */
struct lookup {
	void *root;
};

/* A name that is there keeps its number. BM_ENOMEM. */
int lookup_add(struct lookup *lookup, const char *name, uint32_t number) BM_MUST_CHECK;
bool lookup_find(const struct lookup *lookup, const char *name, uint32_t *number);
void lookup_free(struct lookup *lookup);

/* Pictures by label: the directory each lies in, or FILE without _NUMBER at the top. */
struct pictures {
	struct picture {
		char *path;
		uint32_t label;
	} * list;
	size_t n;
	char **labels;
	size_t n_labels;
	struct lookup by_label;
};

/* Says on standard error what is wrong, and gives the code. */
int complain(int error, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Complains where a directory cannot be read or holds no picture. */
int pictures_list(const char *root, struct pictures *out) BM_MUST_CHECK;
/* Takes path, NULL for none; BM_ENOMEM. */
int pictures_add(struct pictures *pictures, const char *label, char *path) BM_MUST_CHECK;
void pictures_free(struct pictures *pictures);

#define MAX_REASON 31

/* What the worker found in each picture, in the order of the list. */
struct looks {
	struct look {
		char reason[MAX_REASON + 1]; /* "OK", or why there is no template */
		bool made;
		float liveness; /* 0..1; negative where it was not judged */
		float room;     /* around the face, with liveness */
		float recognisability;
		struct face_point eyes[2]; /* not kept in a template file */
	} * list;
	float *templates; /* dim floats each, zero where there is none */
	/* n_features each, PACK_MAX_FEATURES apart, with FACE_FEATURES; else NULL */
	float *features;
	size_t n, dim;
	_Atomic size_t n_features; /* the same in every report */
};

struct look_how {
	const char *program, *pack_dir;
	unsigned wanted, jobs;
	const char *precision; /* as in struct faceworker_options */
	const bool *skipped;   /* true for each picture to skip; may be NULL */
	bool quiet; /* a pack that workers cannot run returns BM_EPACK without a message */
};

/* Looks at every picture with workers of the daemon's kind; complains where it cannot. */
int look_at(const struct pictures *pictures, const struct pack *pack, const struct look_how *how,
	    struct looks *out) BM_MUST_CHECK;
/* Copies one picture's look between two lists that were made with the same options. */
void looks_copy(struct looks *to, size_t at, const struct looks *from, size_t source);
void looks_free(struct looks *looks);

/*
 * A template file, JSON Lines: what made the templates, {"model", "dimension"}, then one
 * {"label", "reason"} a picture, with "template" where there is one. Complains where
 * it is of another model or not whole.
 */
int templates_write(const char *path, const struct pack *pack, const struct pictures *pictures,
		    const struct looks *looks) BM_MUST_CHECK;
int templates_read(const char *path, const struct pack *pack, struct pictures *pictures,
		   struct looks *looks) BM_MUST_CHECK;

struct calibration {
	const char *id, *source; /* source as manifest_quote returns it */
	const struct accuracy *accuracy;
};

/* The rates of all pairs; complains where they are too few. */
int calibration_measure(const struct pack *pack, const struct pictures *pictures,
			const struct looks *looks, struct accuracy *out) BM_MUST_CHECK;
/* Prints how many pictures gave no template, or one that the gate refuses. */
void calibration_print_losses(FILE *to, const struct pack *pack, const struct looks *looks);
void calibration_print_rates(FILE *to, const struct accuracy *a);
/* Puts it into the manifest, unless the pack could not be opened with it. */
int calibration_write(const char *pack_dir, const struct calibration *c) BM_MUST_CHECK;
/* Writes DIR/calibration.yaml and the chart. */
int calibration_export(const char *dir, const struct pack *pack,
		       const struct calibration *c) BM_MUST_CHECK;

/* Writes the DET chart as DIR/det.svg and DIR/det.png. */
int figure_write(const char *dir, const struct pack *pack, const struct accuracy *a) BM_MUST_CHECK;

/* Rows and scores as the service compares them: with the pack's gate and its margins. */
struct gated {
	struct accuracy_set set;
	float *rows, *uncertainty, *shares;
	uint32_t *people;
	bool *probe_only;
};

/*
 * Those of the looks that gave a template which the gate accepts, as far as they are chosen: NULL
 * for all. BM_ENOMEM.
 */
int gated_open(const struct pack *pack, const struct pictures *pictures, const struct looks *looks,
	       const bool *chosen, struct gated *out) BM_MUST_CHECK;
void gated_close(struct gated *gated);

/* Groups of people, by the labels of pictures; one may be in several. */
struct groups {
	struct group {
		char *name;
		bool *has; /* by label */
	} * list;
	size_t n;
	bool *left_out; /* by label: whoever is in the group "-", of wrong labels; NULL for none */
	bool known;     /* somebody has a picture */
};

/* Reads CSV of name and group; complains where it is none, or about nobody. */
int groups_read(const char *path, const struct pictures *pictures,
		struct groups *out) BM_MUST_CHECK;
void groups_free(struct groups *groups);
/* Prints the error rates of everybody and within each group, at the pack's thresholds. */
int groups_report(const struct pack *pack, const struct pictures *pictures,
		  const struct looks *looks, const struct groups *groups) BM_MUST_CHECK;

/* Puts a file in the place of another, so that no half of one is ever read. */
int manifest_write(const char *path, const char *text, size_t len) BM_MUST_CHECK;
/* A section of a manifest while it is printed. It stays where it is until manifest_end. */
struct manifest_section {
	FILE *to;
	char *text;
	size_t len;
};

int manifest_begin(struct manifest_section *section) BM_MUST_CHECK;
/*
 * Frees it. Unless printing had this error, which is returned, it takes the place of the manifest's
 * section of that name, or goes before the calibration.
 */
int manifest_end(struct manifest_section *section, int error, const char *pack_dir,
		 const char *name) BM_MUST_CHECK;

/* The first line of a manifest with a derived version, and the placeholder for that version. */
#define VERSION_HEAD "# Made by `biomatch calibrate --new`."
#define VERSION_NONE "00000000"
/* Derives the version again in a manifest that begins with VERSION_HEAD. Others stay unchanged. */
int version_renew(char *text) BM_MUST_CHECK;

/* A line of at most MAX_TEXT bytes as a YAML scalar. Returns out. */
char *manifest_quote(const char *text, char out[MAX_QUOTED]);

/* Prints an option in base64: little-endian floats; vectors as signed bytes, whatever their length.
 */
int manifest_print_floats(FILE *to, int indent, const char *name, const float *floats,
			  size_t n) BM_MUST_CHECK;
int manifest_print_vectors(FILE *to, int indent, const char *name, const float *vectors, size_t n,
			   size_t dim) BM_MUST_CHECK;

/*
 * Learns what more has to come off the scores of each group whose strangers match too often, and
 * adds it to the manifest where asked to. source is plain text, or NULL.
 */
int crowds_make(const struct pack *pack, const char *pack_dir, const struct pictures *pictures,
		const struct looks *looks, const struct groups *groups, const char *source,
		bool write) BM_MUST_CHECK;

/*
 * Makes the pack's gate for recognisable faces from pictures and the same with faults, a directory
 * FAMILY/FAULT/PERSON for each; reports what every fault then costs, also where its family was
 * left out. Writes it into the manifest where asked to.
 */
int gate_make(const struct pack *pack, const struct look_how *how, const char *clean,
	      const char *faulty, const char *source, bool write) BM_MUST_CHECK;

#define GATE_NAME  256
#define GATE_WORST 5

/* Pairs of strangers whose pictures have the same fault, among people held out from training. */
struct gate_total {
	double target; /* the FMR of the threshold */
	uint64_t matches, pairs;
	struct {
		char name[GATE_NAME];
		uint64_t matches, pairs;
	} worst[GATE_WORST];
};

/* Clean pictures that were already looked at, with FACE_FEATURES. */
struct gate_clean {
	const struct pictures *pictures;
	struct looks *looks; /* their recognisability is overwritten */
};

/* Like gate_make, for clean pictures that were already analysed. */
int gate_make_from(const struct pack *pack, const struct look_how *how, struct gate_clean clean,
		   const char *faulty, const char *source, bool write,
		   struct gate_total *out) BM_MUST_CHECK;
/* Sets the recognisability of looks with features, as workers do for a pack without a mirror. */
void gate_judge(const struct pack *pack, struct looks *looks);
bool gate_missed_target(const struct gate_total *total);
void gate_print_total(FILE *to, const struct gate_total *total);

/*
 * Learns the pack's measure of overprints from pictures of the same people without and with them,
 * and writes it into the manifest where asked to.
 */
int overprints_make(const struct pack *pack, struct look_how how, const char *plain,
		    const char *printed, const char *source, bool write) BM_MUST_CHECK;

/*
 * Measures the morph check on honest pictures and on the directory of morphs, which may be NULL.
 * Writes what honest remainders score into the manifest where asked to.
 */
int morphs_report(const struct pack *pack, const struct look_how *how,
		  const struct pictures *pictures, const struct looks *looks, const char *morphs,
		  const char *source, bool write) BM_MUST_CHECK;

/* The default of a purpose's pad_room. */
#define PAD_ROOM 1.6

struct pad_options {
	double bpcer; /* that a threshold is wanted for; 0 for some usual ones */
	double room;  /* as a purpose's pad_room; 0 for PAD_ROOM */
};

/* Presentation attack detection: pictures of living people, and attacks by species. */
int pad_report(const struct pack *pack, const struct look_how *how,
	       const struct pad_options *options, const char *bona_fide,
	       const char *attacks) BM_MUST_CHECK;

#endif
