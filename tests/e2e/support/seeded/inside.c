/* Starts, watches and stops a daemon inside the test's process. */
#include "inside.h"

#include <fcntl.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "store/changes/changes.h"
#include "store/dump/dump.h"
#include "store/fsck/fsck.h"
#include "store/writer/budget.h"

static void inside_free(struct inside *site)
{
	if (site->conf)
		conf_close(site->conf);
	close(site->log_fd);
	close(site->hurry_fd);
	free(site);
	inside_own = NULL;
}

struct inside *inside_open(const char *config, const char *log, struct inside *peer,
			   char message[INSIDE_TEXT])
{
	struct inside *site = inside_own = calloc(1, sizeof(*site));

	if (!site)
		abort();
	site->peer = peer;
	site->moments_left = -1;
	site->log_fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
	site->hurry_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (site->log_fd < 0 || site->hurry_fd < 0)
		abort();
	if (!conf_open(config, &site->conf, message) &&
	    !daemon_open(site->conf, NULL, &site->daemon, message))
		return site;
	inside_free(site);
	return NULL;
}

void inside_close(struct inside *site)
{
	inside_own = site;
	daemon_close(site->daemon);
	inside_free(site);
}

void inside_tick(struct inside *site)
{
	inside_own = site;
	(void)daemon_tick(site->daemon);
}

void inside_reload(struct inside *site, const char *config)
{
	inside_own = site;
	daemon_set_source(site->daemon, config, site->conf);
	daemon_reload(site->daemon);
	daemon_set_source(site->daemon, NULL, NULL); /* the name is only borrowed */
}

void inside_look(struct inside *site, struct inside_state *out)
{
	struct writer_log_stat log;
	struct service_stat service;
	struct changes_place head;
	struct db_txn txn;

	service_stat(site->daemon->service, &service);
	writer_log_stat(site->daemon->writer, &log);
	if (db_begin_read(site->daemon->db, &txn))
		abort();
	*out = (struct inside_state){changes_head(&txn, &head) ? NAN : (double)head.sequence,
				     service.lag_changes, service.follows, service.records_differ,
				     (double)budget_largest_commit(site->daemon->writer)};
	db_abort(&txn);
	if (!log.is_shared)
		return;
	out->is_connected = log.connected;
	out->lag = log.knows_head ? fdim((double)log.head, (double)log.applied) : NAN;
}

bool inside_is_ready(struct inside *site)
{
	return ops_is_ready(&site->daemon->ops);
}

int inside_metrics(struct inside *site, char *page, size_t size)
{
	FILE *out = fmemopen(page, size, "w");
	bool failed;

	if (!out)
		return -1;
	inside_own = site;
	failed = ops_render_metrics(&site->daemon->ops, out) != 200 || ferror(out);
	return fclose(out) || failed;
}

static void inside_add_line(void *text, const char *line)
{
	const size_t len = strlen(text);

	snprintf((char *)text + len, INSIDE_TEXT - len, "%s\n", line);
}

bool inside_fsck(struct inside *site, char text[INSIDE_TEXT])
{
	struct fsck fsck = {.report = inside_add_line, .ctx = text};
	char hex[2 * DUMP_SHA256_LEN + 1];
	uint8_t digest[DUMP_SHA256_LEN];
	struct changes_place place;
	int error;

	inside_own = site;
	*text = '\0';
	error = fsck_store(site->daemon->store, site->daemon->keys, &fsck);
	if (!error)
		error = fsck.faults ? BM_ECORRUPT
				    : dump_digest(site->daemon->store, digest, &place);
	if (error) {
		inside_add_line(text, bm_error_text(error));
		return false;
	}
	bytes_to_hex(digest, sizeof(digest), hex);
	snprintf(text, INSIDE_TEXT, "change %" PRIu64 ": %s\n", place.sequence, hex);
	return true;
}
