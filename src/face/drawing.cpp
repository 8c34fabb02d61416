/* New JPEG files of a picture: its portrait, or all of it for a screen. */
#include <algorithm>
#include <new>

#include "face/codec/jpeg_write.h"
#include "find.h"
#include "portrait.h"

extern "C" {
#include "base/log.h"
}

namespace
{
constexpr double DISPLAY_SIDE = 1600;

/* Returns a report with the faces and the turn alone. */
face_report drawing_find_faces(struct face_engine *engine, const view &original, face_region region)
{
	const std::vector<view> sizes = view_sizes(original.picture.whole(), original.scale);
	face_report report = {};

	report.width = static_cast<uint32_t>(original.picture.cols * original.scale);
	report.height = static_cast<uint32_t>(original.picture.rows * original.scale);
	engine->area = choose_find_area(&report, region);
	sight found = find_faces(engine, sizes, 0, &report);
	if (!report.n_faces)
		find_large_face(engine, sizes, found, &report);
	return report;
}

/* Returns no pixels if the picture has no face. */
cv::Mat drawing_make_portrait(struct face_engine *engine, const view &original,
			      const face_drawing &drawing)
{
	std::vector<face_found> faces(drawing.faces, drawing.faces + drawing.n_faces);

	if (faces.empty()) {
		const face_report report = drawing_find_faces(engine, original, drawing.region);

		faces.assign(report.faces, report.faces + report.n_faces);
	}
	for (face_found &face : faces)
		face = view_map({canvas(), 1, 0}, face, original);
	return faces.empty() ? cv::Mat() : portrait_draw(engine, original.picture, faces);
}

cv::Mat drawing_make_display(struct face_engine *engine, const cv::Mat &picture)
{
	const double by = DISPLAY_SIDE / std::max(picture.cols, picture.rows);
	cv::Mat pixels;

	if (by < 1)
		crop_shrink(picture, pixels,
			    {std::max(1, cvRound(by * picture.cols)),
			     std::max(1, cvRound(by * picture.rows))});
	else
		pixels = picture;
	const view shown = {canvas(pixels), 1, 0};
	const uint32_t degrees = drawing_find_faces(engine, shown, {}).turned;
	return view_turn(shown, static_cast<int>(degrees / 90)).picture.whole();
}

int drawing_encode(const cv::Mat &pixels, size_t limit, uint8_t *jpeg, size_t *len)
{
	struct picture drawn = {};

	if (pixels.empty())
		return BM_ENOFACE;
	CV_Assert(pixels.isContinuous());
	drawn.pixels = pixels.data;
	drawn.width = static_cast<uint32_t>(pixels.cols);
	drawn.height = static_cast<uint32_t>(pixels.rows);
	return picture_write_jpeg(&drawn, limit, jpeg, len);
}
} // namespace

int face_engine_draw(struct face_engine *engine, const uint8_t *data, size_t len,
		     const struct face_drawing *drawing, uint8_t *jpeg, size_t *jpeg_len)
{
	struct picture picture;
	int error = picture_decode({data, len}, &picture);

	if (error)
		return error;
	try {
		const cv::Mat pixels(static_cast<int>(picture.height),
				     static_cast<int>(picture.width), CV_8UC3, picture.pixels);
		const view original = {canvas(pixels), picture_scale(&picture), 0};
		const cv::Mat drawn = drawing->kind == FACE_DRAW_PORTRAIT
					      ? drawing_make_portrait(engine, original, *drawing)
					      : drawing_make_display(engine, pixels);

		error = drawing_encode(drawn, face_drawing_limit(drawing), jpeg, jpeg_len);
	} catch (const std::bad_alloc &) {
		error = BM_ENOMEM;
	} catch (const std::exception &e) {
		log_error("model_run_failed", "reason=%s", e.what());
		error = BM_EINTERNAL;
	}
	picture_deinit(&picture);
	return error;
}
