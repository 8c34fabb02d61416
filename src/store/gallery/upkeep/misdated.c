#include "store/gallery/misdated.h"

#include "base/steady.h"
#include "store/gallery/records/subjects.h"

/* One step reads this number of subjects. */
#define MISDATED_STEP 8192

/* Both the camera's clock and that of the enrolling node may have been a little ahead. */
int64_t gallery_misdated_after_ms(void)
{
	return clock_latest_ms() + 2 * STEADY_SLACK_MS;
}

uint64_t gallery_count_misdated(const struct gallery_store *store)
{
	return store->misdated.count;
}

static void misdated_count_subject(struct db_txn *txn, const struct db_each *each,
				   struct gallery_misdated *round)
{
	struct subject subject;

	if (each->key.len != sizeof(uint32_t) + KEYS_PSEUDONYM_LEN ||
	    db_record_check(each->value, 0) ||
	    subject_read(txn, bytes_get_be32(each->key.data), each->key.data + sizeof(uint32_t),
			 &subject))
		return;
	for (uint16_t i = 0; i < subject.n; i++)
		round->found += capture_ms(subject.encounters[i].capture) > round->limit_ms;
}

static void misdated_count_some(struct db_txn *txn, struct gallery_misdated *round)
{
	struct db_each each;
	bool more;

	db_each_open(txn, DB_SUBJECTS, (struct bytes){round->next.data, round->next.len}, 0, &each);
	for (unsigned i = 0; (more = db_each_next(&each)) && i < MISDATED_STEP; i++)
		misdated_count_subject(txn, &each, round);
	round->next.len = more ? each.key.len : 0;
	if (more)
		memcpy(round->next.data, each.key.data, each.key.len);
	db_each_close(&each);
	if (more)
		return;
	round->count = round->found;
	round->due_ns = round->found ? 0 : clock_monotonic_ns() + CLOCK_DAY_S * CLOCK_NS_PER_SEC;
	round->found = 0;
}

static int misdated_step(struct job_step *step)
{
	struct gallery_store *store = step->ctx;
	struct gallery_misdated *round = &store->misdated;
	const int64_t limit_ms = gallery_misdated_after_ms();
	struct db_txn txn;
	int error;

	if (limit_ms < round->limit_ms - STEADY_SLACK_MS) {
		round->next.len = 0;
		round->found = 0;
		round->due_ns = 0;
	}
	round->limit_ms = limit_ms;
	if (clock_monotonic_ns() < round->due_ns)
		return 0;
	error = db_begin_read(store->db, &txn);
	if (error)
		return error;
	misdated_count_some(&txn, round);
	db_abort(&txn);
	/* The patrol reports damage. */
	return txn.error == BM_ECORRUPT ? 0 : txn.error;
}

const struct job gallery_misdated_job = {
	.name = "misdated", .place = JOB_THREAD, .step = misdated_step};
