/* doctor: whether the other nodes of a cluster are there, and decide like this one. */
#include <string.h>

#include "doctor.h"
#include "roll.h"

/* To a node that is cut off, all others look silent. */
#define DOCTOR_CUT_OFF_S 5

static void doctor_node(struct doctor *d, const json_t *node)
{
	const char *name = roll_text(node, "name");
	const bool policy = json_is_true(json_object_get(node, "policy_differs"));
	const bool pack = json_is_true(json_object_get(node, "pack_differs"));

	if (!strcmp(roll_text(node, "state"), "silent"))
		doctor_say(d, DOCTOR_WARN, "nodes",
			   doctor_fix(d,
				      "start it, or rebuild it under its name; if it is gone for "
				      "good: biomatch node retire %s%s",
				      *name == '-' ? "-- " : "", QUOTED(name)),
			   "node %s is silent, and may be lost", name);
	else if (!json_is_true(json_object_get(node, "reports")))
		doctor_say(d, DOCTOR_WARN, "nodes",
			   "start it, or see notices_not_shared in its log",
			   "node %s does not report its policy, pack and counts", name);
	else if (!policy && !pack)
		doctor_say(d, DOCTOR_GOOD, "nodes", NULL, "node %s has the same policy and pack",
			   name);
	if (policy)
		doctor_say(d, DOCTOR_WARN, "nodes",
			   "give all nodes the same file and reload them, or set "
			   "policy.activation: two_persons",
			   "node %s has a different policy", name);
	if (pack)
		doctor_say(d, DOCTOR_WARN, "nodes",
			   "give all nodes the same face.pack and face.staged, and restart them",
			   "node %s has a different model pack", name);
}

void doctor_nodes(struct doctor *d, const json_t *nodes)
{
	const json_t *own = json_array_get(nodes, 0);

	if (json_number_value(json_object_get(own, "age")) >= DOCTOR_CUT_OFF_S) {
		doctor_say(d, DOCTOR_WARN, "nodes", "see BiomatchLogBehind in the runbook",
			   "this node is behind the shared log, so it cannot check the others");
		return;
	}
	for (size_t i = 1; i < json_array_size(nodes); i++)
		doctor_node(d, json_array_get(nodes, i));
}
