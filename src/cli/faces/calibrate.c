/* calibrate --gallery: how strict must a search of a gallery be? */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/command.h"

static const struct method measure_method = {WIRE_RPC(MatchingService, MeasureGallery)};
static const struct method keep_method = {WIRE_RPC(AdminService, KeepCalibration)};

#define MEASURED_MISSES 24

/* What the service has measured so far; it alone can read that. */
struct measured {
	uint8_t *data;
	size_t len;
	json_t *suspects;
	bool is_staged;
	/* Of a complete measurement. They outlast the arena. */
	json_t *json;
	char staged_model[128];
	struct {
		double fpir;
		char text[64];
	} misses[MEASURED_MISSES];
	size_t n_misses;
};

static int measured_take(struct measured *m, const Biomatch__V1__MeasureGalleryResponse *part)
{
	uint8_t *data = malloc(part->measurement.len + 1);

	if (!data)
		return BM_ENOMEM;
	if (part->measurement.len)
		memcpy(data, part->measurement.data, part->measurement.len);
	free(m->data);
	m->data = data;
	m->len = part->measurement.len;
	for (size_t i = 0; i < part->n_suspects; i++) {
		if (json_array_append_new(m->suspects, message_json(&part->suspects[i]->base)))
			return BM_ENOMEM;
	}
	return 0;
}

/* Asks until all is measured. The last response stays in the arena. */
static int measured_measure(struct cli *cli, struct measured *m,
			    const Biomatch__V1__MeasureGalleryResponse **out)
{
	Biomatch__V1__MeasureGalleryRequest request = BIOMATCH__V1__MEASURE_GALLERY_REQUEST__INIT;
	ProtobufCMessage *reply;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.gallery = (char *)(uintptr_t)cli->options.gallery;
	request.probes = cli->options.probes;
	request.staged = m->is_staged;
	for (;;) {
		int result;

		request.measurement = (ProtobufCBinaryData){m->len, m->data};
		result = cli_call(cli, &measure_method, &request.base, &reply);
		if (result)
			return result;
		*out = WIRE_AS(MeasureGalleryResponse, reply);
		if (measured_take(m, *out))
			return cli_fail_file(cli, "keep the measurement", BM_ENOMEM);
		if (isatty(STDERR_FILENO))
			fprintf(stderr, "\r%u of %u people searched for%s", (*out)->searched,
				(*out)->probes, (*out)->complete ? "\n" : "");
		if ((*out)->complete)
			return EXIT_DONE;
		arena_reset(&cli->arena);
	}
}

static void measured_print_points(const Biomatch__V1__MeasureGalleryResponse *all)
{
	struct table *table = table_new(4);

	table_add(table, "FPIR", "score", "measured (95 %)", "FNIR (95 %)", NULL);
	for (size_t i = 0; i < all->n_points; i++) {
		const Biomatch__V1__SearchPoint *point = all->points[i];
		char target[32], score[32], shares[2][64];

		snprintf(target, sizeof(target), "%.3g", point->target_fpir);
		snprintf(score, sizeof(score), "%.4f", (double)point->threshold);
		table_add(table, target, score, share_text(point->fpir, "extrapolated", shares[0]),
			  share_text(point->fnir, "not stated", shares[1]), NULL);
	}
	table_print(table);
	table_free(table);
}

static void measured_print_suspects(const json_t *suspects, const char *gallery)
{
	const json_t *pair;
	size_t i;

	if (json_array_size(suspects))
		printf("\n%zu look like somebody else. They raise no threshold. Send them to the "
		       "officers with\nbiomatch duplicates %s --open-cases:\n",
		       json_array_size(suspects), gallery);
	json_array_foreach(suspects, i, pair)
	{
		const json_t *other = json_object_get(pair, "duplicate");
		char one[4 * 128 + 1], two[4 * 128 + 1];

		text_clean(json_string_value(json_object_get(pair, "subject_id")), one,
			   sizeof(one));
		text_clean(json_string_value(json_object_get(other, "subject_id")), two,
			   sizeof(two));
		printf("  %s  %s\n", one, two);
	}
}

static void measured_print_pairs(const Biomatch__V1__MeasureGalleryResponse *all)
{
	struct table *table = table_new(4);

	puts("\nThese pairs set the thresholds. Each raises the one for its FPIR, and for every "
	     "larger FPIR:\n");
	table_add(table, "subject", "other", "score", "FPIR", NULL);
	for (size_t i = 0; i < all->n_threshold_pairs; i++) {
		const Biomatch__V1__ThresholdPair *pair = all->threshold_pairs[i];
		char score[32], target[32];

		snprintf(score, sizeof(score), "%.2f", pair->score);
		snprintf(target, sizeof(target), "%.3g", pair->target_fpir);
		table_add(table, pair->subject_id, pair->other_id, score, target, NULL);
	}
	table_print(table);
	table_free(table);
}

static void measured_print_advice(const char *gallery)
{
	printf("\nTwins and second identities raise a threshold, and searches then miss more "
	       "people.\n"
	       "Have an officer check these pairs, and measure again:\n"
	       "  twins       biomatch cases look-alikes %s SUBJECT OTHER\n"
	       "  one person  biomatch subject merge %s SUBJECT OTHER\n"
	       "Leave unrelated people as they are: the threshold has to keep such strangers "
	       "apart.\n",
	       gallery, gallery);
}

static void measured_print(const Biomatch__V1__MeasureGalleryResponse *all, const json_t *suspects,
			   const char *gallery)
{
	printf("%u people searched for among %llu references, %u of them with several "
	       "encounters\n\n",
	       all->searched, (unsigned long long)all->references, all->mated);
	measured_print_points(all);
	printf("\nAn FPIR below %.3g needs more people, or a purpose that extrapolates.\n",
	       all->least_fpir);
	if (all->n_points && !all->points[0]->fnir)
		puts("The FNIR is not stated: too few people have several encounters in use.");
	measured_print_suspects(suspects, gallery);
	if (!all->n_threshold_pairs)
		return;
	measured_print_pairs(all);
	measured_print_advice(gallery);
}

static int measured_keep(struct cli *cli, const struct measured *m, json_t **out)
{
	Biomatch__V1__KeepCalibrationRequest request = BIOMATCH__V1__KEEP_CALIBRATION_REQUEST__INIT;
	const Biomatch__V1__GalleryCalibration *kept;
	char id[REQUEST_ID_LEN + 1], until[32];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	if (result)
		return result;
	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.gallery = (char *)(uintptr_t)cli->options.gallery;
	request.measurement = (ProtobufCBinaryData){m->len, m->data};
	result = cli_call(cli, &keep_method, &request.base, &reply);
	if (result)
		return result;
	kept = WIRE_AS(KeepCalibrationResponse, reply)->calibration;
	if (!kept)
		return cli_fail_file(cli, "read what is kept", BM_EPROTO);
	*out = message_json(&kept->base);
	time_format(kept->valid_until, until);
	if (!cli->options.json)
		printf("\nKept as %s, until %s or %llu references.\n", kept->calibration_id, until,
		       (unsigned long long)kept->max_references);
	return EXIT_DONE;
}

/* Notes what the service has measured, and what it keeps; kept is NULL for nothing. */
static int measured_note(const Biomatch__V1__MeasureGalleryResponse *all, struct measured *m,
			 json_t *kept)
{
	text_clean(all->staged_model, m->staged_model, sizeof(m->staged_model));
	for (size_t i = 0; i < all->n_points && i < MEASURED_MISSES && all->points[i]->fnir; i++) {
		m->misses[i].fpir = all->points[i]->target_fpir;
		share_text(all->points[i]->fnir, "", m->misses[m->n_misses++].text);
	}
	m->json = message_json(&all->base);
	return m->json && !json_object_set(m->json, "suspects", m->suspects) &&
			       (!kept || !json_object_set(m->json, "kept", kept))
		       ? EXIT_DONE
		       : EXIT_LOCAL;
}

static int measured_run(struct cli *cli, struct measured *m)
{
	const Biomatch__V1__MeasureGalleryResponse *all;
	json_t *kept = NULL;
	int result;

	m->suspects = json_array();
	result = m->suspects ? measured_measure(cli, m, &all) : EXIT_LOCAL;
	if (!result && !cli->options.json)
		measured_print(all, m->suspects, cli->options.gallery);
	if (!result && !cli->options.dry_run)
		result = measured_keep(cli, m, &kept);
	if (!result)
		result = measured_note(all, m, kept);
	json_decref(kept);
	json_decref(m->suspects);
	free(m->data);
	return result;
}

static void measured_print_misses(const struct measured *first, const struct measured *second)
{
	struct table *table = table_new(3);

	puts("\nThe share of people whom a search misses (FNIR, 95 %):\n");
	table_add(table, "FPIR", "first model", first->staged_model, NULL);
	for (size_t i = 0; i < first->n_misses && i < second->n_misses; i++) {
		char target[32];

		snprintf(target, sizeof(target), "%.3g", first->misses[i].fpir);
		if (first->misses[i].fpir == second->misses[i].fpir)
			table_add(table, target, first->misses[i].text, second->misses[i].text,
				  NULL);
	}
	table_print(table);
	table_free(table);
}

static int measured_run_second(struct cli *cli, const struct measured *first)
{
	struct measured second = {.is_staged = true};
	int result;

	if (!cli->options.json)
		printf("\nThe second model, %s:\n", first->staged_model);
	result = measured_run(cli, &second);
	if (!result && !cli->options.json && first->n_misses && second.n_misses)
		measured_print_misses(first, &second);
	if (!result && json_object_set(first->json, "staged", second.json))
		result = EXIT_LOCAL;
	json_decref(second.json);
	return result;
}

int run_calibrate(struct cli *cli)
{
	struct measured first = {0};
	int result = measured_run(cli, &first);

	if (!result && *first.staged_model)
		result = measured_run_second(cli, &first);
	if (!result && cli->options.json)
		result = json_print(first.json, JSON_INDENT(2));
	json_decref(first.json);
	return result;
}
