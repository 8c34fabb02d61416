/* The people whom crowds are learnt from, and the manifest's section. */
#include "crowds.h"

#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"
#include "match/score/score.h"

static bool crowds_knows(const struct groups *groups, uint32_t label)
{
	for (size_t i = 0; i < groups->n; i++) {
		if (groups->list[i].has[label])
			return true;
	}
	return false;
}

static bool crowds_wants(const struct crowds *c, const struct group *group, bool inside, size_t i)
{
	const uint32_t label = c->people[i].label;

	return inside ? group->has[label] : !group->has[label] && crowds_knows(c->groups, label);
}

size_t crowds_choose(const struct crowds *c, const struct group *group, bool inside, size_t most,
		     uint32_t *out)
{
	size_t all = 0, seen = 0, n = 0;

	for (size_t i = 0; i < c->n; i++)
		all += crowds_wants(c, group, inside, i);
	for (size_t i = 0; i < c->n && n < most; i++) {
		if (crowds_wants(c, group, inside, i) && seen++ * most >= n * all)
			out[n++] = (uint32_t)i;
	}
	return n;
}

float crowds_score(const struct crowds *c, size_t a, size_t b)
{
	const struct crowds_person *one = &c->people[a], *other = &c->people[b];

	return pack_correct(&c->pack, score_dot(one->template, other->template, c->pack.dim),
			    &one->shares, &other->shares);
}

float crowds_doubt(const struct crowds *c, size_t a, size_t b)
{
	return c->pack.recognisability.margin * c->people[a].uncertainty * c->people[b].uncertainty;
}

static int crowds_append(struct crowds *c, struct pack_crowd crowd, const float *axes)
{
	struct pack *pack = &c->pack;
	float *weights = c->weights + 2 * pack->n_axes + pack->n_crowds;

	if (pack->n_crowds == PACK_MAX_CROWDS || pack->n_axes + crowd.n_axes > PACK_MAX_AXES)
		return complain(BM_EINVAL,
				"a pack has room for %d crowds with %d axes; join some groups, or "
				"delete crowds from the manifest",
				PACK_MAX_CROWDS, PACK_MAX_AXES);
	crowd.weights = memcpy(weights, crowd.weights, (2 * crowd.n_axes + 1) * sizeof(float));
	memcpy(c->axes + pack->n_axes * pack->dim, axes, crowd.n_axes * pack->dim * sizeof(float));
	pack->crowds[pack->n_crowds++] = crowd;
	pack->n_axes += crowd.n_axes;
	for (size_t i = 0; i < c->n; i++)
		pack_place(pack, c->axes, c->people[i].template, &c->people[i].shares);
	return 0;
}

int crowds_add(struct crowds *c, float margin, const float *weights, const float *axes,
	       size_t n_axes)
{
	return crowds_append(c, (struct pack_crowd){c->source, weights, n_axes, margin}, axes);
}

/* Everybody who is not left out, with the first two pictures that would do as references. */
static int crowds_gather(struct crowds *c, const struct pictures *pictures,
			 const struct looks *looks)
{
	const struct pack_recognisability *gate = &c->pack.recognisability;
	size_t *place = calloc(pictures->n_labels + 1, sizeof(*place)); /* one more; 0 for none */

	c->people = calloc(pictures->n_labels + 1, sizeof(*c->people));
	for (size_t i = 0; place && c->people && i < looks->n; i++) {
		const float *template = looks->templates + i * looks->dim;
		const float seen = looks->list[i].recognisability;
		const uint32_t label = pictures->list[i].label;

		if (!looks->list[i].made || (gate->weights && seen < gate->reference) ||
		    (c->groups->left_out && c->groups->left_out[label]))
			continue;
		if (!place[label]) {
			c->people[c->n] = (struct crowds_person){
				.template = template,
				.label = label,
				.uncertainty = pack_uncertainty(&c->pack, seen),
			};
			place[label] = ++c->n;
		} else if (!c->people[place[label] - 1].mate) {
			c->people[place[label] - 1].mate = template;
		}
	}
	if (!place)
		return BM_ENOMEM;
	free(place);
	return c->people ? 0 : BM_ENOMEM;
}

/* The pack's own crowds stay: they may be of people whom this sample lacks. */
static int crowds_learn(struct crowds *c, const struct pack *pack)
{
	double smallest;
	bool *held;
	int error = 0;

	if (pack_threshold(pack, CROWDS_FMR, &c->threshold, &smallest))
		return complain(BM_EINVAL,
				"the calibration ends at an FMR of %g, and crowds need %g; "
				"calibrate with more people",
				smallest, CROWDS_FMR);
	c->pack.n_crowds = c->pack.n_axes = 0;
	for (size_t i = 0; !error && i < pack->n_crowds; i++)
		error = crowds_append(c, pack->crowds[i], pack->axes + c->pack.n_axes * pack->dim);
	held = calloc(c->groups->n + 1, sizeof(*held));
	if (!error)
		error = held ? wide_learn(c, held) : BM_ENOMEM;
	for (size_t i = 0; !error && i < c->groups->n; i++)
		error = held[i] ? 0 : narrow_learn(c, &c->groups->list[i]);
	free(held);
	return error;
}

static int crowds_write(const struct crowds *c, const char *pack_dir)
{
	char *text = NULL, quoted[MAX_QUOTED];
	const float *axes = c->axes;
	size_t len;
	FILE *to = memstream_open(&text, &len);
	int error = 0;

	if (!to)
		return BM_ENOMEM;
	fputs("crowds:\n", to);
	for (size_t i = 0; !error && i < c->pack.n_crowds; i++) {
		const struct pack_crowd *crowd = &c->pack.crowds[i];

		fprintf(to, "  - source: %s\n    margin: %.3f\n",
			manifest_quote(crowd->source, quoted), (double)crowd->margin);
		error = manifest_print_floats(to, 4, "weights", crowd->weights,
					      2 * crowd->n_axes + 1)
				?: manifest_print_vectors(to, 4, "axes", axes, crowd->n_axes,
							  c->pack.dim);
		axes += crowd->n_axes * c->pack.dim;
	}
	fputc('\n', to);
	if (fclose(to) && !error)
		error = BM_ENOMEM;
	if (!error)
		error = manifest_replace(pack_dir, "crowds", text, len);
	free(text);
	return error;
}

int crowds_make(const struct pack *pack, const char *pack_dir, const struct pictures *pictures,
		const struct looks *looks, const struct groups *groups, const char *source,
		bool write)
{
	struct crowds c = {.pack = *pack, .groups = groups, .source = source ?: "not said"};
	int error;

	c.pack.axes = c.axes = malloc((size_t)PACK_MAX_AXES * pack->dim * sizeof(float));
	error = c.axes ? crowds_gather(&c, pictures, looks) : BM_ENOMEM;
	if (!error)
		error = crowds_learn(&c, pack);
	if (!error && write && c.pack.n_crowds > pack->n_crowds)
		error = crowds_write(&c, pack_dir);
	free(c.people);
	free(c.axes);
	return error;
}
