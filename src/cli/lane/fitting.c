#include "fitting.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

void fitting_see(struct fitting *f, const Biomatch__V1__WalkFrame *frame,
		 const struct camera_frame *sent)
{
	Biomatch__V1__Box faces[FITTING_FACES];
	float widest = 0;
	size_t n = 0;

	for (size_t i = 0; i < frame->n_faces && n < FITTING_FACES; i++) {
		if (!frame->faces[i]->box)
			continue;
		faces[n++] = stretch_apply(sent->stretch, frame->faces[i]->box);
		widest = fmaxf(widest, frame->faces[i]->box->width);
	}
	if (frame->error || widest < f->widest)
		return;
	f->widest = widest;
	f->n_faces = n;
	f->stretch = sent->stretch;
	f->len = sent->len;
	memcpy(f->faces, faces, n * sizeof(*faces));
	memcpy(f->jpeg, sent->data, sent->len);
}

void fitting_note_fault(struct fitting *f, const char *why, bool is_of_passage)
{
	if (f->is_of_passage && !is_of_passage)
		return;
	f->is_of_passage = is_of_passage;
	snprintf(f->fault, sizeof(f->fault), "%s", why);
}

static const char *fitting_explain(const struct fitting *f, const struct camera *camera,
				   char trouble[SIGHT_TEXT_MAX])
{
	if (f->praise)
		return f->praise;
	if (camera->doorway->is_astray)
		return DOORWAY_ASTRAY;
	if (*f->fault)
		return f->fault;
	if (f->n_faces)
		return "all faces were outside --area";
	return sight_has_trouble(camera->sight, trouble)
		       ? trouble
		       : "no upright face was seen within --timeout; stand at the door meanwhile";
}

int fitting_finish(const struct fitting *f, const struct cli *cli, const struct camera *camera)
{
	const int result = f->praise ? EXIT_DONE : EXIT_NO;
	const Biomatch__V1__Box area = stretch_apply(f->stretch, &camera->box);
	FILE *out = cli->options.json ? stderr : stdout;
	char trouble[SIGHT_TEXT_MAX];

	if (f->n_faces)
		fprintf(out, "the largest face is %.0f pixels wide\n", (double)f->widest);
	fprintf(out, "the camera is %s: %s\n", f->praise ? "fit" : "not fit",
		fitting_explain(f, camera, trouble));
	if (f->len)
		return annotate_write_frame(cli, (struct bytes){f->jpeg, f->len}, f->praise,
					    camera->zone.box ? &area : NULL, f->faces, f->n_faces)
			       ?: result;
	fputs("no frame was saved\n", out);
	return result;
}
