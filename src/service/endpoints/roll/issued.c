/*
 * Reads CA.issued beside server.client_ca. It has a line of JSON for each certificate, and a later
 * line with the same serial number replaces the earlier one. It is only reported, never trusted.
 */
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/input.h"
#include "base/log.h"
#include "base/stamp.h"
#include "roll_state.h"

/* Both are JSON objects that serve as hash tables. */
struct issued_record {
	json_t *cas;       /* has the hash of each trusted CA's key */
	json_t *endpoints; /* URI -> serial number -> [lines, the last line, whether it is revoked]
			    */
};

static int issued_add_ca(struct issued_record *record, const X509 *ca)
{
	uint8_t hash[EVP_MAX_MD_SIZE];
	char hex[2 * EVP_MAX_MD_SIZE + 1];
	unsigned len;

	if (X509_pubkey_digest(ca, EVP_sha256(), hash, &len) != 1 ||
	    OPENSSL_buf2hexstr_ex(hex, sizeof(hex), NULL, hash, len, '\0') != 1)
		return BM_ENOMEM;
	return json_object_set_new(record->cas, hex, json_true()) ? BM_ENOMEM : 0;
}

static int issued_read_cas(struct issued_record *record, const char *path)
{
	FILE *file = input_open_stream(path);
	int error = 0;
	X509 *ca;

	if (!file)
		return BM_EIO;
	while (!error && (ca = PEM_read_X509(file, NULL, NULL, NULL))) {
		error = issued_add_ca(record, ca);
		X509_free(ca);
	}
	if (!error && ferror(file))
		error = BM_EIO;
	ERR_clear_error();
	fclose(file);
	return error;
}

/* Skips servers and unfinished lines. A certificate of a replaced CA counts as revoked. */
static int issued_add_line(struct issued_record *record, json_t *line)
{
	struct policy_endpoint endpoint;
	json_int_t from = 0, until, revoked, lines;
	const char *serial, *name, *ca;
	json_t *own, *entry;

	if (json_unpack(line, "{s:s,s:s,s:s,s?I,s:I,s:I}", "serial", &serial, "name", &name, "ca",
			&ca, "from", &from, "until", &until, "revoked", &revoked) ||
	    policy_endpoint_parse(name, &endpoint) || from < 0 || until < 0 ||
	    from > INT64_MAX / 1000 || until > INT64_MAX / 1000)
		return 0;
	if (!json_object_get(record->endpoints, name) &&
	    json_object_set_new(record->endpoints, name, json_object()))
		return BM_ENOMEM;
	own = json_object_get(record->endpoints, name);
	lines = json_integer_value(json_array_get(json_object_get(own, serial), 0));
	entry = json_pack("[I,O,b]", lines + 1, line, revoked || !json_object_get(record->cas, ca));
	return json_object_set_new(own, serial, entry) ? BM_ENOMEM : 0;
}

static int issued_read_lines(struct issued_record *record, const char *path)
{
	FILE *file = input_open_stream(path);
	char *text = NULL;
	size_t room = 0;
	int error = 0;

	if (!file)
		return BM_EIO;
	for (ssize_t len; !error && (len = getline(&text, &room, file)) > 0;) {
		/* A crash can leave zero bytes before the next line. */
		const char *zero = memrchr(text, 0, (size_t)len);
		json_t *line = json_loads(zero ? zero + 1 : text, 0, NULL);

		error = issued_add_line(record, line);
		json_decref(line);
	}
	if (!error && !feof(file))
		error = BM_EIO;
	free(text);
	fclose(file);
	return error;
}

static int64_t issued_time_s(const json_t *line, const char *name)
{
	return json_integer_value(json_object_get(line, name));
}

static struct issued issued_sum(json_t *own)
{
	struct issued sum = {0};
	int64_t event_s = 0;

	for (void *at = json_object_iter(own); at; at = json_object_iter_next(own, at)) {
		const json_t *entry = json_object_iter_value(at), *line = json_array_get(entry, 1);
		const int64_t from_s = issued_time_s(line, "from");
		const int64_t until_ms = 1000 * issued_time_s(line, "until");

		sum.version += (uint32_t)json_integer_value(json_array_get(entry, 0));
		event_s = MAX(event_s, MAX(from_s, issued_time_s(line, "revoked")));
		if (json_is_true(json_array_get(entry, 2)))
			sum.revoked_until_ms = MAX(sum.revoked_until_ms, until_ms);
		else if (until_ms > sum.last.until_ms)
			sum.last = (struct sighted){
				until_ms, until_ms - 1000 * from_s,
				json_string_length(json_object_get(line, "officer")) > 0};
	}
	sum.version += (uint32_t)event_s;
	return sum;
}

static int issued_read(const char *ca, const char *path, struct sightings *into)
{
	struct issued_record record = {json_object(), json_object()};
	int error = record.cas && record.endpoints ? issued_read_cas(&record, ca) : BM_ENOMEM;

	if (!error)
		error = issued_read_lines(&record, path);
	for (void *at = json_object_iter(record.endpoints); !error && at;
	     at = json_object_iter_next(record.endpoints, at)) {
		const struct issued sum = issued_sum(json_object_iter_value(at));

		error = sightings_issue(into, json_object_iter_key(at), &sum);
	}
	json_decref(record.cas);
	json_decref(record.endpoints);
	return error;
}

static bool issued_path(const char *ca, char out[PATH_MAX])
{
	const char *dot = strrchr(ca, '.');
	const size_t len = dot && !strcmp(dot, ".pem") ? (size_t)(dot - ca) : strlen(ca);

	return snprintf(out, PATH_MAX, "%.*s.issued", (int)len, ca) < PATH_MAX;
}

void issued_refresh(struct service *service)
{
	const char *ca = service->options.cluster.ca; /* server.client_ca, also without a cluster */
	struct roll *roll = service->roll;
	char path[PATH_MAX];
	uint64_t stamp = ca && issued_path(ca, path) ? stamp_of_path(path) : 0;
	int error;

	if (!stamp)
		return;
	stamp += stamp_of_path(ca);
	pthread_mutex_lock(&roll->reading);
	error = stamp == roll->stamp ? 0 : issued_read(ca, path, roll->sightings);
	if (error)
		log_warning("issued_not_read", "path=%s error=%s", path,
			    error == BM_EIO ? strerror(errno) : bm_error_text(error));
	roll->stamp = stamp;
	pthread_mutex_unlock(&roll->reading);
}
