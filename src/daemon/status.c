#include "status.h"

#include <math.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memstream.h"
#include "ops.h"
#include "roll_pages.h"
#include "store/sharedlog/sharedlog.h"
#include "store/writer/writer.h"
#include "watch/alerts/alerts.h"

#define READ_EVERY_S 15
/* A page that is opened several times need not read the metrics each time. */
#define FRESH_MS 1500

struct status {
	const struct ops *ops;
	struct alerts *alerts;
	pthread_mutex_t reading; /* held while the metrics are read, of read_ms */
	int64_t read_ms;         /* when the newest reading was taken */
	pthread_mutex_t lock;    /* of what follows; never held for long */
	pthread_cond_t ending;
	bool ends;
	pthread_t thread;
};

static int status_read(struct status *status)
{
	struct reading reading;
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);
	int error;

	if (!out)
		return BM_ENOMEM;
	(void)ops_render_metrics((void *)(uintptr_t)status->ops, out);
	if (fclose(out)) {
		free(text);
		return BM_ENOMEM;
	}
	error = reading_parse(text, &reading);
	if (error)
		return error;
	status->read_ms = reading.at_ms;
	error = alerts_take(status->alerts, &reading);
	reading_deinit(&reading);
	return error;
}

static void status_refresh(struct status *status)
{
	int error = 0;

	pthread_mutex_lock(&status->reading);
	if (llabs(clock_wall_ms() - status->read_ms) >= FRESH_MS)
		error = status_read(status);
	pthread_mutex_unlock(&status->reading);
	if (error)
		log_warning("status_not_read", "reason=%s", bm_error_reason(error));
}

static void *status_run(void *arg)
{
	struct status *status = arg;
	struct timespec until;
	bool ends;

	do {
		status_refresh(status);
		clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_sec += READ_EVERY_S;
		pthread_mutex_lock(&status->lock);
		while (!status->ends &&
		       !pthread_cond_timedwait(&status->ending, &status->lock, &until))
			;
		ends = status->ends;
		pthread_mutex_unlock(&status->lock);
	} while (!ends);
	return NULL;
}

int status_open(const struct ops *ops, struct status **out)
{
	struct status *status = calloc(1, sizeof(*status));
	pthread_condattr_t monotonic;
	int error = status ? alerts_open(&status->alerts) : BM_ENOMEM;

	if (error) {
		free(status);
		return error;
	}
	status->ops = ops;
	pthread_mutex_init(&status->reading, NULL);
	pthread_mutex_init(&status->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&status->ending, &monotonic);
	pthread_condattr_destroy(&monotonic);
	if (pthread_create(&status->thread, NULL, status_run, status)) {
		alerts_close(status->alerts);
		free(status);
		return BM_ENOMEM;
	}
	*out = status;
	return 0;
}

void status_close(struct status *status)
{
	pthread_mutex_lock(&status->lock);
	status->ends = true;
	pthread_cond_signal(&status->ending);
	pthread_mutex_unlock(&status->lock);
	pthread_join(status->thread, NULL);
	alerts_close(status->alerts);
	pthread_cond_destroy(&status->ending);
	pthread_mutex_destroy(&status->lock);
	pthread_mutex_destroy(&status->reading);
	free(status);
}

static void status_put_text(FILE *out, const char *name, const char *text)
{
	fprintf(out, "\"%s\":\"", name);
	for (; *text; text++) {
		if ((unsigned char)*text < ' ')
			fprintf(out, "\\u%04x", (unsigned)*text);
		else
			fprintf(out, *text == '"' || *text == '\\' ? "\\%c" : "%c", *text);
	}
	fputs("\",", out);
}

static void status_put_number(FILE *out, const char *name, double value)
{
	if (isnan(value))
		fprintf(out, ",\"%s\":null", name);
	else
		fprintf(out, ",\"%s\":%.6g", name, value);
}

static void status_put_identity(const struct status *status, FILE *out)
{
	static const char *const roles[] = {WRITER_ROLES};
	char host[256] = "", time_text[32];
	time_t now = (time_t)(clock_wall_ms() / 1000);
	struct service_policy policy;
	struct tm utc;

	service_policy(status->ops->service, &policy);
	(void)gethostname(host, sizeof(host) - 1);
	strftime(time_text, sizeof(time_text), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &utc));
	status_put_text(out, "host", host);
	status_put_text(out, "deployment", policy.deployment);
	status_put_text(out, "role", roles[writer_role(status->ops->writer)]);
	status_put_text(out, "policy", policy.version);
	status_put_text(out, "time", time_text);
}

/* The verdict: the alerts name the cause of every reason for which the daemon is not ready. */
static void status_put_verdict(const struct status *status, FILE *out)
{
	struct alert *list = calloc(ALERTS_MAX, sizeof(*list));
	const char *reasons[OPS_REASONS];
	size_t n_reasons = ops_not_ready(status->ops, reasons);
	size_t n = list ? alerts_list(status->alerts, reasons, n_reasons, list) : 0;

	ops_write_ready(status->ops, reasons, n_reasons, out);
	fputs(",\"alerts\":[", out);
	for (size_t i = 0; i < n; i++) {
		/* What an alert is about is escaped already. */
		fprintf(out,
			"%s{\"alert\":\"%s\",\"severity\":\"%s\",\"since\":%lld,\"about\":\"%s\","
			"\"summary\":\"%s\"}",
			i ? "," : "", list[i].name, list[i].critical ? "critical" : "warning",
			(long long)list[i].since_ms / 1000, list[i].about, list[i].summary);
	}
	fputs("]", out);
	free(list);
}

static void status_put_span(FILE *out, const struct alerts_span *span)
{
	fprintf(out, "{\"end\":%lld", (long long)span->end_ms / 1000);
	status_put_number(out, "seconds", span->seconds);
	status_put_number(out, "answered", span->answered);
	status_put_number(out, "refused", span->refused);
	status_put_number(out, "failed", span->failed);
	status_put_number(out, "p50", span->p50);
	status_put_number(out, "p99", span->p99);
	fputs("}", out);
}

static void status_put_hour(struct alerts *alerts, FILE *out)
{
	struct alerts_span whole, spans[ALERTS_SPANS];
	size_t n = alerts_hour(alerts, &whole, spans);

	fputs(",\"hour\":", out);
	status_put_span(out, &whole);
	fputs(",\"spans\":[", out);
	for (size_t i = 0; i < n; i++) {
		fputs(i ? "," : "", out);
		status_put_span(out, &spans[i]);
	}
	fputs("]", out);
}

/* Signs of life come every second. */
#define NODE_BEHIND_MS 5000
#define NODE_SILENT_MS 10000

static const char *status_node_state(const struct sharedlog_node *node)
{
	return node->silent_ms >= NODE_SILENT_MS ? "silent"
	       : !node->is_ready                 ? "not ready"
	       : node->age_ms >= NODE_BEHIND_MS  ? "behind"
						 : "serving";
}

/* Only where daemons share a log. */
static void status_put_nodes(struct writer *writer, FILE *out)
{
	struct sharedlog_node *nodes = calloc(SHAREDLOG_MAX_NODES, sizeof(*nodes));
	struct writer_log_stat log;
	size_t n = nodes ? writer_nodes(writer, nodes) : 0;

	writer_log_stat(writer, &log);
	if (log.is_shared)
		fputs(",\"nodes\":[", out);
	for (size_t i = 0; i < n; i++) {
		const struct sharedlog_node *node = &nodes[i];

		fputs(i ? ",{" : "{", out);
		status_put_text(out, "name", node->name);
		status_put_text(out, "version", node->version);
		status_put_text(out, "state", status_node_state(node));
		fprintf(out, "\"here\":%s,\"position\":%llu,\"lag\":%llu,\"audit_waiting\":%llu",
			node->is_own ? "true" : "false", (unsigned long long)node->applied,
			(unsigned long long)(log.head > node->applied ? log.head - node->applied
								      : 0),
			(unsigned long long)node->audit_waiting);
		status_put_number(out, "age", (double)node->age_ms / 1000);
		fputs("}", out);
	}
	if (log.is_shared)
		fputs("]", out);
	free(nodes);
}

int status_render(void *ops, FILE *out)
{
	struct status *status = ((const struct ops *)ops)->status;

	status_refresh(status);
	fputs("{", out);
	status_put_identity(status, out);
	status_put_verdict(status, out);
	status_put_hour(status->alerts, out);
	status_put_nodes(status->ops->writer, out);
	fputs(",\"estate\":", out);
	roll_write_summary(status->ops, out);
	fputs("}\n", out);
	return 200;
}
