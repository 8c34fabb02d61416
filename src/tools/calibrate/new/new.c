/* The steps from a recogniser to a pack. What is quickly checked comes before what takes long. */
#include "new.h"

#include <cblas.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tools/calibrate/progress.h"

struct making {
	struct draft draft;
	const char *scratch;
	char plain[MAX_TEXT + 1], source[MAX_QUOTED];
};

static int new_check_groups(const struct draft *d, double pairs)
{
	if (!d->groups.n || pairs * NEW_GROUPS_FMR >= ACCURACY_MIN_FALSE_MATCHES)
		return 0;
	return complain(
		BM_EINVAL,
		"groups are compared at an FMR of 1e-3, which takes at least %zu pictures with a "
		"usable face; add more people, or leave out --groups",
		needs_pictures(NEW_GROUPS_FMR));
}

static int new_read_pictures(struct making *m)
{
	struct draft *d = &m->draft;
	const struct new_options *o = d->options;
	char text[MAX_TEXT];
	int error;

	if (!realpath(o->pictures, d->root))
		return complain(BM_EIO, "%s cannot be read: %m", o->pictures);
	error = pictures_list(d->root, &d->pictures) ?: trials_choose(d);
	if (error)
		return error;
	needs_print(d);
	error = trials_check(d);
	if (!error && o->groups)
		error = groups_read(o->groups, &d->pictures, &d->groups)
				?: new_check_groups(d, (double)d->n_pairs);
	if (!error)
		error = digest_pictures(&d->pictures, d->pictures_sha256);
	snprintf(text, sizeof(text), "%zu pictures of %zu people, origin not stated", d->pictures.n,
		 d->pictures.n_labels);
	snprintf(m->plain, sizeof(m->plain), "%s", o->source ?: text);
	manifest_quote(m->plain, m->source);
	return error;
}

static int new_open_base(struct making *m)
{
	return needs_open(&m->draft);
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
	int error = origin_find(d->options->recogniser, origin) ?: draft_copy_models(d);

	if (!error)
		error = recogniser_import(origin, d->options->output,
					  PATH_IN(d->dir, "model/embedding.onnx"), &d->recogniser);
	if (!error)
		error = points_check(d);
	if (error)
		return error;
	if (d->options->licence || !*origin->licence)
		snprintf(origin->licence, sizeof(origin->licence), "%s",
			 d->options->licence ?: "NOASSERTION");
	printf("%s: %u by %u pixels to %u values, licence %s\n", origin->file, r->imported.width,
	       r->imported.side, r->dim, origin->licence);
	import_print_changes(stdout, &r->imported);
	putchar('\n');
	if (!d->options->faults || *r->layer)
		return 0;
	if (!r->work)
		return complain(
			BM_EINVAL,
			"the built-in kernels cannot run %s (%s), and the recognisability check "
			"needs them; --faults=0 tries OpenCV, for a pack without that check",
			origin->file, r->not_built_in);
	return complain(
		BM_EINVAL,
		"%s has no feature map of up to %d channels that the recognisability check could "
		"read; --faults=0 makes a pack without that check",
		origin->file, PACK_MAX_FEATURES / 2);
}

/* Counts the steps below that show their progress, and the pictures that they look at. */
static int new_plan(struct making *m)
{
	struct draft *d = &m->draft;
	const size_t faults = d->options->faults;
	const size_t people = faults < d->pictures.n_labels ? faults : d->pictures.n_labels;
	const size_t precisions = d->recogniser.work ? precisions_count() : 0;

	progress_plan(5 + (faults ? 3 : 0) + (d->groups.n ? 1 : 0),
		      (trials_count(d) + precisions - 1) * d->n_tried + 2 * d->pictures.n +
			      people * d->n_faults);
	/* The pack is calibrated in float32. Each picture is looked at once, for every step. */
	d->how.precision = PRECISIONS_EXACT;
	d->how.wanted = faults ? FACE_FEATURES : 0;
	return 0;
}

static int new_choose_feed(struct making *m)
{
	struct draft *d = &m->draft;
	int error;

	progress_step("trying colours, mean and scale", trials_count(d) * d->n_tried, NULL);
	error = trials_run(d);
	if (error)
		return error;
	trials_print(stdout, d);
	putchar('\n');
	if (!d->recogniser.work)
		complain(0, "warning: OpenCV has to run this network, which is slower: %s",
			 d->recogniser.not_built_in);
	return 0;
}

static int new_choose_precisions(struct making *m)
{
	struct draft *d = &m->draft;
	const struct pictures sample = {.list = d->tried, .n = d->n_tried};

	progress_step("comparing precisions",
		      d->recogniser.work ? precisions_count() * sample.n : 0, NULL);
	return precisions_measure(d->pack, d->how, &sample, &d->tried_looks, &d->precisions)
		       ?: precisions_write(d->pack, d->dir, &d->precisions, m->source) ?: draft_reload(d);
}

/* An id that ends in the version changes with it. */
static int new_calibrate(struct making *m)
{
	struct draft *d = &m->draft;
	char id[MAX_NAME + 1];
	const struct calibration c = {d->options->id ?: id, m->source, &d->accuracy};
	int error = calibration_measure(d->pack, &d->pictures, &d->looks, &d->accuracy);

	snprintf(id, sizeof(id), "pictures-%.8s-%s", d->pictures_sha256, d->pack->version);
	return error ?: calibration_write(d->dir, &c) ?: draft_reload(d);
}

static int new_measure(struct making *m)
{
	struct draft *d = &m->draft;
	struct look_how how = d->how;
	bool *tried = calloc(d->pictures.n, sizeof(*tried));
	int error;

	if (!tried)
		return BM_ENOMEM;
	for (size_t i = 0; i < d->n_tried; i++)
		tried[d->tried_at[i]] = true;
	how.skipped = tried;
	progress_step("calibrating", d->pictures.n - d->n_tried, NULL);
	error = look_at(&d->pictures, d->pack, &how, &d->looks);
	free(tried);
	for (size_t i = 0; !error && i < d->n_tried; i++)
		looks_copy(&d->looks, d->tried_at[i], &d->tried_looks, i);
	return error ?: new_calibrate(m) ?: new_check_groups(d, (double)d->accuracy.non_mates);
}

static int new_measure_in_use(struct making *m)
{
	struct draft *d = &m->draft;
	struct look_how how = d->options->how;

	how.pack_dir = d->in_use_dir;
	progress_step("measuring the pack in use", d->pictures.n, NULL);
	return look_at(&d->pictures, d->in_use, &how, &d->in_use_looks)
		       ?: calibration_measure(d->in_use, &d->pictures, &d->in_use_looks,
					      &d->in_use_accuracy);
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

	/* The many pictures with faults are analysed in the service's default precision. */
	how.precision = NULL;
	puts("# Error rates under faults\n");
	return gate_make_from(d->pack, &how, (struct gate_clean){&d->pictures, &d->looks},
			      PATH_IN(m->scratch, "faulty"), m->source, true, &d->gate)
		       ?: draft_reload(d);
}

/* The gate needs a calibration, and changes which pairs the calibration has. */
static int new_add_gate(struct making *m)
{
	struct draft *d = &m->draft;
	int error;

	if (!d->options->faults)
		return 0;
	error = faulty_make(d, m->scratch) ?: new_record(m, "gate.md", new_learn_gate);
	if (error)
		return error;
	gate_judge(d->pack, &d->looks);
	return new_calibrate(m);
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

/* The run continues even if the recognisability check has left too few pairs for this step. */
static int new_add_groups(struct making *m)
{
	const struct draft *d = &m->draft;
	double smallest;
	float score;

	if (!d->groups.n)
		return 0;
	progress_step("learning the corrections for groups", 0, "groups");
	if (pack_threshold(d->pack, NEW_GROUPS_FMR, &score, &smallest))
		return complain(
			0, "warning: too few pictures are recognisable to learn corrections for "
			   "groups; add more people");
	return new_record(m, "groups.md", new_learn_groups);
}

static int new_report(struct making *m)
{
	struct draft *d = &m->draft;
	int error;

	progress_step("comparing the packs", 0, "groups");
	error = compare_packs(d, &d->comparison) ?: figure_write(d->dir, d->pack, &d->accuracy) ?: card_write(d);
	if (error)
		return error;
	putchar('\n');
	calibration_print_losses(stdout, d->pack, &d->looks);
	calibration_print_rates(stdout, &d->accuracy);
	putchar('\n');
	verdict_print(stdout, d);
	return 0;
}

static void new_free(struct draft *d)
{
	free(d->comparison.rows);
	looks_free(&d->looks);
	looks_free(&d->tried_looks);
	looks_free(&d->in_use_looks);
	groups_free(&d->groups);
	pictures_free(&d->pictures);
	if (d->policy)
		policy_close(d->policy);
	if (d->in_use != d->base)
		pack_close(d->in_use);
	pack_close(d->pack);
	pack_close(d->base);
}

static int new_run_steps(const char *scratch, const void *arg)
{
	static int (*const steps[])(struct making *) = {
		new_open_base,      new_read_pictures, new_check_script,      new_get_recogniser,
		new_plan,           new_choose_feed,   new_choose_precisions, new_measure,
		new_measure_in_use, new_add_gate,      new_add_groups,        new_report,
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
	d->how.pack_dir = file_join(d->dir, scratch, "pack");
	for (size_t i = 0; !error && i < sizeof(steps) / sizeof(steps[0]); i++)
		error = steps[i](&m);
	new_free(d);
	return error == BM_ENOMEM ? complain(error, "out of memory") : error;
}

int new_make(const struct new_options *options)
{
	int error = scratch_run(options->pack, new_run_steps, options);

	if (!error)
		printf("\nThe pack is in %s. Its README.md has this verdict.\n", options->pack);
	return error;
}
