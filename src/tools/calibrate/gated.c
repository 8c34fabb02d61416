#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "calibrate.h"

/* As the product of two has the margin in it. */
static void gated_place(const struct pack *pack, const float *template, float *out)
{
	struct pack_shares place;

	pack_place(pack, pack->axes, template, &place);
	for (size_t i = 0; i < pack->n_crowds; i++)
		out[i] = sqrtf(pack->crowds[i].margin) * place.of[i];
}

int gated_open(const struct pack *pack, const struct pictures *pictures, const struct looks *looks,
	       const bool *chosen, struct gated *out)
{
	const struct pack_recognisability *gate = &pack->recognisability;
	struct accuracy_set *set = &out->set;

	*out = (struct gated){
		.rows = malloc((looks->n + 1) * looks->dim * sizeof(float)),
		.uncertainty = malloc((looks->n + 1) * sizeof(float)),
		.people = malloc((looks->n + 1) * sizeof(uint32_t)),
		.probe_only = malloc(looks->n + 1),
		.shares = malloc((looks->n + 1) * PACK_MAX_CROWDS * sizeof(float)),
		.set = {.dim = looks->dim, .margin = gate->margin, .n_shares = pack->n_crowds},
	};
	if (!out->rows || !out->uncertainty || !out->people || !out->probe_only || !out->shares)
		return BM_ENOMEM;
	for (size_t i = 0; i < looks->n; i++) {
		float measure = looks->list[i].recognisability;
		uint32_t person = pictures->list[i].label;

		if (!looks->list[i].made || (gate->weights && measure < gate->probe) ||
		    (chosen && !chosen[i]))
			continue;
		memcpy(out->rows + set->n * looks->dim, looks->templates + i * looks->dim,
		       looks->dim * sizeof(float));
		gated_place(pack, looks->templates + i * looks->dim,
			    out->shares + set->n * set->n_shares);
		out->uncertainty[set->n] = pack_uncertainty(pack, measure);
		out->probe_only[set->n] = gate->weights && measure < gate->reference;
		out->people[set->n++] = person;
		set->n_people = person < set->n_people ? set->n_people : person + 1;
	}
	set->rows = out->rows;
	set->uncertainty = out->uncertainty;
	set->people = out->people;
	set->probe_only = out->probe_only;
	set->shares = out->shares;
	return 0;
}

void gated_close(struct gated *gated)
{
	free(gated->rows);
	free(gated->uncertainty);
	free(gated->people);
	free(gated->probe_only);
	free(gated->shares);
}
