#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/certs.h"
#include "core.h"

/* A quarter of the places, and never fewer than this, is every endpoint's share. */
#define PLACE_LEAST_SHARE 8

/* An endpoint that is connected. */
struct place {
	struct place *next;
	unsigned connections;
	struct shown *shown; /* one for each connection */
	/*
	 * The newest certificate of a connection that has ended, or NULL. A gate that has fetched a
	 * renewal keeps its old connection for months, but would connect again with the new one.
	 */
	struct shown *former;
	unsigned calls; /* without a connection, whose requests are still held */
	atomic_ullong bytes_held;
	struct net_peer peer; /* by the certificate that ends last */
	char name[];
};

static struct place **place_bucket(struct net_core *core, const char *name)
{
	return &core->places[bytes_checksum(name, strlen(name)) % CORE_PLACES];
}

/* The endpoint's, made where it has no connection yet; NULL when memory is out. */
static struct place *place_find(struct net_core *core, const char *name)
{
	struct place **bucket = place_bucket(core, name), *place = *bucket;

	while (place && strcmp(place->name, name) != 0)
		place = place->next;
	if (place)
		return place;
	place = calloc(1, sizeof(*place) + strlen(name) + 1);
	if (!place)
		return NULL;
	strcpy(place->name, name);
	place->next = *bucket;
	*bucket = place;
	return place;
}

/*
 * Under the lock. A proxy may have one certificate for all whom it serves: it gets more than a
 * share for as long as the others leave places free, and never the last quarter of them.
 */
static bool place_is_had(const struct net_core *core, const struct place *place)
{
	const unsigned quarter = core->options.max_connections / 4;
	const unsigned share = quarter > PLACE_LEAST_SHARE ? quarter : PLACE_LEAST_SHARE;

	return place->connections < share ||
	       atomic_load(&core->connections) <= core->options.max_connections - quarter;
}

void shown_free(struct shown *list)
{
	for (struct shown *next; list; list = next) {
		next = list->next;
		X509_free(list->certificate);
		certs_free(list->chain);
		free(list);
	}
}

struct shown *shown_new(const char *name, const char *serial, X509 *certificate,
			STACK_OF(X509) * chain)
{
	struct shown *shown = calloc(1, sizeof(*shown) + strlen(name) + 1);
	const bool has_chain = sk_X509_num(chain) > 0;

	if (!shown)
		return NULL;
	strcpy(shown->name, name);
	snprintf(shown->serial, sizeof(shown->serial), "%s", serial);
	shown->certificate = X509_up_ref(certificate) ? certificate : NULL;
	shown->chain = has_chain ? X509_chain_up_ref(chain) : NULL;
	if (shown->certificate && (shown->chain || !has_chain))
		return shown;
	shown_free(shown);
	return NULL;
}

/* Puts copies of a list in front of another one. */
static int shown_copy(const struct shown *list, struct shown **to)
{
	for (; list; list = list->next) {
		struct shown *copy =
			shown_new(list->name, list->serial, list->certificate, list->chain);

		if (!copy)
			return BM_ENOMEM;
		copy->next = *to;
		*to = copy;
	}
	return 0;
}

int places_copy(struct net_core *core, struct shown **out)
{
	int error = 0;

	*out = NULL;
	pthread_mutex_lock(&core->lock);
	for (size_t i = 0; i < CORE_PLACES; i++) {
		for (const struct place *place = core->places[i]; place; place = place->next) {
			if (!error && place->connections)
				error = shown_copy(place->shown, out)
						?: shown_copy(place->former, out);
		}
	}
	pthread_mutex_unlock(&core->lock);
	return error;
}

int place_take(struct net_core *core, const struct net_peer *peer, const SSL *ssl,
	       struct place **out)
{
	X509 *certificate = SSL_get1_peer_certificate(ssl);
	struct shown *shown = shown_new(*peer->uri ? peer->uri : peer->serial, peer->serial,
					certificate, SSL_get_peer_cert_chain(ssl));
	struct place *place;
	int error = BM_ENOMEM;

	X509_free(certificate);
	if (!shown)
		return error;
	pthread_mutex_lock(&core->lock);
	place = place_find(core, shown->name);
	if (place)
		error = place_is_had(core, place) ? 0 : BM_EBUSY;
	if (!error) {
		if (peer->not_after_ms >= place->peer.not_after_ms)
			place->peer = *peer;
		place->connections++;
		shown->next = place->shown;
		place->shown = shown;
		*out = place;
	}
	pthread_mutex_unlock(&core->lock);
	if (error)
		shown_free(shown);
	return error;
}

void places_see(struct net_core *core, void (*see)(void *ctx, const struct net_peer *peer),
		void *ctx)
{
	pthread_mutex_lock(&core->lock);
	for (size_t i = 0; i < CORE_PLACES; i++) {
		for (const struct place *place = core->places[i]; place; place = place->next) {
			if (place->connections)
				see(ctx, &place->peer);
		}
	}
	pthread_mutex_unlock(&core->lock);
}

/* Under the lock. */
static void place_free_if_unused(struct net_core *core, struct place *place)
{
	struct place **at;

	if (place->connections || place->calls)
		return;
	for (at = place_bucket(core, place->name); *at != place;)
		at = &(*at)->next;
	*at = place->next;
	shown_free(place->former);
	free(place);
}

void place_give(struct net_core *core, struct place *place, const struct net_peer *peer)
{
	struct shown **at, *shown;

	if (!place)
		return;
	pthread_mutex_lock(&core->lock);
	for (at = &place->shown; (*at)->certificate != peer->certificate;)
		at = &(*at)->next;
	shown = *at;
	*at = shown->next;
	shown->next = NULL;
	if (!place->former || ASN1_TIME_compare(X509_get0_notBefore(place->former->certificate),
						X509_get0_notBefore(shown->certificate)) <= 0) {
		struct shown *older = place->former;

		place->former = shown;
		shown = older;
	}
	place->connections--;
	place_free_if_unused(core, place);
	pthread_mutex_unlock(&core->lock);
	shown_free(shown);
}

void place_keep(struct net_core *core, struct place *place)
{
	pthread_mutex_lock(&core->lock);
	place->calls++;
	pthread_mutex_unlock(&core->lock);
}

void place_leave(struct net_core *core, struct place *place)
{
	pthread_mutex_lock(&core->lock);
	place->calls--;
	place_free_if_unused(core, place);
	pthread_mutex_unlock(&core->lock);
}

bool place_hold(struct net_core *core, struct place *place, size_t bytes, enum place_need need)
{
	const struct net_options *options = &core->options;
	const size_t quarter = options->max_total_bytes / 4;
	const size_t share =
		quarter > options->max_connection_bytes ? quarter : options->max_connection_bytes;
	const size_t kept = need == PLACE_LARGE ? quarter : 0;
	const size_t total = MAX(options->max_total_bytes - kept, options->max_connection_bytes);
	const size_t ours = atomic_fetch_add(&place->bytes_held, bytes) + bytes;
	const size_t all = atomic_fetch_add(&core->bytes_held, bytes) + bytes;

	if (need == PLACE_SURE || (ours <= share && all <= total))
		return true;
	place_release(core, place, bytes);
	return false;
}

void place_release(struct net_core *core, struct place *place, size_t bytes)
{
	atomic_fetch_sub(&core->bytes_held, bytes);
	atomic_fetch_sub(&place->bytes_held, bytes);
}
