/*
 * FindErasures: the rows of an import that would bring back an erased subject or picture.
 *
 * The store says whether a row is gone, and the marks say why. The call's own entry names nobody,
 * so that asking keeps nothing more about an erased person.
 *
 * A purpose that may not read learns only which rows to leave out. It cannot look up who is
 * enrolled, so it names the encounter of every row.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "marking.h"
#include "service/core/allow.h"
#include "service/core/ids.h"
#include "service/core/marks.h"
#include "service/core/times.h"

/* An answer about all rows stays within WIRE_MAX_FIELDS. */
#define ERASURES_MAX_ROWS    2200
#define ERASURES_CAUSE(name) BIOMATCH__V1__ERASURE_CAUSE__ERASURE_CAUSE_##name

struct erasures {
	struct service_call *call;
	const Biomatch__V1__FindErasuresRequest *request;
	Biomatch__V1__FindErasuresResponse out;
	struct db_txn txn;
	struct gallery_ids ids;
};

/* What the store has about a row, under all spellings of its subject. */
struct erasures_row {
	const Biomatch__V1__ImportRow *asked;
	struct marks marks;
	bool is_enrolled, is_stored;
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
	call->item.priority = BATCH_BULK; /* it may wait for the marks */
	if (error || !call->purpose->rehearsal)
		return error;
	/* A rehearsal has the operation enrol, but may learn nothing about real people. */
	return allow_operation(call, POLICY_READ, request->gallery);
}

/* A damaged record counts as stored. */
static int erasures_add_name(struct erasures *e, struct erasures_row *row, const char *id)
{
	const struct service *service = e->call->service;
	const char *gallery = e->request->gallery, *encounter = row->asked->encounter_id;
	struct marks its, *all = &row->marks;
	struct gallery_encounter found;
	int error = gallery_encounter_in(service->options.store, &e->txn, gallery, id, encounter,
					 &found);

	if (error && error != BM_ENOREFERENCE && error != BM_ENOENCOUNTER && error != BM_ECORRUPT)
		return error;
	row->is_enrolled |= error != BM_ENOREFERENCE;
	row->is_stored |= !error || error == BM_ECORRUPT;
	error = marks_read(service, &e->txn, (struct gallery_target){gallery, id}, encounter, &its);
	if (error)
		return error;
	all->is_moved = its.picture_ms > all->picture_ms ? its.is_moved : all->is_moved;
	all->person_ms = MAX(all->person_ms, its.person_ms);
	all->picture_ms = MAX(all->picture_ms, its.picture_ms);
	all->expired_ms = MAX(all->expired_ms, its.expired_ms);
	all->has_encounter |= its.has_encounter;
	return 0;
}

/* A subject from before the gallery's rule has its mark under its own spelling. */
static int erasures_add_older_names(struct erasures *e, struct erasures_row *row,
				    const char *normal)
{
	const char *all = (const char *)e->ids.spellings.data;
	char spelt[GALLERY_SUBJECT_MAX + 1], its[GALLERY_SUBJECT_MAX + 1];
	int error = 0;

	for (size_t at = 0; !error && at < e->ids.spellings.len; at += strlen(all + at) + 1) {
		if (!id_spell(all + at, normal, spelt))
			continue;
		error = ids_normal_form(&e->ids.rule, spelt, its);
		if (!error && !strcmp(its, normal))
			error = erasures_add_name(e, row, spelt);
	}
	bytes_wipe(spelt, sizeof(spelt));
	bytes_wipe(its, sizeof(its));
	return error;
}

static int erasures_add_names(struct erasures *e, struct erasures_row *row)
{
	const char *written = row->asked->subject_id;
	char normal[GALLERY_SUBJECT_MAX + 1] = "";
	int error = erasures_add_name(e, row, written);

	if (!error && id_rule_is_set(&e->ids.rule))
		error = ids_normal_form(&e->ids.rule, written, normal);
	if (!error && *normal && strcmp(normal, written) != 0)
		error = erasures_add_name(e, row, normal);
	if (!error && *normal)
		error = erasures_add_older_names(e, row, normal);
	bytes_wipe(normal, sizeof(normal));
	return error;
}

/*
 * Returns the time of the loss that keeps a row out, or 0. No date brings back an erased person.
 * A mark has no face, so any other picture has to be newer than its subject's last loss.
 */
static int64_t erasures_judge(const struct erasures_row *row, int64_t captured_ms,
			      Biomatch__V1__ErasedRow *out)
{
	const struct marks *marks = &row->marks;

	if (row->is_stored || (row->is_enrolled && !*row->asked->encounter_id))
		return 0;
	out->cause = marks->is_moved ? ERASURES_CAUSE(MOVED) : ERASURES_CAUSE(DELETED);
	if (!row->is_enrolled && marks->person_ms)
		return marks->person_ms;
	out->is_same_picture = marks->has_encounter;
	if (marks->has_encounter || marks->picture_ms >= marks->expired_ms) {
		out->subject_stays = true;
		return marks->has_encounter || captured_ms <= marks->picture_ms ? marks->picture_ms
										: 0;
	}
	out->cause = ERASURES_CAUSE(EXPIRED);
	out->subject_stays = row->is_enrolled;
	return captured_ms <= marks->expired_ms ? marks->expired_ms : 0;
}

static int erasures_check_row(struct erasures *e, uint32_t i)
{
	struct erasures_row row = {.asked = e->request->rows[i]};
	Biomatch__V1__ErasedRow why = BIOMATCH__V1__ERASED_ROW__INIT, *erased;
	int64_t captured_ms, at_ms;
	const int error = time_from_wire(e->call, "rows.captured_at", row.asked->captured_at,
					 INT64_MIN, &captured_ms)
				  ?: erasures_add_names(e, &row);

	if (error || !(at_ms = erasures_judge(&row, captured_ms, &why)))
		return error;
	erased = call_message(e->call, &biomatch__v1__erased_row__descriptor);
	why.erased_at = time_to_wire(e->call, at_ms);
	if (!erased || !why.erased_at)
		return BM_ENOMEM;
	if (policy_has_operation(e->call->purpose, POLICY_READ))
		*erased = why;
	erased->row = i;
	e->out.erased[e->out.n_erased++] = erased;
	return 0;
}

static int erasures_check_rows(struct erasures *e)
{
	const char *name = e->request->gallery;
	struct gallery_info gallery;
	struct marking_gaps gaps;
	bool is_loaded;
	int error = gallery_find_in(&e->txn, name, &gallery)
			    ?: gallery_ids(&e->txn, name, &e->ids)
			       ?: marks_are_missing(&e->txn, name, &is_loaded);

	if (error)
		return error == BM_ENOGALLERY ? call_fail(e->call, error, "gallery", NULL) : error;
	gaps = marking_gaps(e->call->service, &e->txn, gallery.created_ms);
	e->out.pruned = gaps.pruned;
	e->out.other_nodes = gaps.other_nodes;
	e->out.entries_lost = gaps.entries_lost;
	e->out.needs_confirm = is_loaded;
	for (uint32_t i = 0; !error && i < e->request->n_rows; i++)
		error = erasures_check_row(e, i);
	return error;
}

static int erasures_accept(struct service_call *call, struct db_txn *txn,
			   const struct outcome_change *change)
{
	(void)change;
	return marks_accept_missing(call->service, txn, call->request.galleries[0]);
}

static int erasures_read(struct service_call *call, struct outcome *outcome)
{
	static const struct outcome_change acceptance = {.apply = erasures_accept};
	const int64_t now_ns = clock_monotonic_ns();
	struct erasures *e = call->state;
	int error;

	*e = (struct erasures){.call = call,
			       .request = CALL_REQUEST(call, FindErasures),
			       .out = BIOMATCH__V1__FIND_ERASURES_RESPONSE__INIT};
	outcome->response = &e->out.base;
	e->out.leave_out = true;
	e->out.erased = call_alloc(call, (e->request->n_rows + 1) * sizeof(*e->out.erased));
	if (!e->out.erased)
		return BM_ENOMEM;
	error = marking_catch_up(
		call->service,
		now_ns + MIN(CLOCK_NS_PER_SEC, (call->client.deadline_ns - now_ns) / 2));
	e->out.resume_at = error == BM_EBUSY;
	if (error)
		return e->out.resume_at ? 0 : error;
	error = db_begin_read(call->service->options.db, &e->txn);
	if (error)
		return error;
	error = erasures_check_rows(e);
	db_abort(&e->txn);
	outcome->listed = e->out.n_erased;
	if (e->out.needs_confirm && e->request->confirm) {
		outcome->change = &acceptance;
		outcome->verdict = "CONFIRMED";
	}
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
