/*
 * Labelled pictures as the morph check meets them: honest applications, and the strangers whom
 * their remainders are compared with. Scores are the pack's; no sample of a register corrects them.
 */
#ifndef TOOLS_CALIBRATE_REMAINDERS_H
#define TOOLS_CALIBRATE_REMAINDERS_H

#include "calibrate.h"

/* Of one person, so that a few people with many pictures do not make the rates. */
#define REMAINDERS_PICTURES 6

struct remainders_face {
	const float *template;
	float recognisability;
	struct pack_shares shares;
	uint32_t person;
};

/* Borrows the pack and the looks. */
struct remainders {
	const struct pack *pack;
	struct remainders_face *faces; /* that are good enough for a reference */
	size_t n_faces;
	struct remainders_person {
		const struct remainders_face *first[REMAINDERS_PICTURES], *last; /* NULL for none */
		size_t n;
	} * people; /* by label */
	size_t n_people;
	float matches; /* the threshold of Compare */
};

/* BM_ENOMEM. It is closed after an error, too. */
int remainders_open(const struct pack *pack, const struct pictures *pictures,
		    const struct looks *looks, struct remainders *out) BM_MUST_CHECK;
void remainders_close(struct remainders *all);
/* False if the picture is not good enough for a reference. */
bool remainders_read_face(const struct pack *pack, const struct looks *looks, size_t at,
			  struct remainders_face *out);
/* The score, less the margin of poor pictures: what has to reach a threshold. */
float remainders_score(const struct pack *pack, const struct remainders_face *a,
		       const struct remainders_face *b);

/* A photograph that matches a capture. */
struct remainders_application {
	const struct remainders_face *capture;
	struct remainders_face remainder;
	float template[PACK_MAX_DIM];
};

/* False if they do not match, so that nothing would be searched. */
bool remainders_apply(const struct remainders *all, const struct remainders_face *photograph,
		      const struct remainders_face *capture, struct remainders_application *out);
/* What the remainder scores with a face; -INFINITY if that is the applicant, under any label. */
float remainders_meet(const struct remainders *all, const struct remainders_application *one,
		      const struct remainders_face *face);

/*
 * Prints which share of strangers reaches which score. With a pack's directory it stores that in
 * the manifest; source is as manifest_quote returns it.
 */
int remainders_calibrate(const struct remainders *all, const char *pack_dir,
			 const char *source) BM_MUST_CHECK;

#endif
