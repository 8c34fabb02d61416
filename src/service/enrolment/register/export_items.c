#include "export_items.h"

#include <stdlib.h>

#include "service/core/items.h"
#include "service/matching/expected/lists.h"
#include "service/matching/standing/referrals.h"
#include "store/db/db.h"
#include "store/gallery/kinds.h"

/* In one field of the export. */
#define EXPORT_ITEMS_MAX 1000

int export_items_exist(struct service_call *call, const char *gallery, const char *subject)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN] = "";
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = gallery_owner(call->service->options.store, &txn, gallery, subject, owner);
	if (!error && !gallery_next_item_of(&txn, owner, "", name))
		error = txn.error ? txn.error : BM_ENOREFERENCE;
	db_abort(&txn);
	return error;
}

static void export_hide_others(ProtobufCMessage *message, const char *subject)
{
	const struct kind_ids ids = kind_ids(message);

	if (ids.subject && strcmp(*ids.subject, subject) != 0)
		*ids.subject = (char *)(uintptr_t) "";
	if (ids.n_others)
		*ids.n_others = 0;
}

/* An export must not show a second officer what the first has found. */
static void export_hide_opinions(Biomatch__V1__SubjectExport *export)
{
	for (size_t i = 0; i < export->n_cases; i++) {
		if (!export->cases[i]->decided_at)
			export->cases[i]->n_opinions = 0;
	}
}

/* Where the export takes the next message of a kind; *place is NULL if its field is full. */
static int export_find_place(struct service_call *call, const struct kind *kind,
			     ProtobufCMessage *export, ProtobufCMessage ***place)
{
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(
		export->descriptor, kind->export_field);
	ProtobufCMessage ***list;
	size_t *n;

	assert(field && field->descriptor == kind->message);
	*place = (void *)((char *)export + field->offset);
	if (field->label != PROTOBUF_C_LABEL_REPEATED)
		return 0;
	list = (void *)*place;
	n = (void *)((char *)export + field->quantifier_offset);
	if (!*list && !(*list = call_alloc(call, EXPORT_ITEMS_MAX * sizeof(**list))))
		return BM_ENOMEM;
	*place = *n < EXPORT_ITEMS_MAX ? *list + (*n)++ : NULL;
	return 0;
}

static int export_item(struct service_call *call, struct db_txn *txn, const struct kind *kind,
		       const char *name, const char *subject, ProtobufCMessage *export)
{
	ProtobufCMessage **place;
	int error = export_find_place(call, kind, export, &place);

	if (error || !place)
		return error;
	error = items_get(call->service, txn, name, kind->message, &call->arena, place);
	if (error || !*place)
		return error ? error : BM_ECORRUPT;
	export_hide_others(*place, subject);
	return 0;
}

static int export_by_case_id(const void *a, const void *b)
{
	return strcmp((*(Biomatch__V1__Case *const *)a)->case_id,
		      (*(Biomatch__V1__Case *const *)b)->case_id);
}

/* A block is erased with the candidates of its case, but says nothing about them. */
static void export_drop_blocks_of_others(Biomatch__V1__SubjectExport *export)
{
	size_t n = 0;

	for (size_t i = 0; i < export->n_referrals; i++) {
		Biomatch__V1__StandingReferral *one = export->referrals[i];

		if (*one->subject_id || (one->stops != STOPS(WRITES) && one->stops != STOPS(FACE)))
			export->referrals[n++] = one;
	}
	export->n_referrals = n;
}

int export_items(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, Biomatch__V1__SubjectExport *out)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN] = "";
	bool has_others = false;
	int error = gallery_owner(call->service->options.store, txn, gallery, subject, owner);

	while (!error && gallery_next_item_of(txn, owner, "", name)) {
		const struct kind *kind = kind_of(bytes_of_text(name));

		has_others |= kind && kind->export == EXPORT_OTHER;
		if (kind && kind->export == EXPORT_MESSAGE)
			error = export_item(call, txn, kind, name, subject, &out->base);
	}
	if (!error)
		export_hide_opinions(out);
	if (!error)
		export_drop_blocks_of_others(out);
	if (!error && out->n_cases)
		qsort(out->cases, out->n_cases, sizeof(*out->cases), export_by_case_id);
	if (!error && has_others)
		error = lists_of(call, txn, gallery, subject, &out->expected, &out->n_expected);
	return error ? error : txn->error;
}
