/*
 * A search of a large gallery is shared by the nodes that hold it.
 */
#ifndef SERVICE_NODES_SHARED_SEARCH_H
#define SERVICE_NODES_SHARED_SEARCH_H

#include "service/core/call.h"

/* As gallery_identify, with the other nodes; false where that is not worth while. */
bool shared_search_identify(struct service *service, struct gallery_snapshot *snapshot,
			    const struct gallery_info *gallery,
			    struct gallery_search *const *searches, size_t m,
			    const struct gallery_crew *crew);

#endif
