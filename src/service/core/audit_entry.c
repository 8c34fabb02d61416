#include "audit_entry.h"

#include "base/clock.h"
#include "biomatch/v1/common.pb-c.h"
#include "face/pack/pack.h"
#include "policy/replay.h"
#include "store/audit/search.h"
#include "times.h"

int audit_entry_pseudonym(const struct keys *keys, const char *gallery, const char *subject,
			  const char *encounter, uint8_t out[KEYS_PSEUDONYM_LEN])
{
	return audit_pseudonym(keys, gallery, subject, encounter, out);
}

int audit_entry_filter_subject(const struct service_call *call, const char *gallery,
			       const char *subject, struct audit_filter *filter)
{
	const char *const spellings[] = {subject, call->request.written_subject};
	const size_t n = spellings[1] && strcmp(spellings[0], spellings[1]) != 0 ? 2 : 1;
	int error = 0;

	filter->n_pseudonyms = n;
	for (size_t i = 0; !error && i < n; i++)
		error = audit_pseudonym(call->service->options.keys, gallery, spellings[i], NULL,
					filter->pseudonyms[i]);
	return error;
}

static int audit_entry_name(struct service_call *call, const char *gallery, const char *subject,
			    const char *encounter, ProtobufCBinaryData *out)
{
	uint8_t *name = call_alloc(call, KEYS_PSEUDONYM_LEN);

	if (!name)
		return BM_ENOMEM;
	*out = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, name};
	return audit_entry_pseudonym(call->service->options.keys, gallery, subject, encounter,
				     name);
}

/* The subject, and one encounter of it, that the request names or the outcome made. */
static int audit_entry_add_subject(struct service_call *call, Biomatch__V1__AuditEntry *entry)
{
	const struct call_request *request = &call->request;
	const char *made = call->outcome.encounter;
	const char *encounter = made ? made : request->encounter;
	int error;

	if (!request->subject)
		return 0;
	error = audit_entry_name(call, request->galleries[0], request->subject, NULL,
				 &entry->subject);
	if (!error && encounter)
		error = audit_entry_name(call, request->galleries[0], request->subject, encounter,
					 &entry->encounter);
	return error;
}

/* The subjects that a search is narrowed to, in every gallery of the request. */
static int audit_entry_add_subjects(struct service_call *call, Biomatch__V1__AuditEntry *entry)
{
	const struct call_request *request = &call->request;
	ProtobufCBinaryData *names;
	int error = 0;

	if (!request->n_subjects)
		return 0;
	names = call_alloc(call, request->n_galleries * request->n_subjects * sizeof(*names));
	if (!names)
		return BM_ENOMEM;
	entry->named_subjects = names;
	for (size_t i = 0; i < request->n_galleries; i++) {
		for (size_t j = 0; !error && j < request->n_subjects; j++)
			error = audit_entry_name(call, request->galleries[i], request->subjects[j],
						 NULL, &names[entry->n_named_subjects++]);
	}
	return error;
}

static int audit_entry_add_scores(struct service_call *call, const struct outcome *outcome,
				  Biomatch__V1__AuditEntry *entry)
{
	entry->scores = call_alloc(call, (outcome->n_scores + 1) * sizeof(*entry->scores));
	if (!entry->scores)
		return BM_ENOMEM;
	for (; entry->n_scores < outcome->n_scores; entry->n_scores++) {
		const struct outcome_score *from = &outcome->scores[entry->n_scores];
		Biomatch__V1__AuditScore *to =
			call_message(call, &biomatch__v1__audit_score__descriptor);

		if (!to)
			return BM_ENOMEM;
		to->score = from->score;
		to->deduction = from->deduction;
		if (outcome->score_models)
			to->model = (char *)(uintptr_t)outcome->score_models[entry->n_scores];
		if (from->subject) {
			to->gallery = (char *)(uintptr_t)from->gallery;
			if (audit_entry_name(call, from->gallery, from->subject, NULL,
					     &to->subject))
				return BM_ENOMEM;
		}
		entry->scores[entry->n_scores] = to;
	}
	return 0;
}

/* What was seen in a picture. */
static int audit_entry_add_picture(struct service_call *call, const struct probe *probe,
				   Biomatch__V1__AuditEntry *entry)
{
	const struct face_report *report = probe->report;
	Biomatch__V1__AuditPicture *picture =
		call_message(call, &biomatch__v1__audit_picture__descriptor);

	if (!picture)
		return BM_ENOMEM;
	picture->faces = report->n_faces;
	picture->turned = report->turned;
	entry->pictures[entry->n_pictures++] = picture;
	return 0;
}

static int audit_entry_add_liveness(struct service_call *call, const struct probe *probe,
				    Biomatch__V1__AuditEntry *entry)
{
	const struct liveness *from = &probe->liveness;
	struct policy_cameras cameras;
	Biomatch__V1__AuditLiveness *to;

	if (!from->result)
		return 0;
	entry->liveness = to = call_message(call, &biomatch__v1__audit_liveness__descriptor);
	if (!to)
		return BM_ENOMEM;
	to->score = from->score;
	to->threshold = from->threshold;
	to->too_close = from->result == LIVENESS_NO_ROOM;
	to->judged_by = (char *)(uintptr_t)liveness_judge_name(from);
	to->result = (char *)(uintptr_t)liveness_result_name(from);
	if (!call->purpose || call->purpose->pad == POLICY_PAD_OFF)
		return 0;
	policy_cameras_of(call->policy->policy, call->purpose, call->client.uri, &cameras);
	to->networks = (char *)(uintptr_t)call->pack->liveness_id;
	to->cameras = arena_strndup(&call->arena, cameras.name, strlen(cameras.name));
	return to->cameras ? 0 : BM_ENOMEM;
}

/* A probe that was looked at; of several frames each. */
static int audit_entry_add_probe(struct service_call *call, const struct probe *probe,
				 Biomatch__V1__AuditEntry *entry)
{
	int error = 0;

	for (size_t i = 0; !error && i < probe->n_frames + probe->n_unread; i++)
		error = audit_entry_add_probe(call, &probe->frames[i], entry);
	if (error || probe->n_frames || !probe->hash)
		return error;
	entry->model = (char *)(uintptr_t)call_pack(call)->model;
	entry->inputs[entry->n_inputs++] =
		(ProtobufCBinaryData){AUDIT_HASH_LEN, (uint8_t *)(uintptr_t)probe->hash};
	return probe->report ? audit_entry_add_picture(call, probe, entry) : 0;
}

static size_t audit_entry_count_probes(const struct service_call *call)
{
	size_t n = 0;

	for (const struct probe *probe = call->request.probes; probe; probe = probe->next)
		n += probe->n_frames ? probe->n_frames + probe->n_unread : 1;
	return n;
}

/* What the request brought: one input beside the probes, and those. */
static int audit_entry_add_inputs(struct service_call *call, Biomatch__V1__AuditEntry *entry)
{
	const struct bytes *input = &call->request.input;
	size_t n = 1 + audit_entry_count_probes(call);
	uint8_t *hash = call_alloc(call, AUDIT_HASH_LEN);
	int error = 0;

	entry->inputs = call_alloc(call, n * sizeof(*entry->inputs));
	entry->pictures = call_alloc(call, n * sizeof(*entry->pictures));
	if (!hash || !entry->inputs || !entry->pictures)
		return BM_ENOMEM;
	if (input->data) {
		error = audit_hash(*input, hash);
		entry->inputs[entry->n_inputs++] = (ProtobufCBinaryData){AUDIT_HASH_LEN, hash};
	}
	for (const struct probe *probe = call->request.probes; !error && probe;
	     probe = probe->next) {
		error = audit_entry_add_probe(call, probe, entry);
		if (!error)
			error = audit_entry_add_liveness(call, probe, entry);
	}
	return error;
}

/* The hint of a referral says what was wrong with the picture. */
static void audit_entry_add_hint(const struct outcome *outcome, Biomatch__V1__AuditEntry *entry)
{
	const Biomatch__V1__Hint *const *hint =
		outcome->reason && outcome->response ? call_field(outcome->response, "hint") : NULL;
	const ProtobufCEnumValue *kind;

	if (!hint || !*hint)
		return;
	kind = protobuf_c_enum_descriptor_get_value(&biomatch__v1__hint_kind__descriptor,
						    (int)(*hint)->kind);
	if (kind)
		entry->hint = (char *)(uintptr_t)(kind->name + strlen("HINT_KIND_"));
}

static int audit_entry_add_outcome(struct service_call *call, Biomatch__V1__AuditEntry *entry)
{
	const struct outcome *outcome = &call->outcome;

	entry->outcome = (char *)(uintptr_t)(outcome->verdict ? outcome->verdict : "DONE");
	entry->reasons = call_alloc(call, sizeof(*entry->reasons));
	if (!entry->reasons)
		return BM_ENOMEM;
	if (outcome->reason)
		entry->reasons[entry->n_reasons++] =
			(char *)(uintptr_t)bm_error_reason(outcome->reason);
	audit_entry_add_hint(outcome, entry);
	if (outcome->document)
		entry->document = (char *)(uintptr_t)outcome->document;
	if (outcome->signed_out)
		entry->signed_out = (char *)(uintptr_t)outcome->signed_out;
	if (outcome->sample_id)
		entry->sample_id = (char *)(uintptr_t)outcome->sample_id;
	if (outcome->calibration_id)
		entry->calibration_id = (char *)(uintptr_t)outcome->calibration_id;
	if (call->decider)
		entry->model = (char *)(uintptr_t)call->decider->model;
	entry->target_rate = outcome->target_rate;
	entry->threshold = outcome->threshold;
	entry->compared = outcome->compared;
	entry->erased = outcome->erased;
	entry->left_galleries = outcome->left_galleries;
	entry->n_left_galleries = outcome->n_left_galleries;
	entry->listed = outcome->listed;
	entry->listed_from = outcome->listed_from;
	entry->listed_until = outcome->listed_until;
	entry->n_listed_until = outcome->n_listed_until;
	entry->listed_ends = outcome->listed_ends;
	entry->n_listed_ends = outcome->n_listed_ends;
	if (outcome->about_node)
		entry->about_node = (char *)(uintptr_t)outcome->about_node;
	if (outcome->listed_after &&
	    audit_entry_name(call, call->request.galleries[0], outcome->listed_after, NULL,
			     &entry->listed_after))
		return BM_ENOMEM;
	if (entry->erased && call->rpc->shared && call->service->options.final_ms) {
		entry->final_at =
			time_to_wire(call, clock_wall_ms() + call->service->options.final_ms);
		if (!entry->final_at)
			return BM_ENOMEM;
	}
	return audit_entry_add_scores(call, outcome, entry);
}

static int audit_entry_add_replay(struct service_call *call, Biomatch__V1__AuditEntry *entry)
{
	const struct policy_replay *row =
		call->rpc->shared ? policy_replay_of(entry->operation) : NULL;
	const bool has_protections = row && row->how == POLICY_REPLAY_PROTECTIONS;
	const struct outcome *outcome = &call->outcome;

	if (!has_protections && !outcome->encounter_status && !outcome->subject_stays)
		return 0;
	entry->replay = call_message(call, &biomatch__v1__audit_replay__descriptor);
	if (!entry->replay)
		return BM_ENOMEM;
	entry->replay->has_protections = has_protections;
	entry->replay->subject_stays = outcome->subject_stays;
	if (outcome->encounter_status)
		entry->replay->encounter_status = (char *)(uintptr_t)outcome->encounter_status;
	return 0;
}

int audit_entry_make(struct service_call *call)
{
	const struct call_request *request = &call->request;
	Biomatch__V1__AuditEntry *entry =
		call_message(call, &biomatch__v1__audit_entry__descriptor);
	int error;

	if (!entry)
		return BM_ENOMEM;
	entry->endpoint = call->client.uri;
	entry->purpose = (char *)(uintptr_t)request->purpose;
	entry->operation = (char *)(uintptr_t)(call->rpc->path + 1);
	if (request->officer) {
		entry->officer = request->officer->name;
		entry->officer_authenticated_by = request->officer->authenticated_by;
		entry->officer_id = request->officer->id;
		entry->officer_staff_id = request->officer->staff_id;
		entry->officer_rank = request->officer->rank;
	}
	if (request->case_id || call->outcome.case_id)
		entry->case_id = (char *)(uintptr_t)(request->case_id ? request->case_id
								      : call->outcome.case_id);
	if (request->expected_list)
		entry->expected_list = (char *)(uintptr_t)request->expected_list;
	entry->policy_version = (char *)(uintptr_t)policy_version(call->policy->policy);
	entry->galleries = (char **)(uintptr_t)request->galleries;
	entry->n_galleries = request->n_galleries;
	error = audit_entry_add_subject(call, entry);
	if (!error)
		error = audit_entry_add_subjects(call, entry);
	if (!error)
		error = audit_entry_add_inputs(call, entry);
	if (!error)
		error = audit_entry_add_outcome(call, entry);
	if (!error)
		error = audit_entry_add_replay(call, entry);
	call->entry = entry;
	return error;
}

int audit_entry_leave(const struct service *service, struct db_txn *txn, const char *operation,
		      const char *gallery, const char *subject, Biomatch__V1__AuditEntry entry)
{
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	uint8_t name[KEYS_PSEUDONYM_LEN];
	struct audit_receipt receipt;
	int error =
		subject ? audit_entry_pseudonym(service->options.keys, gallery, subject, NULL, name)
			: 0;

	if (error)
		return error;
	wire_set_time(&time, clock_wall_ms());
	entry.time = &time;
	entry.operation = (char *)(uintptr_t)operation;
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.galleries = (char **)(uintptr_t)&gallery;
	entry.n_galleries = gallery != NULL;
	if (subject)
		entry.subject = (ProtobufCBinaryData){sizeof(name), name};
	return audit_append(txn, &entry, &receipt);
}

/* The response of every audited RPC has a field for it. */
static int audit_entry_give_receipt(struct service_call *call, const struct audit_receipt *from,
				    ProtobufCMessage *response)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(response->descriptor, "receipt");
	Biomatch__V1__Receipt *receipt = call_message(call, &biomatch__v1__receipt__descriptor);
	char *hash = arena_strndup(&call->arena, (const char *)from->hash, AUDIT_HASH_LEN);

	if (!field)
		return BM_EINTERNAL;
	if (!receipt || !hash)
		return BM_ENOMEM;
	receipt->sequence = from->sequence;
	receipt->hash = (ProtobufCBinaryData){AUDIT_HASH_LEN, (uint8_t *)hash};
	memcpy((char *)response + field->offset, &receipt, sizeof(receipt));
	return 0;
}

int audit_entry_append(struct service_call *call, struct db_txn *txn)
{
	ProtobufCMessage *response = call->outcome.response;
	struct audit_receipt receipt;
	int error;

	call->entry->time = time_to_wire(call, clock_wall_ms());
	if (!call->entry->time)
		return BM_ENOMEM;
	error = audit_append(txn, call->entry, &receipt);
	if (!error && call->outcome.next_page)
		*call->outcome.next_page = call->outcome.page_tag + receipt.sequence;
	return error || !response ? error : audit_entry_give_receipt(call, &receipt, response);
}
