/* What each fault costs under a gate, measured on the people whom it was not learnt from. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "gate.h"
#include "match/score/score.h"
#include "progress.h"

/* One fault, on the people who were held back. */
struct gate_row {
	size_t n, found, probes, references;
	struct accuracy_rate fmr;
	double fmr_clean, fnmr;
	uint64_t pairs; /* pairs of strangers who both have the fault */
};

static bool gate_matches(const struct gate *gate, const struct pack *pack, size_t faulty,
			 size_t clean)
{
	const float *probe = gate->faulty_looks.templates + faulty * pack->dim;
	const float *reference = gate->clean_looks.templates + clean * pack->dim;
	const float least =
		gate->threshold + pack_margin(pack, gate->faulty_looks.list[faulty].recognisability,
					      gate->clean_looks.list[clean].recognisability);

	/* The cosine is far cheaper than the score. The larger of both corrections counts. */
	return score_dot(probe, reference, pack->dim) >= least &&
	       pack_score(pack, probe, reference, 0) >= gate->threshold;
}

/* Against clean pictures: strangers that match, and the same picture that no longer does. */
static void gate_cross(const struct gate *gate, const struct pack *pack, size_t at,
		       struct gate_row *row, double *strangers, double *matched, double *lost)
{
	for (size_t i = 0; i < gate->clean.n; i++) {
		const struct look *look = &gate->clean_looks.list[i];

		if (!look->made || look->recognisability < pack->recognisability.reference ||
		    gate->clean.list[i].label == gate->faulty.list[at].label ||
		    gate_is_learnt(gate->clean.list[i].label))
			continue;
		*strangers += 1;
		*matched += gate_matches(gate, pack, at, i);
	}
	if (gate->source[at] != SIZE_MAX)
		*lost += !gate_matches(gate, pack, at, gate->source[at]);
	row->probes++;
}

/* The pictures with a fault that are measured, and what the gate makes of each. */
static void gate_choose(const struct gate *gate, const struct pack *pack, uint32_t fault,
			bool *chosen, struct gate_row *row)
{
	double strangers = 0, matched = 0, lost = 0;

	for (size_t i = 0; i < gate->faulty.n; i++) {
		const struct look *look = &gate->faulty_looks.list[i];

		chosen[i] = gate->fault[i] == fault && !gate_is_learnt(gate->faulty.list[i].label);
		row->n += chosen[i];
		if (!chosen[i] || !look->made)
			continue;
		row->found++;
		row->references += look->recognisability >= pack->recognisability.reference;
		if (look->recognisability >= pack->recognisability.probe)
			gate_cross(gate, pack, i, row, &strangers, &matched, &lost);
	}
	row->fmr_clean = strangers > 0 ? matched / strangers : 0;
	row->fnmr = row->probes ? lost / (double)row->probes : 0;
}

/* Counts the pairs of strangers that accuracy_measure_at compares. */
static uint64_t gate_count_pairs(const struct accuracy_set *set)
{
	uint64_t pairs = 0;

	for (size_t a = 0; a < set->n; a++) {
		for (size_t b = 0; b < a; b++)
			pairs += set->people[a] != set->people[b] &&
				 !(set->probe_only[a] && set->probe_only[b]);
	}
	return pairs;
}

static int gate_rate(const struct gate *gate, const struct pack *pack, uint32_t fault,
		     struct gate_row *row)
{
	bool *chosen = calloc(gate->faulty.n, sizeof(*chosen));
	struct accuracy_point point;
	struct gated gated;
	int error;

	*row = (struct gate_row){0};
	if (!chosen)
		return BM_ENOMEM;
	gate_choose(gate, pack, fault, chosen, row);
	error = gated_open(pack, &gate->faulty, &gate->faulty_looks, chosen, &gated);
	if (!error)
		error = accuracy_measure_at(&gated.set, &gate->threshold, 1, &point);
	if (!error)
		row->pairs = gate_count_pairs(&gated.set);
	gated_close(&gated);
	free(chosen);
	/* Where no two are left, nothing is known of their rate. */
	row->fmr = error ? accuracy_share(0, 0) : point.fmr;
	return error == BM_EINVAL ? 0 : error;
}

static double gate_share(size_t part, size_t whole)
{
	return whole ? 100 * (double)part / (double)whole : 0;
}

/* Rows of the faults of one family, or of all for SIZE_MAX. */
static int gate_rate_family(const struct gate *gate, size_t family, const struct pack *pack,
			    struct gate_row *rows)
{
	int error = 0;

	for (size_t i = 0; !error && i < gate->faulty.n; i++) {
		uint32_t fault = gate->fault[i];

		if (!rows[fault].n && (family == SIZE_MAX || gate->family[i] == family))
			error = gate_rate(gate, pack, fault, &rows[fault]);
	}
	return error;
}

/* The same under the gate learnt without the family. */
static int gate_rate_without(struct gate *gate, size_t without, float *weights, struct pack *pack,
			     struct gate_row *rows)
{
	int error = gate_learn(gate, without, weights, pack);

	if (!error)
		error = gate_rate_family(gate, without, pack, rows);
	progress_add();
	return error;
}

static void gate_print_fault(const char *name, const struct gate_row *row,
			     const struct gate_row *left_out)
{
	printf("| %s | %.0f | %.0f | %.0f | %.1e (%.0e to %.0e) | %.1e | %.1f |", name,
	       gate_share(row->n - row->found, row->n), gate_share(row->n - row->probes, row->n),
	       gate_share(row->n - row->references, row->n), row->fmr.rate, row->fmr.low,
	       row->fmr.high, row->fmr_clean, 100 * row->fnmr);
	printf(" %.0f | %.1e (%.0e to %.0e) |\n",
	       gate_share(left_out->n - left_out->probes, left_out->n), left_out->fmr.rate,
	       left_out->fmr.low, left_out->fmr.high);
}

int gate_report(struct gate *gate, float *weights, struct pack *pack, bool replace)
{
	struct gate_row *rows = calloc(gate->n_faults, sizeof(*rows));
	struct gate_row *left_out = calloc(gate->n_faults, sizeof(*left_out));
	int error = rows && left_out ? 0 : BM_ENOMEM;

	replace |= !pack->recognisability.weights;
	/* As the workers measured them, before other gates do. */
	if (!error && !replace)
		error = gate_rate_family(gate, SIZE_MAX, pack, rows);
	for (size_t i = 0; !error && i < gate->n_families; i++)
		error = gate_rate_without(gate, i, weights, pack, left_out);
	if (!error && replace)
		error = gate_rate_without(gate, SIZE_MAX, weights, pack, rows);
	progress_erase();
	if (!error) {
		puts("| fault | no face used, % | refused as probe, % | as reference, % | FMR, "
		     "same "
		     "fault (95 %) | FMR, clean | FNMR, % | refused, left out, % | FMR, left out "
		     "|\n|---|--:|--:|--:|--:|--:|--:|--:|--:|");
		for (size_t i = 0; i < gate->n_faults; i++) {
			gate_print_fault(gate->faults[i].name, &rows[i], &left_out[i]);
			gate_add_to_total(
				&gate->total, gate->faults[i].name,
				(uint64_t)llround(rows[i].fmr.rate * (double)rows[i].pairs),
				rows[i].pairs);
		}
		putchar('\n');
		gate_print_total(stdout, &gate->total);
	}
	free(rows);
	free(left_out);
	return error;
}
