/* The doctor's advice on cameras. It only warns. */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "doctor.h"

/* Earlier releases installed three networks with this threshold. */
#define DOCTOR_FORMER_LENIENT "0.05"

/* Returns whether the networks decide on the liveness of some endpoint's captures. */
static bool doctor_trusts_colour(const struct policy *policy, const struct policy_purpose *purpose)
{
	struct policy_cameras cameras;

	if (purpose->pad != POLICY_PAD_REFER && purpose->pad != POLICY_PAD_REJECT)
		return false;
	for (size_t at = 0; policy_next_cameras(policy, purpose, &at, &cameras);) {
		if (!cameras.judge_liveness)
			return true;
	}
	return !policy_has_estate(policy);
}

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
		if (!doctor_trusts_colour(policy, &purposes[i]))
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
