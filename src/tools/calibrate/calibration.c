/* A calibration: measured, printed for people, and written for a manifest. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "calibrate.h"

static void print_calibration(FILE *to, const struct calibration *c)
{
	const struct accuracy *a = c->accuracy;

	fprintf(to, "calibration:\n  id: %s\n  source: %s\n  mates: %llu\n  non_mates: %llu\n",
		c->id, c->source, (unsigned long long)a->mates, (unsigned long long)a->non_mates);
	fputs("  # After each point: the FMR measured at its score, and the FNMR, with 95 % "
	      "intervals.\n"
	      "  points:\n",
	      to);
	for (size_t i = 0; i < a->n_points; i++) {
		const struct accuracy_point *p = &a->points[i];

		fprintf(to,
			"    - {fmr: %.0e, score: %.4f} # FMR %.2e (%.2e to %.2e), FNMR %.4f (%.4f "
			"to %.4f)\n",
			a->targets[i], (double)p->score, p->fmr.rate, p->fmr.low, p->fmr.high,
			p->fnmr.rate, p->fnmr.low, p->fnmr.high);
	}
	fprintf(to, "  band_stranger: %.4f\n  band_mate: %.4f\n", (double)a->stranger,
		(double)a->mate);
}

static bool calibration_is_usable(const struct accuracy *a)
{
	for (size_t i = 1; i < a->n_points; i++) {
		if (a->points[i].score <= a->points[i - 1].score)
			return false;
	}
	return a->n_points >= 2 && a->stranger < a->mate;
}

int calibration_write(const char *pack_dir, const struct calibration *c)
{
	struct manifest_section section;

	if (!calibration_is_usable(c->accuracy))
		return complain(
			BM_EINVAL,
			"these pairs are too few, or their scores too alike, for a calibration; "
			"add more people, and check that each directory holds one person");
	if (manifest_begin(&section))
		return BM_ENOMEM;
	print_calibration(section.to, c);
	return manifest_end(&section, 0, pack_dir, "calibration");
}

int calibration_export(const char *dir, const struct pack *pack, const struct calibration *c)
{
	const char *path = PATH_IN(dir, "calibration.yaml");
	FILE *to;

	if (mkdir(dir, 0755) && access(dir, W_OK))
		return complain(BM_EIO, "%s cannot be made: %m", dir);
	to = fopen(path, "we");
	if (to)
		print_calibration(to, c);
	if (!to || fclose(to))
		return complain(BM_EIO, "%s cannot be written: %m", path);
	return figure_write(dir, pack, c->accuracy);
}

/* How many pictures gave no template, and why. */
static void print_failures(FILE *to, const struct looks *looks)
{
	struct accuracy_rate fta;
	size_t failed = 0;

	for (size_t i = 0; i < looks->n; i++)
		failed += !looks->list[i].made;
	fta = accuracy_share((double)failed, (double)looks->n);
	fprintf(to, "failure to acquire: %zu of %zu pictures, %.2f %% (%.2f to %.2f)\n", failed,
		looks->n, 100 * fta.rate, 100 * fta.low, 100 * fta.high);
	for (size_t i = 0; i < looks->n; i++) {
		size_t same = 0;

		for (size_t j = 0; j < looks->n; j++) {
			if (strcmp(looks->list[i].reason, looks->list[j].reason))
				continue;
			if (j < i)
				break;
			same++;
		}
		if (same && !looks->list[i].made)
			fprintf(to, "  %-20s %6zu\n", looks->list[i].reason, same);
	}
}

void calibration_print_rates(FILE *to, const struct accuracy *a)
{
	fprintf(to, "%llu mate pairs, %llu non-mate pairs\n", (unsigned long long)a->mates,
		(unsigned long long)a->non_mates);
	fputs("\n| FMR wanted | score | FMR (95 %) | FNMR (95 %) |\n|--:|--:|--:|--:|\n", to);
	for (size_t i = 0; i < a->n_points; i++) {
		const struct accuracy_point *p = &a->points[i];

		fprintf(to, "| %.0e | %.4f | %.2e (%.2e to %.2e) | %.2f %% (%.2f to %.2f) |\n",
			a->targets[i], (double)p->score, p->fmr.rate, p->fmr.low, p->fmr.high,
			100 * p->fnmr.rate, 100 * p->fnmr.low, 100 * p->fnmr.high);
	}
}

void calibration_print_losses(FILE *to, const struct pack *pack, const struct looks *looks)
{
	const struct pack_recognisability *gate = &pack->recognisability;
	size_t made = 0, probes = 0, references = 0;

	print_failures(to, looks);
	for (size_t i = 0; i < looks->n; i++) {
		if (!looks->list[i].made)
			continue;
		made++;
		probes += looks->list[i].recognisability < gate->probe;
		references += looks->list[i].recognisability < gate->reference;
	}
	if (gate->weights && made)
		fprintf(to,
			"not recognisable: %.2f %% of the others as probes, %.2f %% as "
			"references\n",
			100 * (double)probes / (double)made,
			100 * (double)references / (double)made);
}

int calibration_measure(const struct pack *pack, const struct pictures *pictures,
			const struct looks *looks, struct accuracy *a)
{
	struct gated gated;
	int error = gated_open(pack, pictures, looks, NULL, &gated);

	if (!error)
		error = accuracy_measure(&gated.set, a);
	gated_close(&gated);
	if (error == BM_EINVAL)
		return complain(error, "there must be two pictures of a person, and two people");
	if (!error && !a->n_points)
		return complain(
			BM_EINVAL,
			"%llu pairs of two people are too few for any rate; add more people",
			(unsigned long long)a->non_mates);
	return error;
}
