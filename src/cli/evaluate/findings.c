/* The figures and sentences that the terminal, the JSON and the page share. */
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>

#include "base/text/spelling.h"
#include "evaluation.h"
#include "policy/review.h"

const struct listing_words listing_words[LISTINGS] = {
	[LISTING_FORMER] = {"former_differs", "Travellers on whom the former system differs",
			    "One system let the person through, and the other did not. Either may "
			    "be right. The row is the try that got through."},
	[LISTING_SECOND] = {"second_differs", "Rows that the second run treats differently",
			    "The two runs have different decisions: match, no match or referral. "
			    "Or only one run lets the traveller through."},
	[LISTING_IMPOSTORS] =
		{"impostors_through", "Tries of known impostors that matched",
		 "The list marks these captures as another person's, and they matched."},
	[LISTING_STRANGERS] = {"strangers_matched", "Captures that matched a stranger",
			       "Each matched the reference of another row. If both show one "
			       "person, give them one subject."},
	[LISTING_MISLABELLED] = {"probably_mislabelled", "Rows that are probably mislabelled",
				 "The list says that capture and reference show two people, but "
				 "they match like one person. Twins and good masks do that, too, "
				 "so look at each pair before you correct the list."},
	[LISTING_SUSPECTS] = {"probably_one_person", "Rows that probably show one person",
			      "Each matched another row's reference so well that it does not count "
			      "as a stranger's match."},
	[LISTING_STOPPED] = {"stopped", "Rows that were stopped",
			     "These tries of honest travellers did not match."},
	[LISTING_SKIPPED] = {"skipped", "Rows that were skipped",
			     "These rows could not be played, and are in no figure."},
};

uint64_t listing_other_row(enum listing_kind kind, const struct pair *pair, size_t *cell)
{
	static const enum listing_kind kinds[CROSSINGS] = {LISTING_STRANGERS, LISTING_MISLABELLED,
							   LISTING_SUSPECTS};

	for (size_t i = 0; i < CROSSINGS; i++) {
		*cell = PAIR_CROSSED + i;
		if (kinds[i] == kind && pair->results->crossed_rows[i])
			return pair->results->crossed_rows[i];
	}
	*cell = ROSTER_REFERENCE;
	return 0;
}

struct rates_figure counts_stopped(const struct counts *counts)
{
	struct rates_figure figure;

	rates_fnmr(&counts->rates, RATES_AS_DECIDED, &figure);
	return figure;
}

struct rates_figure counts_strangers(const struct counts *counts)
{
	struct rates_figure figure;

	rates_fmr_repeated(&counts->rates, RATES_AS_DECIDED,
			   counts->crossed ? (double)counts->visits / (double)counts->crossed : 1,
			   &figure);
	return figure;
}

double counts_capture_ms(const struct counts *counts)
{
	return counts->captures ? counts->busy_ms / (double)counts->captures : 0;
}

unsigned counts_cores(const struct counts *counts, unsigned per_hour)
{
	return (unsigned)fmax(ceil(2 * counts_capture_ms(counts) * per_hour / 3600000), 1);
}

/*
 * Returns the heading of the former decisions if other lists have their truth under it, or NULL.
 * The result is a plain word, which a shell leaves alone.
 */
static const char *findings_find_doubtful(const struct roster *roster)
{
	static const char *const words[] = {"decision", "result", "outcome", NULL};
	const char *heading = roster_heading(roster, ROSTER_FORMER);

	if (!heading || roster_is_chosen(roster, ROSTER_FORMER))
		return NULL;
	for (const char *const *word = words; *word; word++) {
		if (spelling_alike(heading, *word))
			return strcasecmp(heading, *word) ? *word : heading;
	}
	return NULL;
}

void findings_assume(struct evaluation *e)
{
	const char *same = roster_heading(e->roster, ROSTER_SAME);
	const char *doubtful = findings_find_doubtful(e->roster);

	/* A column of impostors marks the exceptions, so its empty cells are meant. */
	if (!e->unlabelled || roster_heading(e->roster, ROSTER_IMPOSTOR))
		return;
	if (same)
		snprintf(e->assumption, sizeof(e->assumption),
			 "Rows with nothing under \"%.64s\": %" PRIu64
			 ". They count as honest travellers. Write no there if a row shows an "
			 "impostor.",
			 same, e->unlabelled);
	else if (doubtful)
		snprintf(e->assumption, sizeof(e->assumption),
			 "Every row counts as an honest traveller, and none as an impostor. The "
			 "column \"%s\" is read as a former system's decision. If it is the truth "
			 "about whether both pictures show one person, run this again with "
			 "--column=same=%s.",
			 doubtful, doubtful);
	else
		snprintf(e->assumption, sizeof(e->assumption),
			 "Every row counts as an honest traveller, and none as an impostor. If a "
			 "column says whether both pictures show one person, run this again with "
			 "--column=same=HEADING.");
}

/* Adds a sentence if it applies. Without memory, it releases the array and sets *notes to NULL. */
__attribute__((format(printf, 3, 4))) static void findings_add(json_t **notes, bool applies,
							       const char *format, ...)
{
	char text[400];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (applies && json_array_append_new(*notes, text_json(text))) {
		json_decref(*notes);
		*notes = NULL;
	}
}

static void findings_note_list(const struct evaluation *e, json_t **notes)
{
	const struct policy_purpose *p = e->sides->purpose;

	findings_add(notes, *e->assumption, "%s", e->assumption);
	findings_add(notes, e->unknown_former,
		     "Rows with an unknown former decision, such as \"%s\": %" PRIu64
		     ". Explain such words with --passed or --stopped.",
		     e->unknown_word, e->unknown_former);
	findings_add(notes, e->all->out_of_tries,
		     "Travellers whom a gate would ask for a try that the list lacks: %" PRIu64
		     ". They count as stopped.",
		     e->all->out_of_tries);
	findings_add(
		notes, e->played > e->answered,
		"Rows without a readable frame: %" PRIu64
		". A gate then calls an officer. If only your copy is damaged, export it again.",
		e->played - e->answered);
	findings_add(notes, e->unnamed,
		     "Rows without a subject: %" PRIu64
		     ". Crossed pairs that were left out as probably one person: %" PRIu64
		     ". Only a column \"subject\" tells returning travellers from strangers for "
		     "certain.",
		     e->unnamed, e->suspects[0]);
	findings_add(notes, e->ageless && p->min_age,
		     "Rows without an age: %" PRIu64 ". min_age does not apply to them.",
		     e->ageless);
	findings_add(notes, e->undated && p->max_reference_age.n,
		     "Rows without a date in \"issued\": %" PRIu64
		     ". Their references count as new.",
		     e->undated);
	findings_add(notes, e->unsent_frames,
		     "Rows with more frames than max_frames allows: %" PRIu64
		     ". Their further frames were not sent.",
		     e->unsent_frames);
	findings_add(
		notes, e->people < POLICY_SMALL_GALLERY && !p->without_neighbours,
		"The list has fewer than %d people, so the stricter rule for small galleries "
		"applied. A larger register stops fewer travellers, and matches more strangers.",
		POLICY_SMALL_GALLERY);
}

static bool findings_has_one_network(const struct evaluation *e)
{
	for (const struct side *s = e->sides; s < e->sides + e->n_sides; s++) {
		if (s->pack->n_liveness == 1 && policy_trusts_networks(s->policy, s->purpose))
			return true;
	}
	return false;
}

static void findings_note_cameras(const struct evaluation *e, json_t **notes)
{
	const struct side *side = e->sides;
	const struct face_region *first = &side->cameras->region;
	const bool judges =
		side->purpose->pad == POLICY_PAD_REFER || side->purpose->pad == POLICY_PAD_REJECT;
	bool differ = false, by_camera = false, by_default = false;

	for (const struct camera *c = side->cameras; c < side->cameras + side->n_cameras; c++) {
		differ |= c->kind || c->region.left != first->left ||
			  c->region.right != first->right || c->region.top != first->top ||
			  c->region.bottom != first->bottom;
		by_camera |= c->judges_liveness;
		by_default |= !c->judges_liveness && c->threshold <= 0;
	}
	findings_add(notes, differ && e->unplaced,
		     "Rows without a site of the estate: %" PRIu64 ". They were played as at %s.",
		     e->unplaced, side->cameras->site);
	findings_add(notes, !judges,
		     "The purpose refuses no print or screen. With liveness, more travellers would "
		     "be stopped.");
	findings_add(notes, judges && by_camera,
		     "Captures count as live at sites whose cameras judge liveness themselves.");
	findings_add(notes, findings_has_one_network(e),
		     "Liveness was judged by only one network. A pack with three stops far more "
		     "attacks, and gives other figures; see docs/policy.md#three-networks.");
	findings_add(notes, judges && by_default,
		     "Liveness has the pack's default threshold. Commissioning will give each "
		     "camera its own.");
}

json_t *findings_notes(const struct evaluation *e)
{
	json_t *notes = json_array();
	bool searches = false;

	for (const struct side *s = e->sides; s < e->sides + e->n_sides; s++)
		searches |= s->purpose->morphs.gallery || s->purpose->better_fit ||
			    policy_has_operation(s->purpose, POLICY_ENROL);
	findings_note_list(e, &notes);
	findings_note_cameras(e, &notes);
	findings_add(&notes, searches,
		     "Checks against your register were not played: duplicates, morphs, a better "
		     "fit and the face on file. They may stop further travellers.");
	findings_add(&notes,
		     !e->sides->verifies &&
			     policy_has_operation(e->sides->purpose, POLICY_VERIFY_DOCUMENT),
		     "The signatures of passport chips were not checked.");
	findings_add(
		&notes, policy_has_operation(e->sides->purpose, POLICY_IDENTIFY),
		"The purpose also allows searches, which miss more people than these comparisons.");
	return notes;
}
