/* A peer that cannot load a stored version would keep its former policy, and not start again. */
#include <stdio.h>

#include "service/peer_state.h"
#include "store/sharedlog/sharedlog.h"
#include "store/writer/writer.h"
#include "versions.h"

/* The first release that loads every policy that this one loads. */
#define OLDER_PEERS_BEFORE "2.0.0"

static bool older_peers_is_older(const char *version)
{
	return *version && strverscmp(version, OLDER_PEERS_BEFORE) < 0;
}

/* A node that has stopped counts, because it would start with the same release again. */
static bool older_peers_find_node(struct writer *writer, char out[OLDER_PEER_LEN])
{
	struct sharedlog_node nodes[SHAREDLOG_MAX_NODES];
	const size_t n = writer_nodes(writer, nodes);

	snprintf(out, OLDER_PEER_LEN,
		 "the other nodes' releases are not known yet; try again when this node is ready");
	for (size_t i = 0; i < n; i++) {
		if (nodes[i].is_own || nodes[i].is_retired ||
		    !older_peers_is_older(nodes[i].version))
			continue;
		snprintf(out, OLDER_PEER_LEN,
			 "node %s runs %s, which cannot load a new version of the policy; upgrade "
			 "or retire it first",
			 nodes[i].name, nodes[i].version);
		return true;
	}
	return !n;
}

bool older_peers_find(struct service *service, char out[OLDER_PEER_LEN])
{
	struct peer_state peer;

	if (service->options.cluster.log)
		return older_peers_find_node(service->options.writer, out);
	peer = service_peer_state(service);
	snprintf(out, OLDER_PEER_LEN,
		 "the peer runs %s, which cannot load a new version of the policy; upgrade it "
		 "first, or restart this daemon if the peer is lost",
		 peer.version);
	return older_peers_is_older(peer.version);
}
