#include "detect.h"

#include <algorithm>
#include <cmath>
#include <opencv2/imgproc.hpp>

#include "crop.h"
#include "feed.h"

namespace
{
/* As for the upright pictures of telephones, 9 by 16; beyond that faces are missed. */
constexpr double MAX_STRETCH = 2.4;
/* Faces begin to be missed at some two thirds of this width, in pixels of the model's input. */
constexpr float NEAR_LIMIT = 20;
/* The least confidence of a candidate. Nearly every pattern reaches a little less. */
constexpr float CANDIDATE = 0.13f;
/* Candidates that overlap by more than this get one close look together. */
constexpr float CANDIDATE_OVERLAP = 0.2f;
/* A face leaves a candidate if its eye distance spans this many columns and rows of the input. */
constexpr double LEAST_COLUMNS = 3.5, LEAST_ROWS = 4;
/* Tiles overlap by this many pixels of the input. Larger faces need no tiles. */
constexpr double TILE_OVERLAP = 32;
/* In a close look, each candidate gets a square of the input, and is scaled to CELL_FACE. */
constexpr int CELL_SIDE = 80;
constexpr float CELL_FACE = 32;
/* In a cell, UltraFace is nearly sure of a face, and gives some patterns up to 0.8. */
constexpr float CELL_SURE = 0.88f;

struct scale {
	float x, y; /* pixels of the picture for one of the input */
};

cv::Size input_size(const struct pack_model &model)
{
	return {static_cast<int>(model.width), static_cast<int>(model.height)};
}

bool is_candidate(const struct pack &pack, float confidence)
{
	return confidence >= std::min(pack.detector_confidence, CANDIDATE);
}

/* Drops what no picture can hold: the rest of the program trusts the numbers. */
void add(std::vector<face_found> &faces, const face_found &face)
{
	bool finite = std::isfinite(face.x) && std::isfinite(face.y) && std::isfinite(face.width) &&
		      std::isfinite(face.height);

	for (const face_point &point : face.landmarks)
		finite = finite && std::isfinite(point.x) && std::isfinite(point.y);
	if (finite && face.width >= 1 && face.height >= 1)
		faces.push_back(face);
}

/* A mean over the pixels where there are too many for bilinear sampling to see each. */
void resize(const cv::Mat &picture, cv::Mat &to, const cv::Size &size)
{
	if (picture.cols > 2 * size.width || picture.rows > 2 * size.height)
		crop_shrink(picture, to, size);
	else
		cv::resize(picture, to, size, 0, 0, cv::INTER_LINEAR);
}

/*
 * Fits the picture to the input; what is left of that stays black. One side is stretched by
 * no more than this against the other. The picture is turned last, when it has the fewest pixels.
 */
scale fit_input(const struct pack_model &model, const detect_picture &picture, double stretch,
		int quarters, cv::Mat &input)
{
	auto turn = [&](const cv::Size &of) {
		return quarters % 2 ? cv::Size(of.height, of.width) : of;
	};
	const cv::Size size = input_size(model), from = turn(picture.pixels.size());
	double x = static_cast<double>(size.width) / from.width;
	double y = static_cast<double>(size.height) / from.height;
	cv::Size part(std::max(1, cvRound(std::min(x, y * stretch) * from.width)),
		      std::max(1, cvRound(std::min(y, x * stretch) * from.height)));
	cv::Mat &shrunk = picture.shrunk[quarters % 2];

	if (shrunk.empty())
		resize(picture.pixels, shrunk, turn(part));
	cv::copyMakeBorder(view_turn({canvas(shrunk), 1, 0}, quarters).picture.whole(), input, 0,
			   size.height - part.height, 0, size.width - part.width,
			   cv::BORDER_CONSTANT);
	return {static_cast<float>(from.width) / static_cast<float>(part.width),
		static_cast<float>(from.height) / static_cast<float>(part.height)};
}

/* The model was trained on pictures stretched to the input; extreme shapes it does not know. */
std::vector<face_found> run_ultraface(struct network *network, const struct pack &pack,
				      const detect_picture &picture, int quarters)
{
	const struct pack_model &model = pack.detector;
	std::vector<face_found> faces;
	cv::Mat input;
	scale by = fit_input(model, picture, MAX_STRETCH, quarters, input);
	auto out = feed(network, model, input, {"scores", "boxes"});
	CV_Assert(out[0].len * 2 == out[1].len && out[0].len % 2 == 0);

	const float *scores = out[0].data, *boxes = out[1].data;
	float width = by.x * static_cast<float>(model.width);
	float height = by.y * static_cast<float>(model.height);

	for (size_t i = 0; i < out[0].len / 2; i++, boxes += 4) {
		if (!is_candidate(pack, scores[2 * i + 1]))
			continue;
		face_found face = {};

		face.confidence = scores[2 * i + 1];
		face.x = boxes[0] * width;
		face.y = boxes[1] * height;
		face.width = (boxes[2] - boxes[0]) * width;
		face.height = (boxes[3] - boxes[1]) * height;
		add(faces, face);
	}
	return faces;
}

struct yunet_level {
	const float *cls, *obj, *bbox, *kps;
	size_t i;
	float column, row, stride;
};

/* Offsets are in strides from the cell's corner, sizes their logarithm. */
face_found decode_yunet(const yunet_level &at, const scale &by)
{
	const float *box = at.bbox + 4 * at.i, *points = at.kps + 10 * at.i;
	face_found face = {};

	face.confidence = std::sqrt(std::clamp(at.cls[at.i], 0.0f, 1.0f) *
				    std::clamp(at.obj[at.i], 0.0f, 1.0f));
	face.width = std::exp(box[2]) * at.stride * by.x;
	face.height = std::exp(box[3]) * at.stride * by.y;
	face.x = (at.column + box[0]) * at.stride * by.x - face.width / 2;
	face.y = (at.row + box[1]) * at.stride * by.y - face.height / 2;
	for (int p = 0; p < 5; p++) {
		face.landmarks[p].x = (at.column + points[2 * p]) * at.stride * by.x;
		face.landmarks[p].y = (at.row + points[2 * p + 1]) * at.stride * by.y;
	}
	return face;
}

std::vector<face_found> run_yunet(struct network *network, const struct pack &pack,
				  const detect_picture &picture, int quarters)
{
	static const size_t lengths[] = {1, 1, 4, 10};
	static const char *const names[] = {"cls_8",  "obj_8",  "bbox_8",  "kps_8",
					    "cls_16", "obj_16", "bbox_16", "kps_16",
					    "cls_32", "obj_32", "bbox_32", "kps_32"};
	std::vector<face_found> faces;
	cv::Mat input;
	scale by = fit_input(pack.detector, picture, 1, quarters, input);

	auto out = feed(network, pack.detector, input, {std::begin(names), std::end(names)});
	for (unsigned stride = 8, level = 0; stride <= 32; stride *= 2, level += 4) {
		size_t columns = pack.detector.width / stride;
		size_t cells = columns * (pack.detector.height / stride);

		for (unsigned k = 0; k < 4; k++)
			CV_Assert(out[level + k].len == cells * lengths[k]);
		for (size_t i = 0; i < cells; i++) {
			face_found face = decode_yunet(
				{out[level].data, out[level + 1].data, out[level + 2].data,
				 out[level + 3].data, i, static_cast<float>(i % columns),
				 static_cast<float>(i / columns), static_cast<float>(stride)},
				by);

			if (is_candidate(pack, face.confidence))
				add(faces, face);
		}
	}
	return faces;
}

float area(const face_found &face)
{
	return face.width * face.height;
}

float overlap(const face_found &a, const face_found &b)
{
	float w = std::min(a.x + a.width, b.x + b.width) - std::max(a.x, b.x);
	float h = std::min(a.y + a.height, b.y + b.height) - std::max(a.y, b.y);
	float both = std::max(w, 0.0f) * std::max(h, 0.0f);

	return both / (area(a) + area(b) - both);
}

/* Of boxes that overlap, the most confident stands for the face. */
std::vector<face_found> suppress(std::vector<face_found> &&found, float limit)
{
	std::vector<face_found> kept;

	std::stable_sort(found.begin(), found.end(),
			 [](const auto &a, const auto &b) { return a.confidence > b.confidence; });
	for (const face_found &face : found) {
		if (std::none_of(kept.begin(), kept.end(), [&](const face_found &other) {
			    return overlap(face, other) > limit;
		    }))
			kept.push_back(face);
	}
	return kept;
}

/* Returns all boxes of faces and candidates, of which many overlap. */
std::vector<face_found> run(struct network *network, const struct pack &pack,
			    const detect_picture &picture, int quarters = 0)
{
	return (pack.detector_kind == PACK_YUNET ? run_yunet : run_ultraface)(network, pack,
									      picture, quarters);
}

template <typename test>
std::vector<face_found> select_boxes(const std::vector<face_found> &boxes, test passes)
{
	std::vector<face_found> out;

	std::copy_if(boxes.begin(), boxes.end(), std::back_inserter(out), passes);
	return out;
}

cv::Point2f middle_of(const face_found &box)
{
	return {box.x + box.width / 2, box.y + box.height / 2};
}

/* Whether the middle of a box is in one of the faces, so that it shows all or a part of that. */
bool is_part_of(const face_found &box, const std::vector<face_found> &faces)
{
	return std::any_of(faces.begin(), faces.end(), [&](const face_found &face) {
		return cv::Rect2f(face.x, face.y, face.width, face.height).contains(middle_of(box));
	});
}

/* One box a face, with the known faces, the largest first. */
std::vector<face_found> settle(const std::vector<face_found> &found, const struct pack &pack,
			       const std::vector<face_found> &known = {})
{
	auto is_new_face = [&](const face_found &box) {
		return box.confidence >= pack.detector_confidence && !is_part_of(box, known);
	};
	std::vector<face_found> faces =
		suppress(select_boxes(found, is_new_face), pack.detector_overlap);

	faces.insert(faces.end(), known.begin(), known.end());
	std::stable_sort(faces.begin(), faces.end(),
			 [](const auto &a, const auto &b) { return area(a) > area(b); });
	if (faces.size() > FACE_MAX_FACES)
		faces.resize(FACE_MAX_FACES);
	return faces;
}

/* Scales a face, and then shifts it. */
void move_face(face_found &face, float factor, const cv::Point2f &by)
{
	face.x = face.x * factor + by.x;
	face.y = face.y * factor + by.y;
	face.width *= factor;
	face.height *= factor;
	for (face_point &point : face.landmarks)
		point = {point.x * factor + by.x, point.y * factor + by.y};
}

/* Cuts a side into the fewest tiles that the input shows at this zoom or larger. */
std::vector<cv::Range> cut_side(int length, int input, double zoom)
{
	const double step = std::max(0.5, 1 - TILE_OVERLAP / input);
	/* One per cent of zoom is not worth another tile. */
	const int more = std::max(0, cvCeil((length * zoom / input - 1.01) / step));
	const int tile = cvCeil(length / (1 + more * step));
	std::vector<cv::Range> tiles = {{0, tile}};

	for (int i = 1; i <= more; i++)
		tiles.emplace_back(i * (length - tile) / more, i * (length - tile) / more + tile);
	return tiles;
}

/* Adds the boxes of the tiles that faces with this many pixels between the eyes need, if any. */
void search_tiles(struct network *network, const struct pack &pack, const cv::Mat &picture,
		  double eyes, std::vector<face_found> &boxes)
{
	const cv::Size input = input_size(pack.detector);
	const auto across = cut_side(picture.cols, input.width, LEAST_COLUMNS / eyes);
	const auto down = cut_side(picture.rows, input.height, LEAST_ROWS / eyes);

	if (across.size() * down.size() == 1)
		return;
	for (const cv::Range &rows : down) {
		for (const cv::Range &columns : across) {
			for (face_found &box :
			     run(network, pack, detect_picture(picture(rows, columns)))) {
				move_face(box, 1, cv::Point(columns.start, rows.start));
				boxes.push_back(box);
			}
		}
	}
}

/* A square of the input. Its point p shows the point p * factor + origin of the last view. */
struct cell {
	cv::Rect place;
	float factor;
	cv::Point2f origin;
};

/* Draws a candidate and its surroundings into a square of the input. */
cell draw_cell(const std::vector<view> &sizes, const face_found &box, const cv::Rect &place,
	       const cv::Mat &input)
{
	const float factor = std::sqrt(area(box)) / CELL_FACE;
	const cv::Point2f corner =
		middle_of(box) - cv::Point2f(place.br() - place.tl()) * (factor / 2);
	const view &from = sizes[sizes.size() - (factor < 1 ? 2 : 1)];
	const double zoom = from.scale / (static_cast<double>(factor) * sizes.back().scale);
	/* Pixel centres stay pixel centres. */
	const cv::Point2d shift =
		cv::Point2d(zoom - 1, zoom - 1) / 2 - cv::Point2d(corner / factor);

	crop_part(from.picture, {zoom, 0, shift.x, 0, zoom, shift.y}, place.size(),
		  cv::BORDER_CONSTANT)
		.copyTo(input(place));
	return {place, factor, corner - cv::Point2f(place.tl()) * factor};
}

/* A box at the edge of a cell is cut off. If it is a face, it has a cell of its own. */
bool is_centred_in(const face_found &box, const cv::Rect2f &place)
{
	return cv::norm(middle_of(box) - (place.tl() + place.br()) / 2) <
		       static_cast<double>(place.width) / 4 &&
	       box.width < place.width;
}

/* Removes as many candidates as one input has cells, and adds the boxes that are found there. */
void look_closely(struct network *network, const struct pack &pack, const std::vector<view> &sizes,
		  std::vector<face_found> &candidates, std::vector<face_found> &boxes)
{
	const cv::Mat input(input_size(pack.detector), CV_8UC3, cv::Scalar::all(0));
	const int side = std::min({CELL_SIDE, input.cols, input.rows}), across = input.cols / side;
	const float sure = pack.detector_kind == PACK_YUNET ? 0 : CELL_SURE;
	std::vector<cell> cells;

	for (int i = 0; i < across * (input.rows / side) && !candidates.empty(); i++) {
		cells.push_back(draw_cell(sizes, candidates.back(),
					  {i % across * side, i / across * side, side, side},
					  input));
		candidates.pop_back();
	}
	for (const face_found &box : run(network, pack, detect_picture(input))) {
		for (const cell &one : cells) {
			if (box.confidence >= sure && is_centred_in(box, one.place))
				move_face(boxes.emplace_back(box), one.factor, one.origin);
		}
	}
}
} // namespace

std::vector<face_found> detect_faces(struct network *network, const struct pack &pack,
				     const cv::Mat &picture)
{
	return settle(run(network, pack, detect_picture(picture)), pack);
}

detection detect_turned(struct network *network, const struct pack &pack,
			const detect_picture &picture, int quarters)
{
	const std::vector<face_found> boxes = run(network, pack, picture, quarters);
	auto is_weak = [&](const face_found &box) {
		return box.confidence < pack.detector_confidence;
	};

	return {settle(boxes, pack), select_boxes(boxes, is_weak), quarters};
}

std::vector<face_found> detect_small_faces(struct network *network, const struct pack &pack,
					   const std::vector<view> &sizes, const detection &known,
					   double eyes)
{
	const canvas &picture = sizes.back().picture;
	std::vector<face_found> candidates = known.candidates, boxes;
	auto is_open = [&](const face_found &box) {
		return cv::Rect2f(picture.bounds()).contains(middle_of(box)) &&
		       !is_part_of(box, known.faces);
	};

	search_tiles(network, pack, picture.whole(), eyes / sizes.back().scale, candidates);
	candidates = suppress(select_boxes(candidates, is_open), CANDIDATE_OVERLAP);
	candidates.resize(std::min<size_t>(candidates.size(), FACE_MAX_FACES));
	while (!candidates.empty())
		look_closely(network, pack, sizes, candidates, boxes);
	return settle(boxes, pack, known.faces);
}

bool detect_is_near_limit(const struct pack &pack, const cv::Size &picture, const face_found &face)
{
	const float across =
		static_cast<float>(pack.detector.width) / static_cast<float>(picture.width);
	const float down =
		static_cast<float>(pack.detector.height) / static_cast<float>(picture.height);

	return face.width * std::min(across, down) < NEAR_LIMIT;
}

std::vector<face_found> detect_large_faces(struct network *network, const struct pack &pack,
					   const cv::Mat &picture)
{
	const int border = std::max(picture.cols, picture.rows) / 4;
	cv::Mat framed;

	cv::copyMakeBorder(picture, framed, border, border, border, border, cv::BORDER_REPLICATE);
	std::vector<face_found> faces = run(network, pack, detect_picture(framed));
	for (face_found &face : faces)
		move_face(face, 1, cv::Point(-border, -border));
	return settle(faces, pack);
}
