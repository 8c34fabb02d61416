/* The nodes as an operator sees them at each: where they are, and whether they serve. */
#include "base/clock.h"
#include "log_thread.h"

void writer_log_stat(const struct writer *writer, struct writer_log_stat *out)
{
	const struct log_thread *sharing = writer->sharing;

	*out = (struct writer_log_stat){.is_shared = sharing != NULL};
	if (!sharing)
		return;
	out->connected = atomic_load(&sharing->connected);
	out->knows_head = atomic_load(&sharing->knows_head);
	out->diverged = atomic_load(&sharing->fault) || atomic_load(&sharing->is_ahead);
	out->overdue_ms = sharedlog_overdue_ms(sharing->log);
	out->due_step = sharedlog_due_step(sharing->log);
	out->applied = writer_position(sharing->writer);
	out->head = atomic_load(&sharing->head_sequence);
	out->audit = atomic_load(&sharing->audit_sequence);
	out->age_ms = writer_contact(writer).age_ms;
}

int log_thread_place(struct log_thread *sharing, struct changes_place *out)
{
	struct db_txn txn;
	int error = db_begin_read(sharing->writer->db, &txn);

	if (error)
		return error;
	error = changes_head(&txn, out);
	db_abort(&txn);
	return error;
}

void writer_set_ready(struct writer *writer, bool is_ready)
{
	if (writer->sharing)
		atomic_store(&writer->sharing->ready, is_ready);
}

void log_thread_describe(struct log_thread *sharing)
{
	struct writer_log_stat stat;

	writer_log_stat(sharing->writer, &stat);
	sharedlog_describe(sharing->log,
			   &(struct sharedlog_description){
				   .is_ready = atomic_load(&sharing->ready),
				   .is_last = sharing->is_last,
				   .age_ms = stat.age_ms,
				   .audit_end = atomic_load(&sharing->writer->audited),
			   });
}

void log_thread_note_nodes(struct log_thread *sharing, const struct sharedlog_view *view)
{
	pthread_mutex_lock(&sharing->lock);
	memcpy(sharing->nodes, view->nodes, view->n_nodes * sizeof(view->nodes[0]));
	sharing->n_nodes = view->n_nodes;
	sharing->nodes_ns = clock_monotonic_ns();
	pthread_mutex_unlock(&sharing->lock);
}

/* Also where the log cannot be reached. */
static void nodes_see_own(const struct log_thread *sharing, struct sharedlog_node *node)
{
	uint64_t audited = atomic_load(&sharing->writer->audited);
	struct writer_log_stat stat;

	writer_log_stat(sharing->writer, &stat);
	node->is_ready = atomic_load(&sharing->ready);
	node->applied = stat.applied;
	node->audit_waiting = audited > stat.audit ? audited - stat.audit : 0;
	node->age_ms = stat.age_ms;
	node->silent_ms = 0;
}

size_t writer_nodes(struct writer *writer, struct sharedlog_node *out)
{
	struct log_thread *sharing = writer->sharing;
	int64_t since_ms;
	size_t n;

	if (!sharing)
		return 0;
	pthread_mutex_lock(&sharing->lock);
	n = sharing->n_nodes;
	memcpy(out, sharing->nodes, n * sizeof(*out));
	since_ms = (clock_monotonic_ns() - sharing->nodes_ns) / CLOCK_NS_PER_MS;
	pthread_mutex_unlock(&sharing->lock);
	for (size_t i = 0; i < n; i++) {
		out[i].age_ms += since_ms;
		out[i].silent_ms += since_ms;
		if (out[i].is_own)
			nodes_see_own(sharing, &out[i]);
	}
	return n;
}
