#include "outgrown.h"

#include <inttypes.h>

#include "store/gallery/gallery.h"

static void outgrown_print_gallery(const struct gallery_info *gallery,
				   const struct service_limits *limits)
{
	const struct service_limit *designed = &limits->designed, *calibrated = &limits->calibrated;

	if (designed->used > SERVICE_LIMIT_NEAR)
		printf("warning: gallery %s has %" PRIu64
		       " references, and purpose %s is designed for %" PRIu64
		       "; raise its gallery_size\n",
		       gallery->name, gallery->encounters, designed->purpose, designed->references);
	if (calibrated->used > SERVICE_LIMIT_NEAR)
		printf("warning: gallery %s has %" PRIu64
		       " references, and purpose %s cannot search more than %" PRIu64
		       "; raise its target_fpir\n",
		       gallery->name, gallery->encounters, calibrated->purpose,
		       calibrated->references);
}

int outgrown_print(const struct policy *policy, const struct pack *pack,
		   struct gallery_store *store)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery = {0};
	struct service_limits limits;
	size_t n;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	while (!error && !(error = gallery_list(snapshot, gallery.name, &gallery, 1, &n)) && n) {
		error = service_limits_under(policy, pack, store, snapshot, &gallery, &limits);
		if (!error)
			outgrown_print_gallery(&gallery, &limits);
	}
	gallery_snapshot_close(snapshot);
	return error;
}
