/* The model pack of a new service. */
#ifndef CLI_PACKS_H
#define CLI_PACKS_H

#include "cli/cli.h"

/*
 * Fetches the pack of --pack or the default one, and writes its directory into the configuration,
 * which is in the working directory. Without --pack, a service keeps its pack if it has a store, if
 * its operator has chosen one, or if the default pack cannot be fetched. Returns an exit code.
 * *before is the former text of a changed configuration, or NULL; the caller frees it.
 */
int packs_choose(const struct cli *cli, const char *path, char **before) BM_MUST_CHECK;
/* Restores the configuration from the text that packs_choose returned in *before. */
void packs_undo(const char *path, const char *before);

enum packs_liveness {
	PACKS_WEAK_NETWORK, /* only the packaged network */
	PACKS_OWN_NETWORK,  /* one network that the operator has chosen */
	PACKS_OTHER,        /* several networks, none, or a pack that cannot be read */
};
enum packs_liveness packs_judge_liveness(const char *dir);
/* A format for the name of a purpose. */
#define PACKS_WEAK_LIVENESS                                                                        \
	"purpose %s is unattended, and the pack has only one liveness network, which lets far "    \
	"more attacks pass than three"

#endif
