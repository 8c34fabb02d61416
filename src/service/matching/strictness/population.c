#include "population.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "saved_survey.h"

/* After this time a class is surveyed again if any of it has changed, and a gallery is checked. */
#define POPULATION_AGE_MS 3600000
/* Pairs of a survey for each millisecond of rest after it: two minutes after the largest. */
#define POPULATION_REST_PAIRS 70

#define POPULATION_BRINGS (1u << POLICY_COMPARE | 1u << POLICY_VERIFY_DOCUMENT)

struct population *population_new(enum population_kind kind, const char *name,
				  const struct pack *pack, const struct gallery_info *gallery)
{
	const size_t places = kind == POPULATION_CLASS ? SURVEY_MAX : 0;
	struct population *one = calloc(1, sizeof(*one) + places * sizeof(one->places[0]));

	if (!one)
		return NULL;
	one->kind = kind;
	snprintf(one->name, sizeof(one->name), "%s", name);
	one->pack = pack;
	if (gallery)
		one->gallery = *gallery;
	if (kind != POPULATION_SEEN)
		return one;
	one->seen = seen_new(pack);
	if (one->seen)
		return one;
	free(one);
	return NULL;
}

void population_free(struct population *one)
{
	neighbourhood_unref(one->neighbourhood);
	seen_free(one->seen);
	free(one->unsaved);
	free(one->members);
	free(one);
}

bool population_is_of(const struct population *one, const struct gallery_info *gallery)
{
	return one->kind != POPULATION_SEEN && one->gallery.set == gallery->set &&
	       one->gallery.created_ms == gallery->created_ms;
}

bool population_concerns(const struct population *one, const struct policy_purpose *purpose)
{
	if (one->kind == POPULATION_SEEN)
		return !purpose->n_galleries && purpose->operations & POPULATION_BRINGS &&
		       !strcmp(purpose->name, one->name);
	return (purpose->target_fmr || purpose->target_fpir) &&
	       policy_has_gallery(purpose, one->gallery.name);
}

/* The log says when more or fewer rates can be measured than before. */
static void population_log(const struct population *one, const struct survey *survey)
{
	if (one->kind == POPULATION_SEEN ||
	    (one->survey.measured_ms && one->survey.n_points == survey->n_points))
		return;
	if (survey->n_points)
		log_notice("strangers_measured", "gallery=%s class=%s people=%zu least_fmr=%.0e",
			   one->gallery.name, *one->name ? one->name : "*", survey->people,
			   survey->points[survey->n_points - 1].target);
	else if (one->kind == POPULATION_GALLERY && survey->people)
		log_warning("strangers_too_few", "gallery=%s people=%zu needed=%d",
			    one->gallery.name, survey->people, SURVEY_MIN);
}

/* Calls use the neighbourhood from here on. The checksum of its faces names it. */
static void population_publish(struct populations *all, struct population *one,
			       const struct gallery_info *gallery, const struct survey *survey,
			       struct neighbourhood *neighbourhood, uint64_t sum)
{
	struct neighbourhood *former = one->neighbourhood;
	const bool is_seen = one->kind == POPULATION_SEEN;

	if (neighbourhood)
		snprintf(neighbourhood->id, sizeof(neighbourhood->id), "%s%s~%08x",
			 is_seen ? "seen:" : "", is_seen ? one->name : gallery->name,
			 (unsigned)(sum >> 32));
	pthread_mutex_lock(&all->lock);
	one->gallery = *gallery;
	one->survey = *survey;
	one->neighbourhood = neighbourhood;
	pthread_mutex_unlock(&all->lock);
	neighbourhood_unref(former);
}

/* What a survey will be of. */
struct population_draft {
	struct gallery_info gallery;
	struct survey_sample *sample; /* NULL if no survey is due */
	struct gallery_member *members;
	size_t n_members;
	uint64_t sum;
};

static void population_adopt(struct populations *all, struct population *one,
			     struct population_draft *draft, const struct survey *survey,
			     struct neighbourhood *neighbourhood)
{
	struct gallery_member *former = one->members;

	population_log(one, survey);
	population_publish(all, one, &draft->gallery, survey, neighbourhood, draft->sum);
	one->members = draft->members;
	one->n_members = draft->n_members;
	one->members_sum = draft->sum;
	draft->members = former;
}

static int population_survey(struct populations *all, struct population *one,
			     struct population_draft *draft)
{
	struct neighbourhood *neighbourhood = NULL;
	struct survey survey;
	int error = survey_measure(draft->sample, &survey,
				   one->kind == POPULATION_CLASS ? NULL : &neighbourhood);

	if (error)
		return error;
	population_adopt(all, one, draft, &survey, neighbourhood);
	saved_survey_write(all, one);
	return 0;
}

/* A survey costs by its pairs, so a large one waits longer for the next, unless much has changed.
 */
static bool population_has_rested(const struct population *one, int64_t since_ms)
{
	const int64_t people = (int64_t)one->survey.people;

	return llabs(clock_wall_ms() - since_ms) >= people * people / 2 / POPULATION_REST_PAIRS;
}

/* Returns whether a tenth of a gallery has changed since it had this next row and these encounters.
 */
static bool population_differs(const struct gallery_info *now, uint64_t next_row,
			       uint64_t encounters)
{
	const uint64_t added = now->next_row - next_row;
	const uint64_t removed = encounters + added - now->encounters;

	return added + removed > encounters / 10;
}

static bool population_has_changed_much(const struct population *one,
					const struct gallery_info *now)
{
	return !one->survey.measured_ms ||
	       population_differs(now, one->gallery.next_row, one->gallery.encounters);
}

static int population_draft_seen(struct population *one, struct population_draft *draft)
{
	const size_t changes = seen_changes(one->seen, clock_wall_ms());

	if (changes <= one->survey.people / 10 &&
	    !(changes && population_has_rested(one, one->survey.measured_ms)))
		return 0;
	draft->sample = seen_sample(one->seen, &draft->sum);
	return draft->sample ? 0 : BM_ENOMEM;
}

/* Under the lock. */
static bool population_class_is_due(const struct population *one, const struct gallery_info *now)
{
	if (population_has_changed_much(one, now) || one->newcomers > one->survey.people / 10)
		return true;
	return clock_wall_ms() - one->survey.measured_ms >= POPULATION_AGE_MS &&
	       (one->newcomers || now->rows_sum != one->gallery.rows_sum);
}

static int population_draft_class(struct populations *all, struct population *one,
				  struct gallery_snapshot *snapshot, struct population_draft *draft)
{
	uint64_t rows[SURVEY_MAX];
	size_t n = 0;
	bool is_due;
	int error = 0;

	pthread_mutex_lock(&all->lock);
	is_due = population_class_is_due(one, &draft->gallery);
	for (size_t i = 0; is_due && i < SURVEY_MAX; i++) {
		if (one->places[i])
			rows[n++] = one->places[i] - 1;
	}
	if (is_due)
		one->newcomers = 0;
	pthread_mutex_unlock(&all->lock);
	if (!is_due)
		return 0;
	draft->sample = survey_sample_new(one->pack, n);
	if (!draft->sample)
		return BM_ENOMEM;
	for (size_t i = 0; (!error || error == BM_ENOREFERENCE) && i < n; i++)
		error = survey_sample_add_row(draft->sample, all->service->options.store, snapshot,
					      &draft->gallery, rows[i], clock_wall_ms());
	return error == BM_ENOREFERENCE ? 0 : error;
}

/* The same on every node, also while one of them moves its rows to another key. */
static uint64_t population_sum(uint64_t sum, const struct gallery_member *member)
{
	const uint64_t parts[] = {sum, bytes_get_be64(member->subject), member->number,
				  member->likeness};

	return bytes_checksum(parts, sizeof(parts));
}

/* Takes a member out of a copy of the neighbourhood, which is made for the first one. */
static int population_drop_member(struct population *one, size_t at, struct neighbourhood **copy)
{
	if (!*copy)
		*copy = neighbourhood_copy(one->neighbourhood);
	if (!*copy)
		return BM_ENOMEM;
	neighbours_erase(&(*copy)->sample, at);
	one->members_sum = population_sum(one->members_sum, &one->members[at]);
	one->members[at] = (struct gallery_member){0};
	return 0;
}

/* An erased reference does not wait for the next survey. The scale stays until then. */
static int population_drop_gone(struct populations *all, struct population *one,
				struct gallery_snapshot *snapshot,
				const struct gallery_info *gallery)
{
	const struct gallery_info surveyed = one->gallery;
	struct survey survey = one->survey;
	struct neighbourhood *copy = NULL;
	int error = 0;

	for (size_t i = 0; !error && one->neighbourhood && i < one->n_members; i++) {
		if (one->members[i].row)
			error = gallery_sample_check(snapshot, gallery, &one->members[i],
						     clock_wall_ms());
		if (error != BM_ENOREFERENCE)
			continue;
		error = population_drop_member(one, i, &copy);
		survey.people--;
	}
	if (copy)
		population_publish(all, one, &surveyed, &survey, copy, one->members_sum);
	return error;
}

/* A damaged row is left out. */
static int population_copy_members(struct populations *all, struct gallery_snapshot *snapshot,
				   struct population_draft *draft, int64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < draft->n_members; i++) {
		int error =
			survey_sample_add_row(draft->sample, all->service->options.store, snapshot,
					      &draft->gallery, draft->members[i].row, now_ms);

		if (!error)
			draft->members[kept++] = draft->members[i];
		else if (error != BM_ENOREFERENCE)
			return error;
	}
	draft->n_members = kept;
	return 0;
}

/* Lists the sample as it is now, and copies its templates unless it is the one in use. */
static int population_draft_members(struct populations *all, const struct population *one,
				    struct gallery_snapshot *snapshot,
				    struct population_draft *draft)
{
	const struct gallery_info *gallery = &draft->gallery;
	const size_t room = gallery->encounters < SURVEY_MAX ? gallery->encounters : SURVEY_MAX;
	const int64_t now_ms = clock_wall_ms();
	int error;

	draft->members = calloc(room + 1, sizeof(*draft->members));
	if (!draft->members)
		return BM_ENOMEM;
	error = gallery_sample_people(snapshot, gallery, now_ms, draft->members, room,
				      &draft->n_members);
	for (size_t i = 0; i < draft->n_members; i++)
		draft->sum = population_sum(draft->sum, &draft->members[i]);
	if (error || (one->survey.measured_ms && draft->sum == one->members_sum))
		return error;
	draft->sample = survey_sample_new(one->pack, draft->n_members);
	return draft->sample ? population_copy_members(all, snapshot, draft, now_ms) : BM_ENOMEM;
}

static bool population_gallery_is_due(const struct population *one, const struct gallery_info *now)
{
	return population_has_changed_much(one, now) ||
	       clock_wall_ms() - one->listed_ms >= POPULATION_AGE_MS ||
	       (one->has_changed && population_has_rested(one, one->listed_ms));
}

static int population_draft_gallery(struct populations *all, struct population *one,
				    struct gallery_snapshot *snapshot,
				    struct population_draft *draft)
{
	int error = 0;

	if (draft->gallery.rows_sum != one->rows_sum)
		error = population_drop_gone(all, one, snapshot, &draft->gallery);
	if (error)
		return error;
	one->rows_sum = draft->gallery.rows_sum;
	if (!population_gallery_is_due(one, &draft->gallery))
		return 0;
	one->has_changed = false;
	one->listed_ms = clock_wall_ms();
	error = population_draft_members(all, one, snapshot, draft);
	if (error || draft->sample)
		return error;
	/* The sample is still the same, so changes count from here. */
	pthread_mutex_lock(&all->lock);
	one->gallery = draft->gallery;
	pthread_mutex_unlock(&all->lock);
	return 0;
}

static int population_draft_stored(struct populations *all, struct population *one,
				   struct population_draft *draft)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error = gallery_snapshot_open(all->service->options.store, &snapshot);

	if (error)
		return error;
	error = gallery_find(snapshot, one->gallery.name, &gallery);
	if (!error && (match_templates_of(one->pack, snapshot, &gallery, &draft->gallery) ||
		       !population_is_of(one, &draft->gallery)))
		error = BM_ENOGALLERY;
	if (!error)
		error = one->kind == POPULATION_CLASS
				? population_draft_class(all, one, snapshot, draft)
				: population_draft_gallery(all, one, snapshot, draft);
	gallery_snapshot_close(snapshot);
	return error;
}

/*
 * If some members have changed, the saved scale serves them until the next survey. The sample has a
 * name of its own meanwhile.
 */
static void population_adopt_saved(struct populations *all, struct population *one,
				   struct population_draft *draft, struct saved_survey *saved)
{
	struct neighbourhood *neighbourhood;

	if (draft->sum != saved->members_sum) {
		if (population_differs(&draft->gallery, saved->next_row, saved->encounters))
			return;
		draft->sum += saved->members_sum;
	}
	neighbourhood = survey_sample_faces(draft->sample);
	saved_survey_apply(saved, draft->members, neighbourhood);
	saved->survey.people = draft->n_members;
	population_adopt(all, one, draft, &saved->survey, neighbourhood);
	one->rows_sum = draft->gallery.rows_sum;
	one->listed_ms = clock_wall_ms();
}

/* A failure is left to the survey, which reports it. */
void population_resume(struct populations *all, struct population *one)
{
	struct population_draft draft = {.gallery = one->gallery};
	struct gallery_snapshot *snapshot;
	struct saved_survey *saved;

	if (gallery_snapshot_open(all->service->options.store, &snapshot))
		return;
	saved = saved_survey_read(snapshot, one);
	if (saved && !population_draft_members(all, one, snapshot, &draft) &&
	    draft.n_members >= saved->survey.people / 10 * 9)
		population_adopt_saved(all, one, &draft, saved);
	gallery_snapshot_close(snapshot);
	survey_sample_free(draft.sample);
	free(draft.members);
	free(saved);
}

int population_refresh(struct populations *all, struct population *one)
{
	struct population_draft draft = {0};
	int error;

	if (one->kind != POPULATION_SEEN)
		error = population_draft_stored(all, one, &draft);
	else if (one->pack == service_pack(all->service))
		error = population_draft_seen(one, &draft);
	else
		error = BM_ENOGALLERY;
	if (!error && draft.sample)
		error = population_survey(all, one, &draft);
	/* What failed is tried again at the next tick. */
	if (error)
		one->listed_ms = 0;
	survey_sample_free(draft.sample);
	free(draft.members);
	return error;
}
