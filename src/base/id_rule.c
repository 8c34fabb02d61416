#include "id_rule.h"

#include <stddef.h>
#include <string.h>

#define WIDE_LEN   3
#define WIDE_FIRST 0xff01u /* the full-width "!" */
#define WIDE_LAST  0xff5eu

/* The first character of a text, as a spelling sees it. */
struct id_character {
	size_t len;
	char plain;
	bool is_wide, is_dropped;
};

static bool id_rule_is_in(char c, char first, char last)
{
	return c >= first && c <= last;
}

static bool id_rule_is_blank(unsigned code)
{
	return code == 0xa0 || (code >= 0x2000 && code <= 0x200f) || code == 0x3000 ||
	       code == 0xfeff;
}

/* Other characters beyond ASCII are the same in the normal form, so they count byte by byte. */
static struct id_character id_rule_read_character(const char *text)
{
	const unsigned char *at = (const unsigned char *)text;
	unsigned code = 0;

	if (at[0] == 0xc2 && at[1])
		code = at[1];
	else if (at[0] >> 4 == 0xe && at[1] && at[2])
		code = (at[0] & 0xfu) << 12 | (at[1] & 0x3fu) << 6 | (at[2] & 0x3fu);
	if (code >= WIDE_FIRST && code <= WIDE_LAST)
		return (struct id_character){WIDE_LEN, (char)(code - WIDE_FIRST + '!'), true,
					     false};
	if (id_rule_is_blank(code))
		return (struct id_character){code == 0xa0 ? 2 : WIDE_LEN, ' ', false, true};
	return (struct id_character){1, *text, false, *at < ' ' || *at == 0x7f};
}

static char id_rule_other_case(char c)
{
	return id_rule_is_in(c, 'a', 'z') || id_rule_is_in(c, 'A', 'Z') ? (char)(c ^ 0x20) : c;
}

static char id_rule_mark(const struct id_rule *rule, const struct id_character *c)
{
	const bool changes =
		(rule->letter_case == ID_RULE_UPPER && id_rule_is_in(c->plain, 'a', 'z')) ||
		(rule->letter_case == ID_RULE_LOWER && id_rule_is_in(c->plain, 'A', 'Z'));

	return ID_SPELLING_MARKS[changes + 2 * c->is_wide];
}

bool id_rule_spelling_of(const struct id_rule *rule, const char *id, char out[ID_SPELLING_SIZE])
{
	const char *first = id + strspn(id, " ");
	char *to = out;

	*out = '\0';
	if (strlen(id) > ID_RULE_ID_MAX)
		return false;
	while (*id) {
		const struct id_character c = id_rule_read_character(id);

		if (c.is_dropped || strchr(rule->ignored, c.plain) || id < first ||
		    !id[strspn(id, " ")]) {
			if (strchr(ID_SPELLING_MARKS "\\", *id))
				*to++ = '\\';
			to = mempcpy(to, id, c.len);
		} else {
			*to++ = id_rule_mark(rule, &c);
		}
		id += c.len;
	}
	*to = '\0';
	return out[strspn(out, "#")];
}

/* Writes a character of a normal form as a mark asks for it. Returns the number of bytes. */
static size_t id_rule_write_marked(char c, ptrdiff_t mark, char out[WIDE_LEN])
{
	unsigned code;

	*out = mark & 1 ? id_rule_other_case(c) : c;
	if (mark < 2 || !id_rule_is_in(*out, '!', '~'))
		return 1;
	code = WIDE_FIRST + (unsigned)(*out - '!');
	out[0] = (char)(0xe0 | code >> 12);
	out[1] = (char)(0x80 | (code >> 6 & 0x3f));
	out[2] = (char)(0x80 | (code & 0x3f));
	return WIDE_LEN;
}

bool id_spell(const char *spelling, const char *normal, char out[ID_RULE_ID_MAX + 1])
{
	static const char marks[] = ID_SPELLING_MARKS;
	size_t len = 0;

	for (; *spelling; spelling++) {
		const char *mark = strchr(marks, *spelling);
		char next[WIDE_LEN];
		size_t n = 1;

		if (*spelling == '\\' && spelling[1])
			spelling++;
		*next = *spelling;
		if (mark && !*normal)
			return false;
		if (mark)
			n = id_rule_write_marked(*normal++, mark - marks, next);
		if (len + n > ID_RULE_ID_MAX)
			return false;
		memcpy(out + len, next, n);
		len += n;
	}
	out[len] = '\0';
	return !*normal;
}
