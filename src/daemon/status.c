#include "status.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/conf/conf.h"
#include "base/log.h"
#include "base/memstream.h"
#include "base/ticker.h"
#include "base/utc.h"
#include "calendar.h"
#include "ops.h"
#include "roll_pages.h"
#include "service/cluster.h"
#include "store/sharedlog/sharedlog.h"
#include "store/writer/trouble.h"
#include "store/writer/writer.h"
#include "traffic_pages.h"
#include "watch/alerts/alerts.h"

#define READ_EVERY_MS 15000
/* A page that is opened several times need not read the metrics each time. */
#define FRESH_MS 1500
/* So many readings are kept, at least so far apart, for the last minute of the live page's details.
 */
#define EARLIER_READINGS 7
#define EARLIER_APART_MS 10000
#define EARLIER_MS       60000

struct status {
	const struct ops *ops;
	struct alerts *alerts;
	pthread_mutex_t reading; /* held while the metrics are read, and for the two times */
	int64_t read_ms, read_uptime_ms; /* when the newest reading was taken */
	atomic_bool has_people;          /* in a gallery, at that time */
	struct {
		char *text;
		int64_t uptime_ms;
	} earlier[EARLIER_READINGS]; /* newest first; under the same lock */
	struct ticker ticker;
};

/* Keeps the metrics as /live has them. Without memory, the page's minute is only shorter. */
static void status_keep(struct status *status, const char *metrics)
{
	const int64_t uptime_ms = reading_uptime_ms();
	char *text = NULL;
	size_t len;
	FILE *out;

	if (status->earlier[0].text && uptime_ms - status->earlier[0].uptime_ms < EARLIER_APART_MS)
		return;
	out = memstream_open(&text, &len);
	if (!out)
		return;
	fputs(metrics, out);
	service_write_other_figures(status->ops->service, out);
	if (fclose(out))
		return;
	free(status->earlier[EARLIER_READINGS - 1].text);
	memmove(status->earlier + 1, status->earlier,
		(EARLIER_READINGS - 1) * sizeof(*status->earlier));
	status->earlier[0].text = text;
	status->earlier[0].uptime_ms = uptime_ms;
}

static int status_read(struct status *status)
{
	struct reading reading;
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);
	bool is_whole;
	int error;

	if (!out)
		return BM_ENOMEM;
	is_whole = ops_render_metrics((void *)(uintptr_t)status->ops, out) == 200;
	if (fclose(out) || !is_whole) {
		free(text);
		return BM_ENOMEM;
	}
	status_keep(status, text);
	error = reading_parse(text, &reading);
	if (error)
		return error;
	status->read_ms = reading.at_ms;
	status->read_uptime_ms = reading.uptime_ms;
	status->has_people = reading_sum(&reading, "biomatch_gallery_subjects", NULL) > 0;
	error = alerts_take(status->alerts, &reading);
	reading_deinit(&reading);
	return error;
}

static void status_refresh(void *ctx)
{
	struct status *status = ctx;
	int error = 0;

	pthread_mutex_lock(&status->reading);
	/* After a leap, the last reading's dates do not fit the page's time. */
	if (reading_uptime_ms() - status->read_uptime_ms >= FRESH_MS ||
	    llabs(clock_wall_ms() - status->read_ms) >= FRESH_MS)
		error = status_read(status);
	pthread_mutex_unlock(&status->reading);
	if (error)
		log_warning("status_not_read", "reason=%s", bm_error_reason(error));
}

int status_open(const struct ops *ops, struct status **out)
{
	struct status *status = calloc(1, sizeof(*status));
	int error = status ? alerts_open(&status->alerts) : BM_ENOMEM;

	if (error) {
		free(status);
		return error;
	}
	status->ops = ops;
	pthread_mutex_init(&status->reading, NULL);
	status->ticker = (struct ticker){
		.name = "status", .pause_ms = READ_EVERY_MS, .tick = status_refresh, .ctx = status};
	if (ticker_start(&status->ticker)) {
		status_close(status);
		return BM_ENOMEM;
	}
	*out = status;
	return 0;
}

void status_close(struct status *status)
{
	ticker_stop(&status->ticker);
	alerts_close(status->alerts);
	for (size_t i = 0; i < EARLIER_READINGS; i++)
		free(status->earlier[i].text);
	pthread_mutex_destroy(&status->reading);
	free(status);
}

static json_t *status_identity(const struct status *status)
{
	static const char *const roles[] = {WRITER_ROLES};
	char host[256] = "", now[UTC_SIZE];
	struct service_policy policy;

	service_policy(status->ops->service, &policy);
	(void)gethostname(host, sizeof(host) - 1);
	return json_pack("{s:o,s:o,s:s,s:o,s:s,s:b}", "host", json_page_text(host), "deployment",
			 json_page_text(policy.deployment), "role",
			 roles[writer_role(status->ops->writer)], "policy",
			 json_page_text(policy.version), "time",
			 utc_format_time(clock_wall_ms() / 1000, now), "has_people",
			 atomic_load(&status->has_people));
}

/* What an alert is about has Prometheus' escapes, which JSON has, too. */
static json_t *status_alert(const struct alert *alert)
{
	char quoted[ALERTS_ABOUT_MAX + 2];
	json_t *about;

	snprintf(quoted, sizeof(quoted), "\"%s\"", alert->about);
	about = json_loads(quoted, JSON_DECODE_ANY, NULL);
	return json_pack("{s:s,s:s,s:I,s:o,s:s}", "alert", alert->name, "severity",
			 alert->critical ? "critical" : "warning", "since",
			 (json_int_t)alert->since_ms / 1000, "about",
			 about ? about : json_page_text(alert->about), "summary", alert->summary);
}

/* The verdict: the alerts name the cause of every reason for which the daemon is not ready. */
static json_t *status_verdict(const struct status *status)
{
	struct alert *list = calloc(ALERTS_MAX, sizeof(*list));
	const char *reasons[OPS_REASONS];
	size_t n_reasons = ops_not_ready(status->ops, reasons);
	size_t n = list ? alerts_list(status->alerts, reasons, n_reasons, list) : 0;
	json_t *alerts = list ? json_array() : NULL;

	for (size_t i = 0; i < n; i++)
		alerts = json_page_add(alerts, status_alert(&list[i]));
	free(list);
	return json_page_add(ops_ready_json(status->ops, reasons, n_reasons),
			     json_pack("{s:o}", "alerts", alerts));
}

static json_t *status_span(const struct alerts_span *span)
{
	return json_pack("{s:I,s:o,s:o,s:o,s:o,s:o,s:o}", "end", (json_int_t)span->end_ms / 1000,
			 "seconds", json_page_number(span->seconds), "answered",
			 json_page_number(span->answered), "refused",
			 json_page_number(span->refused), "failed", json_page_number(span->failed),
			 "p50", json_page_number(span->p50), "p99", json_page_number(span->p99));
}

static json_t *status_hour(struct alerts *alerts)
{
	struct alerts_span whole, spans[ALERTS_SPANS];
	size_t n = alerts_hour(alerts, &whole, spans);
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		list = json_page_add(list, status_span(&spans[i]));
	return json_pack("{s:o,s:o}", "hour", status_span(&whole), "spans", list);
}

/* Signs of life come every second. */
#define NODE_BEHIND_MS 5000

static const char *status_node_state(const struct sharedlog_node *node)
{
	return node->silent_ms >= SHAREDLOG_SILENT_MS ? "silent"
	       : !node->is_ready                      ? "not ready"
	       : node->age_ms >= NODE_BEHIND_MS       ? "behind"
						      : "serving";
}

static json_t *status_node(const struct sharedlog_node *node, uint64_t head)
{
	return json_pack("{s:o,s:o,s:s,s:b,s:I,s:I,s:I,s:o}", "name", json_page_text(node->name),
			 "version", json_page_text(node->version), "state", status_node_state(node),
			 "here", node->is_own, "position", (json_int_t)node->applied, "lag",
			 (json_int_t)(head > node->applied ? head - node->applied : 0),
			 "audit_waiting", (json_int_t)node->audit_waiting, "age",
			 json_page_number((double)node->age_ms / 1000));
}

static json_t *status_notices(const struct ops *ops, const char *name)
{
	const struct service_node node = service_node(ops->service, name);

	return json_pack("{s:b,s:b,s:b}", "reports", node.reports, "policy_differs",
			 node.policy_differs, "pack_differs", node.pack_differs);
}

/* The object is empty unless daemons share a log. */
static json_t *status_nodes(const struct ops *ops)
{
	struct writer *writer = ops->writer;
	struct sharedlog_node *nodes = calloc(SHAREDLOG_MAX_NODES, sizeof(*nodes));
	struct writer_log_stat log;
	size_t n = nodes ? writer_nodes(writer, nodes) : 0;
	char trouble[SHAREDLOG_ERROR_MAX];
	json_t *list;

	writer_log_stat(writer, &log);
	list = log.is_shared ? json_array() : NULL;
	for (size_t i = 0; i < n; i++)
		list = json_page_add(list, json_page_add(status_node(&nodes[i], log.head),
							 status_notices(ops, nodes[i].name)));
	free(nodes);
	return json_pack("{s:o*,s:o*}", "nodes", list, "log_trouble",
			 trouble_read(writer, trouble) ? json_page_text(trouble) : NULL);
}

static json_t *status_waiting_options(const struct ops *ops)
{
	json_t *list = json_array();

	for (size_t i = 0; conf_rows[i].section; i++) {
		if (atomic_load(&ops->needs_restart[i]))
			list = json_page_add(list, json_sprintf("%s.%s", conf_rows[i].section,
								conf_rows[i].key));
	}
	return list;
}

int status_render_earlier(void *ops, FILE *out)
{
	struct status *status = ((const struct ops *)ops)->status;
	size_t i = 0;
	int64_t now_ms;

	pthread_mutex_lock(&status->reading);
	now_ms = reading_uptime_ms();
	while (i + 1 < EARLIER_READINGS && status->earlier[i + 1].text &&
	       now_ms - status->earlier[i].uptime_ms < EARLIER_MS)
		i++;
	if (status->earlier[i].text)
		fprintf(out, "# AGE %lld\n%s", (long long)(now_ms - status->earlier[i].uptime_ms),
			status->earlier[i].text);
	pthread_mutex_unlock(&status->reading);
	return 200;
}

int status_render(void *ops, FILE *out)
{
	struct status *status = ((const struct ops *)ops)->status;
	json_t *page;

	status_refresh(status);
	page = json_page_add(status_identity(status), status_verdict(status));
	page = json_page_add(page, status_hour(status->alerts));
	page = json_page_add(page, status_nodes(status->ops));
	page = json_page_add(page, json_pack("{s:o?}", "estate", roll_json(ops, false)));
	page = json_page_add(page, json_pack("{s:o}", "ends", calendar_json(ops)));
	page = json_page_add(page, json_pack("{s:o,s:o}", "traffic", traffic_json(ops),
					     "needs_restart", status_waiting_options(ops)));
	return json_page_write(page, 200, out);
}
