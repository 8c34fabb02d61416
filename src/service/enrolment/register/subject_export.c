/*
 * Access to what is held of a subject: one endpoint approves, another exports, and
 * only the owner of a key that both have named can read it.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "export_items.h"
#include "service/audit/evidence/evidence.h"
#include "service/core/audit_entry.h"
#include "service/core/officer.h"
#include "service/core/times.h"
#include "service/matching/decide/match.h"
#include "store/keys/envelope.h"
#include "subject.h"

#define EXPORT_FORMAT "biomatch-subject-1"
/* How long an approval can be used; for the rest of the day a late export gets its own error. */
#define WINDOW_MS     (INT64_C(15) * 60 * 1000)
#define RECIPIENT_MAX 1024
/*
 * A response has audit entries up to this, with all that is before them: clients take 4 MiB at
 * once. Of pictures it ends behind the one that reaches IMAGES_MAX.
 */
#define EXPORT_MAX ((size_t)3 << 20)
#define IMAGES_MAX ((size_t)1 << 20)
#define ENTRIES    4000
/*
 * Limits of the search for one part: reads of entries and index records, and time. A complete index
 * needs far less. A caller that may not ask for a further part gets higher limits.
 */
#define PART_LOOKS 2000000
#define PART_NS    (3 * CLOCK_NS_PER_SEC)
#define ONLY_PART  4

/* What is approved: a gallery, a subject and a recipient, which the two requests share. */
struct wanted {
	const char *gallery, *subject;
	struct bytes recipient;
};

/* The name of the approval. */
static int approval_name(const struct service_call *call, const struct wanted *wanted,
			 uint8_t out[KEYS_PSEUDONYM_LEN])
{
	const struct bytes parts[] = {bytes_of_text("subject-export-approval"),
				      bytes_of_text(wanted->gallery),
				      bytes_of_text(wanted->subject), wanted->recipient};

	return keys_pseudonym(call->service->options.keys, KEYS_REQUEST, parts, 4, out);
}

static int access_check(struct service_call *call, const char *purpose, const struct wanted *wanted)
{
	int error = subject_check(call, purpose, wanted->gallery, wanted->subject);

	if (!error && !wanted->recipient.len)
		error = call_fail(call, BM_EMISSING, "recipient_key", NULL);
	if (!error && wanted->recipient.len > RECIPIENT_MAX)
		error = call_failf(call, BM_EINVAL, "recipient_key", "at most %d bytes of PEM",
				   RECIPIENT_MAX);
	if (!error)
		call->request.input = wanted->recipient;
	return error;
}

/* The key must be valid, or the export that is approved could not be made. */
static int access_check_recipient(struct service_call *call, struct bytes recipient)
{
	uint8_t *sealed;
	size_t len;
	int error = envelope_seal_bytes((struct bytes){0}, recipient, &sealed, &len);

	if (!error)
		free(sealed);
	return error == BM_EKEY
		       ? call_fail(call, BM_EINVAL, "recipient_key",
				   "the key is not an X25519 public key in PEM, nor a P-256 key")
		       : error;
}

static struct wanted approve_wanted(const struct service_call *call)
{
	const Biomatch__V1__ApproveSubjectExportRequest *r =
		CALL_REQUEST(call, ApproveSubjectExport);

	return (struct wanted){
		r->gallery, r->subject_id, {r->recipient_key.data, r->recipient_key.len}};
}

static int approve_prepare(struct service_call *call)
{
	const Biomatch__V1__ApproveSubjectExportRequest *request =
		CALL_REQUEST(call, ApproveSubjectExport);
	const struct wanted wanted = approve_wanted(call);
	int error = access_check(call, request->purpose, &wanted);

	if (!error)
		error = access_check_recipient(call, wanted.recipient);
	return error ? error : call_check_request_id(call, request->request_id);
}

/* The encounters of a person; none of one who is only in a case, a finding or a list. */
static int access_load(struct service_call *call, const char *gallery, const char *subject,
		       struct gallery_info *info, struct gallery_subject *out)
{
	int error = subject_load(call, gallery, subject, info, out);

	if (error != BM_ENOREFERENCE)
		return error;
	*out = (struct gallery_subject){0};
	return export_items_exist(call, gallery, subject);
}

/* The person must exist when its export is approved. A stale node cannot know that it does not. */
static int approve_read(struct service_call *call, struct outcome *outcome)
{
	const struct wanted wanted = approve_wanted(call);
	const int stale = call_may_read(call);
	struct gallery_subject subject;
	struct gallery_info info;
	const int error = access_load(call, wanted.gallery, wanted.subject, &info, &subject);

	(void)outcome;
	return error && stale ? stale : error;
}

/* All daemons that share a log have it, so that each of them can make the export. */
static int approve_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__ApproveSubjectExportResponse *out =
		call_message(call, &biomatch__v1__approve_subject_export_response__descriptor);
	const struct wanted wanted = approve_wanted(call);
	char approver[OFFICER_APPROVER_LEN];
	const size_t len = officer_name_approver(call, approver);
	uint8_t *note = call_alloc(call, KEYS_PSEUDONYM_LEN + len);
	struct gallery_change change = {.kind = GALLERY_NOTE,
					.gallery = wanted.gallery,
					.subject = wanted.subject,
					.image = {note, KEYS_PSEUDONYM_LEN + len},
					.now_ms = clock_wall_ms()};
	struct gallery_outcome ignored;
	int error = out && note ? approval_name(call, &wanted, note) : BM_ENOMEM;

	if (error)
		return error;
	memcpy(note + KEYS_PSEUDONYM_LEN, approver, len);
	error = gallery_apply(call->service->options.store, txn, &change, &ignored);
	if (error)
		return error;
	out->expires_at = time_to_wire(call, change.now_ms + WINDOW_MS);
	outcome->response = &out->base;
	return out->expires_at ? 0 : BM_ENOMEM;
}

const struct rpc approve_subject_export_rpc = {
	RPC_OF(AdminService, ApproveSubjectExport),
	.operation = POLICY_EXPORT,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.prepare = approve_prepare,
	.read = approve_read,
	.apply = approve_apply,
	.shared = true,
};

static struct wanted export_wanted(const struct service_call *call)
{
	const Biomatch__V1__ExportSubjectRequest *r = CALL_REQUEST(call, ExportSubject);

	return (struct wanted){
		r->gallery, r->subject_id, {r->recipient_key.data, r->recipient_key.len}};
}

static int export_subject_prepare(struct service_call *call)
{
	const Biomatch__V1__ExportSubjectRequest *request = CALL_REQUEST(call, ExportSubject);
	const struct wanted wanted = export_wanted(call);
	const int error = access_check(call, request->purpose, &wanted);

	call->item.priority = BATCH_BULK; /* it searches the audit log */
	return error;
}

/* Finds the approval. Neither an endpoint nor a person can approve their own export. */
static int approval_find(struct service_call *call, struct db_txn *txn, struct gallery_note *out)
{
	const struct wanted wanted = export_wanted(call);
	uint8_t name[KEYS_PSEUDONYM_LEN];
	int64_t age_ms;
	int error = approval_name(call, &wanted, name);

	if (!error)
		error = gallery_note(txn, name, out);
	if (error)
		return error;
	age_ms = clock_latest_ms() - out->at_ms;
	if (age_ms < 0 || age_ms >= WINDOW_MS)
		return BM_EAPPROVALLATE;
	return officer_is_approver(call, out->text) ? BM_EAPPROVALOWN : 0;
}

/* The audit entries of one part. */
struct export_entries {
	struct evidence *evidence;
	Biomatch__V1__SubjectExport *out;
	size_t bytes;
};

static int export_add_entry(void *ctx, struct bytes entry)
{
	struct export_entries *part = ctx;
	Biomatch__V1__SubjectExport *out = part->out;
	const char *node = part->evidence->logs.current->node;
	uint8_t *copy;

	part->bytes += entry.len + strlen(node);
	/* Every response brings the export on. */
	if ((part->bytes > EXPORT_MAX && (out->n_audit_entries || out->n_images)) ||
	    out->n_audit_entries == ENTRIES)
		return AUDIT_PAGE_FULL;
	copy = (uint8_t *)arena_strndup(&part->evidence->call->arena, (const char *)entry.data,
					entry.len);
	if (!copy)
		return BM_ENOMEM;
	out->audit_entries[out->n_audit_entries++] = (ProtobufCBinaryData){entry.len, copy};
	if (*node)
		out->audit_nodes[out->n_audit_nodes++] = (char *)(uintptr_t)node;
	return 0;
}

/* A client that does not ask for further parts must not mistake a partial result for a full one. */
static int export_add_entries(struct service_call *call, struct evidence *evidence,
			      Biomatch__V1__SubjectExport *out, uint64_t *next)
{
	const Biomatch__V1__ExportSubjectRequest *request = CALL_REQUEST(call, ExportSubject);
	const bool pages = request->paged || request->first_entry || *request->first_image;
	const int64_t factor = pages ? 1 : ONLY_PART;
	struct export_entries part = {evidence, out,
				      protobuf_c_message_get_packed_size(&out->base)};
	struct audit_search search = {.filter = call->state,
				      .take = export_add_entry,
				      .ctx = &part,
				      .max_looks = (uint64_t)factor * PART_LOOKS,
				      .until_ns = clock_monotonic_ns() + factor * PART_NS};
	int error;

	out->audit_entries = call_alloc(call, ENTRIES * sizeof(*out->audit_entries));
	out->audit_nodes = call_alloc(call, ENTRIES * sizeof(*out->audit_nodes));
	if (!out->audit_entries || !out->audit_nodes)
		return BM_ENOMEM;
	error = evidence_search_page(evidence, &search, next);
	return !error && search.has_paused && !pages ? BM_EAUDITINDEX : error;
}

/* Adds the subject's pseudonyms in the audit log, and how much of the log was pruned. */
static int export_describe_log(struct service_call *call, struct evidence *evidence,
			       Biomatch__V1__SubjectExport *out)
{
	struct audit_filter *filter = call->state;
	size_t n_own;
	int error;

	*filter = (struct audit_filter){.from_ms = INT64_MIN, .before_ms = INT64_MAX};
	error = audit_entry_filter_subject(call, out->gallery, out->subject_id, filter);
	n_own = filter->n_pseudonyms;
	if (!error)
		error = evidence_survey(evidence, INT64_MIN)
				?: evidence_add_aliases(evidence, filter);
	out->merged_pseudonyms =
		call_alloc(call, AUDIT_MAX_PSEUDONYMS * sizeof(*out->merged_pseudonyms));
	if (error || !out->merged_pseudonyms)
		return error ?: BM_ENOMEM;
	for (size_t i = n_own; i < filter->n_pseudonyms; i++)
		out->merged_pseudonyms[out->n_merged_pseudonyms++] =
			(ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, filter->pseudonyms[i]};
	out->entries_moved = evidence->pruned;
	out->pseudonym = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, filter->pseudonyms[0]};
	if (n_own > 1)
		out->former_pseudonym =
			(ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, filter->pseudonyms[1]};
	if (!out->entries_moved)
		return 0;
	out->entries_moved_before = time_to_wire(call, evidence->begins_ms);
	return out->entries_moved_before ? 0 : BM_ENOMEM;
}

static int export_add_image(struct service_call *call, struct gallery_snapshot *snapshot,
			    const struct gallery_info *info,
			    const struct gallery_encounter *encounter,
			    Biomatch__V1__SubjectExport *out, size_t *bytes)
{
	const Biomatch__V1__ExportSubjectRequest *request = CALL_REQUEST(call, ExportSubject);
	Biomatch__V1__KeptImage *image = call_message(call, &biomatch__v1__kept_image__descriptor);
	struct bytes picture;
	int error;

	if (!image)
		return BM_ENOMEM;
	error = gallery_image(snapshot, info, request->subject_id, encounter->id, &call->arena,
			      &picture);
	/* Erased since the encounters were read. */
	if (error == BM_ENOIMAGE || error == BM_ENOENCOUNTER || error == BM_ENOREFERENCE)
		return 0;
	if (error)
		return error;
	image->encounter_id = (char *)(uintptr_t)encounter->id;
	image->data = (ProtobufCBinaryData){picture.len, (uint8_t *)(uintptr_t)picture.data};
	out->images[out->n_images++] = image;
	*bytes += picture.len;
	return 0;
}

/* Where an encounter is; the first where it is not there any more. */
static size_t export_position(const struct gallery_subject *subject, const char *encounter)
{
	for (size_t i = 0; i < subject->n; i++) {
		if (!strcmp(subject->encounters[i].id, encounter))
			return i;
	}
	return 0;
}

/* From one encounter on; *next is where the next part begins, "" behind the last. */
static int export_add_images(struct service_call *call, const struct gallery_info *info,
			     const struct gallery_subject *subject,
			     Biomatch__V1__SubjectExport *out, const char **next)
{
	struct gallery_snapshot *snapshot;
	size_t bytes = 0, at = export_position(subject, *next);
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	out->images = call_alloc(call, (subject->n + 1) * sizeof(*out->images));
	if (!out->images)
		error = BM_ENOMEM;
	for (; !error && at < subject->n && bytes < IMAGES_MAX; at++) {
		if (subject->encounters[at].has_image)
			error = export_add_image(call, snapshot, info, &subject->encounters[at],
						 out, &bytes);
	}
	gallery_snapshot_close(snapshot);
	while (at < subject->n && !subject->encounters[at].has_image)
		at++;
	*next = at < subject->n ? subject->encounters[at].id : "";
	return error;
}

/* What the next part begins with, once this one is made. */
struct cursor {
	uint64_t *entry; /* in the response */
	const char *image;
};

static int export_fill(struct service_call *call, struct evidence *evidence,
		       Biomatch__V1__SubjectExport *out, struct cursor *next)
{
	const Biomatch__V1__ExportSubjectRequest *request = CALL_REQUEST(call, ExportSubject);
	struct gallery_subject subject;
	struct gallery_info info;
	const char *model;
	int error = access_load(call, request->gallery, request->subject_id, &info, &subject);

	if (!error)
		error = encounters_to_wire(call, &subject, &out->encounters, &out->n_encounters);
	if (!error && !request->first_entry)
		error = export_add_images(call, &info, &subject, out, &next->image);
	if (!error && !request->first_entry && !*request->first_image)
		error = export_items(call, evidence->txn, request->gallery, request->subject_id,
				     out);
	if (error)
		return error;
	model = model_of_gallery(call, &info);
	out->format = (char *)(uintptr_t)EXPORT_FORMAT;
	out->gallery = request->gallery;
	out->subject_id = request->subject_id;
	out->exported_by = call->client.uri;
	out->made_at = time_to_wire(call, clock_wall_ms());
	out->model = arena_strndup(&call->arena, model, strlen(model));
	out->dimension = info.dim;
	error = out->made_at && out->model ? export_describe_log(call, evidence, out) : BM_ENOMEM;
	if (!error && !*next->image)
		error = export_add_entries(call, evidence, out, next->entry);
	return error ?: coverage_to_wire(call, &evidence->coverage, &out->coverage);
}

/* Packs and seals; what was packed is wiped. */
static int export_seal(struct service_call *call, const Biomatch__V1__SubjectExport *from,
		       ProtobufCBinaryData *out)
{
	const struct wanted wanted = export_wanted(call);
	uint8_t *packed, *sealed;
	size_t packed_len, len;
	int error = wire_pack(&from->base, &packed, &packed_len);

	if (error)
		return error;
	error = envelope_seal_bytes((struct bytes){packed, packed_len}, wanted.recipient, &sealed,
				    &len);
	bytes_discard(packed, packed_len);
	/* It was a key when it was approved. */
	if (error)
		return error == BM_EKEY ? BM_ENOMEM : error;
	out->data = (uint8_t *)arena_strndup(&call->arena, (const char *)sealed, len);
	out->len = len;
	free(sealed);
	return out->data ? 0 : BM_ENOMEM;
}

static int export_subject(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ExportSubjectRequest *request = CALL_REQUEST(call, ExportSubject);
	Biomatch__V1__ExportSubjectResponse *out =
		call_message(call, &biomatch__v1__export_subject_response__descriptor);
	Biomatch__V1__SubjectExport *held =
		call_message(call, &biomatch__v1__subject_export__descriptor);
	struct cursor next = {.image = request->first_image};
	struct gallery_note approval;
	struct evidence *evidence;
	int error;

	if (!out || !held)
		return BM_ENOMEM;
	out->next_entry = request->first_entry;
	next.entry = &out->next_entry;
	error = evidence_open_page(call, EVIDENCE_ALL, "first_entry", &evidence)
			?: approval_find(call, evidence->txn, &approval);
	held->approved_by = approval.text;
	if (!error)
		error = export_fill(call, evidence, held, &next);
	evidence_close(evidence);
	if (!error && (!request->paged || !request->first_entry || held->n_audit_entries))
		error = export_seal(call, held, &out->sealed);
	out->entries_moved = held->entries_moved;
	out->entries_moved_before = held->entries_moved_before;
	out->coverage = held->coverage;
	out->next_image = (char *)(uintptr_t)next.image;
	outcome->response = &out->base;
	return error;
}

const struct rpc export_subject_rpc = {
	RPC_OF(AdminService, ExportSubject),
	.operation = POLICY_EXPORT,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.state_size = sizeof(struct audit_filter),
	.prepare = export_subject_prepare,
	.read = export_subject,
};
