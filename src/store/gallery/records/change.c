/*
 * Changes as they stand in the change log: what was decided here, so that another
 * store under the same keys comes to the same, without deciding again.
 */
#include "change.h"

#include <stdlib.h>

#include "handle.h"
#include "record.h"
#include "sealing.h"
#include "store/gallery/unowned.h"

struct body_head {
	uint32_t kind, gallery, dim, text_len;
	uint32_t generation;   /* of the key that the gallery is under */
	float recognisability; /* of the encounter */
	int64_t now_ms, captured_ms, expires_ms, enrolment;
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	uint8_t digest[PACK_SHA256_LEN];
	char model[GALLERY_MODEL_MAX];
	char name[GALLERY_NAME_MAX], encounter[GALLERY_ENCOUNTER_MAX];
	char type[GALLERY_TYPE_MAX], site[GALLERY_SITE_MAX];
	/*
	 * Of an encounter that was put or replaced the subject id and its floats as they are
	 * stored, of one that was revised the subject id, of a hold and of its release the matter,
	 * of a kept picture the picture, of a note its name and text, of an item the name and the
	 * content. Behind that, but for pictures, notes and items, the number of the gallery's next
	 * row, and that of its staged templates where a model is staged, so that rows have the same
	 * numbers wherever the log is followed, whatever has been erased in it.
	 */
};

_Static_assert(sizeof(struct body_head) == 440, "no padding in stored structs");
_Static_assert(sizeof(struct body_head) + GALLERY_SUBJECT_MAX + PACK_MAX_DIM * sizeof(float) +
			       GALLERY_IMAGE_MAX <=
		       CHANGES_BODY_MAX,
	       "every change can be logged");
_Static_assert(sizeof(struct body_head) + GALLERY_ITEM_MAX + sizeof(uint32_t) + KEYS_SEAL_OVERHEAD <
		       UNOWNED_LEAST_LEN,
	       "the removal of an item is never taken for its content");
_Static_assert(GALLERY_ENCOUNTER_MAX <= CHANGES_TAG_MAX, "an encounter's id is a change's tag");
_Static_assert(GALLERY_MATTER_MAX <= GALLERY_SUBJECT_MAX, "a body has room for either text");

/*
 * The result has the place of the capture time, which these changes do not use. So a node of an
 * earlier version writes it again as it came, and arrives at the same hash.
 */
static int64_t change_captured_or_result(const struct logged *l)
{
	return l->result && !l->change->replica ? (int64_t)l->result
						: l->change->encounter.captured_ms;
}

static void change_fill_head(const struct logged *l, struct body_head *head)
{
	const struct gallery_change *change = l->change;

	*head = (struct body_head){
		.kind = change->kind,
		.gallery = l->gallery->id,
		.dim = l->gallery->dim,
		.generation = row_generation(l->gallery->next_row),
		.now_ms = change->now_ms,
		.recognisability = change->encounter.recognisability,
		.captured_ms = change_captured_or_result(l),
		.expires_ms = change->encounter.expires_ms,
		.enrolment =
			enrolment_make(change->encounter.enrolled_ms, change->encounter.inactive),
	};
	memcpy(head->digest, l->gallery->digest, sizeof(head->digest));
	memcpy(head->model, l->gallery->model, sizeof(head->model));
	text_store(head->name, change->gallery ? change->gallery : "", GALLERY_NAME_MAX);
	text_store(head->encounter, l->encounter, GALLERY_ENCOUNTER_MAX);
	text_store(head->type, change->encounter.type, GALLERY_TYPE_MAX);
	text_store(head->site, change->encounter.site, GALLERY_SITE_MAX);
	if (l->pseudonym)
		memcpy(head->pseudonym, l->pseudonym, KEYS_PSEUDONYM_LEN);
}

/* A body of its head and what follows it, to be wiped and freed; NULL when memory is out. */
static uint8_t *change_join(struct bytes head, const struct bytes *parts, size_t n,
			    struct bytes *out)
{
	size_t len = head.len;
	uint8_t *body, *end;

	for (size_t i = 0; i < n; i++)
		len += parts[i].len;
	body = malloc(len);
	if (!body)
		return NULL;
	memcpy(body, head.data, head.len);
	end = body + head.len;
	for (size_t i = 0; i < n; end += parts[i].len, i++) {
		if (parts[i].len)
			memcpy(end, parts[i].data, parts[i].len);
	}
	*out = (struct bytes){body, len};
	return body;
}

/* What has a text has an owner, with whom it is erased. */
static const char *change_text(const struct logged *l)
{
	return l->stored || l->change->kind == GALLERY_REVISE ? l->change->subject
							      : l->change->matter;
}

bool change_removes(uint32_t kind)
{
	return kind == GALLERY_DELETE_SUBJECT || kind == GALLERY_DELETE_ENCOUNTER ||
	       kind == GALLERY_EXPIRE || kind == GALLERY_WITHDRAW;
}

bool change_has_template(uint32_t kind)
{
	return kind == GALLERY_PUT || kind == GALLERY_REPLACE || kind == GALLERY_STAGE;
}

static bool change_has_image(uint32_t kind)
{
	return kind == GALLERY_KEEP_IMAGE || kind == GALLERY_NOTE || kind == GALLERY_ITEM ||
	       kind == GALLERY_SET_ID_RULE;
}

/* The tag tells two names with one checksum apart. */
struct record_key change_owner_of_name(struct bytes name)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN] = {0};

	bytes_put_be64(pseudonym, bytes_checksum(name.data, name.len));
	return subject_key(CHANGES_NO_GALLERY, pseudonym);
}

int change_log(const struct gallery_store *store, struct db_txn *txn, const struct logged *l)
{
	const struct gallery_replica *replica = l->change->replica;
	const char *text = change_text(l);
	const uint64_t next_rows[] = {
		replica ? replica->next_row : l->gallery->next_row,
		replica ? replica->next_staged : l->gallery->staged.next_row,
	};
	const size_t n_rows = next_rows[1] ? 2 : next_rows[0] ? 1 : 0;
	const struct bytes rows = {(const uint8_t *)next_rows, n_rows * sizeof(next_rows[0])};
	const struct bytes parts[] = {
		bytes_of_text(text ? text : ""),
		{(const uint8_t *)l->stored, l->stored ? l->gallery->dim * sizeof(float) : 0},
		change_has_image(l->change->kind) ? l->change->image : rows,
	};
	struct changes_new change = {.time_ms = l->change->now_ms,
				     .generation = sealing_generation(store, txn),
				     .is_passed = store->passes_changes};
	struct body_head head;
	struct record_key owner;
	uint8_t *body;
	int error;

	change_fill_head(l, &head);
	head.text_len = (uint32_t)parts[0].len;
	body = change_join((struct bytes){(const uint8_t *)&head, sizeof(head)}, parts, 3,
			   &change.body);
	if (!body)
		return BM_ENOMEM;
	if (l->pseudonym && (parts[0].len || parts[1].len || change_has_image(l->change->kind))) {
		owner = subject_key(l->gallery->id, l->pseudonym);
		change.owner = owner.data;
		change.tag = bytes_of_text(l->encounter);
	} else if (l->is_own_owner) {
		owner = change_owner_of_name(parts[0]);
		change.owner = owner.data;
		change.tag = parts[0];
	}
	error = changes_append(txn, store->keys, &change);
	bytes_discard(body, change.body.len);
	return error;
}

int change_read(struct bytes body, struct parsed *out)
{
	uint64_t next_rows[2] = {0};
	size_t template_len, left;
	struct body_head head;

	if (body.len < sizeof(head))
		return BM_ECORRUPT;
	memcpy(&head, body.data, sizeof(head));
	body = (struct bytes){body.data + sizeof(head), body.len - sizeof(head)};
	template_len = change_has_template(head.kind) ? head.dim * sizeof(float) : 0;
	if (head.dim > PACK_MAX_DIM || head.text_len > GALLERY_SUBJECT_MAX ||
	    body.len < head.text_len + template_len)
		return BM_ECORRUPT;
	left = body.len - head.text_len - template_len;
	if (!change_has_image(head.kind) &&
	    (left > sizeof(next_rows) || left % sizeof(next_rows[0]) != 0))
		return BM_ECORRUPT;
	memcpy(out->text, body.data, head.text_len);
	out->text[head.text_len] = '\0';
	memcpy(out->stored, body.data + head.text_len, template_len);
	text_load(out->name, head.name, GALLERY_NAME_MAX);
	if (!change_has_image(head.kind))
		memcpy(next_rows, body.data + body.len - left, left);
	out->replica = (struct gallery_replica){.gallery = head.gallery,
						.dim = head.dim,
						.generation = head.generation,
						.next_row = next_rows[0],
						.next_staged = next_rows[1],
						.result = (uint64_t)head.captured_ms};
	memcpy(out->replica.pseudonym, head.pseudonym, KEYS_PSEUDONYM_LEN);
	memcpy(out->replica.digest, head.digest, sizeof(head.digest));
	text_load(out->replica.model, head.model, GALLERY_MODEL_MAX);
	out->change = (struct gallery_change){
		.kind = (enum gallery_change_kind)head.kind,
		.gallery = out->name,
		.subject = out->text,
		.encounter = {.captured_ms = head.captured_ms,
			      .expires_ms = head.expires_ms,
			      .enrolled_ms = enrolment_ms(head.enrolment),
			      .inactive = enrolment_is_inactive(head.enrolment),
			      .recognisability = head.recognisability},
		.stored = out->stored,
		.dim = head.dim,
		.now_ms = head.now_ms,
		.replica = &out->replica,
	};
	if (change_has_image(head.kind))
		out->change.image = (struct bytes){body.data + body.len - left, left};
	if (head.kind == GALLERY_HOLD || head.kind == GALLERY_RELEASE || head.kind == GALLERY_ITEM)
		out->change.matter = out->text;
	text_load(out->change.encounter.id, head.encounter, GALLERY_ENCOUNTER_MAX);
	text_load(out->change.encounter.type, head.type, GALLERY_TYPE_MAX);
	text_load(out->change.encounter.site, head.site, GALLERY_SITE_MAX);
	return 0;
}
