/* Fills the audit log of bench/nation, without a daemon. */
#include "nation.h"

#include <stdlib.h>

#include "base/clock.h"
#include "store/audit/audit.h"
#include "store/audit/index.h"

void nation_log_crossing(const struct nation_store *o, struct db_txn *txn, uint64_t travellers)
{
	static char gallery[] = "arrivals", *galleries[] = {gallery};
	uint64_t traveller = (uint64_t)lrand48() % travellers;
	uint8_t hash[AUDIT_HASH_LEN];
	ProtobufCBinaryData input = {sizeof(hash), hash};
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	Biomatch__V1__AuditScore score = BIOMATCH__V1__AUDIT_SCORE__INIT, *scores[] = {&score};
	struct audit_receipt receipt;

	must(audit_hash((struct bytes){(const uint8_t *)&traveller, sizeof(traveller)}, hash),
	     "hash");
	time.seconds = clock_wall_ms() / 1000;
	entry.time = &time;
	entry.endpoint = (char *)(uintptr_t) "biomatch://hongkong/lo-wu/echannel-departure/17";
	entry.purpose = (char *)(uintptr_t) "departure";
	entry.operation = (char *)(uintptr_t) "biomatch.v1.MatchingService/Verify";
	entry.policy_version = (char *)(uintptr_t) "hongkong-1";
	entry.outcome = (char *)(uintptr_t) "MATCH";
	entry.model = (char *)(uintptr_t)o->pack->model;
	entry.calibration_id = (char *)(uintptr_t)o->pack->calibration_id;
	entry.target_rate = 0.0005;
	entry.threshold = 0.4f;
	entry.compared = 1;
	entry.galleries = galleries;
	entry.inputs = &input;
	entry.scores = scores;
	entry.n_galleries = entry.n_inputs = entry.n_scores = 1;
	entry.subject = score.subject = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, hash};
	score.gallery = gallery;
	score.score = 0.7f;
	must(audit_append(txn, &entry, &receipt), "entry");
}

void nation_log(uint64_t n, uint64_t travellers)
{
	struct nation_store o = nation_store_open();
	struct db_txn txn;

	while (n) {
		must(db_begin_write(o.db, &txn), "begin");
		for (size_t i = 0; n && i < NATION_IN_ONE_TXN; i++, n--)
			nation_log_crossing(&o, &txn, travellers);
		for (bool more = true; more;)
			must(audit_index_step(&txn, &more), "index");
		must(db_commit(&txn), "commit");
	}
	nation_store_close(&o);
}
