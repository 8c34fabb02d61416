/* Chooses among a gallery's sets of templates. The surveys need this, and match.c needs them. */
#include "match.h"
#include "store/gallery/models.h"

int match_templates_of(const struct pack *pack, struct gallery_snapshot *snapshot,
		       const struct gallery_info *gallery, struct gallery_info *out)
{
	*out = *gallery;
	return models_fit(pack, out) ||
			       (gallery_staged(snapshot, gallery, out) && models_fit(pack, out))
		       ? 0
		       : BM_EMODEL;
}
