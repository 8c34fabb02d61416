#include "trends.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "store/db/db.h"
#include "watch/alerts/forecast.h"

#define TRENDS_FILE "trends"
#define TRENDS_MAX  256

/* The file is an array of these. */
struct trends_record {
	uint64_t checksum, key;
	struct forecast_trend trend;
};

struct trends {
	char path[PATH_MAX];
	pthread_mutex_t lock;
	struct trends_record records[TRENDS_MAX];
};

int trends_open(const char *dir, struct trends **out)
{
	struct trends *trends = calloc(1, sizeof(*trends));
	struct trends_record record;
	int fd;

	if (!trends)
		return BM_ENOMEM;
	pthread_mutex_init(&trends->lock, NULL);
	*out = trends;
	fd = open(file_join(trends->path, dir, TRENDS_FILE), O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return 0;
	for (size_t i = 0; i < TRENDS_MAX && !file_read_full(fd, &record, sizeof(record)); i++) {
		if (!db_record_check((struct bytes){(const uint8_t *)&record, sizeof(record)},
				     sizeof(record)))
			trends->records[i] = record;
	}
	close(fd);
	return 0;
}

void trends_close(struct trends *trends)
{
	if (!trends)
		return;
	pthread_mutex_destroy(&trends->lock);
	free(trends);
}

/* Writing in place also works on a full disk. A lost write only makes one interval longer. */
static void trends_save(const struct trends *trends, struct trends_record *record)
{
	const off_t at = (record - trends->records) * (off_t)sizeof(*record);
	int fd;

	db_record_stamp(record, sizeof(*record));
	fd = open(trends->path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0 || lseek(fd, at, SEEK_SET) < 0 || file_write_full(fd, record, sizeof(*record)))
		log_warning("trend_not_saved", "error=%s", strerror(errno));
	if (fd >= 0)
		close(fd);
}

static struct trends_record *trends_find(struct trends *trends, uint64_t key)
{
	struct trends_record *oldest = trends->records;

	for (size_t i = 0; i < TRENDS_MAX; i++) {
		if (trends->records[i].key == key)
			return &trends->records[i];
		if (trends->records[i].trend.at_ms < oldest->trend.at_ms)
			oldest = &trends->records[i];
	}
	*oldest = (struct trends_record){.key = key};
	return oldest;
}

double trends_follow(struct trends *trends, enum trends_kind kind, const char *name, int64_t at_ms,
		     double size)
{
	struct trends_record *record;
	double growth;

	pthread_mutex_lock(&trends->lock);
	record = trends_find(trends, bytes_checksum(name, strlen(name)) + kind);
	if (forecast_sample(&record->trend, at_ms, size))
		trends_save(trends, record);
	growth = forecast_growth(&record->trend);
	pthread_mutex_unlock(&trends->lock);
	return growth;
}
