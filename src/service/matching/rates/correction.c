#include "correction.h"

#include "base/log.h"
#include "rate_counts.h"
#include "rate_store.h"

#define CORRECTION_CONTEXT "trial of a case"
/* A case that has this many bytes of trials gets no further one. */
#define CORRECTION_BYTES_MAX 8192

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

static int correction_open(struct service_call *call, ProtobufCBinaryData sealed,
			   Biomatch__V1__GetErrorRatesResponse **out)
{
	ProtobufCMessage *message = NULL;
	const int error =
		call_unseal(call, CORRECTION_CONTEXT, sealed,
			    &biomatch__v1__get_error_rates_response__descriptor, &message);

	*out = (Biomatch__V1__GetErrorRatesResponse *)message;
	return error;
}

ProtobufCBinaryData correction_join(struct service_call *call, ProtobufCBinaryData first,
				    ProtobufCBinaryData second)
{
	Biomatch__V1__GetErrorRatesResponse all = BIOMATCH__V1__GET_ERROR_RATES_RESPONSE__INIT, *a,
					    *b;
	ProtobufCBinaryData sealed;

	if (!first.len)
		return second;
	if (first.len >= CORRECTION_BYTES_MAX || correction_open(call, second, &b) ||
	    correction_open(call, first, &a))
		return first;
	all.n_counts = a->n_counts + b->n_counts;
	all.counts = call_alloc(call, all.n_counts * sizeof(*all.counts));
	if (!all.counts)
		return first;
	for (size_t i = 0; i < all.n_counts; i++)
		all.counts[i] = i < a->n_counts ? a->counts[i] : b->counts[i - a->n_counts];
	return call_seal(call, CORRECTION_CONTEXT, &all.base, &sealed) ? first : sealed;
}

static enum rates_total correction_total(Biomatch__V1__CaseFinding finding)
{
	switch (finding) {
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME:
		return RATES_SAME;
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_DIFFERENT:
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_ATTACK:
		return RATES_DIFFERENT;
	default:
		return RATES_UNDECIDED;
	}
}

static int correction_add(struct service_call *call, const Biomatch__V1__ErrorCounts *from,
			  enum rates_total total, int sign)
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
	if (sign < 0)
		rates_negate(delta);
	delta->totals[total] += sign;
	rate_store_read_kind(from, &kind);
	/* Another node may have counted it. */
	rate_store_adopt_kind(call->service, &kind);
	rate_counts_add(call->service->rate_counts, &kind, delta);
	return 0;
}

void correction_count(struct service_call *call, ProtobufCBinaryData sealed,
		      Biomatch__V1__CaseFinding finding, int sign)
{
	Biomatch__V1__GetErrorRatesResponse *all;
	int error;

	/* Cases of duplicates have none, nor have those that early releases stored. */
	if (!sealed.len)
		return;
	error = correction_open(call, sealed, &all);
	for (size_t i = 0; !error && i < all->n_counts; i++)
		error = correction_add(call, all->counts[i], correction_total(finding), sign);
	if (error)
		log_warning("rates_not_corrected", "reason=%s", bm_error_reason(error));
}
