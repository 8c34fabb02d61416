/* The steps from a recogniser to a pack. What is quickly checked comes before what takes long. */
#include "new.h"

#include <cblas.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define NEW_DEFAULT_PACK "packs/faceplugin-0.0.1"

struct making {
	struct draft draft;
	const char *scratch;
	char id[MAX_NAME + 1], plain[MAX_TEXT + 1], source[MAX_QUOTED];
};

static int new_read_pictures(struct making *m)
{
	struct draft *d = &m->draft;
	const struct new_options *o = d->options;
	char text[MAX_TEXT];
	int error;

	if (!realpath(o->pictures, d->root))
		return complain(BM_EIO, "%s cannot be read: %m", o->pictures);
	error = pictures_list(d->root, &d->pictures) ?: trials_check(&d->pictures);
	if (!error && o->groups)
		error = groups_read(o->groups, &d->pictures, &d->groups);
	if (!error)
		error = digest_pictures(&d->pictures, d->pictures_sha256);
	snprintf(m->id, sizeof(m->id), "pictures-%.8s", d->pictures_sha256);
	snprintf(text, sizeof(text), "%zu pictures of %zu people, origin not stated", d->pictures.n,
		 d->pictures.n_labels);
	snprintf(m->plain, sizeof(m->plain), "%s", o->source ?: text);
	manifest_quote(m->plain, m->source);
	return error;
}

static int new_open_base(struct making *m)
{
	struct draft *d = &m->draft;
	char message[PACK_MESSAGE_LEN];

	if (d->options->detector)
		snprintf(d->base_dir, sizeof(d->base_dir), "%s", d->options->detector);
	else
		path_of_own(d->base_dir, "../share/biomatch/" NEW_DEFAULT_PACK,
			    "../" NEW_DEFAULT_PACK);
	if (pack_open_draft(d->base_dir, true, &d->base, message))
		return complain(
			BM_EPACK,
			"%s; --detector=PACK names the directory of a pack whose detector is used",
			message);
	return 0;
}

/* Without looks nothing is drawn, but a missing library shows now and not after an hour. */
static int new_check_script(struct making *m)
{
	return m->draft.options->faults ? faulty_make(&m->draft, m->scratch) : 0;
}

static int new_get_recogniser(struct making *m)
{
	struct draft *d = &m->draft;
	const struct recogniser *r = &d->recogniser;
	struct origin *origin = &d->origin;
	int error = origin_find(d->options->recogniser, origin);

	if (!error)
		error = recogniser_inspect(origin, &d->recogniser);
	if (error)
		return error;
	if (d->options->licence || !*origin->licence)
		snprintf(origin->licence, sizeof(origin->licence), "%s",
			 d->options->licence ?: "NOASSERTION");
	printf("%s: %u by %u pixels to %u values, licence %s\n\n", origin->file, r->side, r->side,
	       r->dim, origin->licence);
	if (d->options->faults && !*r->layer)
		return complain(BM_EINVAL,
				"%s has no named feature map that a gate could read; --faults=0 "
				"makes a pack without a gate",
				origin->file);
	return draft_copy_models(d);
}

static int new_choose_feed(struct making *m)
{
	int error = trials_run(&m->draft);

	if (!error)
		trials_print(stdout, &m->draft);
	return error;
}

static int new_calibrate(struct making *m)
{
	struct draft *d = &m->draft;
	const struct calibration c = {d->options->id ?: m->id, m->source, &d->accuracy};
	int error = calibration_measure(d->pack, &d->pictures, &d->looks, &d->accuracy);

	return error ?: calibration_write(d->dir, &c) ?: draft_reload(d);
}

static int new_measure(struct making *m)
{
	struct draft *d = &m->draft;

	printf("Calibrating on %zu pictures of %zu people.\n", d->pictures.n, d->pictures.n_labels);
	looks_free(&d->looks);
	return look_at(&d->pictures, d->pack, &d->how, &d->looks) ?: new_calibrate(m);
}

/* What a step prints becomes a page of the card. The GNU C library lets stdout be assigned. */
static int new_record(struct making *m, const char *name, int (*step)(struct making *m))
{
	const char *path = PATH_IN(m->draft.dir, name);
	FILE *before = stdout, *page = fopen(path, "we");
	int error;

	if (!page)
		return complain(BM_EIO, "%s cannot be written: %m", path);
	stdout = page;
	error = step(m);
	stdout = before;
	return fclose(page) ? complain(BM_EIO, "%s cannot be written: %m", path) : error;
}

static int new_learn_gate(struct making *m)
{
	struct draft *d = &m->draft;
	struct look_how how = d->how;

	how.wanted = FACE_FEATURES;
	puts("# Error rates under faults\n");
	return gate_make(d->pack, &how, d->root, PATH_IN(m->scratch, "faulty"), m->source, true)
		       ?: draft_reload(d);
}

/* The gate needs a calibration, and changes which pairs the calibration has. */
static int new_add_gate(struct making *m)
{
	if (!m->draft.options->faults)
		return 0;
	puts("Learning the gate for recognisable faces; this is the longest step.");
	return faulty_make(&m->draft, m->scratch) ?: new_record(m, "gate.md", new_learn_gate) ?: new_measure(m);
}

static int new_learn_groups(struct making *m)
{
	struct draft *d = &m->draft;
	int error;

	puts("# Error rates within groups\n\n```text");
	error = crowds_make(d->pack, d->dir, &d->pictures, &d->looks, &d->groups, m->plain, true);
	puts("```");
	if (!error)
		error = draft_reload(d) ?: new_calibrate(m);
	return error ? error : groups_report(d->pack, &d->pictures, &d->looks, &d->groups);
}

static int new_add_groups(struct making *m)
{
	const struct draft *d = &m->draft;
	double smallest;
	float score;

	if (!d->groups.n)
		return 0;
	if (pack_threshold(d->pack, 1e-3, &score, &smallest))
		return complain(BM_EINVAL,
				"groups are compared at an FMR of 1e-3, and these pictures support "
				"%g; add more people, or leave out --groups",
				smallest);
	puts("Learning the corrections for groups.");
	return new_record(m, "groups.md", new_learn_groups);
}

static int new_report(struct making *m)
{
	const struct draft *d = &m->draft;

	putchar('\n');
	calibration_print_losses(stdout, d->pack, &d->looks);
	calibration_print_rates(stdout, &d->accuracy);
	printf("\n%s supports an FMR down to %.0e for one comparison.\n", d->pack->model,
	       d->accuracy.targets[d->accuracy.n_points - 1]);
	return figure_write(d->dir, d->pack, &d->accuracy) ?: card_write(d);
}

static int new_run_steps(const char *scratch, const void *arg)
{
	static int (*const steps[])(struct making *) = {
		new_read_pictures,  new_open_base,   new_check_script,
		new_get_recogniser, new_choose_feed, new_measure,
		new_add_gate,       new_add_groups,  new_report,
	};
	struct making m = {.draft.options = arg, .scratch = scratch};
	struct draft *d = &m.draft;
	int error = 0;

	/* The service's user has to read the pack. */
	umask(022);
	/* The order of sums must not depend on the number of processors. */
	openblas_set_num_threads(1);
	setlinebuf(stdout);
	d->how = d->options->how;
	d->how.pack_dir = path_join(d->dir, scratch, "pack");
	for (size_t i = 0; !error && i < sizeof(steps) / sizeof(steps[0]); i++)
		error = steps[i](&m);
	looks_free(&d->looks);
	groups_free(&d->groups);
	pictures_free(&d->pictures);
	pack_close(d->pack);
	pack_close(d->base);
	return error == BM_ENOMEM ? complain(error, "out of memory") : error;
}

int new_make(const struct new_options *options)
{
	int error = scratch_run(options->pack, new_run_steps, options);

	if (!error)
		printf("The pack is in %s. Read its README.md, then name it as face.staged or "
		       "face.pack.\n",
		       options->pack);
	return error;
}
