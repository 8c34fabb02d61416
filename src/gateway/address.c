#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "endpoint.h"

#define MAX_ALLOWED 32

struct endpoint_addresses {
	CURLU *allowed[MAX_ALLOWED];
	size_t n;
};

/* Whether both have the same part; a port is also what its scheme stands for. */
static bool address_same(CURLU *a, CURLU *b, CURLUPart part)
{
	char *of_a = NULL, *of_b = NULL;
	bool same = !curl_url_get(a, part, &of_a, CURLU_DEFAULT_PORT) &&
		    !curl_url_get(b, part, &of_b, CURLU_DEFAULT_PORT) && !strcasecmp(of_a, of_b);

	curl_free(of_a);
	curl_free(of_b);
	return same;
}

/* "/osia" allows "/osia" and "/osia/a", not "/osiab". */
static bool address_is_below(CURLU *allowed, CURLU *address)
{
	char *top = NULL, *path = NULL;
	bool is_below = false;

	if (!curl_url_get(allowed, CURLUPART_PATH, &top, 0) &&
	    !curl_url_get(address, CURLUPART_PATH, &path, 0)) {
		size_t len = strlen(top);

		/* Some servers would go up by encoded dots. */
		is_below = !strncmp(path, top, len) && !strcasestr(path, "%2e") &&
			   (top[len - 1] == '/' || !path[len] || path[len] == '/');
	}
	curl_free(top);
	curl_free(path);
	return is_below;
}

static bool address_has(CURLU *address, CURLUPart part)
{
	char *text = NULL;
	bool has = !curl_url_get(address, part, &text, 0);

	curl_free(text);
	return has;
}

static CURLU *address_parse(const char *text)
{
	CURLU *address = curl_url();

	if (address &&
	    (curl_url_set(address, CURLUPART_URL, text, 0) ||
	     address_has(address, CURLUPART_USER) || address_has(address, CURLUPART_FRAGMENT))) {
		curl_url_cleanup(address);
		return NULL;
	}
	return address;
}

bool endpoint_addresses_allow(const struct endpoint_addresses *addresses, const char *text)
{
	CURLU *address = address_parse(text);
	bool is_allowed = false;

	for (size_t i = 0; address && i < addresses->n; i++)
		is_allowed |= address_same(addresses->allowed[i], address, CURLUPART_SCHEME) &&
			      address_same(addresses->allowed[i], address, CURLUPART_HOST) &&
			      address_same(addresses->allowed[i], address, CURLUPART_PORT) &&
			      address_is_below(addresses->allowed[i], address);
	curl_url_cleanup(address);
	return is_allowed;
}

static int address_read(struct endpoint_addresses *addresses, char *list, const char *option,
			char message[256])
{
	char *rest = NULL;

	for (char *text = strtok_r(list, ", \t", &rest); text;
	     text = strtok_r(NULL, ", \t", &rest)) {
		CURLU *address = addresses->n < MAX_ALLOWED ? address_parse(text) : NULL;
		bool is_web = !strncasecmp(text, "https://", 8) || !strncasecmp(text, "http://", 7);

		if (address)
			addresses->allowed[addresses->n++] = address;
		if (!address || !is_web) {
			snprintf(message, 256,
				 "%s: \"%.100s\" is not an address as in "
				 "https://register.example.org/osia/, or one of more than %d",
				 option, text, MAX_ALLOWED);
			return BM_ECONF;
		}
	}
	return 0;
}

int endpoint_addresses_open(const char *list, const char *option, struct endpoint_addresses **out,
			    char message[256])
{
	struct endpoint_addresses *addresses = calloc(1, sizeof(*addresses));
	char *copy = strdup(list);
	int error = addresses && copy ? address_read(addresses, copy, option, message) : BM_ENOMEM;

	free(copy);
	if (error && addresses)
		endpoint_addresses_close(addresses);
	else
		*out = addresses;
	return error;
}

void endpoint_addresses_close(struct endpoint_addresses *addresses)
{
	for (size_t i = 0; i < addresses->n; i++)
		curl_url_cleanup(addresses->allowed[i]);
	free(addresses);
}
