#include "base/file.h"
#include "monthly.h"

static void monthly_csv_figure(const struct rates_figure *f, FILE *out)
{
	fprintf(out, ",%.0f,%.0f,%.0f,%.6g,%.6g,%.6g", f->trials, f->errors, f->people,
		f->rate.rate, f->rate.low, f->rate.high);
}

static void monthly_csv_row(const struct view *view, size_t point, FILE *out)
{
	struct rates_figure fnmr, fmr;

	view_rates(view, point, &fnmr, &fmr);
	fprintf(out, "%s,%s,", view->month, view_names[view->by]);
	file_write_csv(out, view->name, ',');
	file_write_csv(out, view->model, ',');
	file_write_csv(out, view->calibration, ',');
	if (point == RATES_AS_DECIDED)
		fputs("as decided", out);
	else
		fprintf(out, "%g", rates_target(point));
	for (int total = 0; total < RATES_TOTALS; total++)
		fprintf(out, ",%d", view->counts.totals[total]);
	monthly_csv_figure(&fnmr, out);
	monthly_csv_figure(&fmr, out);
	fputc(',', out);
	file_write_csv(out, view->staged, '\r');
	fputc('\n', out);
}

void monthly_csv(const struct monthly *monthly, FILE *out)
{
	fputs("month,by,name,model,calibration,target_fmr,match,no_match,uncertain,not_acquired,"
	      "no_reference,found_same,found_different,found_undecided,"
	      "fnmr_trials,fnmr_errors,fnmr_people,fnmr,fnmr_low,fnmr_high,"
	      "fmr_trials,fmr_errors,fmr_people,fmr,fmr_low,fmr_high,staged_model\r\n",
	      out);
	for (size_t i = 0; i < monthly->n; i++) {
		const struct view *view = &monthly->views[i];

		monthly_csv_row(view, RATES_AS_DECIDED, out);
		for (size_t point = 0; point < view->targets && point < RATES_POINTS; point++)
			monthly_csv_row(view, point, out);
	}
}
