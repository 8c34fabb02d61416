#include "words.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"

static void words_put_option(const struct policy_option *o, const struct policy_purpose *p,
			     FILE *out)
{
	if (!o->kind->put(o, p, out))
		fputs(o->unset, out);
}

char *words_of_option(const struct policy_option *option, const struct policy_purpose *purpose)
{
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);

	if (!out)
		return NULL;
	words_put_option(option, purpose, out);
	if (!fclose(out))
		return text;
	free(text);
	return NULL;
}

void words_put_times(const char *text, FILE *out)
{
	static const char letters[] = "smhdy";
	static const char *const units[] = {"second", "minute", "hour", "day", "year"};

	while (*text) {
		const size_t digits = strspn(text, "0123456789");
		const char *unit = digits && text[digits] ? strchr(letters, text[digits]) : NULL;

		if (!unit || isalpha((unsigned char)text[digits + 1])) {
			fputc(*text++, out);
			continue;
		}
		fprintf(out, "%.*s %s%s", (int)digits, text, units[unit - letters],
			digits == 1 && *text == '1' ? "" : "s");
		text += digits + 1;
	}
}

void words_put_value(const struct policy_option *option, const char *text, FILE *out)
{
	const double share = option->share_of ? strtod(text, NULL) : 0;

	if (option->has_times)
		words_put_times(text, out);
	else
		fputs(text, out);
	if (share > 0)
		fprintf(out, " (one %s in %.0f)", option->share_of, 1 / share);
}

/* Gates decide on a traveller at once, and enrol nobody. */
static bool words_is_for_gates(const struct policy_purpose *p)
{
	return p->priority == BATCH_LANE && !policy_has_operation(p, POLICY_ENROL) &&
	       (policy_has_operation(p, POLICY_VERIFY) || policy_has_operation(p, POLICY_WALK));
}

bool words_is_gate(const struct policy *policy, const struct estate_group *group)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (words_is_for_gates(&policy->purposes[i]) &&
		    policy_is_for(&policy->purposes[i], group->class, group->supplier))
			return true;
	}
	return false;
}

void words_put_users(const struct policy *policy, const struct policy_purpose *purpose, FILE *out)
{
	const uint64_t n = estate_count_users(policy, purpose).all;

	if (n)
		fprintf(out, "; %" PRIu64 " %s%s this purpose", n,
			words_is_for_gates(purpose) ? "gate" : "endpoint",
			n == 1 ? " uses" : "s use");
}

static bool words_is_default(const struct policy_option *o, const struct policy_purpose *purpose)
{
	return !memcmp((const char *)purpose + o->at, (const char *)&policy_purpose_default + o->at,
		       o->size);
}

void policy_describe(const struct policy_purpose *purpose, FILE *out)
{
	for (const struct policy_option *o = policy_options; o->key; o++) {
		if (!o->words || (o->is_quiet && words_is_default(o, purpose)))
			continue;
		fprintf(out, "%s ", o->words);
		words_put_option(o, purpose, out);
		fputc('\n', out);
	}
}
