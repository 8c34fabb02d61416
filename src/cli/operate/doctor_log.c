/* doctor: the upkeep of a shared log. */
#include "doctor.h"

void doctor_log(struct doctor *d, const struct reading *metrics)
{
	const double step = reading_sum(metrics, "biomatch_log_due_step", NULL);

	if (step > 0)
		doctor_say(d, DOCTOR_WARN, "schema",
			   doctor_fix(d,
				      "biomatchd%s --log-upgrade  # applies the SQL, or prints it "
				      "for the database's administrator",
				      d->config_option),
			   "step %.0f of the schema in PostgreSQL is due", step);
}
