#include "losses.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static bool losses_has_liveness(const struct pack *pack)
{
	return pack->n_liveness;
}

static bool losses_has_check(const struct pack *pack)
{
	return pack->recognisability.weights;
}

static bool losses_has_crowds(const struct pack *pack)
{
	return pack->n_crowds;
}

/* An overprint lowers the recognisability, so it has no effect without that check. */
static bool losses_has_overprints(const struct pack *pack)
{
	return pack->overprints.weights && losses_has_check(pack);
}

static bool losses_has_mirror(const struct pack *pack)
{
	return pack->mirror.zoom > 0;
}

static bool losses_has_remainders(const struct pack *pack)
{
	return pack->remainders.n;
}

static bool losses_has_landmarks(const struct pack *pack)
{
	return pack->landmarks_kind == PACK_LANDMARKS_68;
}

/* The protections that a pack may lack altogether. The last row is empty. */
static const struct losses_protection {
	bool (*has)(const struct pack *pack);
	const char *text;
} losses_protections[] = {
	{losses_has_liveness, "liveness: presentation attacks are not noticed. Make the pack with "
			      "a `--detector` that has liveness networks"},
	{losses_has_check,
	 "the recognisability check: strangers may match if their pictures share "
	 "a fault. `biomatch calibrate --gate` learns it, as does `--new` with `--faults`"},
	{losses_has_crowds, "crowds: strangers of one origin, sex or age may match far more often "
			    "than promised. `biomatch calibrate --crowds --groups` learns them"},
	{losses_has_overprints,
	 "overprints: strangers under the same stamp or watermark may match. "
	 "`biomatch calibrate --overprints` learns them, for a pack with the recognisability "
	 "check"},
	{losses_has_mirror, "mirror: a second view of each face, for fewer false non-matches. Add "
			    "`mirror: {}`, and calibrate again"},
	{losses_has_remainders, "remainders: the morph check finds fewer morphs. `biomatch "
				"calibrate --morphs` measures them"},
	{losses_has_landmarks,
	 "landmarks: quality is judged by five points instead of 68. Make the "
	 "pack with a `--detector` that has a landmark network"},
	{0},
};

__attribute__((format(printf, 2, 3))) static void losses_add(struct pack_losses *to,
							     const char *format, ...)
{
	va_list args;

	assert(to->n < PACK_MAX_LOSSES);
	va_start(args, format);
	vsnprintf(to->texts[to->n++], PACK_LOSS_LEN, format, args);
	va_end(args);
}

/* A pack may list one file twice, with two crops. These count as two networks. */
static bool losses_has_network(const struct pack *pack, const struct pack_liveness *network)
{
	for (size_t i = 0; i < pack->n_liveness; i++) {
		if (!memcmp(pack->liveness[i].model.sha256, network->model.sha256,
			    PACK_SHA256_LEN) &&
		    pack->liveness[i].margin == network->margin)
			return true;
	}
	return false;
}

static void losses_compare_liveness(const struct pack *in_use, const struct pack *next,
				    struct pack_losses *out)
{
	size_t missing = 0;

	for (size_t i = 0; i < in_use->n_liveness; i++)
		missing += !losses_has_network(next, &in_use->liveness[i]);
	if (missing)
		losses_add(out,
			   "liveness networks: it lacks %zu of the %zu in use, so more attacks may "
			   "pass. Give both packs the same ones (docs/policy.md#three-networks)",
			   missing, in_use->n_liveness);
	if (next->liveness_lenient < in_use->liveness_lenient)
		losses_add(
			out,
			"the default liveness threshold: it falls from %g to %g, so more attacks "
			"may pass. Give both packs the same networks and the same `lenient`",
			(double)in_use->liveness_lenient, (double)next->liveness_lenient);
	if (strcmp(in_use->liveness_id, next->liveness_id) != 0)
		losses_add(out,
			   "the cameras' liveness thresholds: another detector, network or input "
			   "gives other scores, so accepted thresholds end. Commission the cameras "
			   "again "
			   "once this pack is in use");
}

void pack_find_losses(const struct pack *in_use, const struct pack *next, struct pack_losses *out)
{
	out->n = 0;
	if (in_use->n_liveness && next->n_liveness)
		losses_compare_liveness(in_use, next, out);
	for (const struct losses_protection *p = losses_protections; p->has; p++) {
		if (p->has(in_use) && !p->has(next))
			losses_add(out, "%s", p->text);
	}
	if (losses_has_check(next) && in_use->recognisability.n_directions &&
	    !next->recognisability.n_directions)
		losses_add(out, "the directions of faults: the recognisability check notices fewer "
				"shared faults. `biomatch calibrate --gate` learns them");
	if (next->n_crowds && next->n_crowds < in_use->n_crowds)
		losses_add(out,
			   "some crowds: it has %zu instead of %zu, so some groups may lack their "
			   "correction. `biomatch calibrate --groups` shows whether they need one",
			   next->n_crowds, in_use->n_crowds);
}

void pack_find_common_gaps(const struct pack *a, const struct pack *b, struct pack_losses *out)
{
	out->n = 0;
	for (const struct losses_protection *p = losses_protections; p->has; p++) {
		if (!p->has(a) && !p->has(b))
			losses_add(out, "%s", p->text);
	}
}
