/* The only reader of a row of biomatch.node. */
#include <stdio.h>

#include "handle.h"

struct sharedlog_node node_of_row(const struct sharedlog *log, const PGresult *rows, int i, int at)
{
	const uint64_t audited = pg_int(rows, i, at + 5);
	const struct bytes hash = pg_bytes(rows, i, at + 7);
	struct sharedlog_node node = {.id = pg_int(rows, i, at),
				      .is_ready = pg_int(rows, i, at + 3),
				      .applied = pg_int(rows, i, at + 4),
				      .has_stopped = audited > INT64_MAX,
				      .last = pg_int(rows, i, at + 6),
				      .age_ms = (int64_t)pg_int(rows, i, at + 8),
				      .silent_ms = (int64_t)pg_int(rows, i, at + 9),
				      .seen_us = (int64_t)pg_int(rows, i, at + 10)};

	snprintf(node.name, sizeof(node.name), "%s", PQgetvalue(rows, i, at + 1));
	snprintf(node.version, sizeof(node.version), "%s", PQgetvalue(rows, i, at + 2));
	node.is_own = !strcmp(PQgetvalue(rows, i, at + 1), log->options.node);
	node.is_retired = !strcmp(node.version, NODE_RETIRED);
	node.written = node.has_stopped ? ~audited : audited;
	node.audit_waiting = !node.has_stopped && audited > node.last ? audited - node.last : 0;
	if (hash.len == sizeof(node.hash))
		memcpy(node.hash, hash.data, hash.len);
	return node;
}
