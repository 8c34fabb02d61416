/* Measures which precisions are safe for a pack's recogniser, and writes them into the manifest. */
#ifndef TOOLS_CALIBRATE_PRECISIONS_H
#define TOOLS_CALIBRATE_PRECISIONS_H

#include "calibrate.h"
#include "face/nn/nn.h"

/* Workers with this precision compute in float32, and do not check the manifest's template. */
#define PRECISIONS_EXACT FACE_ONLY_PREFIX "f32"

struct precisions {
	/* Each is compared with float32. */
	struct precision {
		bool measured, allowed;
		double cosine; /* the lowest cosine between the two templates of a face */
		double drawn;  /* that cosine for the drawn picture */
		double change; /* the root mean square change of the pairs' scores */
	} of[NN_PRECISIONS];
	size_t faces;
	double spread; /* the standard deviation of those scores */
	bool built_in; /* false if OpenCV runs the recogniser, always in float32 */
	float drawn[PACK_MAX_DIM];
};

/* Returns how many precisions beside float32 this processor can measure. */
unsigned precisions_count(void);
/* exact holds the sample's looks with PRECISIONS_EXACT. */
int precisions_measure(const struct pack *pack, struct look_how how, const struct pictures *sample,
		       const struct looks *exact, struct precisions *out) BM_MUST_CHECK;
void precisions_print(FILE *to, const struct precisions *precisions);
/* source is as manifest_quote returns it. */
int precisions_write(const struct pack *pack, const char *pack_dir,
		     const struct precisions *precisions, const char *source) BM_MUST_CHECK;

/* `biomatch calibrate --precisions`: all of the above, on a sample of the pictures in dir. */
int precisions_make(const struct pack *pack, struct look_how how, const char *dir,
		    const char *source, bool write) BM_MUST_CHECK;

#endif
