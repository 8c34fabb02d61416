#include "vault.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/parse.h"
#include "nightly.h"

/* A machine that is only being repaired has copied within this time. */
#define VAULT_SILENT_S (14 * CLOCK_DAY_S)

static int vault_compare(const void *left, const void *right)
{
	const struct vault_backup *a = left, *b = right;

	return strcmp(a->folder, b->folder) ?: strcmp(a->end, b->end) ?: strcmp(a->name, b->name);
}

int vault_put(struct vault *vault, const struct vault_backup *backup)
{
	struct vault_backup *list = reallocarray(vault->backups, vault->n + 1, sizeof(*list));
	size_t at = 0;

	if (!list)
		return BM_ENOMEM;
	while (at < vault->n && (strcmp(list[at].folder, backup->folder) != 0 ||
				 strcmp(list[at].name, backup->name) != 0))
		at++;
	list[at] = *backup;
	vault->backups = list;
	vault->n += at == vault->n;
	qsort(list, vault->n, sizeof(*list), vault_compare);
	return 0;
}

static int64_t vault_parse_time(const char *text)
{
	uint64_t seconds;

	return parse_uint(text, 0, UINT32_MAX, &seconds) ? 0 : (int64_t)seconds;
}

int vault_read(FILE *in, struct vault *out)
{
	char line[6 * VAULT_WORD_MAX], state[8], time[24];
	int error = 0;

	*out = (struct vault){0};
	while (!error && fgets(line, sizeof(line), in)) {
		struct vault_backup one = {0};

		if (sscanf(line, "%255s %255s %7s %255s %255s %23s", one.folder, one.name, state,
			   one.end, one.machine, time) == 6) {
			one.is_good = !strcmp(state, "good");
			one.copied_s = vault_parse_time(time);
			error = vault_put(out, &one);
		} else if (sscanf(line, "now %23s %255s", time, out->machine) == 2) {
			out->now_s = vault_parse_time(time);
		}
	}
	return !error && ferror(in) ? BM_EIO : error;
}

void vault_deinit(struct vault *vault)
{
	free(vault->backups);
}

bool vault_next_register(const struct vault *vault, struct vault_register *at)
{
	const size_t first = at->backups ? (size_t)(at->backups - vault->backups) + at->n : 0;

	if (first == vault->n)
		return false;
	*at = (struct vault_register){vault->backups + first, 1};
	while (first + at->n < vault->n && !strcmp(at->backups[at->n].folder, at->backups->folder))
		at->n++;
	return true;
}

/* Returns the last good backup of a chain, or else its last one. NULL stands for all chains. */
static const struct vault_backup *vault_find_last(const struct vault_register *reg,
						  const char *whole)
{
	const struct vault_backup *last = NULL;

	for (const struct vault_backup *one = reg->backups; one < reg->backups + reg->n; one++) {
		if ((!whole || !strcmp(nightly_whole(one->name), whole)) &&
		    (one->is_good || !last || !last->is_good))
			last = one;
	}
	return last;
}

const struct vault_backup *vault_newest(const struct vault_register *reg)
{
	return vault_find_last(reg, NULL);
}

static struct vault_register vault_find_register(const struct vault *vault, const char *folder)
{
	struct vault_register reg = {0};

	while (vault_next_register(vault, &reg)) {
		if (!strcmp(reg.backups->folder, folder))
			return reg;
	}
	return (struct vault_register){0};
}

static bool vault_is_own(const struct vault *vault, const struct vault_backup *backup)
{
	return !strcmp(backup->machine, vault->machine);
}

/* Only this machine's backups count, or a pair would halve the history. No clock has a say. */
void vault_list_removals(const struct vault *vault, const struct vault_backup *tonight,
			 uint64_t nights, FILE *out)
{
	const struct vault_register reg = vault_find_register(vault, tonight->folder);
	uint64_t later = 0;

	for (size_t i = reg.n; i-- > 0;) {
		const struct vault_backup *one = &reg.backups[i];
		const char *whole = nightly_whole(one->name);

		if (later >= nights && one == vault_find_last(&reg, whole) &&
		    strcmp(whole, nightly_whole(tonight->name)) != 0)
			fprintf(out, "remove %s\n", whole);
		/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): there are n backups. */
		later += one->is_good && vault_is_own(vault, one);
	}
}

bool vault_may_be_continued(const struct vault *vault, const struct vault_register *reg,
			    const char *own_folder)
{
	const struct vault_register own = vault_find_register(vault, own_folder);
	int64_t own_s = 0;

	for (size_t i = 0; i < own.n; i++) {
		if (vault_is_own(vault, &own.backups[i]) && own.backups[i].copied_s > own_s)
			own_s = own.backups[i].copied_s;
	}
	for (size_t i = 0; i < reg->n; i++) {
		const struct vault_backup *one = &reg->backups[i];

		/* Two machines may have one name. Then the other has copied since our last copy. */
		if (vault->now_s - one->copied_s < VAULT_SILENT_S &&
		    (!vault_is_own(vault, one) || one->copied_s > own_s))
			return true;
	}
	return false;
}
