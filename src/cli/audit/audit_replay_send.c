/*
 * Sends lost entries to the service. Subjects that moves have joined form a group, whose entries go
 * into one call. A deleted gallery is emptied subject by subject, so that newcomers can stay.
 * The releases of holds come before all erasures, and the holds after them.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "audit_replay.h"

#define PART(name) BIOMATCH__V1__REPLAY_PART__REPLAY_PART_##name

#define PREFIX_LEN 8
/* Pseudonyms that one pass over a gallery looks for. */
#define REPLAY_WANTED 100000
/* A call is sent once it has this many entries or subjects: decisions wait behind it. */
#define REPLAY_BATCH 8
/* The service's limit for the entries and for the handles of a call. */
#define REPLAY_CALL_MAX 500

static const struct method find_method = {WIRE_RPC(RecoveryService, FindPseudonyms)};
static const struct method repeat_method = {WIRE_RPC(RecoveryService, RepeatErasures)};

struct replay_subject {
	char *gallery;
	const uint8_t *pseudonym;
	ProtobufCBinaryData handle; /* empty if the store lacks the subject */
	unsigned sent;              /* a bit for each part in which the handle was sent */
	size_t parent;              /* leads to the subject that stands for its group */
};

struct replay_sending {
	struct replay *replay;
	struct replay_array subjects;        /* sorted by gallery and pseudonym */
	struct replay_array events, handles; /* of the next call */
	struct replay_event *deletion;       /* of the gallery that is being emptied, or NULL */
	Biomatch__V1__ReplayPart part;
};

static int replay_compare_subjects(const void *a, const void *b)
{
	const struct replay_subject *x = a, *y = b;
	const int order = strcmp(x->gallery, y->gallery);

	return order ? order : memcmp(x->pseudonym, y->pseudonym, KEYS_PSEUDONYM_LEN);
}

/*
 * Returns an event's own subject for 0, and its named subjects from 1 on. A protection's record
 * comes last, as a subject of no gallery, so that all its changes are in one group.
 */
static struct replay_subject replay_subject_of(const struct replay_event *event, size_t i)
{
	const Biomatch__V1__LostEntry *entry = &event->message;

	if (!entry->subject.len || i > entry->n_named_subjects)
		return (struct replay_subject){.gallery = (char *)"",
					       .pseudonym = entry->record.data};
	return (struct replay_subject){.gallery = entry->galleries[i ? i - 1 : 0],
				       .pseudonym = i ? entry->named_subjects[i - 1].data
						      : entry->subject.data};
}

static size_t replay_count_subjects(const struct replay_event *event)
{
	const Biomatch__V1__LostEntry *entry = &event->message;

	return entry->n_named_subjects +
	       (entry->subject.len && entry->action == ACTION(PROTECT) ? 2 : 1);
}

static struct replay_subject *replay_look_up(const struct replay_sending *s,
					     struct replay_subject key)
{
	return s->subjects.n ? bsearch(&key, s->subjects.at, s->subjects.n, sizeof(key),
				       replay_compare_subjects)
			     : NULL;
}

/* Every subject of an event is in the list. */
static struct replay_subject *replay_listed(const struct replay_sending *s,
					    const struct replay_event *event, size_t i)
{
	struct replay_subject *subject = replay_look_up(s, replay_subject_of(event, i));

	if (!subject)
		abort();
	return subject;
}

static int replay_list_subjects(struct replay_sending *s)
{
	struct replay_event *const *events = s->replay->events.at;
	struct replay_subject *all;
	int result = EXIT_DONE;
	size_t kept = 0;

	for (size_t i = 0; i < s->replay->events.n; i++) {
		for (size_t j = 0; !result && j < replay_count_subjects(events[i]); j++) {
			const struct replay_subject one = replay_subject_of(events[i], j);

			result = replay_push(s->replay, &s->subjects, &one, sizeof(one));
		}
	}
	replay_sort(&s->subjects, sizeof(*all), replay_compare_subjects);
	all = s->subjects.at;
	for (size_t i = 0; i < s->subjects.n; i++) {
		all[i].parent = kept;
		if (!kept || replay_compare_subjects(&all[kept - 1], &all[i]))
			all[kept++] = all[i];
	}
	s->subjects.n = kept;
	return result;
}

static size_t replay_group_of(const struct replay_sending *s, const struct replay_event *event,
			      size_t i)
{
	struct replay_subject *all = s->subjects.at;
	size_t at = replay_listed(s, event, i)->parent;

	for (; all[at].parent != at; at = all[at].parent)
		all[at].parent = all[all[at].parent].parent;
	return at;
}

static int replay_compare_groups(const void *a, const void *b)
{
	const struct replay_event *x = *(struct replay_event *const *)a,
				  *y = *(struct replay_event *const *)b;

	return (x->group > y->group) - (x->group < y->group);
}

static void replay_form_groups(const struct replay_sending *s)
{
	struct replay_event *const *events = s->replay->events.at;
	struct replay_subject *all = s->subjects.at;

	for (size_t i = 0; i < s->replay->events.n; i++) {
		const size_t group = replay_group_of(s, events[i], 0);

		for (size_t j = 1; j < replay_count_subjects(events[i]); j++)
			all[replay_group_of(s, events[i], j)].parent = group;
	}
	for (size_t i = 0; i < s->replay->events.n; i++)
		events[i]->group = replay_group_of(s, events[i], 0);
	replay_sort(&s->replay->events, sizeof(struct replay_event *), replay_compare_groups);
}

static int replay_add_to_call(struct replay_sending *s, struct replay_event *event)
{
	return replay_push(s->replay, &s->events, &event, sizeof(struct replay_event *));
}

static int replay_call(struct replay_sending *s)
{
	Biomatch__V1__RepeatErasuresRequest request = BIOMATCH__V1__REPEAT_ERASURES_REQUEST__INIT;
	Biomatch__V1__LostEntry *entries[REPLAY_CALL_MAX];
	struct replay_event *const *events = s->events.at;
	struct cli *cli = s->replay->cli;
	ProtobufCMessage *reply;
	int result;

	replay_sort(&s->events, sizeof(struct replay_event *), replay_compare_times);
	request.n_entries = s->events.n;
	request.n_handles = s->handles.n;
	s->events.n = s->handles.n = 0;
	if (request.n_entries > REPLAY_CALL_MAX || request.n_handles > REPLAY_CALL_MAX)
		return s->part ? EXIT_DONE
			       : replay_warn(s->replay,
					     "entry %" PRIu64
					     " and %zu more about the same subjects are too many; "
					     "repeat them by hand",
					     events[0]->receipt.sequence, request.n_entries - 1);
	for (size_t i = 0; i < request.n_entries; i++)
		entries[i] = &events[i]->message;
	request.purpose = (char *)cli->options.purpose;
	request.entries = entries;
	request.handles = s->handles.at;
	request.restore_entry = events[0]->restore ? events[0]->restore->at.sequence : 0;
	request.dry_run = cli->options.dry_run;
	request.part = s->part;
	result = cli_call(cli, &repeat_method, &request.base, &reply);
	if (!result)
		result = replay_count(s->replay, WIRE_AS(RepeatErasuresResponse, reply));
	arena_reset(&cli->arena);
	return result;
}

static int replay_call_deletion(struct replay_sending *s)
{
	const int result = replay_add_to_call(s, s->deletion);

	return result ? result : replay_call(s);
}

/* While a gallery is emptied, the listed subjects have had their turn, and the others are sent. */
static int replay_take_found(struct replay_sending *s, char *gallery,
			     const Biomatch__V1__FoundPseudonym *found)
{
	const struct replay_subject key = {.gallery = gallery, .pseudonym = found->pseudonym.data};
	struct replay_subject *subject =
		found->pseudonym.len == KEYS_PSEUDONYM_LEN ? replay_look_up(s, key) : NULL;
	int result;

	if (subject && !s->deletion) {
		subject->handle.len = found->handle.len;
		subject->handle.data = (uint8_t *)arena_strndup(
			&s->replay->arena, (const char *)found->handle.data, found->handle.len);
		return subject->handle.data
			       ? EXIT_DONE
			       : cli_fail_file(s->replay->cli, "keep the subjects", BM_ENOMEM);
	}
	if (subject || !s->deletion)
		return EXIT_DONE;
	result = replay_push(s->replay, &s->handles, &found->handle, sizeof(found->handle));
	return result || s->handles.n < REPLAY_BATCH ? result : replay_call_deletion(s);
}

static int replay_pass(struct replay_sending *s, char *gallery, ProtobufCBinaryData prefixes)
{
	Biomatch__V1__FindPseudonymsRequest request = BIOMATCH__V1__FIND_PSEUDONYMS_REQUEST__INIT;
	const Biomatch__V1__FindPseudonymsResponse *page;
	struct cli *cli = s->replay->cli;
	struct arena held = {0};
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.gallery = gallery;
	request.prefixes = prefixes;
	while (!(result = cli_call(cli, &find_method, &request.base, &reply))) {
		/* The page has to outlive the next calls. */
		arena_deinit(&held);
		held = cli->arena;
		arena_init(&cli->arena, held.limit);
		page = WIRE_AS(FindPseudonymsResponse, reply);
		for (size_t i = 0; !result && i < page->n_found; i++)
			result = replay_take_found(s, gallery, page->found[i]);
		if (!result && s->handles.n)
			result = replay_call_deletion(s);
		request.page_token = page->next_page_token;
		if (result || !request.page_token.len)
			break;
	}
	arena_deinit(&held);
	return result;
}

static int replay_find_subjects(struct replay_sending *s)
{
	uint8_t *prefixes = arena_alloc(&s->replay->arena, (size_t)REPLAY_WANTED * PREFIX_LEN);
	const struct replay_subject *all = s->subjects.at;
	int result = EXIT_DONE;
	size_t n = 0;

	if (!prefixes)
		return cli_fail_file(s->replay->cli, "keep the subjects", BM_ENOMEM);
	for (size_t i = 0; !result && i < s->subjects.n; i++) {
		if (!*all[i].gallery)
			continue;
		memcpy(prefixes + PREFIX_LEN * n++, all[i].pseudonym, PREFIX_LEN);
		if (n < REPLAY_WANTED && i + 1 < s->subjects.n &&
		    !strcmp(all[i].gallery, all[i + 1].gallery))
			continue;
		result = replay_pass(s, all[i].gallery,
				     (ProtobufCBinaryData){PREFIX_LEN * n, prefixes});
		n = 0;
	}
	return result;
}

/* A gallery's name, unlike a pseudonym, could also be that of another service. */
static bool replay_deletes_gallery(const struct replay *replay, const struct replay_event *event)
{
	return event->message.action && (replay->is_same_log || replay->cli->options.force);
}

static bool replay_call_names(const struct replay_sending *s, size_t n, const char *gallery)
{
	struct replay_event *const *events = s->events.at;

	for (size_t i = 0; i < n; i++) {
		for (size_t j = 0; j < events[i]->message.n_galleries; j++) {
			if (!strcmp(events[i]->message.galleries[j], gallery))
				return true;
		}
	}
	return false;
}

/* Sends the groups of the call, with the deletions of their galleries. */
static int replay_call_groups(struct replay_sending *s)
{
	struct replay_event *const *events = s->replay->gallery_events.at;
	const size_t n = s->events.n;
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < s->replay->gallery_events.n; i++) {
		if (replay_deletes_gallery(s->replay, events[i]) &&
		    replay_call_names(s, n, events[i]->message.galleries[0]))
			result = replay_add_to_call(s, events[i]);
	}
	return result || !n ? result : replay_call(s);
}

static int replay_add_with_handles(struct replay_sending *s, struct replay_event *event)
{
	int result = replay_add_to_call(s, event);

	for (size_t i = 0; !result && i < replay_count_subjects(event); i++) {
		struct replay_subject *subject = replay_listed(s, event, i);

		if (subject->handle.len && !(subject->sent >> s->part & 1))
			result = replay_push(s->replay, &s->handles, &subject->handle,
					     sizeof(subject->handle));
		subject->sent |= 1u << s->part;
	}
	return result;
}

/* A move can bring an encounter under the holds of another subject. */
static bool replay_is_in_part(const struct replay_event *event, Biomatch__V1__ReplayPart part)
{
	const Biomatch__V1__LostAction action = event->message.action;

	if (part == PART(HOLDS))
		return action == ACTION(HOLD) || action == ACTION(MOVE) || action == ACTION(PLACE);
	return part != PART(RELEASES) || action == ACTION(RELEASE);
}

static int replay_send_groups(struct replay_sending *s, Biomatch__V1__ReplayPart part)
{
	struct replay_event *const *events = s->replay->events.at;
	const size_t n = s->replay->events.n;
	int result = EXIT_DONE;

	s->part = part;
	for (size_t i = 0, end = 0; !result && i < n; i = end) {
		bool is_wanted = false;

		for (; end < n && events[end]->group == events[i]->group; end++)
			is_wanted |= replay_is_in_part(events[end], part);
		if (!is_wanted)
			continue;
		if (s->events.n + end - i > REPLAY_BATCH)
			result = replay_call_groups(s);
		for (; !result && i < end; i++)
			result = replay_add_with_handles(s, events[i]);
	}
	return result ? result : replay_call_groups(s);
}

/* A gallery that was made again later is only emptied. */
static int replay_send_gallery(struct replay_sending *s, struct replay_event *const *events,
			       size_t n)
{
	char *gallery = events[0]->message.galleries[0];
	int result;

	if (!replay_deletes_gallery(s->replay, events[0]))
		return replay_warn(s->replay,
				   "entry %" PRIu64 " deleted the gallery %s; if the files are "
				   "this service's, repeat that with --force",
				   events[0]->receipt.sequence, gallery);
	s->deletion = events[0];
	result = replay_pass(s, gallery, (ProtobufCBinaryData){0});
	for (size_t i = 1; i < n; i++) {
		if (!strcmp(events[i]->message.galleries[0], gallery))
			return result;
	}
	return result ? result : replay_call_deletion(s);
}

int replay_end(struct replay *replay, Biomatch__V1__ReplayEnd why)
{
	Biomatch__V1__RepeatErasuresRequest request = BIOMATCH__V1__REPEAT_ERASURES_REQUEST__INIT;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)replay->cli->options.purpose;
	request.end = why;
	request.dry_run = replay->cli->options.dry_run;
	result = cli_call(replay->cli, &repeat_method, &request.base, &reply);
	if (result)
		return result;
	replay->is_awaited = request.dry_run;
	replay->expired = WIRE_AS(RepeatErasuresResponse, reply)->expired;
	return EXIT_DONE;
}

int replay_send(struct replay *replay)
{
	struct replay_event *const *events = replay->gallery_events.at;
	struct replay_sending s = {.replay = replay};
	int result = replay_list_subjects(&s);

	if (!result)
		result = replay_find_subjects(&s);
	if (!result) {
		replay_form_groups(&s);
		result = replay_send_groups(&s, PART(RELEASES))
				 ?: replay_send_groups(&s, PART(UNSPECIFIED));
	}
	for (size_t i = 0; !result && i < replay->gallery_events.n; i++) {
		if (events[i]->message.action)
			result = replay_send_gallery(&s, events + i, replay->gallery_events.n - i);
	}
	if (!result)
		result = replay_send_groups(&s, PART(HOLDS));
	free(s.subjects.at);
	free(s.events.at);
	free(s.handles.at);
	return result;
}
