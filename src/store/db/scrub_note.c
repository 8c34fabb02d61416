/*
 * The note tells the next start which free pages may not be zero. It is only a hint: a page is
 * cleared if LMDB's own list has it as free, and a lost note costs one sweep of the free pages.
 *
 * A commit that is cut short leaves data in free pages, and nobody can tell in which. So the note
 * is withdrawn before each commit and written again after it. These writes are not synced, and
 * therefore count only until the machine restarts.
 */
#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "scrub_state.h"

/* Two readings of the same boot time differ by less than this. */
#define BOOT_SLACK_S 2

struct note {
	uint64_t checksum; /* covers the rest, up to the last page of the list */
	uint64_t kind;
	struct note_file {
		uint64_t inode, heads;
		int64_t modified_ns;
	} file;
	int64_t booted_s, uptime_s;
	struct scrub_unclean unclean;
};

static size_t note_len(const struct note *note)
{
	return offsetof(struct note, unclean.pages) + note->unclean.n * sizeof(uint64_t);
}

static uint64_t note_sum(const struct note *note)
{
	return bytes_checksum((const uint8_t *)note + sizeof(note->checksum),
			      note_len(note) - sizeof(note->checksum));
}

/* The boot is known by its time, since the service's sandbox hides the kernel's boot id. */
static bool note_describe(struct scrub *s, struct note *note)
{
	struct timespec uptime;
	struct stat file;

	if (fstat(s->fd, &file) || clock_gettime(CLOCK_BOOTTIME, &uptime) ||
	    scrub_sum_heads(s, &note->file.heads))
		return false;
	note->file.inode = file.st_ino;
	note->file.modified_ns = file.st_mtim.tv_sec * CLOCK_NS_PER_SEC + file.st_mtim.tv_nsec;
	note->uptime_s = uptime.tv_sec;
	note->booted_s = time(NULL) - uptime.tv_sec;
	return true;
}

bool scrub_note_read(struct scrub *s, struct scrub_unclean *out)
{
	struct note note = {0}, now;

	if (s->options.note_fd < 0 || pread(s->options.note_fd, &note, sizeof(note), 0) <= 0 ||
	    note.unclean.n > NOTE_PAGES || note.checksum != note_sum(&note) ||
	    !note_describe(s, &now))
		return false;
	if (note.file.inode != now.file.inode || note.file.heads != now.file.heads ||
	    (note.kind != NOTE_CLEARING && note.file.modified_ns != now.file.modified_ns))
		return false;
	if (note.kind != NOTE_DURABLE &&
	    (now.uptime_s < note.uptime_s || llabs(now.booted_s - note.booted_s) > BOOT_SLACK_S))
		return false;
	*out = note.unclean;
	return true;
}

static void note_list_unclean(const struct scrub *s, struct scrub_unclean *out)
{
	const struct page_set *dirty = &s->sets[SET_DIRTY];
	size_t page = page_set_next(dirty, NULL, 0);

	out->from = page_set_next(&s->sets[SET_SWEEP], NULL, 0);
	for (out->n = 0; page < out->from && out->n < NOTE_PAGES;
	     page = page_set_next(dirty, NULL, page + 1))
		out->pages[out->n++] = page;
	if (page < out->from)
		out->from = page;
}

void scrub_note_write(struct scrub *s, enum note_kind kind)
{
	struct note note = {.kind = kind};

	s->is_noted = true;
	if (s->options.note_fd < 0 || !note_describe(s, &note))
		return;
	note_list_unclean(s, &note.unclean);
	note.checksum = note_sum(&note);
	if (pwrite(s->options.note_fd, &note, note_len(&note), 0) > 0 && kind == NOTE_DURABLE)
		(void)fdatasync(s->options.note_fd);
}

int scrub_note_withdraw(struct scrub *s, bool sync)
{
	const int fd = s->options.note_fd;
	const uint64_t nothing = 0;

	s->is_noted = false;
	if (fd < 0)
		return 0;
	/* A full disk may refuse the write. */
	if (pwrite(fd, &nothing, sizeof(nothing), 0) != (ssize_t)sizeof(nothing) &&
	    ftruncate(fd, 0))
		return errno;
	return sync && fdatasync(fd) ? errno : 0;
}
