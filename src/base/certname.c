#include "certname.h"

#include <inttypes.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#include "bytes.h"

#define CERTNAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define CERTNAME_DNS     "DNS:"
#define CERTNAME_ISSUER  "issuer."
#define CERTNAME_NUMBER  31
#define CERTNAME_PARTS   8
#define CERTNAME_PART    64

struct certname_rule {
	char pattern[CERTNAME_MAX], endpoint[CERTNAME_MAX];
};

/* The placeholders of a pattern, each with its braces, and the texts that they have matched. */
struct certname_parts {
	char name[CERTNAME_PARTS][CERTNAME_PART], value[CERTNAME_PARTS][CERTNAME_PART];
	size_t n;
};

bool certname_is_endpoint(const char *uri)
{
	static const size_t longest[] = {63, 63, 63, CERTNAME_NUMBER};

	if (strncmp(uri, CERTNAME_SCHEME, strlen(CERTNAME_SCHEME)) != 0)
		return false;
	uri += strlen(CERTNAME_SCHEME);
	for (int part = 0; part < 4; part++) {
		const size_t len = strspn(uri, CERTNAME_LETTERS);

		if (!len || len > longest[part] || uri[len] != (part < 3 ? '/' : '\0'))
			return false;
		uri += len + 1;
	}
	return true;
}

/* Returns false after the last rule. A rule that is too long has an empty pattern. */
static bool certname_next_rule(const char **rules, struct certname_rule *out)
{
	const char *line = *rules, *tab = line ? strchr(line, '\t') : NULL;
	const char *end = tab ? strchr(tab, '\n') : NULL;

	if (!end)
		return false;
	if (snprintf(out->pattern, CERTNAME_MAX, "%.*s", (int)(tab - line), line) >= CERTNAME_MAX ||
	    snprintf(out->endpoint, CERTNAME_MAX, "%.*s", (int)(end - tab - 1), tab + 1) >=
		    CERTNAME_MAX)
		*out = (struct certname_rule){0};
	*rules = end + 1;
	return true;
}

/* Returns the length of the placeholder at the start of text, or 0 if it is malformed. */
static size_t certname_placeholder(const char *text)
{
	const size_t len = strspn(text + 1, CERTNAME_LETTERS);

	return len && len + 2 < CERTNAME_PART && text[len + 1] == '}' ? len + 2 : 0;
}

static const char *certname_value(const struct certname_parts *parts, const char *name, size_t len)
{
	for (size_t i = 0; len && i < parts->n; i++) {
		if (!strncmp(parts->name[i], name, len))
			return parts->value[i];
	}
	return NULL;
}

static bool certname_add_part(struct certname_parts *parts, const char *name, const char *value,
			      size_t value_len)
{
	const size_t len = certname_placeholder(name);

	if (!len || !value_len || value_len >= CERTNAME_PART || parts->n == CERTNAME_PARTS ||
	    certname_value(parts, name, len))
		return false;
	snprintf(parts->name[parts->n], CERTNAME_PART, "%.*s", (int)len, name);
	snprintf(parts->value[parts->n++], CERTNAME_PART, "%.*s", (int)value_len, value);
	return true;
}

/* A placeholder ends before the character that follows it in the pattern, so nothing is retried. */
static bool certname_match(const char *pattern, const char *text, struct certname_parts *parts)
{
	while (*pattern) {
		const size_t len = *pattern == '{' ? certname_placeholder(pattern) : 0;
		size_t taken = 0;

		if (!len) {
			if (*pattern++ != *text++)
				return false;
			continue;
		}
		while (text[taken] && text[taken] != pattern[len] &&
		       strchr(CERTNAME_LETTERS, text[taken]))
			taken++;
		if (!certname_add_part(parts, pattern, text, taken))
			return false;
		pattern += len;
		text += taken;
	}
	return !*text;
}

static bool certname_fill(const char *form, const struct certname_parts *parts,
			  char out[CERTNAME_MAX])
{
	size_t len = 0;

	*out = '\0';
	while (*form && len < CERTNAME_MAX) {
		const size_t name_len = *form == '{' ? certname_placeholder(form) : 0;
		const char *value = certname_value(parts, form, name_len);

		len += (size_t)snprintf(out + len, CERTNAME_MAX - len, "%.*s",
					value ? CERTNAME_PART : 1, value ? value : form);
		form += value ? name_len : 1;
	}
	return len < CERTNAME_MAX && certname_is_endpoint(out);
}

/* Returns false for a text that is too long, or has a NUL and so could be read as another. */
static bool certname_text(const ASN1_STRING *string, char out[CERTNAME_MAX])
{
	unsigned char *text = NULL;
	const int len = ASN1_STRING_to_UTF8(&text, string);
	const bool is_whole = len > 0 && len < CERTNAME_MAX && !memchr(text, '\0', (size_t)len);

	if (is_whole)
		snprintf(out, CERTNAME_MAX, "%.*s", len, (const char *)text);
	OPENSSL_free(text);
	return is_whole;
}

const ASN1_STRING *certname_upn(const GENERAL_NAME *name)
{
	const OTHERNAME *other = name->type == GEN_OTHERNAME ? name->d.otherName : NULL;

	if (!other || OBJ_obj2nid(other->type_id) != NID_ms_upn ||
	    other->value->type != V_ASN1_UTF8STRING)
		return NULL;
	return other->value->value.utf8string;
}

/* The subject is a path from the domain to the person, in either direction. */
bool certname_is_folder(const X509_NAME *subject, int at)
{
	const int domain = X509_NAME_get_index_by_NID(subject, NID_domainComponent, -1);

	if (domain < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at - 1) != at)
		return false;
	return domain < at ? X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0
			   : X509_NAME_get_index_by_NID(subject, NID_commonName, -1) < at;
}

bool certname_next_field(const char **list, char out[CERTNAME_MAX])
{
	const char *field = *list + strspn(*list, ", ");
	const size_t len = strcspn(field, ", ");

	snprintf(out, CERTNAME_MAX, "%.*s", (int)len, field);
	*list = field + len;
	return len != 0;
}

/* Rewrites a person's name so that it can be the last part of an endpoint. */
static void certname_make_number(char text[CERTNAME_MAX])
{
	const size_t len = strlen(text);

	if (len > CERTNAME_NUMBER || text[strspn(text, CERTNAME_LETTERS " ")])
		snprintf(text, CERTNAME_MAX, "%016" PRIx64, bytes_checksum(text, len));
	for (char *space = text; (space = strchr(space, ' '));)
		*space = '_';
}

/* A search among a certificate's values. Exactly one of them has to match. */
struct certname_search {
	const char *pattern;
	struct certname_parts before, found;
	unsigned n;
	bool is_person; /* the value is any name of a person */
};

static void certname_try(struct certname_search *search, const ASN1_STRING *string)
{
	struct certname_parts parts = search->before;
	char text[CERTNAME_MAX];

	if (!string || !certname_text(string, text))
		return;
	if (search->is_person)
		certname_make_number(text);
	if (certname_match(search->pattern, text, &parts)) {
		search->found = parts;
		search->n++;
	}
}

/* Returns the NID of a condition like "OU=..." or "issuer.CN=...", and NID_undef for all others. */
static int certname_field(const char *condition)
{
	const char *equals = strchr(condition, '=');
	char name[CERTNAME_PART];
	int nid;

	if (!equals)
		return NID_undef;
	if (!strncmp(condition, CERTNAME_ISSUER, strlen(CERTNAME_ISSUER)))
		condition += strlen(CERTNAME_ISSUER);
	snprintf(name, sizeof(name), "%.*s", (int)(equals - condition), condition);
	ERR_set_mark();
	nid = OBJ_txt2nid(name);
	ERR_pop_to_mark();
	return nid;
}

static bool certname_holds(const char *condition, bool is_person, bool any_name,
			   const X509 *certificate, const GENERAL_NAMES *names,
			   struct certname_parts *parts)
{
	const bool is_dns = !strncmp(condition, CERTNAME_DNS, strlen(CERTNAME_DNS));
	const bool is_upn = !strncmp(condition, CERTNAME_UPN ":", strlen(CERTNAME_UPN ":"));
	const int nid = certname_field(condition);
	const X509_NAME *fields = strncmp(condition, CERTNAME_ISSUER, strlen(CERTNAME_ISSUER))
					  ? X509_get_subject_name(certificate)
					  : X509_get_issuer_name(certificate);
	struct certname_search search = {
		.pattern = condition, .before = *parts, .is_person = is_person && any_name};

	if (nid)
		search.pattern = strchr(condition, '=') + 1;
	else if (is_dns || is_upn)
		search.pattern = strchr(condition, ':') + 1;
	for (int i = -1; nid && (i = X509_NAME_get_index_by_NID(fields, nid, i)) >= 0;) {
		if (!is_person || !certname_is_folder(fields, i))
			certname_try(&search,
				     X509_NAME_ENTRY_get_data(X509_NAME_get_entry(fields, i)));
	}
	for (int i = 0; !nid && i < sk_GENERAL_NAME_num(names); i++) {
		const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);

		if (is_upn)
			certname_try(&search, certname_upn(name));
		else if (name->type == (is_dns ? GEN_DNS : GEN_URI))
			certname_try(&search, name->d.ia5);
	}
	*parts = search.found;
	return search.n == 1;
}

/* Cuts the next condition off a pattern; returns NULL after the last. */
static const char *certname_next_condition(char **pattern)
{
	const char *condition = strsep(pattern, ",");

	return condition ? condition + strspn(condition, " ") : NULL;
}

/* Returns whether the condition is "CN={n}", and the endpoint ends in "/{n}". */
static bool certname_is_person(const char *condition, const char *endpoint)
{
	const char *number = strrchr(endpoint, '/');

	return number && !strncmp(condition, "CN={", 4) &&
	       !condition[3 + certname_placeholder(condition + 3)] &&
	       !strcmp(condition + 3, number + 1);
}

static bool certname_apply(struct certname_rule *rule, bool any_name, const X509 *certificate,
			   const GENERAL_NAMES *names, char out[CERTNAME_MAX])
{
	struct certname_parts parts = {0};
	char *rest = rule->pattern;
	const char *condition;

	while ((condition = certname_next_condition(&rest))) {
		const bool is_person = certname_is_person(condition, rule->endpoint);

		if (!certname_holds(condition, is_person, any_name, certificate, names, &parts))
			return false;
	}
	return certname_fill(rule->endpoint, &parts, out);
}

static const char *certname_check_rule(struct certname_rule rule)
{
	struct certname_parts parts = {0};
	char *rest = rule.pattern, endpoint[CERTNAME_MAX];
	const char *condition;

	if (!*rule.pattern)
		return "a rule is empty, or longer than 255 bytes";
	for (const char *at = rule.pattern; (at = strchr(at, '{')); at++) {
		if (!certname_add_part(&parts, at, "1", 1) || at[certname_placeholder(at)] == '{')
			return "write up to 8 different placeholders, as in {site}, with text "
			       "between";
	}
	while ((condition = certname_next_condition(&rest))) {
		if (!certname_field(condition) &&
		    strncmp(condition, CERTNAME_DNS, strlen(CERTNAME_DNS)) != 0 &&
		    condition[strcspn(condition, ":=")] != ':')
			return "each condition is a URI, DNS:NAME, or a field as in OU={class}";
	}
	return certname_fill(rule.endpoint, &parts, endpoint)
		       ? NULL
		       : "its endpoint must be biomatch://DEPLOYMENT/SITE/CLASS/NUMBER, with the "
			 "pattern's placeholders";
}

int certname_check_rules(const char *rules, char message[CERTNAME_MAX])
{
	struct certname_rule rule;

	while (certname_next_rule(&rules, &rule)) {
		const char *wrong = certname_check_rule(rule);

		if (wrong) {
			snprintf(message, CERTNAME_MAX, "\"%.80s\": %s", rule.pattern, wrong);
			return BM_EINVAL;
		}
	}
	return 0;
}

/* Returns the number of URIs of the service's own scheme; out gets the last, if it is printable. */
static unsigned certname_own(const GENERAL_NAMES *names, char out[CERTNAME_MAX])
{
	const size_t prefix = strlen(CERTNAME_SCHEME);
	unsigned n = 0;

	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
		const int len = name->type == GEN_URI ? ASN1_STRING_length(name->d.ia5) : 0;
		const unsigned char *text = len ? ASN1_STRING_get0_data(name->d.ia5) : NULL;
		int printable = 0;

		if ((size_t)len <= prefix || memcmp(text, CERTNAME_SCHEME, prefix) != 0)
			continue;
		while (printable < len && text[printable] > ' ' && text[printable] <= '~')
			printable++;
		snprintf(out, CERTNAME_MAX, "%.*s",
			 printable == len && len < CERTNAME_MAX ? len : 0, (const char *)text);
		n++;
	}
	return n;
}

int certname_endpoint(const X509 *certificate, const char *rules, char out[CERTNAME_MAX])
{
	int found;
	GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, &found, NULL);
	const unsigned own = certname_own(names, out);
	struct certname_rule rule;
	bool is_named = own == 1;

	/* A name that cannot be read must not count as no name. */
	if (!names && found >= 0) {
		*out = '\0';
		return BM_ETLS;
	}
	/* A rule that fits the name as it is comes before one that rewrites it. */
	for (int pass = 0; !own && pass < 2; pass++) {
		for (const char *rest = rules; !is_named && certname_next_rule(&rest, &rule);)
			is_named = certname_apply(&rule, pass == 1, certificate, names, out);
	}
	if (!is_named)
		*out = '\0';
	GENERAL_NAMES_free(names);
	return 0;
}
