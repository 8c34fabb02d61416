#include "step.h"

#include <sys/param.h>

#define STEP_HINT(kind) BIOMATCH__V1__HINT_KIND__HINT_KIND_##kind

static unsigned step_count_retakes(const struct step_facts *facts)
{
	if (facts->is_cleared)
		return STEP_TRIES;
	if (!step_may_retake(facts->reason) || facts->hint == STEP_HINT(SEE_OFFICER) ||
	    facts->tries >= STEP_TRIES)
		return 0;
	return MIN(STEP_TRIES - facts->tries, facts->attempts_left);
}

struct step_choice step_decide(const struct step_facts *facts)
{
	const unsigned retakes = step_count_retakes(facts);

	if (facts->is_document_untrusted)
		return (struct step_choice){NEXT_STEP(CALL_OFFICER), STEP_HINT(SEE_OFFICER), 0};
	if (facts->has_passed)
		return (struct step_choice){.step = NEXT_STEP(GO_ON)};
	if (retakes)
		return (struct step_choice){NEXT_STEP(CAPTURE_AGAIN),
					    facts->hint ?: STEP_HINT(LOOK_AT_CAMERA), retakes};
	if (facts->has_case)
		return (struct step_choice){.step = NEXT_STEP(WAIT_FOR_CASE)};
	return (struct step_choice){NEXT_STEP(CALL_OFFICER), STEP_HINT(SEE_OFFICER), 0};
}
