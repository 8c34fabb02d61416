/*
 * A large survey takes seconds of a core, and gates would wait for it at every start. So its
 * figures are saved in the store. They hold no template: a start reads the sample from the gallery.
 */
#ifndef SERVICE_STRICTNESS_SAVED_SURVEY_H
#define SERVICE_STRICTNESS_SAVED_SURVEY_H

#include "population.h"

struct saved_survey {
	uint64_t sum;
	uint64_t method; /* a checksum of the program's version and of the pack's calibration */
	uint64_t members_sum;
	uint64_t next_row, encounters; /* of the gallery */
	struct survey survey;
	struct neighbours_scale scale;
	/* The row numbers of members who were left out, because another member shows their face. */
	uint64_t n_copies, copies[SURVEY_MAX];
};

/* Saves the survey of a gallery in the background. A failure only makes the next start slower. */
void saved_survey_write(struct populations *all, struct population *one);
extern const struct job saved_survey_job;
/* Returns the saved survey for free, or NULL if there is none by this program and pack. */
struct saved_survey *saved_survey_read(struct gallery_snapshot *snapshot,
				       const struct population *one);
/* Gives the saved scale to a neighbourhood of these members, and leaves out the known copies. */
void saved_survey_apply(const struct saved_survey *saved, const struct gallery_member *members,
			struct neighbourhood *neighbourhood);

#endif
