#include "values.h"

#include <ctype.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/utc.h"

#define VALUES_DIGITS "0123456789"
/* Every double fits, even without an exponent. */
#define VALUES_NUMBER_MAX 400

void values_name(const ProtobufCFieldDescriptor *field, char out[VALUES_TEXT])
{
	size_t n = 0;

	for (const char *at = field->name; *at && n < VALUES_TEXT - 1; at++) {
		if (*at != '_')
			out[n++] = (char)(at > field->name && at[-1] == '_' ? toupper((uint8_t)*at)
									    : *at);
	}
	out[n] = '\0';
}

/* Returns false if there is no digit to skip. */
static bool values_skip_digits(const char **at)
{
	const size_t n = strspn(*at, VALUES_DIGITS);

	*at += n;
	return n;
}

/* Copies the text if it is a number by RFC 8259. */
static bool values_copy_number(struct bytes text, char out[VALUES_NUMBER_MAX])
{
	const char *at = out;

	if (text.len >= VALUES_NUMBER_MAX)
		return false;
	memcpy(out, text.data, text.len);
	out[text.len] = '\0';
	at += *at == '-';
	if ((at[0] == '0' && isdigit((uint8_t)at[1])) || !values_skip_digits(&at))
		return false;
	if (*at == '.') {
		at++;
		if (!values_skip_digits(&at))
			return false;
	}
	if (*at == 'e' || *at == 'E') {
		at += 1 + (at[1] == '+' || at[1] == '-');
		if (!values_skip_digits(&at))
			return false;
	}
	return at == out + text.len;
}

/* Returns the exponent at "e", or 0 at the end. All exponents beyond the limit have one effect. */
static long values_exponent(const char *at)
{
	const long exponent = *at ? strtol(at + 1, NULL, 10) : 0, limit = 2L * VALUES_NUMBER_MAX;

	return exponent > limit ? limit : exponent < -limit ? -limit : exponent;
}

/* 1e3 and 1000.0 are integers, too. A double would round the large ones. */
bool values_parse_integer(struct bytes text, bool *is_negative, uint64_t *magnitude)
{
	char number[VALUES_NUMBER_MAX];
	const char *at, *end;
	long whole;

	if (!values_copy_number(text, number))
		return false;
	*is_negative = *number == '-';
	at = number + *is_negative;
	end = at + strcspn(at, "eE");
	whole = (long)strspn(at, VALUES_DIGITS) + values_exponent(end);
	for (*magnitude = 0; whole > 0 && (at < end || *magnitude); whole--) {
		at += *at == '.';
		if (__builtin_mul_overflow(*magnitude, 10, magnitude) ||
		    __builtin_add_overflow(*magnitude, at < end ? *at - '0' : 0, magnitude))
			return false;
		at += at < end;
	}
	return at + strspn(at, ".0") == end;
}

bool values_parse_real(struct bytes text, bool is_float, double *out)
{
	char number[VALUES_NUMBER_MAX];

	if (!values_copy_number(text, number))
		return false;
	*out = is_float ? strtof(number, NULL) : strtod(number, NULL);
	return isfinite(*out);
}

void values_format_real(double value, bool is_float, char out[VALUES_TEXT])
{
	if (!isfinite(value)) {
		snprintf(out, VALUES_TEXT, "\"%s\"",
			 isnan(value) ? "NaN"
			 : value > 0  ? "Infinity"
				      : "-Infinity");
		return;
	}
	for (int digits = is_float ? FLT_DIG : DBL_DIG; digits <= DBL_DECIMAL_DIG; digits++) {
		snprintf(out, VALUES_TEXT, "%.*g", digits, value);
		if ((is_float ? strtof(out, NULL) : strtod(out, NULL)) == value)
			return;
	}
}

/* Skips a form such as "00:00", in which 0 stands for any digit. */
static bool values_match(const char **at, const char *form)
{
	for (; *form; form++, (*at)++) {
		if (*form == '0' ? !isdigit((uint8_t) * *at) : **at != *form)
			return false;
	}
	return true;
}

/* Protobuf allows less than RFC 3339: no leap second, only capitals, and nine decimals at most. */
bool values_parse_time(const char *text, Google__Protobuf__Timestamp *out)
{
	int64_t ms;

	if (utc_parse_time(text, &out->seconds) || !values_match(&text, "0000-00-00T00:00:00") ||
	    text[-2] > '5')
		return false;
	out->nanos = 0;
	if (text[0] == '.' && isdigit((uint8_t)text[1])) {
		text++;
		for (int32_t unit = 100000000; unit && isdigit((uint8_t)*text); unit /= 10)
			out->nanos += unit * (*text++ - '0');
	}
	if (*text != 'Z' && !(values_match(&text, *text == '+' ? "+00:00" : "-00:00") &&
			      strcmp(text - strlen("24:00"), "24:00") < 0))
		return false;
	return !wire_time_ms(out, &ms);
}

bool values_format_time(const Google__Protobuf__Timestamp *time, char out[VALUES_TEXT])
{
	const int digits = time->nanos % 1000 ? 9 : time->nanos % 1000000 ? 6 : 3;
	const time_t seconds = time->seconds;
	char fraction[16];
	struct tm tm;
	int64_t ms;

	if (wire_time_ms(time, &ms) || !gmtime_r(&seconds, &tm))
		return false;
	snprintf(fraction, sizeof(fraction), ".%09d", time->nanos);
	snprintf(out, VALUES_TEXT, "\"%04d-%02d-%02dT%02d:%02d:%02d%.*sZ\"", tm.tm_year + 1900,
		 tm.tm_mon + 1, tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec,
		 time->nanos ? digits + 1 : 0, fraction);
	return true;
}
