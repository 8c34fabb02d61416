#include "side.h"

#include <unistd.h>

#include "base/file.h"
#include "base/text/spelling.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "cli/launch/launch.h"
#include "face/pack/pack.h"
#include "policy/members.h"

#define SIDE_PLAYS (1u << POLICY_VERIFY | 1u << POLICY_COMPARE | 1u << POLICY_VERIFY_DOCUMENT)

static bool side_can_play(const struct policy_purpose *purpose)
{
	return purpose->operations & SIDE_PLAYS && !purpose->rehearsal;
}

static int side_refuse(const struct side *side, const struct cli *cli, const char *name,
		       const char *hint)
{
	char message[256] = "say with --purpose which purpose to play";

	if (name && !side->purpose)
		snprintf(message, sizeof(message), "%.128s has no purpose \"%.64s\"", side->path,
			 name);
	else if (name)
		snprintf(message, sizeof(message),
			 "the purpose \"%.64s\" does not compare a capture with one reference%s",
			 name,
			 side->purpose->target_fpir > 0 && !side->purpose->rehearsal
				 ? "; measure its searches on the whole register, with 'biomatch "
				   "calibrate --gallery'"
				 : "");
	return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = message, .hint = hint});
}

static int side_choose_purpose(struct side *side, const struct cli *cli, const char *name)
{
	char hint[512] = "these can be played:";
	size_t n, fitting = 0;
	const struct policy_purpose *all = policy_purposes(side->policy, &n);

	for (size_t i = 0; i < n; i++) {
		const size_t len = strlen(hint);

		if (!side_can_play(&all[i]))
			continue;
		snprintf(hint + len, sizeof(hint) - len, "%s %s", fitting++ ? "," : "",
			 all[i].name);
		side->purpose = &all[i];
	}
	if (name)
		side->purpose = policy_find(side->policy, name);
	if (!side->purpose || !side_can_play(side->purpose) || (!name && fitting > 1))
		return side_refuse(side, cli, name,
				   fitting ? hint
					   : "no purpose of this policy has verify, compare or "
					     "verify_document");
	side->verifies = policy_has_operation(side->purpose, POLICY_VERIFY);
	side->operation = side->verifies ? POLICY_VERIFY
			  : policy_has_operation(side->purpose, POLICY_VERIFY_DOCUMENT)
				  ? POLICY_VERIFY_DOCUMENT
				  : POLICY_COMPARE;
	side->stores = !side->verifies && policy_has_operation(side->purpose, POLICY_ENROL);
	return EXIT_DONE;
}

static int side_find_options(struct side *side)
{
	char message[YAML_MESSAGE_LEN];
	const int error = yaml_tree_parse("policy", bytes_of_text(policy_yaml(side->policy)),
					  &side->tree, message);
	const struct yaml_value *list =
		error ? NULL : yaml_find(yaml_tree_root(side->tree), "purposes");

	for (const struct yaml_value *v = list ? list->first : NULL; v; v = v->next) {
		if (!strcmp(yaml_find_text(v, "name"), side->purpose->name))
			side->options = v;
	}
	return error;
}

static void side_find_ids(struct side *side)
{
	struct policy_gallery gallery = {0};

	while (!id_rule_is_set(&side->ids) && policy_next_gallery(side->policy, &gallery)) {
		if (policy_has_gallery(side->purpose, gallery.name))
			side->ids = gallery.rule;
	}
	*side->ids.pattern = '\0';
}

static int side_add_camera(struct side *side, const char *site, const char *uri)
{
	struct camera *all = reallocarray(side->cameras, side->n_cameras + 1, sizeof(*all)), *one;
	struct policy_cameras cameras;

	if (!all)
		return BM_ENOMEM;
	side->cameras = all;
	one = &all[side->n_cameras++];
	policy_cameras_of(side->policy, side->purpose, uri, &cameras);
	*one = (struct camera){.region = policy_region(side->policy, uri),
			       .judges_liveness = cameras.judge_liveness,
			       .threshold = cameras.threshold};
	snprintf(one->site, sizeof(one->site), "%s", site);
	while (all[one->kind].judges_liveness != one->judges_liveness ||
	       all[one->kind].threshold != one->threshold)
		one->kind++;
	return 0;
}

static int side_find_cameras(struct side *side)
{
	const enum policy_operation operation =
		(enum policy_operation)__builtin_ctzll(side->purpose->operations & SIDE_PLAYS);
	const struct policy_purpose *allowed;
	struct policy_member member = {0};
	int error = 0;

	while (!error && policy_next_member(side->policy, &member)) {
		if (!policy_decide(side->policy, member.uri, side->purpose->name, operation, NULL,
				   &allowed) &&
		    !side_find_camera(side, member.site))
			error = side_add_camera(side, member.site, member.uri);
	}
	if (error || side->n_cameras)
		return error;
	snprintf(member.uri, sizeof(member.uri), "biomatch://%s/any/%s/1",
		 policy_deployment(side->policy), side->purpose->classes[0]);
	return side_add_camera(side, "", member.uri);
}

static bool side_use_directory(struct side *side, const char *dir)
{
	if (!access(PATH_IN(dir, "manifest.yaml"), R_OK) && realpath(dir, side->pack_dir))
		return true;
	*side->pack_dir = '\0';
	return false;
}

/* Before `biomatch init` has made the store's key, the configuration names only a fallback. */
static void side_use_service_pack(struct side *side)
{
	char message[YAML_MESSAGE_LEN];
	const struct yaml_value *pack;
	struct yaml_tree *config;

	if (access("/etc/biomatchd/store.key", F_OK) ||
	    yaml_tree_open(LOCAL_CONFIG, &config, message))
		return;
	pack = local_option(config, "face", "pack");
	if (pack)
		side_use_directory(side, *pack->text == '/'
						 ? pack->text
						 : PATH_IN("/etc/biomatchd", pack->text));
	yaml_tree_close(config);
}

int side_open(struct side *side, const struct cli *cli, const char *policy, const char *purpose,
	      const char *pack)
{
	int result, error;

	if (policy)
		snprintf(side->path, sizeof(side->path), "%s", policy);
	else
		policy_file_locate(LOCAL_CONFIG, side->path);
	result = policy_file_open(cli, side->path, &side->policy);
	if (!result)
		result = side_choose_purpose(side, cli, purpose);
	if (result)
		return result;
	side->pack_name = pack;
	if (!pack) {
		side_use_service_pack(side);
	} else if (!side_use_directory(side, pack) && strchr(pack, '/')) {
		launch_fail("%s has no manifest.yaml; name a pack's directory, or a pack that "
			    "'biomatch packs' lists",
			    pack);
		return EXIT_LOCAL;
	}
	side_find_ids(side);
	error = side_find_options(side) ?: side_find_cameras(side);
	return error ? cli_fail_file(cli, "read the policy", error) : EXIT_DONE;
}

int side_load_pack(struct side *side, const char *downloads)
{
	char message[PACK_MESSAGE_LEN + POLICY_MESSAGE_LEN] = "out of memory";
	size_t n;
	const size_t index = (size_t)(side->purpose - policy_purposes(side->policy, &n));

	if (!*side->pack_dir && launch_fetch_pack(side->pack_name, downloads, side->pack_dir))
		return EXIT_LOCAL;
	if (!pack_open(side->pack_dir, false, &side->pack, message) &&
	    !policy_check_purpose(side->policy, index, side->pack, message))
		return EXIT_DONE;
	launch_fail("%s", message);
	return EXIT_LOCAL;
}

void side_close(struct side *side)
{
	if (side->pack)
		pack_close(side->pack);
	if (side->tree)
		yaml_tree_close(side->tree);
	if (side->policy)
		policy_close(side->policy);
	free(side->cameras);
}

const struct camera *side_find_camera(const struct side *side, const char *site)
{
	for (size_t i = 0; i < side->n_cameras; i++) {
		if (spelling_alike(side->cameras[i].site, site))
			return &side->cameras[i];
	}
	return NULL;
}

bool side_sees_one_person(const struct side *side, float score)
{
	return score >= side->pack->calibration[side->pack->calibration_len - 1].score;
}
