#include "correction.h"

#include "base/log.h"
#include "rate_counts.h"
#include "rate_store.h"

#define CORRECTION_CONTEXT "trial of a case"

/* What is added to the counts of each kind if the person was somebody else. */
static int correction_make(struct service_call *call, const struct rate_sample *trial,
			   ProtobufCBinaryData *out)
{
	Biomatch__V1__GetErrorRatesResponse all = BIOMATCH__V1__GET_ERROR_RATES_RESPONSE__INIT;
	Biomatch__V1__ErrorCounts counts[1 + RATE_SAMPLE_GROUPS], *list[1 + RATE_SAMPLE_GROUPS];
	struct rate_store_kind kinds[1 + RATE_SAMPLE_GROUPS];
	struct rates_cell *delta = call_alloc(call, sizeof(*delta));
	uint8_t *bytes = call_alloc(call, RATES_PACKED_MAX);
	int error =
		delta && bytes ? rate_store_find_kind(call, trial->month, &kinds[0]) : BM_ENOMEM;

	if (error)
		return error;
	if (trial->is_compared)
		rates_count(delta, RATES_GENUINE, trial->claim.person, trial->claim.place,
			    trial->claim.accepted, -1);
	all.counts = list;
	for (size_t i = 0; i <= RATE_SAMPLE_GROUPS; i++) {
		struct rate_store_kind *kind = &kinds[all.n_counts];
		Biomatch__V1__ErrorCounts *message = &counts[all.n_counts];

		if (i && !trial->groups[i - 1].attribute)
			continue;
		*kind = kinds[0];
		if (i)
			rate_store_narrow_kind(kind, &trial->groups[i - 1]);
		biomatch__v1__error_counts__init(message);
		rate_store_write_kind(kind, message);
		message->counts = (ProtobufCBinaryData){rates_pack(delta, bytes), bytes};
		list[all.n_counts++] = message;
	}
	return call_seal(call, CORRECTION_CONTEXT, &all.base, out);
}

ProtobufCBinaryData correction_seal(struct service_call *call)
{
	ProtobufCBinaryData sealed;

	if (!call->sample || !*call->sample->month || correction_make(call, call->sample, &sealed))
		return (ProtobufCBinaryData){0};
	return sealed;
}

static enum rates_total correction_total(Biomatch__V1__CaseFinding finding)
{
	switch (finding) {
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME:
		return RATES_SAME;
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_DIFFERENT:
		return RATES_DIFFERENT;
	default:
		return RATES_UNDECIDED;
	}
}

static int correction_add(struct service_call *call, const Biomatch__V1__ErrorCounts *from,
			  enum rates_total total)
{
	struct rates_cell *delta = call_alloc(call, sizeof(*delta));
	struct rate_store_kind kind;
	int error = 0;

	if (!delta)
		return BM_ENOMEM;
	if (total == RATES_DIFFERENT)
		error = rates_unpack((struct bytes){from->counts.data, from->counts.len}, delta);
	if (error)
		return error;
	delta->totals[total]++;
	rate_store_read_kind(from, &kind);
	/* Another node may have counted it. */
	rate_store_adopt_kind(call->service, &kind);
	rate_counts_add(call->service->rate_counts, &kind, delta);
	return 0;
}

void correction_count(struct service_call *call, ProtobufCBinaryData sealed,
		      Biomatch__V1__CaseFinding finding)
{
	const Biomatch__V1__GetErrorRatesResponse *all;
	ProtobufCMessage *message = NULL;
	int error;

	/* Cases of duplicates, and of earlier versions, have none. */
	if (!sealed.len)
		return;
	error = call_unseal(call, CORRECTION_CONTEXT, sealed,
			    &biomatch__v1__get_error_rates_response__descriptor, &message);
	all = (const Biomatch__V1__GetErrorRatesResponse *)message;
	for (size_t i = 0; !error && i < all->n_counts; i++)
		error = correction_add(call, all->counts[i], correction_total(finding));
	if (error)
		log_warning("rates_not_corrected", "reason=%s", bm_error_reason(error));
}
