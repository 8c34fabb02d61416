#include "ids.h"

#include <stdio.h>

#include "base/text/id_form.h"
#include "base/text/spelling.h"
#include "policy/galleries.h"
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

/* A gallery in which ids are looked up. */
struct ids_place {
	struct service_call *call;
	struct db_txn *txn;
	const char *gallery;
	struct gallery_ids ids;
	const char *source; /* the subject that is moved to the id, or NULL */
};

int ids_normal_form(const struct id_rule *rule, const char *id, char out[GALLERY_SUBJECT_MAX + 1])
{
	int error = spelling_plain(id, out, GALLERY_SUBJECT_MAX + 1);

	if (error || !id_rule_apply(rule, out))
		*out = '\0';
	return error == BM_EINVAL ? 0 : error;
}

static int ids_is_enrolled(const struct ids_place *place, const char *id, bool *out)
{
	return gallery_is_enrolled(place->call->service->options.store, place->txn, place->gallery,
				   id, out);
}

static int ids_has_normal_form(const struct id_rule *rule, const char *id, const char *normal,
			       bool *out)
{
	char its[GALLERY_SUBJECT_MAX + 1];
	const int error = ids_normal_form(rule, id, its);

	*out = !strcmp(its, normal);
	bytes_wipe(its, sizeof(its));
	return error;
}

/* Counts the subjects that are enrolled under older spellings of a normal form; out gets one. */
static int ids_find_older(const struct ids_place *place, const char *normal,
			  char out[GALLERY_SUBJECT_MAX + 1], unsigned *n)
{
	const char *all = (const char *)place->ids.spellings.data;
	char spelt[GALLERY_SUBJECT_MAX + 1] = "";
	int error = 0;

	*n = 0;
	for (size_t at = 0; !error && at < place->ids.spellings.len; at += strlen(all + at) + 1) {
		bool found = id_spell(all + at, normal, spelt) && !(*n && !strcmp(spelt, out));

		if (found)
			error = ids_is_enrolled(place, spelt, &found);
		if (!error && found)
			error = ids_has_normal_form(&place->ids.rule, spelt, normal, &found);
		if (!error && found) {
			strcpy(out, spelt);
			++*n;
		}
	}
	bytes_wipe(spelt, sizeof(spelt));
	return error;
}

/* A subject that is moved to its own normal form is renamed. */
static int ids_is_renaming(const struct ids_place *place, const char *normal, bool *out)
{
	*out = false;
	return place->source ? ids_has_normal_form(&place->ids.rule, place->source, normal, out)
			     : 0;
}

/* Replaces a normal form that is not enrolled by the id of the only older subject that has it. */
static int ids_prefer_older(const struct ids_place *place, char normal[GALLERY_SUBJECT_MAX + 1])
{
	char older[GALLERY_SUBJECT_MAX + 1] = "";
	bool stays;
	unsigned n = 0;
	int error = ids_is_renaming(place, normal, &stays);

	if (!error && !stays)
		error = ids_is_enrolled(place, normal, &stays);
	if (!error && !stays)
		error = ids_find_older(place, normal, older, &n);
	if (!error && n == 1)
		strcpy(normal, older);
	bytes_wipe(older, sizeof(older));
	return error;
}

/* What an id means in a gallery: itself, another id in the call's memory, or NULL for nobody. */
static int ids_resolve(const struct ids_place *place, const char *id, const char **out)
{
	char meant[GALLERY_SUBJECT_MAX + 1];
	bool is_exact = false;
	int error;

	*out = id;
	if (!id_rule_is_set(&place->ids.rule))
		return 0;
	error = ids_normal_form(&place->ids.rule, id, meant);
	if (!error && strcmp(meant, id) != 0)
		error = ids_is_enrolled(place, id, &is_exact);
	if (!error && !is_exact && *meant && place->ids.spellings.len)
		error = ids_prefer_older(place, meant);
	if (!error && !is_exact && strcmp(meant, id) != 0) {
		*out = *meant ? arena_strndup(&place->call->arena, meant, strlen(meant)) : NULL;
		error = *meant && !*out ? BM_ENOMEM : 0;
	}
	bytes_wipe(meant, sizeof(meant));
	return error;
}

/* The RPC refuses a gallery that is not there, or cannot be. Here it has no rule. */
static int ids_open_place(struct service_call *call, struct db_txn *txn, const char *gallery,
			  const char *field, struct ids_place *out)
{
	int error;

	*out = (struct ids_place){.call = call, .txn = txn, .gallery = gallery};
	if (!strcmp(field, "target_subject_id"))
		out->source = call_text(call, "subject_id");
	if (!*gallery || strlen(gallery) > GALLERY_NAME_MAX)
		return 0;
	error = gallery_ids(txn, gallery, &out->ids);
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
static int ids_normalise_one(struct service_call *call, const struct ids_field *field,
			     const struct ids_place *places, size_t at)
{
	const char *normal = NULL;
	char which[32] = "the id";

	for (size_t i = 0; i < field->n_galleries; i++) {
		const char *here;
		int error = ids_resolve(&places[i], field->ids[at], &here);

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
	ids_refuse(call, field->name, which, &places->ids.rule);
	ids_defer(call);
	return 0;
}

static int ids_normalise_field(struct service_call *call, const struct ids_field *field)
{
	struct ids_place places[CALL_MAX_GALLERIES] = {0};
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
		error = ids_open_place(call, &txn, field->galleries[i], field->name, &places[i]);
	for (size_t i = 0; !error && i < field->n; i++) {
		if (*field->ids[i] && strlen(field->ids[i]) <= GALLERY_SUBJECT_MAX)
			error = ids_normalise_one(call, field, places, i);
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
	const protobuf_c_boolean *skips = call_field(request->message, "skip_bad_ids");
	/* The purpose may have stood in for the gallery's name. */
	int error = named && !*named && request->n_galleries
			    ? ids_normalise_in(call, request->galleries[0])
			    : 0;

	/* What was stored about an id before the rule can still be found in the log, and erased. */
	if (error || !request->bad_id.code || operation == POLICY_AUDIT ||
	    operation == POLICY_DELETE || (skips && *skips))
		return error;
	call->error = request->bad_id;
	return call->error.code;
}

int ids_respell(struct service_call *call, struct db_txn *txn, const char *gallery, char **id)
{
	struct ids_place place;
	const char *meant = NULL;
	int error;

	/* The RPC refuses what is empty or too long. */
	if (!**id || strlen(*id) > GALLERY_SUBJECT_MAX)
		return 0;
	error = ids_open_place(call, txn, gallery, "", &place) ?: ids_resolve(&place, *id, &meant);
	if (!error && meant)
		*id = (char *)(uintptr_t)meant;
	return error;
}

static int ids_check_in(const struct ids_place *place, const char *field, const char *subject)
{
	struct service_call *call = place->call;
	const char *meant;
	const int error = ids_resolve(place, subject, &meant);

	if (error || meant == subject)
		return error;
	if (!meant)
		return ids_refuse(call, field, "the id", &place->ids.rule);
	if (strcmp(place->gallery, call->request.galleries[0]) != 0)
		return call_failf(call, BM_EIDPATTERN, field,
				  "gallery %s writes the id differently; rename the subject first",
				  place->gallery);
	return call_fail(call, BM_EBUSY, NULL, "the gallery's rule for ids has just changed");
}

int ids_check_stored(struct service_call *call, struct db_txn *txn, const char *gallery,
		     const char *field, const char *subject)
{
	struct ids_place place;
	const int error = ids_open_place(call, txn, gallery, field, &place);

	return error ? error : ids_check_in(&place, field, subject);
}

/* Refuses a normal form that is not enrolled, if it may be that of an older subject. */
static int ids_check_free(const struct ids_place *place, const char *field, const char *normal)
{
	char older[GALLERY_SUBJECT_MAX + 1] = "";
	unsigned n;
	const int error = ids_find_older(place, normal, older, &n);

	bytes_wipe(older, sizeof(older));
	if (error)
		return error;
	if (n)
		return call_fail(place->call, BM_EIDPATTERN, field,
				 "several subjects have spellings of this id; 'biomatch gallery "
				 "check' lists them");
	if (place->ids.has_too_many)
		return call_fail(
			place->call, BM_EIDPATTERN, field,
			"the gallery's older ids have too many spellings; rename those that "
			"'biomatch gallery check' lists, and set the rule again");
	return place->ids.is_being_read
		       ? call_fail(place->call, BM_EBUSY, NULL,
				   "the gallery's ids are being read under its rule; retry shortly")
		       : 0;
}

int ids_check_subject(struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *field, const char *subject)
{
	struct ids_place place;
	bool is_known = false;
	int error = ids_open_place(call, txn, gallery, field, &place);

	if (!error && place.ids.is_being_read) {
		error = gallery_read_ids(call->service->options.store, txn, gallery);
		if (!error)
			error = gallery_ids(txn, gallery, &place.ids);
	}
	if (!error)
		error = ids_check_in(&place, field, subject);
	if (error || !(place.ids.spellings.len || place.ids.is_being_read))
		return error;
	error = ids_is_renaming(&place, subject, &is_known);
	if (!error && !is_known)
		error = ids_is_enrolled(&place, subject, &is_known);
	return error || is_known ? error : ids_check_free(&place, field, subject);
}

bool ids_next_sharing(struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *subject, size_t *at, struct gallery_target *out, int *error)
{
	while (subject && !*error &&
	       (out->gallery = policy_next_sharing(call->policy->policy, gallery, at))) {
		struct ids_place place = {.call = call, .txn = txn, .gallery = out->gallery};

		out->subject = subject;
		if (out->gallery != gallery)
			*error = gallery_ids(txn, out->gallery, &place.ids)
					 ?: ids_resolve(&place, subject, &out->subject);
		if (!*error && out->subject)
			return true;
		if (*error == BM_ENOGALLERY)
			*error = 0;
	}
	return false;
}
