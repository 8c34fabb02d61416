/* doctor: whether the deployment that the policy describes is there. */
#include <stdio.h>
#include <string.h>

#include "doctor.h"
#include "roll.h"
#include "traffic.h"

#define DOCTOR_GROUPS_NAMED 3
#define DOCTOR_NAMES_LEN    640

/* Names the first groups that lack endpoints or certificates, as in ": hall/lane 3, 17-19". */
static const char *doctor_name_groups(const json_t *table, const char *field,
				      char out[DOCTOR_NAMES_LEN])
{
	const json_t *sites = json_object_get(table, "sites");
	size_t n = 0, len = 0;

	*out = '\0';
	for (size_t s = 0; s < json_array_size(sites); s++) {
		const json_t *site = json_array_get(sites, s);
		const json_t *groups = json_object_get(site, "classes");

		for (size_t g = 0; g < json_array_size(groups); g++) {
			const json_t *group = json_array_get(groups, g);
			const char *numbers = roll_text(group, field);

			if (!*numbers || !strcmp(roll_text(group, "state"), "office") ||
			    (!strcmp(field, "absent") && !roll_number(group, "missing")) ||
			    ++n > DOCTOR_GROUPS_NAMED)
				continue;
			len += (size_t)snprintf(out + len, DOCTOR_NAMES_LEN - len,
						"%c %.63s/%.63s %.60s", len ? ';' : ':',
						roll_text(site, "site"), roll_text(group, "class"),
						strlen(numbers) > 60 ? "(many)" : numbers);
		}
	}
	if (n > DOCTOR_GROUPS_NAMED)
		snprintf(out + len, DOCTOR_NAMES_LEN - len, "; and others");
	return out;
}

void doctor_estate(struct doctor *d, const json_t *table)
{
	const long long expected = roll_number(table, "expected");
	const long long uncertified = expected - roll_number(table, "certified");
	char names[DOCTOR_NAMES_LEN];

	if (!expected)
		return;
	if (uncertified)
		doctor_say(d, DOCTOR_LACKS, "estate",
			   doctor_fix(d,
				      "biomatch cert estate certificates%s  # another CA's count "
				      "once they connect",
				      d->config_option),
			   "%lld of %lld endpoints have no known valid certificate%s", uncertified,
			   expected, doctor_name_groups(table, "uncertified", names));
	doctor_say(d, roll_number(table, "missing") ? DOCTOR_WARN : DOCTOR_GOOD, "estate",
		   "biomatch estate lists them; check their power, network and certificates",
		   "%lld of %lld endpoints are connected, and open sites miss %lld%s",
		   roll_number(table, "connected"), expected, roll_number(table, "missing"),
		   doctor_name_groups(table, "absent", names));
	if (json_is_true(json_object_get(table, "partial")))
		doctor_say(
			d, DOCTOR_WARN, "estate",
			"see estate_not_exchanged or notices_not_shared in the daemons' logs",
			"another daemon does not report its endpoints, so they count as missing");
}

/* Returns how many lines it has said. */
static size_t doctor_site_traffic(struct doctor *d, const json_t *site)
{
	const json_t *stops = json_object_get(site, "stops");
	const json_t *causes = json_object_get(site, "causes");
	char text[TRAFFIC_TEXT_LEN];

	for (size_t i = 0; i < json_array_size(stops); i++)
		doctor_say(d, DOCTOR_WRONG, "travellers",
			   "see 'The gates refuse everybody' in the runbook", "%s",
			   traffic_describe_stop(site, json_array_get(stops, i), text));
	for (size_t i = 0; i < json_array_size(causes); i++)
		doctor_say(d, DOCTOR_WARN, "travellers",
			   "send somebody through; if that fails, see 'The gates refuse everybody' "
			   "in the runbook",
			   "%s", traffic_describe_cause(site, json_array_get(causes, i), text));
	return json_array_size(stops) + json_array_size(causes);
}

void doctor_traffic(struct doctor *d, const json_t *traffic)
{
	const json_t *sites = json_object_get(traffic, "sites");
	char text[TRAFFIC_TEXT_LEN];
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(sites); i++)
		n += doctor_site_traffic(d, json_array_get(sites, i));
	if (traffic && !n)
		doctor_say(d, roll_number(traffic, "passed") ? DOCTOR_GOOD : DOCTOR_WARN,
			   "travellers",
			   "nothing, if the sites are quiet; otherwise see 'The gates refuse "
			   "everybody' in the runbook",
			   "%s", traffic_describe(traffic, NULL, text));
}

/* The metrics name only the first galleries, and add up the rest as "other". */
bool doctor_may_have_gallery(const struct reading *metrics, const char *name)
{
	char label[READING_LABEL_MAX];

	for (size_t i = 0; i < metrics->n; i++) {
		if (strcmp(metrics->samples[i].name, "biomatch_gallery_subjects") != 0)
			continue;
		reading_label(&metrics->samples[i], "gallery", label);
		if (!strcmp(label, name) || !strcmp(label, "other"))
			return true;
	}
	return false;
}

/* names has the form " one two ". */
static void doctor_add_missing(const struct yaml_value *list, const struct reading *metrics,
			       char names[DOCTOR_NAMES_LEN])
{
	for (const struct yaml_value *v = list ? list->first : NULL; v; v = v->next) {
		const size_t len = strlen(names);
		char word[80];

		if (!v->text || !strcmp(v->text, "*") || doctor_may_have_gallery(metrics, v->text))
			continue;
		snprintf(word, sizeof(word), " %.64s ", v->text);
		if (!strstr(names, word))
			snprintf(names + len, DOCTOR_NAMES_LEN - len, "%s", word + 1);
	}
}

/* A policy without an estate may be a collection of examples, most of which nobody uses. */
void doctor_galleries(struct doctor *d, const struct reading *metrics)
{
	char message[YAML_MESSAGE_LEN], names[DOCTOR_NAMES_LEN] = " ";
	const struct yaml_value *purposes;
	struct yaml_tree *tree;

	if (!d->policy || reading_sum(metrics, "biomatch_estate_expected", NULL) < 1 ||
	    yaml_tree_open(d->conf->policy.file, &tree, message))
		return;
	purposes = yaml_find(yaml_tree_root(tree), "purposes");
	for (const struct yaml_value *p = purposes ? purposes->first : NULL; p; p = p->next)
		doctor_add_missing(yaml_find(p, "galleries"), metrics, names);
	yaml_tree_close(tree);
	names[strlen(names) - 1] = '\0';
	if (*names)
		doctor_say(d, DOCTOR_LACKS, "galleries",
			   doctor_fix_with(d, POLICY_ADMIN,
					   "%s gallery create --policy=%s --purpose=%s", d->caller,
					   QUOTED(d->conf->policy.file),
					   doctor_purpose(d, POLICY_ADMIN, NULL)),
			   "the policy names galleries that do not exist:%s", names);
}
