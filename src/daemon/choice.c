#include "choice.h"

#include <dirent.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "process.h"
#include "reload.h"
#include "store/gallery/models.h"

#define CHOICE_LOOK_NS (2 * CLOCK_NS_PER_SEC)

/* The models that `biomatch packs` fetches, the best one first (config/packs/known.yaml). */
static const char *const choice_known[] = {"sface/1.0.0", "faceplugin/0.0.1", NULL};

static bool choice_join(char out[PATH_MAX], const char *dir, const char *name)
{
	return snprintf(out, PATH_MAX, "%s/%s", dir, name) < PATH_MAX;
}

static bool choice_has(const char *dir, const char *name)
{
	char path[PATH_MAX];

	return choice_join(path, dir, name) && !access(path, F_OK);
}

/* Without a gallery, any pack fits. */
static bool choice_fits(const char *dir, bool verify, const struct gallery_info *gallery)
{
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;
	bool fits;

	if (!dir || pack_open(dir, verify, &pack, message))
		return false;
	fits = !gallery || models_fit(pack, gallery);
	pack_close(pack);
	return fits;
}

/* The model NAME/VERSION is installed as NAME-VERSION. Only a pack that fits is hashed. */
static bool choice_try(const char *folder, const char *model, const struct gallery_info *gallery,
		       char out[PATH_MAX])
{
	char path[PATH_MAX];

	if (*model == '.' || !choice_join(path, folder, model))
		return false;
	for (char *at = path + strlen(folder) + 1; (at = strchr(at, '/'));)
		*at = '-';
	return choice_fits(path, false, gallery) && choice_fits(path, true, gallery) &&
	       realpath(path, out);
}

static bool choice_try_beside(const char *file, const char *relative,
			      const struct gallery_info *gallery, char out[PATH_MAX])
{
	char copy[PATH_MAX], folder[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", file);
	return choice_join(folder, dirname(copy), relative) &&
	       choice_try(folder, gallery->model, gallery, out);
}

/* Tries the known packs of a folder, then the others in the order of their names. */
static bool choice_try_all(const char *folder, const struct gallery_info *gallery,
			   char out[PATH_MAX])
{
	struct dirent **entries = NULL;
	bool found = false;
	int n;

	if (choice_has(folder, "manifest.yaml"))
		return false;
	for (const char *const *model = choice_known; *model; model++) {
		if (choice_try(folder, *model, gallery, out))
			return true;
	}
	n = scandir(folder, &entries, NULL, alphasort);
	for (int i = 0; i < n; i++) {
		found = found || choice_try(folder, entries[i]->d_name, gallery, out);
		free(entries[i]);
	}
	free(entries);
	return found;
}

/* The last three places are those of `biomatch init`, of an installation and of a checkout. */
bool choice_find(const struct conf *conf, const struct gallery_info *gallery, char out[PATH_MAX])
{
	return choice_try_all(conf->face.pack, gallery, out) ||
	       choice_try_beside(conf->face.pack, ".", gallery, out) ||
	       choice_try_beside(conf->policy.file, "packs", gallery, out) ||
	       choice_try_beside(conf->face.program, "../share/biomatch/packs", gallery, out) ||
	       choice_try_beside(conf->face.program, "../packs", gallery, out);
}

int choice_advise(const struct gallery_info *gallery, char message[DAEMON_MESSAGE_LEN])
{
	char step[128] = "copy it from the machine that made them, and name it in face.pack";

	for (const char *const *model = choice_known; *model; model++) {
		if (!strcmp(*model, gallery->model))
			snprintf(step, sizeof(step), "fetch it with: sudo biomatch packs %.*s",
				 (int)strcspn(*model, "/"), *model);
	}
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "face.pack: gallery %s holds templates of another model, %s, whose pack is not "
		 "here; %s",
		 gallery->name, gallery->model, step);
	return BM_EMODEL;
}

static int choice_send_first(const struct conf *conf, int to)
{
	char message[DAEMON_MESSAGE_LEN];
	struct gallery_info first = {0};
	struct db *db;
	int error;

	if (process_work_as_owner(conf->store.path) ||
	    db_open_reader(conf->store.path, conf->store.map_size, &db, message))
		return BM_EIO;
	error = models_read_first(db, &first);
	db_close(db);
	return error ?: file_write_full(to, &first, sizeof(first));
}

/* A child reads the store as its owner, because root must not trust another user's files. */
static bool choice_read_first(const struct conf *conf, struct gallery_info *out)
{
	bool is_read;
	int ends[2];
	pid_t pid;

	if (!choice_has(conf->store.path, "data.mdb") || pipe2(ends, O_CLOEXEC))
		return false;
	pid = fork();
	if (!pid)
		_exit(choice_send_first(conf, ends[1]) != 0);
	close(ends[1]);
	is_read = !file_read_full(ends[0], out, sizeof(*out));
	close(ends[0]);
	if (pid > 0)
		(void)waitpid(pid, NULL, 0);
	out->name[GALLERY_NAME_MAX] = out->model[GALLERY_MODEL_MAX] = '\0';
	return is_read;
}

static bool choice_for_store(struct choice *choice)
{
	const struct conf *conf = choice->given;
	struct gallery_info first;

	if (!choice_read_first(conf, &first) || choice_fits(conf->face.pack, false, &first) ||
	    choice_fits(conf->face.staged, false, &first))
		return false;
	/* A damaged manifest is reported. It may have a calibration that another copy lacks. */
	if (choice_has(conf->face.pack, "manifest.yaml") &&
	    !choice_fits(conf->face.pack, false, NULL))
		return false;
	if (choice_find(conf, &first, choice->pack))
		return true;
	choice->missing = first;
	return false;
}

void choice_init(struct choice *choice, const struct conf *given)
{
	*choice = (struct choice){.given = given, .conf = *given};
	choice->conf.face.pack = choice->pack;
	if (!choice_for_store(choice) && !choice_try_all(given->face.pack, NULL, choice->pack))
		snprintf(choice->pack, sizeof(choice->pack), "%s", given->face.pack);
}

bool choice_watch(struct choice *choice, const struct daemon *daemon, char out[PATH_MAX])
{
	const int64_t now_ns = clock_monotonic_ns();
	char message[DAEMON_MESSAGE_LEN];
	struct gallery_info first;

	if (now_ns < choice->next_look_ns || models_read_first(daemon->db, &first) ||
	    models_fit(daemon->pack, &first) ||
	    (daemon->staged && models_fit(daemon->staged, &first)))
		return false;
	if (choice_find(choice->given, &first, out))
		return true;
	(void)choice_advise(&first, message);
	if (!choice->next_look_ns)
		log_error("pack_missing", "message=%s", message);
	choice->next_look_ns = now_ns + CHOICE_LOOK_NS;
	return false;
}

void choice_describe(const struct conf *given, char *dir, char out[DAEMON_MESSAGE_LEN])
{
	struct conf conf = *given;
	struct choice choice;

	conf.store.path = dir;
	choice_init(&choice, &conf);
	*out = '\0';
	if (*choice.missing.name)
		(void)choice_advise(&choice.missing, out);
	else if (strcmp(choice.pack, conf.face.pack) != 0)
		snprintf(out, DAEMON_MESSAGE_LEN, "the service will use the pack %.200s",
			 choice.pack);
}
