/*
 * Whether a door can see. It is blind if the service has used no fresh frame for a minute. Even an
 * empty doorway sends a frame every few seconds.
 *
 * Thread: any.
 */
#ifndef CLI_LANE_SIGHT_H
#define CLI_LANE_SIGHT_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define SIGHT_TEXT_MAX 512

enum sight_news { SIGHT_NO_NEWS, SIGHT_FIRST, SIGHT_BLIND, SIGHT_AGAIN };

/* The caller sets lock, sets seen_ns to the door's start, and zeroes the rest. */
struct sight {
	pthread_mutex_t lock;
	int64_t seen_ns, troubled_ns, reported_ns;
	bool has_seen;
	enum sight_news reported;
	char trouble[SIGHT_TEXT_MAX];
};

void sight_note_frame(struct sight *s, int64_t captured_ns);
void sight_note_trouble(struct sight *s, const char *text, int64_t now_ns);
/* Returns whether there was trouble after the last frame, or no frame at all, and writes why. */
bool sight_has_trouble(struct sight *s, char why[SIGHT_TEXT_MAX]);
/* Returns each change once. Blindness is repeated at times, because its cause can change. */
enum sight_news sight_check(struct sight *s, int64_t now_ns);

#endif
