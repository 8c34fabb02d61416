#include "scan.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "base/priority.h"
#include "guess.h"
#include "match/score/score.h"
#include "store/gallery/named.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/heads_store.h"
#include "store/gallery/segments/inspect.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/segments/segment_codes.h"
#include "tile.h"

_Static_assert(GALLERY_MAX_SEARCHES <= CODE_MAX_PROBES, "a scan takes every search of a pass");

/*
 * The scan checks for page faults every LOOK_EVERY segments. After a fault, it reads ahead for
 * COLD_FOR segments.
 */
#define LOOK_EVERY 4
#define COLD_FOR   64
/* Segments that are asked for from disk ahead of the scan: 2 to 10 MB. */
#define READ_AHEAD 8
/* Reading the nibbles of this many rows in order takes as long as one page fault. */
#define FAULT_ROWS 1024

/*
 * Between two offers of the processor: some 0.1 to 0.3 ms, in rows times searches. A row that is
 * scored from its floats takes as long as so many codes.
 */
#define OFFER_WORK  (8 * SEGMENT_ROWS)
#define FLOATS_WORK 10
/* The rows of a list are scattered, and take most of its time. */
#define LIST_WORK 512

/* One wrong value rarely moves a cosine by more than this, divided by the dimension. */
#define DAMAGE_SLACK 8

/* Rows of the tail that are asked for from memory at once. */
#define TAIL_BATCH 16
/* The codes of the tail are scanned in pieces of this many rows, so that a bar can rise. */
#define TAIL_PIECE 256
/* A row goes into a tile if this many searches want it. */
#define TILE_FROM 8

/* One thread's part of a pass. */
struct scan {
	struct gallery_pass *pass;
	struct db_txn *txn;
	size_t m; /* seeks that have not been stopped */
	struct seek *seeks[GALLERY_MAX_SEARCHES];
	struct code_query queries[GALLERY_MAX_SEARCHES];
	struct hits best[GALLERY_MAX_SEARCHES];
	uint16_t wanted[SEGMENT_ROWS]; /* a bit for each search whose codes have left the row */
	struct tile *tile;
	uint64_t compared;
	struct segment segment;
	struct row row;     /* that is being scored; it is wiped in the end */
	unsigned taken;     /* segments */
	size_t work;        /* since the processor was last offered */
	unsigned cold;      /* segments whose planes are still to be looked for in memory */
	long faults;        /* the thread's major page faults at the last check */
	uint64_t ahead_row; /* segments before it have been asked for from disk */
	struct guesses guesses;
	float guess; /* the bar that is guessed for this segment; -INFINITY for none */
};

static bool scan_is_among(const uint64_t *list, size_t n, uint64_t value)
{
	for (size_t i = 0; i < n; i++) {
		if (list[i] == value)
			return true;
	}
	return !n;
}

static bool scan_wants_subject(const struct seek *seek, const uint8_t *subject)
{
	const struct gallery_filter *filter = seek->search->filter;

	if (seek->search->other_than && !memcmp(seek->other_than, subject, KEYS_PSEUDONYM_LEN))
		return false;
	if (lookalikes_have(&seek->lookalikes, subject))
		return false;
	if (!filter || !filter->n_subjects)
		return true;
	for (size_t i = 0; i < filter->n_subjects; i++) {
		if (!memcmp(seek->subjects[i], subject, KEYS_PSEUDONYM_LEN))
			return true;
	}
	return false;
}

/* Whether a row is to be searched at all; asked only of rows whose score matters. */
static bool scan_wants(const struct seek *seek, const struct row_facts *facts)
{
	const struct gallery_filter *filter = seek->search->filter;

	if (facts->expires_ms <= seek->search->now_ms || facts->row < seek->search->from_row ||
	    !scan_wants_subject(seek, facts->subject))
		return false;
	if (!filter)
		return true;
	return scan_is_among(seek->types, filter->n_types, facts->type) &&
	       scan_is_among(seek->sites, filter->n_sites, facts->site) &&
	       capture_ms(facts->capture) >= filter->captured_from_ms &&
	       capture_ms(facts->capture) < filter->captured_before_ms;
}

/* Which of a seek's probes is like this row. */
static size_t scan_turn_of(const struct gallery_pass *pass, uint64_t row)
{
	return row_generation(row) != pass->generations[0];
}

/* If the subject cannot be read, the row stays in the search, which then reports the damage. */
static bool scan_is_staged(const struct scan *scan, const struct gallery_info *staged,
			   const struct row_facts *facts)
{
	struct subject subject;

	if (subject_read(scan->txn, staged->id, facts->subject, &subject))
		return false;
	for (uint16_t i = 0; i < subject.n; i++) {
		if (encounter_row(scan->pass->gallery, &subject.encounters[i]) == facts->row)
			return subject.encounters[i].other_set == staged->set;
	}
	return false;
}

/* Scores an intact row. */
static void scan_consider(void *ctx, size_t i, const struct row_facts *facts, const float *floats)
{
	struct scan *scan = ctx;
	size_t dim = scan->pass->gallery->dim;
	const struct turned *turned = &scan->seeks[i]->turned[scan_turn_of(scan->pass, facts->row)];
	const float cosine = score_dot(floats, turned->probe, dim);
	struct gallery_hit hit = {
		.score = cosine, .row = facts->row, .captured_ms = capture_ms(facts->capture)};
	const struct gallery_search *search = scan->seeks[i]->search;
	float margin;

	/* The score is never above the cosine, so what the codes left out stays out. */
	if (!hits_want(&scan->best[i], cosine) || !scan_wants(scan->seeks[i], facts))
		return;
	/* The less certain both sides are, the more a score has to reach. */
	margin = pack_margin(scan->pass->pack, search->recognisability,
			     capture_recognisability(facts->capture));
	hit.score = turned_score(turned, floats, cosine, margin);
	if (!hits_want(&scan->best[i], hit.score) || hit.score < search->threshold + margin)
		return;
	if (search->without && scan_is_staged(scan, search->without, facts))
		return;
	memcpy(hit.subject, facts->subject, KEYS_PSEUDONYM_LEN);
	hits_offer(&scan->best[i], &hit);
}

/* Records how near a damaged row comes. Lost facts must not hide it behind a filter. */
static void scan_doubt(struct scan *scan, struct seek *seek, uint64_t number, struct row *row)
{
	struct gallery_pass *pass = scan->pass;
	const size_t dim = pass->gallery->dim;
	const float squares = salvage_estimate(row, dim);
	const float dot = score_dot(row->floats, seek->probes[scan_turn_of(pass, number)], dim);
	const float seems = dot / sqrtf(fmaxf(squares, 1)) + DAMAGE_SLACK / (float)dim;

	if (number < seek->search->from_row ||
	    (facts_correct(&row->facts) && !scan_wants(seek, &row->facts)))
		return;
	pthread_mutex_lock(&pass->lock);
	seek->damaged_seems = fmaxf(seek->damaged_seems, seems);
	seek->damaged_may = fmaxf(seek->damaged_may, seems + fabsf(1 - squares));
	pthread_mutex_unlock(&pass->lock);
}

static struct tile *scan_new_tile(struct scan *scan)
{
	struct tile_searches searches = {.m = scan->m,
					 .dim = scan->pass->gallery->dim,
					 .best = scan->best,
					 .found = scan_consider,
					 .ctx = scan};

	for (size_t i = 0; i < scan->m; i++)
		searches.probes[i] = scan->seeks[i]->turned[0].probe;
	return tile_new(&searches);
}

/* Returns false if the row has to be scored pair by pair. */
static bool scan_add_to_tile(struct scan *scan, unsigned wanted, const struct row *row)
{
	if (scan->m < TILE_FROM || __builtin_popcount(wanted) < TILE_FROM ||
	    scan_turn_of(scan->pass, row->facts.row))
		return false;
	if (!scan->tile)
		scan->tile = scan_new_tile(scan);
	if (scan->tile)
		tile_add(scan->tile, row, wanted);
	return scan->tile;
}

/* Searches change places when one is stopped, so a tile ends with its segment. */
static void scan_finish_tile(struct scan *scan)
{
	tile_finish(scan->tile);
	scan->tile = NULL;
}

/* Lets others have the processor now and then, by how much has been done. */
static void scan_offer(struct scan *scan, size_t rows)
{
	scan->work += rows * scan->m;
	if (scan->work < OFFER_WORK)
		return;
	scan->work = 0;
	priority_offer();
}

/* A list of the nearest subjects has a pass of its own. */
static bool scan_is_list(const struct scan *scan)
{
	return scan->pass->m == 1 && scan->best[0].threshold <= GALLERY_NO_THRESHOLD;
}

/* Offers a row to the searches that have a bit in `wanted`. A wrong value could hide a face. */
static void scan_row(struct scan *scan, unsigned wanted, uint64_t number, struct row *row)
{
	const bool is_intact = row_is_intact(row, number, scan->pass->gallery->dim);

	if (scan_is_list(scan))
		scan_offer(scan, LIST_WORK);
	if (!is_intact)
		row_note_damage(scan->txn, scan->pass->gallery, number);
	else if (scan_add_to_tile(scan, wanted, row))
		return;
	for (; wanted; wanted &= wanted - 1) {
		const size_t i = (size_t)__builtin_ctz(wanted);

		if (is_intact)
			scan_consider(scan, i, &row->facts, row->floats);
		else
			scan_doubt(scan, scan->seeks[i], number, row);
	}
}

static void scan_mark_wanted(struct scan *scan)
{
	for (size_t i = 0; i < scan->m; i++) {
		for (size_t r = 0; r < scan->queries[i].n; r++)
			scan->wanted[scan->queries[i].rows[r]] |= (uint16_t)(1u << i);
	}
}

/* Scores the rows that a search's codes have left. Each is read once, for all that want it. */
static int scan_rescore(struct scan *scan, size_t i)
{
	struct segment_reader reader =
		segment_reader(scan->txn, scan->pass->gallery, &scan->segment);
	const struct code_query *query = &scan->queries[i];

	for (size_t r = 0; r < query->n && !scan->txn->error; r++) {
		const uint16_t at = query->rows[r];
		const bool has_gap = r + 1 < query->n && query->rows[r + 1] > at + 1 &&
				     scan->wanted[query->rows[r + 1]];
		struct segment_reader ahead = reader;

		/* The next row comes from memory while this one is scored. */
		if (has_gap)
			segment_approach(&ahead, query->rows[r + 1]);
		if (scan->wanted[at] && segment_row(&reader, at, &scan->row))
			scan_row(scan, scan->wanted[at], segment_number(&reader, at), &scan->row);
		scan->wanted[at] = 0;
		if (has_gap)
			reader = ahead;
	}
	return scan->txn->error;
}

static void take_all_rows(struct code_query *query, const struct segment *segment)
{
	query->n = 0;
	for (uint32_t at = 0; at < segment->head.rows; at++) {
		if (segment_is_live(segment, at))
			query->rows[query->n++] = (uint16_t)at;
	}
}

/* Prepares the queries for codes under the same generation as this row. */
static void scan_aim(struct scan *scan, uint64_t row)
{
	for (size_t i = 0; i < scan->m; i++) {
		scan->queries[i].bar = fmaxf(hits_bar(&scan->best[i]), scan->guess);
		scan->queries[i].head = scan->seeks[i]->head;
		scan->queries[i].probe = scan->seeks[i]->coded[scan_turn_of(scan->pass, row)];
	}
}

/* Chooses each search's rows by their codes. Returns false if those cannot be trusted. */
static bool scan_codes(struct scan *scan, const struct heads_plane *plane)
{
	const struct gallery_record *gallery = scan->pass->gallery;
	const struct segment *segment = &scan->segment;
	struct segment_codes codes;
	bool is_sound = segment_codes_open(scan->txn, gallery, segment, &codes) &&
			!segment_is_suspect(scan->txn, gallery->set, segment);

	if (is_sound) {
		codes.scan.heads = plane ? plane->data : NULL;
		code_scan(&codes.scan, scan->queries, scan->m);
		is_sound = !segment_codes_are_lost(&codes);
		if (!is_sound)
			inspect_note_codes(scan->txn, gallery, segment);
	}
	segment_codes_close(&codes);
	return is_sound;
}

static int scan_segment(struct scan *scan, const struct heads_plane *plane)
{
	const struct segment *segment = &scan->segment;
	int error;

	if (!segment->head.live)
		return 0;
	scan_aim(scan, segment->head.last_row);
	if (!scan_codes(scan, plane)) {
		for (size_t i = 0; i < scan->m; i++)
			take_all_rows(&scan->queries[i], segment);
	}
	error = scan->txn->error;
	scan_mark_wanted(scan);
	for (size_t i = 0; !error && i < scan->m; i++)
		error = scan_rescore(scan, i);
	scan_finish_tile(scan);
	return error;
}

static bool pass_has_row(const struct gallery_pass *pass, uint64_t row)
{
	const uint64_t number = row_under(row, 0);

	return number >= pass->rows.from && number < pass->rows.before;
}

/* The first row from this one on that may be searched, under its generation or the next. */
static uint64_t pass_skip(const struct gallery_pass *pass, uint64_t row)
{
	if (pass_has_row(pass, row))
		return row;
	return row_under(pass->rows.from,
			 row_generation(row) + (row_under(row, 0) >= pass->rows.before));
}

/* The next segment with rows that are searched; *next is behind it then. */
static bool pass_next_segment(const struct gallery_pass *pass, struct db_txn *txn, uint64_t *next,
			      struct segment *out)
{
	uint64_t row = pass_skip(pass, *next);

	while (outline_find_segment(pass->outline, txn, pass->gallery, row, out)) {
		const uint64_t first = out->head.first_row, last = out->head.last_row;

		if (row_under(first, 0) < pass->rows.before &&
		    row_under(last, 0) >= pass->rows.from) {
			*next = last + 1;
			return true;
		}
		row = pass_skip(pass, row_under(first, 0) < pass->rows.before ? last : first);
	}
	return false;
}

/* Of a segment at the end of a part, only the rows that are in it. */
static void trim_segment(const struct gallery_pass *pass, struct db_txn *txn,
			 struct segment *segment)
{
	struct segment_reader reader = segment_reader(txn, pass->gallery, segment);
	const unsigned generation = row_generation(segment->head.last_row);
	uint32_t from = 0, end = segment->head.rows;

	if (row_under(segment->head.first_row, 0) < pass->rows.from)
		from = segment_position(&reader, row_under(pass->rows.from, generation));
	if (row_under(segment->head.last_row, 0) >= pass->rows.before)
		end = segment_position(&reader, row_under(pass->rows.before, generation));
	if (!from && end == segment->head.rows)
		return;
	for (uint32_t at = 0; at < segment->head.rows; at++) {
		const uint64_t bit = UINT64_C(1) << (at % 64);

		if (!(segment->live[at / 64] & bit) || (at >= from && at < end))
			continue;
		segment->live[at / 64] &= ~bit;
		segment->head.live--;
	}
}

/* The next segment that no thread has taken yet. */
static bool take_segment(struct scan *scan)
{
	struct gallery_pass *pass = scan->pass;
	bool ok;

	pthread_mutex_lock(&pass->lock);
	ok = !pass->error && pass_next_segment(pass, scan->txn, &pass->next_row, &scan->segment);
	pthread_mutex_unlock(&pass->lock);
	if (ok)
		trim_segment(pass, scan->txn, &scan->segment);
	return ok;
}

/* Goes on without the searches that nobody waits for any more. */
static bool scan_is_asked(struct scan *scan)
{
	for (size_t i = 0; i < scan->m;) {
		const struct gallery_search *search = scan->seeks[i]->search;

		if (!search->stop || !search->stop(search->stop_ctx)) {
			i++;
			continue;
		}
		atomic_store(&scan->seeks[i]->stopped, true);
		free(scan->queries[i].rows);
		free(scan->best[i].list);
		scan->m--;
		scan->seeks[i] = scan->seeks[scan->m];
		scan->queries[i] = scan->queries[scan->m];
		scan->best[i] = scan->best[scan->m];
	}
	return scan->m > 0;
}

/* Prefetches the planes that a scan without heads reads. Returns whether they were on disk. */
static bool scan_prefetch_planes(const struct scan *scan, const struct segment *segment)
{
	const struct gallery_record *gallery = scan->pass->gallery;
	bool signs = false, nibbles = false;

	if (!segment_has_blocks(segment))
		return segment_prefetch(scan->txn, gallery, segment, PLANE_CODES);
	for (size_t i = 0; i < scan->m; i++) {
		const struct code_query *query = &scan->queries[i];
		const bool by_signs = query->mode == CODE_FAST && segment->shape.sign_rows;

		signs = signs || by_signs;
		nibbles = nibbles || !by_signs || query->rest ||
			  query->by_signs * FAULT_ROWS > query->seen;
	}
	signs = signs && segment_prefetch(scan->txn, gallery, segment, PLANE_SIGNS);
	nibbles = nibbles && segment_prefetch(scan->txn, gallery, segment, PLANE_NIBBLES);
	return signs || nibbles;
}

/* A trial scan by heads, which prefetches the nibbles that the real one will read. */
struct scan_trial {
	struct segment_codes codes;
	size_t dim;
	const uint8_t *last; /* the nibbles that were asked for last */
	bool was_cold;
};

static const void *scan_trial_nibbles(void *ctx, size_t row)
{
	struct scan_trial *trial = ctx;
	const struct code_parts *parts = &trial->codes.parts;
	const uint8_t *part = parts->nibbles(parts->ctx, row);
	const struct bytes nibbles = {part, code_nibble_bytes(parts->nibble_rows, trial->dim)};

	if (!part)
		return NULL;
	if (nibbles.data != trial->last && !db_is_resident(nibbles)) {
		db_prefetch(nibbles);
		trial->was_cold = true;
	}
	trial->last = nibbles.data;
	return NULL;
}

/* Prefetches the nibbles of the rows that the heads leave. Returns whether they were on disk. */
static bool scan_prefetch_picks(struct scan *scan, const struct segment *segment,
				const struct heads_plane *plane)
{
	struct code_query queries[GALLERY_MAX_SEARCHES];
	struct scan_trial trial = {.dim = scan->pass->gallery->dim};
	const struct code_parts parts = {
		.nibble_rows = CODE_NIBBLE_ROWS, .nibbles = scan_trial_nibbles, .ctx = &trial};
	const struct code_segment heads = {.live = segment->live,
					   .rows = segment->head.rows,
					   .heads = plane->data,
					   .parts = &parts};

	scan_aim(scan, segment->head.last_row);
	memcpy(queries, scan->queries, scan->m * sizeof(*queries));
	if (segment_codes_open(scan->txn, scan->pass->gallery, segment, &trial.codes))
		code_scan(&heads, queries, scan->m);
	segment_codes_close(&trial.codes);
	return trial.was_cold;
}

/* Returns whether a search skips the heads for now, because too many rows have passed them. */
static bool scan_rests(const struct scan *scan)
{
	for (size_t i = 0; i < scan->m; i++) {
		if (scan->queries[i].rest)
			return true;
	}
	return false;
}

static bool scan_prefetch(struct scan *scan, const struct segment *segment)
{
	const struct gallery_pass *pass = scan->pass;
	struct heads_plane *plane = pass->heads ? heads_find(pass->heads, segment) : NULL;
	bool was_cold;

	if (plane && !scan_rests(scan))
		was_cold = scan_prefetch_picks(scan, segment, plane);
	else if (!plane && pass->heads && heads_store_has(scan->txn, pass->gallery, segment))
		was_cold = segment_prefetch(scan->txn, pass->gallery, segment, PLANE_HEADS);
	else
		was_cold = scan_prefetch_planes(scan, segment);
	heads_release(plane);
	return was_cold;
}

/* Returns whether this thread has waited for the disk since the last call. */
static bool scan_has_faulted(struct scan *scan)
{
	const long before = scan->faults;
	struct rusage usage;

	if (!getrusage(RUSAGE_THREAD, &usage))
		scan->faults = usage.ru_majflt;
	return scan->faults != before;
}

/*
 * If codes are not in memory, those of the next segments are read from disk while this one is
 * scanned, so that a search runs at the speed of the disk. That begins after a page fault, and ends
 * when the codes of many segments in a row were in memory.
 */
static int read_ahead(struct scan *scan)
{
	const unsigned taken = scan->taken++;
	uint64_t row = scan->segment.head.last_row + 1, next;
	struct segment ahead;

	if (!taken && scan_prefetch(scan, &scan->segment))
		scan->cold = COLD_FOR;
	if (!scan->cold && ((taken > 1 && taken % LOOK_EVERY) || !scan_has_faulted(scan)))
		return scan->txn->error;
	scan->cold -= scan->cold > 0;
	if (scan->ahead_row < row)
		scan->ahead_row = row;
	next = scan->ahead_row;
	while (scan->ahead_row - row < (uint64_t)READ_AHEAD * SEGMENT_ROWS &&
	       pass_next_segment(scan->pass, scan->txn, &next, &ahead)) {
		if (scan_prefetch(scan, &ahead))
			scan->cold = COLD_FOR;
		if (!scan->cold)
			break;
		scan->ahead_row = next;
	}
	return scan->txn->error;
}

static struct heads_plane *scan_find_heads(const struct scan *scan)
{
	const struct gallery_pass *pass = scan->pass;

	if (!pass->heads)
		return NULL;
	return heads_provide(pass->store, pass->heads, scan->txn, pass->gallery, &scan->segment,
			     pass->bulk);
}

static int scan_taken(struct scan *scan)
{
	struct heads_plane *plane = scan_find_heads(scan);
	const int error = read_ahead(scan) ?: scan_segment(scan, plane);

	heads_release(plane);
	scan_offer(scan, SEGMENT_ROWS);
	return error;
}

/* A row that is offered twice is listed once. */
static int scan_repeat_misguessed(struct scan *scan)
{
	uint64_t row;
	int error = 0;

	scan->guess = -INFINITY;
	while (!error && scan->m && guesses_take_wrong(&scan->guesses, &scan->best[0], &row) &&
	       scan_is_asked(scan)) {
		if (!segment_at_or_after(scan->txn, scan->pass->gallery, row, &scan->segment))
			return scan->txn->error ?: BM_ECORRUPT;
		trim_segment(scan->pass, scan->txn, &scan->segment);
		error = scan_taken(scan);
	}
	return error ?: scan->txn->error;
}

static int scan_segments(struct scan *scan)
{
	int error = 0;

	(void)scan_has_faulted(scan);
	while (!error && scan_is_asked(scan) && take_segment(scan)) {
		if (scan_is_list(scan))
			scan->guess = guesses_make(&scan->guesses, scan->pass, &scan->segment.head,
						   &scan->best[0]);
		scan->compared += scan->segment.head.live;
		error = scan_taken(scan);
	}
	return error ?: scan_repeat_misguessed(scan);
}

/* Rows of the tail, each on a page of its own, on their way from memory. */
struct tail_rows {
	size_t n;
	uint64_t numbers[TAIL_BATCH];
	struct bytes values[TAIL_BATCH];
};

/* Takes the next rows, and asks for where their floats and facts begin: the reads overlap. */
static bool take_tail_rows(const struct gallery_pass *pass, struct db_each *tail,
			   struct tail_rows *rows)
{
	rows->n = 0;
	while (rows->n < TAIL_BATCH && db_each_next(tail)) {
		const struct bytes *value = &tail->value;

		if (!pass_has_row(pass, key_row(tail->key)))
			continue;
		__builtin_prefetch(value->data + VECTOR_OFFSET);
		__builtin_prefetch(value->data + VECTOR_OFFSET + 64);
		__builtin_prefetch(value->data + value->len - sizeof(struct row_facts));
		rows->numbers[rows->n] = key_row(tail->key);
		rows->values[rows->n++] = *value;
	}
	return rows->n > 0;
}

static int scan_tail_rows(struct scan *scan, const struct tail_rows *rows)
{
	int error = 0;

	for (size_t r = 0; !error && r < rows->n; r++) {
		error = tail_row_parse(rows->values[r], scan->pass->gallery->dim, &scan->row);
		scan->compared++;
		if (!error)
			scan_row(scan, (1u << scan->m) - 1, rows->numbers[r], &scan->row);
	}
	return error;
}

/* Scores the rows that the codes of a piece of the tail have left. */
static int scan_tail_piece(struct scan *scan, const struct code_segment *piece,
			   const uint64_t *numbers)
{
	const uint64_t seen = scan->queries->seen;
	int error = 0;

	scan_aim(scan, *numbers);
	code_scan(piece, scan->queries, scan->m);
	scan->compared += scan->queries->seen - seen;
	scan_mark_wanted(scan);
	for (size_t i = 0; !error && i < scan->m; i++) {
		for (size_t r = 0; !error && r < scan->queries[i].n; r++) {
			const uint16_t at = scan->queries[i].rows[r];

			if (!scan->wanted[at])
				continue;
			error = row_find(scan->txn, scan->pass->gallery, numbers[at], &scan->row);
			if (!error)
				scan_row(scan, scan->wanted[at], numbers[at], &scan->row);
			scan->wanted[at] = 0;
			scan_offer(scan, FLOATS_WORK);
		}
	}
	return error;
}

/* Scans the tail's rows that have codes, from *next on. *next is then where the others begin. */
static int scan_tail_codes(struct scan *scan, uint64_t *next)
{
	const struct gallery_pass *pass = scan->pass;
	struct outline_tail tail;
	int error = outline_find_tail(pass->outline, scan->txn, pass->gallery, &pass->rows, next,
				      &tail);

	for (size_t at = 0; !error && at < tail.n; at += TAIL_PIECE) {
		const struct code_segment piece = {
			.nibbles = tail.nibbles + code_nibble_bytes(at, pass->gallery->dim),
			.live = tail.live + at / 64,
			.rows = MIN(tail.n - at, TAIL_PIECE)};

		error = scan_tail_piece(scan, &piece, tail.numbers + at);
		scan_offer(scan, piece.rows);
	}
	return error;
}

static int scan_tail(struct scan *scan)
{
	uint64_t first = scan->pass->first_row;
	struct tail_rows rows;
	struct db_each tail;
	int error = scan_tail_codes(scan, &first);

	if (error)
		return error;
	tail_from(scan->txn, scan->pass->gallery->set, first, &tail);
	while (!error && take_tail_rows(scan->pass, &tail, &rows)) {
		error = scan_tail_rows(scan, &rows);
		scan_offer(scan, FLOATS_WORK * rows.n);
	}
	db_each_close(&tail);
	return error ? error : scan->txn->error;
}

static int scan_named(struct scan *scan, const struct gallery_named *named)
{
	int error = 0;

	assert(scan->m == 1);
	for (size_t i = 0; !error && i < named->n; i++) {
		error = row_find(scan->txn, scan->pass->gallery, named->rows[i], &scan->row);
		if (!error)
			scan_row(scan, 1, named->rows[i], &scan->row);
		scan->compared++;
		scan_offer(scan, 2 * FLOATS_WORK);
	}
	return error;
}

/* The tail, if no other thread has taken it, and segments as long as there are any. */
static int scan_gallery(struct scan *scan)
{
	struct gallery_pass *pass = scan->pass;
	bool tail;
	int error = 0;

	pthread_mutex_lock(&pass->lock);
	tail = !pass->tail_taken;
	pass->tail_taken = true;
	pthread_mutex_unlock(&pass->lock);
	if (tail && scan_is_asked(scan))
		error = scan_tail(scan);
	scan_finish_tile(scan);
	return error ? error : scan_segments(scan);
}

static void scan_free(struct scan *scan)
{
	if (!scan)
		return;
	for (size_t i = 0; i < scan->m; i++) {
		free(scan->queries[i].rows);
		free(scan->best[i].list);
	}
	guesses_deinit(&scan->guesses);
	bytes_wipe(scan->row.copy, scan->pass->gallery->dim * sizeof(float));
	free(scan);
}

static struct scan *scan_new(struct gallery_pass *pass)
{
	struct scan *scan = calloc(1, sizeof(*scan));
	bool ok = scan;

	if (!scan)
		return NULL;
	scan->pass = pass;
	scan->guess = -INFINITY;
	scan->m = pass->m;
	for (size_t i = 0; i < pass->m; i++) {
		struct seek *seek = pass->seeks[i];
		uint16_t *rows = malloc(SEGMENT_ROWS * sizeof(*rows));

		scan->seeks[i] = seek;
		scan->queries[i] = (struct code_query){
			.mode = seek->search->fast ? CODE_FAST : CODE_CERTIFIED,
			.rows = rows,
		};
		scan->best[i] = (struct hits){
			.list = calloc(seek->best.max, sizeof(struct gallery_hit)),
			.max = seek->best.max,
			.threshold = seek->best.threshold,
		};
		ok = ok && rows && scan->best[i].list;
	}
	if (!ok) {
		scan_free(scan);
		return NULL;
	}
	return scan;
}

static void scan_merge(struct scan *scan)
{
	for (size_t i = 0; i < scan->m; i++) {
		scan->seeks[i]->compared += scan->compared;
		for (size_t h = 0; h < scan->best[i].n; h++)
			hits_offer(&scan->seeks[i]->best, &scan->best[i].list[h]);
	}
}

static int scan_part(struct gallery_pass *pass, struct db_txn *txn)
{
	const struct gallery_named *named = pass->seeks[0]->search->named;
	struct scan *scan = scan_new(pass);
	int error;

	if (!scan)
		return BM_ENOMEM;
	scan->txn = txn;
	error = named ? scan_named(scan, named) : scan_gallery(scan);
	pthread_mutex_lock(&pass->lock);
	scan_merge(scan);
	pthread_mutex_unlock(&pass->lock);
	scan_free(scan);
	return error;
}

/* One thread's part, whichever thread it is: the first takes the pass's transaction. */
void scan_take_part(void *arg)
{
	struct gallery_pass *pass = arg;
	struct db_txn *txn, own;
	int error = 0;

	pthread_mutex_lock(&pass->lock);
	txn = pass->txn;
	pass->txn = NULL;
	pthread_mutex_unlock(&pass->lock);
	if (txn) {
		error = scan_part(pass, txn);
	} else if (!db_begin_beside(pass->view, &own)) {
		error = scan_part(pass, &own);
		db_abort(&own);
	}
	if (!error)
		return;
	pthread_mutex_lock(&pass->lock);
	if (!pass->error)
		pass->error = error;
	pthread_mutex_unlock(&pass->lock);
}
