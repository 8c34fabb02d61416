#include "store/gallery/kinds.h"

#include <stdio.h>

#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"

/* A cell that is empty or missing names no value, so the row does not compile. */
#define CELLS(owners_, erasure_, expiry_, merge_, move_, hold_, export_, dump_, digest_, model_)   \
	.owners = OWNERS_##owners_, .erasure = LOSS_##erasure_, .expiry = LOSS_##expiry_,          \
	.merge = MERGE_##merge_, .move = LOSS_##move_, .hold = HOLD_##hold_,                       \
	.export = EXPORT_##export_, .dump = DUMP_##dump_, .digest = DIGEST_##digest_,              \
	.model = MODEL_##model_
/* The text is for docs/data.md. `make generated` fails unless every table of db.h has a row. */
#define RECORD(text, tables, ...)                                                                  \
	{                                                                                          \
		CELLS(__VA_ARGS__)                                                                 \
	}
#define ITEM(text, pattern_, message_, field, ...)                                                 \
	{                                                                                          \
		.pattern = (pattern_), .message = (message_), .export_field = (field),             \
		CELLS(__VA_ARGS__)                                                                 \
	}
#define MESSAGE(name) (&biomatch__v1__##name##__descriptor)

_Static_assert(DB_TABLES == 18, "a new table of the store needs a row here");

/* clang-format off */
static const struct kind kinds[] = {
	/*     owners     erasure         expiry          merge    move            hold   export   dump      digest model */
	RECORD("gallery", "DB_GALLERIES",
	       GALLERY,   STAYS,          STAYS,          STAYS,   STAYS,          KEEPS, NO,      YES,      YES,   STAYS),
	RECORD("subject's id", "DB_SUBJECTS",
	       PERSON,    WITH_LAST,      WITH_LAST,      ENDS,    WITH_LAST,      KEEPS, OTHER,   YES,      YES,   STAYS),
	RECORD("encounter", "DB_SUBJECTS DB_EXPIRY",
	       PERSON,    WITH_ENCOUNTER, WITH_ENCOUNTER, FOLLOWS, FOLLOWS,        KEEPS, OTHER,   YES,      YES,   STAYS),
	RECORD("template", "DB_TAIL DB_SEGMENTS",
	       ENCOUNTER, WITH_ENCOUNTER, WITH_ENCOUNTER, FOLLOWS, FOLLOWS,        KEEPS, NO,      YES,      YES,   OWN),
	RECORD("staged template", "DB_TAIL DB_SEGMENTS",
	       ENCOUNTER, WITH_ENCOUNTER, WITH_ENCOUNTER, FOLLOWS, FOLLOWS,        KEEPS, NO,      NO,       NO,    OWN),
	RECORD("kept picture", "DB_IMAGES",
	       ENCOUNTER, WITH_ENCOUNTER, WITH_ENCOUNTER, FOLLOWS, FOLLOWS,        KEEPS, OTHER,   YES,      YES,   STAYS),
	RECORD("legal hold", "DB_HOLDS",
	       PERSON,    STAYS,          STAYS,          FOLLOWS, FOLLOWS,        KEEPS, NO,      YES,      YES,   STAYS),
	RECORD("mark of expiry", "DB_SUBJECTS DB_EXPIRY",
	       PERSON,    STAYS,          BEGINS,         STAYS,   STAYS,          NONE,  NO,      NO,       NO,    STAYS),
	ITEM("mark of expiry, if the subject stays", "expired/" KIND_TIME, NULL, NULL,
	       GALLERY,   STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("mark of an erasure, merge or move", "erased/", NULL, NULL,
	       GALLERY,   STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("note that a dump has brought no marks", KIND_UNMARKED KIND_GALLERY, NULL, NULL,
	       GALLERY,   STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("open case", "case/", MESSAGE(case), "cases",
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          KEEPS, MESSAGE, YES,      YES,   STAYS),
	ITEM("decided case", "case-decided/", MESSAGE(case), "cases",
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          KEEPS, MESSAGE, YES,      YES,   STAYS),
	ITEM("case's picture", "case-image/", NULL, NULL,
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          KEEPS, NO,      YES,      YES,   STAYS),
	ITEM("early end of a case", "case-end/", NULL, NULL,
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          KEEPS, NO,      OPTIONAL, YES,   STAYS),
	ITEM("standing referral", "referral/", MESSAGE(standing_referral), "referrals",
	       PERSON,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          NONE,  MESSAGE, YES,      YES,   STAYS),
	/* The first pattern that fits counts, so these four come before "case-face/". */
	ITEM("blocked id, refused face", "case-face/blocked/", MESSAGE(standing_referral), "referrals",
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          NONE,  MESSAGE, OPTIONAL, YES,   STAYS),
	ITEM("blocked id, refused face", "case-face/refused/", MESSAGE(standing_referral), "referrals",
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          NONE,  MESSAGE, OPTIONAL, YES,   STAYS),
	ITEM("note that a case has written its referrals", "case-face/noted/", NULL, NULL,
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          NONE,  NO,      OPTIONAL, YES,   STAYS),
	ITEM("link from a barred id to the first id", "case-face/barred-for/", MESSAGE(standing_referral), NULL,
	       PEOPLE,    WITH_LAST,      WITH_ALL,       FOLLOWS, WITH_ALL,       NONE,  NO,      OPTIONAL, YES,   STAYS),
	ITEM("case's template and waiting write", "case-face/", NULL, NULL,
	       PEOPLE,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          NONE,  NO,      OPTIONAL, YES,   OWN),
	ITEM("id of a confirmed duplicate", "barred/", MESSAGE(standing_referral), "referrals",
	       PERSON,    WITH_LAST,      STAYS,          STAYS,   STAYS,          NONE,  MESSAGE, OPTIONAL, YES,   STAYS),
	ITEM("reserved id", "reserved/" KIND_TIME "/" KIND_SUBJECT, MESSAGE(standing_referral), "referrals",
	       PEOPLE,    WITH_LAST,      WITH_ALL,       FOLLOWS, STAYS,          NONE,  MESSAGE, OPTIONAL, YES,   STAYS),
	ITEM("face refused at gates", "refused-at-gates/", MESSAGE(standing_referral), "referrals",
	       PERSON,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          NONE,  MESSAGE, OPTIONAL, YES,   STAYS),
	ITEM("template between Compare and Enrol", "matched/", NULL, NULL,
	       UNNAMED,   STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   OWN),
	ITEM("look-alikes", "look-alikes/" KIND_PAIR, MESSAGE(look_alikes), "look_alikes",
	       PEOPLE,    WITH_LAST,      WITH_ALL,       FOLLOWS, WITH_ALL,       NONE,  MESSAGE, IF_NAMED, YES,   STAYS),
	ITEM("two ids of one person", "linked-ids/" KIND_PAIR, MESSAGE(linked_ids), "linked_ids",
	       PEOPLE,    WITH_LAST,      WITH_ALL,       FOLLOWS, WITH_ALL,       NONE,  MESSAGE, OPTIONAL, YES,   STAYS),
	ITEM("near miss of a search for duplicates", "near-miss/" KIND_PAIR, MESSAGE(case), NULL,
	       PEOPLE,    WITH_LAST,      WITH_ALL,       FOLLOWS, WITH_ALL,       NONE,  NO,      OPTIONAL, YES,   STAYS),
	ITEM("renewal", "renewal/" KIND_GALLERY "/" KIND_SUBJECT, MESSAGE(renewal), "renewal",
	       PERSON,    WITH_ENCOUNTER, WITH_ENCOUNTER, FOLLOWS, WITH_ENCOUNTER, NONE,  MESSAGE, YES,      YES,   STAYS),
	ITEM("place on a list", "expected-on/" KIND_LIST "/" KIND_SUBJECT, NULL, NULL,
	       PERSON,    WITH_LAST,      STAYS,          FOLLOWS, STAYS,          NONE,  OTHER,   IF_NAMED, YES,   STAYS),
	ITEM("list", KIND_LIST_PREFIX KIND_GALLERY "/" KIND_LIST, MESSAGE(expected_list), NULL,
	       GALLERY,   STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      YES,      YES,   STAYS),
	ITEM("list", "expected-end/" KIND_TIME "/" KIND_GALLERY "/" KIND_LIST, NULL, NULL,
	       GALLERY,   STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      YES,      YES,   STAYS),
	ITEM("calibration", "calibration/", NULL, NULL,
	       GALLERY,   STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   OWN),
	ITEM("proposed cut-over", "model-cut-over", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   ENDS),
	ITEM("policy versions", "policies", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("policy versions", "policy/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("camera finding", "camera/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("liveness threshold", "liveness/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      YES,      YES,   STAYS),
	ITEM("ended sign-in", "sign-out/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      YES,      YES,   STAYS),
	ITEM("ended sign-in", "sign-in-ended/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      YES,      YES,   STAYS),
	ITEM("revocation list", "crl/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      YES,      YES,   STAYS),
	ITEM("machine's certificate", "certificate/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("order to prune a node's audit log", "audit-pruned/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	ITEM("endpoint's liveness scores", "liveness-scores/", NULL, NULL,
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       YES,   STAYS),
	RECORD("suspicion that waits for the log", "DB_META",
	       PERSON,    WITH_LAST,      WITH_LAST,      FOLLOWS, WITH_LAST,      NONE,  NO,      NO,       NO,    STAYS),
	RECORD("monthly counts", "DB_RATES",
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       NO,    OWN),
	RECORD("export approvals, the store's state", "DB_META",
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  NO,      NO,       NO,    STAYS),
	RECORD("logged change, remembered reply", "DB_CHANGES DB_CHANGE_OWNERS DB_REQUESTS DB_REQUEST_AGE DB_REQUEST_OWNERS",
	       PERSON,    WITH_ENCOUNTER, WITH_ENCOUNTER, ENDS,    WITH_ENCOUNTER, NONE,  NO,      NO,       NO,    STAYS),
	RECORD("audit entry", "DB_AUDIT DB_AUDIT_INDEX",
	       NOBODY,    STAYS,          STAYS,          STAYS,   STAYS,          NONE,  OTHER,   NO,       NO,    STAYS),
};
/* clang-format on */

const struct kind *kind_next(const struct kind *kind)
{
	for (kind = kind ? kind + 1 : kinds; kind < kinds + sizeof(kinds) / sizeof(*kinds);
	     kind++) {
		if (kind->pattern)
			return kind;
	}
	return NULL;
}

static size_t kind_prefix_len(const struct kind *kind)
{
	return strcspn(kind->pattern, "GLSPT");
}

void kind_prefix(const struct kind *kind, char out[GALLERY_ITEM_MAX + 1])
{
	const size_t len = kind_prefix_len(kind);

	memcpy(out, kind->pattern, len);
	out[len] = '\0';
}

const struct kind *kind_of(struct bytes name)
{
	const struct kind *kind = NULL;

	while ((kind = kind_next(kind))) {
		if (name.len >= strlen(kind->pattern) &&
		    !memcmp(name.data, kind->pattern, kind_prefix_len(kind)))
			break;
	}
	return kind;
}

char *kind_part(const struct kind *kind, char *name, const char *part)
{
	const char *found = strstr(kind->pattern, part);

	return found ? name + (found - kind->pattern) : NULL;
}

static void kind_write_part(char *to, const uint8_t *from, size_t digits)
{
	char hex[GALLERY_ITEM_MAX + 1];

	if (!to)
		return;
	bytes_to_hex(from, digits / 2, hex);
	memcpy(to, hex, digits);
}

void kind_name_pair(const uint8_t *one, const uint8_t *other, char *part)
{
	const bool swap = memcmp(one, other, REQUESTS_OWNER_LEN) > 0;
	const size_t half = strlen(KIND_PAIR) / 2;

	kind_write_part(part, (swap ? other : one) + sizeof(uint32_t), half);
	kind_write_part(part + half, (swap ? one : other) + sizeof(uint32_t), half);
}

int kind_name_owners(const struct kind *kind, const uint8_t *owners, size_t n, char *name)
{
	char *pair = kind_part(kind, name, KIND_PAIR);

	if (pair ? n != 2 : !n)
		return BM_EINVAL;
	if (pair)
		kind_name_pair(owners, owners + REQUESTS_OWNER_LEN, pair);
	kind_write_part(kind_part(kind, name, KIND_GALLERY), owners, strlen(KIND_GALLERY));
	kind_write_part(kind_part(kind, name, KIND_SUBJECT), owners + sizeof(uint32_t),
			strlen(KIND_SUBJECT));
	return 0;
}

void kind_name_unmarked(uint32_t gallery, char out[GALLERY_ITEM_MAX + 1])
{
	snprintf(out, GALLERY_ITEM_MAX + 1, KIND_UNMARKED "%08x", gallery);
}

int kind_name_list(const struct keys *keys, const uint8_t gallery[REQUESTS_OWNER_LEN],
		   const char *list, char out[sizeof(KIND_LIST)])
{
	const struct bytes parts[] = {bytes_of_text(KIND_LIST_PREFIX),
				      {gallery, REQUESTS_OWNER_LEN},
				      bytes_of_text(list)};
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int error = keys_pseudonym(keys, KEYS_ITEM, parts, 3, pseudonym);

	if (!error)
		bytes_to_hex(pseudonym, strlen(KIND_LIST) / 2, out);
	return error;
}

/* Where a message has a field's value, or the number of its values. */
static void *kind_field(ProtobufCMessage *message, const char *name, bool count)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);

	return field ? (char *)message + (count ? field->quantifier_offset : field->offset) : NULL;
}

struct kind_ids kind_ids(ProtobufCMessage *message)
{
	char ***others = kind_field(message, "candidates", false);

	return (struct kind_ids){
		.subject = kind_field(message, "subject_id", false),
		.encounter = kind_field(message, "encounter_id", false),
		.others = others ? *others : NULL,
		.n_others = kind_field(message, "candidates", true),
	};
}
