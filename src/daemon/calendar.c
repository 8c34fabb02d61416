#include "calendar.h"

#include <stdlib.h>

#include "base/certs.h"
#include "base/clock.h"
#include "base/conf/conf.h"
#include "base/log.h"
#include "base/utc.h"
#include "days_left.h"
#include "passport/passive.h"
#include "watch/alerts/ends.h"
#include "watch/alerts/forecast.h"
#include "watch/metrics/scrape.h"

enum calendar_file {
	CALENDAR_CHAIN,   /* all its certificates are needed, so the first end counts */
	CALENDAR_ISSUERS, /* the same without the first certificate */
	CALENDAR_TRUSTED, /* one of them is enough, so the last end counts */
};

/* Whoever uses the file reports if it cannot be read. */
static void calendar_add_file(struct ends *list, enum ends_what what, const char *path,
			      enum calendar_file form)
{
	struct ends_thing thing = {.what = what, .group = path, .name = path};
	STACK_OF(X509) *certs = path ? certs_read(path) : NULL;

	if (!certs)
		return;
	for (int i = form == CALENDAR_ISSUERS ? 1 : 0; i < sk_X509_num(certs); i++) {
		const X509 *cert = sk_X509_value(certs, i);
		const int64_t ends_ms = 1000 * utc_from_asn1(X509_get0_notAfter(cert));

		if (!thing.ends_ms || (ends_ms > thing.ends_ms) == (form == CALENDAR_TRUSTED)) {
			thing.ends_ms = ends_ms;
			thing.lifetime_ms =
				ends_ms - 1000 * utc_from_asn1(X509_get0_notBefore(cert));
		}
	}
	certs_free(certs);
	ends_add(list, &thing);
}

/* The server's files count as they were loaded. The others are read for each connection. */
static void calendar_add_certificates(const struct ops *ops, struct ends *list)
{
	const struct conf *conf = ops->conf;
	struct net_stat net;

	ops_net_stat(ops, &net);
	ends_add(list, &(struct ends_thing){.what = ENDS_SERVER,
					    .name = conf->server.certificate,
					    .ends_ms = net.certificate_ends_ms,
					    .lifetime_ms = net.certificate_lifetime_ms});
	ends_add(list, &(struct ends_thing){.what = ENDS_CA,
					    .name = conf->server.client_ca,
					    .ends_ms = net.client_ca_ends_ms,
					    .lifetime_ms = net.client_ca_lifetime_ms});
	ends_add(list, &(struct ends_thing){.what = ENDS_REVOCATIONS,
					    .name = conf->server.crl ?: conf->own_crl,
					    .ends_ms = net.crl_ends_ms,
					    .lifetime_ms = net.crl_lifetime_ms});
	calendar_add_file(list, ENDS_CA, conf->server.certificate, CALENDAR_ISSUERS);
	calendar_add_file(list, ENDS_ENDPOINT, conf->follow.certificate, CALENDAR_CHAIN);
	if (conf->follow.ca && strcmp(conf->follow.ca, conf->server.client_ca) != 0)
		calendar_add_file(list, ENDS_CA, conf->follow.ca, CALENDAR_TRUSTED);
	calendar_add_file(list, ENDS_PROVIDER, conf->officers.oidc.ca, CALENDAR_TRUSTED);
}

static void calendar_add_passports(const struct ops *ops, struct ends *list)
{
	struct passive_trust *trust = service_trust(ops->service);
	const struct passive_end *states = NULL;
	const size_t n = trust ? passive_ends(trust, &states) : 0;

	for (size_t i = 0; i < n; i++) {
		const struct passive_end *state = &states[i];

		ends_add(list, &(struct ends_thing){.what = ENDS_PASSPORT_CA,
						    .name = state->country,
						    .ends_ms = 1000 * state->csca_s});
		if (state->checks_lists && 1000 * state->csca_s > list->now_ms)
			ends_add(list, &(struct ends_thing){.what = ENDS_PASSPORT_LIST,
							    .name = state->country,
							    .ends_ms = 1000 * state->list_s,
							    .lifetime_ms =
								    1000 * state->list_lifetime_s});
	}
	passive_close(trust);
}

static void calendar_add_room(const struct ops *ops, struct ends *list)
{
	struct days_left places[DAYS_LEFT_PLACES];
	const size_t n = days_left_list(ops, places);

	for (const struct days_left *one = places; one < places + n; one++) {
		if (one->days < FORECAST_MOST_DAYS)
			ends_add(list, &(struct ends_thing){.what = ENDS_ROOM,
							    .group = one->place,
							    .name = one->place,
							    .ends_ms = list->now_ms +
								       one->days * CLOCK_DAY_MS});
	}
}

/* Returns NULL if memory is out. The room has its own metric and alert. */
static struct ends *calendar_collect(const struct ops *ops, bool with_room)
{
	struct ends *list = calloc(1, sizeof(*list));

	if (!list) {
		log_error("ends_not_listed", "reason=%s", bm_error_reason(BM_ENOMEM));
		return NULL;
	}
	list->now_ms = clock_latest_ms();
	calendar_add_certificates(ops, list);
	calendar_add_passports(ops, list);
	service_list_ends(ops->service, list);
	if (with_room)
		calendar_add_room(ops, list);
	ends_sort(list);
	return list;
}

void calendar_write_metrics(const struct ops *ops, struct scrape *out)
{
	struct ends *list = calendar_collect(ops, false);
	double values[ENDS_KINDS][3] = {{0}};

	/* A kind's first line gives the date. */
	for (size_t i = list ? list->n : 0; i--;) {
		const struct ends_line *line = &list->lines[i];

		values[line->what][0] = (double)line->ends_ms / 1000;
		values[line->what][1] += line->due;
		values[line->what][2] += line->urgent;
	}
	free(list);
	for (size_t k = 0; k < ENDS_KINDS; k++) {
		if (values[k][0] <= 0)
			continue;
		metric_end_seconds(out, ends_kinds[k].what, values[k][0]);
		metric_ends_due(out, ends_kinds[k].what, values[k][1]);
		metric_ends_urgent(out, ends_kinds[k].what, values[k][2]);
	}
}

static json_t *calendar_line(const struct ends_line *line, int64_t now_ms)
{
	const struct ends_kind *kind = &ends_kinds[line->what];
	char date[UTC_SIZE];

	return json_pack("{s:s,s:s,s:o,s:s,s:I,s:b,s:b,s:I,s:s,s:s}", "what", kind->what, "title",
			 kind->title, "name", json_page_text(line->name), "date",
			 utc_format_time(line->ends_ms / 1000, date), "days",
			 (json_int_t)((line->ends_ms - now_ms) / CLOCK_DAY_MS), "ended",
			 line->ends_ms <= now_ms, "due", line->due > 0, "more",
			 (json_int_t)(line->due ?: line->count) - 1, "then", kind->then, "command",
			 kind->command);
}

json_t *calendar_json(const struct ops *ops)
{
	struct ends *list = calendar_collect(ops, true);
	json_t *lines = list ? json_array() : NULL;

	for (size_t i = 0; list && i < list->n; i++)
		lines = json_page_add(lines, calendar_line(&list->lines[i], list->now_ms));
	free(list);
	return lines;
}
