#include "requirements.h"
#include "face/pack/pack.h"
#include "face/quality/quality.h"
#include "framing.h"
#include "liveness.h"

#include <math.h>
#include <stdlib.h>

/* A face that is so many times as uncertain as the least probe is of no use as a reference. */
#define REQUIREMENTS_USELESS 1.5f
/* The least recognisability that is kept, since 0 stands for one that is not known. */
#define REQUIREMENTS_KNOWN 0.01f

/* The purpose's own minima: of a capture, and of whatever is stored. */
static const struct quality *requirements_minima(const struct service_call *call,
						 const struct probe *probe)
{
	static const struct quality nothing;

	if (probe->is_scene)
		return &nothing;
	return probe->role == PROBE_CAPTURE || requirements_stores_probe(call, probe)
		       ? &call->purpose->min_quality
		       : &nothing;
}

/* Whether the call accepts or refuses this picture as a person's photograph. */
static bool requirements_takes_portrait(const struct service_call *call, const struct probe *probe)
{
	return probe->is_cut ||
	       (call->purpose->portrait && !probe->is_scene &&
		(call->rpc->operation == POLICY_ANALYSE || requirements_stores_probe(call, probe)));
}

bool requirements_asks_portrait(const struct service_call *call, const struct probe *probe)
{
	return requirements_takes_portrait(call, probe) ||
	       (call->purpose->portrait && probe->role == PROBE_GIVEN);
}

/* The least quality that the picture needs, by all that applies to it. */
static struct quality requirements_quality(const struct service_call *call,
					   const struct probe *probe)
{
	struct quality asked = *requirements_minima(call, probe);

	for (int i = 0; requirements_asks_portrait(call, probe) && i < QUALITY_COMPONENTS; i++) {
		if (asked.value[i] < quality_portrait.value[i])
			asked.value[i] = quality_portrait.value[i];
	}
	return asked;
}

unsigned requirements_wanted(const struct service_call *call, const struct probe *probe)
{
	const struct quality asked = requirements_quality(call, probe);

	return (quality_is_asked(&asked) ? FACE_QUALITY : 0) |
	       (asked.value[QUALITY_BACKGROUND_UNIFORMITY] ? FACE_BACKGROUND : 0) |
	       (liveness_is_required(call, probe) ? FACE_LIVENESS | FACE_QUALITY : 0);
}

bool requirements_stores(const struct service_call *call)
{
	return call->rpc->operation == POLICY_ENROL || call->rpc->operation == POLICY_UPDATE;
}

bool requirements_stores_probe(const struct service_call *call, const struct probe *probe)
{
	return requirements_stores(call) && probe->role == call->request.probes->role;
}

/* Whether the picture is stored, or Analyse is asked if it could be. */
static bool requirements_may_store(const struct service_call *call)
{
	return requirements_stores(call) || (call->rpc->operation == POLICY_ANALYSE &&
					     call->purpose->operations & 1u << POLICY_ENROL);
}

unsigned requirements_rules(const struct service_call *call, const struct probe *probe)
{
	const struct policy_purpose *purpose = call->purpose;

	return (purpose->one_face || requirements_asks_portrait(call, probe) ? FACE_ALONE : 0) |
	       (purpose->one_face && probe->role == PROBE_CAPTURE ? FACE_NO_COPIES : 0) |
	       (purpose->keep_image == POLICY_KEEP_FILE && requirements_may_store(call) &&
				!probe->is_scene &&
				(probe->role == PROBE_CAPTURE ||
				 requirements_stores_probe(call, probe))
			? FACE_STORED
			: 0);
}

/* What is enrolled or compared with has a higher limit than what is verified. */
static bool requirements_is_recognisable(const struct service_call *call, const struct probe *probe)
{
	const struct pack_recognisability *gate = &call->pack->recognisability;
	const bool is_reference = probe->role == PROBE_GIVEN || requirements_may_store(call);

	return !gate->weights ||
	       probe->recognisability >= (is_reference ? gate->reference : gate->probe);
}

/* Whether a poor picture is compared or stored all the same. */
static bool requirements_tolerates(const struct service_call *call, const struct probe *probe,
				   int shortfall)
{
	const struct pack_recognisability *gate = &call->pack->recognisability;
	const enum policy_operation operation = call->rpc->operation;

	/* A lane waits for a better frame, and a template could not say that it is poor. */
	if (!call->purpose->compares_poor || operation == POLICY_WALK ||
	    operation == POLICY_EXTRACT || requirements_takes_portrait(call, probe))
		return false;
	if (operation == POLICY_ANALYSE)
		return shortfall == BM_ELOWQUALITY;
	return shortfall == BM_ELOWQUALITY || !requirements_stores_probe(call, probe) ||
	       gate->certain - probe->recognisability <=
		       REQUIREMENTS_USELESS * (gate->certain - gate->probe);
}

float requirements_limit(const struct service_call *call, const struct probe *probe,
			 const struct pack *pack, float recognisability)
{
	const struct quality *asked = requirements_minima(call, probe);
	float worst = 0;

	if (!pack->recognisability.weights)
		return recognisability;
	for (int i = 0; probe->shortfall && probe->report && i < QUALITY_COMPONENTS; i++) {
		const int by = quality_shortfall(&probe->report->quality, asked,
						 (enum quality_component)i);

		if (by > 0)
			worst = fmaxf(worst, (1 + (float)by / (float)asked->value[i]) / 2);
	}
	return fmaxf(fminf(recognisability, pack_limit_by_suspicion(pack, worst)),
		     REQUIREMENTS_KNOWN);
}

void requirements_check(const struct service_call *call, struct probe *probe)
{
	const struct quality *has = probe->report ? &probe->report->quality : NULL;
	struct face_cut cut;
	int shortfall = 0;

	if (probe->is_scene && probe->report) {
		probe->finding = framing_find(probe->report, &cut) ? BM_ENOPORTRAIT : 0;
		return;
	}
	if (!requirements_is_recognisable(call, probe))
		shortfall = BM_EUNRECOGNISABLE;
	else if (has && quality_falls_short(has, requirements_minima(call, probe)))
		shortfall = BM_ELOWQUALITY;
	if (shortfall && !requirements_tolerates(call, probe, shortfall)) {
		probe->finding = shortfall;
		return;
	}
	if (has && requirements_asks_portrait(call, probe) &&
	    quality_falls_short(has, &quality_portrait))
		probe->finding = BM_ENOPORTRAIT;
	probe->shortfall = shortfall;
	probe->recognisability =
		requirements_limit(call, probe, call->pack, probe->recognisability);
}

static int requirements_by_shortfall(const void *a, const void *b)
{
	const Biomatch__V1__QualityCheck *x = *(Biomatch__V1__QualityCheck *const *)a;
	const Biomatch__V1__QualityCheck *y = *(Biomatch__V1__QualityCheck *const *)b;
	int more = (int)y->minimum - (int)y->value - ((int)x->minimum - (int)x->value);

	return more ? more : (int)x->component - (int)y->component;
}

/* What could not be judged is reported as 0, so that the reason has a visible cause. */
static bool requirements_is_reported(const struct quality *has, int component)
{
	return has->value[component] != QUALITY_UNKNOWN ||
	       has->value[QUALITY_OVERALL] == QUALITY_UNKNOWN;
}

static int requirements_report_checks(struct service_call *call, const struct quality *has,
				      const struct quality *asked, Biomatch__V1__ProbeReport *out)
{
	out->checks = call_alloc(call, QUALITY_COMPONENTS * sizeof(*out->checks));
	if (!out->checks)
		return BM_ENOMEM;
	for (int i = 0; i < QUALITY_COMPONENTS; i++) {
		Biomatch__V1__QualityCheck *check;

		if (!asked->value[i] || !requirements_is_reported(has, i))
			continue;
		check = call_message(call, &biomatch__v1__quality_check__descriptor);
		if (!check)
			return BM_ENOMEM;
		check->component = (Biomatch__V1__QualityComponent)(i + 1);
		check->value = has->value[i] == QUALITY_UNKNOWN ? 0 : has->value[i];
		check->minimum = asked->value[i];
		out->checks[out->n_checks++] = check;
	}
	if (out->n_checks)
		qsort(out->checks, out->n_checks, sizeof(*out->checks), requirements_by_shortfall);
	return 0;
}

int requirements_report(struct service_call *call, const struct probe *probe,
			Biomatch__V1__ProbeReport *out)
{
	const struct quality asked = requirements_quality(call, probe);
	int error = liveness_report(call, probe, &out->liveness);

	if (!error && quality_is_asked(&asked))
		error = requirements_report_checks(call, &probe->report->quality, &asked, out);
	return error;
}

enum quality_component requirements_worst(const struct service_call *call,
					  const struct probe *probe)
{
	const struct quality *has = &probe->report->quality,
			     *asked = requirements_minima(call, probe);
	int at = 0;

	for (int i = 1; i < QUALITY_COMPONENTS; i++) {
		if (quality_shortfall(has, asked, (enum quality_component)i) >
		    quality_shortfall(has, asked, (enum quality_component)at))
			at = i;
	}
	return (enum quality_component)at;
}

int requirements_fail(struct service_call *call, const struct probe *probe)
{
	const struct quality *asked = requirements_minima(call, probe);
	enum quality_component least;

	if (probe->finding != BM_ELOWQUALITY)
		return call_fail(call, probe->finding, probe->field, NULL);
	least = requirements_worst(call, probe);
	return call_failf(call, BM_ELOWQUALITY, probe->field, "%s falls short of %u",
			  quality_component_name(least), (unsigned)asked->value[least]);
}
