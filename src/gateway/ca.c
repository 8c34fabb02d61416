#include "endpoint.h"

bool endpoint_set_ca(CURL *easy, const char *ca)
{
	/* By default libcurl keeps the file for a day, and trusts the system's CAs beside it. */
	return !curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L) &&
	       (!ca || (!curl_easy_setopt(easy, CURLOPT_CAINFO, ca) &&
			!curl_easy_setopt(easy, CURLOPT_CAPATH, NULL)));
}
