#include "cut.h"

#include "base/clock.h"
#include "handle.h"

int cut_look(struct sharedlog *log, uint64_t sequence, const uint8_t hash[CHANGES_HASH_LEN],
	     int64_t deadline_ns, struct cut_view *out)
{
	static const char command[] =
		"SELECT base_sequence, "
		"(SELECT at_ms FROM biomatch.entry WHERE sequence = base_sequence + 1), "
		"($1::bigint >= base_sequence AND $2::bytea IN (base_hash, "
		"(SELECT hash FROM biomatch.entry WHERE sequence = $1::bigint)))::int, "
		"(to_regproc('biomatch.cut') IS NOT NULL)::int FROM biomatch.head";
	struct pg_params params = {0};
	PGresult *found;
	int error;

	pg_add_int(&params, sequence);
	pg_add_bytes(&params, (struct bytes){hash, CHANGES_HASH_LEN});
	error = side_query(log, command, &params, deadline_ns, &found);
	if (!error && !PQntuples(found))
		error = BM_ELOG;
	if (!error)
		*out = (struct cut_view){.base = pg_int(found, 0, 0),
					 .first_ms = (int64_t)pg_int(found, 0, 1),
					 .has_place = pg_int(found, 0, 2),
					 .can_cut = pg_int(found, 0, 3)};
	PQclear(found);
	return error;
}

int cut_step(struct sharedlog *log, uint64_t upto, uint64_t keep_ms, int64_t deadline_ns)
{
	struct pg_params params = {0};
	int error;

	pg_add_int(&params, upto);
	pg_add_int(&params, keep_ms);
	pg_add_int(&params, (uint64_t)clock_earliest_ms());
	error = side_query(log, "SELECT biomatch.move_base($1::bigint, $2::bigint, $3::bigint)",
			   &params, deadline_ns, NULL);
	return error ?: side_query(log, "SELECT biomatch.cut()", NULL, deadline_ns, NULL);
}

void cut_note_dated_copy(struct sharedlog *log, uint64_t number)
{
	log->dated_copy = number;
}
