/* A picture that is decoded once, for its report and for whatever is drawn of it. */
#ifndef FACE_READING_H
#define FACE_READING_H

#include "view.h"

/* With fewer pixels, it is cheaper to keep them all than to decode the face again. */
constexpr picture_wish READING_OVERVIEW = {VIEW_LONGEST, 2000000};

/* Views decode their parts on demand, so the file must outlive their use. */
struct reading {
	struct bytes file = {};
	struct picture picture = {};
	std::vector<canvas_parts> parts;
	std::vector<view> sizes;

	reading() = default;
	reading(const reading &) = delete;
	reading &operator=(const reading &) = delete;
	~reading()
	{
		if (file.data)
			picture_deinit(&picture);
	}

	/* Fails as picture_decode does; the picture then has only its verdict. Throws. */
	int open(struct bytes from, picture_wish wish = READING_OVERVIEW)
	{
		const int error = picture_decode_overview(from, wish, &picture);

		if (error)
			return error;
		file = from;
		sizes = view_sizes(picture, parts);
		return 0;
	}
};

#endif
