#include "find.h"

#include <algorithm>
#include <cmath>
#include <opencv2/imgproc.hpp>

#include "align.h"
#include "detect.h"

namespace
{
/*
 * The square around a detector's box on the ArcFace template: its middle and its side, medians
 * of Labeled Faces in the Wild.
 */
constexpr double BOX_X = 56.1, BOX_Y = 63.1, BOX_SIDE = 113;
/* A larger view is used where the eyes are closer than this, pixels. */
constexpr float NEAR_EYES = 70;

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
void find_points(struct face_engine *engine, const canvas &picture, const cv::Matx23d &by,
		 face_found &face, face_point *all)
{
	const struct pack_model &model = engine->pack->landmarks;
	cv::Matx23d back;

	network_output out =
		engine_run_network(engine->landmarks, model, picture, by, cv::BORDER_REPLICATE)[0];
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
void find_points_in_box(struct face_engine *engine, const canvas &picture, face_found &face,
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
void refine_points(struct face_engine *engine, const canvas &picture, face_found &face,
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

face_found in_file(const view &at, const face_found &face)
{
	return view_map(at, face, {canvas(), 1, 0});
}

double weigh(const struct face_engine *engine, const view &at, const face_found &face)
{
	const face_found mapped = in_file(at, face);

	return choose_weigh(&engine->area, &mapped);
}

/* Puts the main face first. The others stay in their order. Without a main face none is left. */
void choose_main_face(const struct face_engine *engine, sight &in)
{
	auto weight = [&](const face_found &face) { return weigh(engine, in.at, face); };
	auto first = std::max_element(
		in.faces.begin(), in.faces.end(),
		[&](const face_found &a, const face_found &b) { return weight(a) < weight(b); });

	if (first != in.faces.end() && weight(*first) > 0)
		std::rotate(in.faces.begin(), first, first + 1);
	else
		in.faces.clear();
}

/* detect is called like detect_faces. */
template <typename detector>
sight look_at(struct face_engine *engine, const view &at, detector detect,
	      struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	sight out = {
		at, detect(engine->detector, *engine->pack, at.picture.whole()), {}, {}, HUGE_VAL};

	report->detect_us += microseconds_since(start);
	choose_main_face(engine, out);
	if (out.faces.empty())
		return out;
	start = clock_monotonic_ns();
	find_points_twice(engine, out);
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

/* The same faces in another view. */
std::vector<face_found> map_faces(const view &from, std::vector<face_found> faces, const view &to)
{
	for (face_found &face : faces)
		face = view_map(from, face, to);
	return faces;
}

/* Goes on in another view of the same picture. */
void change_view(struct face_engine *engine, const view &to, sight &in)
{
	in.faces = map_faces(in.at, in.faces, to);
	in.at = to;
	find_points_twice(engine, in);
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
void draw_near(struct face_engine *engine, const std::vector<view> &sizes, sight &in,
	       struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	size_t i = sizes.size() - 1;

	while (i && in.faces[0].eye_distance < NEAR_EYES * static_cast<float>(sizes[i].scale))
		i--;
	if (sizes[i].scale == in.at.scale)
		return;
	change_view(engine, view_turn(sizes[i], in.at.turned), in);
	report->align_us += microseconds_since(start);
}

/* The report gets the faces in pixels of the file. */
void report_faces(const sight &found, struct face_report *report)
{
	report->doubt = static_cast<float>(std::min(found.doubt, 1000.0));
	report->turned = 90 * static_cast<uint32_t>(found.at.turned);
	report->n_faces = 0;
	for (const face_found &face : found.faces)
		report->faces[report->n_faces++] = in_file(found.at, face);
}

/* Up to 2,000 pixels, the smallest view shows nearly every face that is large enough to be used. */
bool hides_usable_faces(const std::vector<view> &sizes)
{
	return sizes.size() > 2;
}

/* Whether tiles of a larger view may show a face that matters. */
bool needs_tiles(const struct face_engine *engine, const std::vector<view> &sizes,
		 const sight &found, unsigned wanted)
{
	if (wanted & (FACE_ALONE | FACE_SMALL_ONES) && hides_usable_faces(sizes))
		return true;
	return sizes.size() > 1 &&
	       (found.faces.empty() ||
		detect_is_near_limit(*engine->pack, found.at.picture.whole(), found.faces[0]));
}

/* Adds the faces of the tiles to those that were found. */
sight look_in_tiles(struct face_engine *engine, const std::vector<view> &sizes, const sight &found,
		    struct face_report *report)
{
	const view larger = view_turn(sizes[sizes.size() - 2], found.at.turned);
	const std::vector<face_found> known = map_faces(found.at, found.faces, larger);
	sight all = look_at(
		engine, larger,
		[&](struct network *network, const struct pack &pack, const cv::Mat &picture) {
			return detect_small_faces(network, pack, picture, known);
		},
		report);

	/* A doubtful face that only a tile shows is rather a pattern in the background. */
	return known.empty() && all.doubt > ALIGN_MAX_DOUBT ? found : all;
}
} // namespace

void find_points_twice(struct face_engine *engine, sight &in)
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

sight find_faces(struct face_engine *engine, const std::vector<view> &sizes, unsigned wanted,
		 struct face_report *report)
{
	sight found = look_upright(engine, sizes.back(), report);

	if (needs_tiles(engine, sizes, found, wanted))
		found = look_in_tiles(engine, sizes, found, report);
	if (found.faces.empty())
		return found;
	draw_near(engine, sizes, found, report);
	report_faces(found, report);
	return found;
}

bool find_large_face(struct face_engine *engine, const std::vector<view> &sizes, sight &found,
		     struct face_report *report)
{
	sight large =
		look_at(engine, view_turn(sizes.back(), static_cast<int>(report->turned / 90)),
			detect_large_faces, report);
	struct face_report with = *report;

	if (large.doubt > ALIGN_MAX_DOUBT || find_quarters(large.faces[0]))
		return false;
	draw_near(engine, sizes, large, &with);
	report_faces(large, &with);
	if (choose_check(&with, false))
		return false;
	found = std::move(large);
	*report = with;
	return true;
}

std::vector<face_found> find_each_face(struct face_engine *engine, const std::vector<view> &sizes)
{
	const view &at = sizes.back();
	std::vector<face_found> faces =
		detect_faces(engine->detector, *engine->pack, at.picture.whole());

	if (hides_usable_faces(sizes)) {
		const view &larger = sizes[sizes.size() - 2];

		faces = map_faces(larger,
				  detect_small_faces(engine->detector, *engine->pack,
						     larger.picture.whole(),
						     map_faces(at, faces, larger)),
				  at);
	}
	faces.erase(std::remove_if(
			    faces.begin(), faces.end(),
			    [&](const face_found &face) { return weigh(engine, at, face) <= 0; }),
		    faces.end());
	return faces;
}

sight find_points_of_one(struct face_engine *engine, const std::vector<view> &sizes,
			 const face_found &face, struct face_report *report)
{
	int64_t start = clock_monotonic_ns();
	sight one = {sizes.back(), {face}, {}, {}, 0};

	find_points_twice(engine, one);
	report->align_us = microseconds_since(start);
	draw_near(engine, sizes, one, report);
	one.doubt = align_compare_points(one.first.landmarks, one.faces[0].landmarks);
	report_faces(one, report);
	return one;
}
