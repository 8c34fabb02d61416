/* `biomatch calibrate --gate`: reads the pictures, has a gate learnt and measured, and writes it.
 */
#include "gate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "progress.h"

#define GATE_TARGET_FMR 1e-4

static const char *gate_tail(const char *path, unsigned parts)
{
	const char *at = path + strlen(path);

	while (at > path && (at[-1] != '/' || --parts))
		at--;
	return at;
}

static int gate_number(struct gate_name *names, size_t *n, size_t max, const char *name, size_t len,
		       uint32_t *out)
{
	size_t i = 0;

	while (i < *n && (strncmp(names[i].name, name, len) || names[i].name[len]))
		i++;
	if (i == max || len >= GATE_NAME)
		return complain(BM_EINVAL, "there are more than %zu faults or families", max);
	if (i == *n)
		snprintf(names[(*n)++].name, GATE_NAME, "%.*s", (int)len, name);
	*out = (uint32_t)i;
	return 0;
}

static int gate_by_tail(const void *a, const void *b)
{
	return strcmp(gate_tail((*(const struct picture *const *)a)->path, 2),
		      gate_tail((*(const struct picture *const *)b)->path, 2));
}

/* FAMILY/FAULT/PERSON/FILE, of which PERSON/FILE is the clean picture's. */
static int gate_place(struct gate *gate, size_t at)
{
	const char *path = gate->faulty.list[at].path, *end = gate_tail(path, 2);
	const char *fault = gate_tail(path, 3), *family = gate_tail(path, 4);
	const struct picture *key = &gate->faulty.list[at], **found;
	int error;

	found = bsearch(&key, gate->by_tail, gate->clean.n, sizeof(*found), gate_by_tail);
	if (!found) {
		(void)complain(0, "%s has no clean picture of that name", path);
		return BM_EINVAL;
	}
	error = gate_number(gate->faults, &gate->n_faults, 4 * GATE_MAX_FAMILIES, fault,
			    (size_t)(end - fault - 1), &gate->fault[at]);

	if (!error)
		error = gate_number(gate->families, &gate->n_families, GATE_MAX_FAMILIES, family,
				    (size_t)(fault - family - 1), &gate->family[at]);
	if (error)
		return error;
	gate->source[at] = (size_t)(*found - gate->clean.list);
	gate->faulty.list[at].label = (*found)->label;
	if (!gate->clean_looks.list[gate->source[at]].made)
		gate->source[at] = SIZE_MAX;
	return 0;
}

static int gate_look(struct gate *gate, const struct look_how *how, const char *faulty)
{
	int error = pictures_list(faulty, &gate->faulty);

	if (error)
		return error;
	gate->by_tail = calloc(gate->clean.n, sizeof(*gate->by_tail));
	gate->source = calloc(gate->faulty.n, sizeof(*gate->source));
	gate->fault = calloc(gate->faulty.n, sizeof(*gate->fault));
	gate->family = calloc(gate->faulty.n, sizeof(*gate->family));
	if (!gate->by_tail || !gate->source || !gate->fault || !gate->family)
		return BM_ENOMEM;
	for (size_t i = 0; i < gate->clean.n; i++)
		gate->by_tail[i] = &gate->clean.list[i];
	qsort(gate->by_tail, gate->clean.n, sizeof(*gate->by_tail), gate_by_tail);
	progress_step("looking at the pictures with faults", gate->faulty.n, NULL);
	error = look_at(&gate->faulty, gate->pack, how, &gate->faulty_looks);
	for (size_t i = 0; !error && i < gate->faulty.n; i++)
		error = gate_place(gate, i);
	return error;
}

static int gate_write(const struct pack *pack, const char *pack_dir, const char *source)
{
	const struct pack_recognisability *made = &pack->recognisability;
	struct manifest_section section;
	int error = manifest_begin(&section);

	if (error)
		return error;
	fprintf(section.to,
		"recognisability:\n  layer: \"%s\"\n  source: %s\n  probe: %.3f\n  reference: "
		"%.3f\n"
		"  certain: %.3f\n  margin: %.2f\n",
		made->layer, source, (double)made->probe, (double)made->reference,
		(double)made->certain, (double)made->margin);
	error = manifest_print_floats(section.to, 2, "weights", made->weights,
				      made->n_features + 1);
	if (!error && made->n_directions) {
		fprintf(section.to, "  near: %.3f\n  far: %.3f\n", (double)made->near,
			(double)made->far);
		error = manifest_print_vectors(section.to, 2, "directions", made->directions,
					       made->n_directions, pack->dim);
	}
	fputc('\n', section.to);
	return manifest_end(&section, error, pack_dir, "recognisability");
}

static void gate_free(struct gate *gate)
{
	looks_free(&gate->faulty_looks);
	pictures_free(&gate->faulty);
	free(gate->by_tail);
	free(gate->source);
	free(gate->fault);
	free(gate->family);
	free(gate->mean);
	free(gate->deviation);
	free(gate->squares);
	free(gate->sums);
	free(gate->directions);
	free(gate);
}

/* The report's threshold: the strictest there is where the calibration ends above the target. */
static int gate_find_threshold(struct gate *gate)
{
	double smallest;

	gate->total.target = GATE_TARGET_FMR;
	if (!pack_threshold(gate->pack, GATE_TARGET_FMR, &gate->threshold, &smallest))
		return 0;
	printf("Measured at an FMR of %g: the calibration does not support %g.\n\n", smallest,
	       GATE_TARGET_FMR);
	gate->total.target = smallest;
	return pack_threshold(gate->pack, smallest, &gate->threshold, &smallest);
}

int gate_make_from(const struct pack *pack, const struct look_how *how, struct gate_clean clean,
		   const char *faulty, const char *source, bool write, struct gate_total *out)
{
	struct gate *gate = calloc(1, sizeof(*gate));
	struct pack made = *pack;
	float *weights = NULL;
	int error;

	if (!gate)
		return BM_ENOMEM;
	gate->pack = pack;
	gate->clean = *clean.pictures;
	gate->clean_looks = *clean.looks;
	error = gate_find_threshold(gate) ?: gate_look(gate, how, faulty);
	gate->dim = gate->clean_looks.n_features + 1;
	weights = calloc(gate->dim, sizeof(*weights));
	if (!error) {
		progress_step("learning the recognisability check", gate->n_families + 1, "rounds");
		error = weights ? gate_prepare(gate) : BM_ENOMEM;
	}
	if (!error)
		error = gate_report(gate, weights, &made, write);
	if (!error && write)
		error = gate_write(&made, how->pack_dir, source);
	*out = gate->total;
	free(weights);
	gate_free(gate);
	return error;
}

int gate_make(const struct pack *pack, const struct look_how *how, const char *clean,
	      const char *faulty, const char *source, bool write)
{
	struct gate_total total;
	struct pictures pictures;
	struct looks looks;
	int error;

	if (!pack->recognisability.layer)
		return complain(BM_EINVAL,
				"the manifest names no map: add \"recognisability: {layer: "
				"NAME}\", the embedding network's last that has more than a pixel");
	/* Report a mistyped directory before the clean pictures are analysed. */
	error = pictures_list(faulty, &pictures);
	pictures_free(&pictures);
	if (!error)
		error = pictures_list(clean, &pictures);
	if (error)
		return error;
	error = look_at(&pictures, pack, how, &looks);
	if (!error)
		error = gate_make_from(pack, how, (struct gate_clean){&pictures, &looks}, faulty,
				       source, write, &total);
	looks_free(&looks);
	pictures_free(&pictures);
	return error;
}
