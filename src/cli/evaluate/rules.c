#include "rules.h"

#include "base/memstream.h"
#include "cli/launch/launch.h"
#include "rules.gen.h"

#define RULES_MAX_FMR 0.1

struct rules {
	FILE *out;
	const struct side *side;
	bool is_full, is_bulk, is_fresh;
};

char *rules_name_slot(unsigned slot, char out[RULES_NAME])
{
	snprintf(out, RULES_NAME, "slot-%u", slot);
	return out;
}

char *rules_name_play(enum rules_use use, size_t camera_kind, unsigned slot, char out[RULES_NAME])
{
	snprintf(out, RULES_NAME, "play-%u-%zu-%u", (unsigned)use, camera_kind, slot);
	return out;
}

char *rules_name_judge(unsigned frames, unsigned slot, char out[RULES_NAME])
{
	snprintf(out, RULES_NAME, "judge-%u-%u", frames, slot);
	return out;
}

/* The policy has been checked, so the option is a word, a number, or a map of these. */
static void rules_copy(const struct rules *r, const char *key)
{
	const struct yaml_value *option = yaml_find(r->side->options, key);

	if (!option)
		return;
	fprintf(r->out, "  %s: %s", key, option->text ? option->text : "{");
	for (const struct yaml_value *v = option->first; v; v = v->next)
		fprintf(r->out, "%s: %s%s", v->key, v->text, v->next ? ", " : "");
	fputs(option->text ? "\n" : "}\n", r->out);
}

static void rules_begin(const struct rules *r, const char *name, const char *operations,
			const char *galleries)
{
	fprintf(r->out,
		"- name: %s\n  legal_basis: evaluation\n  classes: [trial]\n  priority: %s\n  "
		"operations: [%s]\n  galleries: [%s]\n  pictures: %s\n",
		name, r->is_bulk ? "bulk" : "lane", operations, galleries,
		r->is_fresh ? "attended" : "files");
}

/*
 * `read` lets a purpose that only compares name the gallery whose sample corrects its scores. Until
 * that gallery is full, the pack decides alone, so that the sample can only raise a threshold.
 */
static void rules_begin_decision(const struct rules *r, const char *name, unsigned slot,
				 bool is_final)
{
	const struct policy_purpose *p = r->side->purpose;
	char type[RULES_NAME];

	rules_begin(r, name, r->side->verifies ? "verify, extract" : "compare, extract, read",
		    r->is_full ? RULES_PEOPLE : "none");
	fprintf(r->out, "  raw_scores: true\n  neighbours: %s\n  calibration: %s\n",
		p->without_neighbours || !r->is_full ? "off" : "on",
		is_final && policy_goes_by_gallery(p) ? "gallery" : "pack");
	if (r->side->verifies)
		fprintf(r->out, "  max_references: 1\n  reference_types: [%s]\n",
			rules_name_slot(slot, type));
}

/* A log lacks the verdicts of cameras that judge liveness, so their captures count as live. */
static void rules_write_liveness(const struct rules *r, const struct camera *camera)
{
	if (r->side->purpose->pad == POLICY_PAD_OFF || camera->judges_liveness)
		return;
	/* `reject` stops the same captures as `refer`, but with an error in place of an answer. */
	fprintf(r->out, "  pad: %s\n",
		r->side->purpose->pad == POLICY_PAD_RECORD ? "record" : "refer");
	if (camera->threshold > 0)
		fprintf(r->out, "  pad_threshold: %.15g\n", camera->threshold);
	else
		fprintf(r->out, "  pad_bpcer: %.15g\n", r->side->purpose->pad_bpcer);
	rules_copy(r, "pad_room");
}

static void rules_write_play(const struct rules *r, enum rules_use use, size_t kind, unsigned slot)
{
	const bool is_fresh =
		(use == RULES_FIRST || use == RULES_COPY) && r->side->purpose->fresh_captures;
	char name[RULES_NAME];

	rules_begin_decision(
		&(struct rules){r->out, r->side, r->is_full, use == RULES_HINT, is_fresh},
		rules_name_play(use, kind, slot, name), slot, use >= RULES_FINAL);
	fprintf(r->out, "  target_fmr: %.15g\n", r->side->purpose->target_fmr);
	for (size_t i = 0; i < sizeof(rules_copied) / sizeof(rules_copied[0]); i++)
		rules_copy(r, rules_copied[i]);
	rules_copy(r, r->side->verifies ? "frames" : "portrait");
	if (use == RULES_COPY)
		fputs("  min_age: 1\n", r->out);
	else
		rules_copy(r, "min_age");
	if (is_fresh)
		fputs("  capture_lifetime: 1h\n  retry_within: 10m\n", r->out);
	rules_write_liveness(r, &r->side->cameras[kind]);
}

static void rules_write_slot(const struct rules *r, unsigned slot)
{
	const struct side *side = r->side;
	char name[RULES_NAME];

	for (size_t i = 0; i < side->n_cameras; i++) {
		for (enum rules_use use = RULES_FIRST;
		     side->cameras[i].kind == i && use < RULES_USES; use++)
			rules_write_play(r, use, i, slot);
	}
	/* questions_judge says what min_age is for. */
	for (unsigned frames = 1; frames <= side->purpose->max_frames; frames++) {
		rules_begin_decision(r, rules_name_judge(frames, slot, name), slot, true);
		fprintf(r->out, "  target_fmr: %.15g\n  poor_pictures: compare\n  min_age: 1\n",
			policy_search_fmr(side->purpose->target_fmr, frames));
	}
}

/* A search divides target_fmr among a subject's references. It must never be stricter than a
 * decision. */
static void rules_write_screen(const struct rules *r, unsigned slots)
{
	const double fmr = 1.01 * r->side->purpose->target_fmr * slots;

	rules_begin(r, "screen", "identify", RULES_PEOPLE);
	fprintf(r->out,
		"  target_fpir: %g\n  gallery_size: 1\n  max_candidates: %d\n  neighbours: off\n  "
		"poor_pictures: compare\n  identify_for: duplicates\n",
		RULES_SCREEN_FPIR, RULES_STRANGERS);
	if (fmr <= RULES_MAX_FMR)
		fprintf(r->out, "  target_fmr: %g\n", fmr);
	/* Nobody calls this purpose. Its calibration makes a start wait for the gallery's sample.
	 */
	rules_begin(r, "sample", "verify", RULES_PEOPLE);
	fprintf(r->out, "  target_fmr: %g\n  max_references: 1\n  calibration: gallery\n",
		RULES_MAX_FMR);
}

int rules_write(const struct side *side, unsigned slots, bool is_full)
{
	char *text = NULL;
	size_t len;
	const struct rules r = {memstream_open(&text, &len), side, is_full, false, false};
	int error;

	if (!r.out)
		return launch_fail("out of memory");
	fputs("version: evaluation\ndeployment: trial\npurposes:\n", r.out);
	rules_begin(&r, "trial", "admin, enrol", RULES_PEOPLE ", " RULES_STORED);
	fputs("  poor_pictures: compare\n  faces_differ: store\n", r.out);
	rules_begin(&r, "store", "enrol", RULES_STORED);
	fputs("  faces_differ: store\n", r.out);
	rules_copy(&r, "poor_pictures");
	for (unsigned slot = 0; slot < slots; slot++)
		rules_write_slot(&r, slot);
	if (is_full)
		rules_write_screen(&r, slots);
	error = fclose(r.out) ? launch_fail("out of memory")
			      : launch_write("policy.yaml", "%s", text);
	free(text);
	return error;
}
