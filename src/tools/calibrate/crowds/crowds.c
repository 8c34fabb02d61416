/* Learns crowds, wide ones first, and writes the manifest's section. */
#include "crowds.h"

#include <stdlib.h>

/* The pack's own crowds stay: they may be of people whom this sample lacks. */
static int crowds_learn(struct crowds *c, const struct pack *pack)
{
	double smallest;
	bool *held;
	int error = 0;

	if (pack_threshold(pack, CROWDS_FMR, &c->threshold, &smallest))
		return complain(BM_EINVAL,
				"the calibration ends at an FMR of %g, and crowds need %g; "
				"calibrate with more people",
				smallest, CROWDS_FMR);
	c->pack.n_crowds = c->pack.n_axes = 0;
	for (size_t i = 0; !error && i < pack->n_crowds; i++)
		error = crowds_append(c, pack->crowds[i], pack->axes + c->pack.n_axes * pack->dim);
	crowds_place(c);
	held = calloc(c->groups->n + 1, sizeof(*held));
	if (!error)
		error = held ? wide_learn(c, held) : BM_ENOMEM;
	for (size_t i = 0; !error && i < c->groups->n; i++)
		error = held[i] ? 0 : narrow_learn(c, &c->groups->list[i]);
	free(held);
	return error;
}

static int crowds_write(const struct crowds *c, const char *pack_dir)
{
	char quoted[MAX_QUOTED];
	const float *axes = c->axes;
	struct manifest_section section;
	int error = manifest_begin(&section);

	if (error)
		return error;
	fputs("crowds:\n", section.to);
	for (size_t i = 0; !error && i < c->pack.n_crowds; i++) {
		const struct pack_crowd *crowd = &c->pack.crowds[i];

		fprintf(section.to, "  - source: %s\n    margin: %.3f\n",
			manifest_quote(crowd->source, quoted), (double)crowd->margin);
		error = manifest_print_floats(section.to, 4, "weights", crowd->weights,
					      2 * crowd->n_axes + 1)
				?: manifest_print_vectors(section.to, 4, "axes", axes,
							  crowd->n_axes, c->pack.dim);
		axes += crowd->n_axes * c->pack.dim;
	}
	fputc('\n', section.to);
	return manifest_end(&section, error, pack_dir, "crowds");
}

int crowds_make(const struct pack *pack, const char *pack_dir, const struct pictures *pictures,
		const struct looks *looks, const struct groups *groups, const char *source,
		bool write)
{
	struct crowds c = {.pack = *pack, .groups = groups, .source = source ?: "not said"};
	int error;

	c.pack.axes = c.axes = malloc((size_t)PACK_MAX_AXES * pack->dim * sizeof(float));
	error = c.axes ? crowds_gather(&c, pictures, looks) : BM_ENOMEM;
	if (!error)
		error = crowds_learn(&c, pack);
	if (!error && write && c.pack.n_crowds > pack->n_crowds)
		error = crowds_write(&c, pack_dir);
	free(c.people);
	free(c.axes);
	return error;
}
