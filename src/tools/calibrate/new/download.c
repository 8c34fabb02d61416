/* Fetches an origin's file from its hub. */
#include "new.h"
#include "tools/hub/hub.h"

#define DOWNLOAD_COPY(to, from) snprintf(to, sizeof(to), "%s", from)

int hub_fetch(struct origin *origin)
{
	static const struct hub_options options = {.patience_s = HUB_PATIENCE_S};
	char message[HUB_MESSAGE_LEN];
	struct hub_file file = {0};
	int error;

	DOWNLOAD_COPY(file.repository, origin->repository);
	DOWNLOAD_COPY(file.revision, origin->revision);
	DOWNLOAD_COPY(file.name, origin->file);
	DOWNLOAD_COPY(file.sha256, origin->sha256);
	error = hub_download(&file, &options, message);
	if (error)
		return error == BM_ENOMEM ? error : complain(error, "%s", message);
	DOWNLOAD_COPY(origin->path, file.path);
	DOWNLOAD_COPY(origin->revision, file.revision);
	DOWNLOAD_COPY(origin->file, file.name);
	DOWNLOAD_COPY(origin->sha256, file.sha256);
	DOWNLOAD_COPY(origin->licence, file.licence);
	return 0;
}
