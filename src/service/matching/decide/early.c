#include "early.h"

#include "frames.h"
#include "fresh.h"
#include "liveness.h"
#include "naming.h"
#include "service/matching/standing/attempts.h"

/* Which further frames a capture needs. */
enum early_need { EARLY_NONE, EARLY_NEXT, EARLY_ALL };

/* Whether a file begins as JPEG, PNG, BMP or WebP. A face record could hold a camera's verdict. */
static bool early_is_plain(struct bytes file)
{
	static const char *const magics[] = {"\xff\xd8\xff", "\x89PNG", "BM", "RIFF"};

	for (size_t i = 0; i < sizeof(magics) / sizeof(magics[0]); i++) {
		const size_t len = strlen(magics[i]);

		if (file.len > len && !memcmp(file.data, magics[i], len))
			return true;
	}
	return false;
}

/* No frame stays unread if the request already shows that it may refer the whole capture. */
static bool early_is_possible(const struct service_call *call, const struct probe *probe)
{
	if (!call->purpose->stops_early || call->purpose->one_face || probe->n_frames < 2)
		return false;
	for (size_t i = 0; i < probe->n_frames; i++) {
		const struct probe *frame = &probe->frames[i];

		if (frame->verdict == FACE_VERDICT_ATTACK)
			return false;
		if (!frame->damage &&
		    (!early_is_plain(frame->picture) || fresh_is_foreign_file(call, frame)))
			return false;
	}
	return true;
}

/* An error needs no report here, since the decision about all frames meets it again. */
static enum early_need early_compare(struct service_call *call, const struct probe *trial,
				     const struct claim *asked)
{
	enum early_need need = EARLY_ALL;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct claim claim = *asked;

	if (gallery_snapshot_open(call->service->options.store, &snapshot))
		return EARLY_ALL;
	claim.terms = terms_of_call(call);
	if (!gallery_find(snapshot, call->request.galleries[0], &gallery) &&
	    !naming_decide(call, snapshot, &gallery, trial, &claim) && claim_matched(&claim))
		need = match_is_narrow(&claim.how, &claim.judged) ? EARLY_NEXT : EARLY_NONE;
	gallery_snapshot_close(snapshot);
	bytes_wipe(&claim, sizeof(claim));
	return need;
}

/*
 * A face without attempts is not compared, because the unread frames would show that it matches.
 */
static enum early_need early_judge(struct service_call *call, const struct probe *trial,
				   const struct claim *claim)
{
	const struct probe *newest = &trial->frames[trial->n_frames - 1];

	if (newest->finding == BM_EATTACK || newest->stale == FRESH_SEEN_BEFORE)
		return EARLY_ALL;
	if (newest->finding || newest->shortfall)
		return EARLY_NEXT;
	if (trial->finding || !attempts_remain_for_face(call, trial) ||
	    fresh_check_reference(call, call->request.galleries[0], claim->subject,
				  newest->embedding))
		return EARLY_ALL;
	return liveness_is_clear(call, newest) ? early_compare(call, trial, claim) : EARLY_NEXT;
}

/*
 * Applies the rules of a whole capture to a copy of the frames that are read so far. If a second
 * model decides, the match has to be clear to both.
 */
static int early_try(struct service_call *call, struct probe *probe, const struct claim *claim,
		     enum early_need *need)
{
	struct probe frames[POLICY_MAX_FRAMES], trial = *probe;
	int error;

	trial.frames = memcpy(frames, probe->frames, probe->n_frames * sizeof(*frames));
	trial.n_unread = 0;
	fresh_sift(call, &trial);
	error = frames_fuse(call, &trial);
	*need = error ? EARLY_ALL : early_judge(call, &trial, claim);
	if (*need != EARLY_NONE)
		return error;
	error = probe_look_again(call, &trial);
	for (size_t i = 0; i < probe->n_frames; i++)
		probe->frames[i].second_report = frames[i].second_report;
	if (!error && trial.second.pack && early_compare(call, &trial, claim) != EARLY_NONE)
		*need = EARLY_ALL;
	else
		probe->second = trial.second;
	return error;
}

static int early_read(struct service_call *call, struct probe *probe, size_t n)
{
	probe->n_frames += n;
	probe->n_unread -= n;
	return probe_read(call, probe->frames + probe->n_frames - n, n);
}

int early_run(struct service_call *call, struct faceworker *worker, struct probe *probe,
	      const struct claim *claim)
{
	enum early_need need = EARLY_NEXT;
	int error = probe_hash(call, probe);

	if (error || !early_is_possible(call, probe))
		return error ?: probe_run(call, worker, probe);
	probe->n_unread = probe->n_frames;
	probe->n_frames = 0;
	while (!error && need == EARLY_NEXT && probe->n_unread > 1)
		error = early_read(call, probe, 1) ?: early_try(call, probe, claim, &need);
	if (!error && need != EARLY_NONE)
		error = early_read(call, probe, probe->n_unread);
	if (!error)
		error = probe_conclude(call, worker, probe);
	return error || probe->n_unread ? error : probe_look_again(call, probe);
}
