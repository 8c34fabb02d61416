#include "crew.h"

#include <stddef.h>

void crew_init(struct crew *crew, pthread_mutex_t *lock)
{
	crew->lock = lock;
	crew->works = NULL;
	pthread_cond_init(&crew->alone, NULL);
}

void crew_deinit(struct crew *crew)
{
	pthread_cond_destroy(&crew->alone);
}

void crew_begin(struct crew *crew, struct crew_work *work)
{
	work->joined = 0;
	work->is_open = true;
	work->next = crew->works;
	crew->works = work;
}

void crew_end(struct crew *crew, struct crew_work *work)
{
	struct crew_work **link = &crew->works;

	while (*link != work)
		link = &(*link)->next;
	*link = work->next;
	while (work->joined)
		pthread_cond_wait(&crew->alone, crew->lock);
}

struct crew_work *crew_find(const struct crew *crew, bool with_bulk)
{
	struct crew_work *work = crew->works;

	while (work && (!work->is_open || (work->is_bulk && !with_bulk)))
		work = work->next;
	return work;
}

void crew_join(struct crew *crew, struct crew_work *work)
{
	work->joined++;
	pthread_mutex_unlock(crew->lock);
	work->part(work->arg);
	pthread_mutex_lock(crew->lock);
	/* What is over is over for all: nobody need join any more. */
	work->is_open = false;
	if (!--work->joined)
		pthread_cond_broadcast(&crew->alone);
}
