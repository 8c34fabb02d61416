/*
 * What a register does with what is enrolled: update, set aside, move, merge, list, read back and
 * compare with the others. Each call is audited, and a repetition changes nothing.
 */
#include "loopback.h"

#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "store/audit/audit.h"

#define ADMIN     "/biomatch.v1.AdminService/"
#define ENROLMENT "/biomatch.v1.EnrolmentService/"
#define MATCHING  "/biomatch.v1.MatchingService/"
#define PEOPLE    "build/samples/people/"

/* The request's fields are not const; nothing writes to them. */
#define TEXT(literal) ((char *)(uintptr_t)(literal))

struct picture {
	Biomatch__V1__Probe probe;
	Biomatch__V1__Image image;
	uint8_t *data;
};

static Biomatch__V1__Probe *picture_open(struct picture *p, const char *name)
{
	char path[128];
	size_t len;

	snprintf(path, sizeof(path), PEOPLE "%s", name);
	biomatch__v1__probe__init(&p->probe);
	biomatch__v1__image__init(&p->image);
	assert_int_equal(file_read(path, 1 << 20, &p->data, &len), 0);
	p->image.data = (ProtobufCBinaryData){len, p->data};
	p->probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	p->probe.image = &p->image;
	return &p->probe;
}

/* A call that has to succeed; its reply is the exchange's. */
static void *ask(struct loopback *l, struct exchange *x, const char *path,
		 const ProtobufCMessage *request, const ProtobufCMessageDescriptor *reply)
{
	void *got = exchange_call(l, x, path, LOOPBACK_ADMIN, request, reply);

	if (!got)
		fail_msg("%s: %s", path, x->text);
	return got;
}

/* The same where nobody looks at the reply. */
static void tell(struct loopback *l, const char *path, const ProtobufCMessage *request,
		 const ProtobufCMessageDescriptor *reply)
{
	struct exchange x;

	ask(l, &x, path, request, reply);
	exchange_close(&x);
}

static void refuse(struct loopback *l, const char *path, const ProtobufCMessage *request,
		   const char *reason, const char *field)
{
	struct exchange x;

	assert_null(exchange_call(l, &x, path, LOOPBACK_ADMIN, request, NULL));
	assert_string_equal(x.reason, reason);
	assert_string_equal(x.field, field);
	exchange_close(&x);
}

static void create_gallery(struct loopback *l, const char *name)
{
	Biomatch__V1__CreateGalleryRequest create = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;

	create.purpose = TEXT("office");
	create.request_id = create.name = TEXT(name);
	tell(l, ADMIN "CreateGallery", &create.base,
	     &biomatch__v1__create_gallery_response__descriptor);
}

static void enrol(struct loopback *l, const char *gallery, const char *subject, const char *id,
		  const char *file)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	char request_id[64];
	struct picture p;

	snprintf(request_id, sizeof(request_id), "%s-%s-%s", gallery, subject, id);
	encounter.encounter_id = TEXT(id);
	encounter.encounter_type = TEXT("registration");
	request.purpose = TEXT("register");
	request.request_id = request_id;
	request.gallery = TEXT(gallery);
	request.subject_id = TEXT(subject);
	request.encounter = &encounter;
	request.reference = picture_open(&p, file);
	tell(l, ENROLMENT "Enrol", &request.base, &biomatch__v1__enrol_response__descriptor);
	free(p.data);
}

static int setup(void **state)
{
	if (loopback_setup(state))
		return -1;
	create_gallery(*state, "people");
	create_gallery(*state, "others");
	return 0;
}

static Biomatch__V1__GetSubjectResponse *get(struct loopback *l, struct exchange *x,
					     const char *gallery, const char *subject)
{
	Biomatch__V1__GetSubjectRequest request = BIOMATCH__V1__GET_SUBJECT_REQUEST__INIT;

	request.purpose = TEXT("register");
	request.gallery = TEXT(gallery);
	request.subject_id = TEXT(subject);
	return exchange_call(l, x, ENROLMENT "GetSubject", LOOPBACK_ADMIN, &request.base,
			     &biomatch__v1__get_subject_response__descriptor);
}

/* How many encounters a subject has. */
static size_t count(struct loopback *l, const char *gallery, const char *subject)
{
	const Biomatch__V1__GetSubjectResponse *got;
	struct exchange x;
	size_t n;

	got = get(l, &x, gallery, subject);
	n = got ? got->n_encounters : 0;
	exchange_close(&x);
	return n;
}

/* Whether a lane takes the person in the file for the subject. */
static Biomatch__V1__Reason verify(struct loopback *l, const char *subject, const char *file,
				   Biomatch__V1__Decision expected)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	const Biomatch__V1__VerifyResponse *reply;
	Biomatch__V1__Reason reason;
	struct picture p;
	struct exchange x;

	request.purpose = TEXT("gate");
	request.gallery = TEXT("people");
	request.subject_id = TEXT(subject);
	request.probe = picture_open(&p, file);
	reply = exchange_call(l, &x, MATCHING "Verify", LOOPBACK_LANE, &request.base,
			      &biomatch__v1__verify_response__descriptor);
	assert_non_null(reply);
	assert_int_equal(reply->decision, expected);
	reason = reply->reason;
	exchange_close(&x);
	free(p.data);
	return reason;
}

#define MATCH    BIOMATCH__V1__DECISION__DECISION_MATCH
#define NO_MATCH BIOMATCH__V1__DECISION__DECISION_NO_MATCH
#define REFER    BIOMATCH__V1__DECISION__DECISION_REFER

static Biomatch__V1__UpdateEncounterRequest update_request(Biomatch__V1__Encounter *encounter,
							   const char *request_id)
{
	Biomatch__V1__UpdateEncounterRequest request = BIOMATCH__V1__UPDATE_ENCOUNTER_REQUEST__INIT;

	request.purpose = TEXT("register");
	request.request_id = TEXT(request_id);
	request.gallery = TEXT("people");
	request.subject_id = TEXT("ada");
	request.encounter = encounter;
	return request;
}

static void test_update(void **state)
{
	const ProtobufCMessageDescriptor *type =
		&biomatch__v1__update_encounter_response__descriptor;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	Biomatch__V1__UpdateEncounterRequest request = update_request(&encounter, "u1");
	const Biomatch__V1__UpdateEncounterResponse *reply;
	const Biomatch__V1__GetSubjectResponse *got;
	struct loopback *l = *state;
	struct picture p;
	struct exchange x;

	enrol(l, "people", "ada", "1", "ada/01.jpg");
	refuse(l, ENROLMENT "UpdateEncounter", &request.base, "FIELD_MISSING",
	       "encounter.encounter_id");
	encounter.encounter_id = TEXT("2");
	refuse(l, ENROLMENT "UpdateEncounter", &request.base, "ENCOUNTER_UNKNOWN", "");
	/* The facts alone. */
	encounter.encounter_id = TEXT("1");
	encounter.site = TEXT("hall");
	tell(l, ENROLMENT "UpdateEncounter", &request.base, type);
	got = get(l, &x, "people", "ada");
	assert_string_equal(got->encounters[0]->site, "hall");
	assert_string_equal(got->encounters[0]->encounter_type, "registration");
	assert_true(got->encounters[0]->has_image);
	assert_null(got->encounters[0]->expires_at);
	exchange_close(&x);
	verify(l, "ada", "ada/02.jpg", MATCH);

	/* Another face in its place. */
	request.request_id = TEXT("u2");
	request.reference = picture_open(&p, "bea/01.jpg");
	reply = ask(l, &x, ENROLMENT "UpdateEncounter", &request.base, type);
	assert_int_equal(reply->reason, 0);
	assert_true(reply->image_kept);
	assert_int_equal(reply->probe->n_faces, 1);
	exchange_close(&x);
	verify(l, "ada", "ada/02.jpg", NO_MATCH);
	verify(l, "ada", "bea/01.jpg", MATCH);
	assert_int_equal(count(l, "people", "ada"), 1);

	/* What the answer said of that face is erased with it. */
	request.request_id = TEXT("u3");
	tell(l, ENROLMENT "UpdateEncounter", &request.base, type);
	request.request_id = TEXT("u2");
	refuse(l, ENROLMENT "UpdateEncounter", &request.base, "ANSWER_ERASED", "");
	free(p.data);
}

static void set_status(struct loopback *l, const char *request_id, int status)
{
	Biomatch__V1__UpdateEncounterStatusRequest request =
		BIOMATCH__V1__UPDATE_ENCOUNTER_STATUS_REQUEST__INIT;

	request.purpose = TEXT("register");
	request.request_id = TEXT(request_id);
	request.gallery = TEXT("people");
	request.subject_id = TEXT("ada");
	request.encounter_id = TEXT("1");
	request.status = (Biomatch__V1__EncounterStatus)status;
	if (status == BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_UNSPECIFIED)
		refuse(l, ENROLMENT "UpdateEncounterStatus", &request.base, "FIELD_MISSING",
		       "status");
	else if (status > BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE)
		refuse(l, ENROLMENT "UpdateEncounterStatus", &request.base, "INVALID_ARGUMENT",
		       "status");
	else
		tell(l, ENROLMENT "UpdateEncounterStatus", &request.base,
		     &biomatch__v1__update_encounter_status_response__descriptor);
}

/* One that is inactive is neither compared nor found, and can be read. */
static void test_status(void **state)
{
	const Biomatch__V1__GetSubjectResponse *got;
	struct loopback *l = *state;
	struct exchange x;

	enrol(l, "people", "ada", "1", "ada/01.jpg");
	set_status(l, "s0", 0);
	set_status(l, "s0", 3);
	set_status(l, "s1", BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE);
	assert_int_equal(verify(l, "ada", "ada/02.jpg", REFER),
			 BIOMATCH__V1__REASON__REASON_NO_REFERENCE);
	got = get(l, &x, "people", "ada");
	assert_int_equal(got->encounters[0]->status,
			 BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE);
	exchange_close(&x);
	set_status(l, "s2", BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_ACTIVE);
	verify(l, "ada", "ada/02.jpg", MATCH);
	/* The first answer once more, and nothing changes. */
	set_status(l, "s1", BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE);
	verify(l, "ada", "ada/02.jpg", MATCH);
}

static void test_move(void **state)
{
	Biomatch__V1__MoveEncounterRequest request = BIOMATCH__V1__MOVE_ENCOUNTER_REQUEST__INIT;
	const Biomatch__V1__MoveEncounterResponse *reply;
	struct loopback *l = *state;
	struct exchange x;

	enrol(l, "people", "ada", "1", "ada/01.jpg");
	enrol(l, "people", "ada", "2", "bea/01.jpg");
	enrol(l, "people", "eve", "1", "elsa/01.jpg");
	request.purpose = TEXT("register");
	request.request_id = TEXT("m0");
	request.gallery = TEXT("people");
	request.subject_id = TEXT("ada");
	request.encounter_id = TEXT("1");
	request.target_subject_id = TEXT("ada");
	refuse(l, ENROLMENT "MoveEncounter", &request.base, "INVALID_ARGUMENT",
	       "target_subject_id");
	request.target_subject_id = TEXT("eve");
	refuse(l, ENROLMENT "MoveEncounter", &request.base, "ALREADY_EXISTS", "target_subject_id");
	request.encounter_id = TEXT("2");
	request.target_subject_id = TEXT("bea");
	for (int i = 0; i < 2; i++) {
		reply = ask(l, &x, ENROLMENT "MoveEncounter", &request.base,
			    &biomatch__v1__move_encounter_response__descriptor);
		assert_int_equal(reply->encounters_left, 1);
		exchange_close(&x);
	}
	verify(l, "bea", "bea/01.jpg", MATCH);
	verify(l, "ada", "bea/01.jpg", NO_MATCH);
	verify(l, "ada", "ada/02.jpg", MATCH);
}

static void test_merge(void **state)
{
	Biomatch__V1__MergeSubjectsRequest request = BIOMATCH__V1__MERGE_SUBJECTS_REQUEST__INIT;
	const Biomatch__V1__MergeSubjectsResponse *reply;
	struct loopback *l = *state;
	struct exchange x;

	enrol(l, "people", "ada", "1", "ada/01.jpg");
	enrol(l, "people", "ada", "2", "ada/02.jpg");
	enrol(l, "people", "bea", "1", "bea/01.jpg");
	enrol(l, "people", "bea", "3", "bea/01.jpg");
	enrol(l, "people", "eve", "4", "elsa/01.jpg");
	request.purpose = TEXT("register");
	request.request_id = TEXT("g0");
	request.gallery = TEXT("people");
	request.subject_id = TEXT("ada");
	request.target_subject_id = TEXT("bea");
	refuse(l, ENROLMENT "MergeSubjects", &request.base, "ALREADY_EXISTS", "target_subject_id");
	assert_int_equal(count(l, "people", "ada"), 2);
	assert_int_equal(count(l, "people", "bea"), 2);
	request.target_subject_id = TEXT("eve");
	reply = ask(l, &x, ENROLMENT "MergeSubjects", &request.base,
		    &biomatch__v1__merge_subjects_response__descriptor);
	assert_int_equal(reply->encounters_moved, 2);
	exchange_close(&x);
	assert_int_equal(count(l, "people", "ada"), 0);
	assert_int_equal(count(l, "people", "eve"), 3);
	request.request_id = TEXT("g1");
	refuse(l, ENROLMENT "MergeSubjects", &request.base, "NO_REFERENCE", "");
}

static void hold(struct loopback *l, const char *gallery)
{
	Biomatch__V1__PlaceLegalHoldRequest request = BIOMATCH__V1__PLACE_LEGAL_HOLD_REQUEST__INIT;

	request.purpose = TEXT("register");
	request.request_id = TEXT("hold");
	request.gallery = TEXT(gallery);
	request.subject_id = TEXT("ada");
	request.matter = TEXT("HCAL 2/2026");
	tell(l, ADMIN "PlaceLegalHold", &request.base,
	     &biomatch__v1__place_legal_hold_response__descriptor);
}

/* Asks for the encounter to be in these galleries; how many it was added to and removed from. */
static void spread(struct loopback *l, const char *from, const char *request_id, char **galleries,
		   size_t n, size_t added, size_t removed)
{
	Biomatch__V1__UpdateEncounterGalleriesRequest request =
		BIOMATCH__V1__UPDATE_ENCOUNTER_GALLERIES_REQUEST__INIT;
	const Biomatch__V1__UpdateEncounterGalleriesResponse *reply;
	struct exchange x;

	request.purpose = TEXT("register");
	request.request_id = TEXT(request_id);
	request.gallery = TEXT(from);
	request.subject_id = TEXT("ada");
	request.encounter_id = TEXT("1");
	refuse(l, ENROLMENT "UpdateEncounterGalleries", &request.base, "FIELD_MISSING",
	       "galleries");
	request.galleries = galleries;
	request.n_galleries = n;
	reply = ask(l, &x, ENROLMENT "UpdateEncounterGalleries", &request.base,
		    &biomatch__v1__update_encounter_galleries_response__descriptor);
	assert_int_equal(reply->n_added, added);
	assert_int_equal(reply->n_removed, removed);
	exchange_close(&x);
}

/* What another gallery has under the same ids may be another picture. */
static void refuse_clerk(struct loopback *l, char **both)
{
	Biomatch__V1__UpdateEncounterGalleriesRequest request =
		BIOMATCH__V1__UPDATE_ENCOUNTER_GALLERIES_REQUEST__INIT;

	request.purpose = TEXT("clerk");
	request.request_id = TEXT("clerk");
	request.gallery = TEXT("others");
	request.subject_id = TEXT("ada");
	request.encounter_id = TEXT("1");
	request.galleries = both;
	request.n_galleries = 1;
	refuse(l, ENROLMENT "UpdateEncounterGalleries", &request.base, "PURPOSE_DENIED", "");
	assert_int_equal(count(l, "others", "ada"), 1);
	assert_int_equal(count(l, "people", "ada"), 1);
}

static void test_galleries(void **state)
{
	const Biomatch__V1__GetSubjectResponse *got;
	char *both[] = {TEXT("people"), TEXT("others")};
	struct loopback *l = *state;
	struct exchange x;

	enrol(l, "others", "ada", "1", "ada/01.jpg");
	spread(l, "others", "p0", both, 2, 1, 0);
	verify(l, "ada", "ada/02.jpg", MATCH);
	spread(l, "others", "p1", both, 2, 0, 0);
	refuse_clerk(l, both);
	spread(l, "others", "p2", both, 1, 0, 1);
	assert_int_equal(count(l, "others", "ada"), 0);
	/* What a hold keeps can move, and stays held. */
	hold(l, "people");
	spread(l, "people", "p3", both + 1, 1, 1, 1);
	assert_int_equal(count(l, "people", "ada"), 0);
	got = get(l, &x, "others", "ada");
	assert_true(got->legal_hold);
	assert_true(got->encounters[0]->has_image);
	exchange_close(&x);
}

/* The log says where a page begins and how much it has, and names nobody. */
static void check_page_entry(struct loopback *l, const char *token,
			     const Biomatch__V1__ListSubjectsResponse *page, struct arena *arena)
{
	const Biomatch__V1__AuditEntry *entry = loopback_entry(l, page->receipt->sequence, arena);
	const struct bytes parts[] = {bytes_of_text("people"), bytes_of_text(token)};
	uint8_t after[KEYS_PSEUDONYM_LEN];

	assert_int_equal(entry->listed, page->n_subjects);
	assert_int_equal(entry->listed_after.len, *token ? KEYS_PSEUDONYM_LEN : 0);
	if (!*token)
		return;
	assert_int_equal(keys_pseudonym(l->keys, KEYS_AUDIT, parts, 2, after), 0);
	assert_memory_equal(entry->listed_after.data, after, sizeof(after));
}

static void test_list(void **state)
{
	Biomatch__V1__ListSubjectsRequest request = BIOMATCH__V1__LIST_SUBJECTS_REQUEST__INIT;
	const Biomatch__V1__ListSubjectsResponse *reply;
	struct loopback *l = *state;
	char token[GALLERY_SUBJECT_MAX + 1] = "";
	unsigned seen = 0, pages = 0;
	struct exchange x;

	enrol(l, "people", "0", "a", "ada/01.jpg");
	enrol(l, "people", "1", "a", "bea/01.jpg");
	enrol(l, "people", "1", "b", "bea/01.jpg");
	enrol(l, "people", "2", "a", "elsa/01.jpg");
	enrol(l, "others", "3", "a", "elsa/01.jpg");
	request.purpose = TEXT("office");
	request.gallery = TEXT("people");
	refuse(l, ENROLMENT "ListSubjects", &request.base, "PURPOSE_DENIED", "");
	request.purpose = TEXT("register");
	request.page_size = 2;
	do {
		request.page_token = token;
		reply = ask(l, &x, ENROLMENT "ListSubjects", &request.base,
			    &biomatch__v1__list_subjects_response__descriptor);
		for (size_t i = 0; i < reply->n_subjects; i++) {
			int subject = atoi(reply->subjects[i]->subject_id);

			assert_false(seen & 1u << subject);
			seen |= 1u << subject;
			assert_int_equal(reply->subjects[i]->n_encounter_ids, subject == 1 ? 2 : 1);
			assert_string_equal(reply->subjects[i]->encounter_ids[0], "a");
		}
		check_page_entry(l, token, reply, &x.arena);
		strcpy(token, reply->next_page_token);
		pages++;
		exchange_close(&x);
	} while (*token);
	assert_int_equal(seen, 7);
	assert_int_equal(pages, 2);
}

/* Who is enrolled under two names is found by either, and never as themselves. */
static void test_identify_stored(void **state)
{
	Biomatch__V1__IdentifySubjectRequest subject = BIOMATCH__V1__IDENTIFY_SUBJECT_REQUEST__INIT;
	Biomatch__V1__IdentifyEncounterRequest encounter =
		BIOMATCH__V1__IDENTIFY_ENCOUNTER_REQUEST__INIT;
	const Biomatch__V1__IdentifySubjectResponse *found;
	const Biomatch__V1__IdentifyEncounterResponse *also;
	char *galleries[] = {TEXT("people"), TEXT("others")};
	struct loopback *l = *state;
	struct exchange x;

	enrol(l, "people", "ada", "1", "ada/01.jpg");
	enrol(l, "people", "bea", "1", "bea/01.jpg");
	enrol(l, "others", "eve", "1", "ada/02.jpg");
	subject.purpose = encounter.purpose = TEXT("register");
	subject.gallery = encounter.gallery = TEXT("people");
	subject.subject_id = encounter.subject_id = TEXT("ada");
	found = ask(l, &x, MATCHING "IdentifySubject", &subject.base,
		    &biomatch__v1__identify_subject_response__descriptor);
	assert_int_equal(found->decision, NO_MATCH);
	assert_int_equal(found->basis->compared, 2);
	exchange_close(&x);
	subject.galleries = encounter.galleries = galleries;
	subject.n_galleries = encounter.n_galleries = 2;
	found = ask(l, &x, MATCHING "IdentifySubject", &subject.base,
		    &biomatch__v1__identify_subject_response__descriptor);
	assert_int_equal(found->decision, MATCH);
	assert_int_equal(found->n_candidates, 1);
	assert_string_equal(found->candidates[0]->subject_id, "eve");
	exchange_close(&x);
	encounter.encounter_id = TEXT("1");
	also = ask(l, &x, MATCHING "IdentifyEncounter", &encounter.base,
		   &biomatch__v1__identify_encounter_response__descriptor);
	assert_int_equal(also->n_candidates, 1);
	exchange_close(&x);
	set_status(l, "i", BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE);
	refuse(l, MATCHING "IdentifyEncounter", &encounter.base, "ENCOUNTER_INACTIVE",
	       "encounter_id");
	refuse(l, MATCHING "IdentifySubject", &subject.base, "NO_REFERENCE", "");
}

/* Pairs of a gallery, and how many pages they came in. */
static size_t find_duplicates(struct loopback *l, const char *gallery, const char *names[][2],
			      size_t max)
{
	Biomatch__V1__FindDuplicatesRequest request = BIOMATCH__V1__FIND_DUPLICATES_REQUEST__INIT;
	const Biomatch__V1__FindDuplicatesResponse *reply;
	char token[32] = "";
	uint64_t searched = 0;
	struct exchange x;
	size_t n = 0;

	request.purpose = TEXT("register");
	request.gallery = TEXT(gallery);
	do {
		request.page_token = token;
		reply = ask(l, &x, MATCHING "FindDuplicates", &request.base,
			    &biomatch__v1__find_duplicates_response__descriptor);
		for (size_t i = 0; i < reply->n_pairs; i++) {
			assert_true(n < max);
			names[n][0] = strdup(reply->pairs[i]->subject_id);
			names[n++][1] = strdup(reply->pairs[i]->duplicate->subject_id);
		}
		searched += reply->searched;
		assert_non_null(reply->receipt);
		if (!*reply->next_page_token)
			assert_int_equal(searched, reply->references);
		strcpy(token, reply->next_page_token);
		exchange_close(&x);
	} while (*token);
	return n;
}

static void test_duplicates(void **state)
{
	Biomatch__V1__FindDuplicatesRequest request = BIOMATCH__V1__FIND_DUPLICATES_REQUEST__INIT;
	const Biomatch__V1__FindDuplicatesResponse *reply;
	struct loopback *l = *state;
	const char *names[4][2];
	struct exchange x;

	enrol(l, "people", "bea", "1", "bea/01.jpg");
	enrol(l, "people", "ada", "1", "ada/01.jpg");
	enrol(l, "people", "ada", "2", "ada/02.jpg");
	enrol(l, "others", "eve", "1", "ada/02.jpg");
	assert_int_equal(find_duplicates(l, "people", names, 4), 0);
	enrol(l, "people", "eve", "1", "bea/01.jpg");
	assert_int_equal(find_duplicates(l, "people", names, 4), 1);
	assert_string_equal(names[0][0], "bea");
	assert_string_equal(names[0][1], "eve");
	free((void *)(uintptr_t)names[0][0]);
	free((void *)(uintptr_t)names[0][1]);
	request.purpose = TEXT("register");
	request.gallery = TEXT("people");
	/* A place among the templates of a model that has ended. */
	request.page_token = TEXT("999.4");
	reply = ask(l, &x, MATCHING "FindDuplicates", &request.base,
		    &biomatch__v1__find_duplicates_response__descriptor);
	assert_int_equal(reply->searched, 4);
	exchange_close(&x);
	request.page_token = TEXT("next");
	refuse(l, MATCHING "FindDuplicates", &request.base, "INVALID_ARGUMENT", "page_token");
	request.purpose = TEXT("clerk");
	request.page_token = TEXT("");
	refuse(l, MATCHING "FindDuplicates", &request.base, "PURPOSE_DENIED", "");
}

/* A template that was read does for a probe, like one of Extract. */
static void test_read_template(void **state)
{
	Biomatch__V1__ReadTemplateRequest read = BIOMATCH__V1__READ_TEMPLATE_REQUEST__INIT;
	Biomatch__V1__VerifyRequest verify_it = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	Biomatch__V1__Probe probe = BIOMATCH__V1__PROBE__INIT;
	const Biomatch__V1__ReadTemplateResponse *template;
	const Biomatch__V1__VerifyResponse *decided;
	struct loopback *l = *state;
	struct exchange x, y;

	enrol(l, "people", "ada", "1", "ada/01.jpg");
	read.purpose = TEXT("register");
	read.gallery = TEXT("people");
	read.subject_id = TEXT("ada");
	read.encounter_id = TEXT("1");
	template = ask(l, &x, ENROLMENT "ReadTemplate", &read.base,
		       &biomatch__v1__read_template_response__descriptor);
	probe.kind_case = BIOMATCH__V1__PROBE__KIND_TEMPLATE;
	probe.template_ = template->template_;
	verify_it.purpose = TEXT("gate");
	verify_it.gallery = TEXT("people");
	verify_it.subject_id = TEXT("ada");
	verify_it.probe = &probe;
	decided = exchange_call(l, &y, MATCHING "Verify", LOOPBACK_LANE, &verify_it.base,
				&biomatch__v1__verify_response__descriptor);
	assert_non_null(decided);
	assert_int_equal(decided->decision, MATCH);
	assert_float_equal(decided->raw->score, 1, 1e-5);
	exchange_close(&y);
	exchange_close(&x);
	read.encounter_id = TEXT("2");
	refuse(l, ENROLMENT "ReadTemplate", &read.base, "ENCOUNTER_UNKNOWN", "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, loopback_teardown)
	const struct CMUnitTest tests[] = {
		TEST(test_update),          TEST(test_status),        TEST(test_move),
		TEST(test_merge),           TEST(test_galleries),     TEST(test_list),
		TEST(test_identify_stored), TEST(test_read_template), TEST(test_duplicates),
	};
#undef TEST

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("register", tests, NULL, NULL);
}
