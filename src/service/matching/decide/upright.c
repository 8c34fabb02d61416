#include "upright.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"

/* Two gates with the same place displace each other, so there are far more places than gates. */
#define UPRIGHT_PLACES (1u << 16)
/* A face needs no tiles if its eye distance is at least this share of the picture's longer side. */
#define UPRIGHT_LEAST_EYES (1.0f / 60)

struct upright {
	pthread_mutex_t lock;
	struct upright_gate {
		uint32_t tag;
		uint8_t faces;  /* in a row, up to UPRIGHT_FACES */
		uint8_t frames; /* since the last face or full search */
	} gates[UPRIGHT_PLACES];
};

int upright_open(struct upright **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void upright_close(struct upright *all)
{
	if (!all)
		return;
	pthread_mutex_destroy(&all->lock);
	free(all);
}

/* Under the lock. */
static struct upright_gate *upright_find(struct upright *all, const char *endpoint)
{
	const uint64_t key = bytes_checksum(endpoint, strlen(endpoint));
	struct upright_gate *gate = &all->gates[key % UPRIGHT_PLACES];

	if (gate->tag != key >> 32)
		*gate = (struct upright_gate){.tag = (uint32_t)(key >> 32)};
	return gate;
}

unsigned upright_plan(struct upright *all, const char *endpoint)
{
	struct upright_gate *gate;
	bool is_brief;

	pthread_mutex_lock(&all->lock);
	gate = upright_find(all, endpoint);
	gate->frames = (uint8_t)((gate->frames + 1) % UPRIGHT_PERIOD);
	is_brief = gate->faces == UPRIGHT_FACES && gate->frames;
	pthread_mutex_unlock(&all->lock);
	return is_brief ? FACE_BRIEF : 0;
}

void upright_note(struct upright *all, const char *endpoint, const struct face_report *report)
{
	const float least = UPRIGHT_LEAST_EYES * (float)MAX(report->width, report->height);
	struct upright_gate *gate;

	if (!report->n_faces)
		return;
	pthread_mutex_lock(&all->lock);
	gate = upright_find(all, endpoint);
	gate->frames = 0;
	if (report->turned || report->faces[0].eye_distance < least)
		gate->faces = 0;
	else if (gate->faces < UPRIGHT_FACES)
		gate->faces++;
	pthread_mutex_unlock(&all->lock);
}
