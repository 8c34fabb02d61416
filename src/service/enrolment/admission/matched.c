#include "matched.h"

#include "base/clock.h"
#include "service/core/items.h"

#define MATCHED_LIFE_MS (INT64_C(15) * 60 * 1000)
#define MATCHED_KEY_LEN ((size_t)2 * ITEM_KEY_BYTES)

struct matched_change {
	struct outcome_change change;
	const struct probe *capture;
	bool has_matched;
};

/* Writes the part of an item's name that stands for an endpoint and its purpose. */
static int matched_key(const struct service_call *call, const char *endpoint, const char *purpose,
		       char out[MATCHED_KEY_LEN + 1])
{
	const struct bytes parts[] = {bytes_of_text(MATCHED_PREFIX), bytes_of_text(endpoint),
				      bytes_of_text(purpose)};
	uint8_t key[KEYS_PSEUDONYM_LEN];
	const int error = keys_pseudonym(call->service->options.keys, KEYS_ITEM, parts, 3, key);

	if (!error)
		bytes_to_hex(key, ITEM_KEY_BYTES, out);
	return error;
}

int matched_put(struct service_call *call, struct db_txn *txn, const char *endpoint,
		const char *purpose, const Biomatch__Node__V1__RememberedFace *face)
{
	char name[ITEM_NAME_LEN], rest[MATCHED_KEY_LEN + ITEM_RANDOM_LEN + 1];
	const int error = matched_key(call, endpoint, purpose, rest)
				  ?: items_name_random(rest + MATCHED_KEY_LEN);

	if (error)
		return error;
	items_name_timed(MATCHED_PREFIX, clock_wall_ms() + MATCHED_LIFE_MS, rest, name);
	return items_put_message(call->service, txn, name, NULL, 0, &face->base);
}

int matched_take(struct service_call *call, struct db_txn *txn, const struct probe *capture)
{
	char name[ITEM_NAME_LEN], key[MATCHED_KEY_LEN + 1];
	int error = matched_key(call, call->client.uri, call->purpose->name, key);
	int result = BM_ENODOCUMENT;

	items_name_timed(MATCHED_PREFIX, clock_wall_ms(), "", name);
	while (!error && items_next(txn, MATCHED_PREFIX, name)) {
		enum remembered_likeness likeness = REMEMBERED_UNKNOWN;

		if (strstr(name, key))
			error = remembered_compare(call, txn, name, "", capture, REMEMBERED_ADMITS,
						   &likeness);
		if (likeness != REMEMBERED_SAME)
			continue;
		error = items_remove(call->service, txn, name);
		result = 0;
	}
	return error ?: txn->error ?: result;
}

static int matched_apply(struct service_call *call, struct db_txn *txn,
			 const struct outcome_change *change)
{
	const struct matched_change *note = (const struct matched_change *)change;
	Biomatch__Node__V1__RememberedFace face = BIOMATCH__NODE__V1__REMEMBERED_FACE__INIT;
	const int error = matched_take(call, txn, note->capture);

	if (error && error != BM_ENODOCUMENT)
		return error;
	if (!note->has_matched)
		return 0;
	return remembered_views(call, note->capture, &face.views, &face.n_views)
		       ?: matched_put(call, txn, call->client.uri, call->purpose->name, &face);
}

int matched_note(struct service_call *call, const struct probe *capture, bool has_matched)
{
	struct matched_change *note;

	if (!call->purpose->enrols_matched || capture->finding || call->outcome.change)
		return 0;
	note = call_alloc(call, sizeof(*note));
	if (!note)
		return BM_ENOMEM;
	*note = (struct matched_change){{.apply = matched_apply}, capture, has_matched};
	call->outcome.change = &note->change;
	return 0;
}
