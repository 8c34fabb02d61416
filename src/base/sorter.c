#include "sorter.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "file.h"
#include "priority.h"

/*
 * Each run is longer than the last, so the number of runs grows only with the square root of the
 * input.
 */
#define FIRST_RUN  ((size_t)1 << 20)
#define RUN_GROWTH ((size_t)64 << 10)
#define BLOCK      ((size_t)32 << 10)
#define MOST_LEFT  ((uint64_t)2 << 30)

/* The header of each value, in memory and in the file. */
struct sorter_head {
	uint8_t key[SORTER_KEY_LEN];
	uint8_t len[4];
};

/* A run in the file. It begins at a multiple of BLOCK. */
struct sorter_run {
	uint64_t next, end;
	struct sorter_head head; /* the header of the next value */
	uint8_t block[BLOCK];    /* the block that contains `next` */
};

struct sorter {
	const char *dir;
	int fd;
	EVP_CIPHER_CTX *cipher;
	uint64_t file_len;

	/* The values that are not in a run yet. While runs are merged, the last value returned. */
	uint8_t *memory;
	size_t len, room, n;
	const struct sorter_head **order;

	/* A heap once they are merged, with the least key in front. */
	struct sorter_run **runs;
	size_t n_runs;
	bool is_read;
	size_t returned;
};

int sorter_open(const char *dir, struct sorter **out)
{
	const char *chosen = secure_getenv("TMPDIR");

	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	(*out)->dir = chosen && *chosen ? chosen : dir;
	(*out)->fd = -1;
	return 0;
}

void sorter_close(struct sorter *s)
{
	const int before = errno;

	if (!s)
		return;
	if (s->fd >= 0)
		close(s->fd);
	EVP_CIPHER_CTX_free(s->cipher);
	for (size_t i = 0; i < s->n_runs; i++)
		bytes_discard(s->runs[i], sizeof(*s->runs[i]));
	free(s->runs);
	free(s->order);
	bytes_discard(s->memory, s->room);
	free(s);
	errno = before;
}

/* Resizes the buffer, and discards its content. */
static int sorter_resize(struct sorter *s, size_t room)
{
	bytes_discard(s->memory, s->room);
	s->memory = malloc(room);
	s->room = s->memory ? room : 0;
	return s->memory ? 0 : BM_ENOMEM;
}

static size_t sorter_len_of(const struct sorter_head *head)
{
	return sizeof(*head) + bytes_get_be32(head->len);
}

static int sorter_compare(const void *a, const void *b)
{
	const struct sorter_head *x = *(const struct sorter_head *const *)a;
	const struct sorter_head *y = *(const struct sorter_head *const *)b;
	const int order = memcmp(x->key, y->key, SORTER_KEY_LEN);

	priority_work(0);
	return order ? order : (x > y) - (x < y);
}

static int sorter_sort_memory(struct sorter *s)
{
	free(s->order);
	s->order = malloc((s->n + 1) * sizeof(const struct sorter_head *));
	if (!s->order)
		return BM_ENOMEM;
	for (size_t i = 0, at = 0; i < s->n; at += sorter_len_of(s->order[i++]))
		s->order[i] = (const struct sorter_head *)(s->memory + at);
	qsort(s->order, s->n, sizeof(const struct sorter_head *), sorter_compare);
	return 0;
}

static int sorter_make_file(struct sorter *s)
{
	char path[PATH_MAX];
	uint8_t key[32];
	bool has_key;

	s->cipher = EVP_CIPHER_CTX_new();
	has_key = s->cipher && RAND_priv_bytes(key, sizeof(key)) == 1 &&
		  EVP_EncryptInit_ex(s->cipher, EVP_aes_256_ctr(), NULL, key, NULL) == 1;
	bytes_wipe(key, sizeof(key));
	if (!has_key)
		return BM_ENOMEM;
	snprintf(path, sizeof(path), "%s/sorting-XXXXXX", s->dir);
	s->fd = mkostemp(path, O_CLOEXEC);
	if (s->fd < 0 || unlink(path))
		return BM_EIO;
	/* The runs are read in turns, so the kernel would read ahead more than the memory holds. */
	(void)posix_fadvise(s->fd, 0, 0, POSIX_FADV_RANDOM);
	return 0;
}

/* Encrypts or decrypts the block at an offset of the file. */
static int sorter_crypt(struct sorter *s, uint64_t at, uint8_t block[BLOCK])
{
	uint8_t counter[16] = {0};
	int n;

	bytes_put_be64(counter + 8, at / sizeof(counter));
	return EVP_EncryptInit_ex(s->cipher, NULL, NULL, NULL, counter) == 1 &&
			       EVP_EncryptUpdate(s->cipher, block, &n, block, BLOCK) == 1
		       ? 0
		       : BM_ENOMEM;
}

static int sorter_write_block(struct sorter *s, struct sorter_run *run)
{
	int error = sorter_crypt(s, s->file_len, run->block);

	s->file_len += BLOCK;
	return error ? error : file_write_part(s->fd, run->block, BLOCK);
}

static int sorter_write(struct sorter *s, struct sorter_run *run, const uint8_t *data, size_t len)
{
	int error = 0;

	for (size_t n; !error && len; data += n, len -= n) {
		const size_t at = run->end % BLOCK;

		n = len < BLOCK - at ? len : BLOCK - at;
		memcpy(run->block + at, data, n);
		run->end += n;
		if (at + n == BLOCK)
			error = sorter_write_block(s, run);
	}
	return error;
}

/* Checks the free space, because a running store may share the disk. */
static int sorter_check_disk(const struct sorter *s)
{
	struct statvfs fs;
	uint64_t left;

	if (fstatvfs(s->fd, &fs))
		return BM_EIO;
	left = (uint64_t)fs.f_blocks * fs.f_frsize / 4;
	left = left < MOST_LEFT ? left : MOST_LEFT;
	return !fs.f_blocks || (uint64_t)fs.f_bavail * fs.f_frsize > left + s->len ? 0 : BM_EFULL;
}

static int sorter_new_run(struct sorter *s, struct sorter_run **out)
{
	struct sorter_run **runs = realloc(s->runs, (s->n_runs + 1) * sizeof(struct sorter_run *));

	if (!runs)
		return BM_ENOMEM;
	s->runs = runs;
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	(*out)->next = (*out)->end = s->file_len;
	runs[s->n_runs++] = *out;
	return 0;
}

static int sorter_write_run(struct sorter *s)
{
	struct sorter_run *run = NULL;
	int error = s->fd < 0 ? sorter_make_file(s) : 0;

	if (!error)
		error = sorter_check_disk(s);
	if (!error)
		error = sorter_sort_memory(s);
	if (!error)
		error = sorter_new_run(s, &run);
	for (size_t i = 0; !error && i < s->n; i++)
		error = sorter_write(s, run, (const uint8_t *)s->order[i],
				     sorter_len_of(s->order[i]));
	if (!error && run->end % BLOCK)
		error = sorter_write_block(s, run);
	s->len = s->n = 0;
	return error;
}

/*
 * Writes the buffer out. A new buffer costs a page fault for each page, so it is replaced only if
 * it can grow by half.
 */
static int sorter_make_room(struct sorter *s, size_t len)
{
	const int error = s->n ? sorter_write_run(s) : 0;
	const size_t room = FIRST_RUN + s->n_runs * RUN_GROWTH;

	if (error || (len <= s->room && room < s->room + s->room / 2))
		return error;
	return sorter_resize(s, room + len);
}

int sorter_add(struct sorter *s, const uint8_t key[SORTER_KEY_LEN], const struct bytes *parts,
	       size_t n)
{
	struct sorter_head head;
	size_t len = 0;
	int error = 0;

	for (size_t i = 0; i < n; i++)
		len += parts[i].len;
	assert(!s->is_read && len <= UINT32_MAX);
	if (s->len + sizeof(head) + len > s->room)
		error = sorter_make_room(s, sizeof(head) + len);
	if (error)
		return error;
	memcpy(head.key, key, SORTER_KEY_LEN);
	bytes_put_be32(head.len, (uint32_t)len);
	memcpy(s->memory + s->len, &head, sizeof(head));
	s->len += sizeof(head);
	for (size_t i = 0; i < n; s->len += parts[i++].len)
		memcpy(s->memory + s->len, parts[i].data, parts[i].len);
	s->n++;
	return 0;
}

static int sorter_read(struct sorter *s, struct sorter_run *run, void *data, size_t len)
{
	uint8_t *to = data;
	int error = 0;

	for (size_t n; !error && len; to += n, len -= n) {
		const size_t at = run->next % BLOCK;

		if (!at)
			error = pread(s->fd, run->block, BLOCK, (off_t)run->next) == BLOCK
					? sorter_crypt(s, run->next, run->block)
					: BM_EIO;
		n = len < BLOCK - at ? len : BLOCK - at;
		memcpy(to, run->block + at, n);
		run->next += n;
	}
	return error;
}

/* Of two runs with the same key, the earlier one comes first. */
static bool sorter_is_before(const struct sorter_run *a, const struct sorter_run *b)
{
	const int order = memcmp(a->head.key, b->head.key, SORTER_KEY_LEN);

	return order ? order < 0 : a->end < b->end;
}

static void sorter_sift(struct sorter *s, size_t at)
{
	for (size_t child; (child = 2 * at + 1) < s->n_runs; at = child) {
		struct sorter_run *parent = s->runs[at];

		child += child + 1 < s->n_runs &&
			 sorter_is_before(s->runs[child + 1], s->runs[child]);
		if (!sorter_is_before(s->runs[child], parent))
			return;
		s->runs[at] = s->runs[child];
		s->runs[child] = parent;
	}
}

static int sorter_begin_reading(struct sorter *s)
{
	int error;

	s->is_read = true;
	if (s->fd < 0)
		return sorter_sort_memory(s);
	error = sorter_write_run(s);
	if (!error)
		error = sorter_resize(s, BLOCK);
	for (size_t i = 0; !error && i < s->n_runs; i++)
		error = sorter_read(s, s->runs[i], &s->runs[i]->head, sizeof(struct sorter_head));
	for (size_t i = s->n_runs; !error && i-- > 0;)
		sorter_sift(s, i);
	return error;
}

/* Moves the least value of all runs to the memory. */
static int sorter_merge_one(struct sorter *s)
{
	struct sorter_run *run = s->runs[0];
	const size_t len = sorter_len_of(&run->head);
	int error = len > s->room ? sorter_resize(s, len) : 0;

	if (error)
		return error;
	memcpy(s->memory, &run->head, sizeof(run->head));
	error = sorter_read(s, run, s->memory + sizeof(run->head), len - sizeof(run->head));
	if (!error && run->next < run->end) {
		error = sorter_read(s, run, &run->head, sizeof(run->head));
	} else {
		bytes_discard(run, sizeof(*run));
		s->runs[0] = s->runs[--s->n_runs];
	}
	sorter_sift(s, 0);
	return error;
}

int sorter_next(struct sorter *s, const uint8_t **key, struct bytes *value)
{
	const struct sorter_head *head;
	int error = s->is_read ? 0 : sorter_begin_reading(s);

	*key = NULL;
	if (error || (!s->n_runs && s->returned == s->n))
		return error;
	if (s->fd < 0) {
		head = s->order[s->returned++];
	} else {
		error = sorter_merge_one(s);
		head = (const struct sorter_head *)s->memory;
	}
	if (error)
		return error;
	*key = head->key;
	*value = (struct bytes){(const uint8_t *)(head + 1), bytes_get_be32(head->len)};
	return 0;
}
