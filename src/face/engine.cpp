#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <new>
#include <opencv2/imgproc.hpp>
#include <xxhash.h>

#include "align.h"
#include "assess.h"
#include "choose.h"
#include "crop.h"
#include "detect.h"
#include "face/codec/decoders.h"
#include "feed.h"
#include "geometry.h"
#include "judge.h"
#include "liveness.h"
#include "precision.h"
#include "recognise.h"
#include "view.h"

extern "C" {
#include "base/clock.h"
#include "base/log.h"
/* C lets a function have the name of a struct. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wshadow"
#include "match/score/score.h"
#pragma GCC diagnostic pop
}

struct face_engine {
	const struct pack *pack;
	struct nn_room *room;
	struct network *detector, *landmarks, *embedding; /* NULL: not in the pack */
	struct network *liveness[PACK_MAX_LIVENESS];
	struct network *overprints; /* the embedding network again, read at another map */
};

namespace
{
/*
 * The square around a detector's box on the ArcFace template: its middle and its side, medians
 * of Labeled Faces in the Wild.
 */
constexpr double BOX_X = 56.1, BOX_Y = 63.1, BOX_SIDE = 113;
/* The tip of the nose on that template. */
constexpr double NOSE_X = 56, NOSE_Y = 72;
/* A larger view is used where the eyes are closer than this, pixels. */
constexpr float NEAR_EYES = 70;

/* What was found in a view of the picture. */
struct sight {
	view at;
	std::vector<face_found> faces;      /* the main face first */
	face_found first;                   /* the main face at first look */
	face_point points[GEOMETRY_POINTS]; /* of that, where the pack has them */
	double doubt; /* by which two looks at its landmarks disagree; HUGE_VAL without a face */
};

uint32_t microseconds_since(int64_t start)
{
	return static_cast<uint32_t>((clock_monotonic_ns() - start) / CLOCK_NS_PER_US);
}

/* Runs a network on the part of a picture that a transform shows. Returns the outputs of these
 * names. */
std::vector<network_output> run(struct network *network, const struct pack_model &model,
				const cv::Mat &picture, const cv::Matx23d &by, int border,
				const std::vector<const char *> &names = {nullptr})
{
	cv::Size size(static_cast<int>(model.width), static_cast<int>(model.height));

	return feed(network, model, crop_part(picture, by, size, border), names);
}

/* The mean of points first to last of the 68. */
face_point middle(const face_point *points, int first, int last)
{
	face_point sum = {0, 0};
	auto n = static_cast<float>(last - first + 1);

	for (int i = first; i <= last; i++) {
		sum.x += points[i].x / n;
		sum.y += points[i].y / n;
	}
	return sum;
}

/* Has the model look at what a transform shows. all gets the 68 points, the face its five. */
void find_points(struct face_engine *engine, const cv::Mat &picture, const cv::Matx23d &by,
		 face_found &face, face_point *all)
{
	const struct pack_model &model = engine->pack->landmarks;
	cv::Matx23d back;

	network_output out = run(engine->landmarks, model, picture, by, cv::BORDER_REPLICATE)[0];
	CV_Assert(out.len == 2 * GEOMETRY_POINTS);

	cv::invertAffineTransform(by, back);
	for (int i = 0; i < GEOMETRY_POINTS; i++) {
		const float *share = out.data + 2 * i;
		cv::Vec2d at =
			back * cv::Vec3d(static_cast<double>(share[0]) * model.width - 0.5,
					 static_cast<double>(share[1]) * model.height - 0.5, 1);

		all[i] = {static_cast<float>(at[0]), static_cast<float>(at[1])};
	}
	const face_point five[5] = {middle(all, 36, 41), middle(all, 42, 47), all[30], all[48],
				    all[54]};
	std::copy(five, five + 5, face.landmarks);
}

/* The first look: an upright square around the detector's box. */
void find_points_in_box(struct face_engine *engine, const cv::Mat &picture, face_found &face,
			face_point *all)
{
	const struct pack_model &model = engine->pack->landmarks;
	double side = static_cast<double>(face.height * engine->pack->landmarks_margin);
	double left = static_cast<double>(face.x) + (static_cast<double>(face.width) - side) / 2;
	double top = static_cast<double>(face.y) + (static_cast<double>(face.height) - side) / 2;
	double x = model.width / side, y = model.height / side;

	/* Pixel centres stay pixel centres. */
	find_points(engine, picture, {x, 0, (0.5 - left) * x - 0.5, 0, y, (0.5 - top) * y - 0.5},
		    face, all);
}

/*
 * The second look: the square that a detector's box is on average, laid by the first
 * points. It neither tilts with the head nor wanders as boxes do, so that the points
 * of two pictures of a person agree more closely.
 */
void refine_points(struct face_engine *engine, const cv::Mat &picture, face_found &face,
		   face_point *all)
{
	const struct pack_model &model = engine->pack->landmarks;
	double side = BOX_SIDE * static_cast<double>(engine->pack->landmarks_margin), by[2][3];
	double x = model.width / side, y = model.height / side;

	if (align_find_transform(face.landmarks, by))
		return;
	for (double &value : by[0])
		value *= x;
	for (double &value : by[1])
		value *= y;
	by[0][2] += (side / 2 - BOX_X) * x - 0.5;
	by[1][2] += (side / 2 - BOX_Y) * y - 0.5;
	find_points(engine, picture, cv::Matx23d(&by[0][0]), face, all);
}

/* In pixels of the original. */
float eye_distance(const view &at, const face_found &face)
{
	return std::hypot(face.landmarks[1].x - face.landmarks[0].x,
			  face.landmarks[1].y - face.landmarks[0].y) *
	       static_cast<float>(at.scale);
}

/*
 * Looks at the main face by the detector's box, then by the points found there. The second look
 * is the steadier for upright, whole faces; the first depends less on what covers a face, so
 * quality is judged by it.
 */
void look_twice(struct face_engine *engine, sight &in)
{
	face_point refined[GEOMETRY_POINTS];

	if (engine->pack->landmarks_kind == PACK_LANDMARKS_68)
		find_points_in_box(engine, in.at.picture, in.faces[0], in.points);
	in.faces[0].eye_distance = eye_distance(in.at, in.faces[0]);
	in.first = in.faces[0];
	if (engine->pack->landmarks_kind == PACK_LANDMARKS_68)
		refine_points(engine, in.at.picture, in.faces[0], refined);
	in.faces[0].eye_distance = eye_distance(in.at, in.faces[0]);
}

/* detect is one of detect.h. */
sight look_at(struct face_engine *engine, const view &at, decltype(detect_faces) detect,
	      struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	sight out = {at, detect(engine->detector, *engine->pack, at.picture), {}, {}, HUGE_VAL};

	report->detect_us += microseconds_since(start);
	if (out.faces.empty())
		return out;
	start = clock_monotonic_ns();
	choose_main_face(out.faces.data(), out.faces.size(), static_cast<float>(at.picture.cols),
			 static_cast<float>(at.picture.rows));
	look_twice(engine, out);
	out.doubt = align_compare_points(out.first.landmarks, out.faces[0].landmarks);
	for (size_t i = 1; i < out.faces.size(); i++) {
		face_point points[GEOMETRY_POINTS];

		if (engine->pack->landmarks_kind == PACK_LANDMARKS_68)
			find_points_in_box(engine, at.picture, out.faces[i], points);
		out.faces[i].eye_distance = eye_distance(at, out.faces[i]);
	}
	report->align_us += microseconds_since(start);
	return out;
}

/* Goes on in another view of the same picture. */
void change_view(struct face_engine *engine, const view &to, sight &in)
{
	for (face_found &face : in.faces)
		face = view_map(in.at, face, to);
	in.at = to;
	look_twice(engine, in);
}

/*
 * By how many quarters clockwise a face has to be turned to be upright. A tilt of less than 60
 * degrees is the head's: two pictures of it are not turned differently.
 */
int find_quarters(const face_found &face)
{
	double angle = std::atan2(static_cast<double>(face.landmarks[1].y) -
					  static_cast<double>(face.landmarks[0].y),
				  static_cast<double>(face.landmarks[1].x) -
					  static_cast<double>(face.landmarks[0].x));

	if (std::abs(angle) < CV_PI / 3)
		return 0;
	return -static_cast<int>(std::lround(angle / (CV_PI / 2))) & 3;
}

/* The picture the right way up: turned where that shows a face of which there is less doubt. */
sight look_upright(struct face_engine *engine, const view &at, struct face_report *report)
{
	sight best = look_at(engine, at, detect_faces, report);
	bool doubtful = best.doubt > ALIGN_MAX_DOUBT;

	for (int quarters = 1; doubtful && quarters < 4; quarters++) {
		sight turned = look_at(engine, view_turn(at, quarters), detect_faces, report);

		if (turned.doubt <= ALIGN_MAX_DOUBT && turned.doubt < best.doubt / 2)
			best = std::move(turned);
	}
	/* Lying faces are sometimes found as they are. */
	int quarters = best.faces.empty() ? 0 : find_quarters(best.faces[0]);
	if (quarters)
		change_view(engine, view_turn(best.at, quarters), best);
	return best;
}

/* Goes to the smallest view in which the main face has pixels enough. */
void draw_near(struct face_engine *engine, const std::vector<view> &sizes, sight &in)
{
	size_t i = sizes.size() - 1;

	while (i && in.faces[0].eye_distance < NEAR_EYES * static_cast<float>(sizes[i].scale))
		i--;
	if (sizes[i].scale == in.at.scale)
		return;
	change_view(engine, view_turn(sizes[i], in.at.turned), in);
}

/* The report gets the faces in pixels of the file. */
void report_faces(const sight &found, struct face_report *report)
{
	report->doubt = static_cast<float>(std::min(found.doubt, 1000.0));
	report->turned = 90 * static_cast<uint32_t>(found.at.turned);
	report->n_faces = 0;
	for (const face_found &face : found.faces)
		report->faces[report->n_faces++] = view_map(found.at, face, {cv::Mat(), 1, 0});
}

/* Of the faces in all sizes of a picture. */
sight find_faces(struct face_engine *engine, const std::vector<view> &sizes,
		 struct face_report *report)
{
	sight found = look_upright(engine, sizes.back(), report);

	if (found.faces.empty() && sizes.size() > 1) {
		found = look_at(engine, sizes[sizes.size() - 2], detect_small_faces, report);
		if (found.doubt > ALIGN_MAX_DOUBT)
			found.faces.clear();
	}
	if (found.faces.empty())
		return found;
	draw_near(engine, sizes, found);
	report_faces(found, report);
	return found;
}

/*
 * A detector misses a face that fills the picture, or draws its box badly. A face that it finds
 * with a border replaces what was found, if it is upright and whole beyond doubt. Returns whether
 * it did.
 */
bool find_large_face(struct face_engine *engine, const std::vector<view> &sizes, sight &found,
		     struct face_report *report)
{
	sight large =
		look_at(engine, view_turn(sizes.back(), static_cast<int>(report->turned / 90)),
			detect_large_faces, report);
	struct face_report with = *report;

	if (large.doubt > ALIGN_MAX_DOUBT || find_quarters(large.faces[0]))
		return false;
	draw_near(engine, sizes, large);
	report_faces(large, &with);
	if (choose_check(&with, false))
		return false;
	found = std::move(large);
	*report = with;
	return true;
}

/* A measure of a map, 0 without weights. Its features stay in the report, if there is one. */
float measure_map(const network_output &map, const float *weights, size_t n_features,
		  struct face_report *report)
{
	float features[PACK_MAX_FEATURES];
	size_t n = 2 * map.channels;

	CV_Assert(n && n <= PACK_MAX_FEATURES && (!weights || n == n_features));
	recognise_describe(map.data, map.channels, map.len / map.channels, features);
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
		     const struct pack_model &model, const cv::Mat &picture, const cv::Matx23d &by,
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
	std::vector<network_output> out =
		run(network, model, picture, by * zoom + cv::Matx23d(0, 0, shift, 0, 0, shift),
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
void embed_first(struct face_engine *engine, const cv::Mat &picture, const cv::Matx23d &by,
		 unsigned wanted, struct face_report *report)
{
	const struct pack *pack = engine->pack;
	const view_maps maps = embed_view(pack, engine->embedding, pack->embedding, picture, by,
					  report->embedding);

	judge_recognisability(pack, maps.inner, wanted, report);
	if (pack->embedding.early)
		judge_overprints(pack, maps.early, wanted, report);
}

cv::Matx23d mirror_transform(const struct pack_mirror &mirror, const cv::Matx23d &by)
{
	const auto zoom = static_cast<double>(mirror.zoom), up = static_cast<double>(mirror.up);

	return cv::Matx22d(-zoom, 0, 0, zoom) * by +
	       cv::Matx23d(0, 0, ALIGN_SIDE - 1 - NOSE_X * (1 - zoom), 0, 0,
			   NOSE_Y * (1 - zoom) - up);
}

/* Adds the second view to the template, and looks for overprints in it. */
void embed_mirrored(struct face_engine *engine, const cv::Mat &picture, const cv::Matx23d &by,
		    unsigned wanted, struct face_report *report)
{
	const struct pack *pack = engine->pack;
	const struct pack_overprints &prints = pack->overprints;
	float second[PACK_MAX_DIM];
	const view_maps maps =
		embed_view(pack, prints.layer ? engine->overprints : engine->embedding,
			   prints.layer ? prints.model : pack->embedding, picture,
			   mirror_transform(pack->mirror, by), second);

	for (size_t i = 0; i < pack->dim; i++)
		report->embedding[i] += second[i];
	CV_Assert(!score_normalise(report->embedding, pack->dim));
	if (prints.layer)
		judge_overprints(pack, maps.inner, wanted, report);
}

void draw_thumbnail(const cv::Mat &picture, const cv::Matx23d &by, struct face_report *report)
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
	double by[2][3];

	if (align_find_transform(in.faces[0].landmarks, by))
		return BM_EFACESMALL;
	embed_first(engine, in.at.picture, cv::Matx23d(&by[0][0]), wanted, report);
	if (engine->pack->mirror.zoom > 0)
		embed_mirrored(engine, in.at.picture, cv::Matx23d(&by[0][0]), wanted, report);
	if (wanted & FACE_THUMBNAIL)
		draw_thumbnail(in.at.picture, cv::Matx23d(&by[0][0]), report);
	report->embed_us = microseconds_since(start);
	return 0;
}

/* The template of any face that was found; false where it has none. */
bool embed_face(struct face_engine *engine, const sight &in, size_t i, struct face_report *out)
{
	sight one = {in.at, {in.faces[i]}, {}, {}, 0};

	look_twice(engine, one);
	return !embed(engine, one, 0, out);
}

/*
 * A passport's data page repeats the portrait, and so does a sheet of prints. Such a copy matches
 * at the strictest threshold, and is more alike than most pictures of one person are.
 */
bool is_copy(const struct pack *pack, const struct face_report &a, const struct face_report &b)
{
	const float margin = pack_margin(pack, a.recognisability, b.recognisability);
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
		if (!choose_is_rival(&report, &report.faces[i], wanted & FACE_ALONE))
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

void judge_quality(struct face_engine *engine, const sight &in, double step, unsigned wanted,
		   struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	bool all = engine->pack->landmarks_kind == PACK_LANDMARKS_68;

	judge_face(in.at.picture, step, in.first, all ? in.points : nullptr, report->quality,
		   report->pose);
	/* Where two looks at its points disagree, something covers the face or blurs it. */
	if (in.doubt > ALIGN_MAX_DOUBT)
		report->quality.value[QUALITY_EYES_VISIBLE] =
			report->quality.value[QUALITY_MOUTH_VISIBLE] = 0;
	report->measured |= FACE_QUALITY;
	if (wanted & FACE_OFIQ) {
		assess_face(in.at, in.first, all ? in.points : nullptr, *report);
		report->measured |= FACE_OFIQ;
	}
	report->quality_us = microseconds_since(start);
}

void judge_liveness(struct face_engine *engine, const sight &in, struct face_report *report)
{
	int64_t start = clock_monotonic_ns();

	report->liveness =
		liveness_measure(engine->liveness, *engine->pack, in.at.picture, in.faces[0]);
	report->room = liveness_room(in.at.picture, in.faces[0]);
	report->measured |= FACE_LIVENESS;
	report->liveness_us = microseconds_since(start);
}

void begin_report(const struct face_engine *engine, const struct picture &picture, unsigned wanted,
		  struct face_report *report)
{
	if (wanted & FACE_THUMBNAIL)
		report->pixels =
			XXH3_64bits(picture.pixels, size_t{3} * picture.width * picture.height);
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
		judge_liveness(engine, in, report);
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
	sight found = find_faces(engine, sizes, report);

	report->finding = choose_check(report, has_rival(engine, found, wanted, *report));
	if ((report->finding == BM_ENOFACE || report->finding == BM_EFACECUT) &&
	    find_large_face(engine, sizes, found, report))
		report->finding = choose_check(report, has_rival(engine, found, wanted, *report));
	measure(engine, found, step, wanted, report);
	if (!report->finding)
		report->finding = embed_and_explain(engine, found, step, wanted, report);
}

/* One of several faces that the detector has found in the smallest view. */
void look_at_one(struct face_engine *engine, const std::vector<view> &sizes, const face_found &face,
		 double step, unsigned wanted, struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	sight one = {sizes.back(), {face}, {}, {}, 0};

	look_twice(engine, one);
	draw_near(engine, sizes, one);
	one.doubt = align_compare_points(one.first.landmarks, one.faces[0].landmarks);
	report->align_us = microseconds_since(start);
	report_faces(one, report);
	report->finding = choose_check(report, false);
	measure(engine, one, step, wanted, report);
	if (one.faces[0].eye_distance < FACE_MIN_EYES ||
	    embed_and_explain(engine, one, step, wanted, report))
		report->finding = BM_EFACESMALL;
}

/* The first report has the picture's size and times. */
void look_at_each(struct face_engine *engine, const std::vector<view> &sizes, double step,
		  unsigned wanted, struct face_report *reports)
{
	int64_t start = clock_monotonic_ns();
	std::vector<face_found> faces =
		detect_faces(engine->detector, *engine->pack, sizes.back().picture);
	const size_t n = std::min<size_t>(faces.size(), FACE_MAX_EACH);

	reports[0].detect_us = microseconds_since(start);
	for (size_t i = 1; i <= n; i++) {
		reports[i] = reports[0];
		reports[i].decode_us = reports[i].detect_us = 0;
	}
	for (size_t i = 0; i < n; i++)
		look_at_one(engine, sizes, faces[i], step, wanted, &reports[i]);
	reports[n].finding = BM_ENOFACE;
}

/*
 * One pass through every network: shapes that do not fit the manifest show now,
 * and what OpenCV sets up at first use is in place before the first picture.
 */
void warm_up(struct face_engine *engine)
{
	const face_point apart[5] = {{20, 20}, {60, 20}, {40, 40}, {25, 60}, {55, 60}};
	sight black = {{cv::Mat::zeros(240, 320, CV_8UC3), 1, 0}, {face_found{}}, {}, {}, 0};
	face_found &face = black.faces[0];
	struct face_report report = {};

	detect_faces(engine->detector, *engine->pack, black.at.picture);
	face.width = face.height = 100;
	if (engine->pack->landmarks_kind == PACK_LANDMARKS_68)
		find_points_in_box(engine, black.at.picture, face, black.points);
	std::copy(apart, apart + 5, face.landmarks);
	CV_Assert(!embed(engine, black, 0, &report));
	if (engine->pack->n_liveness)
		judge_liveness(engine, black, &report);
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
	int64_t start = clock_monotonic_ns();
	struct picture picture;
	int error = picture_decode({data, len}, &picture);

	std::memset(report, 0, sizeof(*report));
	if (error)
		return error;
	report->decode_us = microseconds_since(start);
	begin_report(engine, picture, wanted, report);
	try {
		cv::Mat pixels(static_cast<int>(picture.height), static_cast<int>(picture.width),
			       CV_8UC3, picture.pixels);

		(wanted & FACE_EACH ? look_at_each
				    : look)(engine, view_sizes(pixels, picture_scale(&picture)),
					    picture.jpeg_step, wanted, report);
	} catch (const std::bad_alloc &) {
		error = BM_ENOMEM;
	} catch (const std::exception &e) {
		log_error("model_run_failed", "reason=%s", e.what());
		error = BM_EINTERNAL;
	}
	picture_deinit(&picture);
	return error;
}
