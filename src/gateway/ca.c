#include "endpoint.h"

bool endpoint_set_ca(CURL *easy, const char *ca)
{
	/* The cache came with libcurl 7.87. The library may be newer than its headers were. */
	const struct curl_easyoption *cache = curl_easy_option_by_name("CA_CACHE_TIMEOUT");

	/* By default libcurl keeps the file for a day, and trusts the system's CAs beside it. */
	return (!cache || !curl_easy_setopt(easy, cache->id, 0L)) &&
	       (!ca || (!curl_easy_setopt(easy, CURLOPT_CAINFO, ca) &&
			!curl_easy_setopt(easy, CURLOPT_CAPATH, NULL)));
}
