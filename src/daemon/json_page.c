#include "json_page.h"

#include <math.h>

json_t *json_page_number(double value)
{
	if (!isfinite(value))
		return json_null();
	return fabs(value) < 1e15 && value == trunc(value) ? json_integer((json_int_t)value)
							   : json_real(value);
}

json_t *json_page_text(const char *text)
{
	return json_string(text) ?: json_string("?");
}

json_t *json_page_add(json_t *to, json_t *more)
{
	if (!(json_is_array(to) ? json_array_append_new(to, more)
				: json_object_update_new(to, more)))
		return to;
	json_decref(to);
	return NULL;
}

int json_page_write(json_t *page, int status, FILE *out)
{
	if (json_dumpf(page, out, JSON_COMPACT | JSON_REAL_PRECISION(6)) || fputc('\n', out) == EOF)
		status = 503;
	json_decref(page);
	return status;
}
