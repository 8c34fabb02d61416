/* Finds the pack and the policy in use, and how many pictures that policy needs. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "new.h"
#include "policy/shipped.h"

#define NEEDS_ETC          "/etc/biomatchd"
#define NEEDS_DEFAULT_PACK "packs/faceplugin-0.0.1"

/* Copies a path from the installed configuration. `out` stays unchanged if the key is missing. */
static void needs_read_path(const struct yaml_tree *conf, const char *section, const char *key,
			    char out[PATH_MAX])
{
	const struct yaml_value *v = yaml_find(yaml_find(yaml_tree_root(conf), section), key);

	if (v && v->text)
		snprintf(out, PATH_MAX, "%s%s", *v->text == '/' ? "" : NEEDS_ETC "/", v->text);
}

/* Only the store knows whether a staged pack has replaced the first one. */
static void needs_read_installed(struct draft *d)
{
	char message[YAML_MESSAGE_LEN], staged[PATH_MAX] = "";
	struct yaml_tree *conf;

	strcpy(d->policy_path, NEEDS_ETC "/policy.yaml");
	if (yaml_tree_open(NEEDS_ETC "/biomatchd.yaml", &conf, message))
		return;
	needs_read_path(conf, "face", "pack", d->in_use_dir);
	needs_read_path(conf, "face", "staged", staged);
	needs_read_path(conf, "policy", "file", d->policy_path);
	yaml_tree_close(conf);
	d->in_use_doubt = *staged ? "the daemon's configuration names two packs" : NULL;
}

/* A program in a build tree uses that tree. An installed one uses the daemon's configuration. */
static void needs_find(struct draft *d)
{
	static const char shipped[] = "../../config/policy.yaml";
	const struct new_options *o = d->options;

	path_of_own(d->in_use_dir, "../share/biomatch/" NEEDS_DEFAULT_PACK,
		    "../" NEEDS_DEFAULT_PACK);
	if (o->detector)
		snprintf(d->in_use_dir, PATH_MAX, "%s", o->detector);
	d->in_use_doubt = "no daemon's configuration was read";
	if (access(path_of_own(d->policy_path, shipped, shipped), R_OK))
		needs_read_installed(d);
	if (o->in_use) {
		snprintf(d->in_use_dir, PATH_MAX, "%s", o->in_use);
		d->in_use_doubt = NULL;
	}
}

/* The base is the pack in use, unless --detector names another. So the new pack keeps its liveness.
 */
static int needs_open_packs(struct draft *d)
{
	const char *detector = d->options->detector;
	char message[PACK_MESSAGE_LEN];
	int error;

	snprintf(d->base_dir, PATH_MAX, "%s", detector ?: d->in_use_dir);
	error = pack_open_draft(d->base_dir, true, &d->base, message);
	if (error && detector)
		return complain(BM_EPACK,
				"%s; --detector=PACK names the directory of a pack whose detector "
				"is used, and neither a network's file nor a model on a hub",
				message);
	if (!error && strcmp(d->base_dir, d->in_use_dir) != 0)
		error = pack_open_draft(d->in_use_dir, true, &d->in_use, message);
	else
		d->in_use = d->base;
	if (error)
		return complain(BM_EPACK, "%s; --in-use=PACK names the pack to compare with",
				message);
	if (d->in_use_doubt)
		complain(0,
			 "warning: %s, so %s counts as the pack in use. If the service uses "
			 "another, name "
			 "it with --in-use, or its liveness networks may be lost",
			 d->in_use_doubt, d->in_use->model);
	return 0;
}

int needs_open(struct draft *d)
{
	/* The policy is read for a pack that supports everything, and judged by the new one later.
	 */
	static const struct pack any = {.landmarks_kind = PACK_LANDMARKS_68,
					.n_liveness = 1,
					.calibration = {{1, 0}, {1e-300, 1}},
					.calibration_len = 2};
	char message[POLICY_MESSAGE_LEN], given[PATH_MAX];

	needs_find(d);
	if (needs_open_packs(d))
		return BM_EPACK;
	if (d->options->policy && policy_locate(d->options->policy, d->policy_path, message))
		return complain(BM_ECONF, "%s", message);
	if (!d->options->policy && !realpath(strcpy(given, d->policy_path), d->policy_path))
		return 0;
	if (!d->options->policy && access(d->policy_path, R_OK))
		return 0;
	if (policy_open(d->policy_path, &any, &d->policy, message))
		return complain(BM_ECONF, "%s; --policy=FILE names the policy to judge by",
				message);
	return 0;
}

/* Returns a calibration's target of this index: 1, 0.5 and 0.2 times each power of ten. */
static double needs_target(unsigned index)
{
	return (double[]){1, 0.5, 0.2}[index % 3] / pow(10, (double)(index / 3) + 1);
}

size_t needs_pictures(double fmr)
{
	unsigned index = 1;
	double n, unit;

	while (index + 1 < 2 * ACCURACY_MAX_POINTS && needs_target(index) > fmr)
		index++;
	n = sqrt(2 * ACCURACY_MIN_FALSE_MATCHES / needs_target(index)) + 1;
	/* Two digits, rounded up. */
	unit = pow(10, floor(log10(n)) - 1);
	return (size_t)(ceil(n / unit) * unit);
}

static size_t needs_of_purpose(const struct policy_purpose *purpose)
{
	const double fmr = policy_least_fmr(purpose);

	return fmr < 1 ? needs_pictures(fmr) : 0;
}

/* Returns the smallest number of pictures above `above` that any purpose needs, or 0. */
static size_t needs_next(const struct policy *policy, size_t above)
{
	size_t n, least = 0;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);

	for (size_t i = 0; i < n; i++) {
		const size_t pictures = needs_of_purpose(&purposes[i]);

		if (pictures > above && (!least || pictures < least))
			least = pictures;
	}
	return least;
}

size_t needs_most(const struct draft *d)
{
	size_t most = 0;

	for (size_t next; d->policy && (next = needs_next(d->policy, most));)
		most = next;
	return most;
}

static void needs_print_purposes(const struct draft *d, size_t pictures)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(d->policy, &n);
	const char *before = ":";

	printf("- %zu pictures", pictures);
	if (pictures > d->pictures.n)
		printf(", %zu more", pictures - d->pictures.n);
	for (size_t i = 0; i < n; i++) {
		if (needs_of_purpose(&purposes[i]) != pictures)
			continue;
		printf("%s %s (FMR %.1e)", before, purposes[i].name,
		       policy_least_fmr(&purposes[i]));
		before = ",";
	}
	putchar('\n');
}

void needs_print(const struct draft *d)
{
	unsigned n = 0;

	while (n < ACCURACY_MAX_POINTS &&
	       needs_target(n) * (double)d->n_pairs >= ACCURACY_MIN_FALSE_MATCHES)
		n++;
	printf("%zu pictures of %zu people make %zu pairs of strangers. ", d->pictures.n,
	       d->pictures.n_labels, d->n_pairs);
	if (n)
		printf("At best they support an FMR of %.0e.\n", needs_target(n - 1));
	else
		puts("They support no FMR.");
	if (!d->policy)
		printf("No policy was found; --policy=FILE names one. An FMR of 1e-04 takes at "
		       "least "
		       "%zu pictures, and 2e-06 takes %zu.\n",
		       needs_pictures(1e-4), needs_pictures(2e-6));
	else if (needs_most(d))
		printf("The policy %s takes at least %zu pictures with a usable face:\n",
		       d->policy_path, needs_most(d));
	for (size_t pictures = 0; d->policy && (pictures = needs_next(d->policy, pictures));)
		needs_print_purposes(d, pictures);
	putchar('\n');
}
