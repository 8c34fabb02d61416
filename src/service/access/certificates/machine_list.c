/* Lists all machines that have an item or a note. */
#include <jansson.h>

#include "machines.h"

/* `ids` is a JSON object that says for each machine whether it has an item. */
static int machines_list_ids(struct service *service, struct arena *arena, json_t *ids)
{
	char name[ITEM_NAME_LEN] = MACHINES_PREFIX;
	struct machine *note;
	struct db_txn txn;
	int error = machines_copy(service->certificates, NULL, arena, &note);

	for (; !error && note; note = note->next)
		error = json_object_set_new(ids, note->id, json_false()) ? BM_ENOMEM : 0;
	if (error || (error = db_begin_read(service->options.db, &txn)))
		return error;
	while (!error && items_next(&txn, MACHINES_PREFIX, name)) {
		if (json_object_set_new(ids, name + strlen(MACHINES_PREFIX), json_true()))
			error = BM_ENOMEM;
	}
	error = error ? error : txn.error;
	db_abort(&txn);
	return error;
}

int service_certificates(struct service *service,
			 int (*visit)(void *ctx,
				      const Biomatch__Node__V1__MachineCertificate *machine,
				      bool is_revoked, bool is_stored),
			 void *ctx)
{
	Biomatch__Node__V1__MachineCertificate machine;
	json_t *ids = json_object();
	struct arena arena;
	int error;

	machines_read_files(service);
	arena_init(&arena, MACHINES_MEMORY);
	error = ids ? machines_list_ids(service, &arena, ids) : BM_ENOMEM;
	for (void *at = json_object_iter(ids); !error && at; at = json_object_iter_next(ids, at)) {
		error = machines_find(service, json_object_iter_key(at), &arena, &machine);
		if (!error && *machine.certificate)
			error = visit(ctx, &machine, machines_is_revoked(service, &machine),
				      json_is_true(json_object_iter_value(at)));
	}
	arena_deinit(&arena);
	json_decref(ids);
	return error;
}
