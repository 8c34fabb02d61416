#include "ids.h"

#include <stdio.h>

#include "base/text/spelling.h"
#include "store/gallery/named.h"

_Static_assert(GALLERY_SUBJECT_MAX == ID_RULE_ID_MAX, "a rule is for every subject id");

/* A field of a request that names subjects, and the galleries that it means. */
struct ids_field {
	const char *name;
	char **ids;
	size_t n;
	const char *const *galleries;
	size_t n_galleries;
};

int ids_normal_form(const struct id_rule *rule, const char *id, char out[GALLERY_SUBJECT_MAX + 1])
{
	int error = spelling_plain(id, out, GALLERY_SUBJECT_MAX + 1);

	if (error || !id_rule_apply(rule, out))
		*out = '\0';
	return error == BM_EINVAL ? 0 : error;
}

/* What an id means in a gallery: itself, another id in the call's memory, or NULL for nobody. */
static int ids_resolve(struct service_call *call, struct db_txn *txn, const char *gallery,
		       const struct id_rule *rule, const char *id, const char **out)
{
	char normal[GALLERY_SUBJECT_MAX + 1];
	struct gallery_encounter none;
	int error;

	*out = id;
	if (!id_rule_is_set(rule))
		return 0;
	error = ids_normal_form(rule, id, normal);
	if (!error && strcmp(normal, id) != 0)
		error = gallery_encounter_in(call->service->options.store, txn, gallery, id, "",
					     &none);
	if (error == BM_ENOREFERENCE) {
		*out = *normal ? arena_strndup(&call->arena, normal, strlen(normal)) : NULL;
		error = *normal && !*out ? BM_ENOMEM : 0;
	}
	bytes_wipe(normal, sizeof(normal));
	return error == BM_ENOENCOUNTER ? 0 : error;
}

/* The RPC refuses a gallery that is not there, or cannot be. Here it has no rule. */
static int ids_read_rule(struct db_txn *txn, const char *gallery, struct id_rule *out)
{
	int error = *gallery && strlen(gallery) <= GALLERY_NAME_MAX
			    ? gallery_id_rule(txn, gallery, out)
			    : BM_ENOGALLERY;

	if (error == BM_ENOGALLERY)
		*out = (struct id_rule){0};
	return error == BM_ENOGALLERY ? 0 : error;
}

static int ids_refuse(struct service_call *call, const char *field, const char *which,
		      const struct id_rule *rule)
{
	return call_failf(call, BM_EIDPATTERN, field, "the normal form of %s has to match %s",
			  which, *rule->pattern ? rule->pattern : ".+");
}

/* Keeps the first refusal for ids_conclude. */
static void ids_defer(struct service_call *call)
{
	if (!call->request.bad_id.code)
		call->request.bad_id = call->error;
	call->error = (struct wire_error){0};
}

/* An id has one normal form in all galleries in which it means somebody. */
static int ids_normalise_one(struct service_call *call, struct db_txn *txn,
			     const struct ids_field *field, const struct id_rule *rules, size_t at)
{
	const char *normal = NULL;
	char which[32] = "the id";

	for (size_t i = 0; i < field->n_galleries; i++) {
		const char *here;
		int error = ids_resolve(call, txn, field->galleries[i], &rules[i], field->ids[at],
					&here);

		if (error)
			return error;
		if (normal && here && strcmp(normal, here) != 0) {
			call_fail(call, BM_EINVAL, field->name,
				  "the galleries write an id differently; search one at a time");
			ids_defer(call);
		}
		normal = here ? here : normal;
	}
	if (normal) {
		field->ids[at] = (char *)(uintptr_t)normal;
		return 0;
	}
	if (field->n > 1)
		snprintf(which, sizeof(which), "id number %zu", at + 1);
	ids_refuse(call, field->name, which, rules);
	ids_defer(call);
	return 0;
}

static int ids_normalise_field(struct service_call *call, const struct ids_field *field)
{
	struct id_rule rules[CALL_MAX_GALLERIES] = {0};
	struct db_txn txn;
	int error;

	/* The RPC refuses what is too long or too many. */
	if (!field->n || field->n > GALLERY_MAX_NAMED || !field->n_galleries ||
	    field->n_galleries > CALL_MAX_GALLERIES)
		return 0;
	error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	for (size_t i = 0; !error && i < field->n_galleries; i++)
		error = ids_read_rule(&txn, field->galleries[i], &rules[i]);
	for (size_t i = 0; !error && i < field->n; i++) {
		if (*field->ids[i] && strlen(field->ids[i]) <= GALLERY_SUBJECT_MAX)
			error = ids_normalise_one(call, &txn, field, rules, i);
	}
	db_abort(&txn);
	return error;
}

/* The texts of a field, repeated or not; returns how many. 0 where the message has no such field.
 */
static size_t ids_find_texts(const ProtobufCMessage *message, const char *name, char ***out)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);

	if (!field || field->type != PROTOBUF_C_TYPE_STRING)
		return 0;
	*out = call_field(message, name);
	if (field->label != PROTOBUF_C_LABEL_REPEATED)
		return 1;
	*out = *(char ***)*out;
	return *(const size_t *)((uintptr_t)message + field->quantifier_offset);
}

/* A filter is about the galleries that are searched, if the request lists them. */
static int ids_normalise_filter(struct service_call *call, struct ids_field field)
{
	ProtobufCMessage *const *filter = call_field(call->request.message, "filter");
	char **galleries;
	size_t n;

	if (!filter || !*filter)
		return 0;
	field.name = "filter.subject_ids";
	field.n = ids_find_texts(*filter, "subject_ids", &field.ids);
	n = ids_find_texts(call->request.message, "galleries", &galleries);
	if (n) {
		field.galleries = (const char *const *)galleries;
		field.n_galleries = n;
	}
	return ids_normalise_field(call, &field);
}

static int ids_normalise_in(struct service_call *call, const char *gallery)
{
	static const char *const names[] = {"subject_id", "target_subject_id", "other_id",
					    "subject_ids"};
	struct ids_field field = {.galleries = &gallery, .n_galleries = gallery && *gallery};
	int error = 0;

	for (size_t i = 0; !error && i < sizeof(names) / sizeof(names[0]); i++) {
		field.name = names[i];
		field.n = ids_find_texts(call->request.message, names[i], &field.ids);
		error = ids_normalise_field(call, &field);
	}
	return error ? error : ids_normalise_filter(call, field);
}

int ids_normalise(struct service_call *call)
{
	/* Another node sends the ids that it has searched for itself. */
	if (call->rpc->for_node)
		return 0;
	call->request.written_subject = call_text(call, "subject_id");
	return ids_normalise_in(call, call_text(call, "gallery"));
}

int ids_conclude(struct service_call *call)
{
	const struct call_request *request = &call->request;
	const enum policy_operation operation = call->rpc->operation;
	const char *named = call_text(call, "gallery");
	/* The purpose may have stood in for the gallery's name. */
	int error = named && !*named && request->n_galleries
			    ? ids_normalise_in(call, request->galleries[0])
			    : 0;

	/* What was stored about an id before the rule can still be found in the log, and erased. */
	if (error || !request->bad_id.code || operation == POLICY_AUDIT ||
	    operation == POLICY_DELETE)
		return error;
	call->error = request->bad_id;
	return call->error.code;
}

int ids_check_stored(struct service_call *call, struct db_txn *txn, const char *gallery,
		     const char *field, const char *subject)
{
	const char *normal = subject;
	struct id_rule rule;
	int error = ids_read_rule(txn, gallery, &rule);

	if (!error)
		error = ids_resolve(call, txn, gallery, &rule, subject, &normal);
	if (error || normal == subject)
		return error;
	if (!normal)
		return ids_refuse(call, field, "the id", &rule);
	if (strcmp(gallery, call->request.galleries[0]) != 0)
		return call_failf(call, BM_EIDPATTERN, field,
				  "gallery %s writes the id differently; rename the subject first",
				  gallery);
	return call_fail(call, BM_EBUSY, NULL, "the gallery's rule for ids has just changed");
}
