/*
 * Says whether the new pack should replace the pack in use. This verdict ends the output of `--new`
 * and begins the model card.
 */
#include <string.h>

#include "face/pack/losses.h"
#include "new.h"

/* Returns how many protections the pack in use has and the new one lacks. */
static size_t verdict_print_protections(FILE *to, const struct draft *d)
{
	struct pack_losses lost, gaps;

	pack_find_losses(d->in_use, d->pack, &lost);
	pack_find_common_gaps(d->in_use, d->pack, &gaps);
	if (lost.n || gaps.n)
		fputs("The new pack lacks these protections:\n\n", to);
	for (size_t i = 0; i < lost.n; i++)
		fprintf(to, "- %s. The pack in use has this.\n", lost.texts[i]);
	for (size_t i = 0; i < gaps.n; i++)
		fprintf(to, "- %s.\n", gaps.texts[i]);
	return lost.n;
}

/* Prints the purposes that the pack can hold, and returns how many it cannot. */
static size_t verdict_print_held(FILE *to, const struct draft *d, size_t n,
				 const struct policy_purpose *purposes)
{
	char message[POLICY_MESSAGE_LEN];
	size_t held = 0;

	for (size_t i = 0; i < n; i++) {
		if (!policy_check_purpose(d->policy, i, d->pack, message))
			fprintf(to, "%s %s",
				held++ ? "," : "It can hold these purposes:", purposes[i].name);
	}
	fputs(held ? ".\n" : "It can hold no purpose.\n", to);
	return n - held;
}

/* Returns how many purposes the pack cannot hold. The card names no path. */
static size_t verdict_print_policy(FILE *to, const struct draft *d)
{
	const double least = d->accuracy.targets[d->accuracy.n_points - 1];
	const struct policy_purpose *purposes;
	char message[POLICY_MESSAGE_LEN];
	size_t n, failed;

	fprintf(to, "%s supports an FMR down to %.0e for one comparison.\n", d->pack->model, least);
	if (!d->policy) {
		fputs("It was judged by no policy; `biomatchd --check-config` does that.\n", to);
		return 0;
	}
	purposes = policy_purposes(d->policy, &n);
	fprintf(to, "It was judged by version %s of the policy of %s.\n", policy_version(d->policy),
		policy_deployment(d->policy));
	failed = verdict_print_held(to, d, n, purposes);
	fputs(failed ? "It cannot hold these:\n\n" : "", to);
	for (size_t i = 0; i < n; i++) {
		const double fmr = policy_least_fmr(&purposes[i]);
		const char *reason;

		if (!policy_check_purpose(d->policy, i, d->pack, message))
			continue;
		reason = strstr(message, ": ");
		if (fmr < least)
			fprintf(to, "- %s needs an FMR of %.1e, and so at least %zu pictures.\n",
				purposes[i].name, fmr, needs_pictures(fmr));
		else
			fprintf(to, "- %s%s.\n", purposes[i].name, reason ?: "");
	}
	return failed;
}

static const char *verdict_of_accuracy(const struct comparison_row *all)
{
	if (all->has_mates && all->difference.high < 0)
		return "It misses fewer people than the pack in use";
	if (all->has_mates && all->difference.low > 0)
		return "It is worse than the pack in use: it misses more people";
	return "These pictures do not show that it is better or worse than the pack in use";
}

/* Prints the groups for which the new pack is worse. Returns the number of worse rows. */
static size_t verdict_print_groups(FILE *to, const struct comparison *c)
{
	size_t worse = c->rows[0].difference.low > 0;

	for (const struct comparison_row *row = c->rows + 1; row < c->rows + c->n; row++) {
		const bool misses = row->has_mates && row->difference.low > 0;
		const bool matches = row->has_strangers && row->fmr[0].low > row->fmr[1].high;

		if (misses || matches)
			fprintf(to, "- In the group %s it %s.\n", row->name,
				misses ? "misses more people" : "matches more strangers");
		worse += misses || matches;
	}
	return worse;
}

void verdict_print(FILE *to, const struct draft *d)
{
	const bool missed = d->n_faulty && gate_missed_target(&d->gate);
	size_t failed, worse, lost;

	compare_print(to, d);
	fputc('\n', to);
	lost = verdict_print_protections(to, d);
	fputc('\n', to);
	precisions_print(to, &d->precisions);
	fputc('\n', to);
	if (d->n_faulty) {
		gate_print_total(to, &d->gate);
		fputc('\n', to);
	}
	failed = verdict_print_policy(to, d);
	fprintf(to, "\nVerdict on %s:\n\n- %s.\n", d->pack->model,
		verdict_of_accuracy(d->comparison.rows));
	worse = verdict_print_groups(to, &d->comparison);
	if (worse && !d->options->points.are_stated)
		fputs("- Faces were cropped as for ArcFace. If the network was trained on another "
		      "crop, state that with `--points`.\n",
		      to);
	if (lost)
		fprintf(to, "- It lacks %zu of the protections of the pack in use.\n", lost);
	if (d->in_use_doubt)
		fprintf(to,
			"- %s is only assumed to be in use, because %s. Against another pack, it "
			"may lose more.\n",
			d->in_use->model, d->in_use_doubt);
	if (missed)
		fputs("- Its recognisability check missed its target.\n", to);
	if (failed)
		fprintf(to, "- It cannot hold %zu of the policy's purposes.\n", failed);
	fputs(failed || worse || missed
		      ? "- Do not put it in the place of the pack in use as it is.\n"
		      : "- Try it on your own traffic as face.staged, before it decides.\n",
	      to);
}
