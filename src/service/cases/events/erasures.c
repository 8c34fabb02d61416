/*
 * FindErasures: the rows of an import that would bring back an erased subject or picture.
 *
 * The store says whether a row is gone, and the audit log says why. One search serves all rows. The
 * call's own entry names nobody, so that asking keeps nothing more about an erased person.
 *
 * A purpose that may not read learns only which rows to leave out. It cannot look up who is
 * enrolled, so it names the encounter of every row.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/partition.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/audit/evidence/evidence.h"
#include "service/core/allow.h"
#include "service/core/ids.h"
#include "service/core/times.h"

/* An answer about all rows stays within WIRE_MAX_FIELDS. */
#define ERASURES_MAX_ROWS 2200
/* A gallery that is older than its rule for ids may have hundreds of spellings for each row. */
#define ERASURES_NAMES_MEMORY ((size_t)256 << 20)
#define ERASURES_CAUSE(name)  BIOMATCH__V1__ERASURE_CAUSE__ERASURE_CAUSE_##name

static const struct {
	const char *method;
	Biomatch__V1__ErasureCause cause;
} erasures_kinds[] = {
	{"DeleteSubject", ERASURES_CAUSE(DELETED)},
	{"DeleteEncounter", ERASURES_CAUSE(DELETED)},
	{AUDIT_ERASURE, ERASURES_CAUSE(DELETED)},
	{"MergeSubjects", ERASURES_CAUSE(MOVED)},
	{"MoveEncounter", ERASURES_CAUSE(MOVED)},
	{"UpdateEncounterGalleries", ERASURES_CAUSE(MOVED)},
	{"retention", ERASURES_CAUSE(EXPIRED)},
};
#define ERASURES_KINDS (sizeof(erasures_kinds) / sizeof(*erasures_kinds))

/* One spelling of a row's subject. */
struct erasures_name {
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	const struct erasures_name *next; /* of the same row */
	uint32_t row;
	char id[];
};

struct erasures_row {
	const struct erasures_name *names;
	bool is_settled;
	bool has_expired; /* the subject's latest loss was the expiry of another picture */
};

struct erasures {
	struct service_call *call;
	const Biomatch__V1__FindErasuresRequest *request;
	Biomatch__V1__FindErasuresResponse out;
	struct evidence *evidence;
	struct arena names_arena, entry_arena;
	struct erasures_row *rows;
	const struct erasures_name **names;        /* sorted by pseudonym */
	uint8_t (*pseudonyms)[KEYS_PSEUDONYM_LEN]; /* in the same order */
	size_t n_names;
	bool may_read;
};

static int erasures_prepare(struct service_call *call)
{
	const Biomatch__V1__FindErasuresRequest *request = CALL_REQUEST(call, FindErasures);
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error && request->n_rows > ERASURES_MAX_ROWS)
		error = call_failf(call, BM_EINVAL, "rows", "at most %d rows at once",
				   ERASURES_MAX_ROWS);
	for (size_t i = 0; !error && i < request->n_rows; i++) {
		error = call_check_text(call, "rows.subject_id", request->rows[i]->subject_id, 1,
					GALLERY_SUBJECT_MAX);
		if (!error)
			error = call_check_text(call, "rows.encounter_id",
						request->rows[i]->encounter_id, 0,
						GALLERY_ENCOUNTER_MAX);
	}
	if (!error)
		error = call_allow(call, request->purpose, request->gallery);
	call->item.priority = BATCH_BULK; /* it may wait for the shared log */
	if (error || !call->purpose->rehearsal)
		return error;
	/* A rehearsal has the operation enrol, but may learn nothing about real people. */
	return allow_operation(call, POLICY_READ, request->gallery);
}

static int erasures_add_name(struct erasures *e, uint32_t row, const char *id)
{
	struct erasures_name *name = arena_alloc(&e->names_arena, sizeof(*name) + strlen(id) + 1);

	if (!name)
		return BM_ENOMEM;
	name->next = e->rows[row].names;
	name->row = row;
	strcpy(name->id, id);
	e->rows[row].names = name;
	e->n_names++;
	return audit_pseudonym(e->call->service->options.keys, e->request->gallery, id, NULL,
			       name->pseudonym);
}

/* A subject from before the gallery's rule is in the log under its own spelling. */
static int erasures_add_older_names(struct erasures *e, uint32_t row, const struct gallery_ids *ids,
				    const char *normal)
{
	const char *all = (const char *)ids->spellings.data;
	char spelt[GALLERY_SUBJECT_MAX + 1], its[GALLERY_SUBJECT_MAX + 1];
	int error = 0;

	for (size_t at = 0; !error && at < ids->spellings.len; at += strlen(all + at) + 1) {
		if (!id_spell(all + at, normal, spelt))
			continue;
		error = ids_normal_form(&ids->rule, spelt, its);
		if (!error && !strcmp(its, normal))
			error = erasures_add_name(e, row, spelt);
	}
	bytes_wipe(spelt, sizeof(spelt));
	bytes_wipe(its, sizeof(its));
	return error;
}

static int erasures_add_names(struct erasures *e, uint32_t row, const struct gallery_ids *ids)
{
	const char *written = e->request->rows[row]->subject_id;
	char normal[GALLERY_SUBJECT_MAX + 1] = "";
	int error = erasures_add_name(e, row, written);

	if (!error && id_rule_is_set(&ids->rule))
		error = ids_normal_form(&ids->rule, written, normal);
	if (!error && *normal && strcmp(normal, written) != 0)
		error = erasures_add_name(e, row, normal);
	if (!error && *normal)
		error = erasures_add_older_names(e, row, ids, normal);
	bytes_wipe(normal, sizeof(normal));
	return error;
}

static int erasures_compare_names(const void *a, const void *b)
{
	const struct erasures_name *const *x = a, *const *y = b;

	return memcmp((*x)->pseudonym, (*y)->pseudonym, KEYS_PSEUDONYM_LEN);
}

static int erasures_sort_names(struct erasures *e)
{
	size_t n = 0;

	e->names = arena_alloc(&e->names_arena, (e->n_names + 1) * sizeof(*e->names));
	e->pseudonyms = arena_alloc(&e->names_arena, (e->n_names + 1) * sizeof(*e->pseudonyms));
	if (!e->names || !e->pseudonyms)
		return BM_ENOMEM;
	for (size_t row = 0; row < e->request->n_rows; row++) {
		for (const struct erasures_name *name = e->rows[row].names; name; name = name->next)
			e->names[n++] = name;
	}
	qsort(e->names, n, sizeof(*e->names), erasures_compare_names);
	for (size_t i = 0; i < n; i++)
		memcpy(e->pseudonyms[i], e->names[i]->pseudonym, KEYS_PSEUDONYM_LEN);
	return 0;
}

static int erasures_name_rows(struct erasures *e)
{
	struct gallery_ids ids;
	int error = gallery_ids(e->evidence->txn, e->request->gallery, &ids);

	if (error == BM_ENOGALLERY)
		return call_fail(e->call, error, "gallery", NULL);
	for (uint32_t row = 0; !error && row < e->request->n_rows; row++)
		error = erasures_add_names(e, row, &ids);
	return error ?: erasures_sort_names(e);
}

/* Settles a row that is stored now, under any spelling. A damaged record counts as stored. */
static int erasures_look_up(struct erasures *e, uint32_t row, bool *is_enrolled)
{
	const char *encounter = e->request->rows[row]->encounter_id;

	*is_enrolled = false;
	for (const struct erasures_name *name = e->rows[row].names; name; name = name->next) {
		struct gallery_encounter found;
		const int error =
			gallery_encounter_in(e->call->service->options.store, e->evidence->txn,
					     e->request->gallery, name->id, encounter, &found);

		if (error == BM_ENOREFERENCE)
			continue;
		if (error && error != BM_ENOENCOUNTER && error != BM_ECORRUPT)
			return error;
		*is_enrolled = true;
		if (error != BM_ENOENCOUNTER || !*encounter)
			e->rows[row].is_settled = true;
	}
	return e->evidence->txn->error;
}

static Biomatch__V1__ErasureCause erasures_cause(const Biomatch__V1__AuditEntry *entry)
{
	for (size_t i = 0; i < ERASURES_KINDS; i++) {
		if (!strcmp(audit_method(entry->operation), erasures_kinds[i].method))
			return erasures_kinds[i].cause;
	}
	return ERASURES_CAUSE(UNSPECIFIED);
}

/* Finds out whether an entry about the row's subject explains why the row is gone. */
static int erasures_explains(struct erasures *e, const Biomatch__V1__AuditEntry *entry,
			     const struct erasures_name *name, bool is_enrolled, bool *out)
{
	const char *encounter = e->request->rows[name->row]->encounter_id;
	struct erasures_row *row = &e->rows[name->row];
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int error;

	*out = !is_enrolled;
	row->has_expired |= erasures_cause(entry) == ERASURES_CAUSE(EXPIRED);
	if (!*encounter || entry->encounter.len != sizeof(pseudonym) || !entry->n_galleries)
		return 0;
	/* The subject went with its last picture, so all its files are left out. */
	if (!e->may_read && !is_enrolled && !row->has_expired)
		return 0;
	error = audit_pseudonym(e->call->service->options.keys, entry->galleries[0], name->id,
				encounter, pseudonym);
	*out = !error && !memcmp(pseudonym, entry->encounter.data, sizeof(pseudonym));
	return error;
}

static int erasures_judge_row(struct erasures *e, const Biomatch__V1__AuditEntry *entry,
			      const struct erasures_name *name)
{
	Biomatch__V1__ErasedRow *erased;
	bool is_enrolled, explains = false;
	int64_t time_ms;
	int error = erasures_look_up(e, name->row, &is_enrolled);

	if (!error && !e->rows[name->row].is_settled)
		error = erasures_explains(e, entry, name, is_enrolled, &explains);
	if (error || !explains)
		return error;
	erased = call_message(e->call, &biomatch__v1__erased_row__descriptor);
	if (!erased)
		return BM_ENOMEM;
	erased->row = name->row;
	e->out.erased[e->out.n_erased++] = erased;
	e->rows[name->row].is_settled = true;
	if (!e->may_read)
		return 0;
	if (!entry->time || wire_time_ms(entry->time, &time_ms))
		time_ms = 0;
	erased->cause = erasures_cause(entry);
	erased->subject_stays = is_enrolled;
	erased->erased_at = time_to_wire(e->call, time_ms);
	return erased->erased_at ? 0 : BM_ENOMEM;
}

/* Judges all rows of a subject that has lost something by this entry. */
static int erasures_judge_subject(struct erasures *e, const Biomatch__V1__AuditEntry *entry,
				  ProtobufCBinaryData subject)
{
	size_t at;
	int error = 0;

	if (subject.len != KEYS_PSEUDONYM_LEN)
		return 0;
	at = PARTITION_POINT(i, 0, e->n_names,
			     memcmp(e->pseudonyms[i], subject.data, subject.len) < 0);
	for (; !error && at < e->n_names && !memcmp(e->pseudonyms[at], subject.data, subject.len);
	     at++) {
		if (!e->rows[e->names[at]->row].is_settled)
			error = erasures_judge_row(e, entry, e->names[at]);
	}
	return error;
}

/* A change of galleries names the subject in each of them, also in those that have lost nothing. */
static int erasures_judge_entry(struct erasures *e, const Biomatch__V1__AuditEntry *entry)
{
	bool has_left = false;
	int error = 0;

	if (strcmp(audit_method(entry->operation), "UpdateEncounterGalleries") != 0)
		return erasures_judge_subject(e, entry, entry->subject);
	for (size_t i = 0; i < entry->n_left_galleries; i++)
		has_left = has_left || !strcmp(entry->left_galleries[i], e->request->gallery);
	for (size_t i = 0; has_left && !error && i < entry->n_named_subjects; i++)
		error = erasures_judge_subject(e, entry, entry->named_subjects[i]);
	return error;
}

static int erasures_take(void *ctx, struct bytes packed)
{
	struct erasures *e = ctx;
	ProtobufCMessage *entry;
	int error;

	arena_reset(&e->entry_arena);
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &e->entry_arena, packed,
			    &entry);
	if (!error)
		return erasures_judge_entry(e, (const void *)entry);
	e->out.entries_lost = true;
	return error == BM_ENOMEM ? error : 0;
}

static int erasures_search(struct erasures *e)
{
	char *methods[ERASURES_KINDS], *done = (char *)(uintptr_t) "DONE";
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = INT64_MAX,
					    .operations = methods,
					    .n_operations = ERASURES_KINDS,
					    .outcomes = &done,
					    .n_outcomes = 1,
					    .sorted = (const void *)e->pseudonyms,
					    .n_sorted = e->n_names};
	struct audit_search search = {.filter = &filter,
				      .take = erasures_take,
				      .ctx = e,
				      .newest_first = true,
				      .max_looks = UINT64_MAX,
				      .until_ns = clock_monotonic_ns() + CLOCK_NS_PER_SEC};

	if (!e->n_names)
		return 0;
	for (size_t i = 0; i < ERASURES_KINDS; i++)
		methods[i] = (char *)(uintptr_t)erasures_kinds[i].method;
	return evidence_search_page(e->evidence, &search, &e->out.resume_at);
}

static int erasures_report_gaps(struct erasures *e)
{
	const struct coverage *coverage = &e->evidence->coverage;
	const int error = evidence_survey(e->evidence, INT64_MIN);

	e->out.pruned = e->evidence->pruned != 0;
	e->out.other_nodes = coverage->n_missing || coverage->has_unknown;
	e->out.entries_lost |= coverage->has_lost;
	return error;
}

static int erasures_read(struct service_call *call, struct outcome *outcome)
{
	struct erasures *e = call->state;
	int error;

	*e = (struct erasures){.call = call,
			       .request = CALL_REQUEST(call, FindErasures),
			       .out = BIOMATCH__V1__FIND_ERASURES_RESPONSE__INIT};
	e->may_read = policy_has_operation(call->purpose, POLICY_READ);
	e->out.leave_out = true;
	e->out.erased = call_alloc(call, (e->request->n_rows + 1) * sizeof(*e->out.erased));
	e->rows = call_alloc(call, (e->request->n_rows + 1) * sizeof(*e->rows));
	if (!e->out.erased || !e->rows)
		return BM_ENOMEM;
	arena_init(&e->names_arena, ERASURES_NAMES_MEMORY);
	arena_init(&e->entry_arena, 16 * AUDIT_ENTRY_MAX);
	error = evidence_open_page(call, EVIDENCE_CHANGES, "resume_at", &e->evidence);
	if (!error)
		error = erasures_name_rows(e) ?: erasures_search(e) ?: erasures_report_gaps(e);
	arena_deinit(&e->entry_arena);
	arena_deinit(&e->names_arena);
	evidence_close(e->evidence);
	outcome->response = &e->out.base;
	outcome->listed = e->out.n_erased;
	return error;
}

const struct rpc find_erasures_rpc = {
	RPC_OF(EnrolmentService, FindErasures),
	.operation = POLICY_ENROL,
	.officer = OFFICER_NOTED,
	.audit = true,
	.state_size = sizeof(struct erasures),
	.prepare = erasures_prepare,
	.read = erasures_read,
};
