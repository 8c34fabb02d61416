/*
 * Faces in a picture: decode, detect, align, embed, and on request judge quality
 * and liveness. The engine is the only C++ of the project and is linked by the
 * face worker alone; the daemon uses the report, a flat struct that crosses the
 * process boundary.
 *
 * Thread: an engine belongs to one thread.
 * Errors: the picture's (BM_EIMG*) and the face's (BM_ENOFACE, ...) findings;
 * BM_EPACK when a model cannot be loaded.
 */
#ifndef FACE_FACE_H
#define FACE_FACE_H

#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"
#include "face/pack/pack.h"
#include "face/quality/ofiq.h"
#include "face/quality/quality.h"
#include "face/quality/region.h"
#include "face/quality/verdict.h"

#define FACE_MAX_FACES       32
#define FACE_MAX_IMAGE_BYTES (50u << 20)
/* The fuzzers have a smaller one. */
#ifndef FACE_MAX_PIXELS
#define FACE_MAX_PIXELS 40000000u
#endif
/* JPEG, HEIF and AVIF may have this many. Their decoders may hold all of them at once. */
#define FACE_MAX_PHOTO_PIXELS (3 * (uint64_t)FACE_MAX_PIXELS)
/* A JPEG with a single scan is reduced row by row, so it may have this many. */
#define FACE_MAX_JPEG_PIXELS (25 * (uint64_t)FACE_MAX_PIXELS / 4)
/* The shortest side of a picture that is looked at, pixels. */
#define FACE_MIN_SIDE 32u
/* Below this distance between the eye centres a face is BM_EFACESMALL, pixels. */
#define FACE_MIN_EYES 16.0f
/* Below this face_report.colour a picture is grey or tinted, and liveness cannot be judged. */
#define FACE_MIN_COLOUR 7.0f
/* What is wanted beside the template; each costs time. */
#define FACE_QUALITY  (1u << 0)
#define FACE_LIVENESS (1u << 1) /* from a pack that has a model for it */
#define FACE_FEATURES (1u << 2) /* what recognisability is weighed from, to make a gate */
/*
 * The picture has to be of one person: any further face that could be used is BM_EMANYFACES.
 * Otherwise only one is that counts for half as much as the main face, see docs/decisions.md.
 */
#define FACE_ALONE (1u << 3)
/* With FACE_QUALITY: the uniformity of the background, which is otherwise unknown. */
#define FACE_BACKGROUND (1u << 12)
#define FACE_OFIQ       (1u << 4) /* the components of biomatch/ofiq.h; with FACE_QUALITY */
/* A further face counts even if it looks like the main one: at a lane it may be a twin. */
#define FACE_NO_COPIES (1u << 5)
/* With FACE_FEATURES: those that overprints are measured by, instead. */
#define FACE_OVERPRINTS (1u << 6)
/*
 * A report for each of the FACE_MAX_EACH largest faces of an upright picture, as if it were the
 * only one, and then one without a face: there has to be room for so many. A face that is cut off
 * has a template, too. A face that is too small, or that lane.h leaves unread, has the finding
 * BM_EFACESMALL and no measures. Only face_engine_run_each accepts this flag.
 */
#define FACE_EACH     (1u << 7)
#define FACE_MAX_EACH 16
/* The thumbnail of a face with a template, by which copies of the picture are recognised. */
#define FACE_THUMBNAIL      (1u << 8)
#define FACE_THUMBNAIL_SIDE 56
/* A large picture is searched for small faces, even if they could not be the main face. */
#define FACE_SMALL_ONES (1u << 9)
/*
 * The picture is stored without its region. So a face outside the region is BM_EMANYFACES if a
 * later look at the whole picture could take it for the main face.
 */
#define FACE_STORED (1u << 10)
/* The picture stays decoded until the next one, so that drawing it needs no second reading. */
#define FACE_HOLD (1u << 20)
/* Only the places of the faces are wanted. The report has no template, even without a finding. */
#define FACE_PLACES (1u << 21)
/* With FACE_LIVENESS: room and colour are measured, but no network runs, and the score is 0. */
#define FACE_UNSCORED (1u << 22)
/*
 * If nothing in a large, wide frame resembles a face, it is neither turned nor cut into tiles. So
 * the report either has no face, or is the same as without this flag.
 */
#define FACE_BRIEF (1u << 23)

/* Returns how often a picture's sides are halved before anything looks at it. */
static inline unsigned face_count_halvings(uint32_t width, uint32_t height)
{
	const uint64_t pixels = (uint64_t)width * height;

	return pixels > FACE_MAX_PHOTO_PIXELS ? 2 : pixels > FACE_MAX_PIXELS ? 1 : 0;
}

struct face_point {
	float x, y;
};

/* A face, in pixels of the picture after EXIF orientation. */
struct face_found {
	float x, y, width, height;
	float confidence;               /* 0..1 */
	struct face_point landmarks[5]; /* eyes, nose, mouth corners; left to right */
	float eye_distance;             /* between the eye centres, pixels of the picture */
};

/* How a head is turned, degrees; 0 looks straight at the camera. Pitch is not judged. */
struct face_pose {
	float yaw;  /* positive toward the right side of the picture */
	float roll; /* positive clockwise, as the viewer sees it */
};

/* What was found in one picture. */
struct face_report {
	uint32_t width, height;
	uint32_t turned; /* degrees clockwise that make the picture upright: 0, 90, 180, 270 */
	/*
	 * By how much two looks at the landmarks of faces[0] disagree, in pixels of the aligned
	 * face: large where it is not upright, not whole or hard to make out.
	 */
	float doubt;
	uint32_t n_faces; /* at most FACE_MAX_FACES, the main face, then the largest first */
	/* 0 where embedding holds the template of faces[0], else BM_E* of the finding. */
	int32_t finding;
	uint32_t dim;
	uint32_t measured; /* what follows of faces[0]: FACE_QUALITY with pose, ... */
	uint32_t decode_us, detect_us, align_us, embed_us, quality_us, liveness_us;
	struct quality quality;
	struct face_pose pose;
	float liveness; /* 0 looks presented, 1 looks live */
	float room;     /* with liveness: how many times the box fits into the scene's sides */
	float colour;   /* with liveness: how far the colours are from one tint, in grey levels */
	uint32_t is_padded; /* with liveness: not 0 if the picture has bars around the scene */
	char liveness_id[PACK_LIVENESS_ID_LEN]; /* with liveness: that of the worker's pack */
	uint32_t verdict;                       /* the enum face_verdict of a face record */
	float ofiq[OFIQ_COMPONENTS];            /* native values, not a number where not assessed */
	/* Of the template, where there is one: see struct pack_recognisability; 1 without a gate.
	 */
	float recognisability;
	struct face_found faces[FACE_MAX_FACES];
	float embedding[PACK_MAX_DIM]; /* unit length */
	uint32_t n_features;
	float features[PACK_MAX_FEATURES]; /* with FACE_FEATURES */
	/* A checksum of the pixels of faces[0], or of the whole picture if it has no face. */
	uint64_t pixels;
	uint8_t thumbnail[FACE_THUMBNAIL_SIDE * FACE_THUMBNAIL_SIDE]; /* the aligned face, grey */
	/* With FACE_EACH, these two say why a face was not read. */
	uint32_t is_outside; /* not 0 if it is outside the lane's zone */
	uint32_t place;      /* the number of the settled place that it continues, from 1 */
};

/* With its encryption, a portrait fits into six pages of the store. */
#define FACE_PORTRAIT_BYTES 24400u
#define FACE_DISPLAY_BYTES  (1u << 20)

enum face_drawing_kind {
	FACE_DRAW_PORTRAIT, /* the head of the main face, without bystanders */
	FACE_DRAW_DISPLAY,  /* the whole picture, upright, at a size for a screen */
	FACE_DRAW_CUT,      /* the photograph for a card: a part of the picture, not retouched */
};

/* The sides of that photograph, in units of 5 millimetres. */
#define FACE_CUT_ACROSS  7u
#define FACE_CUT_DOWN    9u
#define FACE_CUT_UNIT_MM 5

/* Its place in a picture, as framing.h finds it. */
struct face_cut {
	struct face_point middle; /* from the picture's edges */
	float height;             /* in pixels of the picture */
	float tilt;               /* degrees clockwise */
	uint32_t units;           /* pixels of the JPEG for each unit */
};

/* What is to be drawn. The struct is flat, since it crosses the process boundary. */
struct face_drawing {
	enum face_drawing_kind kind;
	/* The faces of the picture's report. A portrait needs at least one. */
	uint32_t n_faces;
	struct face_found faces[FACE_MAX_FACES];
	struct face_cut cut; /* with FACE_DRAW_CUT */
};

/* Returns the most bytes that the JPEG can have. */
static inline size_t face_drawing_limit(const struct face_drawing *drawing)
{
	return drawing->kind == FACE_DRAW_PORTRAIT ? FACE_PORTRAIT_BYTES : FACE_DISPLAY_BYTES;
}

#ifdef __cplusplus
extern "C" {
#endif

struct face_engine;
struct face_lane;

/* How the networks multiply. Templates made either way compare alike. */
enum face_precision {
	FACE_AUTO,   /* templates as the pack allows, and liveness in 16 bits */
	FACE_F32,    /* all in float32 */
	FACE_OPENCV, /* all by OpenCV's dnn: the yardstick of tests and measurements */
	FACE_INT16,  /* as FACE_AUTO, but never coarser than 16-bit integers */
	FACE_INT8,   /* as FACE_AUTO, and int8 also if the pack lists no precisions */
	/* FACE_ONLY plus an enum nn_precision forces the recogniser to that precision. */
	FACE_ONLY,
	FACE_ONLY_LAST = FACE_ONLY + PACK_MAX_PRECISIONS,
};

/* Workers name a forced precision by this prefix and its name. It is for measurements. */
#define FACE_ONLY_PREFIX "only-"

/*
 * Loads every model of the pack, which must outlive the engine. BM_EUNIMPL where one needs OpenCV's
 * dnn and this program was linked without it.
 */
int face_engine_open(const struct pack *pack, enum face_precision precision,
		     struct face_engine **out) BM_MUST_CHECK;
/* The same, with the recogniser's weights in this memory file (struct nn_share); -1 for none. */
int face_engine_open_shared(const struct pack *pack, enum face_precision precision, int weights,
			    struct face_engine **out) BM_MUST_CHECK;
void face_engine_close(struct face_engine *engine);

/*
 * Looks at one encoded picture, or the DG2 of a passport, of len bytes. wanted is any of
 * FACE_QUALITY and FACE_LIVENESS, which are judged wherever a face was found, and FACE_ALONE.
 * Returns 0 with the report filled (report->finding says whether there is a template), or BM_EDG2
 * or the BM_EIMG* code of a picture that cannot be decoded. The report then has only its verdict.
 */
int face_engine_run(struct face_engine *engine, const uint8_t *data, size_t len, unsigned wanted,
		    struct face_report *report) BM_MUST_CHECK;
/* The same for the main face of a region. If the region has no face, the report lists none. */
int face_engine_run_in(struct face_engine *engine, const uint8_t *data, size_t len, unsigned wanted,
		       struct face_region region, struct face_report *report) BM_MUST_CHECK;
/* The same for a frame of a lane, with the reports that FACE_EACH describes. */
int face_engine_run_each(struct face_engine *engine, const uint8_t *data, size_t len,
			 unsigned wanted, struct face_region region, const struct face_lane *lane,
			 struct face_report *reports) BM_MUST_CHECK;
/*
 * Draws a new JPEG of a picture, without metadata. `jpeg` has room for face_drawing_limit bytes.
 * Fails as face_engine_run does, and with BM_ENOFACE if a portrait would show no face.
 */
int face_engine_draw(struct face_engine *engine, const uint8_t *data, size_t len,
		     const struct face_drawing *drawing, uint8_t *jpeg,
		     size_t *jpeg_len) BM_MUST_CHECK;

#ifdef __cplusplus
}
#endif

#endif
