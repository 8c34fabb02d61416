#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <new>
#include <opencv2/imgproc.hpp>

#include "align.h"
#include "assess.h"
#include "crop.h"
#include "detect.h"
#include "face/codec/decoders.h"
#include "find.h"
#include "judge.h"
#include "lane.h"
#include "liveness.h"
#include "precision.h"
#include "recognise.h"

extern "C" {
#include "base/log.h"
/* C lets a function have the name of a struct. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wshadow"
#include "match/score/score.h"
#pragma GCC diagnostic pop
}

namespace
{
/* The tip of the nose on that template. */
constexpr double NOSE_X = 56, NOSE_Y = 72;

/* A measure of a map, 0 without weights. Its features stay in the report, if there is one. */
float measure_map(const network_output &map, const float *weights, size_t n_features,
		  struct face_report *report)
{
	float features[PACK_MAX_FEATURES];
	size_t n = 2 * map.channels;

	CV_Assert(n && n <= PACK_MAX_FEATURES && (!weights || n == n_features));
	recognise_describe(&map, features);
	if (report) {
		report->n_features = static_cast<uint32_t>(n);
		std::copy(features, features + n, report->features);
	}
	return weights ? recognise_measure(weights, features, n) : 0;
}

/* The maps of a model's inner and early node. Each is valid only if the model names that node. */
struct view_maps {
	network_output inner, early;
};

/* Makes the unit template of the face that a transform aligns. */
view_maps embed_view(const struct pack *pack, struct network *network,
		     const struct pack_model &model, const canvas &picture, const cv::Matx23d &by,
		     float *embedding)
{
	const size_t dim = pack->dim;
	/* A network with another side sees the same part; pixel centres stay pixel centres. */
	const double zoom = static_cast<double>(model.width) / ALIGN_SIDE, shift = (zoom - 1) / 2;
	std::vector<const char *> names = {nullptr};

	if (model.inner)
		names.push_back(model.inner);
	if (model.early)
		names.push_back(model.early);
	std::vector<network_output> out = engine_run_network(
		network, model, picture, by * zoom + cv::Matx23d(0, 0, shift, 0, 0, shift),
		cv::BORDER_CONSTANT, names);
	CV_Assert(out[0].len == dim);
	std::copy(out[0].data, out[0].data + dim, embedding);
	pack_centre_template(pack, embedding);
	/* Only a broken model gives a vector without a direction. */
	CV_Assert(!score_normalise(embedding, dim));
	return {out[model.inner ? 1 : 0], out.back()};
}

void judge_recognisability(const struct pack *pack, const network_output &map, unsigned wanted,
			   struct face_report *report)
{
	const struct pack_recognisability &gate = pack->recognisability;

	report->recognisability = 1;
	if (!gate.layer)
		return;
	float measure = measure_map(map, gate.weights, gate.n_features,
				    wanted & FACE_FEATURES ? report : nullptr);
	if (!gate.weights)
		return;
	report->recognisability =
		std::min(measure, pack_limit_recognisability(pack, report->embedding));
	/* Before overprints lower it: a purpose's least quality refuses nobody on a suspicion. */
	if (report->measured & FACE_QUALITY)
		report->quality.value[QUALITY_RECOGNISABILITY] =
			static_cast<uint8_t>(std::lround(QUALITY_MAX * report->recognisability));
}

void judge_overprints(const struct pack *pack, const network_output &map, unsigned wanted,
		      struct face_report *report)
{
	const struct pack_overprints &prints = pack->overprints;
	float suspicion = measure_map(map, prints.weights, prints.n_features,
				      wanted & FACE_OVERPRINTS ? report : nullptr);

	report->recognisability =
		std::min(report->recognisability, pack_limit_by_suspicion(pack, suspicion));
}

/* The face as it is aligned. A pack without a second view looks for overprints here. */
void embed_first(struct face_engine *engine, const canvas &picture, const cv::Matx23d &by,
		 unsigned wanted, struct face_report *report)
{
	const struct pack *pack = engine->pack;
	const view_maps maps = embed_view(pack, engine->embedding, pack->embedding, picture, by,
					  report->embedding);

	judge_recognisability(pack, maps.inner, wanted, report);
	if (pack->embedding.early)
		judge_overprints(pack, maps.early, wanted, report);
}

/* Returns one of the pack's own points at the template's size. embed_view undoes this scaling. */
face_point own_point(const struct pack *pack, size_t i)
{
	const float zoom = ALIGN_SIDE / static_cast<float>(pack->embedding.width);

	return {(pack->points.x[i] + 0.5f) * zoom - 0.5f, (pack->points.y[i] + 0.5f) * zoom - 0.5f};
}

/* Only the recogniser sees this crop. Quality, thumbnails and portraits keep ArcFace's. */
int align_for_recogniser(const struct pack *pack, const face_found &face, double by[2][3])
{
	face_point to[PACK_POINTS];

	if (!pack->points.are_stated)
		return align_find_transform(face.landmarks, by);
	for (size_t i = 0; i < PACK_POINTS; i++)
		to[i] = own_point(pack, i);
	return align_fit(face.landmarks, to, by);
}

/* A pack's own points may be off the centre, so such a face is mirrored about its nose. */
cv::Matx23d mirror_transform(const struct pack *pack, const cv::Matx23d &by)
{
	const auto zoom = static_cast<double>(pack->mirror.zoom),
		   up = static_cast<double>(pack->mirror.up);
	cv::Point2d nose(NOSE_X, NOSE_Y);
	double twice_axis = ALIGN_SIDE - 1;

	if (pack->points.are_stated) {
		const face_point own = own_point(pack, 2);

		nose = cv::Point2f(own.x, own.y);
		twice_axis = 2 * nose.x;
	}
	return cv::Matx22d(-zoom, 0, 0, zoom) * by +
	       cv::Matx23d(0, 0, twice_axis - nose.x * (1 - zoom), 0, 0, nose.y * (1 - zoom) - up);
}

/* Adds the second view to the template, and looks for overprints in it. */
void embed_mirrored(struct face_engine *engine, const canvas &picture, const cv::Matx23d &by,
		    unsigned wanted, struct face_report *report)
{
	const struct pack *pack = engine->pack;
	const struct pack_overprints &prints = pack->overprints;
	float second[PACK_MAX_DIM];
	const view_maps maps =
		embed_view(pack, prints.layer ? engine->overprints : engine->embedding,
			   prints.layer ? prints.model : pack->embedding, picture,
			   mirror_transform(pack, by), second);

	for (size_t i = 0; i < pack->dim; i++)
		report->embedding[i] += second[i];
	CV_Assert(!score_normalise(report->embedding, pack->dim));
	if (prints.layer)
		judge_overprints(pack, maps.inner, wanted, report);
}

void draw_thumbnail(const canvas &picture, const cv::Matx23d &by, struct face_report *report)
{
	const cv::Size size(FACE_THUMBNAIL_SIDE, FACE_THUMBNAIL_SIDE);
	cv::Mat small, grey(size, CV_8UC1, report->thumbnail);

	crop_shrink(crop_part(picture, by, {ALIGN_SIDE, ALIGN_SIDE}, cv::BORDER_REPLICATE), small,
		    size);
	cv::cvtColor(small, grey, cv::COLOR_BGR2GRAY);
}

int embed(struct face_engine *engine, const sight &in, unsigned wanted, struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	double by[2][3], usual[2][3];

	if (align_for_recogniser(engine->pack, in.faces[0], by) ||
	    align_find_transform(in.faces[0].landmarks, usual))
		return BM_EFACESMALL;
	embed_first(engine, in.at.picture, cv::Matx23d(&by[0][0]), wanted, report);
	if (engine->pack->mirror.zoom > 0)
		embed_mirrored(engine, in.at.picture, cv::Matx23d(&by[0][0]), wanted, report);
	if (wanted & FACE_THUMBNAIL)
		draw_thumbnail(in.at.picture, cv::Matx23d(&usual[0][0]), report);
	report->embed_us += microseconds_since(start);
	return 0;
}

/* The template of any face that was found; false where it has none. */
bool embed_face(struct face_engine *engine, const sight &in, size_t i, struct face_report *out)
{
	sight one = {in.at, {in.faces[i]}, {}, {}, 0};

	find_points_twice(engine, one);
	return !embed(engine, one, 0, out);
}

/*
 * A passport's data page repeats the portrait, and so does a sheet of prints. Such a copy matches
 * at the strictest threshold, and is more alike than most pictures of one person are.
 */
bool is_copy(const struct pack *pack, const struct face_report &a, const struct face_report &b)
{
	const float margin = pack_link_margin(pack, a.recognisability, b.recognisability);
	const float strictest = pack->calibration[pack->calibration_len - 1].score + margin;

	/* In a crowd, even a picture's score with itself may be below that of most mates. */
	return pack_score(pack, a.embedding, b.embedding, margin) >= strictest &&
	       score_dot(a.embedding, b.embedding, pack->dim) >= pack->band_mate;
}

bool has_rival(struct face_engine *engine, const sight &in, unsigned wanted,
	       const struct face_report &report)
{
	struct face_report first = {}, other = {};
	bool has_first = false;

	for (uint32_t i = 1; i < report.n_faces; i++) {
		if (!choose_is_rival(&report, &engine->area, &report.faces[i], wanted))
			continue;
		if (wanted & FACE_NO_COPIES || !engine->pack->calibration_len)
			return true;
		has_first = has_first || embed_face(engine, in, 0, &first);
		if (!has_first || !embed_face(engine, in, i, &other) ||
		    !is_copy(engine->pack, first, other))
			return true;
	}
	return false;
}

void check_faces(struct face_engine *engine, const sight &in, unsigned wanted,
		 struct face_report *report)
{
	int64_t start = clock_monotonic_ns();

	report->finding = choose_check(report, has_rival(engine, in, wanted, *report));
	if (report->n_faces > 1)
		report->embed_us += microseconds_since(start);
}

void judge_quality(struct face_engine *engine, const sight &in, double step, unsigned wanted,
		   struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	bool all = engine->pack->landmarks_kind == PACK_LANDMARKS_68;

	judge_face(in.at.picture, step, in.first, all ? in.points : nullptr, wanted,
		   report->quality, report->pose);
	/* If two looks at its points disagree, something covers the face. A mask explains that. */
	if (in.doubt > ALIGN_MAX_DOUBT && !quality_shows_mask(&report->quality))
		report->quality.value[QUALITY_EYES_VISIBLE] =
			report->quality.value[QUALITY_MOUTH_VISIBLE] = 0;
	report->measured |= FACE_QUALITY;
	if (wanted & FACE_OFIQ) {
		assess_face(in.at, in.first, all ? in.points : nullptr, *report);
		report->measured |= FACE_OFIQ;
	}
	report->quality_us = microseconds_since(start);
}

void judge_liveness(struct face_engine *engine, const sight &in, double step, unsigned wanted,
		    struct face_report *report)
{
	int64_t start = clock_monotonic_ns();

	liveness_measure(wanted & FACE_UNSCORED ? nullptr : engine->liveness, *engine->pack, in.at,
			 step, in.faces[0], *report);
	report->measured |= FACE_LIVENESS;
	report->liveness_us = microseconds_since(start);
}

void begin_report(const struct face_engine *engine, const struct picture &picture,
		  struct face_report *report)
{
	report->width = picture.full_width ? picture.full_width : picture.width;
	report->height = picture.full_height ? picture.full_height : picture.height;
	report->dim = engine->pack->dim;
}

/* What is wanted of the main face beside its template. */
void measure(struct face_engine *engine, const sight &in, double step, unsigned wanted,
	     struct face_report *report)
{
	/* A face that seems cut off may be a profile. Its pose says so. */
	if ((wanted & FACE_QUALITY || report->finding == BM_EFACECUT) && report->n_faces)
		judge_quality(engine, in, step, wanted, report);
	if (wanted & FACE_LIVENESS && report->n_faces && engine->pack->n_liveness)
		judge_liveness(engine, in, step, wanted, report);
	report->measured |= wanted & FACE_FEATURES;
}

/* Of a face that the gate may refuse, the quality says what its person can do about it. */
int embed_and_explain(struct face_engine *engine, const sight &in, double step, unsigned wanted,
		      struct face_report *report)
{
	int finding = embed(engine, in, wanted, report);

	if (!finding && !(report->measured & FACE_QUALITY) &&
	    report->recognisability < engine->pack->recognisability.reference)
		judge_quality(engine, in, step, wanted, report);
	return finding;
}

void look(struct face_engine *engine, const std::vector<view> &sizes, double step, unsigned wanted,
	  struct face_report *report)
{
	sight found = find_faces(engine, sizes, wanted, report);

	check_faces(engine, found, wanted, report);
	if ((report->finding == BM_ENOFACE || report->finding == BM_EFACECUT) &&
	    find_large_face(engine, sizes, found, report))
		check_faces(engine, found, wanted, report);
	if (wanted & FACE_PLACES)
		return;
	report->pixels = view_checksum(sizes, report->n_faces ? report->faces : nullptr);
	measure(engine, found, step, wanted, report);
	if (!report->finding)
		report->finding = embed_and_explain(engine, found, step, wanted, report);
}

/* One of several faces that the detector has found in the smallest view. */
void look_at_one(struct face_engine *engine, const std::vector<view> &sizes, const face_found &face,
		 double step, unsigned wanted, float least_liveness, struct face_report *report)
{
	const sight one = find_points_of_one(engine, sizes, face, report);

	if (one.faces[0].eye_distance < FACE_MIN_EYES)
		return;
	report->finding = choose_check(report, false);
	report->pixels = view_checksum(sizes, report->faces);
	measure(engine, one, step, wanted, report);
	if (report->liveness < least_liveness && !(wanted & FACE_UNSCORED) &&
	    !(report->measured & FACE_QUALITY))
		judge_quality(engine, one, step, wanted, report);
	if (embed_and_explain(engine, one, step, wanted, report))
		report->finding = BM_EFACESMALL;
}

/* Begins the report of a face in a lane. Returns whether the face has to be read. */
bool place_in_lane(const face_lane &lane, const std::vector<face_box> &boxes, size_t i,
		   struct face_report *report)
{
	report->n_faces = 1;
	report->finding = BM_EFACESMALL;
	report->is_outside = !face_lane_has(&lane, &boxes[i]);
	if (report->is_outside || face_lane_is_tiny(&boxes[i]))
		return false;
	report->place = face_lane_find_place(&lane, boxes.data(), boxes.size(), i);
	return !report->place;
}

/* The first report has the picture's size and times. After several faces, the last has its
 * checksum. */
void look_at_each(struct face_engine *engine, const std::vector<view> &sizes, double step,
		  unsigned wanted, const face_lane &lane, struct face_report *reports)
{
	int64_t start = clock_monotonic_ns();
	const std::vector<face_found> faces = find_each_face(engine, sizes);
	const size_t n = std::min<size_t>(faces.size(), FACE_MAX_EACH);
	std::vector<face_box> boxes;
	size_t in_zone = 0;

	reports[0].detect_us = microseconds_since(start);
	for (size_t i = 0; i < n; i++) {
		reports[i + 1] = reports[i];
		reports[i + 1].decode_us = reports[i + 1].detect_us = 0;
		reports[i].faces[0] = view_map(sizes.back(), faces[i], {canvas(), 1, 0});
		boxes.push_back(face_box_of(reports[i].faces));
		in_zone += face_lane_has(&lane, &boxes[i]);
	}
	if (in_zone == 1)
		wanted |= lane.wanted_of_one;
	for (size_t i = 0; i < n; i++) {
		const unsigned more = face_lane_follow(&lane, &boxes[i]) ? 0 : lane.wanted_of_new;

		if (place_in_lane(lane, boxes, i, &reports[i]))
			look_at_one(engine, sizes, faces[i], step, wanted | more,
				    lane.least_liveness, &reports[i]);
		reports[n].is_padded |= reports[i].is_padded;
	}
	reports[n].finding = BM_ENOFACE;
	if (n > 1)
		reports[n].pixels = view_checksum(sizes, nullptr);
}

/*
 * One pass through every network: shapes that do not fit the manifest show now,
 * and what OpenCV sets up at first use is in place before the first picture.
 */
void warm_up(struct face_engine *engine)
{
	const face_point apart[5] = {{20, 20}, {60, 20}, {40, 40}, {25, 60}, {55, 60}};
	sight black = {
		{canvas(cv::Mat::zeros(240, 320, CV_8UC3)), 1, 0}, {face_found{}}, {}, {}, 0};
	face_found &face = black.faces[0];
	struct face_report report = {};

	detect_faces(engine->detector, *engine->pack, black.at.picture.whole());
	face.width = face.height = 100;
	find_points_twice(engine, black);
	std::copy(apart, apart + 5, face.landmarks);
	CV_Assert(!embed(engine, black, 0, &report));
	if (engine->pack->n_liveness)
		judge_liveness(engine, black, 0, 0, &report);
}

/* Unless the operator asks for it, int8 needs a pack that was measured with it. */
enum nn_precision coarsest_precision(const struct pack *pack, enum face_precision precision)
{
	const bool measured = pack->precisions.n_allowed;

	if (precision == FACE_INT8 && measured &&
	    !pack_allows_precision(pack, nn_precision_name(NN_INT8)))
		log_notice("model_precision_not_allowed", "pack=%s hint=%s", pack->model,
			   "face.precision is int8, but the manifest does not list it; using a "
			   "finer one");
	if (precision == FACE_INT8 || (precision == FACE_AUTO && measured))
		return NN_INT8;
	if (precision == FACE_AUTO)
		return NN_BF16;
	return precision == FACE_INT16 ? NN_INT16 : NN_F32;
}

/* The second copy, which is read for overprints, gets the precision of the first. */
int open_recogniser(struct face_engine *engine, enum face_precision precision, int weights,
		    struct network_how how)
{
	const struct pack *pack = engine->pack;
	const struct nn_share share = {weights, pack->embedding.sha256};
	int error;

	how.share = weights >= 0 ? &share : nullptr;
	if (precision >= FACE_ONLY) {
		how.precision = static_cast<enum nn_precision>(precision - FACE_ONLY);
		error = network_open(&pack->embedding, &how, &engine->embedding);
	} else {
		how.precision = coarsest_precision(pack, precision);
		error = precision_open_recogniser(pack, &how, &engine->embedding);
	}
	how.share = nullptr;
	if (!error && pack->overprints.model.file)
		error = network_open(&pack->overprints.model, &how, &engine->overprints);
	return error;
}

int open_networks(struct face_engine *engine, enum face_precision precision, int weights)
{
	const struct pack *pack = engine->pack;
	struct wanted_network {
		const struct pack_model *model;
		struct network **network;
		enum nn_precision automatic;
	};
	std::array<wanted_network, 2 + PACK_MAX_LIVENESS> all = {{
		/*
		 * These two decide which pixels the others get. Cutting out rounds to whole pixels,
		 * so an error of a hundredth of a pixel can move a score by 0.01.
		 */
		{&pack->detector, &engine->detector, NN_F32},
		{&pack->landmarks, &engine->landmarks, NN_F32},
	}};
	int error = nn_room_open(&engine->room);

	for (size_t i = 0; i < PACK_MAX_LIVENESS; i++)
		all[2 + i] = {&pack->liveness[i].model, &engine->liveness[i], NN_INT16};
	struct network_how how = {precision == FACE_OPENCV ? NETWORK_OPENCV : NETWORK_AUTO, NN_F32,
				  engine->room, nullptr};
	for (const auto &one : all) {
		how.precision =
			precision == FACE_F32 || precision >= FACE_ONLY ? NN_F32 : one.automatic;
		if (!error && one.model->file)
			error = network_open(one.model, &how, one.network);
	}
	return error ? error : open_recogniser(engine, precision, weights, how);
}
} // namespace

int face_engine_open(const struct pack *pack, enum face_precision precision,
		     struct face_engine **out)
{
	return face_engine_open_shared(pack, precision, -1, out);
}

int face_engine_open_shared(const struct pack *pack, enum face_precision precision, int weights,
			    struct face_engine **out)
{
	auto *engine = new (std::nothrow) face_engine();
	int error;

	if (!engine)
		return BM_ENOMEM;
	engine->pack = pack;
	error = open_networks(engine, precision, weights);
	picture_prepare();
	try {
		/* Processes, not threads, use the processors. */
		cv::setNumThreads(1);
		if (!error)
			warm_up(engine);
	} catch (const std::exception &e) {
		log_error("model_load_failed", "reason=%s", e.what());
		error = BM_EPACK;
	}
	if (error) {
		face_engine_close(engine);
		return error;
	}
	*out = engine;
	return 0;
}

void face_engine_close(struct face_engine *engine)
{
	if (!engine)
		return;
	network_close(engine->detector);
	network_close(engine->landmarks);
	network_close(engine->embedding);
	network_close(engine->overprints);
	for (struct network *network : engine->liveness)
		network_close(network);
	nn_room_close(engine->room);
	delete engine;
}

int face_engine_run(struct face_engine *engine, const uint8_t *data, size_t len, unsigned wanted,
		    struct face_report *report)
{
	return face_engine_run_in(engine, data, len, wanted, {}, report);
}

/* Without a lane, it looks at the main face. */
static int engine_run(struct face_engine *engine, const uint8_t *data, size_t len, unsigned wanted,
		      struct face_region region, const face_lane *lane, struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	int error;

	std::memset(report, 0, sizeof(*report));
	engine->held.reset();
	try {
		auto read = std::make_unique<reading>();

		error = read->open({data, len});
		report->verdict = read->picture.verdict;
		if (error)
			return error;
		begin_report(engine, read->picture, report);
		engine->area = choose_find_area(report, region);
		report->decode_us = microseconds_since(start);
		if (lane)
			look_at_each(engine, read->sizes, read->picture.jpeg_step, wanted, *lane,
				     report);
		else
			look(engine, read->sizes, read->picture.jpeg_step, wanted, report);
		if (wanted & FACE_HOLD)
			engine->held = std::move(read);
	} catch (const std::bad_alloc &) {
		error = BM_ENOMEM;
	} catch (const std::exception &e) {
		log_error("model_run_failed", "reason=%s", e.what());
		error = BM_EINTERNAL;
	}
	return error;
}

int face_engine_run_in(struct face_engine *engine, const uint8_t *data, size_t len, unsigned wanted,
		       struct face_region region, struct face_report *report)
{
	return engine_run(engine, data, len, wanted, region, nullptr, report);
}

int face_engine_run_each(struct face_engine *engine, const uint8_t *data, size_t len,
			 unsigned wanted, struct face_region region, const struct face_lane *lane,
			 struct face_report *reports)
{
	return engine_run(engine, data, len, wanted, region, lane, reports);
}
