/* Reads the texts of a request: its URL and its JSON. */
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ask.h"
#include "base/unicode.h"
#include "gateway/endpoint.h"

static int read_keep(struct ask *ask, const char *text, const char **out)
{
	*out = arena_strndup(&ask->texts, text, strlen(text));
	return *out ? 0 : ask_no_memory(ask);
}

int ask_decode(struct ask *ask, const char *part, size_t len, const char **out)
{
	char *encoded = arena_strndup(&ask->texts, part, len);
	char *text = encoded ? evhttp_uridecode(encoded, 0, &len) : NULL;
	int status;

	if (!text)
		return ask_no_memory(ask);
	status = strlen(text) == len ? read_keep(ask, text, out)
				     : ask_invalid(ask, "the URL has a character 0");
	free(text);
	return status;
}

int ask_read_query(struct ask *ask, const char *query)
{
	struct ask_values *v = &ask->values;
	const struct {
		const char *name;
		const char **value;
	} known[] = {
		{"transactionId", &v->transaction_id},
		{"callback", &v->callback},
		{"priority", &v->priority},
		{"status", &v->status},
		{"maxNbCand", &v->max_candidates},
		{"biometricType", &v->biometric_type},
		{"offset", &v->offset},
		{"limit", &v->limit},
	};
	struct evkeyvalq parameters;
	int status = 0;

	if (evhttp_parse_query_str(query ? query : "", &parameters))
		return ask_invalid(ask, "the URL's query is not of the form name=value&name=value");
	for (size_t i = 0; !status && i < sizeof(known) / sizeof(known[0]); i++) {
		const char *text = evhttp_find_header(&parameters, known[i].name);

		if (text)
			status = read_keep(ask, text, known[i].value);
	}
	evhttp_clear_headers(&parameters);
	return status;
}

/* Generated clients send null or an empty list for what was not set. */
static bool read_is_set(const json_t *object, const char *name)
{
	const json_t *value = json_object_get(object, name);

	return value && !json_is_null(value) && (!json_is_array(value) || json_array_size(value));
}

int ask_check_protection(struct ask *ask, const json_t *object)
{
	if (read_is_set(object, "encryption"))
		return ask_invalid(ask,
				   "encrypted data cannot be read; send it without encryption");
	if (read_is_set(object, "integrity") && !ask->options->ignore_other)
		return ask_invalid(ask, "integrity is not checked here; send the data without it, "
					"or set data.other to ignore");
	return 0;
}

/* The parser's own text quotes the body, which may hold personal data. */
static int read_refuse_syntax(struct ask *ask, const json_error_t *where)
{
	const char *message;
	char text[96];
	int status;

	snprintf(text, sizeof(text),
		 "the body is not a JSON object or list: see line %d, column %d", where->line,
		 where->column);
	status = read_keep(ask, text, &message);
	return status ? status : ask_invalid(ask, message);
}

int ask_read_body(struct ask *ask, struct bytes body, const char *charset)
{
	json_error_t where = {0};

	if (!body.len && ask->operation->traits & OPERATION_BODY_OPTIONAL) {
		body = bytes_of_text("{}");
		charset = NULL;
	}
	if (body.len >= 2 && !memcmp(body.data, "\x1f\x8b", 2))
		return ask_invalid(ask, "the body is compressed with gzip; send it uncompressed");
	ask->body = endpoint_read_json(body, charset, &where);
	if (!ask->body && !charset && !unicode_find_mark(body) && body.len &&
	    memchr(body.data, 0, body.len))
		return ask_invalid(ask, "the body is not UTF-8; " UNICODE_JSON_ADVICE);
	if (!ask->body && where.line > 0)
		return read_refuse_syntax(ask, &where);
	if (!ask->body)
		return ask_invalid(ask,
				   "the body is not a JSON object or list, or has too many values");
	return ask_check_protection(ask, ask->body);
}
