#include "trouble.h"

#include <stdio.h>

#include "base/clock.h"
#include "log_thread.h"

/* Reasons may alternate with every attempt. After this many, one is logged each minute. */
#define TROUBLE_AT_ONCE  10
#define TROUBLE_APART_NS (60 * CLOCK_NS_PER_SEC)

bool trouble_read(const struct writer *writer, char out[SHAREDLOG_ERROR_MAX])
{
	struct log_thread *sharing = writer->sharing;

	if (!sharing)
		return false;
	pthread_mutex_lock(&sharing->lock);
	memcpy(out, sharing->trouble, SHAREDLOG_ERROR_MAX);
	pthread_mutex_unlock(&sharing->lock);
	return *out;
}

void trouble_set(struct log_thread *sharing, const char *why)
{
	pthread_mutex_lock(&sharing->lock);
	snprintf(sharing->trouble, sizeof(sharing->trouble), "%s", why);
	pthread_mutex_unlock(&sharing->lock);
}

bool trouble_note(struct log_thread *sharing, const char *why)
{
	const uint64_t sum = bytes_checksum(why, strlen(why));
	const int64_t now_ns = clock_monotonic_ns();

	trouble_set(sharing, why);
	if (sharing->told.n && sum == sharing->told.sum)
		return false;
	if (sharing->told.n >= TROUBLE_AT_ONCE && now_ns - sharing->told.ns < TROUBLE_APART_NS)
		return false;
	sharing->told.n++;
	sharing->told.sum = sum;
	sharing->told.ns = now_ns;
	return true;
}
