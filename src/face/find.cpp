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
/* The same for the other faces, of which only the points are wanted. */
constexpr float OTHER_EYES = 16;
/* The distance of the eyes over the root of a box's area: nearly always between these two. */
constexpr double CLOSEST_EYES = 0.34;
constexpr float WIDEST_EYES = 0.45f;
/* Most faces that are on their side or upside down leave a candidate of this confidence. */
constexpr float FAINT = 0.2f;

/* The least eye distance that is searched for, in pixels of the file and of the last view. */
struct search_limit {
	double of_file, of_view;
};
/* The limits for the main face and its rivals, and for calls that want every face. */
constexpr search_limit MAIN_LIMIT = {18, 6}, EVERY_LIMIT = {FACE_MIN_EYES, 4};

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
	if (to.scale != in.at.scale || to.turned != in.at.turned)
		in.faces = map_faces(in.at, in.faces, to);
	in.at = to;
	find_points_twice(engine, in);
}

/* Returns the smallest view in which an eye distance of the file has enough pixels. */
const view &choose_view(const std::vector<view> &sizes, float eyes, float enough)
{
	size_t i = sizes.size() - 1;

	while (i && eyes < enough * static_cast<float>(sizes[i].scale))
		i--;
	return sizes[i];
}

/* The same for a box of the last view. If in doubt, it returns the smaller view. */
const view &guess_view(const std::vector<view> &sizes, const face_found &face, float enough)
{
	return choose_view(sizes,
			   WIDEST_EYES * std::sqrt(face.width * face.height) *
				   static_cast<float>(sizes.back().scale),
			   enough);
}

void find_points_of_other(struct face_engine *engine, const std::vector<view> &sizes,
			  face_found &face)
{
	const view &at = guess_view(sizes, face, OTHER_EYES);
	face_found there = view_map(sizes.back(), face, at);
	face_point points[GEOMETRY_POINTS];

	if (engine->pack->landmarks_kind == PACK_LANDMARKS_68)
		find_points_in_box(engine, at.picture, there, points);
	there.eye_distance = eye_distance(at, there);
	face = view_map(at, there, sizes.back());
}

/* Chooses the main face among boxes of the last view, and finds the points of all. */
sight look_at(struct face_engine *engine, const std::vector<view> &sizes,
	      const std::vector<face_found> &faces, struct face_report *report)
{
	const int64_t start = clock_monotonic_ns();
	sight out = {sizes.back(), faces, {}, {}, HUGE_VAL};

	choose_main_face(engine, out);
	if (out.faces.empty())
		return out;
	/* The main face is last, so that its pixels stay decoded. */
	for (size_t i = 1; i < out.faces.size(); i++)
		find_points_of_other(engine, sizes, out.faces[i]);
	change_view(engine, guess_view(sizes, out.faces[0], NEAR_EYES), out);
	out.doubt = align_compare_points(out.first.landmarks, out.faces[0].landmarks);
	report->align_us += microseconds_since(start);
	return out;
}

/* Calls a function of detect.h, and counts its time. */
template <typename function, typename... types>
auto run_detector(struct face_engine *engine, struct face_report *report, function detect,
		  const types &...arguments)
{
	const int64_t start = clock_monotonic_ns();
	auto found = detect(engine->detector, *engine->pack, arguments...);

	report->detect_us += microseconds_since(start);
	return found;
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

/*
 * Looks at the picture the right way up: turned, if that shows a face of which there is less doubt.
 * `seen` has the detector's upright result, and gets the result that has shown the face.
 */
sight look_upright(struct face_engine *engine, const std::vector<view> &sizes,
		   const detect_picture &whole, detection &seen, struct face_report *report)
{
	sight best = look_at(engine, sizes, seen.faces, report);
	const bool doubtful = best.doubt > ALIGN_MAX_DOUBT;

	for (int quarters = 1; doubtful && quarters < 4; quarters++) {
		const detection other =
			run_detector(engine, report, detect_turned, whole, quarters);

		if (other.faces.empty())
			continue;
		sight turned =
			look_at(engine, {view_turn(sizes.back(), quarters)}, other.faces, report);
		if (turned.doubt <= ALIGN_MAX_DOUBT && turned.doubt < best.doubt / 2) {
			best = std::move(turned);
			seen = other;
		}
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
	const view &near = choose_view(sizes, in.faces[0].eye_distance, NEAR_EYES);

	if (near.scale == in.at.scale)
		return;
	change_view(engine, view_turn(near, in.at.turned), in);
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

double least_eyes(const std::vector<view> &sizes, const search_limit &limit)
{
	return std::max(limit.of_file, limit.of_view * sizes.back().scale);
}

/* Returns the eye distance of the smallest face that matters, or 0 if no search is needed. */
double plan_search(const struct face_engine *engine, const std::vector<view> &sizes,
		   const sight &found, unsigned wanted)
{
	const bool wants_all = wanted & (FACE_ALONE | FACE_SMALL_ONES);

	if (sizes.size() == 1)
		return 0;
	if (wants_all && hides_usable_faces(sizes))
		return least_eyes(sizes, EVERY_LIMIT);
	if (found.faces.empty())
		return least_eyes(sizes, wants_all ? EVERY_LIMIT : MAIN_LIMIT);
	if (!detect_is_near_limit(*engine->pack, found.at.picture.bounds().size(), found.faces[0]))
		return 0;
	if (wants_all)
		return least_eyes(sizes, EVERY_LIMIT);
	/* The smallest rival stands in the middle, where its weight is its area. */
	return std::max(least_eyes(sizes, MAIN_LIMIT),
			CLOSEST_EYES *
				std::sqrt(CHOOSE_RIVAL * weigh(engine, found.at, found.faces[0])));
}

/* Adds the faces that were too small for the first look. */
sight look_for_small(struct face_engine *engine, std::vector<view> sizes, const sight &found,
		     detection seen, double eyes, struct face_report *report)
{
	if (seen.quarters != found.at.turned)
		seen = run_detector(engine, report, detect_turned,
				    detect_picture(sizes.back().picture.whole()), found.at.turned);
	/* Turning decodes a view, so only those that the detector needs are turned. */
	if (found.at.turned)
		sizes = {view_turn(sizes[sizes.size() - 2], found.at.turned),
			 view_turn(sizes.back(), found.at.turned)};
	if (!found.faces.empty()) {
		seen.candidates.insert(seen.candidates.end(), seen.faces.begin(), seen.faces.end());
		seen.faces = map_faces(found.at, found.faces, sizes.back());
	}
	const std::vector<face_found> faces =
		run_detector(engine, report, detect_small_faces, sizes, seen, eyes);
	if (faces.size() == seen.faces.size())
		return found;
	sight all = look_at(engine, sizes, faces, report);

	/* A doubtful face that only a close look shows is rather a pattern in the background. */
	return found.faces.empty() && all.doubt > ALIGN_MAX_DOUBT ? found : all;
}

/* In a wide frame, a face has room on both sides. So it leaves a large candidate at least. */
bool may_fill(const canvas &picture, const detection &seen)
{
	auto is_large = [&](const face_found &box) {
		return 3 * box.height > static_cast<float>(picture.rows);
	};

	return 2 * picture.cols < 3 * picture.rows || !seen.faces.empty() ||
	       std::any_of(seen.candidates.begin(), seen.candidates.end(), is_large);
}

/* Whether the upright look has left only faint candidates, and a close look confirms none. */
bool looks_empty(struct face_engine *engine, const std::vector<view> &sizes, const detection &seen,
		 struct face_report *report)
{
	auto is_faint = [](const face_found &box) { return box.confidence < FAINT; };

	if (sizes.size() == 1 || may_fill(sizes.back().picture, seen) ||
	    !std::all_of(seen.candidates.begin(), seen.candidates.end(), is_faint))
		return false;
	return run_detector(engine, report, detect_small_faces, sizes, seen, HUGE_VAL).empty();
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
	const detect_picture whole(sizes.back().picture.whole());
	detection seen = run_detector(engine, report, detect_turned, whole, 0);

	if (wanted & FACE_BRIEF && looks_empty(engine, sizes, seen, report))
		return {sizes.back(), {}, {}, {}, HUGE_VAL, false};
	sight found = look_upright(engine, sizes, whole, seen, report);
	const double eyes = plan_search(engine, sizes, found, wanted);

	if (eyes > 0)
		found = look_for_small(engine, sizes, found, seen, eyes, report);
	if (found.faces.empty()) {
		found.may_be_filled = may_fill(sizes.back().picture, seen);
		return found;
	}
	draw_near(engine, sizes, found, report);
	report_faces(found, report);
	return found;
}

bool find_large_face(struct face_engine *engine, const std::vector<view> &sizes, sight &found,
		     struct face_report *report)
{
	if (!found.may_be_filled)
		return false;
	const view at = view_turn(sizes.back(), static_cast<int>(report->turned / 90));
	sight large = look_at(engine, {at},
			      run_detector(engine, report, detect_large_faces, at.picture.whole()),
			      report);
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
	const detection seen = detect_turned(engine->detector, *engine->pack,
					     detect_picture(at.picture.whole()), 0);
	std::vector<face_found> faces = seen.faces;

	if (hides_usable_faces(sizes))
		faces = detect_small_faces(engine->detector, *engine->pack, sizes, seen,
					   least_eyes(sizes, EVERY_LIMIT));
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

	change_view(engine, guess_view(sizes, face, NEAR_EYES), one);
	report->align_us = microseconds_since(start);
	draw_near(engine, sizes, one, report);
	one.doubt = align_compare_points(one.first.landmarks, one.faces[0].landmarks);
	report_faces(one, report);
	return one;
}
