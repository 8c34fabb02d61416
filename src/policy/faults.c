/*
 * Lists all faults of a policy. The loader stops at its first fault. So that one is mended in a
 * draft, and the draft is loaded again, until it loads. The advice is read from that last draft,
 * so all of it works together.
 */
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"
#include "mend.h"

#define FAULTS_MAX 200
/* A large policy gets fewer rounds: all of them together load at most this many bytes. */
#define FAULTS_MAX_BYTES ((size_t)8 << 20)
#define FAULTS_MORE      "further faults are listed once these are corrected"

struct fault {
	char reason[YAML_MESSAGE_LEN];
	unsigned line;
	enum policy_mend_kind kind;
	const struct yaml_value *changed; /* NULL if there is no mend */
	const struct yaml_value *shown;   /* the part of its line that the advice quotes */
	const char *key;                  /* of that part, as the file has it */
	bool is_new;                      /* that part is not in the file */
};

struct faults {
	struct yaml_tree *draft;
	struct fault list[FAULTS_MAX];
	size_t n;
	bool is_complete;
};

static bool faults_is_purpose(const struct yaml_value *v)
{
	const struct yaml_value *list = v->parent;

	return list && list->key && !strcmp(list->key, "purposes");
}

static bool faults_fills_one_line(const struct yaml_value *v)
{
	for (const struct yaml_value *part = v->first; part; part = part->next) {
		if (part->line != v->line || !faults_fills_one_line(part))
			return false;
	}
	return true;
}

/* Returns the whole line around a value, but no more than one option of a purpose. */
static const struct yaml_value *faults_widen(const struct yaml_value *v)
{
	while (v->parent->parent && !faults_is_purpose(v->parent) &&
	       faults_fills_one_line(v->parent))
		v = v->parent;
	return v;
}

static unsigned faults_count_tries(const struct faults *all, const struct yaml_value *v)
{
	unsigned n = 0;

	for (size_t i = 0; i < all->n; i++)
		n += all->list[i].changed == v && all->list[i].kind == POLICY_MEND_REPLACE;
	return n;
}

static int faults_apply(struct yaml_tree *draft, const struct policy_mend *mend,
			struct fault *fault)
{
	const struct yaml_value *at = mend->at;
	const bool adds = mend->kind == POLICY_MEND_ADD;
	int error = adds ? yaml_draft_add(draft, mend->at, mend->key, mend->text, &at) : 0;

	if (error)
		return error;
	fault->kind = mend->kind;
	fault->shown = faults_widen(at);
	fault->key = fault->shown->key;
	fault->is_new = adds && fault->shown == at;
	if (mend->kind == POLICY_MEND_REPLACE)
		error = yaml_draft_replace(draft, at, mend->text);
	else if (mend->kind == POLICY_MEND_RENAME)
		error = yaml_draft_rename(draft, at, mend->text);
	else if (!adds)
		yaml_draft_remove(at);
	fault->changed = error ? NULL : at;
	return error;
}

/* Notes and mends the draft's first fault. Returns whether another round can follow. */
static bool faults_find_next(struct faults *all, const struct pack *pack)
{
	struct fault *fault = &all->list[all->n];
	struct policy policy = {.tree = all->draft};
	struct policy_loader l = {.policy = &policy, .pack = pack, .message = fault->reason};
	const int error = policy_load(&l) ?: policy_review_first(&policy, fault->reason);
	const struct yaml_value *at = yaml_draft_blamed(all->draft);

	arena_deinit(&policy.arena);
	all->is_complete = !error;
	if (error != BM_ECONF || !at)
		return false;
	if (!l.mend.kind)
		policy_guess_mend(at, faults_count_tries(all, at), &l.mend);
	fault->line = at->line;
	all->n++;
	return l.mend.kind && l.mend.at && !faults_apply(all->draft, &l.mend, fault);
}

/* A fault in an earlier mend is not the writer's. The advice for that mend shows the last value. */
static bool faults_is_own(const struct faults *all, const struct fault *fault)
{
	for (const struct fault *earlier = all->list; fault->changed && earlier < fault;
	     earlier++) {
		if (earlier->shown != fault->shown)
			continue;
		if (earlier->is_new || !strcmp(earlier->reason, fault->reason) ||
		    (earlier->changed == fault->changed && earlier->kind != POLICY_MEND_RENAME) ||
		    (earlier->kind == POLICY_MEND_REMOVE &&
		     earlier->changed->parent == fault->changed))
			return true;
	}
	return false;
}

static void faults_put_advice(const struct fault *fault, FILE *out)
{
	const struct yaml_value *shown = fault->shown;

	fputs("; ", out);
	if (shown->line != fault->line)
		fprintf(out, "%s line %u, ", fault->is_new ? "below" : "in", shown->line);
	if (yaml_draft_has(shown)) {
		fputs(fault->is_new ? "add `" : "write `", out);
		yaml_put_entry(shown, out);
		fputc('`', out);
	} else if (fault->key) {
		fprintf(out, "remove `%.64s`", fault->key);
	} else {
		fputs("remove this entry", out);
	}
}

/* Returns one line, which the caller frees; NULL if memory is out. */
static char *faults_format(const struct fault *fault)
{
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);

	if (!out)
		return NULL;
	fputs(fault->reason, out);
	if (fault->changed)
		faults_put_advice(fault, out);
	if (fclose(out)) {
		free(text);
		return NULL;
	}
	for (char *c = text; (c = strchr(c, '\n'));)
		*c = ' ';
	return text;
}

void policy_shorten_faults(char *message, size_t room)
{
	static const char more[] = POLICY_NEXT_FAULT FAULTS_MORE;
	char *end;

	if (strlen(message) < room)
		return;
	end = memrchr(message, '\n', room - sizeof(more));
	memcpy(end ?: message + room - sizeof(more), more, sizeof(more));
}

static void faults_write(const struct faults *all, char message[POLICY_MESSAGE_LEN])
{
	size_t len = 0;

	for (size_t i = 0; i < all->n && len < POLICY_MESSAGE_LEN; i++) {
		const struct fault *fault = &all->list[i];
		char *line;

		if (faults_is_own(all, fault))
			continue;
		line = faults_format(fault);
		len += (size_t)snprintf(message + len, POLICY_MESSAGE_LEN - len, "%s%s",
					len ? POLICY_NEXT_FAULT : "", line ?: fault->reason);
		free(line);
	}
	if (len && len < POLICY_MESSAGE_LEN && !all->is_complete)
		snprintf(message + len, POLICY_MESSAGE_LEN - len, POLICY_NEXT_FAULT FAULTS_MORE);
	policy_shorten_faults(message, POLICY_MESSAGE_LEN - 1);
}

void policy_list_faults(const struct yaml_tree *tree, const struct pack *pack,
			char message[POLICY_MESSAGE_LEN])
{
	const size_t bytes = strlen(yaml_tree_text(tree));
	struct faults *all = calloc(1, sizeof(*all));

	if (all && !yaml_draft_open(tree, &all->draft)) {
		while (all->n < FAULTS_MAX && all->n * bytes < FAULTS_MAX_BYTES &&
		       faults_find_next(all, pack))
			continue;
		faults_write(all, message);
		yaml_tree_close(all->draft);
	}
	free(all);
}
