/* Exports of what is held of a subject: who may make them, and what is in them. */
#include "gate.h"

#include <fcntl.h>

#include <openssl/evp.h>
#include <openssl/pem.h>

#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "store/audit/audit.h"
#include "store/audit/search.h"
#include "store/keys/envelope.h"

#define APPROVE "/biomatch.v1.AdminService/ApproveSubjectExport"
#define EXPORT  "/biomatch.v1.AdminService/ExportSubject"
#define OTHER   "biomatch://test/office/admin/2"
#define MINUTE  (INT64_C(60) * 1000)

struct access {
	struct loopback *l;
	uint8_t *key, *other_key;
	size_t key_len, other_key_len;
};

static void write_keys(const struct loopback *l, const char *name)
{
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "X25519");
	char path[128], file[64];
	FILE *out;

	loopback_path(l, name, path);
	out = fopen(path, "wx");
	assert_true(key && out);
	assert_int_equal(PEM_write_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL), 1);
	fclose(out);
	snprintf(file, sizeof(file), "%s.pub", name);
	loopback_path(l, file, path);
	out = fopen(path, "wx");
	assert_non_null(out);
	assert_int_equal(PEM_write_PUBKEY(out, key), 1);
	fclose(out);
	EVP_PKEY_free(key);
}

/* A subject with one encounter, put there without a picture. */
static void put_subject(struct loopback *l, struct db_txn *txn, const char *subject)
{
	struct gallery_change create = {.kind = GALLERY_CREATE, .gallery = "people"};
	struct gallery_change put = {.kind = GALLERY_PUT,
				     .gallery = "people",
				     .subject = subject,
				     .dim = l->pack->dim,
				     .digest = l->pack->digest,
				     .encounter = {.id = "first",
						   .type = "visa",
						   .site = "hall",
						   .captured_ms = 1000,
						   .enrolled_ms = 2000,
						   .expires_ms = GALLERY_NEVER}};
	float *face = calloc(l->pack->dim, sizeof(*face));
	struct gallery_outcome outcome;
	int error;

	assert_non_null(face);
	face[3] = 1;
	put.embedding = face;
	error = gallery_apply(l->store, txn, &create, &outcome);
	assert_true(!error || error == BM_EEXISTS);
	assert_int_equal(gallery_apply(l->store, txn, &put, &outcome), 0);
	free(face);
}

static void put_subjects(struct loopback *l, struct db_txn *txn)
{
	put_subject(l, txn, "ada");
	put_subject(l, txn, "bob");
}

static int setup(void **state)
{
	struct access *a = calloc(1, sizeof(*a));
	char path[128];

	assert_non_null(a);
	assert_int_equal(loopback_setup((void **)&a->l), 0);
	write_keys(a->l, "recipient");
	write_keys(a->l, "other");
	loopback_path(a->l, "recipient.pub", path);
	assert_int_equal(file_read(path, 1024, &a->key, &a->key_len), 0);
	loopback_path(a->l, "other.pub", path);
	assert_int_equal(file_read(path, 1024, &a->other_key, &a->other_key_len), 0);
	write_store(a->l, put_subjects);
	*state = a;
	return 0;
}

static int teardown(void **state)
{
	struct access *a = *state;
	struct loopback *l = a->l;

	clock_shift_wall(0);
	free(a->key);
	free(a->other_key);
	free(a);
	return loopback_teardown((void **)&l);
}

/* Gives the reason of a refusal, "" where it is approved. */
static const char *approve(struct access *a, const char *peer, const char *subject, const char *id)
{
	Biomatch__V1__ApproveSubjectExportRequest request =
		BIOMATCH__V1__APPROVE_SUBJECT_EXPORT_REQUEST__INIT;
	static char reason[64];
	struct exchange x;

	request.purpose = (char *)"office";
	request.request_id = (char *)(uintptr_t)id;
	request.gallery = (char *)"people";
	request.subject_id = (char *)(uintptr_t)subject;
	request.recipient_key = (ProtobufCBinaryData){a->key_len, a->key};
	exchange_call(a->l, &x, APPROVE, peer, &request.base,
		      &biomatch__v1__approve_subject_export_response__descriptor);
	snprintf(reason, sizeof(reason), "%s", x.status == GRPC_OK ? "" : x.reason);
	exchange_close(&x);
	return reason;
}

struct answer {
	struct exchange x;
	const Biomatch__V1__ExportSubjectResponse *response;
};

static const char *export(struct access *a, const char *peer, const char *subject,
			  ProtobufCBinaryData key, struct answer *out)
{
	Biomatch__V1__ExportSubjectRequest request = BIOMATCH__V1__EXPORT_SUBJECT_REQUEST__INIT;

	request.purpose = (char *)"office";
	request.gallery = (char *)"people";
	request.subject_id = (char *)(uintptr_t)subject;
	request.recipient_key = key;
	out->response = exchange_call(a->l, &out->x, EXPORT, peer, &request.base,
				      &biomatch__v1__export_subject_response__descriptor);
	return out->x.status == GRPC_OK ? "" : out->x.reason;
}

static void assert_export(struct access *a, const char *peer, const char *subject,
			  const char *reason)
{
	ProtobufCBinaryData key = {a->key_len, a->key};
	struct answer answer;

	assert_string_equal(export(a, peer, subject, key, &answer), reason);
	if (*reason)
		assert_int_equal(answer.x.status, GRPC_FAILED_PRECONDITION);
	exchange_close(&answer.x);
}

/* One approval by somebody else, of this subject, for this key, not too long ago. */
static void test_four_eyes(void **state)
{
	struct access *a = *state;
	ProtobufCBinaryData other_key = {a->other_key_len, a->other_key};
	struct answer answer;

	assert_export(a, OTHER, "ada", "APPROVAL_MISSING");
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "ada", "one"), "");
	assert_export(a, LOOPBACK_ADMIN, "ada", "APPROVAL_OWN");
	assert_export(a, OTHER, "bob", "APPROVAL_MISSING");
	assert_string_equal(export(a, OTHER, "ada", other_key, &answer), "APPROVAL_MISSING");
	exchange_close(&answer.x);
	assert_export(a, OTHER, "ada", "");
	clock_shift_wall(14 * MINUTE);
	assert_export(a, OTHER, "ada", "");
	clock_shift_wall(15 * MINUTE);
	assert_export(a, OTHER, "ada", "APPROVAL_EXPIRED");
	/* A clock that went back makes no approval of tomorrow good. */
	clock_shift_wall(-60 * MINUTE);
	assert_export(a, OTHER, "ada", "APPROVAL_EXPIRED");
	clock_shift_wall(48 * 60 * MINUTE);
	assert_string_equal(approve(a, OTHER, "bob", "two"), "");
	assert_export(a, OTHER, "ada", "APPROVAL_MISSING");
	assert_export(a, LOOPBACK_ADMIN, "bob", "");
	assert_export(a, OTHER, "bob", "APPROVAL_OWN");
}

static void test_refused(void **state)
{
	struct access *a = *state;
	size_t len = a->key_len;

	assert_string_equal(approve(a, LOOPBACK_LANE, "ada", "lane"), "PURPOSE_DENIED");
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "nobody", "nobody"), "NO_REFERENCE");
	a->key_len = 0;
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "ada", "none"), "FIELD_MISSING");
	a->key_len = len / 2;
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "ada", "half"), "INVALID_ARGUMENT");
	a->key_len = len;
}

/* What the recipient reads. */
static const Biomatch__V1__SubjectExport *open_export(const struct access *a,
						      const struct answer *answer, const char *key,
						      struct arena *arena, int expected)
{
	char sealed[128], opened[128], private[128];
	ProtobufCMessage *message;
	uint8_t *data;
	size_t len;
	int in, out;

	loopback_path(a->l, "sealed", sealed);
	loopback_path(a->l, "opened", opened);
	loopback_path(a->l, key, private);
	unlink(sealed);
	assert_int_equal(file_write_new(sealed, answer->response->sealed.data,
					answer->response->sealed.len, 0600),
			 0);
	in = open(sealed, O_RDONLY);
	out = open(opened, O_RDWR | O_CREAT | O_TRUNC, 0600);
	assert_int_equal(envelope_open(in, out, private), expected);
	close(in);
	close(out);
	if (expected)
		return NULL;
	assert_int_equal(file_read(opened, 1 << 22, &data, &len), 0);
	assert_int_equal(wire_unpack(&biomatch__v1__subject_export__descriptor, arena,
				     (struct bytes){data, len}, &message),
			 0);
	free(data);
	return (const void *)message;
}

static void test_all_that_is_held(void **state)
{
	struct access *a = *state;
	const Biomatch__V1__SubjectExport *held;
	ProtobufCBinaryData key = {a->key_len, a->key};
	struct answer answer;
	struct arena arena;

	arena_init(&arena, 1 << 22);
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "ada", "one"), "");
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "bob", "two"), "");
	assert_export(a, OTHER, "ada", "");
	assert_string_equal(export(a, OTHER, "ada", key, &answer), "");
	assert_int_equal(answer.response->next_entry, 0);
	assert_non_null(answer.response->receipt);
	open_export(a, &answer, "other", &arena, BM_EBACKUP);
	held = open_export(a, &answer, "recipient", &arena, 0);
	assert_string_equal(held->format, "biomatch-subject-1");
	assert_string_equal(held->gallery, "people");
	assert_string_equal(held->subject_id, "ada");
	assert_string_equal(held->approved_by, LOOPBACK_ADMIN);
	assert_string_equal(held->exported_by, OTHER);
	assert_string_equal(held->model, a->l->pack->model);
	assert_int_equal(held->dimension, a->l->pack->dim);
	assert_int_equal(held->n_encounters, 1);
	assert_string_equal(held->encounters[0]->encounter_id, "first");
	assert_string_equal(held->encounters[0]->encounter_type, "visa");
	assert_string_equal(held->encounters[0]->site, "hall");
	/* The approval of this subject and the export before, and nothing of the other's. */
	assert_int_equal(held->n_audit_entries, 2);
	for (size_t i = 0; i < 2; i++) {
		static const char *const operations[] = {APPROVE, EXPORT};
		static const char *const peers[] = {LOOPBACK_ADMIN, OTHER};
		const Biomatch__V1__AuditEntry *entry;
		ProtobufCMessage *message;

		assert_int_equal(wire_unpack(&biomatch__v1__audit_entry__descriptor, &arena,
					     (struct bytes){held->audit_entries[i].data,
							    held->audit_entries[i].len},
					     &message),
				 0);
		entry = (const void *)message;
		assert_string_equal(entry->operation, operations[i] + 1);
		assert_string_equal(entry->endpoint, peers[i]);
		assert_string_equal(entry->outcome, "DONE");
		assert_int_equal(entry->subject.len, held->pseudonym.len);
		assert_memory_equal(entry->subject.data, held->pseudonym.data, 32);
		assert_int_equal(entry->n_inputs, 1);
	}
	exchange_close(&answer.x);
	arena_deinit(&arena);
}

/* Pictures and audit entries that fill a response each. */
enum { MANY = 150, LONG = 20000, LARGE = 2000000 };
static ProtobufCBinaryData pseudonym;

static void put_much(struct loopback *l, struct db_txn *txn)
{
	static const size_t sizes[] = {(1 << 20) - 1, LARGE};
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	uint8_t *picture = calloc(1, LARGE);
	float *face = calloc(l->pack->dim, sizeof(*face));
	char *text = calloc(1, LONG + 1);
	struct gallery_outcome outcome;
	struct audit_receipt receipt;

	assert_true(picture && face && text);
	face[3] = 1;
	for (size_t i = 0; i < 2; i++) {
		struct gallery_change change = {.kind = GALLERY_PUT,
						.gallery = "people",
						.subject = "ada",
						.dim = l->pack->dim,
						.digest = l->pack->digest,
						.embedding = face,
						.encounter = {.expires_ms = GALLERY_NEVER}};

		assert_int_equal(gallery_apply(l->store, txn, &change, &outcome), 0);
		change.kind = GALLERY_KEEP_IMAGE;
		strcpy(change.encounter.id, outcome.encounter);
		change.image = (struct bytes){picture, sizes[i]};
		assert_int_equal(gallery_apply(l->store, txn, &change, &outcome), 0);
	}
	memset(text, 'x', LONG);
	entry.operation = text;
	entry.subject = pseudonym;
	for (int i = 0; i < MANY; i++)
		assert_int_equal(audit_append(txn, &entry, &receipt), 0);
	free(picture);
	free(face);
	free(text);
}

/* However much is held, each response can be taken by a client, and together they have it all. */
static void test_much_is_held(void **state)
{
	Biomatch__V1__ExportSubjectRequest request = BIOMATCH__V1__EXPORT_SUBJECT_REQUEST__INIT;
	const Biomatch__V1__ExportSubjectResponse *response;
	struct access *a = *state;
	ProtobufCBinaryData key = {a->key_len, a->key};
	size_t images = 0, entries = 0, parts = 0;
	char first_image[64] = "";
	struct answer answer;
	struct arena arena;

	arena_init(&arena, 64 << 20);
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "ada", "one"), "");
	assert_string_equal(export(a, OTHER, "ada", key, &answer), "");
	pseudonym = open_export(a, &answer, "recipient", &arena, 0)->pseudonym;
	exchange_close(&answer.x);
	write_store(a->l, put_much);
	request.purpose = (char *)"office";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"ada";
	request.recipient_key = key;
	do {
		const Biomatch__V1__SubjectExport *held;

		response = answer.response =
			exchange_call(a->l, &answer.x, EXPORT, OTHER, &request.base,
				      &biomatch__v1__export_subject_response__descriptor);
		assert_int_equal(answer.x.status, GRPC_OK);
		assert_in_range(protobuf_c_message_get_packed_size(&response->base), 1, 4 << 20);
		held = open_export(a, &answer, "recipient", &arena, 0);
		images += held->n_images;
		entries += held->n_audit_entries;
		request.first_entry = response->next_entry;
		snprintf(first_image, sizeof(first_image), "%s", response->next_image);
		request.first_image = first_image;
		exchange_close(&answer.x);
		assert_in_range(++parts, 1, 9);
	} while (request.first_entry || *first_image);
	assert_int_equal(images, 2);
	/* With the approval, and each export before the last one. */
	assert_in_range(entries, MANY + 2, MANY + 1 + parts);
	arena_deinit(&arena);
}

/* Makes a short log as costly to search as a long one that has no index yet. */
static _Atomic uint64_t most_looks = UINT64_MAX;
__typeof__(audit_search) __real_audit_search, __wrap_audit_search;

int __wrap_audit_search(struct db_txn *txn, struct audit_search *search)
{
	if (search->max_looks > most_looks)
		search->max_looks = most_looks;
	return __real_audit_search(txn, search);
}

static void put_others(struct loopback *l, struct db_txn *txn)
{
	const Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct audit_receipt receipt;

	(void)l;
	for (int i = 0; i < MANY; i++)
		assert_int_equal(audit_append(txn, &entry, &receipt), 0);
}

/* A client that pages gets all entries, and one that does not gets an error instead of some. */
static void test_a_long_search_is_paged_or_refused(void **state)
{
	Biomatch__V1__ExportSubjectRequest request = BIOMATCH__V1__EXPORT_SUBJECT_REQUEST__INIT;
	const Biomatch__V1__ExportSubjectResponse *response;
	struct access *a = *state;
	ProtobufCBinaryData key = {a->key_len, a->key};
	size_t whole, entries = 0, calls = 0, empty = 0;
	struct answer answer;
	struct arena arena;

	arena_init(&arena, 64 << 20);
	write_store(a->l, put_others);
	assert_string_equal(approve(a, LOOPBACK_ADMIN, "ada", "one"), "");
	assert_string_equal(export(a, OTHER, "ada", key, &answer), "");
	whole = open_export(a, &answer, "recipient", &arena, 0)->n_audit_entries;
	exchange_close(&answer.x);
	most_looks = 40;
	assert_string_equal(export(a, OTHER, "ada", key, &answer), "AUDIT_INDEXING");
	exchange_close(&answer.x);
	request.purpose = (char *)"office";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"ada";
	request.recipient_key = key;
	request.paged = true;
	do {
		response = answer.response =
			exchange_call(a->l, &answer.x, EXPORT, OTHER, &request.base,
				      &biomatch__v1__export_subject_response__descriptor);
		assert_int_equal(answer.x.status, GRPC_OK);
		if (response->sealed.len)
			entries += open_export(a, &answer, "recipient", &arena, 0)->n_audit_entries;
		empty += !response->sealed.len;
		request.first_entry = response->next_entry;
		exchange_close(&answer.x);
		assert_in_range(++calls, 1, 9);
	} while (request.first_entry);
	most_looks = UINT64_MAX;
	assert_true(empty > 0);
	/* With the first export, and each call before the last one. */
	assert_int_equal(entries, whole + calls);
	arena_deinit(&arena);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_four_eyes, setup, teardown),
		cmocka_unit_test_setup_teardown(test_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(test_all_that_is_held, setup, teardown),
		cmocka_unit_test_setup_teardown(test_much_is_held, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_long_search_is_paged_or_refused, setup,
						teardown),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("access", tests, NULL, NULL);
}
