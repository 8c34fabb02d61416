/* What the checks of `biomatch doctor` share. */
#ifndef CLI_DOCTOR_H
#define CLI_DOCTOR_H

#include "base/conf/conf.h"
#include "base/conf/yaml.h"
#include "cli/cli.h"
#include "policy/policy.h"
#include "watch/alerts/reading.h"

enum verdict { DOCTOR_GOOD, DOCTOR_WARN, DOCTOR_WRONG };

struct doctor {
	const struct cli *cli;
	const char *path;  /* of the configuration */
	struct conf *conf; /* NULL where it cannot be read */
	json_t *findings;  /* NULL for text */
	bool wrong;
};

/* Says what was found; fix is a command or what to do, NULL where nothing has to be done. */
void doctor_say(struct doctor *d, enum verdict verdict, const char *part, const char *fix,
		const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Returns whether the packaged systemd units use this configuration. */
bool doctor_has_units(const struct doctor *d);

/* doctor_estate.c. table is the field "estate" of /status, or NULL. */
void doctor_estate(struct doctor *d, const json_t *table);
void doctor_galleries(struct doctor *d, const struct reading *metrics);

/* doctor_policy.c */
void doctor_policy(struct doctor *d);

/* doctor_cameras.c */
void doctor_liveness(struct doctor *d, const struct policy *policy);
void doctor_camera_faults(struct doctor *d, const struct reading *metrics);

/* doctor_feed.c */
void doctor_feed(struct doctor *d, const struct reading *metrics);

#endif
