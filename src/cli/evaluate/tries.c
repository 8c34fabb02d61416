/*
 * Follows a traveller's tries as a gate does. step_decide names each step. The private daemon has
 * judged each row alone, so this file supplies what a real one would know of attempts and cases.
 * GatesTest in tests/e2e/cli/evaluate_test.py compares the two.
 */
#include "lot.h"
#include "policy/step/attack.h"
#include "policy/step/step.h"

#define TRIES_REASON(name) BIOMATCH__V1__REASON__REASON_##name
#define TRIES_HINT(kind)   BIOMATCH__V1__HINT_KIND__HINT_KIND_##kind

/* Only a purpose that counts each miss of liveness at all endpoints invites another try. */
static void tries_note_attack(const struct policy_purpose *purpose,
			      const Biomatch__V1__RawLiveness *raw, struct result *out)
{
	out->is_error = purpose->pad == POLICY_PAD_REJECT;
	out->is_clear_attack = !raw || attack_is_clear(raw->score, raw->threshold);
	if (!out->is_clear_attack && purpose->attempts.limit)
		out->hint = TRIES_HINT(LOOK_AT_CAMERA);
}

void tries_note(const struct side *side, const Biomatch__V1__CompareResponse *reply,
		struct result *out)
{
	const Biomatch__V1__Liveness *liveness = reply->probe->liveness;
	const bool is_judged = liveness && liveness->raw;
	const bool lacks_face = reply->reason == TRIES_REASON(SEVERAL_FACES) ||
				reply->reason == TRIES_REASON(FACE_TOO_SMALL) ||
				reply->reason == TRIES_REASON(FACE_INCOMPLETE);

	out->reason = reply->reason ?: TRIES_REASON(NOT_MATCHED);
	out->hint = reply->hint ? reply->hint->kind : TRIES_HINT(UNSPECIFIED);
	out->uses_attempt =
		reply->band ? out->score < out->threshold || out->reason == TRIES_REASON(UNCERTAIN)
			    : is_judged && !liveness->live && !lacks_face &&
				      side->purpose->pad != POLICY_PAD_RECORD;
	if (out->reason == TRIES_REASON(PRESENTATION_ATTACK))
		tries_note_attack(side->purpose, is_judged ? liveness->raw : NULL, out);
	out->has_bad_chip = reply->reason_is_reference && side->operation == POLICY_VERIFY_DOCUMENT;
	if (out->has_bad_chip)
		out->hint = TRIES_HINT(SEE_OFFICER);
}

/* Returns a bit for each kind of case that fits a result (docs/decisions.md). */
static uint32_t tries_fit_cases(const struct side *side, const struct result *result,
				unsigned tries, unsigned failed, unsigned limit)
{
	const bool uses_last = side->stores && failed >= limit;
	const uint32_t uncertain =
		result->reason == TRIES_REASON(UNCERTAIN) || (result->band && uses_last);
	uint32_t dead_end;

	if (side->verifies)
		return 1u << POLICY_CASE_REFER | uncertain << POLICY_CASE_UNCERTAIN |
		       (result->band ? 1u << POLICY_CASE_DEAD_END : 0);
	if (!side->stores && !side->purpose->morphs.gallery)
		return 0;
	if (result->band)
		dead_end = result->reason == TRIES_REASON(UNDER_AGE) ||
			   result->reason == TRIES_REASON(REFERENCE_TOO_OLD) || failed >= limit ||
			   result->hint == TRIES_HINT(SEE_OFFICER) ||
			   (tries >= STEP_TRIES && !result_passes(result));
	else
		dead_end = result->is_clear_attack || result->has_bad_chip || uses_last;
	return uncertain << POLICY_CASE_UNCERTAIN | dead_end << POLICY_CASE_DEAD_END;
}

/* A row with the files of the row before is that request again. */
static bool tries_repeat(const struct turn *turn, const struct turn *before)
{
	return turn->reference == before->reference &&
	       !memcmp(turn->frames, before->frames, sizeof(turn->frames));
}

size_t tries_follow(const struct side *side, size_t at, const struct turn *tries, size_t n)
{
	const bool is_limited = policy_limits_attempts(side->purpose, side->operation);
	const unsigned limit = is_limited ? side->purpose->attempts.limit : STEP_NO_LIMIT;
	unsigned failed = 0, repeats = 0;
	struct step_facts facts = {0};

	for (size_t i = 0; i < n; i++) {
		struct result *result = &tries[i].pair->results[at];
		const bool is_repeat = i && tries_repeat(&tries[i], &tries[i - 1]);

		facts.tries += !is_repeat || ++repeats > STEP_FREE_REPEATS;
		failed += is_limited && !is_repeat && result->uses_attempt;
		facts.has_passed = result_passes(result);
		facts.reason = result->reason;
		facts.attempts_left = limit - failed;
		if (side->purpose->cases.open &
		    tries_fit_cases(side, result, facts.tries, failed, limit))
			facts.has_case = true;
		/* Only a gate's case takes further captures. */
		facts.hint =
			facts.has_case && !side->verifies ? TRIES_HINT(SEE_OFFICER) : result->hint;
		if (result->is_error)
			facts = (struct step_facts){0};
		result->has_case = facts.has_case;
		result->step = step_decide(&facts).step;
		if (result->step != NEXT_STEP(CAPTURE_AGAIN))
			return i + 1;
	}
	return n;
}
