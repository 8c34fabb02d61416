#include "spelling.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

#define SPELLING_NAME_MAX 256 /* longer names are alike only if they are equal */
#define SPELLING_WORD_MAX 64  /* longer words are near to nothing */

bool spelling_is_ascii(const char *text)
{
	while (*text && !(*text & 0x80))
		text++;
	return !*text;
}

/* What a character is in the plain spelling, behind another one; 0 for nothing. */
static ucs4_t spelling_map(ucs4_t c, ucs4_t before)
{
	if (c >= ' ' && c <= '~')
		return c;
	if (c >= 0xff01 && c <= 0xff5e)
		return c - 0xff01 + '!';
	if (uc_is_property_white_space(c))
		return ' ';
	/* Persian, Indic and Japanese names need these. */
	if (before > '~' &&
	    (uc_is_property_join_control(c) || uc_is_property_variation_selector(c)))
		return c;
	return uc_is_property_iso_control(c) || uc_is_property_default_ignorable_code_point(c) ? 0
											       : c;
}

/* All of the plain spelling but the accents. The result is never longer than the text. */
static size_t spelling_map_all(const char *text, uint8_t *out)
{
	const uint8_t *p = (const uint8_t *)text;
	ucs4_t c, before = 0;
	size_t n = 0;

	while ((p = u8_next(&c, p))) {
		c = spelling_map(c, before);
		if (!c || (c == ' ' && !n))
			continue;
		n += (size_t)u8_uctomb(out + n, c, 4);
		before = c;
	}
	while (n && out[n - 1] == ' ')
		n--;
	out[n] = '\0';
	return n;
}

static int spelling_convert(const char *text, bool fold, char *out, size_t room)
{
	uint8_t mapped[SPELLING_MAX], *made;
	size_t n = strlen(text), len = room - 1;

	if (n >= sizeof(mapped) || u8_check((const uint8_t *)text, n))
		return BM_EINVAL;
	n = spelling_map_all(text, mapped);
	if (n < room && spelling_is_ascii((const char *)mapped)) {
		memcpy(out, mapped, n + 1);
		for (; fold && *out; out++)
			*out = (char)tolower((unsigned char)*out);
		return 0;
	}
	made = fold ? u8_casefold(mapped, n, NULL, UNINORM_NFC, (uint8_t *)out, &len)
		    : u8_normalize(UNINORM_NFC, mapped, n, (uint8_t *)out, &len);
	if (!made)
		return BM_ENOMEM;
	/* The library allocates a result that does not fit. */
	if (made != (uint8_t *)out) {
		free(made);
		return BM_EINVAL;
	}
	out[len] = '\0';
	return 0;
}

int spelling_plain(const char *text, char *out, size_t room)
{
	return spelling_convert(text, false, out, room);
}

int spelling_fold(const char *text, char *out, size_t room)
{
	return spelling_convert(text, true, out, room);
}

static const char *spelling_name_of(ucs4_t c)
{
	switch (c) {
	case ' ':
		return "a space";
	case '\t':
		return "a tab";
	case '\n':
		return "a line feed";
	case '\r':
		return "a carriage return";
	case 0xa0:
		return "a no-break space";
	case 0xfeff:
		return "a byte order mark";
	default:
		return spelling_map(c, 0) == ' ' ? "a special space" : "an invisible character";
	}
}

static void spelling_explain(ucs4_t c, bool first, bool last, char cause[SPELLING_CAUSE_LEN])
{
	const ucs4_t plain = spelling_map(c, 0);
	const char *place = first ? " at its start" : "";

	if (plain > ' ')
		snprintf(cause, SPELLING_CAUSE_LEN,
			 "has full-width characters; write them in ASCII (half-width)");
	else
		snprintf(cause, SPELLING_CAUSE_LEN, "has %s (U+%04X)%s; %s", spelling_name_of(c),
			 (unsigned)c, last ? " at its end" : place,
			 plain && !first && !last ? "write an ordinary space" : "remove it");
}

bool spelling_is_odd(const char *text, char cause[SPELLING_CAUSE_LEN])
{
	const uint8_t *p = (const uint8_t *)text;
	char plain[SPELLING_MAX];
	ucs4_t c, before = 0;

	if (u8_check(p, strlen(text))) {
		snprintf(cause, SPELLING_CAUSE_LEN, "is not UTF-8; convert it");
		return true;
	}
	for (; (p = u8_next(&c, p)); before = c) {
		if (spelling_map(c, before) != c || (c == ' ' && (!before || !*p))) {
			spelling_explain(c, !before, !*p, cause);
			return true;
		}
	}
	if (spelling_is_ascii(text) || spelling_plain(text, plain, sizeof(plain)) ||
	    !strcmp(text, plain))
		return false;
	snprintf(cause, SPELLING_CAUSE_LEN,
		 "is not in Unicode's composed form, like accents from macOS; normalise it to NFC");
	return true;
}

static const char *spelling_skip_marks(const char *p)
{
	while (*p && !(*p & 0x80) && !isalnum((unsigned char)*p))
		p++;
	return p;
}

bool spelling_alike(const char *a, const char *b)
{
	char x[SPELLING_NAME_MAX], y[SPELLING_NAME_MAX];

	if (spelling_fold(a, x, sizeof(x)) || spelling_fold(b, y, sizeof(y)))
		return !strcmp(a, b);
	a = spelling_skip_marks(x);
	b = spelling_skip_marks(y);
	if (!*a)
		return !strcmp(x, y);
	while (*a && *a == *b) {
		a = spelling_skip_marks(a + 1);
		b = spelling_skip_marks(b + 1);
	}
	return *a == *b;
}

/* Letters changed, missing, added or swapped with their neighbour (optimal string alignment). */
static unsigned spelling_distance(const char *a, const char *b)
{
	size_t n = strlen(a), m = strlen(b);
	unsigned d[SPELLING_WORD_MAX + 1][SPELLING_WORD_MAX + 1];

	if (n > SPELLING_WORD_MAX || m > SPELLING_WORD_MAX)
		return SPELLING_MAX;
	for (unsigned i = 0; i <= n; i++)
		d[i][0] = i;
	for (unsigned j = 0; j <= m; j++)
		d[0][j] = j;
	for (size_t i = 1; i <= n; i++) {
		for (size_t j = 1; j <= m; j++) {
			unsigned least =
				d[i - 1][j - 1] + (strncasecmp(a + i - 1, b + j - 1, 1) != 0);

			if (d[i - 1][j] + 1 < least)
				least = d[i - 1][j] + 1;
			if (d[i][j - 1] + 1 < least)
				least = d[i][j - 1] + 1;
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] &&
			    d[i - 2][j - 2] + 1 < least)
				least = d[i - 2][j - 2] + 1;
			d[i][j] = least;
		}
	}
	return d[n][m];
}

const char *spelling_nearest(const char *word, const char *const *names)
{
	size_t len = strlen(word);
	/* A third of the letters may be wrong. */
	unsigned least = (unsigned)(len + 2) / 3 + 1;
	const char *nearest = NULL;

	for (; *names; names++) {
		unsigned d = len > 1 && !strncasecmp(*names, word, len)
				     ? 0
				     : spelling_distance(word, *names);

		if (spelling_alike(word, *names))
			return *names;
		if (d < least) {
			least = d;
			nearest = *names;
		}
	}
	return nearest;
}
