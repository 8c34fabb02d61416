/* The calls to the private daemon. */
#include "lot.h"
#include "policy/step/step.h"

#define QUESTIONS_DAY_S INT64_C(86400)

static const struct method questions_verify = {WIRE_RPC(MatchingService, Verify)};
static const struct method questions_compare = {WIRE_RPC(MatchingService, Compare)};
static const struct method questions_identify = {WIRE_RPC(MatchingService, Identify)};
static const struct method questions_enrolment = {WIRE_RPC(EnrolmentService, Enrol)};

/* A capture that cannot be read is a failed try, as at a gate. Other errors skip the row. */
static void questions_fail(const struct lot *lot, struct pair *pair,
			   const struct biomatch_status *status)
{
	const size_t cell = strncmp(status->field, "reference", strlen("reference"))
				    ? ROSTER_FILE
				    : ROSTER_REFERENCE;
	const char *reason = *status->reason ? status->reason : grpc_status_name((int)status->code);
	struct result *result = &pair->results[lot->side];

	if (status->code != GRPC_INVALID_ARGUMENT ||
	    strncmp(status->field, "probe", strlen("probe")) != 0) {
		pair_skip(pair, reason, "\"%s\": %s", pair->cells[cell], status->message);
		return;
	}
	*result = (struct result){.is_error = true};
	text_clean(reason, result->stop, sizeof(result->stop));
	if (!*pair->fault)
		text_clean(status->message, pair->message, sizeof(pair->message));
}

/* Returns the reply, or NULL. pair is NULL if the call has no picture that could be at fault. */
static const ProtobufCMessage *questions_ask(struct folder_worker *worker,
					     const struct method *method,
					     const ProtobufCMessage *request, struct pair *pair)
{
	const struct folder_answer answer = folder_ask(worker, method, request);

	if (folder_hopeless(worker, &answer))
		return NULL;
	if (!answer.reply && pair)
		questions_fail(lot_of(worker), pair, &answer.status);
	else if (!answer.reply)
		folder_stop(worker->folder, EXIT_SERVICE,
			    &(struct failure){.reason = answer.status.reason,
					      .message = answer.status.message});
	return answer.reply;
}

static Biomatch__V1__Probe *questions_wrap(const struct lot *lot, ProtobufCBinaryData template,
					   struct probe *room)
{
	*room = (struct probe){.message = BIOMATCH__V1__PROBE__INIT,
			       .template_ = BIOMATCH__V1__TEMPLATE__INIT};
	room->template_.model = (char *)lot_side(lot)->pack->model;
	room->template_.data = template;
	room->message.kind_case = BIOMATCH__V1__PROBE__KIND_TEMPLATE;
	room->message.template_ = &room->template_;
	return &room->message;
}

static char *questions_name_subject(const struct turn *turn, char out[RULES_NAME])
{
	snprintf(out, RULES_NAME, "%zu", turn->on.subject);
	return out;
}

/* The reference is as old now as it was at the capture. */
static Google__Protobuf__Timestamp questions_date(const struct lot *lot, const struct pair *pair)
{
	Google__Protobuf__Timestamp at = GOOGLE__PROTOBUF__TIMESTAMP__INIT;

	at.seconds = lot->now_s -
		     (pair->reference_days > 0 ? pair->reference_days * QUESTIONS_DAY_S : 0);
	return at;
}

static Biomatch__V1__Age questions_age(int years)
{
	Biomatch__V1__Age age = BIOMATCH__V1__AGE__INIT;

	age.kind_case = BIOMATCH__V1__AGE__KIND_YEARS;
	age.years = (uint32_t)years;
	return age;
}

static void questions_refer(struct result *result, Biomatch__V1__Reason reason, bool is_reference)
{
	const char *name = enum_text(&biomatch__v1__reason__descriptor, (int)reason, "REASON_");

	result->decision = BIOMATCH__V1__DECISION__DECISION_REFER;
	result->reason = reason;
	snprintf(result->stop, sizeof(result->stop), "%s%s",
		 is_reference && !strstr(name, "REFERENCE") ? "REFERENCE_" : "", name);
}

void questions_enrol(struct folder_worker *worker, struct turn *turn)
{
	const struct lot *lot = lot_of(worker);
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	Google__Protobuf__Timestamp date = questions_date(lot, turn->pair);
	char subject[RULES_NAME], slot[RULES_NAME], id[RULES_NAME];
	const Biomatch__V1__EnrolResponse *reply;
	struct probe reference;

	request.reference = questions_wrap(lot, turn->on.reference, &reference);
	if (!turn->on.reference.len &&
	    !pair_read_file(turn->pair, lot->e->folder, ROSTER_REFERENCE, &reference))
		return;
	snprintf(id, sizeof(id), "reference-%td", turn - lot->turns);
	encounter.encounter_id = encounter.encounter_type = rules_name_slot(turn->on.slot, slot);
	encounter.captured_at = &date;
	request.purpose = (char *)"trial";
	request.request_id = id;
	request.gallery = (char *)RULES_PEOPLE;
	request.subject_id = questions_name_subject(turn, subject);
	request.encounter = &encounter;
	reply = WIRE_AS(EnrolResponse,
			questions_ask(worker, &questions_enrolment, &request.base, turn->pair));
	probe_free(&reference);
	turn->on.is_enrolled = reply && !reply->reason;
	if (!reply || !reply->reason || !lot_side(lot)->verifies)
		return;
	questions_refer(lot_result(lot, turn), reply->reason, true);
	lot_result(lot, turn)->reason = BIOMATCH__V1__REASON__REASON_NO_REFERENCE;
}

void questions_store(struct folder_worker *worker, struct turn *turn)
{
	const struct lot *lot = lot_of(worker);
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	const Biomatch__V1__EnrolResponse *reply;
	struct probe capture;
	char id[RULES_NAME];

	snprintf(id, sizeof(id), "capture-%td", turn - lot->turns);
	request.purpose = (char *)"store";
	request.request_id = request.subject_id = id;
	request.gallery = (char *)RULES_STORED;
	request.reference = questions_wrap(lot, turn->on.capture, &capture);
	reply = WIRE_AS(EnrolResponse,
			questions_ask(worker, &questions_enrolment, &request.base, NULL));
	if (reply && reply->reason)
		questions_refer(lot_result(lot, turn), reply->reason, false);
}

/* Asks a comparison as Verify, with the owner's subject in place of the reference. */
static bool questions_ask_verify(struct folder_worker *worker,
				 const Biomatch__V1__CompareRequest *asked,
				 const struct turn *owner, struct pair *pair,
				 Biomatch__V1__CompareResponse *out)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	const Biomatch__V1__VerifyResponse *reply;
	char subject[RULES_NAME];

	request.purpose = asked->purpose;
	request.gallery = (char *)RULES_PEOPLE;
	request.subject_id = questions_name_subject(owner, subject);
	request.probe = asked->probe;
	request.age = asked->age;
	request.return_template = asked->return_templates;
	reply = WIRE_AS(VerifyResponse,
			questions_ask(worker, &questions_verify, &request.base, pair));
	if (reply)
		*out = (Biomatch__V1__CompareResponse){.decision = reply->decision,
						       .reason = reply->reason,
						       .band = reply->band,
						       .raw = reply->raw,
						       .probe = reply->probe,
						       .basis = reply->basis,
						       .hint = reply->hint,
						       .probe_template = reply->probe_template};
	return reply;
}

/* Asks Verify or Compare, as the purpose does. */
static bool questions_decide(struct folder_worker *worker,
			     const Biomatch__V1__CompareRequest *request, const struct turn *owner,
			     struct pair *pair, Biomatch__V1__CompareResponse *out)
{
	const Biomatch__V1__CompareResponse *reply;

	if (lot_side(lot_of(worker))->verifies)
		return questions_ask_verify(worker, request, owner, pair, out);
	reply = WIRE_AS(CompareResponse,
			questions_ask(worker, &questions_compare, &request->base, pair));
	if (reply)
		*out = *reply;
	return reply;
}

static void questions_keep(struct lot *lot, const Biomatch__V1__Template *template,
			   ProtobufCBinaryData *out)
{
	if (!template)
		return;
	out->data = malloc(template->data.len);
	if (!out->data) {
		folder_stop_file(&lot->folder, "keep a template", BM_ENOMEM);
		return;
	}
	out->len = template->data.len;
	memcpy(out->data, template->data.data, out->len);
}

/* A file that the row itself has twice is no sign of another row. */
static bool questions_is_stale(const struct turn *turn, const Biomatch__V1__CompareResponse *reply)
{
	const Biomatch__V1__Reason stale = BIOMATCH__V1__REASON__REASON_CAPTURE_NOT_FRESH;

	for (size_t i = 0; i < reply->probe->n_frames; i++) {
		size_t first = 0;

		while (turn->frames[first] != turn->frames[i])
			first++;
		if (first == i && reply->probe->frames[i]->reason == stale)
			return true;
	}
	return reply->reason == stale && !turn_has_frame(turn, turn->reference);
}

static void questions_note(struct lot *lot, struct turn *turn, enum rules_use use,
			   const Biomatch__V1__CompareResponse *reply)
{
	struct result *result = lot_result(lot, turn);

	turn->on.is_stale = use == RULES_FIRST && questions_is_stale(turn, reply);
	if (turn->on.is_stale)
		return;
	*result = (struct result){.decision = reply->decision,
				  .band = reply->band,
				  .score = reply->raw ? reply->raw->score : 0,
				  .threshold = reply->raw ? reply->raw->threshold : 0,
				  .sent = 1};
	if (reply->reason)
		questions_refer(result, reply->reason, reply->reason_is_reference);
	else if (!result_passes(result))
		strcpy(result->stop, "NO_MATCH");
	tries_note(lot_side(lot), reply, result);
	turn->on.frames = reply->basis->attempts;
	questions_keep(lot, reply->probe_template, &turn->on.capture);
	questions_keep(lot, reply->reference_template, &turn->on.reference);
}

_Static_assert(CLI_MAX_FRAMES >= POLICY_MAX_FRAMES, "a capture holds what any purpose allows");

/* Reads as many frames as the purpose allows. The caller frees the capture after a failure, too. */
static bool questions_read_capture(const struct lot *lot, struct pair *pair,
				   Biomatch__V1__Region *region, struct capture *out)
{
	for (out->n = 0; out->n < pair->n_frames && out->n < lot_side(lot)->purpose->max_frames;
	     capture_add(out)) {
		if (!pair_read_file(pair, lot->e->folder, pair_frame_cell(out->n),
				    &out->probes[out->n]))
			return false;
		out->probes[out->n].image.region = region->right > 0 ? region : NULL;
	}
	return true;
}

static Biomatch__V1__Region questions_region(const struct camera *camera)
{
	Biomatch__V1__Region region = BIOMATCH__V1__REGION__INIT;

	region.left = camera->region.left;
	region.top = camera->region.top;
	region.right = camera->region.right;
	region.bottom = camera->region.bottom;
	return region;
}

/*
 * The daemon takes a subject's rows for one traveller, so every third failure gets the hint
 * SEE_OFFICER. Bulk work has the picture's own hint, but starts a further worker if it is frequent.
 */
static void questions_check_hint(struct folder_worker *worker, const struct turn *turn,
				 const struct camera *camera, Biomatch__V1__CompareRequest request)
{
	struct result *result = lot_result(lot_of(worker), turn);
	Biomatch__V1__CompareResponse reply;
	char purpose[RULES_NAME];

	if (result->hint != BIOMATCH__V1__HINT_KIND__HINT_KIND_SEE_OFFICER ||
	    !step_may_retake(result->reason) ||
	    result->reason == BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK ||
	    result->has_bad_chip)
		return;
	request.purpose = rules_name_play(RULES_HINT, camera->kind, turn->on.slot, purpose);
	result->sent++;
	if (questions_decide(worker, &request, turn, turn->pair, &reply) && reply.hint)
		result->hint = reply.hint->kind;
}

void questions_play(struct folder_worker *worker, struct turn *turn, enum rules_use use)
{
	struct lot *lot = lot_of(worker);
	struct pair *pair = turn->pair;
	const struct side *side = lot_side(lot);
	const struct camera *camera =
		side_find_camera(side, pair->cells[ROSTER_SITE]) ?: side->cameras;
	Biomatch__V1__CompareRequest request = BIOMATCH__V1__COMPARE_REQUEST__INIT;
	Google__Protobuf__Timestamp date = questions_date(lot, pair);
	Biomatch__V1__Region region = questions_region(camera);
	Biomatch__V1__Age age = questions_age(use == RULES_COPY ? 0 : pair->age);
	Biomatch__V1__CompareResponse reply;
	struct probe reference = {0};
	char purpose[RULES_NAME];
	struct capture capture;

	request.purpose = rules_name_play(use, camera->kind, turn->on.slot, purpose);
	request.probe = &capture.message;
	request.reference = &reference.message;
	request.reference_captured_at = &date;
	request.age = pair->age < 0 && use != RULES_COPY ? NULL : &age;
	request.return_templates = use == RULES_FIRST || use == RULES_SHARED;
	if (questions_read_capture(lot, pair, &region, &capture) &&
	    (side->verifies ||
	     pair_read_file(pair, lot->e->folder, ROSTER_REFERENCE, &reference)) &&
	    questions_decide(worker, &request, turn, pair, &reply)) {
		questions_note(lot, turn, use, &reply);
		questions_check_hint(worker, turn, camera, request);
	}
	capture_free(&capture);
	probe_free(&reference);
}

/*
 * The daemon learns thresholds from the people who match, at times that differ from run to run.
 * So this call states the age 0. It is then referred, and its band says whether the faces match.
 */
bool questions_judge(struct folder_worker *worker, const struct turn *turn,
		     const struct turn *owner, float *score)
{
	Biomatch__V1__CompareRequest request = BIOMATCH__V1__COMPARE_REQUEST__INIT;
	Biomatch__V1__Age age = questions_age(0);
	Biomatch__V1__CompareResponse reply;
	struct probe capture, reference;
	char purpose[RULES_NAME];

	request.purpose = rules_name_judge(turn->on.frames, owner->on.slot, purpose);
	request.probe = questions_wrap(lot_of(worker), turn->on.capture, &capture);
	request.reference = questions_wrap(lot_of(worker), owner->on.reference, &reference);
	request.age = &age;
	if (!questions_decide(worker, &request, owner, NULL, &reply) || !reply.raw)
		return false;
	*score = reply.raw->score;
	return reply.band >= BIOMATCH__V1__SCORE_BAND__SCORE_BAND_ABOVE;
}

void questions_screen(struct folder_worker *worker, const struct turn *turn,
		      const struct turn *const *owners, size_t n, bool *is_near)
{
	Biomatch__V1__IdentifyRequest request = BIOMATCH__V1__IDENTIFY_REQUEST__INIT;
	Biomatch__V1__IdentifyFilter filter = BIOMATCH__V1__IDENTIFY_FILTER__INIT;
	char names[RULES_STRANGERS][RULES_NAME], *subjects[RULES_STRANGERS],
		*gallery = (char *)RULES_PEOPLE;
	const Biomatch__V1__IdentifyResponse *reply;
	struct probe capture;

	for (size_t i = 0; i < n; i++)
		subjects[i] = questions_name_subject(owners[i], names[i]);
	filter.subject_ids = subjects;
	filter.n_subject_ids = n;
	request.purpose = (char *)"screen";
	request.galleries = &gallery;
	request.n_galleries = 1;
	request.probe = questions_wrap(lot_of(worker), turn->on.capture, &capture);
	request.filter = &filter;
	reply = WIRE_AS(IdentifyResponse,
			questions_ask(worker, &questions_identify, &request.base, NULL));
	for (size_t found = 0; reply && found < reply->n_candidates; found++) {
		for (size_t i = 0; i < n; i++)
			is_near[i] |= !strcmp(subjects[i], reply->candidates[found]->subject_id);
	}
}
