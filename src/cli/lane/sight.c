#include "sight.h"

#include <stdio.h>

#include "base/clock.h"

#define SIGHT_BLIND_NS  (60 * CLOCK_NS_PER_SEC)
#define SIGHT_REPEAT_NS (600 * CLOCK_NS_PER_SEC)

void sight_note_frame(struct sight *s, int64_t captured_ns)
{
	pthread_mutex_lock(&s->lock);
	s->seen_ns = captured_ns;
	s->has_seen = true;
	if (captured_ns > s->troubled_ns)
		*s->trouble = '\0';
	pthread_mutex_unlock(&s->lock);
}

void sight_note_trouble(struct sight *s, const char *text, int64_t now_ns)
{
	pthread_mutex_lock(&s->lock);
	s->troubled_ns = now_ns;
	snprintf(s->trouble, sizeof(s->trouble), "%s", text);
	pthread_mutex_unlock(&s->lock);
}

bool sight_has_trouble(struct sight *s, char why[SIGHT_TEXT_MAX])
{
	bool has;

	pthread_mutex_lock(&s->lock);
	has = *s->trouble || !s->has_seen;
	snprintf(why, SIGHT_TEXT_MAX, "%s",
		 *s->trouble ? s->trouble
			     : "no frame is answered; check the camera and the service");
	pthread_mutex_unlock(&s->lock);
	return has;
}

static enum sight_news sight_find_news(const struct sight *s, int64_t now_ns)
{
	const bool was_blind = s->reported == SIGHT_BLIND;

	if (now_ns - s->seen_ns >= SIGHT_BLIND_NS)
		return was_blind && now_ns - s->reported_ns < SIGHT_REPEAT_NS ? SIGHT_NO_NEWS
									      : SIGHT_BLIND;
	if (was_blind)
		return SIGHT_AGAIN;
	return s->has_seen && !s->reported ? SIGHT_FIRST : SIGHT_NO_NEWS;
}

enum sight_news sight_check(struct sight *s, int64_t now_ns)
{
	enum sight_news news;

	pthread_mutex_lock(&s->lock);
	news = sight_find_news(s, now_ns);
	if (news) {
		s->reported = news;
		s->reported_ns = now_ns;
	}
	pthread_mutex_unlock(&s->lock);
	return news;
}
