#include "backlog.h"

#include "log_thread.h"
#include "round.h"

/* A write can wait for ten commits, and a busy node makes fewer entries between two beats. */
#define BACKLOG_SHORT (UINT64_C(10) * ROUND_MAX_AUDIT)
/* Gates must soon come back to this node if the other one is lost. */
#define BACKLOG_SILENT_MS (INT64_C(3) * BEAT_MS)

bool backlog_delays_writes(const struct writer *writer)
{
	return writer->sharing &&
	       atomic_load(&writer->audited) >
		       atomic_load(&writer->sharing->audit_sequence) + BACKLOG_SHORT;
}

bool backlog_leaves_calls_to_others(struct writer *writer)
{
	struct sharedlog_node nodes[SHAREDLOG_MAX_NODES];
	const size_t n = backlog_delays_writes(writer) ? writer_nodes(writer, nodes) : 0;

	for (size_t i = 0; i < n; i++) {
		if (!nodes[i].is_own && nodes[i].is_ready &&
		    nodes[i].silent_ms < BACKLOG_SILENT_MS &&
		    nodes[i].audit_waiting <= BACKLOG_SHORT)
			return true;
	}
	return false;
}
