/*
 * Model packs: a directory with a manifest.yaml that names the models of one
 * face pipeline, how each is fed, and how its scores are to be read. A pack is
 * data: another one drops in without a change to the code.
 *
 * The daemon reads the manifest for the name, the dimension and the
 * calibration; the face worker also checks every file against its SHA-256 and
 * loads it.
 *
 * Thread: a pack is immutable once open and may be read from any thread.
 * Errors: BM_EPACK, with the file, the line where there is one, and the reason
 * in the message; BM_ENOMEM.
 * Owns: all strings, until pack_close.
 */
#ifndef FACE_PACK_PACK_H
#define FACE_PACK_PACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#define PACK_SHA256_LEN 32
/* The largest template a pack may declare, in elements. */
#define PACK_MAX_DIM         1024
#define PACK_MAX_CALIBRATION 64
#define PACK_MESSAGE_LEN     512
/* Of the map that recognisability is judged by: a mean and a deviation for each channel. */
#define PACK_MAX_FEATURES 2048
/* In which faults move templates. */
#define PACK_MAX_DIRECTIONS 64
/* Regions of the template space where strangers are alike, and their axes together. */
#define PACK_MAX_CROWDS 32
#define PACK_MAX_AXES   512
/* Liveness networks of one pack. */
#define PACK_MAX_LIVENESS 4
/*
 * A file of this name beside the manifest replaces the manifest's `liveness`. A package may own the
 * manifest, and earlier versions have to read it.
 */
#define PACK_LIVENESS_FILE   "liveness.yaml"
#define PACK_LIVENESS_ID_LEN 16
/* The maximum number of allowed precisions. */
#define PACK_MAX_PRECISIONS 8
/* The least cosine between the stored template of the drawn face and a worker's. */
#define PACK_MIN_DRAWN 0.995f

enum pack_colour { PACK_BGR, PACK_RGB, PACK_GREY };

/* The ways a detector's outputs are laid out. */
enum pack_detector {
	/* "scores" [1,n,2] and "boxes" [1,n,4], corners in 0..1 of the input. */
	PACK_ULTRAFACE,
	/* cls_, obj_, bbox_ and kps_ at strides 8, 16 and 32; gives five points. */
	PACK_YUNET,
};

/* The ways a landmark model's output is laid out. */
enum pack_landmarks {
	/* The detector's own five points are used. */
	PACK_LANDMARKS_NONE,
	/* 68 x,y pairs in 0..1 of a square crop around the box. */
	PACK_LANDMARKS_68,
};

/* One network and how a picture becomes its input: (pixel - mean) / scale. */
struct pack_model {
	const char *file; /* absolute path; NULL where the pack has no such model */
	uint8_t sha256[PACK_SHA256_LEN];
	unsigned width, height; /* pixels */
	enum pack_colour colour;
	float mean, scale;
	const char *inner; /* a node whose output is read, too, or NULL */
	const char *early; /* a second such node, or NULL */
};

#define PACK_POINTS 5

/*
 * Where a recogniser expects the centres of the eyes, the tip of the nose and the corners of the
 * mouth, in pixels of its input. Each pair goes from the picture's left to its right.
 */
struct pack_points {
	bool are_stated; /* otherwise those of ArcFace apply, scaled to the input's side */
	float x[PACK_POINTS], y[PACK_POINTS];
};

/* A network that tells live faces from presented ones. It returns two or more logits. */
struct pack_liveness {
	struct pack_model model;
	float margin;  /* the crop is the box grown by this factor, as far as there is room */
	unsigned live; /* the output that means a live face, from 0 */
};

/* The shape that liveness networks see: the detector's box, or a square of its height. */
enum pack_cut { PACK_CUT_BOX, PACK_CUT_SQUARE };
/* Whether the colour and the strength of the light are taken out before they see it. */
enum pack_light { PACK_LIGHT_UNCHANGED, PACK_LIGHT_BALANCED };

/* One point of the calibration: this share of non-mates reaches the score. */
struct pack_operating_point {
	double fmr;
	float score;
};

/*
 * How likely a template still shows who it is of. A network maps every face that it cannot read
 * to one region, where strangers look alike; the calibration says nothing about that region.
 * The measure predicts the similarity between a template and that of a faultless picture of the
 * same face: a weighed sum over the last map of the embedding network (docs/decisions.md#quality).
 */
struct pack_recognisability {
	const char *layer;    /* the map's name in the ONNX file; NULL where nobody has named one */
	const char *source;   /* how it was made, for people */
	const float *weights; /* a constant, then one for each feature; NULL: there is no gate */
	size_t n_features;
	float probe, reference; /* the least that is accepted, 0..1 */
	float certain;          /* from here on nothing is added to a threshold */
	float margin;           /* pack_margin's */
	/*
	 * A fault moves the templates of all people alike. These are the directions in which, unit
	 * vectors of the pack's dimension; NULL for none. A template that reaches further than near
	 * in them is less certain, and from far on as little as the least reference: no face is
	 * refused for it, since some are so by nature.
	 */
	const float *directions;
	size_t n_directions;
	float near, far;
};

/*
 * In some networks, all templates share one direction, each by a different amount. This spreads the
 * scores of strangers. A share of each template's part along that axis is removed. The template
 * changes little, and still compares with templates that were not centred.
 */
struct pack_centre {
	const char *source; /* how it was learnt, for people */
	float share;        /* 0..1 */
	const float *axis;  /* need not have unit length; NULL for none */
	size_t dim;
};

/*
 * A second view of each face, mirrored and framed a little differently, so that its chance errors
 * differ. The template is the mean of both views, and compares with templates of one.
 */
struct pack_mirror {
	float zoom; /* about the tip of the nose; 0: there is no second view */
	float up;   /* pixels of a face that is aligned to 112 */
};

/*
 * Strangers under the same stamp or watermark look alike. The network's last feature map hardly
 * shows an overprint, but an early map does. The measure, 0 to 1, is a weighted sum over that map
 * of the second view, or of the only view if the pack has no mirror.
 */
struct pack_overprints {
	const char *layer;    /* NULL where nobody has named one */
	const char *source;   /* how it was learnt, for people */
	const float *weights; /* a constant, then one for each feature; NULL: not learnt yet */
	size_t n_features;
	struct pack_model model; /* with a mirror: the embedding network, read at that layer */
};

/*
 * Where a network leaves faces little room, so that strangers there score higher than elsewhere. A
 * template's share in it is 0 to 1: a constant and, for its reach r along each axis, w r + v r^2.
 * The margin times the shares of both is taken off a score.
 */
struct pack_crowd {
	const char *source;   /* how it was learnt, for people */
	const float *weights; /* the constant, then w and v of each axis */
	size_t n_axes;
	float margin;
};

/* The precisions in which the recogniser's templates were measured to agree with float32. */
struct pack_precisions {
	const char *source;                  /* describes the pictures that were measured */
	uint8_t recogniser[PACK_SHA256_LEN]; /* the embedding_digest that was measured */
	bool outdated; /* the pack has another digest, so the fields below are empty */
	const char *allowed[PACK_MAX_PRECISIONS];
	size_t n_allowed;   /* 0 if nobody measured them */
	const float *drawn; /* the unit template of pack_draw_face's picture, or NULL */
	size_t n_drawn;
};

/* A template's shares: worked out for a comparison, and never kept. */
struct pack_shares {
	float of[PACK_MAX_CROWDS];
};

struct pack {
	const char *name;    /* a-z, 0-9, '-' */
	const char *version; /* at most 32 bytes */
	const char *model;   /* "name/version": the tag of every template */
	const char *licence; /* SPDX identifier */
	/* SHA-256 over the models and how each is fed: what a template is made by. */
	uint8_t digest[PACK_SHA256_LEN];
	unsigned dim; /* elements of a template, a multiple of 16 */

	struct pack_model detector;
	enum pack_detector detector_kind;
	float detector_confidence; /* boxes below it are dropped, 0..1 */
	float detector_overlap;    /* boxes with a larger IoU are one face, 0..1 */

	struct pack_model landmarks;
	enum pack_landmarks landmarks_kind;
	float landmarks_margin; /* the crop is the box grown by this factor */

	struct pack_model embedding;               /* sees a face that is aligned to `points` */
	uint8_t embedding_digest[PACK_SHA256_LEN]; /* covers that model and its preprocessing */
	struct pack_precisions precisions;

	/* The mean of their log odds counts. No part of what a template is made by. */
	struct pack_liveness liveness[PACK_MAX_LIVENESS];
	size_t n_liveness;
	enum pack_cut liveness_cut;
	enum pack_light liveness_light;
	float liveness_lenient; /* the threshold of cameras that have none of their own */
	/* A digest of all that a liveness score depends on, in hexadecimal. */
	char liveness_id[PACK_LIVENESS_ID_LEN + 1];

	/* No part of what a template is made by either. */
	struct pack_recognisability recognisability;
	struct pack_centre centre;
	struct pack_mirror mirror;
	struct pack_overprints overprints;

	struct pack_crowd crowds[PACK_MAX_CROWDS];
	size_t n_crowds;
	const float *axes; /* unit vectors, of one crowd after the other */
	size_t n_axes;

	/* Which share of non-mate comparisons reaches a score; fmr descending. */
	const char *calibration_id;
	const char *calibration_source; /* what it was measured on, for people */
	uint64_t calibration_mates, calibration_non_mates;
	struct pack_operating_point calibration[PACK_MAX_CALIBRATION];
	size_t calibration_len;
	/* Scores that 99 % of strangers stay below and 50 % of mates reach. */
	float band_stranger, band_mate;

	/* The same for the remainders of honest photographs; no points if nobody measured them. */
	struct pack_remainders {
		const char *source;
		uint64_t comparisons;
		float mean, deviation; /* of their cosines with strangers */
		struct pack_operating_point points[PACK_MAX_CALIBRATION];
		size_t n;
	} remainders;

	struct pack_points points; /* both digests cover them */
};

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Reads and checks dir/manifest.yaml. With verify, every file's SHA-256 is
 * checked too. On failure message says what is wrong and where.
 */
int pack_open(const char *dir, bool verify, struct pack **out,
	      char message[PACK_MESSAGE_LEN]) BM_MUST_CHECK;
/* The same for a pack that may have no calibration yet: it makes templates, but has no thresholds.
 */
int pack_open_draft(const char *dir, bool verify, struct pack **out,
		    char message[PACK_MESSAGE_LEN]) BM_MUST_CHECK;
void pack_close(struct pack *pack);
/* A file's SHA-256; BM_EIO with errno. */
int pack_hash_file(const char *path, uint8_t out[PACK_SHA256_LEN]) BM_MUST_CHECK;

/* Returns the rule that the points break for an input of this size, or NULL. */
const char *pack_find_fault_of_points(const struct pack_points *points, unsigned width,
				      unsigned height);

/* Applies the pack's centre to the network's output, which then needs unit length again. */
void pack_centre_template(const struct pack *pack, float *embedding);

/*
 * The score of two templates: their cosine, less what both share of the pack's crowds, so never
 * more than that. Everything that is compared, kept or reported as a score is one of these. Needs
 * score_init.
 *
 * margin is what pack_margin adds to their threshold, and so much less comes off: poor pictures lie
 * in the crowds, too, and would pay twice.
 */
float pack_score(const struct pack *pack, const float *a, const float *b, float margin);
/* The same in two steps. axes are the pack's, turned as the template is. */
void pack_place(const struct pack *pack, const float *axes, const float *embedding,
		struct pack_shares *out);
float pack_correct(const struct pack *pack, float cosine, const struct pack_shares *a,
		   const struct pack_shares *b, float margin);
/* Whether a template can have anything taken off its scores. */
bool pack_is_crowded(const struct pack *pack, const struct pack_shares *place);

/*
 * The score at which this share of non-mates is accepted, between calibration
 * points by interpolation in log(fmr); a laxer rate than the first point's gets
 * that point's score. BM_EINVAL for a rate beyond what the
 * sample supports, *smallest then holding the least supported rate.
 */
int pack_threshold(const struct pack *pack, double fmr, float *score,
		   double *smallest) BM_MUST_CHECK;
/*
 * The remainder of a photograph: its template without most of what a live capture explains, at unit
 * length. That of a morph resembles the other person in it. Needs score_init.
 */
void pack_remainder(const struct pack *pack, const float *photograph, const float *capture,
		    float *out);
/*
 * Like pack_threshold, for the share of strangers that the remainder of an honest photograph
 * reaches. If no remainders were measured as far, the calibration of faces applies, which is
 * stricter.
 */
int pack_remainder_threshold(const struct pack *pack, double share, float *score,
			     double *smallest) BM_MUST_CHECK;
/*
 * That threshold for one remainder, whose cosines with a gallery's strangers have this mean and
 * deviation. It is unchanged for a pack without remainders.
 */
float pack_remainder_adapt(const struct pack *pack, float threshold, float mean, float deviation);
/*
 * The most that the recognisability of a template of unit length can be, by what it has in common
 * with those of other people under a fault; 1 where that is nothing unusual.
 */
float pack_limit_recognisability(const struct pack *pack, const float *embedding);
/*
 * The most that recognisability can be under a suspicion of 0 to 1, such as the measure of
 * overprints: 1 for none, and never so little that a face is refused.
 */
float pack_limit_by_suspicion(const struct pack *pack, float suspicion);
/*
 * How uncertain it is what a template shows, by its recognisability: 0 from certain on, 1 for the
 * least probe; 0 where the pack has no gate.
 */
float pack_uncertainty(const struct pack *pack, float recognisability);
/*
 * What the score of a probe and a reference must reach beyond the threshold: the gate's margin
 * times the uncertainty of both, since templates err in the same direction only where neither can
 * be read. Nothing where it is not known of one of them (0): that was enrolled before it was
 * measured, and is decided about as it was then. An unreadable face always adds a margin, and two
 * unreadable faces cannot match.
 */
float pack_margin(const struct pack *pack, float probe, float reference);
/* The same for faces of one picture or lane. An unreadable one counts like the least probe. */
float pack_link_margin(const struct pack *pack, float probe, float reference);
/* Whether a recognisability is known, and below that of the least probe. */
bool pack_is_unreadable(const struct pack *pack, float recognisability);
/* The other way round: the share of non-mates that reach a score; beyond the points, theirs. */
double pack_fmr(const struct pack *pack, float score);

/* Returns whether the manifest lists this precision for the recogniser. */
bool pack_allows_precision(const struct pack *pack, const char *name);
/*
 * Returns a drawn face as the recogniser's input, or NULL if memory runs out. A row has *pitch
 * bytes. The caller frees the picture.
 */
uint8_t *pack_draw_face(const struct pack *pack, size_t *pitch);

/* Whether a face has the least room around it, or all that the liveness networks look at. */
bool pack_has_room(const struct pack *pack, float room, double least);

#ifdef __cplusplus
}
#endif

#endif
