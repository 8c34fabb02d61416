/* Calls that wait for a change of another node, in no thread. */
#include "base/clock.h"
#include "group.h"

uint64_t writer_position(const struct writer *writer)
{
	return atomic_load(&writer->visible);
}

static bool await_is_there(const struct writer *writer, const struct writer_wait *wait)
{
	return atomic_load(&writer->position) >= wait->position;
}

bool writer_await(struct writer *writer, struct writer_wait *wait)
{
	bool is_there;

	if (!writer->sharing)
		return true;
	pthread_mutex_lock(&writer->lock);
	is_there = await_is_there(writer, wait);
	if (!is_there) {
		wait->next = writer->waits;
		writer->waits = wait;
	}
	pthread_mutex_unlock(&writer->lock);
	/* The writer's thread may have to be back earlier than it meant to. */
	if (!is_there)
		pthread_cond_signal(&writer->work);
	return is_there;
}

int64_t writer_next_wait_ns(const struct writer *writer)
{
	int64_t next = clock_monotonic_ns() + PULSE_IDLE_NS;

	for (const struct writer_wait *wait = writer->waits; wait; wait = wait->next)
		next = wait->until_ns < next ? wait->until_ns : next;
	return next;
}

void writer_end_waits(struct writer *writer)
{
	struct writer_wait *over = NULL, *wait, **at;
	int64_t now = clock_monotonic_ns();

	pthread_mutex_lock(&writer->lock);
	for (at = &writer->waits; (wait = *at);) {
		if (!await_is_there(writer, wait) && now < wait->until_ns) {
			at = &wait->next;
			continue;
		}
		*at = wait->next;
		wait->next = over;
		over = wait;
	}
	pthread_mutex_unlock(&writer->lock);
	while ((wait = over)) {
		over = wait->next;
		wait->over(wait, await_is_there(writer, wait) ? 0 : BM_EPOSITION);
	}
}
