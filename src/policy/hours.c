#include "hours.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/clock.h"
#include "base/parse.h"
#include "base/utc.h"
#include "loaded.h"

#define HOURS_DAY_MINUTES     (24 * 60)
#define HOURS_EVERY_DAY       0x7fu
#define HOURS_DEFAULT_WAIT_MS 120000
#define HOURS_IRREGULAR       "irregular"

/* "Mon-Fri 09:00-17:00". A span that ends on the next day belongs to the day on which it begins. */
struct hours_span {
	unsigned days;   /* 1 << tm_wday */
	int from, until; /* minutes after that day's beginning */
};

static bool hours_skip(const char **text, char expected)
{
	if (**text != expected)
		return false;
	++*text;
	return true;
}

static bool hours_read_time(const char **text, int *minutes)
{
	const char *t = *text;

	if (strspn(t, "0123456789") != 2 || t[2] != ':' || strspn(t + 3, "0123456789") != 2)
		return false;
	*minutes = (t[0] - '0') * 600 + (t[1] - '0') * 60 + (t[3] - '0') * 10 + t[4] - '0';
	*text += 5;
	return t[3] < '6' && *minutes <= HOURS_DAY_MINUTES;
}

static bool hours_read_weekday(const char **text, unsigned *day)
{
	static const char *const names[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};

	for (*day = 0; *day < 7; ++*day) {
		if (!strncasecmp(*text, names[*day], 3)) {
			*text += 3;
			return true;
		}
	}
	return false;
}

static bool hours_read_days(const char **text, unsigned *days)
{
	unsigned day, last;

	*days = HOURS_EVERY_DAY;
	if (!hours_read_weekday(text, &day))
		return true;
	last = day;
	if (hours_skip(text, '-') && !hours_read_weekday(text, &last))
		return false;
	for (*days = 1u << last; day != last; day = (day + 1) % 7)
		*days |= 1u << day;
	return hours_skip(text, ' ');
}

static bool hours_read_span(const char *text, struct hours_span *out)
{
	*out = (struct hours_span){.until = HOURS_DAY_MINUTES};
	if (!strcmp(text, "always"))
		out->days = HOURS_EVERY_DAY;
	if (out->days || !strcmp(text, "closed"))
		return true;
	if (!hours_read_days(&text, &out->days) || !hours_read_time(&text, &out->from) ||
	    !hours_skip(&text, '-') || !hours_read_time(&text, &out->until))
		return false;
	if (out->until < out->from)
		out->until += HOURS_DAY_MINUTES;
	return !*text && out->from != out->until;
}

/* Walks a list, or a single value as a list of one. */
static const struct yaml_value *hours_next(const struct yaml_value *list,
					   const struct yaml_value *after)
{
	if (list->kind == YAML_LIST)
		return after ? after->next : list->first;
	return after ? NULL : list;
}

static bool hours_are_irregular(const struct yaml_value *hours)
{
	return hours->text && !strcmp(hours->text, HOURS_IRREGULAR);
}

static bool hours_are_valid(const struct yaml_value *hours)
{
	struct hours_span span;

	for (const struct yaml_value *v = NULL; (v = hours_next(hours, v));) {
		if (!v->text || !hours_read_span(v->text, &span))
			return hours_are_irregular(hours);
	}
	return hours_next(hours, NULL) != NULL;
}

/* Returns whether a key is "SITE" or "SITE/CLASS" of some endpoints. */
static bool hours_name_group(const struct policy *policy, const char *key)
{
	const size_t len = strcspn(key, "/");
	struct policy_endpoint post;

	snprintf(post.site, sizeof(post.site), "%.*s", (int)len, key);
	return len < sizeof(post.site) && estate_own_site(policy, post.site) &&
	       (!key[len] || estate_count_post(policy, post.site, key + len + 1));
}

static int hours_order_keys(const void *one, const void *other)
{
	const struct yaml_value *const *a = one, *const *b = other;

	return strcmp((*a)->key, (*b)->key);
}

static int hours_sort(struct policy *policy)
{
	struct opening *opening = &policy->opening;
	size_t n = 0;

	for (const struct yaml_value *v = opening->hours; v; v = v->next)
		n++;
	opening->sorted = arena_alloc(&policy->arena, (n + 1) * sizeof(*opening->sorted));
	if (!opening->sorted)
		return BM_ENOMEM;
	for (const struct yaml_value *v = opening->hours; v; v = v->next)
		opening->sorted[opening->n_sorted++] = v;
	qsort(opening->sorted, n, sizeof(*opening->sorted), hours_order_keys);
	return 0;
}

static const struct yaml_value *hours_find(const struct opening *opening, const char *key)
{
	const struct yaml_value wanted = {.key = key}, *pointer = &wanted;
	const struct yaml_value *const *found =
		opening->sorted ? bsearch(&pointer, opening->sorted, opening->n_sorted,
					  sizeof(*opening->sorted), hours_order_keys)
				: NULL;

	return found ? *found : NULL;
}

static int hours_load_sites(struct policy *policy, const struct yaml_value *map, char *message)
{
	int error = 0;

	for (const struct yaml_value *v = map->first; v; v = v->next) {
		if (!hours_name_group(policy, v->key))
			error = policy_fail(
				policy, v, message,
				"opening: the estate has no SITE or SITE/CLASS \"%.128s\"", v->key);
		if (!hours_are_valid(v))
			error = policy_fail(policy, v, message,
					    "opening: %s needs hours as in 06:30-24:00 or [Mon-Fri "
					    "09:00-17:00, Sat 09:00-12:30], or always, closed or "
					    "irregular",
					    v->key);
	}
	policy->opening.hours = map->first;
	return policy_worse(error, hours_sort(policy));
}

static int hours_load_holidays(struct policy *policy, const struct yaml_value *list, char *message)
{
	int error = 0;

	for (const struct yaml_value *v = list->first; v; v = v->next) {
		int64_t day;

		if (!v->text || utc_parse_day(v->text, &day))
			error = policy_fail(policy, v, message,
					    "opening: a holiday is a day, as in 2026-12-25");
	}
	policy->opening.holidays = list->first;
	return error;
}

static bool hours_read_offset(const char *text, struct opening *out)
{
	const bool is_west = hours_skip(&text, '-');
	int minutes;

	if ((!is_west && !hours_skip(&text, '+')) || !hours_read_time(&text, &minutes))
		return false;
	out->has_offset = true;
	out->offset_minutes = is_west ? -minutes : minutes;
	return !*text && minutes <= 14 * 60;
}

static int hours_refuse(const struct policy *policy, const struct yaml_value *at, char *message)
{
	return policy_fail(
		policy, at, message,
		"opening has the form {max_wait: 1s to 1d, utc_offset: \"+08:00\", hours: "
		"{SITE: 06:30-24:00}, holidays: [2026-12-25]}");
}

static int hours_load_setting(struct policy *policy, const struct yaml_value *v, char *message)
{
	static const char *const keys[] = {"hours", "holidays", "utc_offset", "max_wait", NULL};
	struct opening *opening = &policy->opening;

	if (policy_refuse_misspelt(policy, v, message, "opening", keys))
		return BM_ECONF;
	if (!strcmp(v->key, "hours") && v->kind == YAML_MAP)
		return hours_load_sites(policy, v, message);
	if (!strcmp(v->key, "holidays") && v->kind == YAML_LIST)
		return hours_load_holidays(policy, v, message);
	if (!strcmp(v->key, "utc_offset") && v->text && hours_read_offset(v->text, opening))
		return 0;
	if (!strcmp(v->key, "max_wait") && v->text &&
	    !parse_duration_ms(v->text, 1000, CLOCK_DAY_MS, &opening->max_wait_ms))
		return 0;
	return hours_refuse(policy, v, message);
}

int hours_load(struct policy *policy, const struct yaml_value *map, char *message)
{
	int error = 0;

	if (!map)
		return 0;
	if (map->kind != YAML_MAP)
		return hours_refuse(policy, map, message);
	policy->opening.all = map->first;
	for (const struct yaml_value *v = map->first; v; v = v->next)
		error = policy_worse(error, hours_load_setting(policy, v, message));
	return error;
}

uint64_t policy_max_wait_ms(const struct policy *policy)
{
	return policy->opening.max_wait_ms ? policy->opening.max_wait_ms : HOURS_DEFAULT_WAIT_MS;
}

bool policy_utc_offset(const struct policy *policy, int *minutes)
{
	*minutes = policy->opening.offset_minutes;
	return policy->opening.has_offset;
}

/* Returns the time on the sites' clocks, as if it were UTC. */
static time_t hours_local(const struct opening *opening, int64_t now_ms)
{
	const time_t now = (time_t)(now_ms / 1000);
	struct tm local;

	if (opening->has_offset)
		return now + (time_t)opening->offset_minutes * 60;
	return localtime_r(&now, &local) ? now + local.tm_gmtoff : now;
}

/* A holiday counts as a Sunday. */
static int hours_weekday(const struct opening *opening, time_t local)
{
	char text[UTC_SIZE];
	struct tm day;

	if (!gmtime_r(&local, &day))
		return 0;
	utc_format_day(local, text);
	for (const struct yaml_value *v = opening->holidays; v; v = v->next) {
		if (!strcmp(text, v->text))
			return 0;
	}
	return day.tm_wday;
}

static bool hours_cover(const struct yaml_value *hours, int weekday, int minute)
{
	struct hours_span span;

	for (const struct yaml_value *v = NULL; (v = hours_next(hours, v));) {
		if (hours_read_span(v->text, &span) && span.days >> weekday & 1 &&
		    minute >= span.from && minute < span.until)
			return true;
	}
	return false;
}

enum policy_duty hours_duty(const struct opening *opening, const char *site, const char *class,
			    int64_t now_ms)
{
	const time_t local = hours_local(opening, now_ms);
	const int minute = (int)(local % CLOCK_DAY_S / 60);
	const struct yaml_value *hours;
	char key[sizeof(struct policy_endpoint)];

	snprintf(key, sizeof(key), "%s/%s", site, class);
	hours = hours_find(opening, key) ?: hours_find(opening, site);
	if (hours && hours_are_irregular(hours))
		return POLICY_IRREGULAR;
	if (!hours || hours_cover(hours, hours_weekday(opening, local), minute) ||
	    hours_cover(hours, hours_weekday(opening, local - CLOCK_DAY_S),
			minute + HOURS_DAY_MINUTES))
		return POLICY_OPEN;
	return POLICY_CLOSED;
}

static const struct yaml_value *hours_find_setting(const struct opening *opening, const char *key)
{
	const struct yaml_value *v = opening->all;

	while (v && strcmp(v->key, key) != 0)
		v = v->next;
	return v;
}

static bool hours_are_same(const struct yaml_value *other, const struct yaml_value *setting)
{
	const struct yaml_value *a = NULL, *b = NULL;

	if (!other)
		return false;
	do {
		a = hours_next(other, a);
		b = hours_next(setting, b);
	} while (a && b && !strcmp(a->text, b->text));
	return !a && !b;
}

/* Writes the settings that the others lack. */
static void hours_put_own(const struct yaml_value *first, const struct opening *others,
			  const struct yaml_value *(*find)(const struct opening *, const char *),
			  const char *what, FILE *out)
{
	for (const struct yaml_value *setting = first; setting; setting = setting->next) {
		if (setting->kind == YAML_MAP ||
		    hours_are_same(find(others, setting->key), setting))
			continue;
		fprintf(out, "opening: %s %s", what, setting->key);
		for (const struct yaml_value *v = NULL; (v = hours_next(setting, v));)
			fprintf(out, " %s", v->text);
		fputc('\n', out);
	}
}

void hours_compare(const struct opening *from, const struct opening *to, FILE *out)
{
	hours_put_own(from->all, to, hours_find_setting, "removed", out);
	hours_put_own(to->all, from, hours_find_setting, "added", out);
	hours_put_own(from->hours, to, hours_find, "removed", out);
	hours_put_own(to->hours, from, hours_find, "added", out);
}
