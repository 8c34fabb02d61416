/* Decides whether two officers are one person (officer.h). */
#include <ctype.h>
#include <endian.h>
#include <inttypes.h>
#include <stdio.h>

#include "officer.h"

#define LIKENESS_ISSUER "https://"
#define LIKENESS_DOUBT                                                                             \
	"they may be one person, as they have no staff ids to compare; give both one "             \
	"(officers.id_field, officers.oidc.id_claim), or let both use the same way to sign in"

enum likeness { LIKENESS_SAME, LIKENESS_OTHER, LIKENESS_UNSURE };
/* Approvals store these numbers. */
enum likeness_method { LIKENESS_BY_NAME, LIKENESS_BY_CERTIFICATE, LIKENESS_BY_PROVIDER };

/* Checksums of an officer's texts. An id that is missing is 0. */
struct likeness_person {
	uint64_t name, id;
	struct __attribute__((packed)) likeness_tail {
		uint8_t method;
		uint64_t staff_id;
		uint32_t words; /* of the name, in any order */
	} tail;
};

static bool likeness_is_letter(char c)
{
	return !isascii((uint8_t)c) || isalnum((uint8_t)c);
}

static uint64_t likeness_sum_letters(const char *text, size_t len)
{
	uint8_t plain[OFFICER_TEXT_MAX] = {0};
	size_t n = 0;

	for (size_t i = 0; i < len && n < sizeof(plain); i++) {
		if (likeness_is_letter(text[i]))
			plain[n++] = (uint8_t)tolower((uint8_t)text[i]);
	}
	return bytes_checksum(plain, n);
}

static uint32_t likeness_sum_words(const char *name)
{
	uint32_t sum = 0;

	while (*name) {
		size_t len = 0;

		while (likeness_is_letter(name[len]))
			len++;
		if (len)
			sum += (uint32_t)likeness_sum_letters(name, len);
		name += len ? len : 1;
	}
	return sum;
}

bool officer_same_name(const char *one, const char *other)
{
	return likeness_sum_letters(one, strlen(one)) == likeness_sum_letters(other, strlen(other));
}

static struct likeness_person likeness_of(const char *name, const char *id, size_t id_len,
					  const char *staff_id)
{
	const bool has_issuer = !strncmp(id, LIKENESS_ISSUER, strlen(LIKENESS_ISSUER));
	struct likeness_person person = {.name = likeness_sum_letters(name, strlen(name))};

	person.tail.words = likeness_sum_words(name);
	if (id_len) {
		person.id = bytes_checksum(id, id_len);
		person.tail.method = has_issuer ? LIKENESS_BY_PROVIDER : LIKENESS_BY_CERTIFICATE;
	}
	if (*staff_id)
		person.tail.staff_id = bytes_checksum(staff_id, strlen(staff_id));
	return person;
}

static struct likeness_person likeness_of_officer(const Biomatch__V1__Officer *officer)
{
	return likeness_of(officer->name, officer->id, strlen(officer->id), officer->staff_id);
}

static bool likeness_is_strict(const struct service_call *call)
{
	return call->purpose && call->purpose->authenticates_officers;
}

/*
 * An account is one person. A serial number says nothing: a person may have several, and two CAs
 * may use the same. So certificates without a staff id have only the name to go by.
 */
static enum likeness likeness_compare(const struct service_call *call,
				      const struct likeness_person *other)
{
	const struct likeness_person own = likeness_of_officer(call->request.officer);
	const bool same_method = own.tail.method == other->tail.method;
	const bool are_accounts = same_method && own.tail.method == LIKENESS_BY_PROVIDER;

	if (are_accounts && own.id == other->id)
		return LIKENESS_SAME;
	if (own.tail.staff_id && other->tail.staff_id)
		return own.tail.staff_id == other->tail.staff_id ? LIKENESS_SAME : LIKENESS_OTHER;
	if (are_accounts)
		return LIKENESS_OTHER;
	if (own.name == other->name)
		return LIKENESS_SAME;
	if (likeness_is_strict(call) && (own.tail.words == other->tail.words ||
					 (!same_method && other->tail.method != LIKENESS_BY_NAME)))
		return LIKENESS_UNSURE;
	return LIKENESS_OTHER;
}

/* Neither id can contain a control character, so a tab separates them. */
char *officer_key(struct service_call *call)
{
	const Biomatch__V1__Officer *officer = call->request.officer;
	const size_t room = strlen(officer->id) + strlen(officer->staff_id) + 2;
	char *key = call_alloc(call, room);

	if (key)
		snprintf(key, room, "%s%s%s", officer->id, *officer->staff_id ? "\t" : "",
			 officer->staff_id);
	return key;
}

static enum likeness likeness_compare_key(const struct service_call *call, const char *name,
					  const char *key)
{
	const size_t len = strcspn(key, "\t");
	const struct likeness_person other =
		likeness_of(name, key, len, key[len] ? key + len + 1 : "");

	return call->request.officer ? likeness_compare(call, &other) : LIKENESS_UNSURE;
}

bool officer_is(const struct service_call *call, const char *name, const char *key)
{
	return likeness_compare_key(call, name, key) == LIKENESS_SAME;
}

bool officer_is_other(const struct service_call *call, const char *name, const char *key)
{
	return likeness_compare_key(call, name, key) == LIKENESS_OTHER;
}

static int likeness_check(struct service_call *call, enum likeness likeness, int refusal)
{
	if (likeness == LIKENESS_OTHER)
		return 0;
	return call_fail(call, refusal, NULL, likeness == LIKENESS_UNSURE ? LIKENESS_DOUBT : NULL);
}

int officer_check_other(struct service_call *call, const char *name, const char *key, int refusal)
{
	return likeness_check(call, likeness_compare_key(call, name, key), refusal);
}

/* The tail follows the text's NUL. Notes that were stored without one have only the text. */
size_t officer_name_approver(const struct service_call *call, char out[OFFICER_APPROVER_LEN])
{
	struct likeness_person person;
	size_t len;

	if (!call->request.officer) {
		snprintf(out, OFFICER_APPROVER_LEN, "%s", call->client.uri);
		return strlen(out);
	}
	person = likeness_of_officer(call->request.officer);
	snprintf(out, OFFICER_APPROVER_LEN - sizeof(person.tail), "%s %016" PRIx64 "%016" PRIx64,
		 call->client.uri, person.name, person.id);
	len = strlen(out) + 1;
	memcpy(out + len, &person.tail, sizeof(person.tail));
	return len + sizeof(person.tail);
}

/* Returns false if the note names no officer. The store fills a note up with zeros. */
static bool likeness_read_approver(char note[GALLERY_NOTE_MAX], struct likeness_person *out)
{
	const size_t len = strlen(note) + 1;
	char *text = strchr(note, ' ');
	uint64_t sums[2];

	if (!text)
		return false;
	*text++ = '\0';
	if (bytes_from_hex(text, (uint8_t *)sums, sizeof(sums)))
		return false;
	*out = (struct likeness_person){.name = be64toh(sums[0]), .id = be64toh(sums[1])};
	if (len + sizeof(out->tail) <= GALLERY_NOTE_MAX)
		memcpy(&out->tail, note + len, sizeof(out->tail));
	return true;
}

bool officer_is_approver(struct service_call *call, char approver[GALLERY_NOTE_MAX])
{
	struct likeness_person person;
	const bool is_named = likeness_read_approver(approver, &person);

	if (!strcmp(approver, call->client.uri))
		return true;
	if (is_named && call->request.officer)
		return likeness_check(call, likeness_compare(call, &person), BM_EAPPROVALOWN) != 0;
	if (!likeness_is_strict(call))
		return false;
	call_fail(call, BM_EAPPROVALOWN, NULL,
		  "this purpose needs two named officers; let one approve it under this purpose");
	return true;
}

char *officer_copy_lower(struct service_call *call, const char *text)
{
	char *copy = arena_strndup(&call->arena, text, strlen(text));

	for (char *c = copy; c && *c; c++)
		*c = (char)tolower((uint8_t)*c);
	return copy;
}
