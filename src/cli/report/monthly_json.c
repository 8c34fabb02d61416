#include "funnel.h"

json_t *monthly_figure_json(const struct rates_figure *f)
{
	return json_pack("{s:f, s:f, s:f, s:I, s:I, s:I}", "rate", f->rate.rate, "low", f->rate.low,
			 "high", f->rate.high, "errors", (json_int_t)f->errors, "trials",
			 (json_int_t)f->trials, "people", (json_int_t)(f->people + 0.5));
}

static json_t *monthly_point_json(const struct view *view, size_t point)
{
	struct rates_figure fnmr, fmr;
	json_t *root;

	view_rates(view, point, &fnmr, &fmr);
	root = json_pack("{s:o, s:o}", "fnmr", monthly_figure_json(&fnmr), "fmr",
			 monthly_figure_json(&fmr));
	if (root && point != RATES_AS_DECIDED &&
	    json_object_set_new(root, "target_fmr", json_real(rates_target(point)))) {
		json_decref(root);
		return NULL;
	}
	return root;
}

static json_t *monthly_points_json(const struct view *view)
{
	json_t *points = json_array();

	for (size_t i = 0; i < view->targets && i < RATES_POINTS && points; i++) {
		if (json_array_append_new(points, monthly_point_json(view, i))) {
			json_decref(points);
			points = NULL;
		}
	}
	return points;
}

static json_t *monthly_totals_json(const int32_t *n)
{
	return json_pack("{s:i, s:i, s:i, s:i, s:i}", "match", n[RATES_MATCH], "no_match",
			 n[RATES_NO_MATCH], "uncertain", n[RATES_UNCERTAIN], "not_acquired",
			 n[RATES_NOT_ACQUIRED], "no_reference", n[RATES_NO_REFERENCE]);
}

static json_t *monthly_view_json(const struct view *view)
{
	const int32_t *n = view->counts.totals;

	return json_pack(
		"{s:s, s:s, s:o, s:s, s:s, s:s, s:o, s:{s:i, s:i, s:i}, s:f, s:o, s:o}", "month",
		view->month, "by", view_names[view->by], "name", text_json(view->name), "model",
		view->model, "calibration_id", view->calibration, "staged_model", view->staged,
		"verifications", monthly_totals_json(n), "officers", "same", n[RATES_SAME],
		"different", n[RATES_DIFFERENT], "undecided", n[RATES_UNDECIDED], "allowed_fmr",
		view_allowed(view), "as_decided", monthly_point_json(view, RATES_AS_DECIDED),
		"at_targets", monthly_points_json(view));
}

static json_t *monthly_camera_json(const struct monthly_camera *camera)
{
	return json_pack("{s:o, s:o, s:s, s:f, s:f}", "camera", text_json(camera->name), "measure",
			 text_json(camera->measure), "found_at", camera->found, "value",
			 (double)camera->value, "siblings", (double)camera->siblings);
}

json_t *monthly_json(const struct monthly *monthly)
{
	json_t *nodes = json_array(), *views = json_array(), *cameras = json_array();
	int error = nodes && views && cameras ? 0 : -1;

	for (size_t i = 0; i < monthly->n_nodes && !error; i++)
		error = json_array_append_new(
			nodes, json_pack("{s:o, s:s}", "name", text_json(monthly->nodes[i].name),
					 "receipt", monthly->nodes[i].receipt));
	for (size_t i = 0; i < monthly->n && !error; i++)
		error = json_array_append_new(views, monthly_view_json(&monthly->views[i]));
	for (size_t i = 0; i < monthly->n_cameras && !error; i++)
		error = json_array_append_new(cameras, monthly_camera_json(&monthly->cameras[i]));
	if (error) {
		json_decref(cameras);
		json_decref(nodes);
		json_decref(views);
		return NULL;
	}
	return json_pack("{s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:O*}", "format", "biomatch-report-1",
			 "month", monthly->month, "is_over", monthly->is_over, "nodes", nodes,
			 "views", views, "cameras", cameras, "travellers", funnels_json(monthly),
			 "coverage", monthly->coverage);
}
