/* The doctor's advice on cameras and liveness. */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "doctor.h"
#include "packs.h"
#include "policy/review.h"

/* Earlier releases installed three networks with this threshold. */
#define DOCTOR_FORMER_LENIENT "0.05"

static void doctor_check_lenient(struct doctor *d, const char *file)
{
	char message[YAML_MESSAGE_LEN], fix[PATH_MAX + 128];
	struct yaml_tree *tree;

	/* The daemon's check reports a pack that cannot be loaded. */
	if (yaml_tree_open(file, &tree, message))
		return;
	snprintf(fix, sizeof(fix), "sudo biomatch packs --liveness=%.*s, and restart the service",
		 (int)(strrchr(file, '/') - file), file);
	if (!strcmp(yaml_find_text(yaml_tree_root(tree), "lenient"), DOCTOR_FORMER_LENIENT))
		doctor_say(d, DOCTOR_WARN, "liveness", fix,
			   "%s has an earlier release's default threshold, which lets more attacks "
			   "pass",
			   file);
	yaml_tree_close(tree);
}

/* face.pack names a pack, or a folder of packs. */
static void doctor_check_packs(struct doctor *d)
{
	char pattern[PATH_MAX];
	glob_t found = {0};

	snprintf(pattern, sizeof(pattern), "%s/{,*/}liveness.yaml", d->conf->face.pack);
	if (!glob(pattern, GLOB_BRACE, NULL, &found)) {
		for (size_t i = 0; i < found.gl_pathc; i++)
			doctor_check_lenient(d, found.gl_pathv[i]);
	}
	globfree(&found);
}

void doctor_liveness(struct doctor *d, const struct policy *policy)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);
	bool trusts_colour = false, uses_default = false;

	for (size_t i = 0; i < n; i++) {
		if (!policy_trusts_networks(policy, &purposes[i]))
			continue;
		trusts_colour = true;
		uses_default |= purposes[i].pad_bpcer > 0;
	}
	if (trusts_colour)
		doctor_say(d, DOCTOR_WARN, "liveness",
			   "keep an officer in sight of each gate, or use certified cameras and "
			   "give them judges_liveness in the estate",
			   "good prints, good screens and masks can pass a colour camera, also "
			   "after commissioning");
	if (uses_default)
		doctor_check_packs(d);
}

static bool doctor_is_in_use(const struct doctor *d, const char *dir)
{
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;
	bool is_in_use;

	if (!dir || pack_open(dir, false, &pack, message))
		return false;
	is_in_use = reading_sum(&d->metrics, "biomatch_build_info",
				(const char *[]){"model", pack->model, NULL}) > 0;
	pack_close(pack);
	return is_in_use;
}

/* The store's model may be that of the staged pack, or of a pack in or beside face.pack. */
static void doctor_find_pack(const struct doctor *d, char out[PATH_MAX])
{
	const char *dir = d->conf->face.pack;
	char pattern[PATH_MAX];
	glob_t found = {0};

	snprintf(pattern, sizeof(pattern), "%s/{,../}*/", dir);
	if (doctor_is_in_use(d, d->conf->face.staged)) {
		dir = d->conf->face.staged;
	} else if (d->metrics.n && !doctor_is_in_use(d, dir) &&
		   !glob(pattern, GLOB_BRACE, NULL, &found)) {
		for (size_t i = found.gl_pathc; i--;)
			dir = doctor_is_in_use(d, found.gl_pathv[i]) ? found.gl_pathv[i] : dir;
	}
	snprintf(out, PATH_MAX, "%s", dir);
	globfree(&found);
}

void doctor_networks(struct doctor *d)
{
	const char *purpose = policy_find_trusting(d->policy);
	enum packs_liveness liveness;
	char dir[PATH_MAX];

	if (!purpose)
		return;
	doctor_find_pack(d, dir);
	liveness = packs_judge_liveness(dir);
	if (liveness == PACKS_WEAK_NETWORK)
		doctor_say(d, DOCTOR_LACKS, "liveness",
			   doctor_fix(d,
				      "biomatch packs --liveness=%s%s  # behind a firewall, copy "
				      "Minivision's two .pth files into a folder, and add "
				      "--source=FOLDER (docs/policy.md#three-networks)",
				      QUOTED(dir), doctor_then_restart(d)),
			   PACKS_WEAK_LIVENESS, purpose);
	else if (liveness != PACKS_OWN_NETWORK &&
		 reading_sum(&d->metrics, "biomatch_liveness_networks", NULL) == 1)
		doctor_say(d, DOCTOR_LACKS, "liveness",
			   "systemctl restart biomatchd  # once its pack has three "
			   "(docs/policy.md#three-networks)",
			   "the running service has loaded only one liveness network");
}

static void doctor_camera_fault(struct doctor *d, const struct reading *metrics, const char *cause,
				const char *fix)
{
	const struct sample *worst = NULL;
	char label[READING_LABEL_MAX];
	size_t n = 0;

	for (const struct sample *one = metrics->samples; one < metrics->samples + metrics->n;
	     one++) {
		reading_label(one, "cause", label);
		if (strcmp(one->name, "biomatch_camera_faulty_frames") != 0 ||
		    strcmp(label, cause) != 0)
			continue;
		n++;
		if (!worst || one->value > worst->value)
			worst = one;
	}
	if (!worst)
		return;
	reading_label(worst, "camera", label);
	doctor_say(d, DOCTOR_WARN, "cameras", fix,
		   "cameras that have lately sent %s frames: %zu; %s sent the most, %.0f", cause, n,
		   label, worst->value);
}

void doctor_camera_faults(struct doctor *d, const struct reading *metrics)
{
	doctor_camera_fault(d, metrics, "empty",
			    "have the endpoint wait for its camera's first frame");
	doctor_camera_fault(d, metrics, "damaged",
			    "check the camera's cable, driver and file format");
	doctor_camera_fault(d, metrics, "padded",
			    "ask the camera's driver for a size with the sensor's shape");
}
