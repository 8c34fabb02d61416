#include "words.h"

#include <math.h>

#include "base/text/spelling.h"

#define WORDS_LEN 64

/* Each word is between spaces, and spelt as words_reduce returns it. */
static const char words_yes[] = " yes y true t ja wahr oui vrai si sí sim verdadero 是 ✓ ✔ ";
static const char words_no[] = " no n false f nein falsch non faux não falso 否 ✗ ✘ ";
static const char words_through[] =
	" match matched decisionmatch pass passed accept accepted ok success successful succeeded "
	"verified allow allowed granted approved clear cleared admitted through open opened green "
	"same 通過 通过 成功 匹配 ";
static const char words_stopped[] =
	" nomatch nonmatch notmatch notmatched mismatch unmatched decisionnomatch decisionrefer "
	"fail failed failure reject rejected deny denied refuse refused declined notverified "
	"unsuccessful notok nok ng refer referred referral manual review manualreview officer "
	"uncertain noface stop stopped closed red different 不通過 不通过 未通過 未通过 失敗 失败 "
	"拒絕 拒绝 不匹配 ";
static const char words_impostors[] =
	" impostor imposter different stranger nonmate nonmated fraud attack nomatch nonmatch "
	"mismatch mismatched differentperson differentpersons nontarget ";
static const char words_holders[] =
	" genuine same mate mated honest holder bonafide match matched sameperson target ";

bool words_number(const char *text, double *out)
{
	char copy[WORDS_LEN], *comma, *end;

	if (!*text || strlen(text) >= sizeof(copy) || text[strspn(text, "+-0123456789.,eE")])
		return false;
	comma = strchr(strcpy(copy, text), ',');
	if (comma)
		*comma = '.';
	*out = strtod(copy, &end);
	return !*end && fabs(*out) < 1e15;
}

/* Drops letter case, spaces and punctuation. 1 and 0 become "yes" and "no". */
static void words_reduce(const char *text, char out[WORDS_LEN + 2])
{
	char folded[WORDS_LEN];
	size_t len = 0;
	double number;

	if (words_number(text, &number))
		text = number == 1 ? "yes" : number == 0 ? "no" : "number";
	if (spelling_fold(text, folded, sizeof(folded)))
		strcpy(folded, "long");
	out[len++] = ' ';
	for (const char *c = folded; *c; c++) {
		if (!strchr(" _-./!?#", *c))
			out[len++] = *c;
	}
	strcpy(out + len, " ");
}

static bool words_is_empty(const char *reduced)
{
	return strstr("  na null none unknown – — ", reduced);
}

/* Punctuation counts here, since -1 is not 1. */
static bool words_has(const struct list *list, const char *text)
{
	for (size_t i = 0; i < list->n; i++) {
		if (!strcasecmp(list->items[i], text))
			return true;
	}
	return false;
}

enum word words_passed(const char *text, const struct options *options)
{
	char word[WORDS_LEN + 2];

	if (words_has(&options->passed, text))
		return WORD_YES;
	if (words_has(&options->stopped, text))
		return WORD_NO;
	words_reduce(text, word);
	if (words_is_empty(word))
		return WORD_NONE;
	if (strstr(words_yes, word) || strstr(words_through, word))
		return WORD_YES;
	return strstr(words_no, word) || strstr(words_stopped, word) ? WORD_NO : WORD_UNKNOWN;
}

enum word words_impostor(const char *text, bool yes_is_impostor)
{
	char word[WORDS_LEN + 2];

	words_reduce(yes_is_impostor && !strcasecmp(text, "x") ? "yes" : text, word);
	if (words_is_empty(word))
		return WORD_NONE;
	if (strstr(words_impostors, word) || strstr(yes_is_impostor ? words_yes : words_no, word))
		return WORD_YES;
	return strstr(words_holders, word) || strstr(yes_is_impostor ? words_no : words_yes, word)
		       ? WORD_NO
		       : WORD_UNKNOWN;
}
