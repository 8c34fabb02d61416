/*
 * Downloads from a model hub that has Hugging Face's interface, into a cache. The environment
 * names the hub, the token and the caches, as it does for the hub's own tools
 * (config/packs/README.md).
 *
 * Thread: one at a time.  Errors: BM_ENET, BM_EINVAL and BM_EIO with a message that names the
 * cause and the next step; BM_ENOMEM.  Owns: the downloaded file belongs to the cache.
 */
#ifndef TOOLS_HUB_HUB_H
#define TOOLS_HUB_HUB_H

#include <limits.h>
#include <stdbool.h>

#include "biomatch/error.h"

#define HUB_MESSAGE_LEN 4096
#define HUB_SHA256_LEN  65
/* Seconds of waiting for a busy hub that a command allows if it has no alternative. */
#define HUB_PATIENCE_S 330

/* A file on the hub. hub_download completes the fields that are empty. */
struct hub_file {
	char repository[200];
	char revision[128];          /* empty for main; becomes the commit */
	char name[512];              /* empty for the only ONNX file */
	char sha256[HUB_SHA256_LEN]; /* if it is set, other bytes are refused */
	char licence[128];           /* stays empty if the hub states none */
	char path[PATH_MAX];         /* on this machine */
};

struct hub_options {
	unsigned patience_s; /* limits the total wait between retries */
	bool quiet;          /* no warnings; progress only on a terminal */
};

/*
 * A file with a known digest is the same wherever it is found. So the caches come first, and the
 * branch main stands in for a revision that a mirror lacks.
 */
int hub_download(struct hub_file *file, const struct hub_options *options,
		 char message[HUB_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * The same for a file that its makers publish on another web server, in the folder with this
 * address. The caller sets the file's name and digest. That server never gets the hub's token.
 */
int hub_download_from(const char *folder, struct hub_file *file, const struct hub_options *options,
		      char message[HUB_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
