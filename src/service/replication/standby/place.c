#include "place.h"

#include <string.h>

#include "net/wire/wire.h"

void place_to_wire(const struct changes_place *from, Biomatch__V1__ChangePlace *to)
{
	biomatch__v1__change_place__init(to);
	to->sequence = from->sequence;
	to->epoch = from->epoch;
	to->hash = (ProtobufCBinaryData){CHANGES_HASH_LEN, (uint8_t *)(uintptr_t)from->hash};
}

int place_from_wire(const Biomatch__V1__ChangePlace *from, struct changes_place *out)
{
	if (!from || from->hash.len != CHANGES_HASH_LEN)
		return BM_EPROTO;
	*out = (struct changes_place){.sequence = from->sequence, .epoch = from->epoch};
	memcpy(out->hash, from->hash.data, CHANGES_HASH_LEN);
	return 0;
}

void place_history_to_wire(const struct rank *from, Biomatch__V1__PeerHistory *to)
{
	biomatch__v1__peer_history__init(to);
	to->order = (Biomatch__V1__HistoryOrder)from->order;
	to->compared_at = from->peer.head.sequence;
	to->followed = from->own.followed;
}

int place_rank_from_wire(struct db_txn *txn, const Biomatch__V1__ChangePlace *head,
			 const Google__Protobuf__Timestamp *leads_since,
			 const Biomatch__V1__PeerHistory *history, struct rank *out)
{
	*out = (struct rank){.peer.followed = history && history->followed};
	if (place_from_wire(head, &out->peer.head) ||
	    (leads_since && wire_time_ms(leads_since, &out->peer.since_ms)))
		return BM_EPROTO;
	return history ? rank_compare(txn, (int)history->order, history->compared_at, out)
		       : rank_compare(txn, RANK_UNKNOWN, 0, out);
}
