/* New JPEG files of a picture: its portrait, the photograph for a card, or all of it for a screen.
 */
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
constexpr double MM_PER_INCH = 25.4;

/* Returns the quarter turns clockwise that make the main face upright. */
int drawing_find_turn(struct face_engine *engine, const cv::Mat &pixels)
{
	const std::vector<view> sizes = view_sizes(pixels, 1);
	face_report report = {};

	report.width = static_cast<uint32_t>(pixels.cols);
	report.height = static_cast<uint32_t>(pixels.rows);
	engine->area = choose_find_area(&report, {});
	sight found = find_faces(engine, sizes, 0, &report);
	if (!report.n_faces)
		find_large_face(engine, sizes, found, &report);
	return static_cast<int>(report.turned / 90);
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
	return view_turn({canvas(pixels), 1, 0}, drawing_find_turn(engine, pixels)).picture.whole();
}

cv::Mat drawing_make(struct face_engine *engine, const std::vector<view> &sizes,
		     const face_drawing &drawing)
{
	if (drawing.kind == FACE_DRAW_DISPLAY)
		return drawing_make_display(engine, sizes[0].picture.whole());
	if (drawing.kind == FACE_DRAW_CUT)
		return portrait_draw_cut(sizes, drawing.cut);
	return portrait_draw(engine, sizes, {drawing.faces, drawing.faces + drawing.n_faces});
}

int drawing_encode(const cv::Mat &pixels, const face_drawing &drawing, uint8_t *jpeg, size_t *len)
{
	const double dpi = drawing.kind == FACE_DRAW_CUT
				   ? drawing.cut.units * MM_PER_INCH / FACE_CUT_UNIT_MM
				   : 0;
	struct picture drawn = {};

	if (pixels.empty())
		return BM_ENOFACE;
	CV_Assert(pixels.isContinuous());
	drawn.pixels = pixels.data;
	drawn.width = static_cast<uint32_t>(pixels.cols);
	drawn.height = static_cast<uint32_t>(pixels.rows);
	return picture_write_jpeg(&drawn, static_cast<uint16_t>(cvRound(dpi)),
				  face_drawing_limit(&drawing), jpeg, len);
}
} // namespace

int face_engine_draw(struct face_engine *engine, const uint8_t *data, size_t len,
		     const struct face_drawing *drawing, uint8_t *jpeg, size_t *jpeg_len)
{
	std::unique_ptr<reading> read = std::move(engine->held);
	int error = 0;

	try {
		if (!read || read->file.data != data || read->file.len != len) {
			read = std::make_unique<reading>();
			error = read->open({data, len}, drawing->kind == FACE_DRAW_DISPLAY
								? picture_wish{}
								: READING_OVERVIEW);
		}
		if (!error)
			error = drawing_encode(drawing_make(engine, read->sizes, *drawing),
					       *drawing, jpeg, jpeg_len);
	} catch (const std::bad_alloc &) {
		error = BM_ENOMEM;
	} catch (const std::exception &e) {
		log_error("model_run_failed", "reason=%s", e.what());
		error = BM_EINTERNAL;
	}
	return error;
}
