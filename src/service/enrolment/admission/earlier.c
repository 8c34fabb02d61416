/* What the referrals and the earlier cases of a subject mean for a write. */
#include "checks.h"
#include "service/matching/decide/remembered.h"
#include "service/matching/standing/blocking.h"
#include "service/matching/standing/standing.h"

struct earlier_digest {
	const struct keys *keys;
	uint8_t *value;
	int error;
};

static struct earlier_digest earlier_begin(struct service_call *call, ProtobufCBinaryData *out)
{
	*out = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, call_alloc(call, KEYS_PSEUDONYM_LEN)};
	return (struct earlier_digest){call->service->options.keys, out->data,
				       out->data ? 0 : BM_ENOMEM};
}

static void earlier_add(struct earlier_digest *digest, const void *data, size_t len)
{
	uint8_t before[KEYS_PSEUDONYM_LEN];
	const struct bytes parts[] = {{before, sizeof(before)}, {data, len}};

	if (digest->error)
		return;
	memcpy(before, digest->value, sizeof(before));
	digest->error = keys_pseudonym(digest->keys, KEYS_REQUEST, parts, 2, digest->value);
}

static void earlier_add_text(struct earlier_digest *digest, const char *text)
{
	earlier_add(digest, text, strlen(text));
}

static void earlier_add_pictures(struct earlier_digest *digest, const struct probe *probe)
{
	const struct probe *pictures = NULL;
	const size_t n = probe ? probe_pictures(probe, &pictures) : 0;

	for (size_t i = 0; i < n; i++) {
		if (pictures[i].hash)
			earlier_add(digest, pictures[i].hash, AUDIT_HASH_LEN);
	}
}

/*
 * Computes the digest of the face and its subject. Stored cases have this digest, so its form must
 * not change. A stored face is identified by its time of enrolment, which changes with its picture.
 */
static int earlier_digest_face(struct service_call *call, struct admission *write)
{
	struct earlier_digest digest = earlier_begin(call, &write->face);

	earlier_add_text(&digest, write->subject);
	earlier_add_pictures(&digest, write->probe);
	if (!write->probe)
		earlier_add_text(&digest, write->source);
	for (size_t i = 0; !write->probe && i < write->from.n; i++) {
		const struct gallery_encounter *e = &write->from.encounters[i];

		if (!further_is_written(write, e))
			continue;
		earlier_add_text(&digest, e->id);
		earlier_add(&digest, &e->enrolled_ms, sizeof(e->enrolled_ms));
	}
	return digest.error;
}

int earlier_make_digests(struct service_call *call)
{
	struct admission *write = call->admission;
	struct earlier_digest digest;

	if (write->asked.len)
		return 0;
	digest = earlier_begin(call, &write->asked);
	earlier_add_text(&digest, write->method);
	earlier_add_text(&digest, write->source ?: "");
	earlier_add_text(&digest, write->encounter.id);
	earlier_add_pictures(&digest, write->probe);
	return digest.error ?: earlier_digest_face(call, write);
}

bool earlier_is_about(const struct admission *write, const struct admission_target *target,
		      const Biomatch__V1__Case *message)
{
	return case_same_digest(message->face, write->face) &&
	       !strcmp(message->gallery, target->gallery);
}

/* Returns whether the register is still as the verdict has left it. */
static bool earlier_is_in_place(const struct admission *write,
				const struct admission_target *target,
				const Biomatch__V1__Case *message)
{
	const char *id = message->write->encounter_id;
	const struct gallery_encounter *stored = gallery_faces_find(&target->has, id);

	if (write->kind == WRITE_KIND(MERGE))
		return !write->from.n && target->has.n;
	if (!write->probe)
		return stored && !gallery_faces_find(&write->from, id);
	return stored && stored->enrolled_ms == case_ms(message->write->applied_at);
}

Biomatch__V1__Case *earlier_applied(const struct admission *write,
				    const struct admission_target *target)
{
	for (const struct history *h = target->history; h; h = h->next) {
		Biomatch__V1__Case *c = h->message;

		if (c->write && c->write->state == WRITE_STATE(APPLIED) && case_allows(c) &&
		    (case_same_digest(c->write->digest, write->asked) ||
		     (write->kind == WRITE_KIND(ENROL) &&
		      (!strcmp(c->write->encounter_id, write->encounter.id) ||
		       case_same_digest(c->face, write->face)))) &&
		    !strcmp(c->gallery, target->gallery) && earlier_is_in_place(write, target, c))
			return c;
	}
	return NULL;
}

static bool earlier_still_refuses(const struct admission_target *target,
				  const Biomatch__V1__Case *message)
{
	const struct block *block = target->blocks;

	while (block && block->cause != message)
		block = block->next;
	return case_refuses(message) && block;
}

Biomatch__V1__Case *earlier_unsettled(const struct admission *write,
				      const struct admission_target *target, unsigned matters,
				      bool is_resent)
{
	for (const struct history *h = target->history; h; h = h->next) {
		Biomatch__V1__Case *c = h->message;

		if (matters >> case_matter(c) & 1 && earlier_is_about(write, target, c) &&
		    (case_waits(c->state) || (is_resent && c->state == CASE_STATE(EXPIRED)) ||
		     earlier_still_refuses(target, c)))
			return c;
	}
	return NULL;
}

/*
 * A counter may call Verify before Enrol. The verdict on that Verify also allows the write, unless
 * the write needs a second officer and that case had none.
 */
static bool earlier_has_verified(const struct admission *write, const Biomatch__V1__Case *message)
{
	return case_matter(message) == CASE_OF_GATE &&
	       !strcmp(message->opened_for, write->purpose->name) &&
	       (message->needs_second_officer ||
		!(write->purpose->cases.second_officer & 1u << POLICY_CASE_FACES_DIFFER));
}

int earlier_allowing(struct service_call *call, struct db_txn *txn,
		     const struct admission_target *target, Biomatch__V1__Case **out)
{
	const struct admission *write = call->admission;
	int error = 0;

	*out = NULL;
	for (const struct history *h = target->history; !error && h; h = h->next) {
		Biomatch__V1__Case *c = h->message;
		enum remembered_likeness likeness = REMEMBERED_UNKNOWN;

		if (!case_allows(c) || (*out && case_latest_ms(c) <= case_latest_ms(*out)))
			continue;
		if (earlier_has_verified(write, c))
			error = remembered_compare(call, txn, REMEMBERED_CASE_PREFIX, c->case_id,
						   write->probe, REMEMBERED_ADMITS, &likeness);
		if (likeness == REMEMBERED_SAME ||
		    (case_matter(c) == CASE_OF_FACE && earlier_is_about(write, target, c)))
			*out = c;
	}
	return error;
}

int earlier_refusing(struct service_call *call, struct db_txn *txn,
		     const struct admission_target *target, bool any_picture,
		     Biomatch__V1__Case **out)
{
	const struct admission *write = call->admission;
	int error = 0;

	*out = NULL;
	for (const struct block *b = target->blocks; !error && !*out && b; b = b->next) {
		Biomatch__V1__Case *c = b->cause;
		const bool is_at_gates = b->stops == STOPS(FACE_AT_GATES);
		enum remembered_likeness likeness = REMEMBERED_UNKNOWN;

		if (b->stops == STOPS(WRITES) || !c)
			continue;
		if ((any_picture || is_at_gates) && !c->is_application)
			error = remembered_compare(
				call, txn,
				is_at_gates ? REFUSED_TEMPLATE_PREFIX : REMEMBERED_CASE_PREFIX,
				c->case_id, write->probe, REMEMBERED_REFUSES, &likeness);
		if (likeness == REMEMBERED_SAME || case_same_digest(c->face, write->face))
			*out = c;
	}
	return error;
}

/*
 * Duplicates in the same gallery are left to doubles.c, except undecided ones if that check will
 * not run.
 */
static bool earlier_is_blocked(const struct block *block, const struct gallery_faces *faces,
			       bool is_unsearched, int64_t after_ms)
{
	for (; block; block = block->next) {
		if (blocking_is_of_duplicate(block, faces->gallery) &&
		    (block->cause->decided_at || !(is_unsearched || further_has_reference(faces))))
			continue;
		if (block->stops == STOPS(WRITES) && block->since_ms > after_ms)
			return true;
	}
	return false;
}

static int earlier_check_source(struct service_call *call, struct db_txn *txn, int64_t after_ms)
{
	const struct admission *write = call->admission;
	struct history *history;
	struct block *blocks;
	const int error =
		blocking_read(call, txn, write->gallery, write->source, &history, &blocks);

	if (!error && earlier_is_blocked(blocks, &write->from, true, after_ms))
		return BM_EEARLIER;
	return error ?: standing_check(call, txn, write->gallery, write->source, after_ms);
}

int earlier_check_standing(struct service_call *call, struct db_txn *txn,
			   const struct admission_target *target, int64_t after_ms)
{
	const struct admission *write = call->admission;
	const bool is_moved = write->kind == WRITE_KIND(MOVE) || write->kind == WRITE_KIND(MERGE);
	int error;

	if (earlier_is_blocked(target->blocks, &target->has, is_moved, after_ms))
		return BM_EEARLIER;
	error = standing_check(call, txn, target->gallery, write->subject, after_ms);
	if (error || !write->source || write->kind == WRITE_KIND(UPDATE))
		return error;
	return earlier_check_source(call, txn, after_ms);
}
