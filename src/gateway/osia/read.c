/* Reads the texts of a request: its URL and its JSON. */
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <stdlib.h>
#include <string.h>

#include "ask.h"
#include "gateway/endpoint.h"

static int read_refuse(struct ask *ask, const char *message)
{
	return ask_refuse(ask, 400, bm_error_reason(BM_EINVAL), message);
}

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
				     : read_refuse(ask, "the URL has a character 0");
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
		return read_refuse(ask, "the URL's query is not of the form name=value&name=value");
	for (size_t i = 0; !status && i < sizeof(known) / sizeof(known[0]); i++) {
		const char *text = evhttp_find_header(&parameters, known[i].name);

		if (text)
			status = read_keep(ask, text, known[i].value);
	}
	evhttp_clear_headers(&parameters);
	return status;
}

int ask_read_body(struct ask *ask, struct bytes body)
{
	ask->body = endpoint_read_json(body);
	return ask->body ? 0
			 : read_refuse(ask, "the body is not a JSON object or list, or has too "
					    "many values");
}
