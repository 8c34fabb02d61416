/* A side is a policy, one of its purposes and a pack. A run plays the list on one side, or on two.
 */
#ifndef CLI_EVALUATE_SIDE_H
#define CLI_EVALUATE_SIDE_H

#include <limits.h>

#include "base/conf/yaml.h"
#include "cli/cli.h"
#include "policy/galleries.h"

#define SIDES 2

/* How the estate and the purpose treat the captures of a site's first endpoint. */
struct camera {
	char site[64];
	struct face_region region;
	bool judges_liveness;
	double threshold; /* of liveness, or 0 for the pack's */
	size_t kind;      /* the index of the first camera with the same liveness */
};

struct side {
	char path[PATH_MAX]; /* of the policy, as it was given */
	struct policy *policy;
	struct yaml_tree *tree;
	const struct policy_purpose *purpose;
	const struct yaml_value *options; /* the purpose as it is written */
	enum policy_operation operation;  /* that a real endpoint's call counts as */
	bool verifies; /* against a gallery; otherwise it compares two pictures */
	bool stores;   /* the capture, after it has matched the document */
	struct id_rule ids;
	struct camera *cameras; /* at least one */
	size_t n_cameras;
	const char *pack_name; /* NULL for the default */
	char pack_dir[PATH_MAX];
	struct pack *pack;
};

/* Reads the policy, and finds a pack on this machine. Any name may be NULL. Returns an exit code.
 */
int side_open(struct side *side, const struct cli *cli, const char *policy, const char *purpose,
	      const char *pack) BM_MUST_CHECK;
/* Loads the pack, which it may fetch into the working directory. Returns an exit code. */
int side_load_pack(struct side *side, const char *downloads) BM_MUST_CHECK;
void side_close(struct side *side);
/* Returns NULL if the estate has no such site for the purpose. */
const struct camera *side_find_camera(const struct side *side, const char *site);
/* A score beyond the pack's strictest threshold is more likely that of one person than of two. */
bool side_sees_one_person(const struct side *side, float score);

#endif
