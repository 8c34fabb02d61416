/* The ends of the endpoints' certificates, and of the estate's groups. */
#include <inttypes.h>
#include <jansson.h>

#include "base/certname.h"
#include "base/clock.h"
#include "base/log.h"
#include "policy/members.h"
#include "roll_state.h"
#include "service/certificates.h"
#include "watch/alerts/ends.h"

struct roll_ending {
	const struct policy *policy;
	struct ends *list;
	json_t *used; /* URI -> the fields of a struct roll_use, in seconds */
};

/* What is known of a machine's certificates. If it is stored, it outlasts restarts, at any node. */
struct roll_use {
	struct sighted cert;     /* the newest with which the endpoint has connected */
	int64_t renewal_ends_ms; /* the end of the newest that it can fetch */
	bool is_stored;
};

static struct roll_use roll_find_use(const struct roll_ending *ending, const char *uri)
{
	const json_t *row = json_object_get(ending->used, uri);
	const int64_t from_ms = 1000 * json_integer_value(json_array_get(row, 0));
	const int64_t until_ms = 1000 * json_integer_value(json_array_get(row, 1));

	return (struct roll_use){{.until_ms = until_ms, .lifetime_ms = until_ms - from_ms},
				 1000 * json_integer_value(json_array_get(row, 2)),
				 json_is_true(json_array_get(row, 3))};
}

static int64_t roll_beginning_ms(const struct sighted *cert)
{
	return cert->until_ms - cert->lifetime_ms;
}

/* An endpoint that has got a new key is listed once for each key. */
static int roll_note_use(void *ctx, const Biomatch__Node__V1__MachineCertificate *machine,
			 bool is_revoked, bool is_stored)
{
	const struct roll_ending *ending = ctx;
	const struct roll_use other = roll_find_use(ending, machine->name);
	json_t *row;

	if (is_revoked || !certname_is_endpoint(machine->name) ||
	    1000 * machine->used_from_s <= roll_beginning_ms(&other.cert))
		return 0;
	row = json_pack("[I,I,I,b]", (json_int_t)machine->used_from_s,
			(json_int_t)machine->used_until_s, (json_int_t)machine->until_s, is_stored);
	return json_object_set_new(ending->used, machine->name, row) ? BM_ENOMEM : 0;
}

/*
 * Returns whether the CA has issued a certificate by hand that counts although it was not seen in
 * use. A person's use is never stored. A new key's is not stored while it is young, and must not
 * stay hidden behind a former key that has left the list.
 */
static bool roll_is_outdated(const struct roll_use *use, const struct sighted *issued,
			     bool must_connect, int64_t now_ms)
{
	if (issued->is_personal)
		return roll_beginning_ms(issued) > roll_beginning_ms(&use->cert);
	return issued->until_ms > use->renewal_ends_ms &&
	       ((!use->is_stored && !must_connect) ||
		use->cert.until_ms < now_ms - ENDS_NOTICE_DAYS * CLOCK_DAY_MS);
}

/*
 * A renewal helps a machine only once the machine has it, so the newest certificate that it has
 * used counts. If the store knows of none, the CA's record is believed, except against a gate or a
 * connection that has shown another certificate.
 */
static struct sighted roll_choose(const struct roll_ending *ending,
				  const struct sightings_holder *holder, bool serves)
{
	const struct roll_use use = roll_find_use(ending, holder->uri);
	const struct sighted *shown = &holder->shown, *issued = &holder->issued;
	const bool must_connect = serves || holder->is_connected;

	if (!use.cert.until_ms ||
	    roll_is_outdated(&use, issued, must_connect, ending->list->now_ms))
		return shown->until_ms > (must_connect ? 0 : issued->until_ms) ? *shown : *issued;
	return roll_beginning_ms(shown) > roll_beginning_ms(&use.cert) ? *shown : use.cert;
}

static void roll_add_holder(const struct roll_ending *ending, const struct sightings_holder *holder)
{
	const bool serves = policy_serves_travellers(ending->policy, holder->uri);
	const struct sighted cert = roll_choose(ending, holder, serves);
	struct policy_endpoint endpoint;

	if (!cert.lifetime_ms || policy_endpoint_parse(holder->uri, &endpoint) ||
	    (policy_has_estate(ending->policy) && policy_why_unlisted(ending->policy, holder->uri)))
		return;
	ends_add(ending->list,
		 &(struct ends_thing){.what = cert.is_personal ? ENDS_PERSON : ENDS_ENDPOINT,
				      .group = endpoint.class,
				      .name = holder->uri,
				      .ends_ms = cert.until_ms,
				      .lifetime_ms = cert.lifetime_ms,
				      .stops_travellers = serves && holder->is_connected});
}

static void roll_add_sighted(void *ctx, const struct sightings_holder *holder)
{
	const struct roll_ending *ending = ctx;

	roll_add_holder(ending, holder);
	json_object_del(ending->used, holder->uri);
}

/* A daemon without the CA's record knows an endpoint that is switched off only from the store. */
static void roll_add_holders(struct service *service, struct roll_ending *ending)
{
	const int error =
		ending->used ? service_certificates(service, roll_note_use, ending) : BM_ENOMEM;

	if (error)
		log_error("ends_not_listed", "reason=%s", bm_error_reason(error));
	issued_refresh(service);
	sightings_each(service->roll->sightings, roll_add_sighted, ending);
	for (void *at = json_object_iter(ending->used); at;
	     at = json_object_iter_next(ending->used, at))
		roll_add_holder(ending,
				&(struct sightings_holder){.uri = json_object_iter_key(at)});
}

static void roll_add_posts(const struct policy *policy, struct ends *list)
{
	char name[ENDS_NAME_MAX];
	struct policy_post post;

	for (size_t at = 0; policy_next_post(policy, list->now_ms, &at, &post);) {
		if (post.until_ms == INT64_MAX || policy_continues_post(policy, &post))
			continue;
		snprintf(name, sizeof(name), "%s/%s %" PRIu64 "-%" PRIu64, post.site, post.class,
			 post.first, post.first + post.count - 1);
		ends_add(list, &(struct ends_thing){.what = ENDS_ESTATE,
						    .group = post.class,
						    .name = name,
						    .ends_ms = post.until_ms});
	}
}

void roll_list_ends(struct service *service, struct ends *list)
{
	struct policy_ref *ref = service_ref_policy(service);
	struct roll_ending ending = {ref->policy, list, json_object()};

	roll_add_holders(service, &ending);
	roll_add_posts(ref->policy, list);
	json_decref(ending.used);
	policy_unref(ref);
}
