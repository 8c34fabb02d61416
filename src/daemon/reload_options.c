/* The part of a reload that reads the configuration. Only a few options apply without a restart. */
#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/memstream.h"
#include "base/stamp.h"
#include "candidate.h"
#include "store/db/db.h"
#include "store/writer/writer.h"

void daemon_set_source(struct daemon *daemon, const char *config, const struct conf *given)
{
	daemon->source.path = config;
	daemon->source.given = given;
}

/*
 * `auto` may come out smaller than at the start, because the daemon's own map now takes up
 * addresses. A restart would not change the map then, so the option must not wait for one.
 */
static int options_open(const struct daemon *daemon, const char *config, struct conf **out,
			char message[CONF_MESSAGE_LEN])
{
	const int error = conf_open(config, out, message);

	if (!error && (*out)->has_auto_map && daemon->conf->has_auto_map)
		(*out)->store.map_size = MAX((*out)->store.map_size, daemon->source.map_size);
	return error;
}

static bool options_are_applied(const struct conf_option *option)
{
	return option->offset == offsetof(struct conf, log.level) ||
	       option->offset == offsetof(struct conf, store.map_size) ||
	       option->offset == offsetof(struct conf, store.postgresql.max_age) ||
	       option->offset == offsetof(struct conf, follow.max_age);
}

static bool options_need_restart(const struct daemon *daemon, const struct conf_option *option,
				 const struct conf *next)
{
	/* The map only grows while the daemon runs. */
	if (option->offset == offsetof(struct conf, store.map_size))
		return next->store.map_size < daemon->source.map_size;
	return !options_are_applied(option) && conf_differs(option, daemon->source.given, next);
}

static void options_publish(struct daemon *daemon, const struct conf *next)
{
	for (size_t i = 0; conf_rows[i].section; i++) {
		assert(i < OPS_OPTIONS);
		atomic_store(&daemon->ops.needs_restart[i],
			     options_need_restart(daemon, &conf_rows[i], next));
	}
}

void daemon_watch_configuration(struct daemon *daemon)
{
	const uint64_t stamp = stamp_of_path(daemon->source.path);
	char message[CONF_MESSAGE_LEN];
	struct conf *conf;

	if (stamp == daemon->source.stamp)
		return;
	daemon->source.stamp = stamp;
	/* A reload and the doctor report a file that cannot be read. */
	if (options_open(daemon, daemon->source.path, &conf, message))
		return;
	options_publish(daemon, conf);
	conf_close(conf);
}

/* Returns a line for each option that waits, or for each that changes now; NULL without memory. */
static char *options_list(const struct daemon *daemon, const struct conf *next, bool waiting)
{
	const struct conf *in_force = daemon->source.applied ?: daemon->conf;
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);

	if (!out)
		return NULL;
	for (const struct conf_option *o = conf_rows; o->section; o++) {
		if (options_need_restart(daemon, o, next) != waiting)
			continue;
		if (waiting)
			fprintf(out, "%s.%s\n", o->section, o->key);
		else if (options_are_applied(o) && conf_differs(o, in_force, next))
			fprintf(out, "%s.%s changes without a restart\n", o->section, o->key);
	}
	if (!fclose(out))
		return text;
	free(text);
	return NULL;
}

static int options_grow_map(struct daemon *daemon, uint64_t bytes)
{
	const int error = db_grow(daemon->db, bytes);

	if (error) {
		log_error("map_size_refused", "reason=%s", bm_error_reason(error));
		return error;
	}
	log_notice("map_size_taken", "bytes=%llu", (unsigned long long)bytes);
	daemon->source.map_size = MAX(daemon->source.map_size, bytes);
	return 0;
}

int reload_load_options(const struct daemon *daemon, struct candidate *candidate,
			struct service_reloaded *out)
{
	const int error = options_open(daemon, daemon->source.path, &candidate->conf, out->message);

	if (error)
		return error;
	out->review = options_list(daemon, candidate->conf, false);
	out->needs_restart = options_list(daemon, candidate->conf, true);
	return out->review && out->needs_restart ? 0 : BM_ENOMEM;
}

int reload_commit_options(struct daemon *daemon, struct candidate *candidate, int verdict,
			  struct service_reloaded *out)
{
	struct conf *conf = candidate->conf;
	char name[POLICY_LINE_LEN];

	if (verdict) {
		log_error("configuration_refused", "message=%s",
			  *out->message ? out->message : bm_error_text(verdict));
		return verdict;
	}
	log_set_level(conf->log.level);
	writer_set_max_age(daemon->writer,
			   daemon->log ? conf->store.postgresql.max_age : conf->follow.max_age);
	for (const char *at = out->needs_restart; *at;) {
		policy_review_line(&at, name);
		log_warning("option_needs_restart", "option=%s", name);
	}
	options_publish(daemon, conf);
	candidate->conf = daemon->source.applied;
	daemon->source.applied = conf;
	return options_grow_map(daemon, conf->store.map_size);
}
