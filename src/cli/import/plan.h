/* What the service says of an import's gallery, and whether the gallery has room for more. */
#ifndef CLI_IMPORT_PLAN_H
#define CLI_IMPORT_PLAN_H

#include "base/id_rule.h"
#include "item.h"

/* An import of more files does not compare their faces, since that grows with the square. */
#define PLAN_MAX_COMPARED 10000

/* A purpose cannot search more references than these. */
struct plan_limit {
	char purpose[65]; /* "" for none */
	uint64_t references;
	bool is_passed; /* after this import */
};

/* Begin with all zeros. */
struct plan {
	const char *unexamined; /* why the service examines no file; NULL if it does */
	bool compares;          /* the files are few enough, and all form one batch */
	bool is_unsearched;     /* the gallery is too large to be searched for each file */
	bool keeps_images, supersedes;
	struct id_rule rule;
	uint64_t references;
	uint64_t rehearsed; /* the references that a dry run would have added so far */
	struct plan_limit limit;
};

/* Asks the service. A failure that concerns all files stops the folder's run. */
void plan_ask(struct plan *plan, struct folder_worker *worker);
/* Stops the run if these items would take the gallery beyond a limit that no measurement raises. */
void plan_check_room(struct plan *plan, struct folder *folder, const struct item *items, size_t n);
/* Returns whether two ids mean one subject under the gallery's rule. */
bool plan_is_one_subject(const struct plan *plan, const char *a, const char *b);
/* Returns whether the gallery's rule accepts an id. */
bool plan_accepts(const struct plan *plan, const char *id);
/* Prints what was not checked, and the purposes that cannot search the gallery any more. */
void plan_print(const struct plan *plan, const char *gallery, bool any_is_new);

#endif
