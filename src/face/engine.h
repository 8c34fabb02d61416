/* What the parts of the face engine share. */
#ifndef FACE_ENGINE_H
#define FACE_ENGINE_H

#include <memory>

#include "choose.h"
#include "crop.h"
#include "feed.h"
#include "reading.h"

extern "C" {
#include "base/clock.h"
}

struct face_engine {
	const struct pack *pack;
	struct nn_room *room;
	struct network *detector, *landmarks, *embedding; /* NULL: not in the pack */
	struct network *liveness[PACK_MAX_LIVENESS];
	struct network *overprints;    /* the embedding network again, read at another map */
	struct choose_area area;       /* of the picture that is being looked at */
	std::unique_ptr<reading> held; /* the last picture, if it had FACE_HOLD */
};

inline uint32_t microseconds_since(int64_t start)
{
	return static_cast<uint32_t>((clock_monotonic_ns() - start) / CLOCK_NS_PER_US);
}

/* Runs a network on the part of a picture that a transform shows. Returns the outputs of these
 * names. */
inline std::vector<network_output>
engine_run_network(struct network *network, const struct pack_model &model, const canvas &picture,
		   const cv::Matx23d &by, int border,
		   const std::vector<const char *> &names = {nullptr})
{
	cv::Size size(static_cast<int>(model.width), static_cast<int>(model.height));

	return feed(network, model, crop_part(picture, by, size, border), names);
}

#endif
